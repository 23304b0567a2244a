//! Likes as numbers, and the random numbers that make the data the same in each run.

use std::sync::LazyLock;
use std::time::{SystemTime, UNIX_EPOCH};

/// Seconds in a day.
pub(crate) const DAY: u32 = 24 * 60 * 60;

/// Seconds in a year.
pub(crate) const YEAR: u32 = 365 * DAY;

/// The time at which the data ends, in seconds since 1970.
pub(crate) static END: LazyLock<u32> = LazyLock::new(|| {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    since.expect("the clock is past 1970").as_secs() as u32
});

/// The numbers of a post and a user, and a time in seconds since 1970.
#[derive(Clone, Copy)]
pub(crate) struct Like {
    pub(crate) post: u32,
    pub(crate) user: u32,
    pub(crate) at: u32,
}

/// The time of like `number`, if `total` likes arrive evenly during the year before [`END`].
pub(crate) fn arrival(number: u32, total: u32) -> u32 {
    *END - YEAR + (u64::from(number) * u64::from(YEAR) / u64::from(total)) as u32
}

/// A permutation of the numbers below `bound` that separates neighbours. The factor is a prime above all bounds.
pub(crate) fn scattered(number: u32, bound: u32) -> u32 {
    (u64::from(number) * 2_654_435_761 % u64::from(bound)) as u32
}

/// Hashes a number, because likes with a pattern would compress too well.
pub(crate) fn hash(number: u64) -> u64 {
    Random::new(number).next()
}

/// The generator splitmix64: G. L. Steele, D. Lea and C. H. Flood, "Fast splittable pseudorandom number generators",
/// OOPSLA 2014. The benchmarks compute each like from its number with a new generator, so seeding must cost nothing, and
/// the data must be the same in each release.
pub(crate) struct Random(u64);

impl Random {
    pub(crate) const fn new(seed: u64) -> Self {
        Self(seed)
    }

    pub(crate) fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let z = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    pub(crate) fn below(&mut self, bound: u32) -> u32 {
        (self.next() % u64::from(bound)) as u32
    }

    /// A rank from 1 to below `bound` by Zipf's law: rank `n` is drawn with a probability proportional to about `1/n`.
    pub(crate) fn zipf(&mut self, bound: u32) -> u32 {
        let fraction = (self.next() >> 11) as f64 / (1u64 << 53) as f64;
        f64::from(bound).powf(fraction) as u32
    }
}
