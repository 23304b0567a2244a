//! The runs of planted mistakes that need more than a scenario and a seed.

/// The mistakes that their recorded seed finds only with these arguments of the simulator.
///
/// A change of the protocol shifts the timing of all runs, and a rare mistake may then need thousands of new seeds. But the
/// options and faults of its old seed still suit it. So a few dozen runs of that seed, each with other parts left out, usually
/// find the mistake again.
pub const VARIANTS: &[(&str, &str)] = &[
    ("the feed skips a void unlike", "--without loss,local-writes,posts-at-once,clients-of-votes"),
    ("runs are counted", "--only 1,2,3,4,5,6,7,8,9,10,11,12,13,14"),
    (
        "a scan goes on in another process",
        "--only 0,1,2,6,7,8,10,11,12 --without votes,clients-of-votes",
    ),
    ("the first page of a replay has items", "--without tail,weak-disks"),
    (
        "the floor of a user stays in one shard",
        "--without bounds,batches,weak-disks,all-but-one-client",
    ),
    ("replication follows the map only", "--without tail,loss,merged,padding,all-but-two-users"),
    ("a node that is cut off calls itself current", "--without duplicates"),
    ("the floors of a user differ between shards", "--without tail,duplicates,snapshots"),
    ("a confirmation is given before the sync", "--without snapshots"),
    ("a node answers for a slot that it has stopped serving", "--without snapshots"),
    ("the length of a like is not written back", "--without duplicates,all-but-two-users"),
    (
        "replies of replaced voters count",
        "--only 0,1,3,4,5 --without tail,all-but-one-client,all-but-ten-requests,all-but-one-post,all-but-two-users",
    ),
    (
        "a node stops serving before its outbox has arrived",
        "--without tail,all-but-one-client,all-but-two-users",
    ),
    ("a deletion is a floor at the clock", "--without duplicates,clients-of-votes"),
    (
        "a node that does not sync counts as a copy",
        "--without link-spare,all-but-one-post,quorum-posts",
    ),
    ("the feed sends the values in the journal", "--without link-spare,merged,posts-at-once"),
];
