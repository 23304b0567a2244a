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
//! A node is unsure for one of four reasons, each a [`Doubt`]. All follow from one rule: **two nodes that can't exchange
//! likes must not both be current.**
//!
//! docs/operating/health.md has the table of what a node does in each state.
//!
//! `replication/health/review.rs` collects the facts, and explains the steps until a node is ready.
//!
//! Health depends on whether the likes of its peers reach a node, and not on how far replication lags. During an import, all
//! peers of the importing node lag. If lag made them unready, all clients would be sent to the one node that is
//! busiest.

use std::fmt;

use likewise_state::mistake;

use crate::cluster::member::NodeId;
use crate::limits::PEERS_MAX;

/// Why a node stores no likes of its peers.
pub const STALLED: &str = "its disk hangs, has failed or is full, or its memory is full";

/// The state of a node's likes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Health {
    /// The node began empty, knows that it has peers, and has not copied their likes yet. It would report counts of
    /// zero for posts that have likes.
    ///
    /// The node knows of peers from `--voters` or `--expect-nodes`, or because a member of its shard is down. It waits
    /// without a timeout.
    Joining,
    /// The node has not caught up with a peer since its start, and is still looking for one.
    #[default]
    Starting,
    /// The node is stalled, which means that its disk or its memory takes no more changes, and a peer has other likes.
    ///
    /// A node that merely lags is never in this state.
    Behind,
    /// Nodes that this node can't reach may have newer likes: see [`Doubt`].
    Unsure,
    /// None of the other states applies.
    Current,
}

/// Why a node is in its state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The node is joining or starting.
    Wait(Wait),
    /// The node is unsure.
    Doubt(Doubt),
}

/// What a node waits for while it is joining or starting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wait {
    /// A peer to catch up with. Only this wait has a [timeout](crate::membership::JoinTimeout).
    AnyPeer,
    /// More nodes of its shard.
    Nodes {
        /// The setting `expect-nodes`.
        expected: usize,
        /// This node, and the peers that it has copied from.
        found: usize,
    },
    /// Voters of its shard: an active one, or all others if the node is a voter itself.
    Voters,
    /// A peer whose list of voters is too different from the node's own list.
    OtherList(NodeId),
    /// A running member that has had no link with the node.
    Stranger,
    /// The operator, because all voters of the shard have returned empty.
    LostShard,
    /// An older member that the node has no link to.
    Absent(NodeId),
    /// A peer that takes the link of this node, but sends no heartbeats.
    Silent(NodeId),
    /// The likes of a linked peer.
    Likes(NodeId),
    /// Its own disk, which saves the copied likes.
    Disk,
    /// Its slots, or the news of who serves them, because slots have moved.
    Slots,
}

/// Why a node is unsure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// The node and the peers that it is in touch with are at most half of its shard, or of the voters if those count.
    Minority,
    /// The other members have left, but fewer than half of the expected nodes remain. The members that have left may be
    /// back where this node can't reach them.
    TooFewNodes,
    /// The node is a [learner](Standing), and no peer is current. So the node may have copied old likes.
    NoCurrentPeer,
    /// Slots are moving between this node and another shard, and the node is in touch with at most half of that shard.
    Move,
}

/// What a node tells a peer about its own health, with each heartbeat.
///
/// The first three are said by a *learner*: a node that began empty, and that no peer has vouched for yet. A learner counts for
/// no majority. Otherwise new nodes could make a majority beside a node that is cut off, or spoil one by crashing. Raft has the
/// same term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Standing {
    /// The node is a learner, and knows of no older member of its shard.
    Founder,
    /// The node is a learner in a shard with older members, and is not current.
    Learner,
    /// The node is a learner and is current, so it waits for a peer to vouch for it.
    Candidate,
    /// The node is not current.
    NotCurrent,
    /// The node is current.
    Current,
    /// The node is current, and has heard from a majority since the receiver has become a candidate. So the receiver
    /// has not joined the smaller side of a split that is still unnoticed.
    Vouching,
}

/// The members of one shard, from the view of one node.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Tally {
    /// The members that the node is in touch with.
    pub(crate) in_touch: usize,
    /// The members that may have likes which don't reach the node.
    pub(crate) out_of_touch: usize,
    /// The members that count on neither side, because they take no likes and pass none on.
    pub(crate) excused: usize,
}

/// All that the health of a node depends on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Facts {
    /// Whether the node began empty, and knows that other nodes have the likes of its shard.
    pub(crate) must_copy: bool,
    /// Whether the node has caught up since its start, and knows which slots it serves.
    pub(crate) has_caught_up: bool,
    /// Whether the node is stalled, and a peer that was not stalled has told a digest that differs.
    pub(crate) has_peer_ahead: bool,
    /// The shard of the node. The node itself is among those in touch.
    pub(crate) own_shard: Tally,
    /// Whether the node has lately been in touch with half of the nodes that it was told to expect, itself included.
    pub(crate) has_enough_nodes: bool,
    /// Whether the node is a learner in a shard with older members, and is in touch with no current peer.
    pub(crate) lacks_current_peer: bool,
    /// Whether the node is in touch with a majority of each shard that it shares moving slots with.
    pub(crate) reaches_sharing_shards: bool,
}

impl Standing {
    /// All standings, in the order of their bytes on the wire.
    pub const ALL: [Self; 6] = [
        Self::Founder,
        Self::Learner,
        Self::Candidate,
        Self::NotCurrent,
        Self::Current,
        Self::Vouching,
    ];

    pub(crate) fn is_learner(self) -> bool {
        self <= Self::Candidate
    }
}

impl Tally {
    /// Whether more members are in touch than out of touch, or else all are excused.
    ///
    /// Two such majorities of one shard always have a common member that passes likes on.
    pub(crate) fn has_majority(self) -> bool {
        // In a very large shard, a node has links to only some members. A majority of those is enough.
        let nodes = (self.in_touch + self.out_of_touch).min(1 + PEERS_MAX);
        2 * self.in_touch > nodes || nodes == 0 && self.excused > 0
    }
}

impl Facts {
    /// The first reason to be unsure that applies.
    pub(crate) fn doubt(self) -> Option<Doubt> {
        mistake!("a node that is cut off calls itself current" => return None);
        if !self.own_shard.has_majority() {
            Some(Doubt::Minority)
        } else if self.lacks_current_peer {
            Some(Doubt::NoCurrentPeer)
        } else if !self.has_enough_nodes && !mistake!("a shard shrinks by silence") {
            Some(Doubt::TooFewNodes)
        } else if !self.reaches_sharing_shards && !mistake!("only the own shard counts in a move") {
            Some(Doubt::Move)
        } else {
            None
        }
    }
}

impl Doubt {
    /// The words for [`Health::cause`].
    const fn cause(self) -> &'static str {
        match self {
            Self::Minority => {
                "it has lost touch with half or more of the nodes that hold its posts, so its answers may be old"
            }
            Self::TooFewNodes => {
                "it reaches fewer than half of the nodes that expect-nodes names, so its answers may be old; start the \
                 others, or restart it with a lower number"
            }
            Self::NoCurrentPeer => {
                "it is new, and no peer that holds its posts is current, so the likes that it has copied may be old; run \
                 `likewise forget` for the older members whose disks are lost, and for those that have left for good"
            }
            Self::Move => {
                "posts are moving between its shard and another one, and it has lost touch with half or more of that \
                 shard, so its answers may be old"
            }
        }
    }
}

impl Health {
    /// All states.
    pub const ALL: [Self; 5] =
        [Self::Joining, Self::Starting, Self::Behind, Self::Unsure, Self::Current];

    /// The first state that applies.
    pub(crate) fn of(facts: Facts) -> Self {
        match facts {
            Facts { has_caught_up: false, must_copy: true, .. } => Self::Joining,
            Facts { has_caught_up: false, .. } => Self::Starting,
            Facts { has_peer_ahead: true, .. } => Self::Behind,
            _ if facts.doubt().is_some() => Self::Unsure,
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
            (Self::Unsure, false) => Some(Doubt::Minority.cause()),
            (Self::Joining | Self::Starting | Self::Current, _) => None,
        }
    }
}

/// The health of a node, with what the node needs to act on it and to explain it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HealthReport {
    /// The state.
    pub health: Health,
    /// The reason for that state. `None` if the node is current, or if `is_stalled` is the only reason.
    pub reason: Option<Reason>,
    /// Whether answers may be old: the node is not current, or asks a node of another shard that may not be.
    pub is_stale: bool,
    /// Whether the disk or the memory of the node takes no changes of peers.
    pub is_stalled: bool,
    /// Whether the node is a [learner](Standing).
    pub is_learner: bool,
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
    /// What the node waits for, if it is joining or starting.
    #[must_use]
    pub const fn wait(&self) -> Option<Wait> {
        match self.reason {
            Some(Reason::Wait(wait)) => Some(wait),
            _ => None,
        }
    }

    /// Why the node is unsure, if it is.
    #[must_use]
    pub const fn doubt(&self) -> Option<Doubt> {
        match self.reason {
            Some(Reason::Doubt(doubt)) => Some(doubt),
            _ => None,
        }
    }

    /// Whether the memory of the node is a good beginning for a new node. During a move, slots are only partly there.
    #[must_use]
    pub const fn may_give_image(&self, is_moving: bool, is_leaving: bool) -> bool {
        self.health.is_readable() && !self.is_stalled && !is_moving && !is_leaving
    }

    /// See [`Health::cause`].
    #[must_use]
    pub const fn cause(&self) -> Option<&'static str> {
        match self.doubt() {
            Some(doubt) if !self.is_stalled => Some(doubt.cause()),
            _ => self.health.cause(self.is_stalled),
        }
    }

    /// What holds in place of this report once the replica has been stuck for a long time, as in a write to a disk that
    /// hangs. A stuck replica merges no likes of peers, and can't compare digests.
    ///
    /// So the only evidence for being behind is a peer that still runs. If all nodes are stuck, reads go on.
    #[must_use]
    pub const fn when_stuck(self, has_running_peer: bool) -> Self {
        let health = match self.health {
            Health::Current | Health::Unsure if has_running_peer => Health::Behind,
            Health::Current => Health::Unsure,
            health => health,
        };
        let reason = if health.has_caught_up() { None } else { self.reason };
        Self { health, reason, is_stale: true, is_stalled: true, ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALONE: Facts = Facts {
        must_copy: false,
        has_caught_up: true,
        has_peer_ahead: false,
        own_shard: tally(1, 0, 0),
        has_enough_nodes: true,
        lacks_current_peer: false,
        reaches_sharing_shards: true,
    };

    const fn tally(in_touch: usize, out_of_touch: usize, excused: usize) -> Tally {
        Tally { in_touch, out_of_touch, excused }
    }

    #[test]
    fn the_first_state_that_applies_counts() {
        let unsure = Facts { own_shard: tally(1, 2, 0), ..ALONE };
        let behind = Facts { has_peer_ahead: true, ..unsure };
        let starting = Facts { has_caught_up: false, ..behind };
        let joining = Facts { must_copy: true, ..starting };
        assert_eq!([joining, starting, behind, unsure, ALONE].map(Health::of), Health::ALL);
        assert_eq!(Health::of(Facts { must_copy: true, ..ALONE }), Health::Current);
    }

    #[test]
    fn a_majority_is_more_than_half_of_the_members_that_are_not_excused() {
        for (nodes, needed) in [(2, 2), (3, 2), (4, 3), (5, 3), (1_000, 1 + PEERS_MAX / 2)] {
            let has_majority = |in_touch| tally(in_touch, nodes - in_touch, 3).has_majority();
            assert_eq!([needed - 1, needed].map(has_majority), [false, true]);
        }
        assert!(tally(0, 0, 2).has_majority(), "no node of the shard takes likes");
        assert!(!tally(0, 0, 0).has_majority(), "no node of the shard is known");
    }
}
