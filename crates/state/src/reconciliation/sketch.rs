//! A sketch of a set, from which two nodes compute the difference of their sets: a rateless invertible Bloom lookup
//! table.
//!
//! Each node turns its set of elements into an endless stream of coded symbols. Symbol 0 is the exclusive or of all
//! elements. Symbol i contains each element with a probability of about 1 / (1 + i / 2). The exclusive or of the two
//! streams is the stream of the difference, because elements that are in both sets cancel out. A symbol with a single
//! remaining element reveals it, and the element can then be removed from all other symbols. About 1.35 to 1.75
//! symbols for each difference are enough, whatever the sizes of the sets. The size of the difference need not be
//! known in advance.
//!
//! An element has 48 bits of a hash and a checksum of 16 bits, and so has a symbol. The symbols of the paper also count
//! their elements, which tells whose set a revealed element is from. Here the node finds that out when it looks up the
//! entry. A symbol with several elements can look like a single one, with a probability of at most 2^-16. Such a
//! wrong element shows up again while decoding, and is put back. Two entries with the same 48 bits hide each other,
//! or both are sent. Each round uses a new salt, so the next round finds what this one has missed.
//!
//! Source: L. Yang, Y. Gilad and M. Alizadeh, "Practical rateless set reconciliation", SIGCOMM 2024.

use std::collections::BTreeMap;

/// The bits of an element that are a hash. The higher ones are its checksum.
const HASH_BITS: u32 = 48;

/// The element of an entry with this hash, in a round with this salt.
#[must_use]
pub const fn element(hash: u64, salt: u64) -> u64 {
    let hash = salted(hash, salt) & ((1 << HASH_BITS) - 1);
    hash | checksum(hash) << HASH_BITS
}

/// A hash that is independent for each salt.
#[must_use]
pub const fn salted(hash: u64, salt: u64) -> u64 {
    mix(hash ^ salt)
}

/// A mixer of 64 bits (S. Vigna's splitmix64): every bit of the input moves every bit of the output.
const fn mix(mut z: u64) -> u64 {
    z = z.wrapping_add(0x9e37_79b9_7f4a_7c15);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

const fn checksum(hash: u64) -> u64 {
    mix(hash ^ 0x6c69_6b65_7769_7365) >> HASH_BITS
}

/// Whether symbol number `index` seems to contain exactly one element.
fn is_single(symbol: u64, index: usize) -> bool {
    let hash = symbol & ((1 << HASH_BITS) - 1);
    symbol != 0 && checksum(hash) == symbol >> HASH_BITS && Indexes::of(symbol).contain(index)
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

/// Encodes a set as symbols. The work can be done in steps.
#[derive(Default)]
pub struct Encoder {
    cursors: Vec<Cursor>,
    /// How many elements have been added to `symbols`.
    added: usize,
    /// How many symbols have been returned.
    returned: usize,
    /// The symbols that follow.
    symbols: Vec<u64>,
}

/// An element and the next symbol that contains it.
struct Cursor {
    element: u64,
    indexes: Indexes,
}

impl Encoder {
    /// Adds an element. This must be done before the first symbol is returned.
    pub fn insert(&mut self, element: u64) {
        debug_assert!(self.returned == 0, "earlier symbols don't contain it");
        self.cursors.push(Cursor { element, indexes: Indexes::of(element) });
    }

    /// How many symbols have been returned.
    #[must_use]
    pub const fn made(&self) -> usize {
        self.returned
    }

    /// Adds up to `elements` elements to the symbols before number `to`, and returns how many it has added: fewer if
    /// all are done. O(elements) for each call, and O(elements log `to`) for all symbols together.
    pub fn advance(&mut self, to: usize, elements: usize) -> usize {
        self.symbols.resize(to.saturating_sub(self.returned), 0);
        let until = self.cursors.len().min(self.added + elements);
        for Cursor { element, indexes } in &mut self.cursors[self.added..until] {
            while let Some(index) = indexes.below(to) {
                self.symbols[index - self.returned] ^= *element;
            }
        }
        let taken = until - self.added;
        self.added = until;
        taken
    }

    /// The next symbols before number `to`. O(elements) that [`Self::advance`] has not added.
    pub fn symbols(&mut self, to: usize) -> Vec<u64> {
        self.advance(to, usize::MAX - self.added);
        self.added = 0;
        self.returned = to.max(self.returned);
        std::mem::take(&mut self.symbols)
    }
}

/// The elements that are in only one of two sets. `symbols` is the exclusive or of the symbols of both sets, from
/// number 0 on. O(differences log symbols).
///
/// # Errors
/// If more symbols are needed: the number of elements that were found.
pub fn decode(mut symbols: Vec<u64>) -> Result<Vec<u64>, usize> {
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
    use super::*;

    fn encoder(elements: &[u64]) -> Encoder {
        let mut encoder = Encoder::default();
        elements.iter().for_each(|&element| encoder.insert(element));
        encoder
    }

    /// How many symbols it takes, one more at a time, and the difference.
    fn reconcile(ours: &[u64], theirs: &[u64]) -> (usize, Vec<u64>) {
        for end in 1.. {
            let (ours, theirs) = (encoder(ours).symbols(end), encoder(theirs).symbols(end));
            let difference = ours.iter().zip(&theirs).map(|(a, b)| a ^ b).collect();
            if let Ok(found) = decode(difference) {
                return (end, found);
            }
        }
        unreachable!("the loop has no end")
    }

    fn elements(numbers: std::ops::Range<u64>) -> Vec<u64> {
        numbers.map(|n| element(n, 7)).collect()
    }

    #[test]
    fn equal_sets_need_one_symbol() {
        assert_eq!(reconcile(&elements(0..1_000), &elements(0..1_000)), (1, vec![]));
    }

    #[test]
    fn the_difference_takes_less_than_two_symbols_for_each_element() {
        for (ours, theirs) in [(0..1, 0..0), (0..50, 10..80), (0..1_000, 100..1_003)] {
            let (count, found) = reconcile(&elements(ours.clone()), &elements(theirs.clone()));
            let all = ours.start..ours.end.max(theirs.end);
            let differing = all.filter(|n| ours.contains(n) != theirs.contains(n));
            let mut expected: Vec<u64> = differing.map(|n| element(n, 7)).collect();
            expected.sort_unstable();
            assert_eq!(found, expected);
            assert!(count <= 2 * found.len() + 8, "{count} symbols for {}", found.len());
        }
    }

    #[test]
    fn symbols_are_the_same_if_they_are_computed_in_steps() {
        let set = elements(0..5_000);
        let whole = encoder(&set).symbols(100);
        let mut parts = encoder(&set);
        assert_eq!([parts.symbols(40), parts.symbols(40), parts.symbols(100)].concat(), whole);
        let mut pieces = encoder(&set);
        let mut taken = Vec::new();
        while taken.last() != Some(&0) {
            taken.push(pieces.advance(100, 2_000));
        }
        assert_eq!(taken, [2_000, 2_000, 1_000, 0]);
        assert_eq!(pieces.symbols(100), whole);
    }

    #[test]
    fn a_wrong_element_is_put_back() {
        let looks_single = |&(a, b): &(u64, u64)| is_single(a ^ b, 0);
        let pair = (0..).map(|n| (element(2 * n, 7), element(2 * n + 1, 7))).find(looks_single);
        let (a, b) = pair.expect("one in 65,536 does");
        assert_eq!(decode(encoder(&[a, b]).symbols(1)), Ok(vec![a ^ b]));
        assert_eq!(decode(encoder(&[a, b]).symbols(20)), Ok(vec![a.min(b), a.max(b)]));
    }

    #[test]
    fn decoding_forged_symbols_ends() {
        let _ = decode((1..200).map(|n| element(n, 7)).collect());
    }
}
