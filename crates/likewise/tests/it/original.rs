//! Regression tests for three faults of the original service. It broadcast likes in gossip packets, which allowed only
//! a few hundred likes per second. Its exchange of full states transferred nothing. And a node that missed a broadcast
//! never got that like.

use likewise_harness::bulk::write_all;
use likewise_harness::cluster::Cluster;
use likewise_harness::record::Record;

/// Likes in one request, more than the original service could broadcast in a minute.
const MANY: usize = 20_000;

#[test]
fn twenty_thousand_likes_at_once_reach_every_node() {
    let cluster = Cluster::start(3);
    let mut record = Record::default();
    write_all(&cluster.nodes[0], 0, MANY, &mut record);
    record.assert_exactly(&cluster.running().collect::<Vec<_>>());
}

#[test]
fn a_new_node_is_ready_only_with_all_earlier_likes() {
    let mut cluster = Cluster::start(2);
    let mut record = Record::default();
    write_all(&cluster.nodes[0], 0, MANY, &mut record);
    let setup = cluster.newcomer("c").join(&cluster.nodes[0].address);
    cluster.nodes.push(setup.start());
    cluster.nodes[2].wait_until_ready();
    record.held_by(&cluster.nodes[2].url);
    cluster.wait_until_formed();
    record.assert_exactly(&cluster.running().collect::<Vec<_>>());
}

#[test]
fn a_node_that_missed_a_like_gets_it_later() {
    let mut cluster = Cluster::start(4);
    // The first of these is a voter, and the second one is not.
    let ids = [cluster.nodes[2].id(), cluster.nodes[3].id()];
    cluster.nodes[2].pause();
    cluster.nodes[3].kill();
    let mut record = Record::default();
    // Write some likes before the others are marked as down, and some after.
    write_all(&cluster.nodes[0], 0, 100, &mut record);
    ids.iter().for_each(|id| cluster.nodes[0].wait_until_member(id, "down"));
    write_all(&cluster.nodes[0], 100, 100, &mut record);
    cluster.nodes[2].resume();
    cluster.nodes[3].restart();
    cluster.wait_until_formed();
    record.assert_exactly(&cluster.running().collect::<Vec<_>>());
}
