//! Sketches for peers of release 0.4.0, which speak version 3 of the protocol. Delete this file when that version goes.
//!
//! The hash of an entry is its digest, and the symbols are those of a rateless invertible Bloom lookup table. Symbol 0 is
//! the exclusive or of all elements, and symbol i contains each element with a probability of about 1 / (1 + i / 2). If
//! the symbols are too few, further ones are appended. About 1.35 to 1.75 symbols for each difference are enough.
//!
//! Source: L. Yang, Y. Gilad and M. Alizadeh, "Practical rateless set reconciliation", SIGCOMM 2024.

use std::collections::BTreeMap;
use std::ops::Range;

use super::element::{is_element, mix};
use super::{Block, Scheme, Sketch, UserHashes};

/// Symbols for each difference, if there are many, and the symbols on top of these.
const SYMBOLS_PER_DIFFERENCE: f64 = 1.35;
const SPARE_SYMBOLS: usize = 2;

impl Sketch {
    /// An empty sketch for a peer that speaks version 3 of the protocol.
    #[must_use]
    pub fn of_version_3(salt: u64) -> Self {
        Self::with_scheme(Box::new(Rateless::default()), salt)
    }
}

#[derive(Default)]
struct Rateless {
    /// For each element, the further symbols that contain it.
    indexes: Vec<Indexes>,
    /// The symbols of the difference so far.
    difference: Vec<u64>,
}

impl Scheme for Rateless {
    fn hash(&self, block: Block<'_>, _: &mut UserHashes, hashes: &mut Vec<u64>) {
        let Block { state, posts, entries } = block;
        state.store.for_each_digest(&state.store.ids.users, posts, entries, |_, digests| {
            hashes.push(digests.unwrap_or_default().values.low());
        });
    }

    fn size_for(&self, differences: f64) -> usize {
        SPARE_SYMBOLS.saturating_add((differences * SYMBOLS_PER_DIFFERENCE) as usize)
    }

    fn first_symbol_after(&self, size: usize) -> usize {
        size
    }

    fn add(&mut self, elements: &[u64], range: Range<usize>, first: usize, symbols: &mut [u64]) {
        let new = elements.get(self.indexes.len()..range.end).unwrap_or_default();
        self.indexes.extend(new.iter().map(|&element| Indexes::of(element)));
        for (element, indexes) in elements[range.clone()].iter().zip(&mut self.indexes[range]) {
            while let Some(index) = indexes.below(first + symbols.len()) {
                symbols[index - first] ^= element;
            }
        }
    }

    fn decode(&mut self, symbols: Vec<u64>) -> Result<Vec<u64>, usize> {
        self.difference.extend(symbols);
        peel(self.difference.clone()).map_err(|revealed| next_size(self.difference.len(), revealed))
    }
}

/// How many symbols to have next, if `symbols` of them reveal only `revealed` elements. The closer they are to
/// being enough, the more they reveal: of the 1.38 symbols for each difference that nearly always suffice, half reveal
/// one element in twenty, and nine tenths one in five.
fn next_size(symbols: usize, revealed: usize) -> usize {
    let share = revealed as f64 / symbols.max(1) as f64;
    let growth = (0.5 - 1.7 * share).clamp(0.06, 0.5);
    symbols + 2 + (symbols as f64 * growth) as usize
}

/// Whether symbol number `index` seems to contain exactly one element.
fn is_single(symbol: u64, index: usize) -> bool {
    is_element(symbol) && Indexes::of(symbol).contain(index)
}

/// The numbers of the symbols that contain an element, in ascending order.
#[derive(Clone, Copy)]
struct Indexes {
    seed: u64,
    next: u32,
}

impl Indexes {
    const fn of(element: u64) -> Self {
        Self { seed: element, next: 0 }
    }

    /// The next number below `end`. The gaps grow so that symbol i is chosen with a probability of 1 / (1 + i / 2).
    fn below(&mut self, end: usize) -> Option<usize> {
        let index = self.next;
        if index as usize >= end {
            return None;
        }
        self.seed = mix(self.seed);
        // Uniform in (0, 1], with 32 bits. IEEE 754 defines the exact result of a square root, so all nodes agree.
        let uniform = ((self.seed >> 32) as f64 + 1.0) / (1u64 << 32) as f64;
        let gap = ((f64::from(index) + 1.5) * (uniform.sqrt().recip() - 1.0)).ceil();
        // A gap above 32 bits saturates: no sketch has so many symbols.
        self.next = index.saturating_add((gap as u32).max(1));
        Some(index as usize)
    }

    fn contain(mut self, index: usize) -> bool {
        while let Some(next) = self.below(index + 1) {
            if next == index {
                return true;
            }
        }
        false
    }
}

/// The elements that are in only one of two sets. `symbols` is the exclusive or of the symbols of both sets, from
/// number 0 on. O(differences log symbols).
///
/// # Errors
/// If more symbols are needed: the number of elements that were found.
fn peel(mut symbols: Vec<u64>) -> Result<Vec<u64>, usize> {
    // Whether a revealed element still counts as a difference.
    let mut revealed: BTreeMap<u64, bool> = BTreeMap::new();
    let mut ready: Vec<usize> =
        (0..symbols.len()).filter(|&index| is_single(symbols[index], index)).collect();
    // Each element is removed once, and put back once if it was wrong. The bound stops forged symbols from looping.
    let mut steps_left = 2 * symbols.len() + 8;
    while let Some(at) = ready.pop() {
        let element = symbols[at];
        if !is_single(element, at) {
            continue;
        }
        // A wrong element was removed from symbols that did not contain it, and is now alone in one of them. Removing
        // it again puts it back everywhere. After that it is ignored, or it would be revealed forever.
        let is_new = !revealed.contains_key(&element);
        if steps_left == 0 || revealed.get(&element) == Some(&false) {
            continue;
        }
        steps_left -= 1;
        revealed.insert(element, is_new);
        let mut indexes = Indexes::of(element);
        while let Some(index) = indexes.below(symbols.len()) {
            symbols[index] ^= element;
            if is_single(symbols[index], index) {
                ready.push(index);
            }
        }
    }
    let found: Vec<u64> = revealed
        .into_iter()
        .filter_map(|(element, is_difference)| is_difference.then_some(element))
        .collect();
    if symbols.iter().all(|&symbol| symbol == 0) { Ok(found) } else { Err(found.len()) }
}

#[cfg(test)]
mod tests {
    use super::super::element;
    use super::*;

    fn symbols_of(elements: &[u64], size: usize) -> Vec<u64> {
        let mut symbols = vec![0; size];
        Rateless::default().add(elements, 0..elements.len(), 0, &mut symbols);
        symbols
    }

    #[test]
    fn a_wrong_element_is_put_back() {
        let looks_single = |&(a, b): &(u64, u64)| is_single(a ^ b, 0);
        let pair = (0..).map(|n| (element(2 * n, 7), element(2 * n + 1, 7))).find(looks_single);
        let (a, b) = pair.expect("one in 65,536 does");
        assert_eq!(peel(symbols_of(&[a, b], 1)), Ok(vec![a ^ b]));
        assert_eq!(peel(symbols_of(&[a, b], 20)), Ok(vec![a.min(b), a.max(b)]));
    }
}
