//! Push repair: a round of repair in one direction. It finds what the peer lacks of some slots, and asks for nothing back.
//!
//! A push repair skips the comparison, because its caller has already found the slots that differ.

use likewise_state::sketch::salted;
use likewise_state::slot::Slots;
use likewise_state::state::entry_ref::EntryRef;

use super::{Repair, Round, portions};
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::MOVED_SKETCH_STEP;
use crate::replication::peers::Peers;
use crate::replication::peers::view::View;
use crate::replication::repair::Surroundings;
use crate::replication::runtime::Runtime;

/// Who has begun a push repair, and takes its result.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Slots [move](crate::shards::moving) to the peer.
    Move,
    /// The peer is a voter that [copies](crate::replication::voter_copies) the state of this node.
    Copy,
}

/// The result of a push repair. The peer has refused the slots that are neither in `whole` nor in `sketched`.
pub(crate) struct PushRepair {
    pub(super) purpose: Purpose,
    pub(crate) link: LinkId,
    /// These slots are in the outbox as a whole.
    pub(crate) whole: Slots,
    /// These slots were compared by a sketch. In rare cases a sketch misses entries, because two entries have the same
    /// hash.
    pub(crate) sketched: Slots,
    /// The entries that the sketches have found missing at the peer. The caller must send them.
    pub(crate) missing: Vec<EntryRef>,
}

impl PushRepair {
    pub(super) fn add(&mut self, sketched: Slots, missing: impl Iterator<Item = EntryRef>) {
        self.sketched |= sketched;
        self.missing.extend(missing);
    }
}

/// The view of a round. A push repair sees all slots, because the peer does not have to serve a slot that it receives.
pub(super) fn view_of(peers: &Peers, link: LinkId, is_push: bool) -> View {
    if is_push { View::ALL } else { peers.view(link) }
}

/// The entries of one step of a sketch. A move is not urgent, so its steps are short.
pub(super) fn sketch_step(is_push: bool, runtime: &Runtime) -> usize {
    runtime.bounds.sketch_step.min(if is_push { MOVED_SKETCH_STEP } else { usize::MAX })
}

impl Repair {
    /// Whether a push repair can begin now.
    pub(crate) const fn can_push(&self) -> bool {
        self.round.is_none() && self.finished_push.is_none()
    }

    /// Begins a push repair, whose salt is derived from `number`. Returns false if another round is not over.
    pub(crate) fn begin_push_repair(
        &mut self,
        purpose: Purpose,
        (node, link): (NodeId, LinkId),
        slots: &Slots,
        number: u64,
        around: &mut Surroundings<'_>,
    ) -> bool {
        let Surroundings { peers, runtime, .. } = around;
        if !self.can_push() {
            return false;
        }
        let mut push = PushRepair {
            purpose,
            link,
            whole: Slots::NONE,
            sketched: Slots::NONE,
            missing: Vec::new(),
        };
        let numbers: Vec<u16> = slots.iter().map(|slot| slot as u16).collect();
        // A sketch takes memory for each entry, and sending whole slots does not.
        if !runtime.memory.has_reserve() {
            peers.receivers.transfer_slots(node, &View::ALL, &numbers, runtime);
            push.whole = *slots;
            self.finished_push = Some(push);
            return true;
        }
        let mut round =
            Round::new(node, link, salted(number, runtime.now.as_nanos() as u64), peers, runtime);
        round.push_repair = Some(push);
        round.differences_per_slot = 1.0;
        round.portions = portions(view_of(peers, link, true), numbers, runtime);
        self.next_portion(round, around);
        true
    }

    /// Whether a round for this purpose is over, and its result has not been taken.
    pub(crate) fn has_finished_push(&self, purpose: Purpose) -> bool {
        self.finished_push.as_ref().is_some_and(|push| push.purpose == purpose)
    }

    /// The result of the round for this purpose, once the round is over.
    pub(crate) fn take_finished_push(&mut self, purpose: Purpose) -> Option<PushRepair> {
        self.finished_push.take_if(|push| push.purpose == purpose)
    }
}
