//! The planted mistakes in what a node puts off under load.

use super::{CLICK, Mistake};
use crate::scenario::Scenario::{Load, Voters};

pub(super) const OF_LOAD: &[Mistake] = &[
    Mistake {
        name: "a batch that waits for a later sync counts as durable",
        run: (Load, 0),
        found_by: &[CLICK, "an acknowledged write"],
    },
    Mistake {
        name: "a calm node counts as under load",
        run: (Voters, 4),
        found_by: &["a calm node puts off no sync", "a change leaves for each peer within a tick"],
    },
    Mistake {
        name: "the write set of a peer waits for a later sync",
        run: (Load, 0),
        found_by: &["the write set of a peer is synced at once"],
    },
    Mistake {
        name: "each waiter puts the sync off anew",
        run: (Load, 0),
        found_by: &["a sync is put off only for a moment"],
    },
    Mistake {
        name: "a further node gets the longest tick under load",
        run: (Load, 8),
        found_by: &["a change leaves for each peer within a tick"],
    },
    Mistake {
        name: "a click with its copies waits for a later sync",
        run: (Load, 0),
        found_by: &["no click waits only for a sync that is put off"],
    },
];
