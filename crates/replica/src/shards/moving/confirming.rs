//! How the right to confirm a slot moves between [voters](crate::voters): the voters of two shards must never both be a majority.
//!
//! ```text
//! old voter   confirms the slot ─> stops, when it stops serving ─> saves that ─> HandedOver
//! new voter   serves the slot, and does not confirm it ────────────────────────> confirms, after a majority of handovers
//! ```
//!
//! The nodes of both shards take writes all the time. Between the two majorities, a write waits for a few syncs.
//!
//! **A voter begins to confirm a slot after handovers from a majority of the active voters of every other shard.** All of them
//! must have its present map. Such a majority shares a voter with the majority of each earlier write, and that voter has sent
//! all its entries. The rest of that shard is no majority any more.
//!
//! The last owner alone would not be enough. Maps can change in quick succession, so a voter can't know which shard has
//! confirmed the slot last. A shard that never had the slot hands it over at once. An undone move and a replaced voter follow
//! the same rule.
//!
//! A closed shard counts until it is *emptied*: a majority of its voters has given all slots away. The nodes save that fact
//! and tell each other, so the operator can then remove that shard.

use likewise_state::mistake;
use likewise_state::slot::Slots;

use super::{Moving, PeerPlacement, send};
use crate::cluster::member::LinkId;
use crate::cluster::shard::Shard;
use crate::message::moving::{Emptied, MoveMessage};
use crate::replication::peers::Peers;
use crate::replication::runtime::Runtime;
use crate::voters::electorate::Voter;

/// Both sides of that change.
impl Moving {
    /// Takes the next steps. Peers hear of handovers only if this node `is_polling` for work.
    pub(super) fn advance_confirming(
        &mut self,
        is_polling: bool,
        peers: &Peers,
        runtime: &mut Runtime,
    ) {
        if self.placement.voting().is_none() || !is_polling {
            return;
        }
        let emptied = self.newly_emptied(peers);
        let handed_over = self.handed_over_by_all(peers);
        // A node on an old copy of its data may have forgotten that it has handed slots over.
        let is_in_doubt = peers.voters.local().is_some_and(|me| me.has_lost_data)
            && self.placement.needs_telling();
        let doubted = if is_in_doubt { self.placement.serving } else { Slots::NONE };
        let has_changed = self.placement.change_voting(|voting| {
            voting.emptied.extend(emptied);
            voting.withheld = (voting.withheld - handed_over) | doubted;
        });
        if has_changed {
            self.changed();
        }
        self.tell_handovers(peers, runtime);
    }

    /// The message `Confirming`. `None` at a node without a list of voters.
    pub(super) fn confirming_message(&self) -> Option<MoveMessage> {
        let emptied = self.placement.voting()?.emptied.clone();
        Some(MoveMessage::Confirming { slots: self.placement.confirming(), emptied })
    }

    /// The other shards whose voters may confirm slots, or may have the only majority for some writes.
    pub(super) fn other_voting_shards(&self) -> impl Iterator<Item = &Shard> {
        let placement = &self.placement;
        let may_confirm = |shard: &&Shard| **shard != placement.shard && !self.is_emptied(shard);
        placement.map().all().filter(may_confirm)
    }

    /// Whether a shard is closed, and has given all its slots away since.
    pub(super) fn is_emptied(&self, shard: &Shard) -> bool {
        let emptied = self.placement.voting().and_then(|voting| voting.emptied.get(shard));
        emptied == Some(&self.placement.map().changes_of(shard))
            && self.placement.owners.slots(shard).is_empty()
    }

    /// What a voter has told under the present map. This node is left out.
    pub(super) fn told_by(&self, voter: &Voter) -> Option<&PeerPlacement> {
        let peer = self.peer_placements.get(&voter.link?)?;
        Some(peer)
            .filter(|peer| peer.map.is_some() && peer.map == self.placement.map_hash_if_saved())
    }

    /// A shard that must hand slots over, and that lacks a linked majority with the present map.
    pub(super) fn shard_without_majority(&self, peers: &Peers) -> Option<&Shard> {
        self.other_voting_shards().find(|shard| {
            let mut electorates = peers.voters.of_shard(shard);
            !electorates.any(|it| it.has_majority(|voter| self.told_by(voter).is_some()))
        })
    }
}

/// The side of the new voter.
impl Moving {
    /// The withheld slots that this node may confirm now.
    fn handed_over_by_all(&self, peers: &Peers) -> Slots {
        if !peers.voters.is_active() || self.placement.map_hash_if_saved().is_none() {
            return Slots::NONE;
        }
        let handed_over = |voter: &Voter| {
            let peer = voter.link.and_then(|link| self.peer_placements.get(&link));
            peer.map_or(Slots::NONE, |peer| peer.handed_over)
        };
        let by_shard = |shard: &Shard| -> Slots {
            mistake!("one handover is enough" => return self.peer_placements.values().filter(|it| it.shard == *shard).map(|it| it.handed_over).collect());
            peers.voters.of_shard(shard).map(|it| it.slots_of_majority(handed_over)).collect()
        };
        let wanted = self.placement.serving & self.placement.owned();
        mistake!("the handovers of one shard are enough" => return wanted & self.other_voting_shards().map(by_shard).collect());
        self.other_voting_shards().fold(wanted, |slots, shard| slots & by_shard(shard))
    }

    /// The closed shards whose voters have just given their last slots away.
    fn newly_emptied(&self, peers: &Peers) -> Emptied {
        let has_nothing = |voter: &Voter| {
            self.told_by(voter).is_some_and(|peer| {
                peer.held.is_ready && (peer.held.serving | peer.held.orphans).is_empty()
            })
        };
        let is_empty = |shard: &&Shard| {
            self.placement.owners.slots(shard).is_empty()
                && peers.voters.of_shard(shard).any(|it| it.has_majority(has_nothing))
        };
        let emptied = self.other_voting_shards().filter(is_empty);
        emptied.map(|shard| (shard.clone(), self.placement.map().changes_of(shard))).collect()
    }

    /// A peer has sent `Confirming`.
    pub(super) fn confirming_told(&mut self, told: Emptied) {
        self.placement.change_voting(|voting| {
            for (shard, changes) in told {
                let known = voting.emptied.entry(shard).or_default();
                *known = changes.max(*known);
            }
        });
        self.changed();
    }

    /// A peer has sent `HandedOver`, and this node has the floors of users that the message requires.
    pub(super) fn handover_told(&mut self, link: LinkId, map: u64, slots: Slots) {
        let is_same_map = self.placement.map_hash_if_saved() == Some(map)
            || mistake!("a handover counts under another map");
        let Some(peer) = self.peer_placements.get_mut(&link).filter(|_| is_same_map) else {
            return;
        };
        if !peer.handed_over.includes(&slots) {
            peer.handed_over |= slots;
            self.changed();
        }
    }
}

/// The side of the old voter.
impl Moving {
    /// The slots that the peer on a link owns, and does not confirm yet. They are none unless both nodes are active voters
    /// of different shards.
    pub(super) fn wanted_on(&self, link: LinkId, peers: &Peers) -> Slots {
        let is_active =
            peers.voters.is_active() || mistake!("a voter hands over before it is active");
        let known = peers.links.get(&link).filter(|it| is_active && it.peer.voters.is_some());
        let Some(known) = known.filter(|known| !known.is_same_shard) else { return Slots::NONE };
        let voter =
            peers.receivers.get(&known.peer.node).and_then(|it| peers.voters.voter_on(it.link));
        voter.map_or(Slots::NONE, |voter| {
            self.placement.owners.slots(&known.peer.shard) - voter.slots
        })
    }

    /// Tells each voter of another shard which of the slots that it waits for this node has given up. The message is
    /// repeated at each poll, because the voter may not have been able to use the last one.
    fn tell_handovers(&self, peers: &Peers, runtime: &mut Runtime) {
        let Some(map) = self.placement.map_hash_if_saved() else { return };
        // After a crash, this node would confirm the slots that its file still names.
        let kept = self.placement.serving | self.placement.served_on_disk();
        mistake!("a handover precedes its save" => let kept = self.placement.serving);
        let occupied = runtime.state.occupied();
        for (link, peer) in self.receivers(peers).filter(|(_, peer)| peer.map == Some(map)) {
            let slots = self.wanted_on(link, peers) - kept;
            let migration = self.migrations.get(&peer.node);
            let delivered = migration.map_or(Slots::NONE, |it| it.delivered_for_good & slots);
            // A migration has also brought the floors of users. For an empty slot, a comparison of them is enough.
            let empty = slots - delivered - occupied;
            let floors = Some(runtime.state.user_floors_digest());
            for (slots, floors) in [(delivered, None), (empty, floors)] {
                if !slots.is_empty() {
                    send(runtime, link, MoveMessage::HandedOver { map, slots, floors });
                }
            }
        }
    }
}
