//! A new node that expects peers has caught up only after it has copied from them.

use likewise_replica::cluster::health::{Health, Wait};
use likewise_replica::cluster::member::CountedMembers;
use likewise_replica::cluster::start::Start;
use likewise_replica::limits::Bounds;
use likewise_replica::request::memory::Memory;
use likewise_state::id::{Kind, PostId};

use super::cluster::Cluster;
use super::*;

#[test]
fn only_peers_of_the_same_shard_count_and_only_once() {
    let mut cluster = Cluster::new(4);
    cluster.nodes[3].shard = "b".into();
    cluster.join(0, 2);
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
    cluster.join(1, 2);
    cluster.connect(0, 1);
    cluster.run_for(Duration::from_secs(2));
    assert_eq!(cluster.nodes[0].replica.peers()[0].in_sync, Some(false));
}

#[test]
fn new_changes_do_not_count_in_place_of_the_likes_that_a_new_node_lacks() {
    // Each round of repair brings only an outbox of likes, and more new changes than that arrive until the next round.
    let mut cluster = Cluster::with_bounds(2, Bounds { outbox_entries: 16, ..Bounds::default() });
    for user in 0..1_140 {
        cluster.recover(0, 0, user);
    }
    // The node was restarted in the middle of its first copy.
    (0..1_000).for_each(|user| cluster.recover(1, 0, user));
    cluster.connect(0, 1);
    cluster.handle(0, Input::Alone);
    cluster.join(1, 1);
    let is_ready = (0..20_000).any(|user| {
        cluster.like(0, 1, user);
        cluster.run_for(Duration::from_millis(2));
        cluster.nodes[1].replica.has_caught_up()
    });
    assert!(is_ready, "the node is not ready under load");
    let likes = cluster.nodes[1].state.post(PostId::new("post-0").unwrap(), Kind::LIKE).likes;
    assert_eq!(likes, 1_140);
}

#[test]
fn new_nodes_that_repair_each_other_over_a_slow_network_also_reach_the_old_node() {
    // A round with each other new node takes so long that the first one is due again before the last one ends.
    const NEW_NODES: usize = 6;
    for old in [0, NEW_NODES] {
        let mut cluster = Cluster::new(NEW_NODES + 1);
        cluster.latency = Duration::from_millis(80);
        (0..10).for_each(|user| cluster.recover(old, 0, user));
        for node in (0..=NEW_NODES).filter(|&node| node != old) {
            cluster.join(node, 1);
        }
        (0..=NEW_NODES).for_each(|node| cluster.connect_to(node, 0..node));
        cluster.handle(old, Input::Alone);

        let waited = cluster.run_until("caught up", |cluster| {
            cluster.nodes.iter().all(|node| node.replica.has_caught_up())
        });
        assert!(waited < Duration::from_secs(10), "{waited:?} with node {old} as the old one");
        assert!(cluster.nodes.iter().all(|node| node.likes() == 10));
    }
}

#[test]
fn the_facts_of_a_start_decide_the_first_health() {
    let without_seeds = |start| Start { has_seeds: false, ..start };
    for (start, health, is_learner) in [
        (Start::ALONE, Health::Current, false),
        (without_seeds(Start::joining(1)), Health::Current, false),
        (Start::joining(1), Health::Starting, true),
        (Start::joining(3), Health::Joining, true),
        (without_seeds(Start::joining(3)), Health::Joining, true),
        (Start { was_learner: Some(false), ..Start::ALONE }, Health::Starting, false),
        (Start { was_learner: Some(true), ..Start::ALONE }, Health::Starting, true),
    ] {
        let state = Arc::new(State::new(Keys::for_tests()));
        let report = Replica::new(NodeId(1), state).with_start(start).health_report();
        assert_eq!((report.health, report.is_learner), (health, is_learner), "{start:?}");
    }
}

fn wait_of_new_node(cluster: &mut Cluster) -> Option<Wait> {
    cluster.run_for(Duration::from_secs(30));
    cluster.nodes[0].replica.health_report().wait()
}

/// Node 0 is new. Nodes 1 and 2 each have 500 likes of their own, and node 2 is full.
fn beside_a_full_peer(peers_to_copy: usize) -> Cluster {
    let mut cluster = Cluster::new(3);
    for peer in [1, 2] {
        (0..500).for_each(|post| cluster.recover(peer, post, peer));
        cluster.handle(peer, Input::Alone);
    }
    cluster.handle(2, Input::Memory(Memory::Exhausted));
    cluster.join(0, peers_to_copy);
    cluster.count_all();
    cluster
}

#[test]
fn stalled_peers_give_their_likes_and_take_none() {
    for peers_to_copy in [0, 2] {
        let mut cluster = beside_a_full_peer(peers_to_copy);
        cluster.handle(1, Input::JournalFailed);
        cluster.connect_to(0, [1, 2]);
        cluster.run_until("begun", |cluster| cluster.nodes[0].likes() > 200);
        cluster.disconnect_from(0, [1, 2]);
        cluster.connect_to(0, [1, 2]);
        cluster.run_until("ready", |cluster| cluster.nodes[0].replica.has_caught_up());
        assert_eq!([0, 1, 2].map(|node| cluster.nodes[node].likes()), [1_000, 500, 500]);
    }
}

#[test]
fn a_new_peer_counts_only_when_no_older_member_is_missing() {
    let mut cluster = Cluster::new(4);
    cluster.handle(2, Input::Alone);
    for new in [0, 1] {
        cluster.start_with(new, Start::joining(3));
        cluster.count(new, [2, 3]);
        cluster.connect(new, 2);
    }
    assert_eq!(wait_of_new_node(&mut cluster), Some(Wait::Nodes { expected: 3, found: 2 }));
    cluster.connect(0, 1);
    assert_eq!(wait_of_new_node(&mut cluster), Some(Wait::Absent(NodeId(3))));
    // The operator runs `likewise forget`.
    cluster.count(0, [2]);
    assert_eq!(wait_of_new_node(&mut cluster), None);
}

#[test]
fn founders_that_take_each_other_for_older_members_still_found_their_shard() {
    let mut cluster = Cluster::new(2);
    for node in [0, 1] {
        cluster.start_with(node, Start { was_learner: Some(true), ..Start::joining(2) });
        let older = [NodeId(1 - node as u64)].into();
        cluster.handle(node, Input::CountedMembers(CountedMembers { older, ..Default::default() }));
        cluster.handle(node, Input::Alone);
    }
    cluster.connect(0, 1);
    cluster.run_for(Duration::from_secs(30));
    for node in &cluster.nodes {
        assert_eq!(node.replica.health_report().health, Health::Current);
    }
}

#[test]
fn old_members_without_likes_restart_although_another_member_has_left() {
    for (was_learner, wait) in [(false, Wait::AnyPeer), (true, Wait::Absent(NodeId(2)))] {
        let mut cluster = Cluster::new(2);
        for node in [0, 1] {
            cluster.start_with(node, Start { was_learner: Some(was_learner), ..Start::joining(2) });
            let members = CountedMembers {
                older: [NodeId(2)].into(),
                left: [NodeId(2)].into(),
                ..Default::default()
            };
            cluster.handle(node, Input::CountedMembers(members));
        }
        cluster.connect(0, 1);
        assert_eq!(wait_of_new_node(&mut cluster), Some(wait));
    }
}
