//! The side of a node that has slots which a peer's shard owns: it makes sure that the peer has all of them.
//!
//! A *gift* lasts as long as its link and the map, and until an entry misses the outbox. Within it, each change of its slots is
//! relayed. So a slot that was *sent* once stays so: the peer has all of it, or will have when it has acknowledged the outbox.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;
use likewise_state::slot::Slots;
use likewise_state::state::entry_ref::EntryRef;

use super::{Heard, Moving, send};
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::{MOVE_RETRY_INTERVAL, OFFERS_MAX, REFUSED_INTERVAL_MAX};
use crate::message::moving::MoveMessage;
use crate::replication::Replication;
use crate::replication::outbox::Mark;
use crate::replication::peers::Peers;
use crate::replication::repair::cover::Cover;

/// What this node gives to one peer.
pub(super) struct Gift {
    link: LinkId,
    /// The lapses of the peer's outbox at the beginning.
    lapses: u64,
    /// The slots, those of them that are sent, and those that one sketch was made of. Two sketches can't both be wrong.
    pub(super) slots: Slots,
    sent: Slots,
    sketched: Slots,
    /// Entries that wait for room in the outbox. Until they are in, no slot counts as sent.
    unsent: Vec<EntryRef>,
    /// Whether the floors of users are sent.
    has_floors: bool,
    /// Offers since the last sketches.
    offers: u32,
    /// How long it rests after the next refusal.
    rest: Duration,
    /// The orphans that the peer has confirmed, each with the digest that it had here.
    pub(super) confirmed: BTreeMap<usize, Digest>,
    stage: Stage,
    /// The number of the last request.
    request: u64,
}

enum Stage {
    /// Until this time.
    Resting(Duration),
    Offered(Slots),
    /// These slots differ, and wait for repair to be free.
    Differing(Slots),
    Covering,
    /// When the peer has acknowledged the mark, it has orphans with these digests.
    Delivering(Mark, BTreeMap<usize, Digest>),
    Covered(BTreeMap<usize, Digest>),
}

impl Gift {
    /// The slots that the peer has all of when it has acknowledged the outbox.
    pub(super) const fn sent(&self) -> Slots {
        if self.unsent.is_empty() { self.sent } else { Slots::NONE }
    }

    /// Nothing is known of a slot any more, because it is being dropped here.
    pub(super) fn forget(&mut self, slot: usize) {
        self.sent -= Slots::one(slot);
        self.sketched -= Slots::one(slot);
        self.slots -= Slots::one(slot);
        self.confirmed.remove(&slot);
        if let Stage::Delivering(_, digests) | Stage::Covered(digests) = &mut self.stage {
            digests.remove(&slot);
        }
    }

    /// Whether it rests after a refusal, and has achieved nothing that relays would have to keep true.
    fn is_put_off(&self, now: Duration) -> bool {
        matches!(self.stage, Stage::Resting(until) if now < until)
            && (self.sent | self.sketched).is_empty()
    }

    /// Sets the slots. What is no longer relayed does not stay sent.
    fn relay(&mut self, slots: Slots) {
        (self.slots, self.sent, self.sketched) = (slots, self.sent & slots, self.sketched & slots);
        self.has_floors &= !slots.is_empty();
    }

    fn covered(&mut self, cover: Cover, now: Duration) {
        let (whole, sketched) = (cover.whole & self.slots, cover.sketched & self.slots);
        self.sent |= whole | (sketched & self.sketched);
        self.sketched |= sketched;
        self.unsent.extend(cover.missing);
        self.offers = 0;
        let was_refused = (whole | sketched).is_empty();
        self.stage = Stage::Resting(if was_refused { now + MOVE_RETRY_INTERVAL } else { now });
    }
}

impl Moving {
    /// The slots that this node has to give to a peer.
    fn due_to(&self, heard: &Heard, peers: &Peers) -> Slots {
        let (placement, dropping) = (&self.placement, self.dropping.remainder);
        let lacking = placement.serving - (placement.owned() & heard.held.serving);
        let orphans = self.stranded(&peers.state) - dropping.iter().map(|it| it.slot).collect();
        let is_same_map = heard.map.is_some() && heard.map == placement.saved_hash();
        match is_same_map && self.starting.is_none() {
            true => (lacking | orphans) & placement.owners.slots(&heard.shard),
            false => Slots::NONE,
        }
    }

    /// Ends the gifts whose link is gone, or whose outbox has missed an entry.
    pub(super) fn end_lapsed_gifts(&mut self, peers: &Peers) {
        self.gifts.retain(|node, gift| {
            let receiver = peers.receivers.get(node);
            mistake!("a confirmation outlives its link" => if receiver.is_none() { return true });
            receiver.is_some_and(|it| it.link == gift.link && it.lapses == gift.lapses)
        });
    }

    /// Begins and ends gifts, so that each peer has one for what is due to it.
    pub(super) fn begin_gifts(&mut self, peers: &mut Peers) {
        let due = self.receivers(peers).map(|(link, it)| (link, it.node, self.due_to(it, peers)));
        for (link, node, slots) in Vec::from_iter(due) {
            let is_kept = mistake!("a confirmation counts under another map")
                && self.gifts.contains_key(&node);
            if slots.is_empty() && !is_kept {
                self.gifts.remove(&node);
            } else {
                let gift = self.gifts.entry(node).or_insert_with(|| Gift {
                    link,
                    lapses: peers.receivers[&node].lapses,
                    slots,
                    sent: Slots::NONE,
                    sketched: Slots::NONE,
                    unsent: Vec::new(),
                    has_floors: false,
                    offers: 0,
                    rest: MOVE_RETRY_INTERVAL,
                    confirmed: BTreeMap::new(),
                    stage: Stage::Resting(Duration::ZERO),
                    request: 0,
                });
                gift.relay(if gift.is_put_off(peers.now) { Slots::NONE } else { slots });
            }
            self.adapt_outbox(&self.heard[&link], peers);
        }
        peers.pace.set_takers(self.gifts.len());
    }

    /// Takes the next step of each gift. One that rests goes on only if the node `is_looking` for work.
    pub(super) fn advance_gifts(&mut self, is_looking: bool, replication: &mut Replication) {
        let now = replication.now();
        if let Some(cover) = replication.repair.take_cover() {
            let is_it =
                |it: &&mut Gift| it.link == cover.link && matches!(it.stage, Stage::Covering);
            if let Some(gift) = self.gifts.values_mut().find(is_it) {
                gift.covered(cover, now);
            }
        }
        let Some(map) = self.placement.saved_hash().filter(|_| !self.gifts.is_empty()) else {
            return;
        };
        for (node, mut gift) in std::mem::take(&mut self.gifts) {
            let (peers, number) = (&mut replication.peers, self.requests + 1);
            peers.send_some(node, &mut gift.unsent);
            let next = match &mut gift.stage {
                _ if !gift.unsent.is_empty() => None,
                &mut Stage::Resting(until) if is_looking && until <= now => {
                    self.next_request(node, &gift, (number, map), replication)
                }
                Stage::Differing(slots) => {
                    let has_begun =
                        replication.repair.begin_cover((node, gift.link), slots, number, peers);
                    has_begun.then_some(Stage::Covering)
                }
                Stage::Delivering(mark, digests)
                    if peers.has_delivered(node, *mark)
                        || mistake!("a slot is served after its first chunk") =>
                {
                    let served = gift.sent & self.placement.serving;
                    send(peers, gift.link, MoveMessage::Covered { number, map, served });
                    Some(Stage::Covered(std::mem::take(digests)))
                }
                _ => None,
            };
            if let Some(stage) = next {
                (gift.stage, gift.request, self.requests) = (stage, number, number);
            }
            self.gifts.insert(node, gift);
        }
    }

    /// Offers what is not sent. Then it waits for the outbox, if the peer does not serve a slot or has not confirmed one.
    fn next_request(
        &self,
        node: NodeId,
        gift: &Gift,
        (number, map): (u64, u64),
        replication: &mut Replication,
    ) -> Option<Stage> {
        replication.send_merged();
        let (peers, slots) = (&mut replication.peers, gift.slots - gift.sent);
        if !slots.is_empty() {
            let digests = slots.iter().map(|slot| peers.state.posts_digest(slot)).collect();
            let floors = peers.state.user_floors_digest();
            send(peers, gift.link, MoveMessage::Offer { number, map, slots, digests, floors });
            return Some(Stage::Offered(slots));
        }
        let orphans = gift.sent - self.placement.serving;
        let digests = orphans.iter().map(|slot| (slot, peers.state.posts_digest(slot)));
        let digests =
            BTreeMap::from_iter(digests.filter(|(slot, it)| gift.confirmed.get(slot) != Some(it)));
        let is_served = self.held_on(gift.link).serving.includes(&(gift.sent - orphans));
        if is_served && digests.is_empty() {
            return None;
        }
        Some(Stage::Delivering(peers.mark(node)?, digests))
    }

    /// A peer has replied. A reply to a gift that has ended means nothing.
    pub(super) fn replied(&mut self, link: LinkId, reply: &MoveMessage, peers: &mut Peers) {
        let (&MoveMessage::Equal { number, .. }
        | &MoveMessage::Confirm { number }
        | &MoveMessage::Refusal { number }) = reply
        else {
            return peers.close(link, format!("{} in the wrong direction", reply.name()));
        };
        let mut gifts = self.gifts.values_mut();
        let Some(gift) = gifts.find(|it| (it.link, it.request) == (link, number)) else {
            return;
        };
        match (std::mem::replace(&mut gift.stage, Stage::Resting(peers.now)), reply) {
            (Stage::Offered(offered), &MoveMessage::Equal { slots, floors, .. }) => {
                gift.offers += 1;
                let is_last = gift.offers >= OFFERS_MAX;
                if is_last && !floors && !gift.has_floors {
                    gift.unsent = peers.state.user_floor_refs();
                }
                gift.has_floors |= floors || is_last;
                if gift.has_floors {
                    gift.sent |= slots & offered & gift.slots;
                }
                let differing = (offered & gift.slots) - gift.sent;
                if is_last && !differing.is_empty() {
                    gift.stage = Stage::Differing(differing);
                }
            }
            (Stage::Covered(digests), MoveMessage::Confirm { .. }) => {
                gift.confirmed.extend(digests);
                self.next_look = Duration::ZERO;
            }
            _ => {
                gift.stage = Stage::Resting(peers.now + gift.rest);
                gift.rest = (2 * gift.rest).min(REFUSED_INTERVAL_MAX);
            }
        }
    }
}
