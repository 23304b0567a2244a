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
use super::outbox::Mark;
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
    /// The slots that differed at the request.
    differing: Slots,
    /// The gaps of the outbox at the request.
    outbox_gaps: u64,
    /// When the copy stops waiting for a push repair.
    waits_until: Duration,
    /// The entries that the voter lacks, and that are not in the outbox yet.
    unsent: Vec<EntryRef>,
    stage: Stage,
}

enum Stage {
    /// These slots get a push repair, but not before this time.
    Waiting(Slots, Duration),
    /// The push repair of these slots is under way.
    Pushing(Slots),
    /// All missing entries are known.
    Sending,
    /// All missing entries are in the outbox before this mark.
    Delivering(Mark),
    /// The slots are in the outbox as a whole, which no gap affects.
    Transferring,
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
        let Some(receiver) = self.peers.receivers.get(&node) else { return };
        let (sent_on, outbox_gaps) = (receiver.link, receiver.outbox_gaps);
        let is_under_way = |copy: &StateCopy| (&copy.reply, copy.sent_on) == (&reply, sent_on);
        if !self.voter_copies.get(&link).is_some_and(is_under_way) {
            let (unsent, stage) = (Vec::new(), Stage::Waiting(differing, Duration::ZERO));
            let waits_until = self.now() + COPY_REPAIR_WAIT_MAX;
            let copy = StateCopy {
                node,
                sent_on,
                reply,
                differing,
                outbox_gaps,
                waits_until,
                unsent,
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
        let (receivers, node) = (&mut self.peers.receivers, copy.node);
        let needs_whole_slots = match copy.stage {
            Stage::Transferring => false,
            Stage::Waiting(..) if copy.waits_until <= self.runtime.now => true,
            // An outbox that has overflowed may have dropped missing entries, and may overflow again.
            _ => copy.outbox_gaps != receivers.by_node[&node].outbox_gaps,
        };
        if needs_whole_slots {
            let slots = Vec::from_iter(copy.differing.iter().map(|slot| slot as u16));
            receivers.transfer_slots(node, &View::ALL, &slots, &self.runtime);
            (copy.unsent, copy.stage) = (Vec::new(), Stage::Transferring);
        }
        receivers.send_some(node, &mut copy.unsent, &self.runtime);
        if matches!(copy.stage, Stage::Sending) && copy.unsent.is_empty() {
            copy.stage = Stage::Delivering(receivers.flush_and_mark(node).expect("it has a link"));
        }
        match copy.stage {
            Stage::Delivering(mark) => return receivers.has_delivered(node, mark),
            Stage::Transferring => return receivers.by_node[&node].outbox.has_delivered_slots(),
            Stage::Waiting(slots, until) if until <= self.runtime.now => {
                let (to, number) = ((node, copy.sent_on), copy.sent_on.0);
                let (repair, mut around) = self.repair();
                if repair.begin_push_repair(Purpose::Copy, to, &slots, number, &mut around) {
                    copy.stage = Stage::Pushing(slots);
                }
            }
            Stage::Waiting(..) | Stage::Pushing(_) | Stage::Sending => {}
        }
        false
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
