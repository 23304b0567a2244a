//! The destination's side of a migration. The destination's shard owns the slots that a peer offers.
//!
//! The entries arrive and are merged like any replicated change. This module answers the two requests of a source:
//!
//! - `Offer`: the destination compares digests, and replies which slots are equal.
//! - `Delivered`: the destination saves its placement with the new slots. After the save it serves them, and replies `Confirm`.
//!
//! The second half of the file is for a rare case: all nodes that served a slot have lost their disks. It uses these
//! sets of slots:
//!
//! | set | meaning |
//! |---|---|
//! | awaited | this node owns them, and does not serve them yet |
//! | unserved | the awaited slots that no linked peer serves either |
//! | abandoned | the unserved slots of which no member has entries left to send; after a wait, this node serves them as they are |
//! | orphans | this node has entries of them, and neither owns nor serves them |
//! | stranded | the orphans, and the unserved slots that this node has entries of; a node reports all of these in `Held::orphans` |

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;
use likewise_state::slot::Slots;
use likewise_state::state::State;

use super::{MigrationRequest, Moving, send};
use crate::cluster::member::LinkId;
use crate::limits::HEARING_TIME;
use crate::message::moving::MoveMessage;
use crate::replication::peers::Peers;
use crate::replication::runtime::Runtime;

/// The state of this node as the destination of migrations.
#[derive(Default)]
pub(super) struct Destination {
    /// The `Delivered` requests that wait for the next save of the placement, by link. A save that is already on its way is
    /// too early for them: its batch may lack their last entries.
    unsaved: BTreeMap<LinkId, MigrationRequest>,
    /// The `Delivered` requests that wait for the save that is on its way.
    saving: BTreeMap<LinkId, MigrationRequest>,
    /// The stranded slots that the source on each link had reported when it last sent `Delivered`.
    ///
    /// [`Moving::adopt_abandoned`] does not wait for that source to send these slots. The set also has slots of other
    /// shards, which the source sends elsewhere. They have no effect, because this node adopts only slots that it owns.
    pub(super) delivered: BTreeMap<LinkId, Slots>,
    /// The abandoned slots, and since when exactly these slots have been abandoned.
    abandoned: Option<(Slots, Duration)>,
}

/// The slots that a source offers, with the digest of each, and the digest of the floors of users.
pub(super) struct Offer {
    pub(super) slots: Slots,
    pub(super) digests: Vec<Digest>,
    pub(super) floors: Digest,
}

impl Destination {
    pub(super) fn link_closed(&mut self, link: LinkId) {
        self.unsaved.remove(&link);
        self.saving.remove(&link);
        self.delivered.remove(&link);
    }

    /// A save of the placement begins.
    pub(super) fn saving(&mut self) {
        self.saving = std::mem::take(&mut self.unsaved);
    }
}

impl Moving {
    /// The reply to an offer.
    pub(super) fn offered(
        &self,
        link: LinkId,
        MigrationRequest { number, map }: MigrationRequest,
        offer: &Offer,
        peers: &Peers,
        runtime: &Runtime,
    ) -> MoveMessage {
        // Until the transfer of one source has ended, a second source would send the same entries.
        let source = peers.links[&link].peer.node;
        let is_busy = runtime.is_stalled()
            || peers.receivers.schedule.has_other_transfer(source, runtime.now);
        if is_busy || self.placement.map_hash_if_saved() != Some(map) {
            return MoveMessage::Refusal { number };
        }
        let mut equal = Slots::NONE;
        for (slot, &digest) in offer.slots.iter().zip(&offer.digests) {
            if runtime.state.posts_digest(slot) == digest {
                equal.insert(slot);
            }
        }
        let floors = runtime.state.user_floors_digest() == offer.floors;
        MoveMessage::Equal { number, slots: equal, floors }
    }

    /// Handles `Delivered`: this node now has all entries that the source has of the offered slots. The source has the
    /// `served` slots completely, so this node will serve those after the next save.
    pub(super) fn delivered(
        &mut self,
        link: LinkId,
        request: MigrationRequest,
        served: Slots,
        peers: &mut Peers,
        runtime: &mut Runtime,
    ) {
        // Maps only grow. If this node still has the map of the offer, it has owned the slots all the time since, so it
        // has dropped nothing of them.
        if self.placement.map_hash_if_saved() != Some(request.map) {
            return send(runtime, link, MoveMessage::Refusal { number: request.number });
        }
        peers.receivers.schedule.end_transfer_from(peers.links[&link].peer.node);
        self.as_destination.delivered.insert(link, self.held_on(link).orphans);
        // This asks for a save, and the node serves the slots only after that save. The save happens even if no slot is
        // new, because it syncs the journal, whatever `--durability` says. The source relies on that sync when it drops
        // its own copy.
        self.placement.begin_serving(served & self.placement.owned(), &runtime.state);
        mistake!("a confirmation is given before the sync" => return send(runtime, link, MoveMessage::Confirm { number: request.number }));
        self.as_destination.unsaved.insert(link, request);
    }

    /// Replies to the `Delivered` requests, now that the placement is saved and all entries before it are synced. If the map
    /// has changed meanwhile, this node may no longer own the slots, and refuses.
    pub(super) fn confirm(&mut self, runtime: &mut Runtime) {
        for (link, MigrationRequest { number, map }) in
            std::mem::take(&mut self.as_destination.saving)
        {
            if self.placement.map_hash_if_saved() == Some(map) {
                send(runtime, link, MoveMessage::Confirm { number });
            } else {
                send(runtime, link, MoveMessage::Refusal { number });
            }
        }
    }

    /// The slots that this node owns, and that neither this node nor any linked node serves.
    pub(super) fn unserved(&self) -> Slots {
        let served_by_peers: Slots =
            self.peer_placements.values().map(|peer| peer.held.serving).collect();
        self.placement.awaited() - served_by_peers
    }

    /// The slots of which this node has entries that the nodes of their owner may get from nowhere else. These are the
    /// orphans, and the owned slots that no node serves.
    pub(super) fn stranded(&self, state: &State) -> Slots {
        let mut stranded = self.placement.orphans(state);
        if !self.placement.awaited().is_empty() {
            stranded |= self.unserved() & state.occupied();
        }
        stranded
    }

    /// Begins to serve slots that no node serves, because all their disks were lost. Otherwise requests for these slots
    /// would fail forever.
    pub(super) fn adopt_abandoned(&mut self, peers: &Peers, runtime: &Runtime) {
        let mut slots = self.unserved();
        // A peer may still have some entries of such a slot. The slot waits until the peer has sent them.
        for (_, peer) in self.receivers(peers) {
            let delivered = self.as_destination.delivered.iter();
            let from_peer =
                delivered.filter(|(link, _)| self.peer_placements[link].node == peer.node);
            let received: Slots = from_peer.map(|(_, &slots)| slots).collect();
            slots -= peer.held.orphans - received;
        }
        if slots.is_empty() || !self.has_heard_whole_cluster(peers) {
            self.as_destination.abandoned = None;
            return;
        }
        // What the peers have told may be a moment old, so the same slots must stay abandoned for a while.
        match self.as_destination.abandoned {
            Some((known, since)) if known == slots => {
                if runtime.now >= since + HEARING_TIME {
                    self.placement.begin_serving(slots, &runtime.state);
                }
            }
            _ => self.as_destination.abandoned = Some((slots, runtime.now)),
        }
    }

    /// Whether all members have told their slots under the present map, and these members include a node of every shard
    /// that may have slots.
    ///
    /// A missing node may have the likes of a slot that looks abandoned. If this node served that slot, it would report
    /// counts of zero for posts that have likes.
    fn has_heard_whole_cluster(&self, peers: &Peers) -> bool {
        let placement = &self.placement;
        let linked = Vec::from_iter(self.receivers(peers).map(|(_, peer)| peer));
        let mut shards =
            placement.owners.iter().map(|(shard, _)| shard).chain(placement.earlier_owners());
        self.starting.is_none()
            && placement.map_hash_if_saved().is_some()
            && linked.iter().all(|peer| peer.map == placement.map_hash_if_saved())
            && peers.members.iter().all(|&node| linked.iter().any(|peer| peer.node == node))
            && shards.all(|shard| {
                *shard == placement.shard || linked.iter().any(|peer| peer.shard == *shard)
            })
    }
}
