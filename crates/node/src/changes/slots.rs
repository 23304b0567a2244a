//! A set of slots. Subscriptions to some posts use it to skip batches that contain none of them.

use likewise_state::delta::Delta;
use likewise_state::id::PostId;
use likewise_state::removals::Removals;
use likewise_state::slot::SLOTS;
use likewise_state::state::State;

/// A set of slots.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Slots([u64; SLOTS / 64]);

impl Slots {
    /// All slots: the floor of a user covers likes in any of them.
    const ALL: Self = Self([u64::MAX; SLOTS / 64]);

    /// The slots of the posts of a batch.
    #[must_use]
    pub fn of(delta: &Delta, removals: &Removals, state: &State) -> Self {
        let mut slots = Self::default();
        let mut last: Option<PostId<'_>> = None;
        let removed = removals.iter().map(|removal| Some(removal.post));
        for post in delta.entries().map(|(entry, _)| entry.post()).chain(removed) {
            let Some(post) = post else { return Self::ALL };
            // Neighbouring entries often belong to the same post. This saves hashing it again.
            if last.replace(post) != Some(post) {
                slots.insert(state.slot(post));
            }
        }
        slots
    }

    /// Adds a slot.
    pub const fn insert(&mut self, slot: usize) {
        self.0[slot / 64] |= 1 << (slot % 64);
    }

    /// Whether the two sets have a slot in common. O(1).
    #[must_use]
    pub fn intersects(&self, other: &Self) -> bool {
        self.0.iter().zip(&other.0).any(|(one, other)| one & other != 0)
    }
}
