//! Pseudorandom numbers that are the same in each run.

use rand::rngs::SmallRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};

/// A seeded generator.
#[derive(Debug)]
pub struct Random(SmallRng);

impl Random {
    /// Creates a generator. Each seed gives different numbers.
    pub fn new(seed: u64) -> Self {
        Self(SmallRng::seed_from_u64(seed))
    }

    /// The next number.
    #[expect(
        clippy::should_implement_trait,
        reason = "the numbers never end, so there is no `None`"
    )]
    pub fn next(&mut self) -> u64 {
        self.0.random()
    }

    /// The next number, below `end`.
    pub fn below(&mut self, end: usize) -> usize {
        self.0.random_range(0..end)
    }

    /// Puts the items into a random order.
    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        items.shuffle(&mut self.0);
    }
}

impl Default for Random {
    fn default() -> Self {
        Self::new(0)
    }
}
