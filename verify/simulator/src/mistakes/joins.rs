//! The planted mistakes that the scenes about joins find.

use super::{EACH_LIKE, Mistake};
use crate::scenario::Scenario::Joins;

pub(super) const OF_JOINS: &[Mistake] = &[
    Mistake { name: "a new node skips a full peer", run: (Joins, 16), found_by: &[EACH_LIKE] },
    Mistake { name: "new nodes count each other", run: (Joins, 1), found_by: &[EACH_LIKE] },
    Mistake {
        name: "a new node skips the slots that its peer does not serve",
        run: (Joins, 2),
        found_by: &[EACH_LIKE],
    },
    Mistake {
        name: "a node that can't be linked counts for this shard",
        run: (Joins, 3),
        found_by: &["a cluster without faults has no mark"],
    },
];
