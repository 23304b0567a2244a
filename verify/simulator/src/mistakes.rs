//! How the simulator finds each planted mistake.

use crate::scenario::Scenario::{self, Copies, Health, Joins, OneCopy, OneCopyMoving};

mod asserted;
mod clicks;
mod joins;
mod load;
mod marks;
mod variants;
mod voters;
mod slips;

pub use variants::VARIANTS;

/// A planted mistake: see [`likewise_mistakes`].
pub struct Mistake {
    /// The name at its `mistake!` points in the sources.
    pub name: &'static str,
    /// The scenario and the seed that found it last.
    pub run: (Scenario, u64),
    /// The possible checks that find it, by the start of their names, or the whole message of an assertion.
    pub found_by: &'static [&'static str],
}

const POST: &str = "a post is linearizable";

const LIKE: &str = "a like is linearizable";

const DELETED: &str = "a deleted post has no likes";

const ERASED: &str = "an erased user has no likes";

const AGREE: &str = "counts and lists agree";

const REMOVED: &str = "removed likes stay removed";

const STAYS: &str = "only a reopening ends a deletion";

const ONE_CHOICE: &str = "a user has at most one choice";

const DROPPED: &str = "what is dropped is on the disks";

const GOES_BACK: &str = "no count goes back while links live";

const CLICK: &str = "an acknowledged click";

const JOINED: &str = "a new node is ready only";

const EACH_LIKE: &str = "a new node that is ready has each like";

const CONSUMER: &[&str] = &["a consumer ", "a sweep keeps", "all nodes converge"];

const JOURNALED: &[&str] = &[
    "what survives a restart",
    "a page has nothing",
    "a consumer ",
    "an acknowledged write",
    "an acknowledged frame",
];

/// All planted mistakes.
pub fn all() -> impl Iterator<Item = &'static Mistake> {
    CHECKED
        .iter()
        .chain(clicks::OF_CLICKS)
        .chain(marks::OF_MARKS)
        .chain(joins::OF_JOINS)
        .chain(voters::OF_VOTERS)
        .chain(slips::OF_SLIPS)
        .chain(load::OF_LOAD)
        .chain(asserted::ASSERTED)
}

/// The mistakes that a check of the simulator finds.
const CHECKED: &[Mistake] = &[
    // Replication, membership, storage and state.
    Mistake {
        name: "chunks are not merged",
        run: (OneCopy, 259),
        found_by: &["all nodes converge"],
    },
    Mistake {
        name: "acknowledged before the sync",
        run: (OneCopy, 2),
        found_by: &["an acknowledged write", "an acknowledged frame"],
    },
    Mistake {
        name: "writes are acknowledged before the sync",
        run: (OneCopy, 2),
        found_by: &["an acknowledged write"],
    },
    Mistake {
        name: "frames are acknowledged before the sync",
        run: (OneCopy, 2),
        found_by: &["an acknowledged frame"],
    },
    Mistake {
        name: "no repair after an overflow",
        run: (OneCopy, 16),
        found_by: &["all nodes converge"],
    },
    Mistake {
        name: "no deadline for a changed outbox",
        run: (OneCopy, 3),
        found_by: &["a change leaves for each peer within a tick", "all nodes converge"],
    },
    Mistake {
        name: "only roots are compared",
        run: (OneCopy, 2),
        found_by: &["all nodes converge"],
    },
    Mistake {
        name: "suspicion is not refuted",
        run: (OneCopy, 7),
        found_by: &["a live suspect", "all nodes converge"],
    },
    Mistake {
        name: "a refuted suspicion still marks a member down",
        run: (OneCopy, 109),
        found_by: &["a live suspect"],
    },
    Mistake {
        name: "a member that was marked down does not rejoin",
        run: (OneCopy, 8),
        // Two such nodes may also mark each other down repeatedly.
        found_by: &["all nodes converge", "a run ends"],
    },
    Mistake {
        name: "seen is ignored",
        run: (OneCopy, 1),
        found_by: &["the state of a node", "an answer"],
    },
    Mistake {
        name: "the later write wins",
        run: (OneCopy, 1),
        found_by: &["the state of a node", "nothing panics"],
    },
    Mistake {
        name: "the later of two times wins",
        run: (OneCopy, 2),
        found_by: &["the state of a node"],
    },
    Mistake {
        name: "a snapshot is not synced",
        run: (OneCopy, 16),
        found_by: &["a journal can be recovered", "durable entries"],
    },
    Mistake {
        name: "a second transfer has no start flag",
        run: (OneCopy, 9),
        found_by: &["the state of a node", "no node rejects", "all nodes converge"],
    },
    Mistake {
        name: "each chunk starts with an empty user table",
        run: (OneCopy, 259),
        found_by: &[
            "the state of a node",
            "no node rejects",
            "a journal can be recovered",
            "durable entries",
        ],
    },
    Mistake {
        name: "no repair after a stall",
        run: (OneCopy, 18),
        found_by: &["all nodes converge"],
    },
    Mistake {
        name: "contexts are sent to peers that don't accept them",
        run: (OneCopy, 1),
        found_by: &["only peers that accept"],
    },
    // Clients that merge their own writes.
    Mistake {
        name: "changes of clients are taken after the batch was closed",
        run: (OneCopy, 12),
        found_by: &["an acknowledged write"],
    },
    Mistake {
        name: "a merged write waits for the batch before that of its changes",
        run: (OneCopy, 12),
        found_by: &["an acknowledged write"],
    },
    // Deletions of posts and users.
    Mistake {
        name: "a deletion is a floor at the clock",
        run: (OneCopy, 177),
        found_by: &[DELETED, ERASED, STAYS, REMOVED],
    },
    Mistake {
        name: "an entry does not prove its generations",
        run: (OneCopy, 39),
        found_by: &[DELETED, ERASED],
    },
    Mistake {
        name: "the floor of a like is the highest floor",
        run: (OneCopy, 49),
        found_by: &[DELETED, ERASED, REMOVED],
    },
    Mistake {
        name: "an entry under a floor is merged",
        run: (OneCopy, 9),
        found_by: &[DELETED, ERASED, AGREE, REMOVED, "nothing panics"],
    },
    Mistake {
        name: "a floor is forgotten by a snapshot",
        run: (OneCopy, 39),
        found_by: &[STAYS, REMOVED, "all nodes converge"],
    },
    Mistake {
        name: "a deletion that has not heard of another one does nothing",
        run: (OneCopy, 49),
        found_by: &[STAYS, "all nodes converge", DELETED, ERASED, AGREE, REMOVED],
    },
    Mistake {
        name: "an entry under the floor of a user is merged",
        run: (OneCopy, 39),
        found_by: &[
            DELETED,
            ERASED,
            AGREE,
            REMOVED,
            "nothing panics",
            "no like after a deletion is lost",
        ],
    },
    Mistake {
        name: "the floor of a user leaves earlier likes",
        run: (OneCopy, 39),
        found_by: &[DELETED, ERASED, AGREE, REMOVED],
    },
    Mistake {
        name: "a chunk brings an erased user back",
        run: (OneCopy, 197),
        found_by: &[DELETED, ERASED, AGREE, REMOVED],
    },
    Mistake {
        name: "voters compare a post without its floors",
        run: (OneCopy, 668),
        found_by: &["a post is linearizable", "voters answer in the recovery phase"],
    },
    // Exclusive kinds.
    Mistake { name: "a displaced choice stays", run: (OneCopy, 33), found_by: &[ONE_CHOICE] },
    Mistake {
        name: "the unlike of a group leaves the choice",
        run: (OneCopy, 26),
        found_by: &["the unlike of a group leaves no choice"],
    },
    Mistake {
        name: "the choice that arrives first wins",
        run: (OneCopy, 37),
        found_by: &["all nodes converge", "a switch leaves a choice"],
    },
    Mistake {
        name: "a new choice lacks the floor of its group",
        run: (OneCopy, 93),
        found_by: &["versions only grow", "all nodes converge", REMOVED, "nothing panics"],
    },
    Mistake {
        name: "voters compare a choice without its group",
        run: (OneCopy, 780),
        found_by: &["a choice is linearizable", "a switch leaves a choice"],
    },
    Mistake {
        name: "voters confirm a displaced choice without its winner",
        run: (OneCopy, 177),
        found_by: &["a switch leaves a choice"],
    },
    Mistake {
        name: "a recovery counts snapshots from 0",
        run: (OneCopy, 6846),
        found_by: &["an erased id leaves"],
    },
    // The change feed.
    Mistake { name: "there is no sweep", run: (OneCopy, 26), found_by: CONSUMER },
    Mistake { name: "the sweep comes early", run: (OneCopy, 6), found_by: &["a sweep keeps"] },
    Mistake {
        name: "the floor of a user leaves no removals",
        run: (OneCopy, 77),
        found_by: CONSUMER,
    },
    Mistake {
        name: "the floor of a post leaves no removals",
        run: (OneCopy, 77),
        found_by: CONSUMER,
    },
    Mistake {
        name: "the floor of a post is taken to be above all that it removes",
        run: (OneCopy, 377),
        found_by: CONSUMER,
    },
    Mistake { name: "the feed skips a void unlike", run: (OneCopy, 86), found_by: CONSUMER },
    Mistake { name: "a displaced choice is not journaled", run: (OneCopy, 37), found_by: CONSUMER },
    Mistake {
        name: "a removal takes likes of any version",
        run: (OneCopy, 26),
        found_by: CONSUMER,
    },
    Mistake {
        name: "the feed sends the values in the journal",
        run: (OneCopy, 77),
        found_by: &["no removed like leaves"],
    },
    Mistake { name: "runs are counted", run: (OneCopy, 217), found_by: CONSUMER },
    Mistake {
        name: "a reader is accepted if its position exists",
        run: (OneCopy, 104_717),
        found_by: CONSUMER,
    },
    Mistake {
        name: "a barrier does not wait for the batch",
        run: (OneCopy, 77),
        found_by: JOURNALED,
    },
    Mistake {
        name: "a snapshot does not sync the journal",
        run: (OneCopy, 12_277),
        found_by: JOURNALED,
    },
    Mistake { name: "a bulk transfer is not journaled", run: (OneCopy, 37), found_by: JOURNALED },
    Mistake { name: "expired records are skipped", run: (OneCopy, 26), found_by: CONSUMER },
    Mistake { name: "a scan goes on in another process", run: (OneCopy, 2766), found_by: CONSUMER },
    Mistake {
        name: "the first page of a replay has items",
        run: (OneCopy, 2937),
        found_by: CONSUMER,
    },
    Mistake {
        name: "retained segments don't count as files",
        run: (OneCopy, 97),
        found_by: &["an erased id leaves"],
    },
    // Voters and coordinators.
    Mistake { name: "a read returns the merged state", run: (OneCopy, 36), found_by: &[POST] },
    Mistake {
        name: "requests about one user read only one like",
        run: (OneCopy, 1),
        found_by: &[POST],
    },
    Mistake {
        name: "a majority of reachable voters is enough",
        run: (OneCopy, 4),
        found_by: &[POST, LIKE],
    },
    Mistake {
        name: "a wiped voter is active at once",
        run: (OneCopy, 318),
        // The first node of a voter has no data to lose, so this affects only replacements.
        found_by: &[POST, LIKE],
    },
    Mistake { name: "voters reply before the sync", run: (OneCopy, 230), found_by: &[POST, LIKE] },
    Mistake {
        name: "readers join a round that has started",
        run: (OneCopy, 16_943),
        found_by: &[POST],
    },
    Mistake {
        name: "a write without a target starts with a guess",
        run: (OneCopy, 4),
        found_by: &[POST, LIKE],
    },
    Mistake { name: "a list is not the agreed one", run: (OneCopy, 14_950), found_by: &[POST] },
    Mistake {
        name: "the length of a like is not written back",
        run: (OneCopy, 531),
        found_by: &[LIKE],
    },
    Mistake {
        name: "a quorum write needs no write set",
        run: (OneCopy, 5),
        found_by: &[POST, LIKE],
    },
    // Shards.
    Mistake {
        name: "a write without a version is sent again",
        run: (OneCopy, 10),
        found_by: &["no write is done twice"],
    },
    Mistake {
        name: "a node catches up with another shard",
        run: (OneCopy, 26),
        found_by: &["a node catches up with its shard"],
    },
    Mistake {
        name: "a node asks another one each time",
        run: (OneCopy, 10),
        found_by: &[GOES_BACK],
    },
    Mistake {
        name: "the floor of a user stays in one shard",
        run: (OneCopy, 206),
        found_by: &["no like after a deletion is lost", STAYS, REMOVED],
    },
    Mistake {
        name: "the floors of a user differ between shards",
        run: (OneCopy, 1311),
        found_by: &["no like after a deletion is lost"],
    },
    Mistake {
        name: "outcomes come back in another order",
        run: (OneCopy, 16),
        found_by: &["an answer has the requested length", "an acknowledged write is durable"],
    },
    // Moving slots.
    Mistake { name: "one confirmation is enough", run: (OneCopyMoving, 13), found_by: &[DROPPED] },
    Mistake {
        name: "a confirmation is given before the sync",
        run: (OneCopyMoving, 19),
        found_by: &[DROPPED],
    },
    Mistake {
        name: "the map is told before it is durable",
        run: (OneCopyMoving, 1),
        found_by: &["a map is durable"],
    },
    Mistake {
        name: "the file still names a dropped slot",
        run: (OneCopyMoving, 1),
        found_by: &[DROPPED],
    },
    Mistake {
        name: "a slot is served after its first chunk",
        run: (OneCopyMoving, 176),
        found_by: &["a node serves a slot only when", DROPPED],
    },
    Mistake {
        name: "a confirmation counts under another map",
        run: (OneCopyMoving, 13),
        found_by: &[DROPPED],
    },
    Mistake {
        name: "a confirmation counts although something came since",
        run: (OneCopyMoving, 19),
        found_by: &[DROPPED],
    },
    Mistake {
        name: "a confirmation outlives its link",
        run: (OneCopyMoving, 7209),
        found_by: &[DROPPED],
    },
    Mistake {
        name: "a node answers for a slot that it has stopped serving",
        run: (OneCopyMoving, 84),
        found_by: &[GOES_BACK],
    },
    Mistake {
        name: "a node stops serving before its outbox has arrived",
        run: (OneCopyMoving, 118),
        found_by: &[GOES_BACK],
    },
    Mistake {
        name: "replication follows the map only",
        run: (OneCopyMoving, 4),
        found_by: &["a like reaches all"],
    },
    Mistake {
        name: "the assignment looks at who is alive",
        run: (OneCopyMoving, 2),
        found_by: &["only an operator moves"],
    },
    Mistake {
        name: "the feed has slots that the node does not answer for",
        run: (OneCopyMoving, 137),
        found_by: CONSUMER,
    },
    Mistake {
        name: "a node that has missed a reopening drops an unlike",
        run: (OneCopy, 879),
        found_by: &[CLICK],
    },
    // Copies and zones.
    Mistake { name: "one disk is enough", run: (Copies, 0), found_by: &[CLICK] },
    Mistake {
        name: "a write that changes nothing needs no copies",
        run: (Copies, 6),
        found_by: &[CLICK],
    },
    Mistake { name: "a write set lacks the floors", run: (Copies, 4), found_by: &[CLICK] },
    Mistake { name: "a write set counts when it is sent", run: (Copies, 25), found_by: &[CLICK] },
    Mistake {
        name: "a write set counts one piece too early",
        run: (Copies, 25),
        found_by: &[CLICK],
    },
    Mistake {
        name: "the own disk counts before its sync",
        run: (Copies, 4),
        found_by: &[CLICK, "an acknowledged write"],
    },
    Mistake {
        name: "a write without copies is acknowledged at its deadline",
        run: (Copies, 19),
        found_by: &[CLICK],
    },
    Mistake {
        name: "a node that does not sync counts as a copy",
        run: (Copies, 33),
        found_by: &[CLICK],
    },
    Mistake {
        name: "two nodes of one zone count as two copies",
        run: (Copies, 25),
        found_by: &[CLICK, "what is dropped is in"],
    },
    Mistake {
        name: "a move does not count zones",
        run: (Copies, 59),
        found_by: &["what is dropped is in"],
    },
    Mistake {
        name: "a stalled node looks only at its own shard",
        run: (Copies, 47),
        found_by: &["a 200 from a ready node"],
    },
    // Health.
    Mistake {
        name: "a disk that hangs is not noticed",
        run: (Health, 14),
        found_by: &["a node whose disk hangs", "a 200 from a ready node"],
    },
    Mistake {
        name: "a new node is ready with the likes of one peer",
        run: (Joins, 1),
        found_by: &[EACH_LIKE, JOINED, "replacing a ready node"],
    },
    Mistake {
        name: "a node that is cut off calls itself current",
        run: (Health, 31),
        found_by: &["a node that has lost touch"],
    },
    Mistake {
        name: "a new node is ready before its copy is on disk",
        run: (Health, 52_127),
        found_by: &[EACH_LIKE, JOINED],
    },
    Mistake {
        name: "a node that returns takes writes at once",
        run: (Health, 75),
        found_by: &["a starting node with copies"],
    },
    Mistake {
        name: "a member that is down is not dialled",
        run: (Health, 28),
        found_by: &["a linked majority"],
    },
];
