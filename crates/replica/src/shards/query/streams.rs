//! The events of a stream, as they travel from the node that holds the posts to the node that has the client.
//!
//! ```text
//! client <── events ── a1 ── NextRound {after} ──> b2   waits until there is something to send
//!                      a1 <── StreamRound ──────── b2
//!                      a1 ── NextRound {after the round} ──> b2
//! ```
//!
//! The answering node keeps nothing between two rounds, so any node of the shard can answer the next request.

use std::collections::BTreeMap;
use std::fmt;

use likewise_state::id::{Kind, PostId, UserId};
use likewise_state::length::CausalLength;
use likewise_state::value::Value;
use serde::{Deserialize, Serialize};

/// Asks for the next events of a stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NextRound<'a> {
    /// The selected posts, all of them of the asked shard. Empty for all posts.
    #[serde(borrow)]
    pub posts: Vec<PostId<'a>>,
    /// The selected kind or group; `None` for all kinds.
    #[serde(borrow)]
    pub kind: Option<Kind<'a>>,
    /// The user whose like each count includes.
    #[serde(borrow)]
    pub user: Option<UserId<'a>>,
    /// Whether the stream is catching up. The node then answers at once, leaves no change out, and adds the counts of the
    /// selected posts.
    pub is_catching_up: bool,
    /// The end of the last round.
    pub after: Position,
}

/// How far a stream has got.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Position {
    /// A stream of changes begins with the next change.
    Now,
    /// A stream of changes has read the change log of a node up to this cursor.
    Log(Cursor),
    /// A stream of counts has sent these counts.
    Counts(Counts),
}

/// A position in the change log of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor {
    /// Identifies the log. A node begins a new one at each start, and after a time without recording.
    pub log: u32,
    /// The number of changes before this position.
    pub offset: u64,
}

/// Counts by post and kind, each with the like of the stream's user.
pub type Counts = BTreeMap<(String, String), (u64, Option<CausalLength>)>;

/// The events that a stream sends together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StreamRound {
    /// The events; none if nothing has happened for some time.
    pub events: Vec<Event>,
    /// Where the next round begins in the change log. `None` in a stream of counts.
    pub end: Option<Cursor>,
    /// Whether the stream is catching up, and the log may have changes that did not fit this round.
    pub has_more: bool,
    /// Whether the node is shutting down: it no longer waits for events before it answers.
    pub is_leaving: bool,
}

/// One event of a stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// What has happened.
    pub data: EventData,
    /// Where a client can resume that has received this event. Only changes and the last event of a round have a cursor.
    pub cursor: Option<Cursor>,
}

/// What an event tells.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EventData {
    /// A user has liked or unliked a post.
    Change {
        /// The post.
        post: String,
        /// The kind of like.
        kind: String,
        /// The user.
        user: String,
        /// The new value of the like.
        value: Value,
    },
    /// The current count of a post.
    Count {
        /// The post.
        post: String,
        /// The kind of like.
        kind: String,
        /// How many users like the post.
        likes: u64,
        /// The like of the stream's user, if the stream names one.
        length: Option<CausalLength>,
        /// How many changes of this round the count includes.
        changes: u64,
    },
    /// Changes are left out.
    Gap {
        /// At most how many, if that is known.
        missed: Option<u64>,
        /// The reason and the remedy, for the client.
        reason: String,
    },
}

impl Position {
    /// Moves on to the end of the round that was read at this position.
    pub fn advance(&mut self, round: &StreamRound) {
        if let Self::Counts(sent) = self {
            for event in &round.events {
                if let EventData::Count { post, kind, likes, length, .. } = &event.data {
                    sent.insert((post.clone(), kind.clone()), (*likes, *length));
                }
            }
        } else if let Some(end) = round.end {
            *self = Self::Log(end);
        }
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:08x}-{}", self.log, self.offset)
    }
}

impl Cursor {
    /// Parses the text that `Display` writes.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (log, offset) = text.split_once('-')?;
        // Rust would also parse signs and capital letters, which no id has.
        let is_hex =
            log.len() == 8 && log.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
        if !is_hex || !offset.bytes().all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        Some(Self { log: u32::from_str_radix(log, 16).ok()?, offset: offset.parse().ok()? })
    }
}
