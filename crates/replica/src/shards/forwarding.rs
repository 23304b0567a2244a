//! Forwarding: a node sends a read or a write for another shard to a node of that shard, over the links of replication. Such
//! a forwarded request is a *question*.
//!
//! ```text
//! client ─> a1 ── Forward {write} ──> b2     merges it and makes it durable, like a write of its own clients
//! client <─ a1 <── Forwarded {done} ─ b2 ── replication ──> b1, b3
//! ```
//!
//! A question names its slots, and goes to a node that serves them. `routes` keeps that choice while the link is open and
//! the node is current and serves them. So a client that stays at one node seldom sees a count go back. If a node fails,
//! open questions go to the next node, unless that could do a write twice:
//!
//! | what happens | a read, or a write that can be repeated | another write |
//! |---|---|---|
//! | the node answers that it is not ready, that it reaches too few zones, or that a slot has moved | the next node gets it | the next node gets it |
//! | the link closes, the disk of the node has failed or hangs, or its copies are late | the next node gets it | [`RequestError::OutcomeUnknown`] |
//! | no other node is left | [`RequestError::ShardUnreachable`], or `OutcomeUnknown` for a write that was sent before | [`RequestError::ShardUnreachable`] |
//!
//! A node whose disk can't write still answers reads. A question of the change feed can be [for one node](Question::to), also in
//! a cluster without shards. No other node gets it then.
//!
//! `asking` is the side of the client, `serving` the other one. `request::division` divides the writes of a request between
//! the shards, and puts their outcomes in order.

use std::sync::Arc;
use std::time::Duration;

use likewise_state::codec::{DecodeCause, DecodeError, Reader};
use likewise_state::mistake;
use likewise_state::slot::Slots;

use crate::cluster::directory::Directory;
use crate::cluster::member::{LinkId, NodeId};
use crate::message::{FORWARD, FORWARDED, Message, first_item};
use crate::request::answer::Durable;
use crate::request::error::RequestError;
use crate::request::write::{Outcome, Writes, Written};
use crate::shards::query::bundle::{self, Bundle};
use crate::shards::query::node_request::NodeRequest;
use crate::shards::query::{self, Tagged};

pub(crate) mod asking;
pub(crate) mod routes;
pub(crate) mod serving;

use asking::Asking;
use serving::Serving;

/// The first byte of a question.
const READ: u8 = 0;
const WRITE: u8 = 1;
/// A set of slots follows, and then the question about them.
const WITHIN: u8 = 2;
/// Like [`WRITE`], with writes that yield. A node of release 0.10.0 replies that it can't answer this question. It would
/// close the link if it found such a write under [`WRITE`].
const WRITE_YIELDING: u8 = 3;

/// Whether an encoded message has replies, or questions that do not begin with writes to posts. That is a quick guess at
/// how much work the message is: writes can still follow.
#[must_use]
pub fn is_read_or_reply(message: &[u8]) -> bool {
    match message {
        [FORWARD, questions @ ..] => {
            !matches!(first_item(questions), None | Some([WRITE | WRITE_YIELDING, ..]))
        }
        other => other.first() == Some(&FORWARDED),
    }
}

/// Both sides of forwarding at one node.
pub(crate) struct Forwarding {
    pub(crate) asking: Asking,
    pub(crate) serving: Serving,
}

impl Forwarding {
    pub(crate) fn new(me: NodeId, directory: Arc<Directory>, open_max: usize) -> Self {
        Self { asking: Asking::new(me, directory, open_max), serving: Serving::default() }
    }

    /// The next message with questions or replies.
    #[inline]
    pub(crate) fn poll_message(&mut self) -> Option<(LinkId, Message)> {
        self.asking.poll_message().or_else(|| self.serving.poll_message())
    }
}

/// What a client wants of another shard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    pub(crate) bytes: Arc<[u8]>,
    /// Whether a second execution does no harm.
    pub(crate) is_repeatable: bool,
    /// The only node that can answer. `None` if any node that serves the slots can.
    pub(crate) node: Option<NodeId>,
    /// The slots that it is about.
    pub(crate) slots: Box<Slots>,
    /// Whether the message must name the slots. For most writes, the other node computes the slots from the posts.
    names_slots: bool,
    /// Whether one node must answer for all these slots, because partial answers can't be combined.
    pub(crate) is_whole: bool,
    /// How many requests of clients it stands for, in the limit and the metrics of its shard.
    pub(crate) requests: u32,
}

impl Question {
    /// Whether the question counts for the limit and the metrics of its shard. A question for one node does not, and neither
    /// does one whose answer waits for changes.
    pub(crate) fn is_counted(&self) -> bool {
        self.is_write() || !NodeRequest::may_wait(self.query()) && self.node.is_none()
    }

    /// Whether it has the reads of several clients.
    pub(crate) fn is_bundle_of_reads(&self) -> bool {
        self.requests > 1 && !self.is_write()
    }

    /// The same question, which stands for so many requests of clients.
    pub(crate) fn of_requests(self, requests: usize) -> Self {
        Self { requests: requests as u32, ..self }
    }

    /// Whether it writes.
    pub(crate) fn is_write(&self) -> bool {
        matches!(self.bytes[0], WRITE | WRITE_YIELDING)
    }

    /// A query about the posts in some slots.
    #[must_use]
    pub fn read<Q: Tagged>(query: &Q, slots: Slots) -> Self {
        Self::of_encoded(&query::encode(query), slots)
    }

    /// A request to a node that serves these slots.
    #[must_use]
    pub fn request(request: &NodeRequest<'_>, slots: Slots) -> Self {
        Self::of_encoded(&request.encode(), slots)
    }

    /// Some encoded queries that a [`bundle`] can have, about the posts in these slots.
    #[must_use]
    pub fn bundle<'a>(queries: impl ExactSizeIterator<Item = &'a [u8]>, slots: Slots) -> Self {
        let requests = queries.len();
        Self::read(&Bundle(&bundle::join(queries)), slots).of_requests(requests)
    }

    /// An encoded query or request.
    #[must_use]
    pub fn of_encoded(read: &[u8], slots: Slots) -> Self {
        let bytes = [&[READ], read].concat().into();
        let slots = Box::new(slots);
        Self {
            bytes,
            is_repeatable: true,
            node: None,
            slots,
            names_slots: true,
            is_whole: false,
            requests: 1,
        }
    }

    /// The same question for one node that serves all its slots, even if some of them were last asked of another node.
    #[must_use]
    pub fn whole(self) -> Self {
        Self { is_whole: true, ..self }
    }

    /// The same question about other slots.
    #[must_use]
    pub fn about(self, slots: Slots) -> Self {
        Self { slots: Box::new(slots), ..self }
    }

    /// The encoded query of a read.
    #[must_use]
    pub fn query(&self) -> &[u8] {
        &self.bytes[1..]
    }

    /// The slots that it is about.
    #[must_use]
    pub fn slots(&self) -> Slots {
        *self.slots
    }

    /// The question about some of its slots.
    fn encode(&self, slots: &Slots) -> Arc<[u8]> {
        if !self.names_slots {
            return self.bytes.clone();
        }
        let slots = postcard::to_vec(slots).expect("slots fit the memory");
        [&[WITHIN], &*slots, &*self.bytes].concat().into()
    }

    /// The same question for this node alone, which may also be of the asking node's shard.
    #[must_use]
    pub fn to(self, node: NodeId) -> Self {
        Self { node: Some(node), ..self }
    }

    /// Writes for a node that holds all their posts.
    pub(crate) fn write(writes: &Writes, slots: Slots) -> Self {
        // The time and the trace context come before the writes.
        let mut bytes = Vec::with_capacity(writes.bytes() + 64);
        bytes.push(if writes.has_yielding() { WRITE_YIELDING } else { WRITE });
        writes.put(&mut bytes);
        let is_repeatable =
            writes.are_repeatable() || mistake!("a write without a version is sent again");
        // Posts imply their slots, and the floor of a user does not.
        let names_slots =
            writes.concerns_floors() && writes.iter().any(|write| write.entry().post().is_none());
        let slots = Box::new(slots);
        Self {
            bytes: bytes.into(),
            is_repeatable,
            node: None,
            slots,
            names_slots,
            is_whole: false,
            requests: 1,
        }
    }
}

/// Another shard as this node sees it, and what became of the questions to it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ShardStatus {
    /// Whether there is a link to a node there that has not just said that it is not ready.
    pub is_reachable: bool,
    /// Questions that wait for an answer.
    pub waiting: usize,
    /// Questions that were answered.
    pub answered: u64,
    /// The total time until these answers.
    pub answer_time: Duration,
    /// Questions that no node could take.
    pub unreachable: u64,
    /// Questions that were refused because too much was waiting.
    pub overloaded: u64,
    /// Writes that may have been done or not.
    pub outcome_unknown: u64,
    /// Writes that were never sent, because no node of the shard can write to its disk.
    pub read_only: u64,
    /// Reads that a node could not answer, because it runs an older release or the answer is too long.
    pub unanswerable: u64,
}

/// A question as the other node reads it.
#[derive(Debug, PartialEq, Eq)]
pub enum Received<'a> {
    /// An encoded query.
    Read(&'a [u8]),
    /// Writes whose posts the node holds.
    Write(Writes),
}

impl<'a> Received<'a> {
    /// Reads a question, or says why it is invalid.
    pub fn decode(bytes: &'a [u8]) -> Result<Self, DecodeError> {
        Self::decode_within(bytes).map(|(_, question)| question)
    }

    /// The same with the slots that it names, if any.
    pub(crate) fn decode_within(bytes: &'a [u8]) -> Result<(Option<Slots>, Self), DecodeError> {
        let (slots, question) = match bytes {
            [WITHIN, rest @ ..] => postcard::take_from_bytes(rest)
                .map(|(slots, question)| (Some(slots), question))
                .map_err(|_| Reader::new(bytes).error(DecodeCause::NumberTooLarge))?,
            question => (None, question),
        };
        let mut reader = Reader::new(question);
        match reader.byte()? {
            READ => Ok((slots, Self::Read(reader.rest()))),
            WRITE | WRITE_YIELDING => Ok((slots, Self::Write(Writes::read(&mut reader)?))),
            found => {
                Err(reader.error(DecodeCause::UnknownVersion { found, known: WRITE_YIELDING }))
            }
        }
    }
}

/// The reply to a question.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Reply {
    /// The encoded answer to a query.
    Read(Vec<u8>),
    /// The outcome of each write. All of them are durable.
    Written(Vec<Outcome>),
    /// Nothing was done: the node has not caught up yet, is behind, or is about to leave.
    NotReady,
    /// Nothing was done: too much is waiting.
    Overloaded,
    /// The journal can't write, or too few peers have confirmed a copy in time: the writes may be done or not.
    Unavailable,
    /// The node is of an older release and does not know the question, or the answer is too long.
    Unanswerable,
    /// Nothing was done: the node does not answer for one of the slots at present, or some slot has left it during a
    /// long read. The node has told its present slots before this reply.
    Moved,
    /// Nothing was done: the node reaches too few zones for its `min_copies`. It still answers reads.
    TooFewCopies,
}

impl From<Result<Durable, RequestError>> for Reply {
    fn from(result: Result<Durable, RequestError>) -> Self {
        match result {
            Ok(durable) => Self::Written(durable.outcomes),
            Err(RequestError::Overloaded) => Self::Overloaded,
            Err(
                RequestError::ReadOnly(_)
                | RequestError::CopiesUnconfirmed
                | RequestError::DiskLate,
            ) => Self::Unavailable,
            Err(RequestError::TooFewCopies(_)) => Self::TooFewCopies,
            Err(error) => unreachable!("a forwarded write takes one step, on this node: {error}"),
        }
    }
}

impl Reply {
    fn encode(&self) -> Vec<u8> {
        match self {
            Self::Read(answer) => [&[0], &**answer].concat(),
            Self::Written(outcomes) => [&[1], &*encode_outcomes(outcomes)].concat(),
            Self::NotReady => vec![2],
            Self::Overloaded => vec![3],
            Self::Unavailable => vec![4],
            Self::Unanswerable => vec![5],
            Self::Moved => vec![6],
            Self::TooFewCopies => vec![7],
        }
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let (tag, rest) = bytes.split_first()?;
        match tag {
            0 => Some(Self::Read(rest.to_vec())),
            1 => decode_outcomes(rest).map(Self::Written),
            2 => Some(Self::NotReady),
            3 => Some(Self::Overloaded),
            4 => Some(Self::Unavailable),
            5 => Some(Self::Unanswerable),
            6 => Some(Self::Moved),
            7 => Some(Self::TooFewCopies),
            _ => None,
        }
    }
}

/// The outcomes, and then the choice that a single write has replaced.
fn encode_outcomes(outcomes: &[Outcome]) -> Vec<u8> {
    match outcomes {
        [Ok(Written { replaced: Some(kind), .. })] => query::encode_answer(&(outcomes, kind)),
        _ => query::encode_answer(&outcomes),
    }
}

fn decode_outcomes(bytes: &[u8]) -> Option<Vec<Outcome>> {
    let (mut outcomes, rest): (Vec<Outcome>, _) = postcard::take_from_bytes(bytes).ok()?;
    if let [Ok(written)] = &mut outcomes[..] {
        written.replaced = postcard::from_bytes(rest).ok();
    }
    Some(outcomes)
}

#[cfg(test)]
mod golden;

#[cfg(test)]
mod tests {
    use likewise_state::id::Like;
    use likewise_state::length::{Action, CausalLength};

    use super::*;

    #[test]
    fn each_form_of_a_click_arrives_as_it_was_sent() {
        let (like, vote) =
            (Like::new("p", "like", "u").unwrap(), Like::new("p", "v:a", "u").unwrap());
        let (mut stored, mut yielding) = (Writes::default(), Writes::default());
        stored.push_stored_unlike(like, None);
        yielding.push_yielding(vote, Action::Like, CausalLength::LIKED_ONCE, None);
        for (writes, first_byte) in [(stored, WRITE), (yielding, WRITE_YIELDING)] {
            let question = Question::write(&writes, Slots::ALL);
            assert!(question.is_write() && question.bytes[0] == first_byte);
            assert_eq!(Received::decode(&question.bytes), Ok(Received::Write(writes)));
        }
    }

    #[test]
    fn only_writes_that_may_be_done_twice_are_repeatable() {
        let like = Like::new("p", "like", "u").unwrap();
        let seen = Some(CausalLength::UNTOUCHED);
        let mut writes = Writes::one(like, Action::Like, seen);
        writes.push_entry(like, CausalLength::LIKED_ONCE.into());
        assert!(Question::write(&writes, Slots::ALL).is_repeatable);
        writes.push(like, Action::Unlike, None, None);
        assert!(!Question::write(&writes, Slots::ALL).is_repeatable);
    }
}
