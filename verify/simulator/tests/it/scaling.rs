//! Tests of the measurements by cluster size.

use std::time::Duration;

use likewise_sim::scaling::traffic::Purpose;
use likewise_sim::scaling::{Measurement, Setup, measure};

fn measure_three_nodes(seed: u64) -> Measurement {
    measure_nodes(3, seed)
}

fn measure_nodes(nodes: usize, seed: u64) -> Measurement {
    let second = Duration::from_secs(1);
    let setup = Setup {
        nodes,
        shards: 1,
        seed,
        likes_a_second: 100.0,
        before: second,
        time: 10 * second,
        timeout: second,
    };
    measure(&setup).expect("all likes are replicated in time")
}

#[test]
fn a_seed_gives_the_same_results() {
    assert_eq!(measure_three_nodes(1), measure_three_nodes(1));
    assert_ne!(measure_three_nodes(1), measure_three_nodes(2));
}

#[test]
fn each_like_is_sent_once_to_each_other_node() {
    let measured = measure_three_nodes(3);
    let per_node = measured.likes as f64 / 10.0 * 2.0 / 3.0;
    let frames = measured.traffic.of(Purpose::Replication).messages;
    // Likes in the same tick share a frame.
    assert!(
        (0.9 * per_node..=1.01 * per_node).contains(&frames),
        "{frames} frames for {per_node} likes"
    );
    let acknowledged = measured.traffic.of(Purpose::Acknowledgement).messages;
    assert!(
        (acknowledged - frames).abs() < 1.0,
        "{acknowledged} acknowledgements for {frames} frames"
    );
    assert!(measured.all.max > measured.all.p50 && measured.all.max < Duration::from_millis(12));
}

#[test]
fn with_shards_a_like_is_sent_only_to_its_shard() {
    let setup = |shards| Setup {
        nodes: 9,
        shards,
        seed: 5,
        likes_a_second: 100.0,
        before: Duration::from_secs(1),
        time: Duration::from_secs(10),
        timeout: Duration::from_secs(1),
    };
    let [whole, sharded] = [1, 3].map(|shards| measure(&setup(shards)).unwrap());
    let sent = |measured: &Measurement, purpose| measured.traffic.of(purpose).messages;
    let ratio = sent(&sharded, Purpose::Replication) / sent(&whole, Purpose::Replication);
    assert!((0.2..0.3).contains(&ratio), "two of eight others get a like, not {ratio} of all");
    assert_eq!(sent(&whole, Purpose::Forwarding), 0.0);
    assert!(sharded.answers.p50 > whole.answers.p50, "most likes take a hop");
}

#[test]
fn the_number_of_member_lists_per_node_does_not_grow_with_the_cluster() {
    let messages = |nodes| measure_nodes(nodes, 4).traffic.of(Purpose::Views).messages;
    let (few, many) = (messages(5), messages(20));
    assert!(few > 0.0 && many < 1.3 * few, "{many} per second with 20 nodes, and {few} with 5");
}
