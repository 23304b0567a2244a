//! The planted mistakes that an assertion in the shipped code finds, before any check of the simulator does.

use super::Mistake;
use crate::scenario::Scenario::{Copies, OneCopy};

pub(super) const ASSERTED: &[Mistake] = &[
    Mistake {
        name: "an outbox sends beyond its window",
        run: (OneCopy, 2),
        found_by: &["a frame leaves only while the window has room"],
    },
    Mistake {
        name: "a repair stays due after its link has closed",
        run: (OneCopy, 1),
        found_by: &["a repair is due only for a peer with a link"],
    },
    Mistake {
        name: "clients merge writes that wait for copies",
        run: (Copies, 2),
        found_by: &["only the replica merges writes that wait for copies"],
    },
    Mistake {
        name: "a voter is active before its copy is on disk",
        run: (OneCopy, 2),
        found_by: &["a voter is active only when its disk says that its data is complete"],
    },
    Mistake {
        name: "only the newest snapshot keeps its segments",
        run: (OneCopy, 16),
        found_by: &["a segment is removed only if no kept snapshot needs it"],
    },
];
