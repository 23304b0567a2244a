//! Clicks wait neither for long jobs nor for the window of frames. All times here are simulated.

use likewise_replica::limits::{
    Bounds, CLICKING_TIME, ERASURE_RESTING_TIME_MAX, FRAME_ENTRIES_MAX, SWEEP_STEP,
    UNTIMED_STEP_INTERVAL,
};
use likewise_replica::request::memory::Memory;
use likewise_state::floor::{Floor, FloorChange};

use super::cluster::Cluster;
use super::copies::{in_zone, start};
use super::shards::Sharded;
use super::*;

#[test]
fn each_of_many_clicks_takes_about_one_round_trip() {
    let round_trip = Duration::from_millis(280);
    let interval = Duration::from_millis(4);
    let mut cluster = start(&[in_zone("x"), in_zone("y")], &["a"], Bounds::default());
    cluster.latency = round_trip / 2;
    cluster.commit(0, Writes::one(like("first"), Action::Like, None)).unwrap();
    let open_max = (round_trip * 9 / 8).div_duration_f64(interval) as usize;
    for clicks in 1..=500 {
        cluster.like(0, 0, clicks);
        cluster.run_for(interval);
        let open = clicks - cluster.nodes[0].answers.len();
        assert!(open <= open_max, "{open} of {clicks} clicks have no answer");
    }
    assert!(cluster.nodes[0].answers.values().all(|answer| matches!(answer, Answer::Write(Ok(_)))));
}

#[test]
fn one_turn_makes_or_merges_one_full_frame() {
    let mut cluster = Cluster::connected(2);
    cluster.run_for(Duration::from_secs(3));
    cluster.disconnect(0, 1);
    (0..4 * FRAME_ENTRIES_MAX).for_each(|user| cluster.like(0, 0, user));
    cluster.connect(0, 1);
    let bytes_of_two_turns = cluster.frame_bytes;
    // The frames collect at the peer.
    cluster.handle(1, Input::Memory(Memory::Critical));
    cluster.run_for(Duration::from_millis(100));
    assert!(bytes_of_two_turns < cluster.frame_bytes * 3 / 4);

    cluster.nodes[1].disk_is_paused = true;
    cluster.handle(1, Input::Memory(Memory::Available));
    assert_eq!(cluster.nodes[1].likes(), FRAME_ENTRIES_MAX as u64);
    cluster.run_for(Duration::ZERO);
    assert_eq!(cluster.nodes[1].likes(), 4 * FRAME_ENTRIES_MAX as u64);
}

/// Two nodes. Node 0 has begun to erase a user, which takes 250 steps. Before, a user has clicked at these nodes.
fn erasing_after_clicks_at(nodes: &[usize]) -> Cluster {
    let mut cluster = Cluster::new(2);
    (0..2).for_each(|node| (0..250 * SWEEP_STEP).for_each(|post| cluster.recover(node, post, 0)));
    cluster.connect(0, 1);
    cluster.run_for(Duration::from_secs(3));
    nodes.iter().for_each(|&node| cluster.like(node, 0, 1));
    cluster.run_for(Duration::from_millis(100));
    let mut erasure = Writes::default();
    erasure.push_floor(Floor::User(like("user-0").user), FloorChange::Close, 1_000_000);
    cluster.write_all(0, erasure);
    cluster
}

fn time_until_erased(mut cluster: Cluster) -> Duration {
    cluster.run_until("erased", |cluster| !cluster.nodes[0].state.is_erasing())
}

#[test]
fn an_erasure_rests_only_while_users_click_at_some_node() {
    assert_eq!(time_until_erased(erasing_after_clicks_at(&[])), Duration::ZERO);
    for node in [0, 1] {
        assert!(time_until_erased(erasing_after_clicks_at(&[node])) > 5 * UNTIMED_STEP_INTERVAL);
    }
}

#[test]
fn an_erasure_that_has_taken_long_rests_no_more() {
    let mut cluster = erasing_after_clicks_at(&[0]);
    cluster.now += ERASURE_RESTING_TIME_MAX;
    assert!(cluster.nodes[0].state.is_erasing());
    cluster.like(0, 0, 2);
    assert_eq!(time_until_erased(cluster), Duration::ZERO);
}

#[test]
fn healthy_nodes_sketch_nothing_while_they_erase() {
    let mut cluster = erasing_after_clicks_at(&[0]);
    let sketched = cluster.sketched_slots;
    // A node that is about to leave compares its state with those of its peers.
    cluster.handle(0, Input::Leaving);
    while cluster.nodes[0].state.is_erasing() {
        assert_eq!(cluster.sketched_slots, sketched);
        cluster.run_for(UNTIMED_STEP_INTERVAL);
    }
    cluster.run_until_equal();
}

/// The nodes at which long jobs give way to clicks at present.
fn nodes_that_give_way(cluster: &Cluster) -> Vec<usize> {
    let nodes = 0..cluster.nodes.len();
    nodes.filter(|&node| cluster.now < cluster.nodes[node].replica.clicks_until()).collect()
}

/// Node 0 gets two clicks in each turn, for three seconds. Checks that all nodes give way all the time, and only that long.
fn assert_that_all_nodes_give_way(cluster: &mut Cluster, post: &str) {
    let all = Vec::from_iter(0..cluster.nodes.len());
    cluster.run_for(2 * CLICKING_TIME);
    for turn in 0..30 {
        let users = [format!("ann-{turn}"), format!("bob-{turn}")];
        let likes = users.iter().map(|user| Like::new(post, "like", user).unwrap());
        cluster.write_in_one_turn(0, likes.map(|like| Writes::one(like, Action::Like, None)));
        cluster.run_for(Duration::from_millis(100));
        assert_eq!(nodes_that_give_way(cluster), all, "turn {turn}");
    }
    cluster.run_for(CLICKING_TIME);
    assert_eq!(nodes_that_give_way(cluster), [0; 0]);
}

#[test]
fn a_node_that_gets_several_clicks_in_each_frame_gives_way() {
    assert_that_all_nodes_give_way(&mut Cluster::connected(2), "post");
}

#[test]
fn a_node_that_gets_only_bundles_of_clicks_gives_way() {
    let mut world = Sharded::new(2, Bounds::default());
    let post = world.post_of(1);
    // The first click lets node 0 choose the node that it asks in the other shard.
    world.like(0, &post, "first").unwrap();
    assert_that_all_nodes_give_way(&mut world.cluster, &post);
}

#[test]
fn the_repair_of_a_single_like_is_no_click() {
    let mut cluster = Cluster::new(2);
    for node in 0..2 {
        cluster.recover(node, 0, 0);
    }
    cluster.recover(0, 0, 1);
    cluster.connect(0, 1);
    cluster.run_until_equal();
    assert_eq!(nodes_that_give_way(&cluster), [0; 0]);
}
