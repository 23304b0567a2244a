//! Finds the entries of a sketch whose elements have certain values as their lower 32 bits.
//!
//! A node asks its peer for entries by these *halves*, to save traffic. A false match only sends an entry that the peer
//! already has.

use super::Sketch;
use crate::state::entry_ref::EntryRef;

/// The last work on a sketch. It takes the sketch apart in steps, because even freeing a large sketch takes milliseconds.
pub struct Lookup {
    /// In ascending order.
    halves: Vec<u32>,
    /// Nearly all elements are not wanted. One look at these bits rules out most of them, without a search.
    filter: Vec<u64>,
    /// The matching elements so far, each with its entry, in the order of the sketch. So the floors of users stay ahead of likes.
    pub found: Vec<(u64, EntryRef)>,
}

impl Lookup {
    /// A lookup of the elements with these lower halves.
    #[must_use]
    pub fn new(mut halves: Vec<u32>) -> Self {
        halves.sort_unstable();
        let mut filter = vec![0u64; halves.len().next_power_of_two()];
        for &half in &halves {
            let (word, bit) = place_in(&filter, half);
            filter[word] |= bit;
        }
        Self { halves, filter, found: Vec::new() }
    }

    /// Takes up to `max` entries out of the sketch, and keeps those that match. Returns whether the sketch is empty.
    pub fn advance(&mut self, sketch: &mut Sketch, max: usize) -> bool {
        let left = sketch.elements.len().saturating_sub(max);
        let later_matches = self.found.len();
        for (index, &element) in (left..).zip(&sketch.elements[left..]) {
            let half = element as u32;
            let (word, bit) = place_in(&self.filter, half);
            if self.filter[word] & bit != 0 && self.halves.binary_search(&half).is_ok() {
                self.found.push((element, sketch.entries.get(index)));
            }
        }
        self.found.rotate_left(later_matches);
        sketch.elements.truncate(left);
        sketch.elements.shrink_to_fit();
        sketch.entries.shrink_to(left);
        left == 0
    }
}

/// The word and the bit for a half, in a filter whose length is a power of two.
const fn place_in(filter: &[u64], half: u32) -> (usize, u64) {
    ((half >> 6) as usize & (filter.len() - 1), 1 << (half % 64))
}
