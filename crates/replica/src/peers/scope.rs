//! What a node and a peer have in common, and so compare and send each other: everything if they are of the same shard,
//! and otherwise the floors of users, which cover likes in all shards.

use std::ops::Range;

use likewise_state::codec::Format;
use likewise_state::digest::Digest;
use likewise_state::slot_reader::SlotReader;
use likewise_state::state::State;
use likewise_state::state::erasure::USER_FLOORS_SLOT;

/// Which entries two nodes both hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Scope {
    Everything,
    UserFloors,
}

/// How the state looks on one link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct View {
    pub(crate) scope: Scope,
    pub(crate) format: Format,
}

impl Default for View {
    fn default() -> Self {
        Self { scope: Scope::Everything, format: Format::default() }
    }
}

impl View {
    /// The digest of the entries of a slot. O(1).
    pub(crate) fn slot_digest(self, state: &State, slot: usize) -> Digest {
        self.slots_digest(state, slot..slot + 1)
    }

    /// The digest of the entries of some slots. O(slots).
    pub(crate) fn slots_digest(self, state: &State, slots: Range<usize>) -> Digest {
        match self.scope {
            Scope::Everything => slots.map(|slot| state.slot_digest_in(self.format, slot)).sum(),
            Scope::UserFloors if slots.contains(&USER_FLOORS_SLOT) => {
                state.user_floors_digest(self.format)
            }
            Scope::UserFloors => Digest::default(),
        }
    }

    /// The digest of all entries. O(slots).
    pub(crate) fn root_digest(self, state: &State) -> Digest {
        match self.scope {
            Scope::Everything => state.root_digest_in(self.format),
            Scope::UserFloors => state.user_floors_digest(self.format),
        }
    }

    /// The number of entries in a slot.
    pub(crate) fn entries_in(self, state: &State, slot: u16) -> usize {
        match self.scope {
            Scope::Everything => state.entries_in(usize::from(slot)),
            Scope::UserFloors => state.user_floors_in(usize::from(slot)),
        }
    }

    /// A reader of these entries.
    pub(crate) fn reader(self, state: &State, slot: usize) -> SlotReader {
        match self.scope {
            Scope::Everything => SlotReader::new(state, self.format, slot),
            Scope::UserFloors => SlotReader::of_user_floors(state, self.format, slot),
        }
    }
}
