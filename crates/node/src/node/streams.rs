//! Event streams across shards: the rounds of a stream come from the nodes that hold its posts.
//!
//! The server writes the rounds, also those for clients at nodes of other shards, and gives this node the function for
//! it. An answer may take seconds, because it waits for events. So these queries don't count as
//! [long reads](Node::scan), and each shard has a bound of its own for them, below that for all its questions.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use likewise_replica::limits::FORWARDED_MAX;
use likewise_replica::request::answer::Lookup;
use likewise_replica::shards::forwarding::Question;
use likewise_replica::shards::query;
use likewise_replica::shards::query::streams::{NextRound, Round};
use likewise_state::slot::Slots;
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::{Node, RequestError};

/// Rounds, and questions of the change feed, that one shard is asked for at the same time. Further streams wait, and other reads are not affected.
const ROUNDS_MAX: usize = FORWARDED_MAX / 2;

/// How long a node may wait for events before it answers with an empty round.
pub const ROUND_WAIT: Duration = Duration::from_secs(10);

/// How long an answer may take in all. Then the shard counts as unreachable.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(20);

/// A round that is being written.
pub type PendingRound = Pin<Box<dyn Future<Output = Round> + Send>>;

type RoundWriter = dyn Fn(NextRound<'_>, Slots) -> Option<PendingRound> + Send + Sync;

/// What a node needs for streams across shards.
#[derive(Default)]
pub(super) struct Streams {
    writer: OnceLock<Box<RoundWriter>>,
    /// By the name of each shard that was asked. See [`ROUNDS_MAX`].
    permits: Mutex<BTreeMap<String, Arc<Semaphore>>>,
}

impl Node {
    /// Sets the function that writes the next round of some slots within [`ROUND_WAIT`]. A second call has no effect.
    pub fn write_rounds_with(
        &self,
        writer: impl Fn(NextRound<'_>, Slots) -> Option<PendingRound> + Send + Sync + 'static,
    ) {
        let _ = self.0.streams.writer.set(Box::new(writer));
    }

    /// Asks the node that has some slots for the next round of a stream.
    ///
    /// # Errors
    /// If no node answers for all of them.
    pub fn next_round(
        &self,
        slots: Slots,
        query: &NextRound<'_>,
    ) -> impl Future<Output = Result<Round, RequestError>> + Send + use<> {
        let (node, question) = (self.clone(), Question::read(query, slots).whole());
        async move {
            let unreachable = || RequestError::ShardUnreachable(node.shard_name(slots));
            let here = || node.write_round(question.query(), slots);
            let decode = |bytes: &[u8]| query::decode_answer::<NextRound<'_>>(bytes).ok()?;
            let round = timeout(ANSWER_TIMEOUT, node.ask_anywhere(question.clone(), here, decode));
            round.await.map_err(|_| unreachable())??.ok_or_else(unreachable)
        }
    }

    /// Asks a question whose answer may wait for changes. `here` answers it if this node has its slots. `None` if they are at
    /// several nodes.
    pub(super) async fn ask_anywhere<T, F: Future<Output = Option<T>>>(
        &self,
        question: Question,
        here: impl Fn() -> F,
        decode: impl Fn(&[u8]) -> Option<T>,
    ) -> Result<Option<T>, RequestError> {
        let (directory, slots) = (&self.0.directory, question.slots());
        loop {
            let ticket = directory.ticket();
            if directory.here().includes(&slots) {
                let answer = here().await;
                if self.is_valid(ticket) {
                    return Ok(answer);
                }
            } else if let Lookup::Answered(read) = self.ask_with_permit(question.clone()).await? {
                return Ok(decode(&read.answer).filter(|_| read.slots == slots));
            } else if self.is_valid(ticket) {
                return Ok(None);
            }
        }
    }

    /// Asks another node a question whose answer may wait for changes.
    pub(super) async fn ask_with_permit(&self, question: Question) -> Result<Lookup, RequestError> {
        let shard = self.shard_name(question.slots());
        let new = || Arc::new(Semaphore::new(ROUNDS_MAX));
        let permits = self.0.streams.permits.lock().entry(shard).or_insert_with(new).clone();
        let permit = permits.acquire_owned().await.expect("it is never closed");
        let pending = self.send_question(question)?;
        // The question stays open when the client disconnects, so it must keep the permit.
        let answer = tokio::spawn(async move {
            let _permit = permit;
            pending.await.map_err(|_| RequestError::ShuttingDown)?
        });
        answer.await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))
    }

    /// Writes a round from the changes and the state of this node.
    pub(super) async fn write_round(&self, query: &[u8], slots: Slots) -> Option<Round> {
        let round = self.0.streams.writer.get()?(query::decode(query).ok()?, slots)?;
        Some(round.await)
    }
}
