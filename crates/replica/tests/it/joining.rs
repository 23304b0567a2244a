//! A new node that expects peers has caught up only after it has met them.

use super::cluster::Cluster;
use super::*;

#[test]
fn only_peers_of_the_same_shard_count_and_only_once() {
    let mut cluster = Cluster::new(4);
    cluster.nodes[3].shard = "b".into();
    cluster.handle(0, Input::Joining { peers: 2 });
    (1..4).for_each(|node| cluster.handle(node, Input::Alone));
    for peer in [1, 3, 1] {
        cluster.connect(0, peer);
    }
    cluster.run_for(Duration::from_secs(30));
    assert!(!cluster.nodes[0].replica.has_caught_up());
    cluster.connect(0, 2);
    cluster.run_until("caught up", |cluster| cluster.nodes[0].replica.has_caught_up());
    cluster.disconnect(0, 2);
    assert!(cluster.nodes[0].replica.has_caught_up());
}

#[test]
fn a_peer_that_has_not_caught_up_is_not_in_sync() {
    let mut cluster = Cluster::new(2);
    cluster.handle(0, Input::Alone);
    cluster.handle(1, Input::Joining { peers: 2 });
    cluster.connect(0, 1);
    cluster.run_for(Duration::from_secs(2));
    assert_eq!(cluster.nodes[0].replica.peers()[0].in_sync, Some(false));
}
