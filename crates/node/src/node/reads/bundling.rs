//! Collects the small reads of other shards' posts, and asks each shard for them in one [bundle].
//!
//! A bundle leaves as soon as the worker has nothing else to do, so no read waits for a timer. It is only a shortcut. A read
//! that its bundle does not answer, for whatever reason, is asked again by itself, and gets its own answer or error.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::time::{Duration, Instant};

use bytes::Bytes;
use likewise_replica::shards::forwarding::Question;
use likewise_replica::shards::query::bundle::{self, Bundle};
use likewise_replica::shards::query::{self, Tagged};
use likewise_state::slot::Slots;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use tokio::sync::oneshot;

use super::asking::{AnswerHere, Asked, Sent};
use super::{Progress, Reading};
use crate::node::{Node, RequestError};

/// How long reads go alone after a node of release 0.5.0, which knows no bundles, has got one.
const PAUSE: Duration = Duration::from_secs(10);

/// The reads that wait for the next bundles.
#[derive(Default)]
pub(in crate::node) struct Bundling {
    collected: Mutex<Collected>,
    paused_until: Mutex<Option<Instant>>,
}

#[derive(Default)]
struct Collected {
    /// The encoded queries of all reads.
    queries: Vec<u8>,
    reads: Vec<WaitingRead>,
}

struct WaitingRead {
    slot: usize,
    /// Its part of the encoded queries.
    query: Range<usize>,
    reply: oneshot::Sender<Outcome>,
}

/// What a bundle has done for one read.
enum Outcome {
    Answered(Bytes),
    AskedAlone(Sent),
}

impl Node {
    /// Begins a read about a post in this slot. The query must be one that a bundle can have.
    pub(super) fn read_in_bundle<Q: Tagged>(&self, slot: usize, query: &Q) -> Reading<Q::Answer> {
        let (encoded, (reply, outcome)) = (query::encode(query), oneshot::channel());
        let is_first = {
            let Collected { queries, reads } = &mut *self.0.bundling.collected.lock();
            let query = queries.len()..queries.len() + encoded.len();
            queries.extend_from_slice(&encoded);
            reads.push(WaitingRead { slot, query, reply });
            reads.len() == 1
        };
        if is_first {
            self.after_other_tasks(Self::send_bundles);
        }
        let answer = self.clone().answer_of(slot, outcome, Q::answer_encoded);
        Reading(Progress::Waiting(Box::pin(answer)))
    }

    async fn answer_of<A: DeserializeOwned + Send + 'static>(
        self,
        slot: usize,
        outcome: oneshot::Receiver<Outcome>,
        answer_here: AnswerHere<A>,
    ) -> Result<A, RequestError> {
        match outcome.await.map_err(|_| RequestError::ShuttingDown)? {
            Outcome::Answered(answer) => self.decode_answer(&answer, Slots::one(slot)),
            // The box keeps the future of a bundled read small.
            Outcome::AskedAlone(sent) => {
                Box::pin(sent.typed(self, answer_here).whole_answer()).await
            }
        }
    }

    /// Divides the collected reads by shard, and asks for them in their order. Each bundle gets its own task, so that a
    /// slow shard delays no other.
    fn send_bundles(&self) {
        let Collected { queries, reads } = std::mem::take(&mut *self.0.bundling.collected.lock());
        let (queries, layout) = (Bytes::from(queries), self.layout());
        let is_paused = self.0.bundling.paused_until.lock().is_some_and(|at| Instant::now() < at);
        let runtime = self.0.runtime.as_ref().filter(|_| !is_paused);
        let mut by_shard: BTreeMap<_, VecDeque<WaitingRead>> = BTreeMap::new();
        for read in reads {
            by_shard.entry(layout.shards.owner(read.slot)).or_default().push_back(read);
        }
        for mut reads in by_shard.into_values() {
            while reads.len() > 1
                && let Some(runtime) = runtime
            {
                let bundled = Vec::from_iter(reads.drain(..reads.len().min(bundle::READS_MAX)));
                let slots = bundled.iter().map(|read| read.slot).collect();
                let encoded = bundled.iter().map(|read| &queries[read.query.clone()]);
                let asked = self.ask::<Bundle<'_>>(Question::bundle(encoded, slots));
                runtime.spawn(self.clone().share_out(asked, bundled, queries.clone()));
            }
            reads.into_iter().for_each(|read| self.ask_alone(read, &queries));
        }
    }

    /// Waits for the answer to a bundle, and gives each read its part.
    async fn share_out(self, mut asked: Asked<Vec<u8>>, reads: Vec<WaitingRead>, queries: Bytes) {
        let result = asked.first_answer().await;
        if matches!(result, Err(RequestError::Unanswerable(_))) {
            *self.0.bundling.paused_until.lock() = Some(Instant::now() + PAUSE);
        }
        let (answered, answers) = result.unwrap_or_default();
        let answers = Bytes::from(answers);
        let mut each = bundle::split(&answers);
        for read in reads {
            // While slots move, a node may answer for only some slots of the bundle.
            match each.next().filter(|_| answered.contains(read.slot)) {
                // An error means that the client has disconnected.
                Some(answer) => _ = read.reply.send(Outcome::Answered(answers.slice_ref(answer))),
                None => self.ask_alone(read, &queries),
            }
        }
    }

    fn ask_alone(&self, WaitingRead { slot, query, reply }: WaitingRead, queries: &[u8]) {
        if !reply.is_closed() {
            let question = Question::of_encoded(&queries[query], Slots::one(slot)).whole();
            _ = reply.send(Outcome::AskedAlone(self.send_question(question)));
        }
    }
}
