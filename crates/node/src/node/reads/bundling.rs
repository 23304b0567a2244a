//! Collects the small reads of other shards' posts, and asks each shard for them in one [bundle].
//!
//! A bundle leaves as soon as the worker has nothing else to do, so no read waits for a timer. It is only a shortcut. A read
//! that its bundle does not answer, for whatever reason, is asked again by itself, and gets its own answer or error.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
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
    /// Stays locked while reads leave, so that those of a pipeline keep their order even with several workers.
    paused_until: tokio::sync::Mutex<Option<Instant>>,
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

/// A read that waits for its bundle.
pub(super) struct Bundled<A> {
    node: Node,
    slot: usize,
    outcome: oneshot::Receiver<Outcome>,
    answer_here: AnswerHere<A>,
}

impl<A: DeserializeOwned + Send + Sync + 'static> Bundled<A> {
    /// How the read goes on, once its bundle has ended.
    pub(super) fn poll(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<Result<Progress<A>, RequestError>> {
        let outcome = ready!(Pin::new(&mut self.outcome).poll(context));
        Poll::Ready(Ok(match outcome.map_err(|_| RequestError::ShuttingDown)? {
            Outcome::Answered(answer) => {
                Progress::Answered(Some(self.node.decode_answer(&answer, Slots::one(self.slot))?))
            }
            Outcome::AskedAlone(sent) => {
                let asked = sent.typed(self.node.clone(), self.answer_here);
                Progress::Waiting(Box::pin(asked.whole_answer()))
            }
        }))
    }
}

impl Node {
    /// Begins a read about a post in this slot. The query must be one that a bundle can have.
    pub(super) fn read_in_bundle<Q: Tagged>(&self, slot: usize, query: &Q) -> Reading<Q::Answer> {
        let Some(runtime) = &self.0.runtime else { return self.read_at(Slots::one(slot), query) };
        let (encoded, (reply, outcome)) = (query::encode(query), oneshot::channel());
        let is_first = {
            let Collected { queries, reads } = &mut *self.0.bundling.collected.lock();
            let query = queries.len()..queries.len() + encoded.len();
            queries.extend_from_slice(&encoded);
            reads.push(WaitingRead { slot, query, reply });
            reads.len() == 1
        };
        if is_first {
            let node = self.clone();
            runtime.spawn(async move {
                // The worker first runs its other tasks, which may add more reads.
                tokio::task::yield_now().await;
                node.send_bundles().await;
            });
        }
        let (node, answer_here) = (self.clone(), Q::answer_encoded);
        Reading(Progress::Bundled(Bundled { node, slot, outcome, answer_here }))
    }

    /// Divides the collected reads by shard, and asks for them in their order. Each bundle gets its own task, so that a
    /// slow shard delays no other.
    async fn send_bundles(&self) {
        let paused_until = self.0.bundling.paused_until.lock().await;
        let is_paused = paused_until.is_some_and(|until| Instant::now() < until);
        let Collected { queries, reads } = std::mem::take(&mut *self.0.bundling.collected.lock());
        let (queries, layout) = (Bytes::from(queries), self.layout());
        let mut by_shard: BTreeMap<_, VecDeque<WaitingRead>> = BTreeMap::new();
        for read in reads {
            by_shard.entry(layout.shards.owner(read.slot)).or_default().push_back(read);
        }
        for mut reads in by_shard.into_values() {
            while reads.len() > 1 && !is_paused {
                let bundled = Vec::from_iter(reads.drain(..reads.len().min(bundle::READS_MAX)));
                let slots = bundled.iter().map(|read| read.slot).collect();
                let encoded = bundled.iter().map(|read| &queries[read.query.clone()]);
                let asked = self.ask::<Bundle<'_>>(Question::bundle(encoded, slots));
                tokio::spawn(self.clone().share_out(asked, bundled, queries.clone()));
            }
            reads.into_iter().for_each(|read| self.ask_alone(read, &queries));
        }
    }

    /// Waits for the answer to a bundle, and gives each read its part.
    async fn share_out(self, mut asked: Asked<Vec<u8>>, reads: Vec<WaitingRead>, queries: Bytes) {
        let result = asked.first_answer().await;
        if matches!(result, Err(RequestError::Unanswerable(_))) {
            *self.0.bundling.paused_until.lock().await = Some(Instant::now() + PAUSE);
        }
        let (answered, answers) = result.unwrap_or_default();
        let answers = Bytes::from(answers);
        let mut each = bundle::split(&answers);
        for read in reads {
            // If some of the slots have just moved here, this node has answered for only those.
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
