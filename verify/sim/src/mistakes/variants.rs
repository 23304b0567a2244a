//! The runs of planted mistakes that need more than a scenario and a seed.

/// The mistakes that their recorded seed finds only with these arguments of the simulator.
///
/// A change of the protocol shifts the timing of all runs, and a rare mistake may then need thousands of new seeds. But the
/// options and faults of its old seed still suit it. So a few dozen runs of that seed, each with other parts left out, usually
/// find the mistake again.
pub const VARIANTS: &[(&str, &str)] = &[
    (
        "voters compare a choice without its group",
        "--without tail,padding,all-but-one-client,all-but-two-users",
    ),
    (
        "voters confirm a displaced choice without its winner",
        "--without drift,snapshots,batches,merged,all-but-one-client,all-but-one-post",
    ),
    ("the feed skips a void unlike", "--without tail"),
    ("runs are counted", "--only 1,2,3,4,5,6,7,8,9,10,11,12,13,14"),
    (
        "a scan goes on in another process",
        "--only 0,3,4,6,7,8,9,10,11,12 --without snapshots,merged",
    ),
    ("the first page of a replay has items", "--without snapshots,batches,all-but-two-users"),
    ("replies of replaced voters count", "--without tail"),
    ("the floor of a user stays in one shard", "--without loss"),
    ("a slot is served after its first chunk", "--without tail"),
    (
        "a confirmation outlives its link",
        "--without loss,drift,bounds,weak-disks,all-but-two-users",
    ),
    ("replication follows the map only", "--without tail,loss,merged,padding,all-but-two-users"),
    (
        "the floor of a like is the highest floor",
        "--without duplicates,link-spare,snapshots,all-but-one-post",
    ),
    ("a node stops serving before its outbox has arrived", "--without all-but-one-post"),
    ("a node that is cut off calls itself current", "--without duplicates"),
];
