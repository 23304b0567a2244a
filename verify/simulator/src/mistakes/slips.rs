//! The planted mistakes that make a slip of an operator last, or lose a click through it.

use super::Mistake;
use crate::scenario::Scenario::Slips;

pub(super) const OF_SLIPS: &[Mistake] = &[
    found_in(2, "a list binds before its voters have met"),
    found_in(51, "a voter gives a copy before all have met"),
    found_in(18, "a replaced voter never claims its name again"),
    found_in(44, "a list is forgotten with its link"),
    found_in(0, "a voter that objects gives copies"),
    found_in(48, "two starts with one count are the same"),
    found_in(21, "a voter trusts a disk that its backup has proven old"),
    found_in(53, "a copy skips the entries that are gone"),
];

const CHECKS: &[&str] = &[
    "a copy has all",
    "the cluster works as before",
    "a list with an active voter binds",
    "each majority has",
    "a slot has at most one majority",
];

const fn found_in(seed: u64, name: &'static str) -> Mistake {
    Mistake { name, run: (Slips, seed), found_by: CHECKS }
}
