//! The causal length of one like: the whole algebra of Likewise.
//!
//! ```text
//! 0 ── like ──> 1 ── unlike ──> 2 ── like ──> 3 ── unlike ──> 4 ...
//! untouched     liked           unliked       liked           unliked
//!
//! merge(a, b) = max(a, b)
//! ```
//!
//! A client that remembers the length it last saw (`seen`) can request a *target* instead of a change:
//! "raise the length to `seen.target(Like)`". Raising a length to the same target twice has the effect of doing it
//! once, so the request can be retried at any node and at any later time. If a like is delivered again after a later
//! unlike, it changes nothing, because the length is already past its target.
//!
//! Source: W. Yu and S. Rostad, "A low-cost set CRDT based on causal lengths", PaPoC 2020.

use std::fmt;

use crate::algebra::lattice::{Changed, Lattice};

/// How often a like has changed: 0 = never touched, odd = liked, even = unliked. It only grows.
///
/// In the HTTP API this is the *version* of a like.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CausalLength(u64);

/// What a user asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Like the post.
    Like,
    /// Remove the like.
    Unlike,
}

impl CausalLength {
    /// The length of a like that was never touched.
    pub const UNTOUCHED: Self = Self(0);

    /// The length after the first like. Nearly all likes have it.
    pub const LIKED_ONCE: Self = Self(1);

    /// The length at which likes and unlikes stop when they count up from 0. It is 2^31 - 1, so that the length fits
    /// into a signed 32-bit integer of any client.
    ///
    /// A like that changes a thousand times a second reaches this length after 24 days, and can't change from then on.
    /// The bounds that let a deletion beat every like are much higher: see [generations](crate::algebra::generation).
    pub const FROZEN: Self = Self(i32::MAX as u64);

    /// The largest length, 2^53 - 1, which a double of any client holds exactly. Only likes of posts and users with a
    /// [floor](crate::algebra::floor) are beyond [`CausalLength::FROZEN`].
    pub const MAX: Self = Self((1 << 53) - 1);

    /// The length `n`, or `None` if `n` is above [`CausalLength::MAX`].
    #[must_use]
    pub const fn new(n: u64) -> Option<Self> {
        if n <= Self::MAX.0 { Some(Self(n)) } else { None }
    }

    /// The length as a number.
    #[must_use]
    pub const fn value(self) -> u64 {
        self.0
    }

    /// Adds a [floor](crate::algebra::floor) to a number of changes. A like that has changed 3 times since the floor
    /// 1,000 has the length 1,003.
    pub(crate) const fn plus_floor(self, floor: Self) -> Self {
        Self(self.0 + floor.0)
    }

    /// Subtracts a [floor](crate::algebra::floor) that is below this length. The result is how often the like has
    /// changed since that floor.
    #[must_use]
    pub const fn without(self, floor: Self) -> Self {
        Self(self.0 - floor.0)
    }

    /// The length 1 if this length is odd (liked), and 2 if it is even (unliked).
    #[must_use]
    pub const fn one_or_two(self) -> Self {
        Self(2 - self.0 % 2)
    }

    /// The length after two more changes, at which the user likes the post exactly if they do now.
    #[must_use]
    pub const fn next_round(self) -> Option<Self> {
        Self::new(self.0 + 2)
    }

    /// Whether the user likes the post.
    #[must_use]
    pub const fn liked(self) -> bool {
        self.0 % 2 == 1
    }

    /// The length at which `action` has taken effect on a like that was last seen at `self`: `self` if it already
    /// has, else the next length. `None` if the like is frozen.
    #[must_use]
    pub fn target(self, action: Action) -> Option<Self> {
        match self {
            _ if self.liked() == (action == Action::Like) => Some(self),
            Self::FROZEN => None,
            Self(n) => Self::new(n + 1),
        }
    }
}

impl Lattice for CausalLength {
    fn merge(&mut self, other: &Self) -> Changed {
        let changed = other > self;
        *self = (*self).max(*other);
        Changed(changed)
    }
}

impl fmt::Display for CausalLength {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::{Action::*, *};

    #[test]
    fn likes_and_unlikes_alternate_and_are_idempotent() {
        let length = |n| CausalLength::new(n).unwrap();
        for (from, action, to) in [
            (0, Like, 1),
            (1, Like, 1),
            (1, Unlike, 2),
            (2, Unlike, 2),
            (2, Like, 3),
            (0, Unlike, 0),
        ] {
            assert_eq!(length(from).target(action), Some(length(to)), "{action:?} of {from}");
        }
    }

    #[test]
    fn a_late_duplicate_of_a_like_does_not_undo_the_unlike() {
        let late_like = CausalLength::UNTOUCHED.target(Like).unwrap();
        let mut length = late_like;
        assert_eq!(length.merge(&late_like.target(Unlike).unwrap()), Changed(true));
        assert_eq!(length.merge(&late_like), Changed(false));
        assert!(!length.liked());
    }

    #[test]
    fn the_largest_length_is_frozen() {
        for frozen in [CausalLength::FROZEN, CausalLength::MAX] {
            assert!(frozen.liked());
            assert_eq!(frozen.target(Like), Some(frozen));
            assert_eq!(frozen.target(Unlike), None);
        }
        assert_eq!(CausalLength::new(1 << 53), None);
    }
}
