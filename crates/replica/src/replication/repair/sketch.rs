//! The [sketch](likewise_state::sketch) of a portion of the slots that differ.
//!
//! To hash a large state takes seconds. So a sketch is made in steps, and the node does its other work in between.

use std::time::Duration;

use likewise_state::sketch::{Lookup, Sketch, SlotReader, UserHashes};
use likewise_state::slot::Slots;
use likewise_state::state::State;

use super::push::{sketch_step, view_of};
use crate::cluster::member::LinkId;
use crate::limits::LOOKUPS_PER_HASH;
use crate::replication::peers::Peers;
use crate::replication::peers::view::View;
use crate::replication::runtime::Runtime;

/// The sketch of some slots. Clients write between the steps, so each entry counts as it was when a step read it.
pub(crate) struct SlotSketch {
    view: View,
    /// How much work one step does, in entries.
    step: usize,
    slots: Vec<u16>,
    /// How many of the slots have been read.
    read: usize,
    /// Reads the present slot.
    reader: Option<SlotReader>,
    pub(crate) sketch: Sketch,
    pub(super) began_at: Duration,
}

impl SlotSketch {
    /// A sketch for the peer on a link.
    pub(crate) fn new(
        slots: Vec<u16>,
        salt: u64,
        is_push: bool,
        link: LinkId,
        peers: &Peers,
        runtime: &Runtime,
    ) -> Self {
        let mut sketch = Sketch::new(salt);
        let view = view_of(peers, link, is_push);
        sketch.reserve(view.entries_in_all(&runtime.state, &slots));
        Self {
            view,
            step: sketch_step(is_push, runtime),
            slots,
            read: 0,
            reader: None,
            sketch,
            began_at: runtime.now,
        }
    }

    pub(crate) fn slots(&self) -> &[u16] {
        &self.slots
    }

    /// The slots as a set.
    pub(crate) fn set(&self) -> Slots {
        self.slots.iter().map(|&slot| usize::from(slot)).collect()
    }

    /// How many entries have been read.
    pub(crate) fn len(&self) -> usize {
        self.sketch.entries().len()
    }

    /// Whether all slots have been read.
    pub(crate) fn is_read(&self) -> bool {
        self.read == self.slots.len()
    }

    /// Does one step of a lookup, and returns whether that was the last one.
    pub(super) fn look_up(&mut self, lookup: &mut Lookup) -> bool {
        lookup.advance(&mut self.sketch, self.step.saturating_mul(LOOKUPS_PER_HASH))
    }

    /// Does one step of the work: reads the slots, then makes the symbols for this `size`, if that is known.
    /// Returns whether nothing is left to do.
    pub(crate) fn advance(
        &mut self,
        state: &State,
        users: &mut UserHashes,
        size: Option<usize>,
    ) -> bool {
        let mut left = self.step;
        while left > 0 && !self.is_read() {
            let slot = usize::from(self.slots[self.read]);
            let reader = self.reader.get_or_insert_with(|| self.view.reader(state, slot));
            let entries = self.sketch.read(reader, state, users, left);
            if entries == 0 {
                self.reader = None;
                self.read += 1;
            }
            // An empty slot is work too.
            left -= entries.max(1);
        }
        self.is_read() && size.is_none_or(|size| self.sketch.encode(size, left))
    }
}

#[cfg(test)]
mod tests {
    use likewise_state::id::Like;
    use likewise_state::length::CausalLength;
    use likewise_state::slot::SLOTS;
    use likewise_state::state::Keys;

    use super::*;

    /// Entries in one step.
    const STEP: usize = 1_000;

    #[test]
    fn a_sketch_made_in_steps_has_the_same_symbols_as_at_once() {
        let state = State::new(Keys::for_tests());
        for n in 0..3 * STEP {
            // One slot alone takes more than a step.
            let post = if n % 2 == 0 { "hot".to_owned() } else { format!("post-{}", n / 10) };
            let user = format!("user-{n}");
            let like = Like::new(&post, "like", &user).expect("these are ids");
            let _ = state.raise(like, |_| Some(CausalLength::LIKED_ONCE));
        }
        let slots: Vec<u16> = (0..SLOTS as u16).collect();
        let sketch_in_steps_of = |step| {
            let mut users = UserHashes::default();
            let mut slot_sketch = SlotSketch {
                view: View::ALL,
                step,
                slots: slots.clone(),
                read: 0,
                reader: None,
                sketch: Sketch::new(7),
                began_at: Duration::ZERO,
            };
            let steps = (1..).find(|_| slot_sketch.advance(&state, &mut users, Some(100)));
            assert_eq!(slot_sketch.len(), 3 * STEP);
            (steps, slot_sketch.sketch.take_symbols())
        };
        let ((steps, in_steps), (_, at_once)) =
            (sketch_in_steps_of(STEP), sketch_in_steps_of(usize::MAX));
        assert!(steps >= Some(6), "all was read and made in {steps:?} steps");
        assert_eq!(in_steps, at_once);
    }
}
