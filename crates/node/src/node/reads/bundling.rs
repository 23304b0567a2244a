//! Collects the small reads of other shards' posts, and asks each shard for them in one [bundle].
//!
//! A bundle leaves as soon as the worker has nothing else to do, so no read waits for a timer. Only if a shard has not
//! answered two bundles yet, the next one waits for an answer, and grows meanwhile.
//!
//! A bundle is only a shortcut. A read that its bundle does not answer, for whatever reason, is asked again by itself, and
//! gets its own answer or error.

use std::collections::{BTreeMap, VecDeque};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use bytes::{Bytes, BytesMut};
use likewise_replica::cluster::shard::Shard;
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

/// While a shard has this many unanswered bundles, further reads are held back, unless they fill a bundle. More bundles would
/// only wait in the queue of a busy node, and each of them costs as much as dozens of reads.
const IN_FLIGHT_MAX: usize = 2;

/// After this time without a new bundle, the next read takes the held ones along. The unanswered bundles may be at a node
/// that has failed, while another node would answer.
const HOLD_TIME: Duration = Duration::from_millis(250);

/// The reads that wait for the next bundles.
#[derive(Default)]
pub(in crate::node) struct Bundling {
    collected: Mutex<Collected>,
    /// Stays locked while reads are queued, so that those of a pipeline keep their order even with several workers. Only
    /// the reads of a bundle that fails can be overtaken.
    by_shard: tokio::sync::Mutex<BTreeMap<Shard, ShardQueue>>,
}

#[derive(Default)]
struct Collected {
    reads: Vec<WaitingRead>,
    /// The memory from which the encoded queries are cut, so that a read needs no allocation for its query.
    buffer: BytesMut,
}

impl Collected {
    const BUFFER_BYTES: usize = 4 << 10;

    fn push(&mut self, slot: usize, query: &[u8], reply: oneshot::Sender<Outcome>) {
        if self.buffer.capacity() < query.len() {
            self.buffer = BytesMut::with_capacity(Self::BUFFER_BYTES);
        }
        self.buffer.extend_from_slice(query);
        self.reads.push(WaitingRead { slot, query: self.buffer.split().freeze(), reply });
    }
}

#[derive(Default)]
struct ShardQueue {
    held: VecDeque<WaitingRead>,
    /// The bundles without an answer.
    in_flight: usize,
    last_sent: Option<Instant>,
}

impl ShardQueue {
    fn must_hold(&self, now: Instant) -> bool {
        self.in_flight >= IN_FLIGHT_MAX
            && self.held.len() < bundle::READS_MAX
            && self.last_sent.is_some_and(|sent| now < sent + HOLD_TIME)
    }
}

struct WaitingRead {
    slot: usize,
    query: Bytes,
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
        let query = query::encode(query);
        let (reply, outcome) = oneshot::channel();
        let is_first = {
            let mut collected = self.0.bundling.collected.lock();
            collected.push(slot, &query, reply);
            collected.reads.len() == 1
        };
        if is_first {
            let node = self.clone();
            runtime.spawn(async move {
                // The worker first runs its other tasks, which may add more reads.
                tokio::task::yield_now().await;
                node.send_bundles().await;
            });
        }
        let node = self.clone();
        let answer_here = Q::answer_encoded;
        Reading(Progress::Bundled(Bundled { node, slot, outcome, answer_here }))
    }

    /// Divides the collected reads by shard, and sends them.
    async fn send_bundles(&self) {
        let mut by_shard = self.0.bundling.by_shard.lock().await;
        let reads = std::mem::take(&mut self.0.bundling.collected.lock().reads);
        let layout = self.layout();
        for read in reads {
            let shard = layout.shards.owner(read.slot).clone();
            by_shard.entry(shard).or_default().held.push_back(read);
        }
        by_shard.iter_mut().for_each(|(shard, queue)| self.send_held(shard, queue));
        drop(by_shard);
        self.0.turns.run_here();
    }

    /// Sends the held reads of one shard in order, unless the shard has too many unanswered bundles. Each bundle gets a task.
    fn send_held(&self, shard: &Shard, queue: &mut ShardQueue) {
        let now = Instant::now();
        if queue.must_hold(now) {
            return;
        }
        while queue.held.len() > 1 {
            let reads: Vec<_> =
                queue.held.drain(..queue.held.len().min(bundle::READS_MAX)).collect();
            let slots = reads.iter().map(|read| read.slot).collect();
            let queries = reads.iter().map(|read| &*read.query);
            let sent = self.queue_question(Question::bundle(queries, slots));
            let asked = sent.typed(self.clone(), Bundle::answer_encoded);
            queue.in_flight += 1;
            queue.last_sent = Some(now);
            tokio::spawn(self.clone().finish_bundle(shard.clone(), asked, reads));
        }
        queue.held.drain(..).for_each(|read| self.ask_alone(read));
    }

    /// Waits for the answer to a bundle, gives each read its part, and sends the reads that were held back.
    async fn finish_bundle(self, shard: Shard, mut asked: Asked<Vec<u8>>, reads: Vec<WaitingRead>) {
        let (answered, answers) = asked.first_answer().await.unwrap_or_default();
        let answers = Bytes::from(answers);
        let mut each = bundle::split(&answers);
        let mut by_shard = self.0.bundling.by_shard.lock().await;
        for read in reads {
            // After an error no read has an answer. If some slots have just moved here, only their reads have one.
            match each.next().filter(|_| answered.contains(read.slot)) {
                // An error means that the client has disconnected.
                Some(answer) => _ = read.reply.send(Outcome::Answered(answers.slice_ref(answer))),
                None => self.ask_alone(read),
            }
        }
        let queue = by_shard.get_mut(&shard).expect("a queue is never removed");
        queue.in_flight -= 1;
        self.send_held(&shard, queue);
        drop(by_shard);
        self.0.turns.run_here();
    }

    fn ask_alone(&self, WaitingRead { slot, query, reply }: WaitingRead) {
        if !reply.is_closed() {
            let question = Question::of_encoded(&query, Slots::one(slot)).whole();
            _ = reply.send(Outcome::AskedAlone(self.queue_question(question)));
        }
    }
}
