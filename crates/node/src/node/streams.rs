//! The events of a stream, one shard at a time. A cluster without shards is one shard.
//!
//! ```text
//! change log ──> stream of changes: at most 10 rounds per second; up to 100 changes or a gap, then the count of each post
//! state      ──> stream of counts:  at most 10 rounds per second, and fewer in a crowd; the counts that changed
//! ```
//!
//! A stream of changes first *catches up*: its rounds follow each other at once and leave nothing out, until one is not full.
//!
//! A [`ShardStream`] gets each round from the node that holds its posts. On that node, which may be this one, a [`reader`]
//! waits for changes, and [`round`] turns them into events. [`selection`] says which posts and kinds a stream has. The
//! [`watchlist`] gives the streams of counts their turns.

use std::time::Duration;

use likewise_replica::request::answer::Lookup;
use likewise_replica::shards::forwarding::Question;
use likewise_replica::shards::query::node_request::NodeRequest;
use likewise_replica::shards::query::streams::{NextRound, Position, StreamRound};
use likewise_state::slot::Slots;
use tokio::time::{Instant, sleep_until, timeout};

use self::reader::Reader;
use self::selection::Selection;
use super::{Node, RequestError};

pub(super) mod selection;
pub(super) mod round;
pub(super) mod text;
pub(super) mod watchlist;
mod reader;

/// The interval between the rounds of a stream. Changes within one interval are sent together.
const ROUND: Duration = Duration::from_millis(100);

/// How long a node may wait for events before it answers with an empty round.
const ROUND_WAIT: Duration = Duration::from_secs(10);

/// How long another node may take for a round. Then its shard counts as unreachable.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(20);

/// How long a stream waits before it asks a shard again that did not answer, or whose node is shutting down.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The part of a stream that one shard holds.
pub struct ShardStream {
    node: Node,
    selection: Selection,
    /// The end of the last round that [`Self::next`] has returned.
    position: Position,
    /// Whether the client still needs the current counts, or changes from before it connected.
    is_catching_up: bool,
    /// The earliest time for the next round.
    due: Instant,
    /// Reads from `position` on, while this node holds the posts.
    reader: Option<Reader>,
}

impl ShardStream {
    /// The events after this position. One shard must hold all the selected slots.
    #[must_use]
    pub fn new(node: Node, selection: Selection, position: Position) -> Self {
        Self { node, selection, position, is_catching_up: true, due: Instant::now(), reader: None }
    }

    /// Waits for the next round. A round that catches up comes at once, and any round may be empty.
    ///
    /// # Errors
    /// If no node answers for all the selected slots. The next call tries again, and its round has the current counts.
    pub async fn next(&mut self) -> Result<StreamRound, RequestError> {
        if Instant::now() < self.due {
            sleep_until(self.due).await;
        }
        let result = self.read_anywhere().await;
        let pause = match &result {
            Ok(round) => {
                self.position.advance(round);
                self.is_catching_up = round.has_more;
                match round {
                    StreamRound { is_leaving: true, .. } => RETRY_INTERVAL,
                    StreamRound { has_more: true, .. } => Duration::ZERO,
                    _ => ROUND,
                }
            }
            Err(_) => {
                self.is_catching_up = true;
                if let Position::Counts(sent) = &mut self.position {
                    sent.clear();
                }
                RETRY_INTERVAL
            }
        };
        self.due = Instant::now() + pause;
        result
    }

    /// The time that this node has spent on reading since the last call. `None` if another node has read the last round.
    pub fn take_work(&mut self) -> Option<Duration> {
        self.reader.as_mut().map(Reader::take_work)
    }

    /// Reads a round here if this node has the slots, and else asks a node that has them.
    async fn read_anywhere(&mut self) -> Result<StreamRound, RequestError> {
        let Self { node, selection, position, is_catching_up, .. } = self;
        loop {
            if let Some(read) = node.begin_read(selection.slots().iter()) {
                let reader =
                    self.reader.get_or_insert_with(|| Reader::new(node, selection, position));
                let round = reader.next_round(node, selection, position, *is_catching_up).await;
                if let Some(round) = read.finish(round) {
                    return Ok(round);
                }
                // Slots have moved, so the round may count posts that are gone. The next reader starts before that round.
                self.reader = None;
                continue;
            }
            self.reader = None;
            let next = selection.next_round(position.clone(), *is_catching_up);
            let slots = selection.slots();
            // The box keeps the future of a stream small while this node holds its posts.
            let asking = Box::pin(timeout(ANSWER_TIMEOUT, node.ask_for_round(next, slots)));
            let Ok(asked) = asking.await else {
                return Err(RequestError::ShardUnreachable(node.shard_name(slots)));
            };
            if let Some(round) = asked? {
                return Ok(round);
            }
        }
    }
}

impl Node {
    /// Asks another node for a round. Returns `None` if the slots have come to this node meanwhile.
    async fn ask_for_round(
        &self,
        next: NextRound<'_>,
        slots: Slots,
    ) -> Result<Option<StreamRound>, RequestError> {
        let question = Question::request(&NodeRequest::NextRound(next), slots);
        match self.forward_waiting(question).await? {
            Lookup::Answered(read) => self.decode_answer(&read.answer, slots).map(Some),
            Lookup::ReadHere => Ok(None),
        }
    }

    /// Reads a round for a stream whose client is at another node.
    pub(super) async fn answer_round(&self, next: &NextRound<'_>, slots: Slots) -> StreamRound {
        let selection = Selection::of_request(self.state(), next).within(slots);
        let mut reader = Reader::new(self, &selection, &next.after);
        reader.next_round(self, &selection, &next.after, next.is_catching_up).await
    }
}
