//! A sketch of the entries in some slots. Each entry is represented by an element, a salted hash of it, and all
//! elements go into the symbols.
//!
//! To hash a large state takes seconds. So a sketch is made in steps, and the node does its other work in between.

use likewise_state::sketch::{Encoder, element};
use likewise_state::slot::Slots;
use likewise_state::slot_reader::SlotReader;
use likewise_state::state::State;
use likewise_state::state::entry_ref::EntryRef;

use crate::replication::peers::view::View;

/// The entries of some slots, as they were when each was read.
pub(crate) struct SlotSketch {
    view: View,
    salt: u64,
    /// How much work one step does, in entries.
    step: usize,
    slots: Vec<u16>,
    /// How many of the slots have been read.
    read: usize,
    /// Reads the present slot.
    reader: Option<SlotReader>,
    entries: Vec<(u64, EntryRef)>,
    encoder: Encoder,
}

impl SlotSketch {
    /// A sketch for a link with this view.
    pub(crate) fn new(slots: Vec<u16>, view: View, salt: u64, step: usize) -> Self {
        let (entries, encoder) = (Vec::new(), Encoder::default());
        Self { view, salt, step, slots, read: 0, reader: None, entries, encoder }
    }

    pub(crate) fn slots(&self) -> &[u16] {
        &self.slots
    }

    /// The same as a set.
    pub(crate) fn set(&self) -> Slots {
        self.slots.iter().map(|&slot| usize::from(slot)).collect()
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Whether all slots have been read.
    pub(crate) fn is_read(&self) -> bool {
        self.read == self.slots.len()
    }

    /// Does one step of the work: reads the slots, then makes the symbols up to number `until`, if that is known.
    /// Whether nothing is left to do.
    pub(crate) fn advance(&mut self, state: &State, until: Option<usize>) -> bool {
        let mut left = self.step;
        while left > 0 && !self.is_read() {
            let slot = usize::from(self.slots[self.read]);
            let reader = self.reader.get_or_insert_with(|| self.view.reader(state, slot));
            // An empty slot is work too.
            left -= 1;
            let Some((hash, entry)) = reader.next(state) else {
                self.reader = None;
                self.read += 1;
                continue;
            };
            let element = element(hash, self.salt);
            self.entries.push((element, entry));
            self.encoder.insert(element);
        }
        match until {
            _ if !self.is_read() => false,
            Some(until) => self.encoder.advance(until, left) < left,
            None => true,
        }
    }

    /// How many symbols have been taken.
    pub(crate) fn symbols_made(&self) -> usize {
        self.encoder.made()
    }

    /// The symbols after the last ones that were taken, up to number `until`.
    pub(crate) fn symbols(&mut self, until: usize) -> Vec<u64> {
        self.encoder.symbols(until)
    }

    /// The entries whose elements are wanted. O(entries).
    pub(crate) fn find(
        &self,
        is_wanted: impl Fn(u64) -> bool,
    ) -> impl Iterator<Item = (u64, EntryRef)> {
        self.entries.iter().copied().filter(move |&(element, _)| is_wanted(element))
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
        let mut steps = SlotSketch::new(slots.clone(), View::ALL, 7, STEP);
        let mut count = 1;
        while !steps.advance(&state, Some(100)) {
            count += 1;
        }
        assert!(count >= 6, "all was read and made in {count} steps");
        let mut at_once = SlotSketch::new(slots, View::ALL, 7, usize::MAX);
        while !at_once.advance(&state, None) {}
        assert_eq!(steps.symbols(100), at_once.symbols(100));
        assert_eq!(steps.len(), 3 * STEP);
    }
}
