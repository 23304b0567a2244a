//! A node that restarts gets what it has missed from the backlogs of its peers, and repair covers the rest.

use std::collections::BTreeSet;

use likewise_replica::limits::{
    BACKLOG_TIME, BACKLOG_TIMEOUT, BACKLOGS_MAX, Bounds, MEMBER_LINK_TIMEOUT,
};

use super::cluster::Cluster;
use super::*;

const MILLISECOND: Duration = Duration::from_millis(1);

const SECOND: Duration = Duration::from_secs(1);

/// Likes that all nodes have from the start. With so many, a sketch is cheaper than a bulk transfer.
const OLD_LIKES: usize = 5_000;

/// Nodes that have the same likes and have compared them.
fn settled(nodes: usize, bounds: Bounds) -> Cluster {
    let mut cluster = Cluster::with_bounds(nodes, bounds);
    for node in 0..nodes {
        (0..OLD_LIKES).for_each(|user| cluster.recover(node, user, user));
        cluster.connect_to(node, 0..node);
    }
    cluster.run_for(2 * SECOND);
    cluster
}

/// Gives 1,000 new likes a second, to these nodes in turn.
fn like_for(cluster: &mut Cluster, nodes: &[usize], time: Duration) {
    for &node in nodes.iter().cycle().take(time.as_millis() as usize) {
        let number = OLD_LIKES + cluster.now.as_millis() as usize;
        cluster.like(node, number, number);
        cluster.run_for(MILLISECOND);
    }
}

/// Gives likes until a node has caught up, and returns the time that it took.
fn like_until_caught_up(cluster: &mut Cluster, nodes: &[usize], node: usize) -> Duration {
    let start = cluster.now;
    while !cluster.nodes[node].replica.has_caught_up() {
        assert!(cluster.now < start + 10 * SECOND, "node {node} never caught up");
        like_for(cluster, nodes, 6 * MILLISECOND);
    }
    cluster.now - start
}

/// Kills a node. It gets a new replica over the same state, which has no links yet.
fn kill(cluster: &mut Cluster, node: usize) {
    let others: Vec<usize> = (0..cluster.nodes.len()).filter(|&other| other != node).collect();
    others.iter().for_each(|&other| cluster.disconnect(node, other));
    let killed = &mut cluster.nodes[node];
    killed.replica = Replica::new(NodeId(node as u64), killed.state.clone());
    let members = others.iter().map(|&other| NodeId(other as u64)).collect();
    cluster.handle(node, Input::Members(members));
}

/// The entries with which a new link from node 0 to a peer begins.
fn backlog_for(cluster: &mut Cluster, peer: usize) -> usize {
    cluster.open(0, peer);
    let peers = cluster.nodes[0].replica.peers();
    peers.iter().find(|view| view.peer.node == NodeId(peer as u64)).unwrap().unacknowledged
}

#[test]
fn a_restart_under_load_sketches_no_slot() {
    for (nodes, restarted) in [(2, 0), (2, 1), (3, 0), (3, 1), (3, 2)] {
        let all: Vec<usize> = (0..nodes).collect();
        let others: Vec<usize> = (0..nodes).filter(|&node| node != restarted).collect();
        let mut cluster = settled(nodes, Bounds::default());
        like_for(&mut cluster, &others, 100 * MILLISECOND);
        kill(&mut cluster, restarted);
        like_for(&mut cluster, &others, 10 * SECOND);
        // Clients find the node before its peers do, and one peer finds it later than the other.
        for &other in &others {
            like_for(&mut cluster, &all, 150 * MILLISECOND);
            cluster.open(restarted, other);
            like_for(&mut cluster, &all, 150 * MILLISECOND);
            cluster.open(other, restarted);
        }
        let took = like_until_caught_up(&mut cluster, &all, restarted);
        assert!(took < 1_500 * MILLISECOND, "node {restarted} of {nodes}: {took:?}");
        like_for(&mut cluster, &all, 3 * SECOND);
        cluster.run_until_equal();
        assert_eq!(cluster.sketched_slots, 0, "node {restarted} of {nodes}");
        assert!(cluster.nodes.iter().all(|node| node.replica.repair_metrics().entries_sent == 0));
    }
}

#[test]
fn after_a_kill_only_the_slots_of_its_unsent_likes_are_sketched() {
    let mut cluster = settled(3, Bounds::default());
    (0..3).for_each(|post| cluster.like(0, post, 1_000_000));
    kill(&mut cluster, 0);
    like_for(&mut cluster, &[1, 2], 10 * SECOND);
    cluster.connect_to(0, 1..3);
    let took = like_until_caught_up(&mut cluster, &[0, 1, 2], 0);
    assert!(took < 700 * MILLISECOND, "{took:?}");
    like_for(&mut cluster, &[0, 1, 2], 3 * SECOND);
    cluster.run_until_equal();
    // Each of the two peers lacks the three likes.
    assert!((3..=12).contains(&cluster.sketched_slots), "{}", cluster.sketched_slots);
}

#[test]
fn a_backlog_begins_with_the_entries_that_were_not_acknowledged() {
    let mut cluster = settled(2, Bounds::default());
    like_for(&mut cluster, &[0], 50 * MILLISECOND);
    cluster.run_for(SECOND);
    cluster.nodes[1].disk_is_paused = true;
    like_for(&mut cluster, &[0], 20 * MILLISECOND);
    cluster.disconnect(0, 1);
    like_for(&mut cluster, &[0], 7 * MILLISECOND);
    assert_eq!(backlog_for(&mut cluster, 1), 27);
    // A link that replaces an open one takes them over too.
    assert_eq!(backlog_for(&mut cluster, 1), 27);
}

#[test]
fn a_peer_that_returns_with_less_than_it_acknowledged_is_repaired() {
    for kept in [0, OLD_LIKES - 100] {
        let mut cluster = settled(2, Bounds::default());
        cluster.nodes[1].state = Arc::new(State::new(Keys::for_tests()));
        (0..kept).for_each(|user| cluster.recover(1, user, user));
        kill(&mut cluster, 1);
        like_for(&mut cluster, &[0], SECOND);
        cluster.connect(0, 1);
        cluster.run_until("caught up or flushed", |cluster| {
            cluster.nodes[1].replica.has_caught_up() || cluster.nodes[0].replica.is_flushed()
        });
        cluster.assert_equal();
    }
}

#[test]
fn a_backlog_expires() {
    for (absence, entries) in [(BACKLOG_TIME - SECOND, 10), (BACKLOG_TIME, 0)] {
        let mut cluster = settled(2, Bounds::default());
        cluster.disconnect(0, 1);
        like_for(&mut cluster, &[0], 10 * MILLISECOND);
        cluster.run_for(absence);
        assert_eq!(backlog_for(&mut cluster, 1), entries);
        cluster.open(1, 0);
        cluster.run_until_equal();
    }
}

#[test]
fn the_longest_backlog_is_dropped_when_all_together_are_too_long() {
    let mut cluster = settled(3, Bounds { outbox_entries: 100, ..Bounds::default() });
    for peer in [2, 1] {
        cluster.disconnect(0, peer);
        like_for(&mut cluster, &[0], 40 * MILLISECOND);
        cluster.run_for(100 * MILLISECOND);
    }
    assert_eq!([1, 2].map(|peer| backlog_for(&mut cluster, peer)), [40, 0]);
}

#[test]
fn the_peer_that_left_first_loses_its_backlog_when_too_many_are_absent() {
    let peers = 1..=BACKLOGS_MAX + 1;
    let mut cluster = Cluster::connected(BACKLOGS_MAX + 2);
    for peer in peers.clone().rev() {
        cluster.disconnect(0, peer);
        cluster.run_for(MILLISECOND);
    }
    cluster.like(0, 1, 1);
    let kept: Vec<usize> = peers.filter(|&peer| backlog_for(&mut cluster, peer) == 1).collect();
    assert_eq!(kept, Vec::from_iter(1..=BACKLOGS_MAX));
}

#[test]
fn a_restarted_node_waits_for_a_silent_peer_only_until_a_timeout() {
    for (is_linked, timeout) in [(false, MEMBER_LINK_TIMEOUT), (true, BACKLOG_TIMEOUT)] {
        let mut cluster = settled(3, Bounds::default());
        kill(&mut cluster, 0);
        like_for(&mut cluster, &[2], SECOND);
        cluster.connect(0, 1);
        if is_linked {
            cluster.open(0, 2);
        }
        let took = cluster.run_until("sketched", |cluster| cluster.sketched_slots > 0);
        assert!((timeout..timeout + 200 * MILLISECOND).contains(&took), "{took:?}");
        cluster.run_until("caught up", |cluster| cluster.nodes[0].replica.has_caught_up());
    }
}

#[test]
fn an_empty_node_waits_for_no_backlog() {
    let mut cluster = Cluster::new(2);
    (0..100).for_each(|user| cluster.recover(1, user, user));
    cluster.handle(0, Input::Members(BTreeSet::from([NodeId(1), NodeId(2)])));
    cluster.connect(0, 1);
    let took = cluster.run_until_equal();
    assert!(took < 100 * MILLISECOND, "{took:?}");
}
