//! The planted mistakes that make a node misjudge its health.

use super::Mistake;
use crate::scenario::Scenario::Marks;

const UNMARKED: &[&str] = &["a node that lacks a like marks", "a node that has lost touch"];

pub(super) const OF_MARKS: &[Mistake] = &[
    unmarked_in(53, "a member that is back has still left"),
    unmarked_in(258, "a shard shrinks by silence"),
    unmarked_in(247, "new nodes make a majority"),
    unmarked_in(248, "a stalled peer bridges a split"),
    unmarked_in(297, "a heartbeat proves that likes arrive"),
    unmarked_in(298, "only the own shard counts in a move"),
    unmarked_in(298, "a forwarded answer loses its mark"),
    unmarked_in(2386, "the last linked node speaks for its shard"),
    unmarked_in(77_007_127, "a learner counts before it has met a majority"),
    Mistake {
        name: "a node counts before it was ready",
        run: (Marks, 240),
        found_by: &["a cluster without faults has no mark"],
    },
];

const fn unmarked_in(seed: u64, name: &'static str) -> Mistake {
    Mistake { name, run: (Marks, seed), found_by: UNMARKED }
}
