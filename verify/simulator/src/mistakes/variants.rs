//! The runs of planted mistakes that need more than a scenario and a seed.

/// The mistakes that their recorded seed finds only with these arguments of the simulator.
///
/// A change of the protocol shifts the timing of all runs, and a rare mistake may then need thousands of new seeds. But the
/// options and faults of its old seed still suit it. So a few dozen runs of that seed, each with other parts left out, usually
/// find the mistake again.
pub const VARIANTS: &[(&str, &str)] = &[
    (
        "a scan goes on in another process",
        "--only 0,1,2,3,4,5,6,8,9,10,11,12,13,14,15,16,17,19 --without all-but-one-post,bounds,padding",
    ),
    ("replication follows the map only", "--without tail,loss,merged,padding,all-but-two-users"),
    ("a node that is cut off calls itself current", "--without duplicates"),
    ("the floors of a user differ between shards", "--without tail,duplicates,snapshots"),
    (
        "a node answers for a slot that it has stopped serving",
        "--only 0,2,3,4,5,6,7,8,9,10,12,13,14,15,16,17,18,19 --without clients-of-votes",
    ),
    (
        "the length of a like is not written back",
        "--only 0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,16,17,18,19 --without all-but-one-post,batches,drift",
    ),
    ("the feed sends the values in the journal", "--without link-spare,merged,posts-at-once"),
    ("a node that has missed a reopening drops an unlike", "--without loss,clients-of-votes"),
    ("the first page of a replay has items", "--without all-but-one-post,duplicates"),
    (
        "a confirmation counts although something came since",
        "--only 2,3,4,5,7,8,9,10,12,13,14,15,16,17,18,19 --without link-spare,padding,posts-at-once,snapshots,tail,votes",
    ),
    ("the floor of a user stays in one shard", "--without all-but-one-client,batches,link-spare"),
    (
        "a node stops serving before its outbox has arrived",
        "--without all-but-ten-requests,last-move,loss,padding,snapshots,tail,weak-disks",
    ),
    ("replies of replaced voters count", "--without clients-of-votes,duplicates,loss,merged"),
    ("an entry does not prove its generations", "--without loss,padding"),
    (
        "readers join a round that has started",
        "--without all-but-two-users,bounds,link-spare,padding,weak-disks",
    ),
    ("the feed skips a void unlike", "--without drift,all-but-one-post,bounds,all-but-one-client"),
    ("a displaced choice is not journaled", "--without all-but-ten-requests"),
    ("a removal takes likes of any version", "--without all-but-ten-requests,votes,troubles"),
    ("a read returns the merged state", "--without all-but-ten-requests"),
    ("the own disk counts before its sync", "--without duplicates"),
    (
        "a learner counts before it has met a majority",
        "--only 0,2,3,4,5,6,8,9,10,11,12,14,15,16,17,18,19 --without padding,votes",
    ),
    (
        "voters compare a post without its floors",
        "--without weak-disks,padding,link-spare,clients-of-votes",
    ),
    (
        "a write by majority needs no copies",
        "--only 0,2,3,4,5,6,8,9,10,11,12,13,14,15,16,17,18,19 --without clears,all-but-one-client",
    ),
    (
        "a snapshot does not sync the journal",
        "--without last-move,tail,machines-without-a-vote,loss",
    ),
    (
        "a reader is accepted if its position exists",
        "--without all-but-one-post,last-move,all-but-two-users,batches,duplicates,merged",
    ),
    ("a wiped voter is active at once", "--only 1,2"),
    ("runs are counted", "--without drift,machines-without-a-vote,padding,troubles"),
    ("a floor is forgotten by a snapshot", "--without duplicates"),
    (
        "retained segments don't count as files",
        "--only 0,1,2,4,5,6,8,9,10,11,12,13,14,15,16,17,18,19 --without duplicates,all-but-one-post,posts-at-once,clients-of-votes,clears",
    ),
    ("a list is not the agreed one", "--without link-spare,clients-of-votes,drift"),
    ("a write that changes nothing needs no copies", "--without clears,drift"),
    (
        "a confirmation counts under another map",
        "--only 0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,16,17,18 --without merged,tail,weak-disks",
    ),
    (
        "a new node is ready before its copy is on disk",
        "--without all-but-one-post,all-but-ten-requests,merged",
    ),
    ("an untouched like is confirmed alone", "--without all-but-one-client"),
    ("a slot is served after its first chunk", "--without snapshots"),
];
