//! A rolling restart of three voters: clients that retry a failed request once, at another node, get no errors. The
//! drill `rolling` does the same with further nodes and with different versions.

use likewise_harness::cluster::Cluster;
use likewise_harness::load::{Load, Options};
use likewise_harness::node::Node;
use likewise_harness::rolling::restart;

#[test]
fn one_retry_is_enough_while_every_node_restarts_with_two_copies() {
    let mut cluster = Cluster::start(3);
    let clients = Load::start_with(cluster.urls(), Options::retrying(0));
    for number in 0..cluster.nodes.len() {
        restart(&mut cluster, number, &clients);
    }
    let outcomes = clients.finish();
    outcomes.assert_undisturbed();
    let retried: usize = outcomes.retried.values().sum();
    assert!(retried > 0, "no request was sent to a node that was down");
    outcomes.record.assert_exactly(&cluster.running().collect::<Vec<&Node>>());
}
