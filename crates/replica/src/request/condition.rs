//! Conditions of a write with a given time: whether it may add a like, and which times it may replace.
//!
//! The replica checks them when it merges the write, so no other write of this node comes between. Other nodes don't
//! check them. If the node turns out to have missed a click, it checks them a second time. The second check does not undo
//! what the node has already written.

use likewise_state::value::{Time, Value};

/// When a like with a given time is written: see [`Writes::push_if`](crate::request::write::Writes::push_if).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Condition {
    /// Whether the user may like the post now, if they did not before.
    pub adds: bool,
    /// Which times of existing likes change.
    pub replaces: Replaces,
}

/// Which times of existing likes a write may replace. An unknown time is earlier than any other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replaces {
    /// All.
    Any,
    /// None.
    Nothing,
    /// Those that are earlier than the given one.
    Earlier,
    /// Those that are later than the given one.
    Later,
}

const REPLACES: [Replaces; 4] =
    [Replaces::Any, Replaces::Nothing, Replaces::Earlier, Replaces::Later];

impl Condition {
    /// Whether a like with the value `held` may get the time `at`.
    pub(crate) fn allows(self, held: Value, at: Time) -> bool {
        if !held.liked() {
            return self.adds;
        }
        match self.replaces {
            Replaces::Any => true,
            Replaces::Nothing => false,
            Replaces::Earlier => held.at() < Some(at),
            Replaces::Later => held.at() > Some(at),
        }
    }

    /// The condition in three bits.
    pub(crate) const fn to_bits(self) -> u64 {
        (self.replaces as u64) << 1 | self.adds as u64
    }

    /// The condition in the lowest three bits.
    pub(crate) const fn from_bits(bits: u64) -> Self {
        Self { adds: bits & 1 == 1, replaces: REPLACES[(bits >> 1 & 3) as usize] }
    }
}

#[cfg(test)]
mod tests {
    use likewise_state::length::CausalLength;

    use super::*;

    #[test]
    fn a_condition_depends_on_the_like_and_its_time() {
        let value = |length: u64, seconds| {
            Value::new(CausalLength::new(length).unwrap(), Time::new(seconds))
        };
        let at = Time::new(5).unwrap();
        for (replaces, earlier, same, later, unknown) in [
            (Replaces::Any, true, true, true, true),
            (Replaces::Nothing, false, false, false, false),
            (Replaces::Earlier, true, false, false, true),
            (Replaces::Later, false, false, true, false),
        ] {
            for adds in [false, true] {
                let condition = Condition { adds, replaces };
                assert_eq!(Condition::from_bits(condition.to_bits()), condition);
                let found = [value(1, 4), value(1, 5), value(3, 6), value(1, 0)]
                    .map(|held| condition.allows(held, at));
                assert_eq!(found, [earlier, same, later, unknown], "{condition:?}");
                assert_eq!(
                    [value(0, 0), value(2, 0)].map(|held| condition.allows(held, at)),
                    [adds; 2]
                );
            }
        }
    }
}
