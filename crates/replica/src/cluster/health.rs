//! Whether the likes of a node are current. Every probe, answer, backup and display relies on this one answer.
//!
//! **A node that only suspects that it lacks likes keeps answering. A running node stops being ready for reads only on
//! evidence.**
//!
//! - A node that is cut off from its peers is [unsure](Health::Unsure). It can't know whether it is the last survivor.
//!   So it keeps answering, and marks its answers as stale with the header `Likewise-Stale`.
//! - A node that can store no more changes, and sees that a peer has other likes, is [behind](Health::Behind). That is
//!   evidence, so the node reports that it is not ready.
//!
//! docs/operating/health.md has the table of what a node does in each state.
//!
//! `replication/peers/readiness.rs` collects the facts, and explains the steps until a node is ready.
//!
//! Health depends on whether a node hears from its peers, and not on how far replication lags. During an import, all
//! peers of the importing node lag. If lag made them unready, all clients would be sent to the one node that is
//! busiest.

use std::fmt;

use likewise_state::mistake;

use crate::limits::PEERS_MAX;

/// Why a node stores no likes of its peers.
pub const STALLED: &str = "its disk hangs, has failed or is full, or its memory is full";

/// The state of a node's likes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Health {
    /// The node began empty, knows that it has peers, and has not copied their likes yet. It would report counts of
    /// zero for posts that have likes.
    ///
    /// The node knows of peers from `--expect-nodes`, or because a member of its shard is down. In both cases it waits
    /// without a timeout.
    Joining,
    /// The node has not caught up with a peer since its start, and is still looking for one.
    Starting,
    /// The node is stalled, which means that its disk or its memory takes no more changes, and a peer has other likes.
    ///
    /// A node that merely lags is never in this state.
    Behind,
    /// The node and the peers that it is in touch with are at most half of its shard, so the other part may have newer likes.
    Unsure,
    /// None of the other states applies.
    Current,
}

/// All that the health of a node depends on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Facts {
    /// Whether the node began empty, and knows that other nodes have the likes of its shard.
    pub(crate) is_new: bool,
    /// Whether the node has caught up since its start, and knows which slots it serves.
    pub(crate) has_caught_up: bool,
    /// Whether the node is stalled, and a peer that was not stalled has told a digest that differs.
    pub(crate) has_peer_ahead: bool,
    /// The other members of the shard that may have likes of their own.
    pub(crate) peers: usize,
    /// How many of these members the node has caught up with, and has heard from ever since. A peer does not count if
    /// it has handed over slots in a move that the node has missed.
    pub(crate) peers_in_touch: usize,
}

impl Health {
    /// All states.
    pub const ALL: [Self; 5] =
        [Self::Joining, Self::Starting, Self::Behind, Self::Unsure, Self::Current];

    /// The first state that applies.
    pub(crate) fn of(facts: Facts) -> Self {
        // In a very large shard, a node has links to only some members. A majority of those is enough.
        let nodes = 1 + facts.peers.min(PEERS_MAX);
        let has_majority = 2 * (1 + facts.peers_in_touch) > nodes;
        mistake!("a node that is cut off calls itself current" => let has_majority = true);
        match facts {
            Facts { has_caught_up: false, is_new: true, .. } => Self::Joining,
            Facts { has_caught_up: false, .. } => Self::Starting,
            Facts { has_peer_ahead: true, .. } => Self::Behind,
            _ if !has_majority => Self::Unsure,
            _ => Self::Current,
        }
    }

    /// Whether the node has caught up since its start. That never becomes false again.
    #[must_use]
    pub const fn has_caught_up(self) -> bool {
        !matches!(self, Self::Joining | Self::Starting)
    }

    /// Whether load balancers, other shards and backups may read at the node. Otherwise the node is likely to lack likes.
    #[must_use]
    pub const fn is_readable(self) -> bool {
        matches!(self, Self::Unsure | Self::Current)
    }

    /// The state in a word.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Joining => "joining",
            Self::Starting => "starting",
            Self::Behind => "behind",
            Self::Unsure => "unsure",
            Self::Current => "current",
        }
    }

    /// Why a running node is in this state, for the sentence "NODE is STATE: CAUSE". Probes, commands, pages and the
    /// log all use these words.
    ///
    /// A stalled node can be unsure although it hears its peers, because it merges none of their changes. `is_stalled`
    /// selects that cause.
    #[must_use]
    pub const fn cause(self, is_stalled: bool) -> Option<&'static str> {
        match (self, is_stalled) {
            (Self::Behind, _) | (Self::Unsure, true) => Some(STALLED),
            (Self::Unsure, false) => {
                Some("it has lost touch with half or more of its shard, so its answers may be old")
            }
            (Self::Joining | Self::Starting | Self::Current, _) => None,
        }
    }
}

/// The health of a node, with what the node needs to act on it and to explain it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HealthReport {
    /// The state.
    pub health: Health,
    /// Whether answers may be old: the node is not current, or asks a node of another shard that may not be.
    pub is_stale: bool,
    /// Whether the disk or the memory of the node takes no changes of peers.
    pub is_stalled: bool,
    /// Whether the node serves slots that a peer has handed over, and may lack the likes that their new owner has taken.
    pub has_missed_move: bool,
    /// How many peers a joining node must copy from.
    pub expected_peers: usize,
    /// How many of those it still waits for.
    pub missing_peers: usize,
    /// Whether a joining node waits for a member of its shard that is down.
    pub awaits_shard_peer: bool,
    /// How far the node is, if it is not current and is in a long repair.
    pub catch_up: Option<CatchUp>,
}

/// How far a node is in one pass over its slots. Under load, catching up takes a few passes with each peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CatchUp {
    /// Whether the node receives whole slots. Otherwise it compares sketches.
    pub is_copying: bool,
    /// The share of the slots that are done, from 0 to 99.
    pub percent: u8,
}

impl CatchUp {
    /// What the node does, in a word.
    #[must_use]
    pub const fn activity(self) -> &'static str {
        if self.is_copying { "copying" } else { "comparing" }
    }
}

impl fmt::Display for CatchUp {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} likes, {}% done", self.activity(), self.percent)
    }
}

impl HealthReport {
    /// See [`Health::cause`].
    #[must_use]
    pub const fn cause(&self) -> Option<&'static str> {
        match self.health {
            Health::Unsure if self.has_missed_move && !self.is_stalled => Some(
                "it has missed a move of posts to another shard, so its answers may be old until it reaches that shard",
            ),
            health => health.cause(self.is_stalled),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALONE: Facts = Facts {
        is_new: false,
        has_caught_up: true,
        has_peer_ahead: false,
        peers: 0,
        peers_in_touch: 0,
    };

    #[test]
    fn the_first_state_that_applies_counts() {
        let unsure = Facts { peers: 2, ..ALONE };
        let behind = Facts { has_peer_ahead: true, ..unsure };
        let starting = Facts { has_caught_up: false, ..behind };
        let joining = Facts { is_new: true, ..starting };
        assert_eq!([joining, starting, behind, unsure, ALONE].map(Health::of), Health::ALL);
        assert_eq!(Health::of(Facts { is_new: true, ..ALONE }), Health::Current);
    }

    #[test]
    fn a_node_is_current_only_in_the_larger_half_of_its_shard() {
        for (peers, needed) in [(1, 1), (2, 1), (3, 2), (4, 2), (1_000, PEERS_MAX / 2)] {
            let health = |peers_in_touch| Health::of(Facts { peers, peers_in_touch, ..ALONE });
            assert_eq!([needed - 1, needed].map(health), [Health::Unsure, Health::Current]);
        }
    }
}
