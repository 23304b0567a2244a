//! What a node says of its peers: whether they are in sync, and how many changes they are missing.

use std::time::Duration;

use likewise_replica::cluster::member::NodeId;
use likewise_replica::input::Input;

use crate::cluster::Cluster;

/// After this time, the first repairs have found everything equal.
const START_TIME: Duration = Duration::from_secs(5);

fn in_sync(cluster: &Cluster) -> Vec<Option<bool>> {
    cluster.nodes[0].replica.peers().iter().map(|peer| peer.in_sync).collect()
}

fn missing(cluster: &Cluster, peer: u64) -> Option<u64> {
    cluster.nodes[0].replica.missing().get(&NodeId(peer)).copied()
}

#[test]
fn replication_under_constant_load_is_in_sync() {
    let mut cluster = Cluster::connected(3);
    cluster.run_for(START_TIME);
    let mut differed = 0;
    for user in 0..2_000 {
        cluster.like(user % 3, 1, user);
        cluster.run_for(Duration::from_millis(3));
        assert_eq!(in_sync(&cluster), [Some(true); 2], "after {user} likes");
        let peers = cluster.nodes[0].replica.peers();
        differed += peers.iter().filter(|peer| peer.equal == Some(false)).count();
    }
    assert!(differed > 1_000, "digests were equal nearly always: {differed}");
}

#[test]
fn changes_are_missing_until_they_are_on_the_disk_of_the_peer() {
    let mut cluster = Cluster::connected(2);
    cluster.run_for(START_TIME);
    cluster.nodes[1].disk_is_paused = true;
    for user in 0..100 {
        cluster.like(0, 1, user);
        cluster.run_for(Duration::from_millis(30));
    }
    // The peer has merged the likes, but has not acknowledged them, because they are not on its disk.
    assert!(cluster.nodes[0].replica.peers()[0].lag > Duration::from_secs(2));
    assert_eq!(missing(&cluster, 1), Some(100));
    cluster.resume_disk(1);
    cluster.run_until_equal();
    cluster.run_for(START_TIME);
    assert_eq!((in_sync(&cluster), missing(&cluster, 1)), (vec![Some(true)], Some(0)));
}

#[test]
fn changes_are_counted_for_a_peer_without_a_link() {
    let mut cluster = Cluster::connected(3);
    assert_eq!(missing(&cluster, 1), None, "unknown before the first comparison");
    cluster.run_for(START_TIME);
    cluster.disconnect(0, 1);
    cluster.disconnect(2, 1);
    for user in 0..40 {
        // Half of the changes reach node 0 from node 2.
        cluster.like(2 * (user % 2), 1, user);
    }
    cluster.run_for(START_TIME);
    assert_eq!(in_sync(&cluster), [Some(true)], "node 2");
    assert_eq!((missing(&cluster, 1), missing(&cluster, 2)), (Some(40), Some(0)));
    cluster.connect(0, 1);
    assert_eq!(missing(&cluster, 1), Some(40), "until repair has found out");
    cluster.run_until_equal();
    cluster.run_for(START_TIME);
    assert_eq!((in_sync(&cluster), missing(&cluster, 1)), (vec![Some(true); 2], Some(0)));
}

#[test]
fn a_link_alone_does_not_share_the_likes_from_before_the_start() {
    let mut cluster = Cluster::new(2);
    cluster.like(0, 1, 1);
    cluster.run_for(START_TIME);
    cluster.nodes[1].disk_is_paused = true;
    cluster.connect(0, 1);
    cluster.run_for(START_TIME);
    assert!(!cluster.nodes[0].replica.own_changes().has_shared_older);
    cluster.resume_disk(1);
    cluster.run_until("shared", |cluster| cluster.nodes[0].replica.own_changes().has_shared_older);
}

fn unshared(cluster: &Cluster) -> u64 {
    cluster.nodes[0].replica.own_changes().unshared
}

#[test]
fn only_changes_of_own_clients_that_no_peer_has_are_unshared() {
    let mut cluster = Cluster::connected(3);
    cluster.run_for(START_TIME);
    cluster.disconnect(0, 1);
    (0..10).for_each(|user| cluster.like(0, 1, user));
    cluster.run_until("node 2 has confirmed them", |cluster| {
        unshared(cluster) == 0 && cluster.nodes[2].likes() == 10
    });
    // The last changes before the link breaks come from the peer.
    (10..15).for_each(|user| cluster.like(2, 1, user));
    cluster.run_until("node 0 has them", |cluster| cluster.nodes[0].likes() == 15);
    cluster.disconnect(0, 2);
    assert_eq!(unshared(&cluster), 0);
    (15..55).for_each(|user| cluster.like(0, 1, user));
    cluster.run_for(START_TIME);
    assert_eq!(unshared(&cluster), 40);
    cluster.connect(0, 1);
    assert_eq!(unshared(&cluster), 40, "a link alone proves nothing");
    cluster.run_until("node 1 has confirmed them", |cluster| unshared(cluster) == 0);
    assert_eq!(cluster.nodes[1].likes(), 55);
}

#[test]
fn changes_are_unshared_again_when_the_peer_that_had_them_is_forgotten() {
    let mut cluster = Cluster::connected(2);
    cluster.run_for(START_TIME);
    (0..10).for_each(|user| cluster.like(0, 1, user));
    cluster.run_until("node 1 has confirmed them", |cluster| {
        unshared(cluster) == 0 && cluster.nodes[1].likes() == 10
    });
    cluster.disconnect(0, 1);
    assert_eq!(unshared(&cluster), 0);
    cluster.handle(0, Input::Members(Default::default()));
    assert_eq!(unshared(&cluster), 10);
}

#[test]
fn a_node_without_links_has_unshared_changes_only_if_it_knows_of_peers() {
    let mut cluster = Cluster::new(2);
    cluster.handle(0, Input::Alone);
    (0..3).for_each(|user| cluster.like(0, 1, user));
    cluster.run_for(START_TIME);
    assert_eq!(unshared(&cluster), 0);
    cluster.count(0, [1]);
    assert_eq!(unshared(&cluster), 3);
}
