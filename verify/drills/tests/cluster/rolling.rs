//! A rolling restart: clients that retry a failed request once, at another node, get no errors. The drill `rolling` in
//! `verify/drills` does the same with more nodes and different versions.

use likewise_harness::cluster::Cluster;
use likewise_harness::load::{Load, Options, Outcomes};
use likewise_harness::node::Node;
use likewise_harness::rolling::restart;

/// Restarts one node after the other under load, and asserts that no request fails and no like is lost.
fn restart_each(mut cluster: Cluster, options: Options) -> Outcomes {
    let clients = Load::start_with(cluster.urls(), options);
    for number in 0..cluster.nodes.len() {
        restart(&mut cluster, number, &clients);
    }
    let outcomes = clients.finish();
    outcomes.assert_undisturbed();
    let retried: usize = outcomes.retried.values().sum();
    assert!(retried > 0, "no request was sent to a node that was down");
    outcomes.record.assert_exactly(&cluster.running().collect::<Vec<&Node>>());
    outcomes
}

#[test]
fn one_retry_is_enough_while_every_node_restarts() {
    let cluster = Cluster::start_with(3, &["--voters", "a,b,c"]);
    cluster.running().for_each(Node::wait_until_voting);
    let outcomes = restart_each(cluster, Options::retrying(0));
    assert!(outcomes.linearizable > 0, "no request was linearizable");
}

#[test]
fn one_retry_is_enough_while_every_node_restarts_with_two_copies() {
    let cluster = Cluster::start_with(3, &["--min-copies", "2"]);
    restart_each(cluster, Options { linearizable: false, ..Options::retrying(0) });
}
