//! What operators see of a move at one node.

use likewise_state::slot::Slots;
use serde::{Deserialize, Serialize};

use super::Moving;
use crate::cluster::shard::map::ShardMap;
use crate::cluster::shard::{Shard, Shards};
use crate::replication::Replication;
use crate::replication::peers::Peers;
use crate::replication::runtime::Runtime;

/// The map of a node, and its slots by their states.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoveStatus {
    /// The latest map.
    pub map: ShardMap,
    /// The owners of the slots by that map.
    pub owners: Shards,
    /// The slots that it owns and serves.
    pub held: Slots,
    /// Those that it owns and does not serve yet. At a voter, also those that it does not confirm yet.
    pub incoming: Slots,
    /// Those that it still serves and does not own.
    pub outgoing: Slots,
    /// Those that it has handed over, and not dropped yet.
    pub orphaned: Slots,
    /// How many slots it has dropped since it started.
    pub dropped: u64,
    /// Why its part of the move can't go on.
    pub obstacle: Option<Obstacle>,
}

/// Why a move can't go on. New variants go last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[expect(missing_docs, reason = "the messages explain the fields")]
pub enum Obstacle {
    #[error("it can't write to its disk; make room, or restart it")]
    Disk,
    #[error("it has no memory for the slots that come; raise memory-max, or open another shard")]
    Memory,
    #[error(
        "it has links to {linked} of the {copies} nodes that shard {shard} needs; start them, or undo the change; \
         only active voters count if there are voters, a node without a data folder never does, and with min-copies only one \
         node in each zone does"
    )]
    TooFewNodes { shard: Shard, linked: usize, copies: usize },
    #[error(
        "{node} of shard {shard} has no room in memory or on disk; make room, or close that shard"
    )]
    NoRoom { shard: Shard, node: String },
    #[error("{node} of shard {shard} is not ready; see its /readyz")]
    NotReady { shard: Shard, node: String },
    #[error(
        "no node that it reaches serves {slots} of its slots; start the members that `likewise members` shows as down at this \
         node, or forget them there if their disks are lost, and restore a backup; if all voters of this shard have returned \
         empty, `likewise shard open NAME --empty` ends the wait"
    )]
    Unserved { slots: usize },
    #[error(
        "it reaches no majority of the voters of shard {shard}, which must hand slots over; start them, with empty data \
         folders if their disks are lost"
    )]
    NoVoters { shard: Shard },
}

impl Obstacle {
    /// The values of [`Self::reason`].
    pub const REASONS: [&str; 7] =
        ["disk", "memory", "too-few-nodes", "no-room", "not-ready", "unserved", "no-voters"];

    /// The obstacle in a word.
    #[must_use]
    pub const fn reason(&self) -> &'static str {
        Self::REASONS[match self {
            Self::Disk => 0,
            Self::Memory => 1,
            Self::TooFewNodes { .. } => 2,
            Self::NoRoom { .. } => 3,
            Self::NotReady { .. } => 4,
            Self::Unserved { .. } => 5,
            Self::NoVoters { .. } => 6,
        }]
    }
}

impl MoveStatus {
    /// Whether any slot is still to come or to go.
    #[must_use]
    pub fn is_moving(&self) -> bool {
        !(self.incoming | self.outgoing | self.orphaned).is_empty()
    }
}

impl Moving {
    pub(crate) fn status(&self, Replication { peers, runtime, .. }: &Replication) -> MoveStatus {
        let placement = &self.placement;
        let (owned, serving) = (placement.owned(), placement.serving);
        let is_voting = peers.counts_voters() && peers.voters.is_active();
        let complete = if is_voting { placement.confirming() } else { serving };
        let status = MoveStatus {
            map: placement.map().clone(),
            owners: placement.owners.clone(),
            held: owned & serving,
            incoming: owned - complete,
            outgoing: serving - owned,
            orphaned: if self.last_holding.is_some() {
                placement.orphans(&runtime.state)
            } else {
                Slots::NONE
            },
            dropped: self.dropping.slots,
            obstacle: None,
        };
        MoveStatus { obstacle: self.obstacle(&status, peers, runtime), ..status }
    }

    fn obstacle(&self, status: &MoveStatus, peers: &Peers, runtime: &Runtime) -> Option<Obstacle> {
        if status.is_moving() && !runtime.is_writable {
            return Some(Obstacle::Disk);
        }
        let leaving = status.outgoing | status.orphaned;
        let mut owners =
            self.placement.owners.iter().filter(|(_, slots)| slots.intersects(&leaving));
        let without_majority = || {
            let needs_voters =
                !(status.incoming | status.outgoing).is_empty() && peers.counts_voters();
            let shard = self.shard_without_majority(peers).filter(|_| needs_voters)?;
            Some(Obstacle::NoVoters { shard: shard.clone() })
        };
        let at_owner = owners.find_map(|(owner, _)| self.obstacle_at(owner, peers));
        at_owner.or_else(without_majority).or_else(|| match self.unserved().len() {
            0 if !status.incoming.is_empty() && runtime.is_stalled() => Some(Obstacle::Memory),
            0 => None,
            slots => Some(Obstacle::Unserved { slots }),
        })
    }

    /// Why the nodes of an owner don't take its slots.
    fn obstacle_at(&self, owner: &Shard, peers: &Peers) -> Option<Obstacle> {
        let nodes = Vec::from_iter(self.receivers(peers).filter(|(_, peer)| peer.shard == *owner));
        let shard = owner.clone();
        let name = |link| peers.links[&link].peer.name.clone();
        if let Some(lack) = self.lack_of_copies(owner, nodes.iter().map(|(_, it)| it.node), peers) {
            return Some(lack);
        }
        let destinations = self.destinations(owner, peers);
        if self.lack_of_copies(owner, destinations.iter().map(|peer| peer.node), peers).is_some() {
            let &(link, _) = nodes.iter().find(|(_, peer)| peer.held.is_stalled)?;
            return Some(Obstacle::NoRoom { shard, node: name(link) });
        }
        let &(link, _) =
            nodes.iter().find(|(_, peer)| !peer.held.is_ready && !peer.held.is_stalled)?;
        Some(Obstacle::NotReady { shard, node: name(link) })
    }
}
