//! A rolling restart: clients that retry a failed request once, at another node, get no errors. The drill `rolling` in
//! `verify/drills` does the same with more nodes and different versions.

use likewise_harness::cluster::Cluster;
use likewise_harness::load::{Load, Options};
use likewise_harness::node::Node;
use likewise_harness::rolling::{Step, restart};

#[test]
fn one_retry_is_enough_while_every_node_restarts() {
    let mut cluster = Cluster::start_with(3, &["--voters", "a,b,c"]);
    cluster.running().for_each(Node::wait_until_voting);
    let clients = Load::start_with(cluster.urls(), Options::retrying(0));
    for number in 0..3 {
        let Step { stopped, ready, late } = restart(&mut cluster, number, &clients);
        eprintln!("node {number} stopped in {stopped:?}, ready in {ready:?}, {late} likes later");
    }
    let outcomes = clients.finish();
    outcomes.assert_undisturbed();
    let retried: usize = outcomes.retried.values().sum();
    assert!(retried > 0, "no request was sent to a node that was down");
    assert!(outcomes.linearizable > 0, "no request was linearizable");
    outcomes.record.assert_exactly(&cluster.running().collect::<Vec<&Node>>());
}
