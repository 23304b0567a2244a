//! The source's side of a migration. The source has slots that a peer's shard owns, and makes sure that the peer has all
//! of them.
//!
//! A slot is *reconciled* once the source has found out which of its entries the destination lacks. Those entries may
//! still have to be sent. The destination has the whole slot when it has acknowledged them.
//!
//! While a migration lasts, the source relays each change of its slots to the destination. So a reconciled slot stays
//! reconciled. A migration ends when that could become false: when the link closes, the map changes, or a change does
//! not get into the outbox, as after an overflow. A new migration then starts over.
//!
//! A slot becomes reconciled in one of three ways:
//!
//! - The destination replies to an offer that it has the same digest.
//! - A push repair puts the whole slot into the outbox.
//! - Two push repairs have each computed the missing entries from a sketch, and these entries go into the outbox.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;
use likewise_state::slot::Slots;
use likewise_state::state::State;
use likewise_state::state::entry_ref::EntryRef;

use super::{MigrationRequest, Moving, PeerPlacement, send};
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::{MOVE_RETRY_INTERVAL, OFFERS_MAX, REFUSED_INTERVAL_MAX};
use crate::message::moving::MoveMessage;
use crate::replication::Replication;
use crate::replication::outbox::Mark;
use crate::replication::peers::Peers;
use crate::replication::repair::push::{Purpose, PushRepair};
use crate::replication::runtime::Runtime;

/// The slots that this node sends to one peer, and how far that has come.
pub(super) struct Migration {
    link: LinkId,
    /// The value of `Receiver::outbox_gaps` when the migration began. If that counter grows, the destination may have
    /// missed a change, and the migration ends.
    outbox_gaps: u64,
    /// The slots of the migration, whose changes are relayed.
    pub(super) slots: Slots,
    /// The reconciled slots. The destination has all of them once `unsent` is in the outbox and the outbox is
    /// acknowledged.
    reconciled: Slots,
    /// The slots that a push repair has compared by a sketch. A sketch can miss an entry, so one sketch does not
    /// reconcile a slot.
    sketched: Slots,
    /// Entries that wait for room in the outbox.
    unsent: Vec<EntryRef>,
    /// Whether the floors of users, which record erasures, were found equal or were queued for the destination. The
    /// digests of an offer's slots leave these floors out, so they are compared separately.
    are_floors_reconciled: bool,
    /// The offers since the last push repair.
    offers: u32,
    /// How long the migration is idle after the next refusal.
    backoff: Duration,
    /// The orphans that the destination has confirmed, each with the digest that it had here.
    pub(super) confirmed: BTreeMap<usize, Digest>,
    /// The slots of which the destination has all that this node has ever [confirmed](super::confirming) as a voter.
    pub(super) delivered_for_good: Slots,
    stage: Stage,
    /// The number of the last request. A reply with another number is outdated.
    request: u64,
}

/// What a migration waits for. Each step begins and ends at `Idle`:
///
/// ```text
/// some slots are not reconciled   Idle ─> Offered ─> Idle                             some offers
///                                 Idle ─> Offered ─> Differing ─> Pushing ─> Idle     the last offer, if slots still differ
/// all slots are reconciled        Idle ─> Delivering ─> Delivered ─> Idle             before the handover, and after it
/// ```
enum Stage {
    /// The next request may be made at this time.
    Idle(Duration),
    /// These slots are offered, and the destination has not replied yet.
    Offered(Slots),
    /// These slots differ. They wait until repair is free to push them.
    Differing(Slots),
    /// Repair is finding what the destination lacks.
    Pushing,
    /// The source waits until the destination has acknowledged all that was in the outbox at the mark. Then the
    /// destination has all reconciled slots. The digests are those of the unconfirmed orphans at the mark. The slots
    /// are the orphans whose handover the destination waited for then.
    Delivering(Mark, BTreeMap<usize, Digest>, Box<Slots>),
    /// The source has sent `Delivered`, and waits for the `Confirm`, which will count for these digests.
    Delivered(BTreeMap<usize, Digest>),
}

impl Migration {
    const fn new(link: LinkId, outbox_gaps: u64) -> Self {
        Self {
            link,
            outbox_gaps,
            slots: Slots::NONE,
            reconciled: Slots::NONE,
            sketched: Slots::NONE,
            unsent: Vec::new(),
            are_floors_reconciled: false,
            offers: 0,
            backoff: MOVE_RETRY_INTERVAL,
            confirmed: BTreeMap::new(),
            delivered_for_good: Slots::NONE,
            stage: Stage::Idle(Duration::ZERO),
            request: 0,
        }
    }

    /// The reconciled slots, but only once all their missing entries are in the outbox. The peer has the whole of these
    /// slots when it has acknowledged the outbox.
    pub(super) const fn reconciled_and_queued(&self) -> Slots {
        if self.unsent.is_empty() { self.reconciled } else { Slots::NONE }
    }

    /// Takes a slot out of the migration, because this node is dropping it. If a late entry arrives in the slot, the source
    /// must send that entry and get new confirmations.
    pub(super) fn forget(&mut self, slot: usize) {
        self.reconciled -= Slots::one(slot);
        self.sketched -= Slots::one(slot);
        self.slots -= Slots::one(slot);
        self.confirmed.remove(&slot);
        if let Stage::Delivering(_, digests, _) | Stage::Delivered(digests) = &mut self.stage {
            digests.remove(&slot);
        }
    }

    /// The destination has got slots from another source, so its reason for a refusal is probably gone.
    pub(super) const fn reset_backoff(&mut self) {
        self.backoff = MOVE_RETRY_INTERVAL;
        if let Stage::Idle(until) = &mut self.stage {
            *until = Duration::ZERO;
        }
    }

    /// Whether the migration is idle after a refusal, and has neither reconciled nor sketched a slot. Such a migration
    /// can stop relaying, and loses no progress.
    fn is_backing_off(&self, now: Duration) -> bool {
        matches!(self.stage, Stage::Idle(until) if now < until)
            && (self.reconciled | self.sketched).is_empty()
    }

    /// Sets the slots to relay. A slot that is no longer relayed does not stay reconciled, because the destination
    /// would miss its next change.
    fn relay(&mut self, slots: Slots) {
        self.slots = slots;
        self.reconciled &= slots;
        self.sketched &= slots;
        if slots.is_empty() {
            self.are_floors_reconciled = false;
        }
    }

    /// The destination has replied to an offer: it has the `equal` slots, and perhaps the same floors of users.
    fn compared(&mut self, offered: Slots, equal: Slots, has_equal_floors: bool, state: &State) {
        // Most slots differ only by changes that are on their way. So the offer is repeated a few times, which is cheap,
        // before the slots that still differ get a push repair.
        self.offers += 1;
        let is_last_offer = self.offers >= OFFERS_MAX;
        // The floors of users are compared apart from the slots, but they decide which likes of a slot count. If they
        // still differ at the last offer, all of them are sent.
        if has_equal_floors {
            self.are_floors_reconciled = true;
        } else if is_last_offer && !self.are_floors_reconciled {
            self.unsent = state.user_floor_refs();
            self.are_floors_reconciled = true;
        }
        // Without the floors, a destination could serve likes of an erased user. So no slot counts as reconciled before
        // the floors are.
        let offered = offered & self.slots;
        if self.are_floors_reconciled {
            self.reconciled |= equal & offered;
        }
        let differing = offered - self.reconciled;
        if is_last_offer && !differing.is_empty() {
            self.stage = Stage::Differing(differing);
        }
    }

    /// A push repair has ended. It has put whole slots into the outbox itself, and has left single entries to this migration.
    fn push_repair_ended(&mut self, push_repair: PushRepair, now: Duration) {
        let (whole, sketched) = (push_repair.whole & self.slots, push_repair.sketched & self.slots);
        // After its first sketch, a slot is reconciled only if a later offer finds it equal. If the destination has
        // more entries than this node, that never happens. Then a second sketch reconciles the slot. The second sketch
        // hashes the entries with another salt, so it won't miss the entry that the first one may have missed.
        self.reconciled |= whole | (sketched & self.sketched);
        self.sketched |= sketched;
        self.unsent.extend(push_repair.missing);
        self.offers = 0;
        let was_refused = (whole | sketched).is_empty();
        self.stage = Stage::Idle(if was_refused { now + MOVE_RETRY_INTERVAL } else { now });
    }
}

impl Moving {
    /// The slots that this node has to send to a peer.
    fn slots_to_send(&self, peer: &PeerPlacement, runtime: &Runtime) -> Slots {
        let placement = &self.placement;
        // Both nodes must agree on the owners, and this node must know what it serves.
        let is_same_map = peer.map.is_some() && peer.map == placement.map_hash_if_saved();
        if !is_same_map || self.starting.is_some() {
            return Slots::NONE;
        }
        // A migration also runs within a shard, to give a new node its slots. That migration is needless for a slot
        // that stays in this shard, once the peer serves the slot. But a slot that leaves this shard keeps its
        // migration even when the peer serves it, because the handover relies on the relaying.
        let needless = placement.owned() & peer.held.serving;
        let served = placement.serving - needless;
        // Entries of a slot that this node does not serve need a migration too, because they may exist nowhere else.
        let mut stranded = self.stranded(&runtime.state);
        if let Some(half_dropped) = self.dropping.remainder {
            stranded -= Slots::one(half_dropped.slot);
        }
        // Of all these slots, the peer gets only those that its shard owns.
        (served | stranded) & placement.owners.slots(&peer.shard)
    }

    /// The migration to the peer at the other end of a link.
    fn migration_on(&mut self, link: LinkId) -> Option<&mut Migration> {
        self.migrations.values_mut().find(|migration| migration.link == link)
    }

    /// Ends the migrations whose link is gone, or whose outbox has missed an entry. Their confirmations end with them: a
    /// destination that reconnects may have lost its disk.
    pub(super) fn end_broken_migrations(&mut self, peers: &Peers) {
        self.migrations.retain(|node, migration| {
            let receiver = peers.receivers.get(node);
            mistake!("a confirmation outlives its link" => if receiver.is_none() { return true });
            receiver.is_some_and(|receiver| {
                receiver.link == migration.link && receiver.outbox_gaps == migration.outbox_gaps
            })
        });
    }

    /// Begins a migration for each peer that has slots to get from this node, and ends the migrations that have no slots left.
    pub(super) fn begin_migrations(&mut self, peers: &mut Peers, runtime: &Runtime) {
        let due = self
            .receivers(peers)
            .map(|(link, peer)| (link, peer.node, self.slots_to_send(peer, runtime)));
        for (link, node, slots) in Vec::from_iter(due) {
            let is_kept = mistake!("a confirmation counts under another map")
                && self.migrations.contains_key(&node);
            if slots.is_empty() && !is_kept {
                self.migrations.remove(&node);
            } else {
                let outbox_gaps = peers.receivers.by_node[&node].outbox_gaps;
                let new_migration = || Migration::new(link, outbox_gaps);
                let migration = self.migrations.entry(node).or_insert_with(new_migration);
                // A destination that refuses may have no room, so nothing is relayed to it until the next offer.
                let is_refused = migration.is_backing_off(runtime.now);
                migration.relay(if is_refused { Slots::NONE } else { slots });
            }
            self.adapt_outbox(&self.peer_placements[&link], peers);
        }
    }

    /// Takes the next step of each migration. An idle migration goes on only if the node `is_polling` for work.
    pub(super) fn advance_migrations(&mut self, is_polling: bool, replication: &mut Replication) {
        if let Some(push_repair) = replication.repair.take_finished_push(Purpose::Move)
            && let Some(migration) = self.migration_on(push_repair.link)
            && matches!(migration.stage, Stage::Pushing)
        {
            migration.push_repair_ended(push_repair, replication.now());
        }
        // A request names its map. The map must be saved first, or a crash could take this node back to an older map.
        let Some(map) = self.placement.map_hash_if_saved() else { return };
        // The migrations are taken out for the loop, because a step reads the rest of `self`.
        for (node, mut migration) in std::mem::take(&mut self.migrations) {
            let request = MigrationRequest { number: self.requests + 1, map };
            if let Some(stage) =
                self.next_stage(node, &mut migration, request, is_polling, replication)
            {
                migration.stage = stage;
                migration.request = request.number;
                self.requests = request.number;
            }
            assert!(
                migration.slots.includes(&(migration.reconciled | migration.sketched)),
                "a slot counts as reconciled, but is not relayed"
            );
            self.migrations.insert(node, migration);
        }
    }

    /// Takes a step of one migration, if it can. Returns the stage after the step.
    fn next_stage(
        &self,
        node: NodeId,
        migration: &mut Migration,
        request: MigrationRequest,
        is_polling: bool,
        replication: &mut Replication,
    ) -> Option<Stage> {
        let Replication { peers, runtime, .. } = replication;
        peers.receivers.send_some(node, &mut migration.unsent, runtime);
        if !migration.unsent.is_empty() {
            return None;
        }
        let MigrationRequest { number, map } = request;
        match &mut migration.stage {
            &mut Stage::Idle(until) if is_polling && until <= runtime.now => {
                self.next_request(node, migration, request, replication)
            }
            Stage::Differing(slots) => {
                let to = (node, migration.link);
                let (repair, mut around) = replication.repair();
                repair
                    .begin_push_repair(Purpose::Move, to, slots, number, &mut around)
                    .then_some(Stage::Pushing)
            }
            Stage::Delivering(mark, digests, for_good)
                if peers.receivers.has_delivered(node, *mark)
                    || mistake!("a slot is served after its first chunk") =>
            {
                migration.delivered_for_good |= **for_good;
                // An orphan may be incomplete, so the destination may begin to serve only what this node serves.
                let served = migration.reconciled & self.placement.serving;
                send(runtime, migration.link, MoveMessage::Delivered { number, map, served });
                Some(Stage::Delivered(std::mem::take(digests)))
            }
            _ => None,
        }
    }

    /// Goes on with a migration that was idle. `None` if there is nothing to do.
    fn next_request(
        &self,
        node: NodeId,
        migration: &Migration,
        MigrationRequest { number, map }: MigrationRequest,
        replication: &mut Replication,
    ) -> Option<Stage> {
        // The digests below include what request threads have merged. So those changes must be in the outbox before the
        // mark.
        replication.fill_outboxes();
        let Replication { peers, runtime, .. } = replication;

        // 1. Offer the slots that are not reconciled yet.
        let slots = migration.slots - migration.reconciled;
        if !slots.is_empty() {
            let digests = slots.iter().map(|slot| runtime.state.posts_digest(slot)).collect();
            let floors = runtime.state.user_floors_digest();
            send(
                runtime,
                migration.link,
                MoveMessage::Offer { number, map, slots, digests, floors },
            );
            return Some(Stage::Offered(slots));
        }

        // 2. All slots are reconciled. `Delivered` is needed in two cases. Before the handover, the destination does
        //    not serve some slots yet. After the handover, the destination has not confirmed an orphan with its present
        //    digest.
        //    Every slot of the migration that this node does not serve counts as an orphan here.
        let orphans = migration.reconciled - self.placement.serving;
        let mut unconfirmed = BTreeMap::new();
        for slot in orphans.iter() {
            let digest = runtime.state.posts_digest(slot);
            if migration.confirmed.get(&slot) != Some(&digest) {
                unconfirmed.insert(slot, digest);
            }
        }
        let destination_serves_all =
            self.held_on(migration.link).serving.includes(&(migration.reconciled - orphans));
        let for_good = orphans & self.wanted_on(migration.link, peers);
        if destination_serves_all
            && unconfirmed.is_empty()
            && migration.delivered_for_good.includes(&for_good)
        {
            return None;
        }
        let mark = peers.receivers.flush_and_mark(node)?;
        Some(Stage::Delivering(mark, unconfirmed, Box::new(for_good)))
    }

    /// A destination has replied. A reply to a migration that has ended means nothing.
    pub(super) fn replied(&mut self, link: LinkId, reply: &MoveMessage, runtime: &mut Runtime) {
        let (&MoveMessage::Equal { number, .. }
        | &MoveMessage::Confirm { number }
        | &MoveMessage::Refusal { number }) = reply
        else {
            return runtime.close(link, format!("{} in the wrong direction", reply.name()));
        };
        let Some(migration) = self.migration_on(link).filter(|found| found.request == number)
        else {
            return;
        };
        match (std::mem::replace(&mut migration.stage, Stage::Idle(runtime.now)), reply) {
            (Stage::Offered(offered), &MoveMessage::Equal { slots, floors, .. }) => {
                migration.compared(offered, slots, floors, &runtime.state);
            }
            (Stage::Delivered(digests), MoveMessage::Confirm { .. }) => {
                migration.confirmed.extend(digests);
                // An orphan may have all its confirmations now.
                self.next_poll = Duration::ZERO;
            }
            // The destination has refused. It may go on refusing for long, so the migration waits longer each time.
            _ => {
                migration.stage = Stage::Idle(runtime.now + migration.backoff);
                migration.backoff = (2 * migration.backoff).min(REFUSED_INTERVAL_MAX);
            }
        }
    }
}
