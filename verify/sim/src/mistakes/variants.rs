//! The runs of planted mistakes that need more than a scenario and a seed.

/// The mistakes that their recorded seed finds only with these arguments of the simulator.
///
/// A change of the protocol shifts the timing of all runs, and a rare mistake may then need thousands of new seeds. But the
/// options and faults of its old seed still suit it. So a few dozen runs of that seed, each with other parts left out, usually
/// find the mistake again.
pub const VARIANTS: &[(&str, &str)] = &[
    ("the feed skips a void unlike", "--without tail"),
    ("runs are counted", "--only 1,2,3,4,5,6,7,8,9,10,11,12,13,14"),
    (
        "a scan goes on in another process",
        "--only 0,3,4,6,7,8,9,10,11,12 --without snapshots,merged",
    ),
    ("the first page of a replay has items", "--without snapshots,batches,all-but-two-users"),
    ("the floor of a user stays in one shard", "--without loss"),
    (
        "a confirmation outlives its link",
        "--without loss,drift,bounds,weak-disks,all-but-two-users",
    ),
    ("replication follows the map only", "--without tail,loss,merged,padding,all-but-two-users"),
    ("a node that is cut off calls itself current", "--without duplicates"),
    ("the floors of a user differ between shards", "--without tail,duplicates,snapshots"),
    ("a confirmation is given before the sync", "--without snapshots"),
    (
        "a confirmation counts although something came since",
        "--without tail,duplicates,weak-disks,all-but-one-client",
    ),
    (
        "a node answers for a slot that it has stopped serving",
        "--without duplicates,bounds,link-spare,batches,padding,all-but-two-users",
    ),
    ("a slot is served after its first chunk", "--without loss,weak-disks"),
    ("the length of a like is not written back", "--without loss,duplicates,link-spare,snapshots"),
    ("a wiped voter is active at once", "--without tail,batches"),
    ("replies of replaced voters count", "--without duplicates"),
];
