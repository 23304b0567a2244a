//! A shard whose voters have all returned empty is *lost*. It must not begin anew by itself, because it would report zeros, and
//! would confirm unlikes that a later restore undoes.
//!
//! Only the other shards can know that. So each node saves which voters it has last seen in every other shard, and tells them
//! to that shard. Empty voters that find none of these nodes among themselves wait for the operator.
//!
//! The operator releases the shard by closing and opening it in one change of the map. That makes the saved voters outdated.

use super::{Moving, send};
use crate::cluster::health::Wait;
use crate::cluster::member::{LinkId, NodeId};
use crate::message::moving::{MoveMessage, SeenVoters};
use crate::replication::Replication;
use crate::replication::peers::Peers;

impl Moving {
    /// Saves the voters of each other shard that confirms slots.
    pub(super) fn note_voters_of_shards(&mut self, peers: &Peers) {
        let others = peers.voters.electorates().iter().skip(1);
        let others = others.filter(|it| !it.slots_confirmed_by(|_| true).is_empty());
        let seen = Vec::from_iter(others.map(|electorate| {
            let changes = self.placement.map().changes_of(&electorate.shard);
            let nodes = electorate.known.nodes().map(|node| node.0).collect();
            (electorate.shard.clone(), SeenVoters { changes, nodes })
        }));
        if !seen.is_empty() {
            self.placement.change_voting(|voting| voting.seen.extend(seen));
        }
    }

    /// Begins a link to a node of another shard that has a list of voters.
    pub(super) fn tell_predecessors(&self, link: LinkId, replication: &mut Replication) {
        let (Some(voting), known) = (self.placement.voting(), &replication.peers.links[&link])
        else {
            return;
        };
        let shard = &known.peer.shard;
        if known.is_same_shard || known.peer.voters.is_none() {
            return;
        }
        let is_present = |seen: &&SeenVoters| {
            seen.changes == self.placement.map().changes_of(shard) && !self.is_emptied(shard)
        };
        let seen = voting.seen.get(shard).filter(is_present).cloned();
        send(&mut replication.runtime, link, MoveMessage::Predecessors(seen));
    }

    /// What empty voters of this shard must wait for, as far as other shards are concerned.
    pub(super) fn wait_for_shards(&self, peers: &Peers) -> Option<Wait> {
        let own = peers.voters.own()?;
        let placement = &self.placement;
        let others = self.peer_placements.iter().filter(|(_, it)| it.shard != placement.shard);
        let is_lost = |seen: &SeenVoters| {
            seen.changes >= placement.map().changes_of(&placement.shard)
                && !own.known.nodes().any(|NodeId(node)| seen.nodes.contains(&node))
        };
        let mut has_heard = false;
        for (link, peer) in others {
            match &peer.predecessors {
                Some(Some(seen)) if is_lost(seen) => {
                    return Some(Wait::LostShard);
                }
                None if peers.links[link].peer.voters.is_some() => return Some(Wait::Slots),
                _ => has_heard = true,
            }
        }
        (peers.voters.has_shards && !has_heard).then_some(Wait::Slots)
    }
}
