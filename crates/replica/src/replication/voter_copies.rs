//! State copies: a voter that is not active yet gets what other voters hold. The [table of voters](crate::voters) decides who
//! asks whom, and which copies are enough.
//!
//! ```text
//! copying voter ── CopyState {digests} ──> voter    finds the slots that differ
//! copying voter <── a push repair ──────── voter    finds and sends the entries that the copying voter lacks
//! copying voter <── StateCopied ────────── voter    once all of them have been acknowledged
//! ```
//!
//! The [push repair](super::repair::push) begins after the request, and so after the giving voter has announced the identity
//! of the copying one. An earlier round could miss a write that the giving voter has confirmed since.

use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;
use likewise_state::slot::{SLOTS, Slots};
use likewise_state::state::entry_ref::EntryRef;

use super::Replication;
use super::outbox::Outbox;
use super::peers::view::View;
use super::repair::push::{Purpose, PushRepair};
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::{CATCH_UP_INTERVAL, COPY_REPAIR_WAIT_MAX};
use crate::message::Message;

/// A voter that copies the state of this node.
pub(super) struct StateCopy {
    node: NodeId,
    /// The link that the entries are sent on.
    sent_on: LinkId,
    /// The message `StateCopied`, which ends the copy.
    reply: Message,
    /// When the copy stops waiting for a push repair.
    waits_until: Duration,
    /// The entries that the voter lacks, and that have not been sent.
    unsent: Vec<EntryRef>,
    /// The last frame with such entries, or 0.
    last_frame: u64,
    /// The digest of the floors of users at the time of the request. `None` once the copy has looked for later ones.
    user_floors: Option<Digest>,
    stage: Stage,
}

enum Stage {
    /// These slots get a push repair, but not before this time.
    Waiting(Slots, Duration),
    /// The push repair of these slots is under way.
    Pushing(Slots),
    /// All missing entries are known.
    Sending,
}

impl StateCopy {
    /// A push repair has ended. The voter may have refused some slots, because it was busy with another peer.
    fn push_ended(&mut self, push: PushRepair, now: Duration) {
        let Stage::Pushing(slots) = self.stage else { return };
        let refused = slots - push.whole - push.sketched;
        self.unsent.extend(push.missing);
        mistake!("a copy sends no missing entries" => self.unsent.clear());
        self.stage = match refused.is_empty() {
            true => Stage::Sending,
            false => Stage::Waiting(refused, now + CATCH_UP_INTERVAL),
        };
    }
}

impl Replication {
    /// The digests by which voters compare their slots: without the times, on which no confirmation depends.
    fn digests_without_times(&self) -> Box<[Digest; SLOTS]> {
        Box::new(std::array::from_fn(|slot| self.state.slot_digest_without_times(slot)))
    }

    /// Asks other voters for a copy of their state.
    pub(super) fn request_copies(&mut self) {
        for (&node, receiver) in &self.peers.receivers.by_node {
            let (voters, has_brought) = (&mut self.peers.voters, self.health.has_most_of(node));
            if voters.asks_for_copy(receiver.link, has_brought, self.runtime.now)
                && let Some((own, me)) = voters.own().zip(voters.local())
            {
                let (voters_hash, generation) = (own.voters_hash, me.identity.generation);
                let digests = self.digests_without_times();
                let request = Message::CopyState { voters_hash, generation, digests };
                self.runtime.send(receiver.link, &request);
            }
        }
    }

    /// Another voter wants to copy what this node holds.
    pub(super) fn copy_requested(
        &mut self,
        link: LinkId,
        generation: u64,
        theirs: &[Digest; SLOTS],
    ) {
        let voters = &self.peers.voters;
        let Some(own) = voters.own().filter(|_| voters.may_give_copy(link, generation)) else {
            return;
        };
        if self.health.objection(&self.peers).is_some()
            && !mistake!("a voter that objects gives copies")
        {
            return;
        }
        let (voters_hash, is_active) = (own.voters_hash, voters.is_active());
        let reply = Message::StateCopied { voters_hash, generation, is_active };
        let ours = self.digests_without_times();
        let differing: Slots = (0..SLOTS).filter(|&slot| ours[slot] != theirs[slot]).collect();
        if differing.is_empty() {
            return self.runtime.send(link, &reply);
        }
        // Entries travel only on a link that this node has opened. Without one, the copying voter asks again later.
        let node = self.peers.links[&link].peer.node;
        let Some(sent_on) = self.peers.receivers.get(&node).map(|it| it.link) else { return };
        let is_under_way = |copy: &StateCopy| (&copy.reply, copy.sent_on) == (&reply, sent_on);
        if !self.voter_copies.get(&link).is_some_and(is_under_way) {
            let (unsent, stage) = (Vec::new(), Stage::Waiting(differing, Duration::ZERO));
            let waits_until = self.now() + COPY_REPAIR_WAIT_MAX;
            let (last_frame, user_floors) = (0, Some(self.state.user_floors_digest()));
            let copy = StateCopy {
                node,
                sent_on,
                reply,
                waits_until,
                unsent,
                last_frame,
                user_floors,
                stage,
            };
            self.voter_copies.insert(link, copy);
        }
    }

    /// Takes the next step of each copy, and tells the copying voters that have acknowledged everything.
    #[inline]
    pub(crate) fn advance_copies(&mut self) {
        if let Some(push) = self.repair.take_finished_push(Purpose::Copy)
            && let Some(copy) = self
                .voter_copies
                .values_mut()
                .find(|it| it.sent_on == push.link && matches!(it.stage, Stage::Pushing(_)))
        {
            copy.push_ended(push, self.runtime.now);
        }
        for (link, mut copy) in std::mem::take(&mut self.voter_copies) {
            // If the link has broken, what was on its way is lost, and the voter asks again.
            if self.peers.receivers.get(&copy.node).is_none_or(|it| it.link != copy.sent_on) {
                continue;
            }
            if self.advance_copy(&mut copy) {
                self.runtime.send(link, &copy.reply);
            } else {
                self.voter_copies.insert(link, copy);
            }
        }
        self.repair.is_awaited_by_voter = !self.voter_copies.is_empty();
    }

    /// Takes the next step of one copy. Returns whether the voter has acknowledged everything.
    fn advance_copy(&mut self, copy: &mut StateCopy) -> bool {
        self.send_missing_entries(copy);
        let (node, now) = (copy.node, self.now());
        match copy.stage {
            Stage::Waiting(slots, _) if copy.waits_until <= now => {
                self.send_whole(node, slots);
                copy.stage = Stage::Sending;
            }
            Stage::Waiting(slots, until) if until <= now => {
                let (to, number) = ((node, copy.sent_on), copy.sent_on.0);
                let (repair, mut around) = self.repair();
                if repair.begin_push_repair(Purpose::Copy, to, &slots, number, &mut around) {
                    copy.stage = Stage::Pushing(slots);
                }
            }
            Stage::Waiting(..) | Stage::Pushing(_) | Stage::Sending => {}
        }
        let outbox = &self.peers.receivers.by_node[&node].outbox;
        let is_sent = matches!(copy.stage, Stage::Sending) && copy.unsent.is_empty();
        let has_arrived =
            is_sent && outbox.has_acknowledged(copy.last_frame) && outbox.has_delivered_slots();
        has_arrived && !self.send_later_erasures(copy)
    }

    /// Sends the floors of all users if they have changed since the request, and returns whether it did.
    ///
    /// Such a floor may have removed likes from any slot before the copy read that slot. If the floor came from a third node,
    /// the voter would get neither those likes nor the floor. All slots have been read by now, so looking once is enough.
    fn send_later_erasures(&mut self, copy: &mut StateCopy) -> bool {
        mistake!("a copy leaves out the erasures since its request" => return false);
        let before = copy.user_floors.take();
        let have_changed = before.is_some_and(|before| before != self.state.user_floors_digest());
        if have_changed {
            self.peers.receivers.with_outbox(copy.node, Outbox::push_user_floors);
        }
        have_changed
    }

    /// Sends the entries that a push repair has found, as far as the window of the link has room.
    ///
    /// Since the sketch, a clear or another choice of the user may have removed such an entry. If that change came from a third
    /// node, this node does not pass it on, and the voter would get neither the entry nor the change. So the entries bypass the
    /// queue of the outbox, and the slots are sent as a whole if an entry is gone.
    fn send_missing_entries(&mut self, copy: &mut StateCopy) {
        while !copy.unsent.is_empty() && self.peers.receivers.by_node[&copy.node].outbox.may_send()
        {
            let first = copy.unsent.len().saturating_sub(self.bounds().frame_entries);
            let mut entries = copy.unsent.split_off(first);
            entries.sort_unstable();
            let delta = self.state.delta_of(&entries);
            if delta.len() < entries.len() && !mistake!("a copy skips the entries that are gone") {
                self.send_whole(copy.node, entries.iter().map(|entry| entry.slot()).collect());
                continue;
            }
            let (receivers, bytes) = (&mut self.peers.receivers, delta.as_bytes().len());
            receivers.metrics.entries_sent += entries.len() as u64;
            receivers.with_outbox(copy.node, |outbox| {
                copy.last_frame = outbox.add_frame(bytes, self.runtime.now)
            });
            self.runtime.send(copy.sent_on, &Message::Delta { frame: copy.last_frame, delta });
        }
    }

    fn send_whole(&mut self, node: NodeId, slots: Slots) {
        let slots = Vec::from_iter(slots.iter().map(|slot| slot as u16));
        self.peers.receivers.transfer_slots(node, &View::ALL, &slots, &self.runtime);
    }

    /// When [`Self::advance_copies`] has something to do, if nothing else happens before.
    pub(super) fn next_copy_step(&self) -> Option<Duration> {
        let waiting = self.voter_copies.values().filter_map(|copy| match copy.stage {
            Stage::Waiting(_, until) if self.repair.can_push() => Some(until),
            Stage::Waiting(..) => Some(copy.waits_until),
            _ => None,
        });
        waiting.chain(self.repair.has_finished_push(Purpose::Copy).then_some(Duration::ZERO)).min()
    }
}
