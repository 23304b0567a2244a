//! What operators see of a move at one node.

use likewise_state::slot::Slots;
use serde::{Deserialize, Serialize};

use super::Moving;
use crate::cluster::shard::map::ShardMap;
use crate::cluster::shard::{Shard, Shards};
use crate::replication::Replication;
use crate::replication::peers::Peers;

/// The map of a node, and its slots by their states.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoveStatus {
    /// The latest map.
    pub map: ShardMap,
    /// The owners of the slots by that map.
    pub owners: Shards,
    /// The slots that it owns and serves.
    pub held: Slots,
    /// Those that it owns and does not serve yet.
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
         a node without a data folder does not count, and with min-copies only one node in each zone does"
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
         node, or forget them there if their disks are lost, and restore a backup"
    )]
    Unserved { slots: usize },
}

impl Obstacle {
    /// The values of [`Self::reason`].
    pub const REASONS: [&str; 6] =
        ["disk", "memory", "too-few-nodes", "no-room", "not-ready", "unserved"];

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
    pub(crate) fn status(&self, Replication { peers, state, .. }: &Replication) -> MoveStatus {
        let placement = &self.placement;
        let (owned, serving) = (placement.owned(), placement.serving);
        let status = MoveStatus {
            map: placement.map().clone(),
            owners: placement.owners.clone(),
            held: owned & serving,
            incoming: owned - serving,
            outgoing: serving - owned,
            orphaned: if self.last_holding.is_some() {
                placement.orphans(state)
            } else {
                Slots::NONE
            },
            dropped: self.dropping.slots,
            obstacle: None,
        };
        MoveStatus { obstacle: self.obstacle(&status, peers), ..status }
    }

    fn obstacle(&self, status: &MoveStatus, peers: &Peers) -> Option<Obstacle> {
        if status.is_moving() && !peers.readiness.is_writable() {
            return Some(Obstacle::Disk);
        }
        let leaving = status.outgoing | status.orphaned;
        let mut owners =
            self.placement.owners.iter().filter(|(_, slots)| slots.intersects(&leaving));
        owners.find_map(|(owner, _)| self.obstacle_at(owner, peers)).or_else(|| {
            match self.unserved().len() {
                0 if !status.incoming.is_empty() && peers.readiness.is_stalled() => {
                    Some(Obstacle::Memory)
                }
                0 => None,
                slots => Some(Obstacle::Unserved { slots }),
            }
        })
    }

    /// Why the nodes of an owner don't take its slots.
    fn obstacle_at(&self, owner: &Shard, peers: &Peers) -> Option<Obstacle> {
        let nodes = Vec::from_iter(self.receivers(peers).filter(|(_, peer)| peer.shard == *owner));
        let shard = owner.clone();
        let name = |link| peers.links[&link].peer.name.clone();
        let [linked, copies] =
            self.copies_found_and_needed(owner, nodes.iter().map(|(_, peer)| peer.node), peers);
        if linked < copies {
            return Some(Obstacle::TooFewNodes { shard, linked, copies });
        }
        let destinations = self.destinations(owner, peers);
        if !self.are_enough(owner, destinations.iter().map(|peer| peer.node), peers) {
            let &(link, _) = nodes.iter().find(|(_, peer)| peer.held.is_stalled)?;
            return Some(Obstacle::NoRoom { shard, node: name(link) });
        }
        let &(link, _) =
            nodes.iter().find(|(_, peer)| !peer.held.is_ready && !peer.held.is_stalled)?;
        Some(Obstacle::NotReady { shard, node: name(link) })
    }
}
