//! What replicas say to each other. The node that has opened a link sends changes and asks on it; the other one
//! replies.
//!
//! **Replication**, all the time:
//!
//! ```text
//! A ── Contexts {frame: 7} ──> B   only if writes in the frame are traced, and B takes trace contexts
//! A ── Delta {frame: 7} ─────> B   B merges the entries and makes them durable
//! A <── Ack {frame: 7} ─────── B   all frames up to 7 are durable
//! ```
//!
//! **Copies**, if A waits for them before it answers its clients:
//!
//! ```text
//! A ── WriteSet {frame: 8} ──> B   B merges the entries and makes them durable
//! A <── Newer {frame: 8} ───── B   only if B knows more of these likes than A does
//! A <── Ack {frame: 8} ─────── B
//! ```
//!
//! **Repair**, every few seconds and after every reconnect; `repair` explains it:
//!
//! ```text
//! A ── Compare {root, ...} ─────> B   the digest of the state, and a fingerprint of each group of slots
//! A <── Equal ─────────────────── B   or, if the states differ:
//! A <── Slots {groups} ────────── B   the fingerprints of the slots in the groups that differ
//! A ── SketchSlots {slots} ─────> B   some of the slots that differ: both make a sketch of them
//! A ── Sketch {symbols} ────────> B
//! A <── More {until} ──────────── B   until there are enough symbols
//! A <── Want {elements} ───────── B   A sends these entries to B, and B sends A what A lacks
//! A <── TransferSlots ─────────── B   instead, if it costs less to send the slots as a whole
//! ```
//!
//! **Quorums**, if there are voters; [`crate::quorum`] explains them:
//!
//! ```text
//! coordinator ── VoterRequests {Merge, Read} ──> voter
//! coordinator <── VoterReplies {Merged, State} ─ voter
//! voter ── Identities ─────────────────────────> every node of every shard, on every link
//! syncing voter ── CopyState {digests} ────────> voter   which sends each slot that differs as a whole
//! syncing voter <── StateCopied ──────────────── voter   once all of it has been acknowledged
//! ```
//!
//! **Shards**, if there are any; `forwarding` explains them:
//!
//! ```text
//! A ── Forward {questions} ──> B   of another shard, which holds what A's clients ask for
//! A <── Forwarded {replies} ── B
//! ```
//!
//! **Moving**, once a shard was opened or closed; [`crate::shards::moving`] explains it. Every node tells its `Holding` on every link.
//!
//! Most repairs end after the comparison, so that message is short. Besides the digest of the whole state it has one
//! byte for each group of 8 slots, a *fingerprint* that is computed from the digest of the group and a salt. Two
//! different digests have the same fingerprint once in 256 times. The next round has another salt, and finds the
//! difference.

use likewise_state::codec::{DecodeCause, DecodeError, Reader, put_varint};
use likewise_state::delta::Delta;
use likewise_state::digest::Digest;
use likewise_state::slot::SLOTS;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::cluster::health::{CatchUp, Standing};
use crate::cluster::identities::VoterIdentities;
use crate::cluster::member::Direction;
use crate::limits::{CONTEXTS_MAX, QUORUM_MESSAGE_ITEMS_MAX};
use crate::message::moving::MoveMessage;
use crate::message::voter::{VoterReply, VoterRequest};
use crate::request::trace::{TraceContext, put_contexts};

pub mod voter;
pub mod moving;
mod repair;
mod quorum;
mod forwarded;
mod write_set;
mod heartbeat;
mod pull;

pub use forwarded::Numbered;
pub use heartbeat::Heartbeat;
pub use pull::{Pull, Pulled};
pub use write_set::WriteSet;

pub(crate) use forwarded::first_item;
use forwarded::{numbered, put_numbered};
use quorum::{copy_state, identities, put_quorum_message, state_copied, voters_hash};
use repair::{compare, put_ascending, put_slots, sketch, sketch_slots, slots, want};

/// A comparison divides the slots into this many groups of consecutive slots.
pub const GROUPS: usize = 128;

/// Slots in a group.
pub const GROUP_SLOTS: usize = SLOTS / GROUPS;

/// The first byte of [`Message::Ack`].
const ACK: u8 = 3;

/// The first bytes of the two messages of forwarding.
pub(crate) const FORWARD: u8 = 20;
pub(crate) const FORWARDED: u8 = 21;

/// A message from one replica to another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// Changed entries, or entries that repair found missing.
    Delta {
        /// The number of the frame on this link.
        frame: u64,
        /// The entries.
        delta: Delta,
    },
    /// A part of a bulk transfer.
    Chunk {
        /// The number of the frame on this link.
        frame: u64,
        /// Whether this is the first part: later ones refer to the users that earlier ones have named.
        first: bool,
        /// The part.
        chunk: Vec<u8>,
    },
    /// All frames up to this one are durable.
    Ack {
        /// The last of them.
        frame: u64,
    },
    /// The heartbeat of the sender.
    Heartbeat {
        /// Whether the sender is fit, and then its digest.
        state: Heartbeat,
        /// The health of the sender.
        standing: Standing,
        /// Whether the sender's outbox has dropped entries since the last heartbeat.
        has_gap: bool,
        /// How many nodes of its shard the sender counts for its majority, itself included.
        shard_size: u8,
    },
    /// Begins a repair: are the states equal?
    Compare {
        /// Selects the fingerprints and the elements of this repair.
        salt: u64,
        /// The digest of the whole state.
        root: Digest,
        /// The fingerprint of each group of slots.
        fingerprints: Box<[u8; GROUPS]>,
    },
    /// The states are equal.
    Equal {
        /// Whether other nodes can catch up with the sender: it has caught up itself, or was started with data. If not,
        /// the sender may lack the likes of the shard, and an equal state proves nothing.
        bootstrapped: bool,
    },
    /// The sender can't take part in a repair now.
    Busy,
    /// The states differ in these groups.
    Slots {
        /// As in [`Self::Equal`].
        bootstrapped: bool,
        /// The number of each group, and the fingerprints of its slots.
        groups: Vec<(u8, [u8; GROUP_SLOTS])>,
    },
    /// A sketch of these slots follows.
    SketchSlots {
        /// As in the comparison before.
        salt: u64,
        /// The slots, in ascending order.
        slots: Vec<u16>,
        /// How many entries the sender has in them.
        entries: u64,
    },
    /// Symbols of a sketch.
    Sketch {
        /// The number of the first symbol. It is always 0, because a larger sketch replaces the smaller one. Only
        /// versions before 4 appended symbols.
        first: u64,
        /// The symbols.
        symbols: Vec<u64>,
    },
    /// The sketch was too small to reveal the difference, so a larger sketch is needed.
    More {
        /// How many symbols the larger sketch must have.
        until: u64,
    },
    /// The difference has been found.
    Want {
        /// The entries that the sender lacks and asks for. Each is named by the lower 32 bits of its element, which is
        /// a hash of the entry. If two entries have the same bits, both are sent, which does no harm.
        elements: Vec<u32>,
        /// The other direction: how many entries the receiver lacks. The sender has put them into its outbox.
        missing: u64,
    },
    /// Both sides send these slots as a whole.
    TransferSlots {
        /// How many entries the sender has in these slots. The receiver may lack any of them.
        missing: u64,
    },
    /// Requests to a voter.
    VoterRequests {
        /// The hash of the list of voters.
        voters_hash: u64,
        /// The requests.
        requests: Vec<VoterRequest>,
    },
    /// Replies of a voter.
    VoterReplies {
        /// The hash of the list of voters.
        voters_hash: u64,
        /// The replies.
        replies: Vec<VoterReply>,
    },
    /// The voter identities that the sender knows.
    Identities {
        /// The hash of the list of voters.
        voters_hash: u64,
        /// Whether the sender is an active voter.
        is_active: bool,
        /// The identities.
        identities: VoterIdentities,
    },
    /// A voter that is not active yet wants to copy what the receiver holds.
    CopyState {
        /// The hash of the list of voters.
        voters_hash: u64,
        /// The generation of the sender's identity.
        generation: u64,
        /// The digest of each slot of the sender.
        digests: Box<[Digest; SLOTS]>,
    },
    /// The receiver has copied everything that the sender held when it was asked.
    StateCopied {
        /// The hash of the list of voters.
        voters_hash: u64,
        /// The generation of the identity for which it was asked.
        generation: u64,
        /// Whether the sender was an active voter when it was asked.
        is_active: bool,
    },
    /// The trace contexts of writes in the next frame. Only for peers that have asked for them.
    Contexts {
        /// The number of the frame on this link.
        frame: u64,
        /// At most [`CONTEXTS_MAX`].
        contexts: Vec<TraceContext>,
    },
    /// Questions of the sender's clients about posts that the receiver's shard holds.
    Forward {
        /// Encoded [`Question`](crate::shards::forwarding::Question)s.
        questions: Numbered,
    },
    /// The replies to some of these questions, in any order.
    Forwarded {
        /// Encoded replies.
        replies: Numbered,
    },
    /// Like [`Self::SketchSlots`], for slots that move to the receiver. It sends nothing back.
    PushSlots {
        /// New for each round.
        salt: u64,
        /// The slots, in ascending order.
        slots: Vec<u16>,
        /// How many entries the sender has in them.
        entries: u64,
    },
    /// About slots that move.
    Moving(Box<MoveMessage>),
    /// Follows a heartbeat while the sender is in a long repair. Since version 4.
    CatchUp(CatchUp),
    /// A frame whose acknowledgement clients wait for.
    WriteSet {
        /// The number of the frame on this link.
        frame: u64,
        /// The write sets of one or more requests.
        write_set: WriteSet,
    },
    /// The sender knows more of some likes than a [`Self::WriteSet`] does. Precedes the acknowledgement of that frame.
    Newer {
        /// The number of that frame.
        frame: u64,
        /// The entries of these likes, and the floors that cover them.
        delta: Delta,
    },
    /// A new node asks for whole slots.
    Pull(Box<Pull>),
    /// The new node has got some or all of those slots.
    Pulled(Box<Pulled>),
    /// Users click at the sender, so long jobs [give way](crate::replication::pace).
    Clicks,
}

impl Message {
    /// Whether an encoded message is an [acknowledgement](Self::Ack).
    #[must_use]
    pub fn is_ack(bytes: &[u8]) -> bool {
        bytes.first() == Some(&ACK)
    }

    /// The message as bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![self.tag()];
        match self {
            Self::WriteSet { frame, write_set } => {
                put_varint(&mut bytes, *frame);
                write_set.put(&mut bytes);
            }
            Self::Delta { frame, delta } | Self::Newer { frame, delta } => {
                put_varint(&mut bytes, *frame);
                bytes.extend_from_slice(delta.as_bytes());
            }
            Self::Chunk { frame, first, chunk } => {
                put_varint(&mut bytes, *frame);
                bytes.push(u8::from(*first));
                bytes.extend_from_slice(chunk);
            }
            Self::Ack { frame } => put_varint(&mut bytes, *frame),
            Self::Heartbeat { state, standing, has_gap, shard_size } => {
                bytes.extend_from_slice(&state.to_digest().to_bytes());
                bytes.extend([*standing as u8, u8::from(*has_gap), *shard_size]);
            }
            Self::CatchUp(pass) => bytes.extend([u8::from(pass.is_copying), pass.percent]),
            Self::Compare { salt, root, fingerprints } => {
                bytes.extend_from_slice(&salt.to_le_bytes());
                bytes.extend_from_slice(&root.to_bytes());
                bytes.extend_from_slice(fingerprints.as_slice());
            }
            Self::Equal { bootstrapped } => bytes.push(u8::from(*bootstrapped)),
            Self::Busy | Self::Clicks => {}
            Self::Slots { bootstrapped, groups } => put_slots(&mut bytes, *bootstrapped, groups),
            Self::Moving(message) if cfg!(feature = "shards") => put_postcard(&mut bytes, message),
            Self::Pull(pull) => put_postcard(&mut bytes, pull),
            Self::Pulled(pulled) => put_postcard(&mut bytes, pulled),
            Self::Moving(_) => unreachable!("only shards move"),
            Self::SketchSlots { salt, slots, entries }
            | Self::PushSlots { salt, slots, entries } => {
                bytes.extend_from_slice(&salt.to_le_bytes());
                put_varint(&mut bytes, *entries);
                put_ascending(&mut bytes, slots);
            }
            Self::Sketch { first, symbols } => {
                put_varint(&mut bytes, *first);
                symbols.iter().for_each(|symbol| bytes.extend_from_slice(&symbol.to_le_bytes()));
            }
            Self::More { until } => put_varint(&mut bytes, *until),
            Self::Want { elements, missing } => {
                put_varint(&mut bytes, *missing);
                elements.iter().for_each(|element| bytes.extend_from_slice(&element.to_le_bytes()));
            }
            Self::TransferSlots { missing } => put_varint(&mut bytes, *missing),
            Self::VoterRequests { .. }
            | Self::VoterReplies { .. }
            | Self::Identities { .. }
            | Self::CopyState { .. }
            | Self::StateCopied { .. } => put_quorum_message(&mut bytes, self),
            Self::Contexts { frame, contexts } => put_contexts(&mut bytes, *frame, contexts),
            Self::Forward { questions } => put_numbered(&mut bytes, questions),
            Self::Forwarded { replies } => put_numbered(&mut bytes, replies),
        }
        bytes
    }

    /// The name of the message, for logs.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        self.kind().1
    }

    const fn tag(&self) -> u8 {
        self.kind().0
    }

    /// The first byte of an encoded message, and its name.
    const fn kind(&self) -> (u8, &'static str) {
        match self {
            Self::Delta { .. } => (1, "Delta"),
            Self::Chunk { .. } => (2, "Chunk"),
            Self::Ack { .. } => (ACK, "Ack"),
            Self::Compare { .. } => (5, "Compare"),
            Self::Equal { .. } => (6, "Equal"),
            Self::Busy => (7, "Busy"),
            Self::Slots { .. } => (8, "Slots"),
            Self::SketchSlots { .. } => (9, "SketchSlots"),
            Self::Sketch { .. } => (10, "Sketch"),
            Self::More { .. } => (11, "More"),
            Self::Want { .. } => (12, "Want"),
            Self::TransferSlots { .. } => (13, "TransferSlots"),
            Self::VoterRequests { .. } => (14, "VoterRequests"),
            Self::VoterReplies { .. } => (15, "VoterReplies"),
            Self::Identities { .. } => (16, "Identities"),
            Self::CopyState { .. } => (17, "CopyState"),
            Self::StateCopied { .. } => (18, "StateCopied"),
            Self::Contexts { .. } => (19, "Contexts"),
            Self::Forward { .. } => (FORWARD, "Forward"),
            Self::Forwarded { .. } => (FORWARDED, "Forwarded"),
            Self::PushSlots { .. } => (22, "PushSlots"),
            Self::Moving(message) => (23, message.name()),
            Self::CatchUp(_) => (24, "CatchUp"),
            Self::WriteSet { .. } => (25, "WriteSet"),
            Self::Newer { .. } => (26, "Newer"),
            Self::Heartbeat { .. } => (27, "Heartbeat"),
            Self::Pull(_) => (28, "Pull"),
            Self::Pulled(_) => (29, "Pulled"),
            Self::Clicks => (30, "Clicks"),
        }
    }

    /// Whether this is part of finding differences, whose bytes the metrics of repair count.
    #[must_use]
    pub const fn is_repair(&self) -> bool {
        matches!(self.tag(), 5..=13 | 22)
    }

    /// Whether this is for voters and coordinators.
    #[must_use]
    pub const fn is_quorum(&self) -> bool {
        matches!(self.tag(), 14..=18)
    }

    /// Whether a peer may send this message between voters or shards on a link of this direction: the opener asks, the
    /// other side replies.
    pub(crate) const fn may_come_in(&self, direction: Direction) -> bool {
        match self {
            Self::VoterRequests { .. } | Self::CopyState { .. } | Self::Forward { .. } => {
                matches!(direction, Direction::Incoming)
            }
            Self::VoterReplies { .. } | Self::StateCopied { .. } | Self::Forwarded { .. } => {
                matches!(direction, Direction::Outgoing)
            }
            _ => true,
        }
    }

    /// The hash of the sender's list of voters, in a quorum message.
    pub(crate) const fn voters_hash(&self) -> Option<u64> {
        match self {
            Self::VoterRequests { voters_hash, .. }
            | Self::VoterReplies { voters_hash, .. }
            | Self::Identities { voters_hash, .. }
            | Self::CopyState { voters_hash, .. }
            | Self::StateCopied { voters_hash, .. } => Some(*voters_hash),
            _ => None,
        }
    }

    /// Reads what [`Self::encode`] made, checking all of it.
    ///
    /// # Errors
    /// The first thing that is wrong, and where.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes);
        let message = match reader.byte()? {
            1 => Self::Delta { frame: reader.varint()?, delta: delta(&mut reader)? },
            2 => {
                let frame = reader.varint()?;
                let first = reader.byte()? != 0;
                Self::Chunk { frame, first, chunk: reader.rest().to_vec() }
            }
            ACK => Self::Ack { frame: reader.varint()? },
            5 => compare(&mut reader)?,
            6 => Self::Equal { bootstrapped: reader.byte()? != 0 },
            7 => Self::Busy,
            8 => slots(&mut reader)?,
            tag @ (9 | 22) => sketch_slots(&mut reader, tag == 22)?,
            10 => sketch(&mut reader)?,
            11 => Self::More { until: reader.varint()? },
            12 => want(&mut reader)?,
            13 => Self::TransferSlots { missing: reader.varint()? },
            14 => Self::VoterRequests {
                voters_hash: voters_hash(&mut reader)?,
                requests: items(&mut reader, QUORUM_MESSAGE_ITEMS_MAX, VoterRequest::read)?,
            },
            15 => Self::VoterReplies {
                voters_hash: voters_hash(&mut reader)?,
                replies: items(&mut reader, QUORUM_MESSAGE_ITEMS_MAX, VoterReply::read)?,
            },
            16 => identities(&mut reader)?,
            17 => copy_state(&mut reader)?,
            18 => state_copied(&mut reader)?,
            19 => Self::Contexts { frame: reader.varint()?, contexts: contexts(&mut reader)? },
            FORWARD => Self::Forward { questions: numbered(&mut reader)? },
            FORWARDED => Self::Forwarded { replies: numbered(&mut reader)? },
            23 if cfg!(feature = "shards") => {
                Self::Moving(Box::new(MoveMessage::read(&mut reader)?))
            }
            24 => Self::CatchUp(CatchUp {
                is_copying: reader.byte()? != 0,
                percent: reader.byte()?.min(99),
            }),
            25 => {
                Self::WriteSet { frame: reader.varint()?, write_set: WriteSet::read(&mut reader)? }
            }
            26 => Self::Newer { frame: reader.varint()?, delta: delta(&mut reader)? },
            27 => heartbeat::read(&mut reader)?,
            28 => Self::Pull(Box::new(Pull::read(&mut reader)?)),
            29 => Self::Pulled(read_postcard(&mut reader, |_| true)?),
            30 => Self::Clicks,
            tag => {
                return Err(reader.error(DecodeCause::UnknownVersion { found: tag, known: 30 }));
            }
        };
        if reader.is_at_end() { Ok(message) } else { Err(reader.error(DecodeCause::TrailingBytes)) }
    }
}

fn put_postcard(bytes: &mut Vec<u8>, value: &impl Serialize) {
    bytes.extend(postcard::to_vec(value).expect("a message fits the memory"));
}

/// Reads a value that fills the rest of a message.
fn read_postcard<T: DeserializeOwned>(
    reader: &mut Reader<'_>,
    is_valid: impl FnOnce(&T) -> bool,
) -> Result<T, DecodeError> {
    let invalid = reader.error(DecodeCause::NumberTooLarge);
    match postcard::take_from_bytes(reader.rest()) {
        Ok((value, [])) if is_valid(&value) => Ok(value),
        _ => Err(invalid),
    }
}

/// Reads entries up to the end of a message.
fn delta(reader: &mut Reader<'_>) -> Result<Delta, DecodeError> {
    Delta::decode(reader.rest().to_vec())
}

/// Reads items up to the end of a message. More than `items_max` are an error.
fn items<T>(
    reader: &mut Reader<'_>,
    items_max: usize,
    read: impl Fn(&mut Reader<'_>) -> Result<T, DecodeError>,
) -> Result<Vec<T>, DecodeError> {
    let mut items = Vec::new();
    while !reader.is_at_end() {
        if items.len() >= items_max {
            return Err(reader.error(DecodeCause::NumberTooLarge));
        }
        items.push(read(reader)?);
    }
    Ok(items)
}

fn contexts(reader: &mut Reader<'_>) -> Result<Vec<TraceContext>, DecodeError> {
    items(reader, CONTEXTS_MAX, |reader| reader.array().map(TraceContext::from_bytes))
}
