//! What a node and a peer have in common, and so compare: the slots that both serve, and the floors of users, which cover
//! likes in all slots.

use std::ops::Range;

use likewise_state::digest::Digest;
use likewise_state::sketch::SlotReader;
use likewise_state::slot::{SLOTS, Slots};
use likewise_state::state::State;
use likewise_state::state::erasure::USER_FLOORS_SLOT;

/// How the state looks on one link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct View {
    pub(crate) slots: Slots,
}

impl View {
    pub(crate) const ALL: Self = Self { slots: Slots::ALL };

    /// The digest of the entries of a slot. O(1).
    #[inline]
    pub(crate) fn slot_digest(&self, state: &State, slot: usize) -> Digest {
        match slot {
            _ if self.slots.contains(slot) => state.slot_digest(slot),
            USER_FLOORS_SLOT => state.user_floors_digest(),
            _ => Digest::default(),
        }
    }

    /// The digest of the entries of some slots. O(slots).
    pub(crate) fn slots_digest(&self, state: &State, slots: Range<usize>) -> Digest {
        // Reading a digest takes the lock of its slot, so the empty slots are left out.
        let read = (self.slots & state.occupied()) | Slots::one(USER_FLOORS_SLOT);
        slots.filter(|&slot| read.contains(slot)).map(|slot| self.slot_digest(state, slot)).sum()
    }

    /// The digest of all entries. O(slots).
    pub(crate) fn root_digest(&self, state: &State) -> Digest {
        match self.slots {
            Slots::NONE => state.user_floors_digest(),
            _ => self.slots_digest(state, 0..SLOTS),
        }
    }

    /// The number of entries in a slot.
    pub(crate) fn entries_in(&self, state: &State, slot: u16) -> usize {
        match self.slots.contains(slot.into()) {
            true => state.entries_in(slot.into()),
            false => state.user_floors_in(slot.into()),
        }
    }

    /// The number of entries in some slots.
    pub(crate) fn entries_in_all(&self, state: &State, slots: &[u16]) -> usize {
        slots.iter().map(|&slot| self.entries_in(state, slot)).sum()
    }

    /// A reader of these entries.
    pub(crate) fn reader(&self, state: &State, slot: usize) -> SlotReader {
        match self.slots.contains(slot) {
            true => SlotReader::new(state, slot),
            false => SlotReader::of_user_floors(state, slot),
        }
    }
}
