//! The runs of planted mistakes that need more than a scenario and a seed.

/// The mistakes that their recorded seed finds only with these arguments of the simulator.
///
/// A change of the protocol shifts the timing of all runs, and a rare mistake may then need thousands of new seeds. But the
/// options and faults of its old seed still suit it. So a few dozen runs of that seed, each with other parts left out, usually
/// find the mistake again.
pub const VARIANTS: &[(&str, &str)] = &[
    (
        "a scan goes on in another process",
        "--only 0,1,2,3,4,5,6,8,9,10,11,12,13,14,15,16,17,19 --without bounds,padding",
    ),
    ("replication follows the map only", "--without tail,loss,merged,padding,all-but-two-users"),
    ("a node that is cut off calls itself current", "--without duplicates"),
    ("the floors of a user differ between shards", "--without tail,duplicates,snapshots"),
    ("a confirmation is given before the sync", "--without merged,all-but-two-users"),
    (
        "a node answers for a slot that it has stopped serving",
        "--only 0,2,3,4,5,6,7,8,9,10,12,13,14,15,16,17,18,19 --without clients-of-votes",
    ),
    (
        "the length of a like is not written back",
        "--only 0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,16,17,18,19 --without all-but-one-client,batches,all-but-one-post",
    ),
    ("a deletion is a floor at the clock", "--without duplicates,clients-of-votes"),
    ("the feed sends the values in the journal", "--without link-spare,merged,posts-at-once"),
    ("a node that has missed a reopening drops an unlike", "--without loss,clients-of-votes"),
    (
        "a node that does not sync counts as a copy",
        "--without snapshots,all-but-one-client,machines-without-a-vote",
    ),
    ("the first page of a replay has items", "--without duplicates,drift"),
    (
        "a confirmation counts although something came since",
        "--only 2,3,4,5,7,8,9,10,12,13,14,15,16,17,18,19 --without posts-at-once,padding,votes,tail,duplicates",
    ),
    (
        "the floor of a user stays in one shard",
        "--only 0,1,2,3,4,5,6,7,8,9,10,12,13,14,15,17,18,19 --without all-but-one-client,bounds",
    ),
    (
        "a node stops serving before its outbox has arrived",
        "--without snapshots,tail,loss,last-move,padding",
    ),
    (
        "replies of replaced voters count",
        "--without batches,duplicates,clients-of-votes,all-but-two-users,merged",
    ),
    (
        "a write without copies is acknowledged at its deadline",
        "--only 0,1,2,3,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19 --without snapshots,loss",
    ),
    ("an entry does not prove its generations", "--without loss,padding"),
    (
        "readers join a round that has started",
        "--without all-but-two-users,padding,all-but-one-client,link-spare",
    ),
    ("the feed skips a void unlike", "--without drift,all-but-one-post,bounds,all-but-one-client"),
    ("a displaced choice is not journaled", "--without all-but-ten-requests"),
    ("a removal takes likes of any version", "--without all-but-ten-requests,votes,troubles"),
    ("a read returns the merged state", "--without all-but-ten-requests"),
    ("the own disk counts before its sync", "--without duplicates"),
    ("a learner counts before it has met a majority", "--without all-but-ten-requests"),
    (
        "voters compare a post without its floors",
        "--without weak-disks,padding,link-spare,clients-of-votes",
    ),
    (
        "the choice that arrives first wins",
        "--without all-but-two-users,drift,clears,clients-of-votes",
    ),
    ("voters compare a choice without its group", "--without troubles,duplicates,drift,merged"),
    (
        "a write by majority needs no copies",
        "--only 0,2,3,4,5,6,8,9,10,11,12,13,14,15,16,17,18,19 --without clears,all-but-one-client",
    ),
    (
        "a snapshot does not sync the journal",
        "--without last-move,tail,machines-without-a-vote,loss",
    ),
    ("a second transfer has no start flag", "--without last-move,batches,bounds,posts-at-once"),
    (
        "a reader is accepted if its position exists",
        "--without all-but-one-post,last-move,all-but-two-users,batches,duplicates,merged",
    ),
    (
        "a member that is back has still left",
        "--without duplicates,all-but-one-post,bounds,snapshots,link-spare",
    ),
    ("a wiped voter is active at once", "--without posts-at-once,clears,duplicates,loss,bounds"),
    ("runs are counted", "--without drift"),
    ("a floor is forgotten by a snapshot", "--without duplicates"),
    (
        "retained segments don't count as files",
        "--only 0,1,2,4,5,6,8,9,10,11,12,13,14,15,16,17,18,19 --without duplicates,all-but-one-post,posts-at-once,clients-of-votes,clears",
    ),
    ("a list is not the agreed one", "--without link-spare,clients-of-votes,drift"),
    ("a write that changes nothing needs no copies", "--without clears,drift"),
];
