//! A Bloom filter, which tells whether the hash of a like may have occurred before.
//!
//! The bits of a hash lie in one block of adjacent words, so that a lookup waits for memory only once.
//!
//! Source: F. Putze, P. Sanders and J. Singler, "Cache-, hash- and space-efficient Bloom filters", WEA 2007.

/// The largest filter. With 100 million rows, it takes 3 in 100 for repeated, which costs only their memory.
const BYTES_MAX: u64 = 64 << 20;

/// With this many bytes for each row, a filter has room for [`WIDE`] blocks.
const WIDE_ROW_BYTES_MIN: u64 = 4;

/// Where a hash has its bits: in how many words, and how many in each word.
type Shape = (usize, usize);

/// Usually makes no mistake in 10 million rows. A single mistake costs a [pass](super::repeats) over the whole file.
const WIDE: Shape = (8, 2);

/// Makes fewer mistakes in a crowded filter.
const NARROW: Shape = (1, 4);

/// An odd number without a pattern: 2^64 divided by the golden ratio.
const MIXER: u64 = 0x9e37_79b9_7f4a_7c15;

/// The hashes so far. The default has no room for any.
#[derive(Debug, Default)]
pub(crate) struct Filter {
    words: Vec<u64>,
    shape: Shape,
}

impl Filter {
    /// For a file of this size, which has about this many rows if that is known.
    pub(crate) fn new(bytes: u64, rows: Option<u64>) -> Self {
        let bytes = bytes.clamp(64, BYTES_MAX);
        let has_room = rows.is_some_and(|rows| rows <= bytes / WIDE_ROW_BYTES_MIN);
        Self { words: vec![0; bytes as usize / 8], shape: if has_room { WIDE } else { NARROW } }
    }

    /// Loads the blocks of hashes into the cache. In this short loop, the waits for memory overlap.
    pub(crate) fn prefetch(&self, hashes: impl Iterator<Item = u64>) {
        let ends = |start: usize| self.words[start] ^ self.words[start + self.shape.0 - 1];
        std::hint::black_box(hashes.fold(0, |all, hash| all ^ ends(self.start(hash))));
    }

    /// Adds a hash, and returns whether it may have been added before.
    pub(crate) fn add(&mut self, hash: u64) -> bool {
        let (start, (words, bits)) = (self.start(hash), self.shape);
        let (mut mixed, mut missing) = (hash, 0);
        for word in &mut self.words[start..start + words] {
            for _ in 0..bits {
                mixed = mixed.wrapping_mul(MIXER);
                let bit = 1 << (mixed >> 58);
                missing |= bit & !*word;
                *word |= bit;
            }
        }
        missing == 0
    }

    /// The first word of the block of a hash.
    fn start(&self, hash: u64) -> usize {
        let blocks = (self.words.len() >> self.shape.0.ilog2()) as u64;
        (((hash >> 32) * blocks) >> 32) as usize * self.shape.0
    }
}

#[cfg(test)]
mod tests {
    use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

    use super::*;

    #[test]
    fn a_filter_knows_all_its_hashes_and_few_others() {
        let hashes =
            (0..20_000_u64).map(|n| BuildHasherDefault::<DefaultHasher>::new().hash_one(n));
        for (rows, mistakes_max) in [(Some(20_000), 0), (None, 20)] {
            let mut filter = Filter::new(140_001, rows);
            filter.prefetch(hashes.clone());
            assert!(hashes.clone().filter(|&hash| filter.add(hash)).count() <= mistakes_max);
            assert!(hashes.clone().all(|hash| filter.add(hash)));
        }
    }
}
