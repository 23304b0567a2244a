//! The side of a node whose shard owns the slots that a peer offers.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;
use likewise_state::slot::Slots;
use likewise_state::state::State;

use super::{Moving, send};
use crate::cluster::member::LinkId;
use crate::limits::HEARING_TIME;
use crate::message::moving::MoveMessage;
use crate::replication::peers::Peers;

/// What this node takes.
#[derive(Default)]
pub(super) struct Taking {
    /// The confirmations that wait for the next save, and for the one on its way: the request and its map, by link.
    unsaved: BTreeMap<LinkId, (u64, u64)>,
    saving: BTreeMap<LinkId, (u64, u64)>,
    /// The orphans of the peer on each link when it last covered them.
    pub(super) covered: BTreeMap<LinkId, Slots>,
    /// Slots that nobody has served since this time.
    abandoned: Option<(Slots, Duration)>,
}

impl Taking {
    pub(super) fn link_closed(&mut self, link: LinkId) {
        self.unsaved.remove(&link);
        self.saving.remove(&link);
        self.covered.remove(&link);
    }

    pub(super) fn saving(&mut self) {
        self.saving = std::mem::take(&mut self.unsaved);
    }
}

impl Moving {
    /// The reply to an offer.
    pub(super) fn offered(
        &self,
        link: LinkId,
        (number, map): (u64, u64),
        (slots, digests, floors): (Slots, &[Digest], Digest),
        peers: &Peers,
    ) -> MoveMessage {
        // Until a transfer has ended, a second peer would send the same.
        let is_busy =
            peers.readiness.is_stalled() || peers.has_other_transfer(peers.links[&link].peer.node);
        if is_busy || self.placement.saved_hash() != Some(map) {
            return MoveMessage::Refusal { number };
        }
        let equal =
            slots.iter().zip(digests).filter(|&(slot, &it)| peers.state.posts_digest(slot) == it);
        let floors = peers.state.user_floors_digest() == floors;
        MoveMessage::Equal { number, slots: equal.map(|(slot, _)| slot).collect(), floors }
    }

    /// This node has all that a peer has of some slots. Maps only grow, so it has owned them since the offer if its map is that one.
    pub(super) fn covered(
        &mut self,
        link: LinkId,
        (number, map): (u64, u64),
        served: Slots,
        peers: &mut Peers,
    ) {
        if self.placement.saved_hash() != Some(map) {
            return send(peers, link, MoveMessage::Refusal { number });
        }
        self.taking.covered.insert(link, self.held_on(link).orphans);
        self.placement.begin_serving(served & self.placement.owned(), &peers.state);
        mistake!("a confirmation is given before the sync" => return send(peers, link, MoveMessage::Confirm { number }));
        self.taking.unsaved.insert(link, (number, map));
    }

    /// The placement is saved, and all before it is synced.
    pub(super) fn confirm(&mut self, peers: &mut Peers) {
        for (link, (number, map)) in std::mem::take(&mut self.taking.saving) {
            match self.placement.saved_hash() == Some(map) {
                true => send(peers, link, MoveMessage::Confirm { number }),
                false => send(peers, link, MoveMessage::Refusal { number }),
            }
        }
    }

    /// The slots that this node owns and that no linked node serves.
    pub(super) fn unserved(&self) -> Slots {
        self.placement.awaited() - self.heard.values().map(|it| it.held.serving).collect()
    }

    /// The slots whose entries the nodes of their owner may get from nowhere else: orphans, and own slots that nobody serves.
    pub(super) fn stranded(&self, state: &State) -> Slots {
        let awaited = self.placement.awaited() & state.occupied();
        self.placement.orphans(state)
            | if awaited.is_empty() { awaited } else { awaited & self.unserved() }
    }

    /// Begins to serve slots that nobody does, because all their disks were lost. That takes all members: one that is
    /// missing may have them, and this node would answer with false zeros.
    pub(super) fn adopt_abandoned(&mut self, peers: &Peers) {
        let (placement, mut slots) = (&self.placement, self.unserved());
        let heard = Vec::from_iter(self.receivers(peers).map(|(_, heard)| heard));
        let shards =
            Vec::from_iter(placement.owners.iter().map(|it| it.0).chain(placement.sources()));
        let is_complete = self.starting.is_none()
            && placement.saved_hash().is_some()
            && heard.iter().all(|it| it.map == placement.saved_hash())
            && peers.members.iter().all(|&node| heard.iter().any(|it| it.node == node))
            && shards.into_iter().all(|shard| {
                *shard == placement.shard || heard.iter().any(|it| it.shard == *shard)
            });
        for it in heard {
            let covered =
                self.taking.covered.iter().filter(|(link, _)| self.heard[link].node == it.node);
            slots -= it.held.orphans - covered.map(|(_, &slots)| slots).collect();
        }
        match self.taking.abandoned {
            _ if slots.is_empty() || !is_complete => self.taking.abandoned = None,
            Some((known, since)) if known == slots && peers.now < since + HEARING_TIME => {}
            Some((known, _)) if known == slots => self.placement.begin_serving(slots, &peers.state),
            _ => self.taking.abandoned = Some((slots, peers.now)),
        }
    }
}
