//! The runs of planted mistakes that need more than a scenario and a seed.

/// The mistakes that their recorded seed finds only with these arguments of the simulator.
///
/// A change of the protocol shifts the timing of all runs, and a rare mistake may then need thousands of new seeds. But the
/// options and faults of its old seed still suit it. So a few dozen runs of that seed, each with other parts left out, usually
/// find the mistake again.
pub const VARIANTS: &[(&str, &str)] = &[
    ("a copy leaves out the erasures since its request", "--without drift,shards"),
    ("the floors of a user differ between shards", "--without tail,duplicates,snapshots"),
    (
        "a node answers for a slot that it has stopped serving",
        "--only 0,2,3,4,5,6,7,8,9,10,12,13,14,15,16,17,18,19 --without clients-of-votes",
    ),
    (
        "a confirmation counts although something came since",
        "--only 2,3,4,5,7,8,9,10,12,13,14,15,16,17,18,19 --without link-spare,padding,posts-at-once,snapshots,tail,votes",
    ),
    ("an entry does not prove its generations", "--without loss,padding"),
    ("the feed skips a void unlike", "--without drift,all-but-one-post,bounds,all-but-one-client"),
    ("a removal takes likes of any version", "--without all-but-ten-requests,votes,troubles"),
    (
        "voters compare a post without its floors",
        "--without weak-disks,padding,link-spare,clients-of-votes",
    ),
    (
        "a snapshot does not sync the journal",
        "--without last-move,tail,machines-without-a-vote,loss",
    ),
    (
        "a reader is accepted if its position exists",
        "--without all-but-one-post,last-move,all-but-two-users,batches,duplicates,merged",
    ),
    ("a floor is forgotten by a snapshot", "--without duplicates"),
    ("a write that changes nothing needs no copies", "--without clears,drift"),
    (
        "a confirmation counts under another map",
        "--only 0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,16,17,18 --without merged,tail,weak-disks",
    ),
    ("a slot is served after its first chunk", "--without snapshots"),
    ("retained segments don't count as files", "--without clears,clients-of-votes,duplicates"),
    (
        "a confirmation is given before the sync",
        "--without all-but-one-client,quorum-posts,snapshots",
    ),
    (
        "the floor of a user stays in one shard",
        "--only 0,1,3,4,5,6,7,9,11,12,13,15,16,18,19 --without batches",
    ),
    (
        "replication follows the map only",
        "--only 1,2,3,4,5,7,8,9,10,11,13,14,15,16,17,18,19 --without link-spare,quorum-posts,troubles",
    ),
    ("the own disk counts before its sync", "--without duplicates,loss"),
    (
        "a node stops serving before its outbox has arrived",
        "--without last-move,loss,padding,snapshots,weak-disks",
    ),
    ("the feed sends the values in the journal", "--without padding"),
    ("a new node is ready with the likes of one peer", "--without copies"),
    ("a node that is cut off calls itself current", "--without copies,merged"),
    ("a new node is ready before its copy is on disk", "--without copies,merged"),
    ("an older click is redone", "--without all-but-ten-requests"),
    ("new nodes count each other", "--without copies"),
    ("a new node skips the slots that its peer does not serve", "--without copies"),
    ("a node that can't be linked counts for this shard", "--without copies"),
    ("new nodes make a majority", "--without copies"),
    (
        "a learner counts before it has met a majority",
        "--only 0,2,3,4,5,6,8,9,10,11,12,14,15,16,17,18,19 --without copies,padding,votes",
    ),
    ("a displaced choice is not journaled", "--without local-writes,loss"),
    ("a member that is back has still left", "--without copies"),
    ("the last linked node speaks for its shard", "--without copies"),
    ("readers join a round that has started", "--only none --without drift,local-writes,tail"),
    ("a deletion that has not heard of another one does nothing", "--without clients-of-votes"),
    ("a node that has missed a reopening drops an unlike", "--without link-spare"),
    ("the floor of a like is the highest floor", "--without tail"),
    ("the choice that arrives first wins", "--without tail"),
    ("the first page of a replay has items", "--without batches"),
    ("a read returns the merged state", "--without duplicates"),
    ("a list is not the agreed one", "--without drift"),
    ("a quorum write needs no write set", "--without snapshots"),
    ("a redo beats a later clear", "--without tail"),
    ("only the list of the last activity binds", "--without duplicates"),
    ("a scan goes on in another process", "--without votes"),
    ("suspicion is not refuted", "--without all-but-ten-requests,tail"),
    ("a deletion is a floor at the clock", "--without batches,quorum-posts"),
    (
        "voters confirm a displaced choice without its winner",
        "--without all-but-two-users,duplicates",
    ),
    ("runs are counted", "--without posts-at-once,tail"),
    ("a wiped voter is active at once", "--without all-but-two-users,batches,merged"),
];
