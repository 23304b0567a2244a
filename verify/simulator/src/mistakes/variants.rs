//! The runs of planted mistakes that need more than a scenario and a seed.

/// The mistakes that their recorded seed finds only with these arguments of the simulator.
///
/// A change of the protocol shifts the timing of all runs, and a rare mistake may then need thousands of new seeds. But the
/// options and faults of its old seed still suit it. So a few dozen runs of that seed, each with other parts left out, usually
/// find the mistake again.
pub const VARIANTS: &[(&str, &str)] = &[
    ("runs are counted", "--only 1,2,3,4,5,6,7,8,9,10,11,12,13,14"),
    (
        "a scan goes on in another process",
        "--only 0,1,2,6,7,8,10,11,12 --without votes,clients-of-votes",
    ),
    ("replication follows the map only", "--without tail,loss,merged,padding,all-but-two-users"),
    ("a node that is cut off calls itself current", "--without duplicates"),
    ("the floors of a user differ between shards", "--without tail,duplicates,snapshots"),
    ("a confirmation is given before the sync", "--without snapshots"),
    ("a node answers for a slot that it has stopped serving", "--without snapshots"),
    ("the length of a like is not written back", "--without duplicates,all-but-two-users"),
    ("a deletion is a floor at the clock", "--without duplicates,clients-of-votes"),
    ("the feed sends the values in the journal", "--without link-spare,merged,posts-at-once"),
    ("a node that has missed a reopening drops an unlike", "--without loss,clients-of-votes"),
    ("an untouched like is confirmed alone", "--without tail,troubles"),
    (
        "a node that does not sync counts as a copy",
        "--without snapshots,all-but-one-client,machines-without-a-vote",
    ),
    ("the first page of a replay has items", "--without duplicates,drift"),
    (
        "a confirmation counts although something came since",
        "--without drift,merged,all-but-ten-requests",
    ),
    ("the floor of a user stays in one shard", "--without all-but-two-users"),
    ("a node stops serving before its outbox has arrived", "--without all-but-one-client"),
    ("replies of replaced voters count", "--without tail,snapshots,all-but-two-users,last-move"),
    (
        "a write without copies is acknowledged at its deadline",
        "--without drift,troubles,votes,machines-without-a-vote",
    ),
    ("an entry does not prove its generations", "--without loss,padding"),
    ("readers join a round that has started", "--without tail,posts-at-once"),
];
