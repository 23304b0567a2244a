//! The next round of an event stream whose client is at a node of another shard.
//!
//! ```text
//! client <── events ── a1 ── NextRound {after} ──> b2   waits until there is something to send
//!                      a1 <── Round {text, position} ── b2
//!                      a1 ── NextRound {after: position} ──> b2
//! ```
//!
//! The answering node keeps nothing between two rounds, so any node of the shard can write the next one. It needs its
//! change log for that, and not only a [`State`]: the node answers this query, see `likewise_node::node`.

use std::collections::BTreeMap;

use likewise_state::id::{Kind, Kinds, PostId, UserId};
use likewise_state::length::CausalLength;
use likewise_state::state::State;
use serde::{Deserialize, Serialize};

use super::{Query, Tagged};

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
    /// Whether to answer at once, with the counts of the selected posts.
    pub is_first: bool,
    /// The end of the last round.
    pub after: Position,
}

/// The end of a round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Position {
    /// A stream of changes begins with the next one.
    Now,
    /// A position in the change log of a node.
    Log {
        /// Identifies the log.
        log: u32,
        /// The number of changes before this position.
        offset: u64,
    },
    /// The counts that a stream of counts has sent.
    Counts(Counts),
}

/// Counts by post and kind, each with the like of the stream's user.
pub type Counts = BTreeMap<(String, String), (u64, Option<CausalLength>)>;

/// The events of one round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Round {
    /// The events as Server-Sent Events; empty if nothing happened for some time.
    pub text: String,
    /// Where the next round begins.
    pub position: Position,
    /// Whether the node is shutting down: it no longer waits for events before it answers.
    pub is_leaving: bool,
}

impl NextRound<'_> {
    /// Whether an encoded query is one of these.
    #[must_use]
    pub fn is(query: &[u8]) -> bool {
        super::tag(query) == Self::TAG
    }

    /// The selected kinds.
    #[must_use]
    pub fn kinds(&self) -> Kinds<'_> {
        self.kind.map_or(Kinds::ALL, Kinds::from)
    }
}

impl Query for NextRound<'_> {
    type Answer = Option<Round>;

    fn work(&self, _: &State) -> u64 {
        u64::MAX
    }

    /// A state alone has no events.
    fn answer(&self, _: &State) -> Option<Round> {
        None
    }
}
