//! The value of one like: its causal length, and when the user liked the post.
//!
//! ```text
//! merge(a, b) = the greater length; of equal lengths the earlier time; any time is better than an unknown one
//! ```
//!
//! The node that takes a like from a client reads the time from its clock, and all other nodes keep that time. If a
//! client repeats a request at a second node, the two nodes have different times for the same length. The earlier one
//! wins, so that a retry doesn't move a like to the top of a list. The time never decides between different lengths.

use std::cmp::Reverse;
use std::num::NonZeroU32;

use crate::algebra::lattice::{Changed, Lattice};
use crate::algebra::length::CausalLength;
use crate::mistake;

/// A time in seconds since 1970, until the year 2106.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Time(NonZeroU32);

/// The value of one like.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Value {
    length: CausalLength,
    at: Option<Time>,
}

impl Time {
    /// The latest time.
    pub const MAX: Self = Self(NonZeroU32::MAX);

    /// The time `seconds` after 1970, or `None` for 0, which formats use for an unknown time.
    #[must_use]
    pub const fn new(seconds: u32) -> Option<Self> {
        match NonZeroU32::new(seconds) {
            Some(seconds) => Some(Self(seconds)),
            None => None,
        }
    }

    /// The seconds since 1970.
    #[must_use]
    pub const fn seconds(self) -> u32 {
        self.0.get()
    }
}

impl Value {
    /// A like of this length. `at` is dropped if the user doesn't like the post.
    #[must_use]
    pub const fn new(length: CausalLength, at: Option<Time>) -> Self {
        Self { length, at: if length.liked() { at } else { None } }
    }

    /// The causal length.
    #[must_use]
    pub const fn length(self) -> CausalLength {
        self.length
    }

    /// The value as if the user had clicked at most once.
    #[must_use]
    pub fn without_history(self) -> Self {
        if self.length.liked() {
            Self::new(CausalLength::LIKED_ONCE, self.at)
        } else {
            Self::default()
        }
    }

    /// When the user liked the post. `None` if that is unknown, or if the user doesn't like it.
    #[must_use]
    pub const fn at(self) -> Option<Time> {
        self.at
    }

    /// Whether the user likes the post.
    #[must_use]
    pub const fn liked(self) -> bool {
        self.length.liked()
    }
}

impl From<CausalLength> for Value {
    /// A like of this length at an unknown time.
    fn from(length: CausalLength) -> Self {
        Self { length, at: None }
    }
}

impl Ord for Value {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        mistake!("the later of two times wins" => return (self.length, self.at).cmp(&(other.length, other.at)));
        let rank = |value: &Self| (value.length, value.at.map(Reverse));
        rank(self).cmp(&rank(other))
    }
}

impl PartialOrd for Value {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Lattice for Value {
    fn merge(&mut self, other: &Self) -> Changed {
        let changed = other > self;
        *self = (*self).max(*other);
        Changed(changed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn value(length: u64, seconds: u32) -> Value {
        Value::new(CausalLength::new(length).unwrap(), Time::new(seconds))
    }

    #[test]
    fn a_greater_length_wins_then_an_earlier_time_then_a_known_one() {
        let ascending =
            [value(0, 0), value(1, 0), value(1, 9), value(1, 8), value(2, 0), value(3, 9)];
        assert!(ascending.is_sorted());
        for pair in ascending.windows(2) {
            let (mut low, mut high) = (pair[0], pair[1]);
            assert_eq!((low.merge(&pair[1]), low), (Changed(true), pair[1]));
            assert_eq!((high.merge(&pair[0]), high), (Changed(false), pair[1]));
        }
    }

    #[test]
    fn an_unlike_has_no_time() {
        assert_eq!(value(2, 9), value(2, 0));
        assert_eq!(value(2, 9).at(), None);
    }
}
