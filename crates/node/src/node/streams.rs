//! Event streams across shards: the rounds of a stream come from the nodes that hold its posts.
//!
//! The server writes the rounds, also those for clients at nodes of other shards, and gives this node the function for
//! it. An answer may take seconds, because it waits for events. So these queries don't count as
//! [long reads](Node::scan), and each shard has a bound of its own for them, below that for all its questions.

use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use likewise_replica::forwarding::Question;
use likewise_replica::limits::FORWARDED_MAX;
use likewise_replica::query::streams::{NextRound, Round};
use likewise_replica::query::{self, Tagged};
use likewise_replica::shards::{OwnShard, Shard};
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

type RoundWriter = dyn Fn(NextRound<'_>) -> Option<PendingRound> + Send + Sync;

/// What a node needs for streams across shards.
pub(super) struct Streams {
    writer: OnceLock<Box<RoundWriter>>,
    /// One for each shard. See [`ROUNDS_MAX`].
    permits: Vec<Arc<Semaphore>>,
}

impl Streams {
    pub(super) fn new(own: Option<&OwnShard>) -> Self {
        let shards = 0..own.map_or(1, |own| own.list.names().len());
        let permits = shards.map(|_| Arc::new(Semaphore::new(ROUNDS_MAX))).collect();
        Self { writer: OnceLock::new(), permits }
    }
}

impl Node {
    /// Sets the function that writes the next round within [`ROUND_WAIT`]. A second call has no effect.
    pub fn write_rounds_with(
        &self,
        writer: impl Fn(NextRound<'_>) -> Option<PendingRound> + Send + Sync + 'static,
    ) {
        let _ = self.0.streams.writer.set(Box::new(writer));
    }

    /// Asks a shard for the next round of a stream.
    ///
    /// # Errors
    /// If the shard does not answer.
    pub fn next_round(
        &self,
        own: &OwnShard,
        shard: Shard,
        query: &NextRound<'_>,
    ) -> impl Future<Output = Result<Round, RequestError>> + Send + use<> {
        let (node, own) = (self.clone(), own.clone());
        let here = (shard == own.shard).then(|| query::encode(query));
        let question = Question::read(query);
        async move {
            let unreachable = || RequestError::ShardUnreachable(own.list.name(shard).to_owned());
            let round = match here {
                Some(query) => node.write_round(query).await,
                None => {
                    let asked = node.ask_with_permit::<NextRound<'_>>(shard, question);
                    timeout(ANSWER_TIMEOUT, asked).await.map_err(|_| unreachable())??
                }
            };
            round.ok_or_else(unreachable)
        }
    }

    /// Asks a question whose answer may wait for changes.
    pub(super) async fn ask_with_permit<Q: Tagged>(
        &self,
        shard: Shard,
        question: Question,
    ) -> Result<Q::Answer, RequestError> {
        let permits = self.0.streams.permits[usize::from(shard.0)].clone();
        let permit = permits.acquire_owned().await.expect("it is never closed");
        let asked = self.send_question::<Q>(shard, question);
        // The question stays open when the client disconnects, so it must keep the permit.
        let answer = tokio::spawn(async move {
            let _permit = permit;
            asked.receive().await
        });
        answer.await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))
    }

    /// Writes a round from the changes and the state of this node.
    pub(super) async fn write_round(&self, query: Vec<u8>) -> Option<Round> {
        let round = self.0.streams.writer.get()?(query::decode(&query).ok()?)?;
        Some(round.await)
    }
}
