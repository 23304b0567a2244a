//! Generations: how one causal length orders the likes, clears, deletions and reopenings of a post and a user.
//!
//! A post or a user starts in generation 0, and each reopening begins the next generation. The length of a like holds three
//! numbers: the generation of the post, the generation of the user, and a *position*, which likes, unlikes and clears raise.
//!
//! | length | meaning |
//! |---|---|
//! | below 2^52 | both generations are 0, and the length is the position |
//! | otherwise | `2^52 + (generation of the post << 46) + (generation of the user << 40) + steps`; the position is `steps << 12` |
//!
//! Later generations have only 40 bits for the position, and so count it in *steps* of 4,096. The positions of one
//! generation have three bounds, in this order:
//!
//! ```text
//! 0              a clear: the clock in microseconds         CLOCK_MAX          LIKE_MAX      END
//! ├─ likes ──────────────┼─ likes ──────────────────────────────┼──── reserve ─────┼──────────┤ a deletion
//! ```
//!
//! The *reserve* is for a post or a user whose floor a wrong clock has pushed to `CLOCK_MAX`. Likes can go on there,
//! one change at a time.
//!
//! Only a deletion reaches the end of a generation, so no like, clear or clock can beat a deletion. The exception is
//! the [last generation](LAST_GENERATION), which a post or a user reaches after 63 reopenings.
//!
//! The floor of a post has 0 as the generation of the user, and the floor of a user has 0 as the generation of the
//! post.

use crate::algebra::length::CausalLength;

/// The number of the last generation.
///
/// No generation follows it, so a deletion at its end could never be undone. In this generation, deletions and
/// reopenings follow the clock instead: see [`Rule::Clock`](crate::algebra::floor::Rule::Clock). So a post or a user
/// can be reopened any number of times, but from here on a clear on another node can beat a deletion.
pub const LAST_GENERATION: u64 = 63;

/// The lengths of later generations start here.
const LATER_GENERATIONS: u64 = 1 << 52;

/// The position of a deletion, and the highest of the three bounds.
pub(crate) const END: u64 = LATER_GENERATIONS - 2;

/// The highest position of a like or a clear. It lies between [`CLOCK_MAX`] and [`END`].
pub(crate) const LIKE_MAX: u64 = LATER_GENERATIONS - (1 << 20);

/// The highest position that a clock or a client can ask for, and the lowest of the three bounds.
///
/// A clock reaches it in the year 2103. Positions above it are reached only one change at a time, so a wrong clock
/// can't use up a generation.
pub(crate) const CLOCK_MAX: u64 = LATER_GENERATIONS - (1 << 48);

const POST_SHIFT: u32 = 46;
const USER_SHIFT: u32 = 40;
/// How many steps a later generation has: all that fit into the 40 bits below the generation of the user.
const STEPS_PER_GENERATION: u64 = 1 << USER_SHIFT;

/// How many positions one step of a later generation stands for: 4,096.
pub(crate) const POSITIONS_PER_STEP: u64 = LATER_GENERATIONS / STEPS_PER_GENERATION;

/// The parts of a causal length.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct LengthParts {
    pub(crate) post_generation: u64,
    pub(crate) user_generation: u64,
    pub(crate) position: u64,
}

impl LengthParts {
    /// The floor at this position. A position beyond [`LIKE_MAX`] gives the end of the generation.
    ///
    /// After a reopening, the floor is rounded up to four steps, because a floor modulo 4 tells whether it is closed. Four steps
    /// are about 16 ms of the clock, so two nodes that clear within that time can make the same floor.
    pub(crate) fn floor(self) -> CausalLength {
        let generations = self.post_generation << POST_SHIFT | self.user_generation << USER_SHIFT;
        let length = match (generations, self.position) {
            (0, ..=LIKE_MAX) => self.position,
            (0, _) => END,
            (_, ..=LIKE_MAX) => {
                LATER_GENERATIONS + generations + self.position.div_ceil(4 * POSITIONS_PER_STEP) * 4
            }
            (_, _) => LATER_GENERATIONS + generations + STEPS_PER_GENERATION - 2,
        };
        CausalLength::new(length).expect("no generation is beyond the last one")
    }

    /// The floor with which the generation of the post began.
    pub(crate) fn start_of_post(self) -> CausalLength {
        Self { post_generation: self.post_generation, ..Self::default() }.floor()
    }

    /// The floor with which the generation of the user began.
    pub(crate) fn start_of_user(self) -> CausalLength {
        Self { user_generation: self.user_generation, ..Self::default() }.floor()
    }
}

impl CausalLength {
    pub(crate) const fn parts(self) -> LengthParts {
        let length = self.value();
        // In the layout for later generations, the first 2^40 lengths from 2^52 on would have both generations 0. No
        // node makes such a length, so it is read like those below 2^52. Its position is then beyond `LIKE_MAX`, and no
        // entry there counts.
        if length < LATER_GENERATIONS + STEPS_PER_GENERATION {
            return LengthParts { post_generation: 0, user_generation: 0, position: length };
        }
        LengthParts {
            post_generation: length >> POST_SHIFT & LAST_GENERATION,
            user_generation: length >> USER_SHIFT & LAST_GENERATION,
            position: length % STEPS_PER_GENERATION * POSITIONS_PER_STEP,
        }
    }

    /// Whether this length is above all likes and clears of generation 0.
    ///
    /// That is true of the deletion that ends generation 0, and of every length in a later generation.
    #[must_use]
    pub const fn is_past_first_generation(self) -> bool {
        self.value() > LIKE_MAX
    }

    /// Whether the post or the user is in a later generation than at `other`. The order of the lengths does not tell: a
    /// later generation of the post hides an earlier generation of the user.
    #[must_use]
    pub const fn has_later_generation_than(self, other: Self) -> bool {
        let (own, other) = (self.parts(), other.parts());
        own.post_generation > other.post_generation || own.user_generation > other.user_generation
    }

    /// Whether a client may raise a like from this length to `target`. A target in another generation would forge a
    /// reopening.
    #[must_use]
    #[inline]
    pub fn allows(self, target: Self) -> bool {
        if target.value() < CLOCK_MAX || target <= self {
            return true;
        }
        // One like or unlike may enter the reserve. A jump may not, or a client could use up the generation with one request.
        let bound = if target.value() - self.value() <= 2 { LIKE_MAX } else { CLOCK_MAX };
        target < LengthParts { position: bound, ..self.parts() }.floor()
    }

    /// Converts a length that was stored in format 1 or 2.
    ///
    /// If the clock of its writer showed the year 2112 or later, its lengths reached the numbers that now mean
    /// generations. Such lengths move into the reserve, and keep only their lower 47 bits. So their order wraps around
    /// every 2^47 microseconds, which is about 4.5 years.
    pub(crate) fn renumbered(self) -> Self {
        if !self.is_past_first_generation() {
            return self;
        }
        let length = CLOCK_MAX + (1 << 46) + self.value() % (1 << 47);
        Self::new(length).expect("it is in the reserve")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plus(length: CausalLength, more: u64) -> CausalLength {
        CausalLength::new(length.value() + more).unwrap()
    }

    #[test]
    fn floors_have_the_documented_numbers() {
        for (post_generation, user_generation, position, length) in [
            (0, 0, 1_004, 1_004),
            (0, 0, END, (1 << 52) - 2),
            (1, 0, 0, (1 << 52) + (1 << 46)),
            (0, 1, 1, (1 << 52) + (1 << 40) + 4),
            (63, 63, END, (1 << 53) - 2),
        ] {
            let floor = LengthParts { post_generation, user_generation, position }.floor();
            assert_eq!(floor.value(), length);
            assert_eq!(floor.parts().floor(), floor);
        }
    }

    #[test]
    fn a_client_stays_in_its_generation_and_enters_the_reserve_only_step_by_step() {
        for (post_generation, user_generation) in [(0, 0), (0, 1), (5, 62)] {
            let at = |position| LengthParts { post_generation, user_generation, position }.floor();
            assert!(at(0).allows(plus(at(0), 1_000)));
            assert!(at(CLOCK_MAX).allows(plus(at(CLOCK_MAX), 1)));
            assert!(!at(CLOCK_MAX).allows(plus(at(CLOCK_MAX), 1_000)));
            assert!(!at(LIKE_MAX).allows(plus(at(LIKE_MAX), 1)));
            assert!(!at(END).allows(plus(at(END), 2)));
        }
    }
}
