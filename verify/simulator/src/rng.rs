//! Random numbers: every random choice of a run comes from its seed.
//!
//! Each part of the simulation has a stream of its own. So if a run is shrunk by leaving out one part, the others
//! change as little as possible.

use std::hash::Hasher;
use std::ops::Range;
use std::time::Duration;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

/// A stream of random numbers.
#[derive(Debug)]
pub struct Rng(SmallRng);

impl Rng {
    /// The stream of one part of the run. The name of the part belongs to the meaning of a seed, so it never changes.
    #[must_use]
    pub fn new(seed: u64, part: &str) -> Self {
        let mut hasher = Fnv::default();
        hasher.write_u64(seed);
        hasher.write(part.as_bytes());
        Self(SmallRng::seed_from_u64(hasher.finish()))
    }

    /// A random number.
    pub fn u64(&mut self) -> u64 {
        self.0.random()
    }

    /// Sixteen random bytes.
    pub fn bytes(&mut self) -> [u8; 16] {
        let (low, high) = (self.u64(), self.u64());
        (u128::from(high) << 64 | u128::from(low)).to_le_bytes()
    }

    /// A number in the range, which must not be empty.
    pub fn range(&mut self, range: Range<u64>) -> u64 {
        self.0.random_range(range)
    }

    /// A number below `n`, which must not be 0.
    pub fn below(&mut self, n: usize) -> usize {
        self.0.random_range(0..n)
    }

    /// True with this probability.
    pub fn chance(&mut self, probability: f64) -> bool {
        self.0.random::<f64>() < probability
    }

    /// A duration in the range.
    pub fn duration(&mut self, range: Range<Duration>) -> Duration {
        let nanos = range.start.as_nanos() as u64..range.end.as_nanos() as u64;
        Duration::from_nanos(self.range(nanos))
    }

    /// A duration around `usual`; with probability `tail` up to a hundred times as long.
    pub fn jitter(&mut self, usual: Duration, tail: f64) -> Duration {
        let factor = self.0.random_range(0.5..1.5);
        let stretch = if self.chance(tail) { self.0.random_range(2.0f64..100.0) } else { 1.0 };
        usual.mul_f64(factor * stretch)
    }

    /// One of the items; there must be at least one.
    pub fn choose<'a, T>(&mut self, from: &'a [T]) -> &'a T {
        &from[self.below(from.len())]
    }
}

/// The hash of the trace, and of the names of random streams. It is the same in every process and on every machine.
///
/// Source: G. Fowler, L. C. Noll and K.-P. Vo, the FNV hash (RFC 9923), its 64 bit variant 1a.
pub struct Fnv(u64);

impl Default for Fnv {
    fn default() -> Self {
        Self(0xcbf2_9ce4_8422_2325)
    }
}

impl Hasher for Fnv {
    fn write(&mut self, bytes: &[u8]) {
        for &byte in bytes {
            self.0 = (self.0 ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        }
    }

    fn write_u64(&mut self, n: u64) {
        self.write(&n.to_le_bytes());
    }

    fn finish(&self) -> u64 {
        self.0
    }
}
