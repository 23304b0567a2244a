//! The planted mistakes that let a cluster with voters lose a click.

use super::Mistake;
use crate::scenario::Scenario::Voters;

pub(super) const OF_VOTERS: &[Mistake] = &[
    // Whose confirmation counts.
    found_in(4, "a write needs no voters"),
    found_in(14, "a voter with another list confirms"),
    found_in(16, "a voter confirms before it is active"),
    found_in(1, "a vote counts for earlier write sets"),
    found_in(16, "a writer counts itself before it is active"),
    found_in(1058, "a replaced voter confirms"),
    // Which lists a node refuses.
    found_in(37, "a list may drop a majority"),
    found_in(39, "only the list of the last activity binds"),
    found_in(39, "only the last list binds"),
    found_in(68, "no list binds a new voter"),
    found_in(25, "an empty voter ignores the lists of its peers"),
    found_in(4, "a copy sends no missing entries"),
    // How the votes for a slot move.
    found_in(15, "a move does not count voters"),
    found_in(1, "a voter confirms what it has handed over"),
    found_in(1, "a handover precedes its save"),
    found_in(18, "one handover is enough"),
    found_in(97, "the handovers of one shard are enough"),
    found_in(1, "a voter hands over before it is active"),
    found_in(91, "a handover counts under another map"),
    found_in(61, "an undone move confirms at once"),
    found_in(581, "a copy leaves out the erasures since its request"),
];

const CHECKS: &[&str] = &[
    "each majority has",
    "a slot has at most one majority",
    "a new list drops no majority",
    "the last click stands",
    "a majority has met",
    "a new node that is ready",
    "a copy has all",
    "a handover is",
    "what is dropped",
];

const fn found_in(seed: u64, name: &'static str) -> Mistake {
    Mistake { name, run: (Voters, seed), found_by: CHECKS }
}
