//! Anti-entropy repair makes different states equal, and costs little if they are equal.

use likewise_replica::limits::{Bounds, REPAIR_INTERVAL, REPAIR_RETRY_INTERVAL};
use likewise_state::id::PostId;

use super::cluster::Cluster;
use super::*;

const SETTLING_TIME: Duration = Duration::from_secs(3);

/// Two unconnected nodes with `both` common likes, and `only[n]` more at node `n`.
fn diverged(both: usize, only: [usize; 2]) -> Cluster {
    let mut cluster = Cluster::new(2);
    for user in 0..both {
        cluster.recover(0, user / 10, user);
        cluster.recover(1, user / 10, user);
    }
    for (node, count) in only.into_iter().enumerate() {
        for user in 0..count {
            cluster.recover(node, user * 7, (node + 1) * 1_000_000 + user);
        }
    }
    cluster
}

#[test]
fn equal_states_exchange_less_than_200_bytes() {
    let mut cluster = diverged(10_000, [0, 0]);
    cluster.open(0, 1);
    cluster.run_for(SETTLING_TIME);
    assert!(cluster.repair_bytes < 200, "{} bytes", cluster.repair_bytes);
    assert_eq!(cluster.frame_bytes, 0);
    assert_eq!(cluster.nodes[0].replica.repair_metrics().equal, 1);
    assert!(cluster.nodes[0].replica.has_caught_up());
}

#[test]
fn repair_finds_any_difference_in_both_directions() {
    for only in [[1, 0], [0, 1], [1, 1], [100, 3], [700, 900], [5_000, 5_000], [20_000, 0]] {
        let mut cluster = diverged(10_000, only);
        cluster.connect(0, 1);
        cluster.run_until_equal();
        cluster.assert_equal();
        let likes = (10_000 + only[0] + only[1]) as u64;
        assert_eq!(cluster.nodes[0].likes(), likes, "{only:?}");
    }
}

#[test]
fn one_missed_like_takes_few_bytes_and_requests() {
    for only in [[1, 0], [0, 1]] {
        let mut cluster = diverged(10_000, only);
        cluster.connect(0, 1);
        cluster.run_until_equal();
        let (bytes, requests) = (cluster.repair_bytes, cluster.repair_requests);
        assert!(bytes <= 400 && requests <= 3, "{bytes} bytes in {requests} requests");
    }
}

#[test]
fn two_nodes_that_begin_a_round_at_once_sketch_each_slot_once() {
    let bounds = Bounds { sketch_entries: 100, ..Bounds::default() };
    let mut cluster = Cluster::with_bounds(2, bounds);
    (0..10_000).for_each(|post| (0..2).for_each(|node| cluster.recover(node, post, 0)));
    cluster.connect(0, 1);
    cluster.run_for(SETTLING_TIME);
    (0..5_000).for_each(|post| cluster.recover(post % 2, post, 1));
    // A node that leaves compares its state at once.
    (0..2).for_each(|node| cluster.handle(node, Input::Leaving));
    cluster.run_until_equal();
    let slots = cluster.sketched_slots;
    assert!((1_000..1_100).contains(&slots), "{slots} slots were sketched");
}

#[test]
fn one_difference_among_ten_thousand_costs_less_than_a_kibibyte() {
    let mut cluster = diverged(10_000, [1, 0]);
    cluster.connect(0, 1);
    cluster.run_until_equal();
    let bytes = cluster.repair_bytes + cluster.frame_bytes;
    assert!(bytes < 1_024, "{bytes} bytes");
}

#[test]
fn finding_a_hundred_differences_costs_about_as_much_as_sending_them() {
    // The cost depends on the salt, and so on the time: a round that overlooks a slot takes another one.
    let (mut repair_bytes, mut frame_bytes) = (0, 0);
    for seconds in 1..=4 {
        let mut cluster = diverged(10_000, [50, 50]);
        // Nodes that have just started would compare once more, to confirm the differences.
        cluster.run_for(Duration::from_secs(seconds));
        cluster.connect(0, 1);
        cluster.run_until_equal();
        repair_bytes += cluster.repair_bytes;
        frame_bytes += cluster.frame_bytes;
    }
    assert!(2 * repair_bytes < 3 * frame_bytes, "{repair_bytes} bytes to find {frame_bytes}");
}

#[test]
fn repair_finds_different_lengths() {
    let mut cluster = diverged(1_000, [0, 0]);
    for user in (0..1_000).step_by(10) {
        let (post, name) = (format!("post-{}", user / 10), format!("user-{user}"));
        let like = Like::new(&post, "like", &name).unwrap();
        let node = user / 10 % 2;
        let _ = cluster.nodes[node].state.raise(like, |_| CausalLength::new(2 + user as u64 % 3));
    }
    cluster.connect(0, 1);
    cluster.run_until_equal();
    cluster.assert_equal();
}

#[test]
fn repair_retries_entries_that_do_not_fit_into_the_outbox() {
    let bounds = Bounds { outbox_entries: 3, ..Bounds::default() };
    let mut cluster = Cluster::with_bounds(2, bounds);
    // Several times the limit: an overflow would empty the outbox, and repair would not progress.
    (0..12).for_each(|user| cluster.recover(0, 7, user));
    (12..24).for_each(|user| cluster.recover(1, 7, user));
    cluster.connect(0, 1);
    let took = cluster.run_until_equal();
    assert!(took < 6 * REPAIR_RETRY_INTERVAL, "{took:?}");
    assert_eq!(cluster.nodes[0].likes(), 24);
}

#[test]
fn entries_with_a_greater_length_at_the_peer_do_not_fill_the_outbox() {
    let bounds = Bounds { outbox_entries: 3, ..Bounds::default() };
    let mut cluster = Cluster::with_bounds(2, bounds);
    for node in [0, 1] {
        // The first entries of each node have a greater length at the other one.
        (0..6).for_each(|user| cluster.recover_at(node, 7, 100 * node + user, 1));
        (0..6).for_each(|user| cluster.recover_at(node, 7, 100 * (1 - node) + user, 3));
    }
    cluster.connect(0, 1);
    let took = cluster.run_until_equal();
    assert!(took < 6 * REPAIR_RETRY_INTERVAL, "{took:?}");
    cluster.assert_equal();
}

#[test]
fn slots_that_grow_during_a_repair_are_sketched_in_smaller_batches() {
    const BATCH: usize = 70;
    let bounds = Bounds { sketch_entries: BATCH, ..Bounds::default() };
    let mut cluster = Cluster::with_bounds(2, bounds);
    let state = cluster.nodes[0].state.clone();
    let slot = |post: &usize| state.slot(PostId::new(&format!("post-{post}")).unwrap());
    let mut posts = [1, 2, 3];
    posts.sort_by_key(slot);
    let [first, second, third] = posts;
    assert!(slot(&first) < slot(&second) && slot(&second) < slot(&third));
    for node in [0, 1] {
        // One slot that fills a batch, and two slots that share one.
        (0..BATCH - node).for_each(|user| cluster.recover(node, first, user));
        [second, third].into_iter().for_each(|post| cluster.recover(node, post, node));
    }
    cluster.connect(0, 1);
    cluster.run_until("comparing the first batch", |cluster| cluster.repair_requests == 2);
    for (node, post) in [(0, second), (0, third), (1, second), (1, third)] {
        (0..3 * BATCH).for_each(|user| cluster.recover(node, post, 10 + user));
    }
    cluster.run_until_equal();
    assert!(cluster.closed.is_empty(), "{:?}", cluster.closed);
}

#[test]
fn peers_of_a_flushed_node_hold_all_its_entries() {
    // A comparison sends one byte of each digest, so it sometimes misses a slot.
    for trial in 0..600 {
        let mut cluster = Cluster::new(2);
        cluster.recover(1, 9_999, 1);
        (0..3).for_each(|post| cluster.recover(0, 3 * trial + post, 1));
        cluster.connect(0, 1);
        cluster.run_until("flushed", |cluster| cluster.nodes[0].replica.is_flushed());
        assert_eq!(cluster.nodes[1].likes(), 4, "in trial {trial}");
    }
}

#[test]
fn an_empty_node_catches_up_by_bulk_transfer() {
    let mut cluster = diverged(50_000, [0, 0]);
    let mut fresh = Cluster::new(1);
    std::mem::swap(&mut cluster.nodes[1], &mut fresh.nodes[0]);
    cluster.connect(0, 1);
    assert!(!cluster.nodes[1].replica.has_caught_up());
    cluster.run_until("caught up", |cluster| cluster.nodes[1].replica.has_caught_up());
    cluster.run_until_equal();
    cluster.assert_equal();
    assert!(cluster.nodes[0].replica.repair_metrics().transferred_slots > 0);
    let bytes = cluster.frame_bytes / 50_000;
    assert!(bytes < 20, "{bytes} bytes a like");
}

#[test]
fn an_empty_node_has_caught_up_only_after_it_holds_all_entries() {
    for likes in [1, 50, 5_000, 20_000] {
        let mut cluster = diverged(likes, [0, 0]);
        let mut fresh = Cluster::new(1);
        std::mem::swap(&mut cluster.nodes[1], &mut fresh.nodes[0]);
        cluster.open(1, 0);
        cluster.run_for(Duration::from_millis(1_700));
        assert!(!cluster.nodes[1].replica.has_caught_up());
        // The other node can send the missing entries only over this link.
        cluster.open(0, 1);
        cluster.run_until("caught up", |cluster| cluster.nodes[1].replica.has_caught_up());
        cluster.assert_equal();
        assert_eq!(cluster.nodes[1].likes(), cluster.nodes[0].likes());
    }
}

#[test]
fn entries_of_other_peers_do_not_count_towards_catching_up() {
    const MISSING: usize = 50;
    let mut cluster = Cluster::new(3);
    (0..MISSING).for_each(|user| cluster.recover(0, user / 10, user));
    // The third node is also empty, and already accepts writes.
    cluster.connect(1, 2);
    cluster.open(1, 0);
    for user in 0..40 * MISSING {
        cluster.like(2, 1_000 + user / 10, 1_000_000 + user);
        cluster.run_for(Duration::from_millis(1));
    }
    assert!(cluster.nodes[1].likes() as usize > 20 * MISSING, "the writes must be replicated");
    assert!(!cluster.nodes[1].replica.has_caught_up(), "the entries of node 0 are missing");
    // Node 0 can send its entries only over this link.
    cluster.open(0, 1);
    cluster.run_until("caught up", |cluster| cluster.nodes[1].replica.has_caught_up());
    let held = |user: usize| {
        let (post, user) = (format!("post-{}", user / 10), format!("user-{user}"));
        cluster.nodes[1].state.length(Like::new(&post, "like", &user).unwrap()).liked()
    };
    assert!((0..MISSING).all(held), "caught up without the entries of node 0");
}

#[test]
fn two_new_nodes_do_not_catch_up_with_each_other() {
    let mut cluster = Cluster::new(3);
    cluster.connect(1, 2);
    cluster.run_for(Duration::from_secs(5));
    for node in [1, 2] {
        assert!(!cluster.nodes[node].replica.has_caught_up());
        assert_eq!(cluster.nodes[node].replica.peers()[0].bootstrapped, Some(false));
    }
    (0..100).for_each(|user| cluster.recover(0, user / 10, user));
    cluster.connect_to(0, [1, 2]);
    cluster.run_until("caught up", |it| it.nodes[1..].iter().all(|it| it.replica.has_caught_up()));
    cluster.assert_equal();
}

#[test]
fn only_one_peer_sends_a_bulk_transfer() {
    for empty in [0, 4] {
        let mut cluster = Cluster::new(5);
        for like in 0..100_000 {
            for node in (0..5).filter(|&node| node != empty) {
                cluster.recover(node, like / 10, like);
            }
        }
        cluster.connect_to(empty, (0..5).filter(|&node| node != empty));
        cluster.run_until("caught up", |cluster| cluster.nodes[empty].replica.has_caught_up());
        cluster.assert_equal();
        let bytes = cluster.frame_bytes / 100_000;
        assert!(bytes < 20, "{bytes} bytes a like");
    }
}

#[test]
fn both_sides_of_a_partition_converge_after_it() {
    let mut cluster = Cluster::connected(5);
    cluster.run_for(Duration::from_secs(1));
    (0..2).for_each(|minority| cluster.disconnect_from(minority, 2..5));
    for user in 0..500 {
        cluster.like(user % 5, user / 10, user);
    }
    cluster.run_for(Duration::from_secs(30));
    assert!(cluster.nodes[0].likes() < 500 && cluster.nodes[4].likes() < 500);
    (0..2).for_each(|minority| cluster.connect_to(minority, 2..5));
    let took = cluster.run_until_equal();
    cluster.assert_equal();
    assert_eq!(cluster.nodes[0].likes(), 500);
    assert!(took < Duration::from_secs(2), "{took:?}");
}

#[test]
fn periodic_repair_finds_lost_entries() {
    let mut cluster = Cluster::connected(3);
    cluster.run_for(Duration::from_secs(1));
    // The entry is in no outbox, as after the loss of a frame.
    cluster.recover(0, 1, 1);
    let took = cluster.run_until_equal();
    assert!(took <= 3 * REPAIR_INTERVAL, "{took:?}");
}

#[test]
fn repair_finds_missing_entries_under_load() {
    let mut cluster = diverged(5_000, [0, 3]);
    cluster.connect(0, 1);
    cluster.run_until_equal();
    cluster.recover(1, 77, 77_777);
    for round in 0..2_000 {
        cluster.like(0, round, 5_000 + round);
        cluster.run_for(Duration::from_millis(10));
    }
    cluster.run_until_equal();
    cluster.assert_equal();
    assert_eq!(cluster.nodes[0].likes(), 5_000 + 3 + 1 + 2_000);
    let transferred =
        cluster.nodes.iter().map(|node| node.replica.repair_metrics().transferred_slots);
    assert_eq!(transferred.sum::<u64>(), 0);
}

#[test]
fn likes_in_transit_do_not_count_as_missing() {
    let mut cluster = diverged(5_000, [0, 0]);
    cluster.connect(0, 1);
    cluster.run_for(Duration::from_millis(100));
    // About 100 likes are in transit in each direction at any time.
    for number in 0..400_000 {
        cluster.like(number % 2, number / 3, 5_000 + number);
        if number % 60 == 0 {
            cluster.run_for(Duration::from_millis(1));
        }
    }
    let metrics = cluster.nodes[0].replica.repair_metrics();
    assert!(metrics.equal > 0, "{metrics:?}");
    assert_eq!((metrics.repaired, metrics.failed), (0, 0), "{metrics:?}");
    cluster.run_until_equal();
}

proptest::proptest! {
    #![proptest_config(proptest::prelude::ProptestConfig::with_cases(40))]

    /// Writes, failing links and slow disks in any order.
    #[test]
    fn replicas_converge_after_any_sequence_of_faults(
        steps in proptest::collection::vec((0..6u8, 0..3usize, 0..3usize, 0..200usize), 1..80)
    ) {
        let mut cluster = Cluster::connected(3);
        let mut cut = [[false; 3]; 3];
        for (step, a, b, number) in steps {
            let (one, other) = (a.min(b), a.max(b));
            match step {
                0 | 1 => cluster.like(a, number % 7, number),
                2 => {
                    let name = format!("user-{number}");
                    let post = format!("post-{}", number % 7);
                    let like = Like::new(&post, "like", &name).unwrap();
                    cluster.write(b, like, Action::Unlike);
                }
                3 if one != other && !cut[one][other] => {
                    cluster.disconnect(one, other);
                    cut[one][other] = true;
                }
                4 if one != other && cut[one][other] => {
                    cluster.connect(one, other);
                    cut[one][other] = false;
                }
                5 => {
                    cluster.nodes[a].disk_is_paused = number % 2 == 0;
                    cluster.persist(a);
                }
                _ => cluster.run_for(Duration::from_millis(number as u64)),
            }
        }
        for node in 0..3 {
            cluster.resume_disk(node);
        }
        for (one, other) in [(0, 1), (0, 2), (1, 2)] {
            if cut[one][other] {
                cluster.connect(one, other);
            }
        }
        cluster.run_until_equal();
        cluster.assert_equal();
        proptest::prop_assert!(cluster.closed.is_empty(), "{:?}", cluster.closed);
    }
}

#[test]
fn repair_queues_an_entry_once_however_slow_the_peer_is() {
    let bounds = Bounds { frame_entries: 1, frames_in_flight: 1, ..Bounds::default() };
    let mut cluster = Cluster::with_bounds(2, bounds);
    (0..30).for_each(|user| cluster.recover(0, 0, user));
    cluster.nodes[1].disk_is_paused = true;
    cluster.connect(0, 1);
    cluster.run_for(REPAIR_INTERVAL * 4);
    let replica = &cluster.nodes[0].replica;
    assert!(replica.repair_metrics().repaired > 3, "{:?}", replica.repair_metrics());
    assert_eq!(replica.backlog().outbox, 29, "one entry has arrived");
    cluster.resume_disk(1);
    cluster.run_until_equal();
}

#[test]
fn a_node_and_its_peer_see_how_far_a_long_repair_is_until_it_ends() {
    // The first node has most likes already, or none.
    for (held, is_copying) in [(39_000, false), (0, true)] {
        let bounds = Bounds { sketch_entries: 1_000, ..Bounds::default() };
        let mut cluster = Cluster::with_bounds(2, bounds);
        for (node, likes) in [(0, held), (1, 40_000)] {
            (0..likes).for_each(|post| cluster.recover(node, post, 0));
        }
        cluster.latency = Duration::from_millis(200);
        cluster.connect(0, 1);
        cluster.run_until("the peer hears of the progress", |cluster| {
            cluster.nodes[1].replica.peers()[0]
                .catch_up
                .is_some_and(|told| told.is_copying == is_copying && told.percent > 0)
        });
        assert!(cluster.nodes[0].replica.health_report().catch_up.is_some());
        cluster.run_until_equal();
        cluster.run_for(SETTLING_TIME * 2);
        assert_eq!(cluster.nodes[0].replica.health_report().catch_up, None);
        assert_eq!(cluster.nodes[1].replica.peers()[0].catch_up, None);
    }
}

#[test]
fn periodic_repair_rests_after_sketching_but_a_new_link_does_not_wait() {
    // A slot has about ten entries, so a round that sketches one rests for minutes.
    let bounds = Bounds { rest_per_entry: Duration::from_secs(60), ..Bounds::default() };
    let mut cluster = Cluster::with_bounds(2, bounds);
    (0..10_000).for_each(|post| (0..2).for_each(|node| cluster.recover(node, post, 0)));
    cluster.connect(0, 1);
    cluster.run_for(6 * REPAIR_INTERVAL);
    // Without clients, a heartbeat with another digest would begin a round at once.
    let run_with_a_client = |cluster: &mut Cluster, intervals: u32| {
        for action in [Action::Like, Action::Unlike].repeat(2 * intervals as usize) {
            cluster.write(0, like("bob"), action);
            cluster.run_for(REPAIR_INTERVAL / 4);
        }
    };
    // Each of the two nodes has its own turns.
    for user in 1..=2 {
        cluster.recover(0, 1, user);
        run_with_a_client(&mut cluster, 3);
        assert_eq!(cluster.nodes[1].likes(), cluster.nodes[0].likes());
        run_with_a_client(&mut cluster, 6);
    }
    cluster.recover(0, 1, 3);
    run_with_a_client(&mut cluster, 3);
    assert_eq!(cluster.nodes[1].likes(), 10_002);
    cluster.disconnect(0, 1);
    cluster.connect(0, 1);
    assert!(cluster.run_until_equal() < SETTLING_TIME);
}
