//! Nodes that leave the cluster, and members that are removed.

use std::time::{Duration, Instant};

use likewise_harness::binary::run;
use likewise_harness::bulk::write_all;
use likewise_harness::client::get;
use likewise_harness::cluster::Cluster;
use likewise_harness::load::Load;
use likewise_harness::node::{Node, ONE_COPY};
use likewise_harness::record::Record;
use likewise_harness::wait::{DETECTION_TIMEOUT, check, wait_until};
use likewise_replica::limits::{FRAMES_IN_FLIGHT_MAX, TICK_MIN};

use crate::events::Events;

/// Writes that the leaving node acknowledges.
const WRITES: usize = 300;

/// Likes in one request. The node has not replicated all of them when it begins to leave.
const MANY: usize = 20_000;

/// How long to write. A node sends one frame per tick, so there are then more frames than it sends without an
/// acknowledgement.
const FRAMES: Duration = TICK_MIN.saturating_mul(2 * FRAMES_IN_FLIGHT_MAX as u32);

/// How long the peers stay paused. A leaving node waits longer for them, and does not mark them as down so soon.
const SLOW: Duration = Duration::from_secs(1);

/// Makes the last node leave while clients write only to it. Checks that its peers have every acknowledged like.
fn check_leave(leave: impl FnOnce(&mut Node)) {
    let mut cluster = Cluster::start(3);
    let id = cluster.nodes[2].id();
    let mut record = Record::default();
    let load = Load::start(vec![cluster.nodes[2].url.clone()], MANY);
    load.wait_for_writes(WRITES);
    write_all(&cluster.nodes[2], 0, MANY, &mut record);
    let streams = [0, 1].map(|peer| Events::of(&cluster.nodes[peer].url));
    leave(&mut cluster.nodes[2]);
    let status = cluster.nodes[2].wait();
    assert!(status.success(), "{status}");
    record.merge(&load.stop());

    for (node, events) in cluster.running().zip(streams) {
        node.wait_until_member(&id, "left");
        events.until("left", &id);
        let down = events.named("down");
        assert!(down.iter().all(|event| event["id"] != id), "it was marked down first: {down:?}");
    }
    cluster.wait_until_formed();
    record.assert_exactly(&cluster.running().collect::<Vec<_>>());
    // Later, it is still shown as left and not as down.
    let view = cluster.nodes[0].view().unwrap();
    assert_eq!(view.state(&id), "left", "{view:?}");
}

#[test]
fn a_node_that_gets_sigterm_replicates_everything_first() {
    check_leave(|node| node.terminate());
}

#[test]
fn a_node_that_gets_a_leave_request_replicates_everything_first() {
    check_leave(|node| {
        let output = run(&["leave", "--url", &node.url]);
        assert!(output.status.success(), "{output:?}");
    });
}

/// The operator may delete the disk of a node that has left. With one copy, the node must therefore wait until its
/// peers have every acknowledged like.
#[test]
fn a_leaving_node_waits_for_slow_peers() {
    let mut cluster = Cluster::start_with(3, &[ONE_COPY]);
    let mut record = Record::default();
    cluster.nodes[..2].iter().for_each(Node::pause);
    let paused = Instant::now();
    for user in (0..).take_while(|_| paused.elapsed() < FRAMES) {
        write_all(&cluster.nodes[2], user, 1, &mut record);
    }
    cluster.nodes[2].terminate();
    let began = Instant::now();
    wait_until("the peers were paused long enough", DETECTION_TIMEOUT, || {
        let status = cluster.nodes[2].process_mut().exit_status();
        assert_eq!(status, None, "it left before its peers had every acknowledged like");
        check(began.elapsed() > SLOW, || "still paused".to_owned())
    });
    cluster.nodes[..2].iter().for_each(Node::resume);
    let status = cluster.nodes[2].wait();
    assert!(status.success(), "{status}");
    cluster.nodes.pop();
    record.assert_exactly(&cluster.running().collect::<Vec<_>>());
}

#[test]
fn a_node_that_stops_with_likes_that_no_peer_has_says_how_many() {
    let mut cluster = Cluster::start_with(2, &[ONE_COPY]);
    cluster.nodes[1].kill();
    let node = &mut cluster.nodes[0];
    write_all(node, 0, 100, &mut Record::default());
    assert!(node.stop().success());
    let warning = node.wait_for_log("no peer has confirmed");
    assert!(warning.contains("WARN") && warning.contains("changes=100"), "{warning}");
    node.restart();
    assert!(node.stop().success());
    node.wait_for_log("no peer has confirmed the likes that this node had at its start");
}

#[test]
fn a_node_that_left_can_join_again() {
    let mut cluster = Cluster::start(3);
    let id = cluster.nodes[1].id();
    let mut record = Record::default();
    assert!(cluster.nodes[1].stop().success());
    write_all(&cluster.nodes[0], 0, 100, &mut record);
    cluster.nodes[1].restart();
    cluster.wait_until_formed();
    assert_eq!(cluster.nodes[1].id(), id);
    record.assert_exactly(&cluster.running().collect::<Vec<_>>());
}

#[test]
fn only_a_dead_member_can_be_forgotten() {
    let mut cluster = Cluster::start(3);
    let id = cluster.nodes[2].id();
    cluster.nodes[2].kill();
    cluster.running().for_each(|node| node.wait_until_member(&id, "down"));
    let url = cluster.nodes[0].url.clone();
    let refused = run(&["forget", "b", "--url", &url]);
    assert_eq!(refused.status.code(), Some(1), "{refused:?}");
    let unknown = run(&["forget", "nobody", "--url", &url]);
    assert_eq!(unknown.status.code(), Some(1), "{unknown:?}");
    let forgotten = run(&["forget", "c", "--url", &url]);
    assert!(forgotten.status.success(), "{forgotten:?}");
    for node in cluster.running() {
        node.wait_for_view("it is removed", DETECTION_TIMEOUT, |view| view.member(&id).is_none());
    }
    cluster.wait_until_formed();

    cluster.nodes[2].restart();
    cluster.wait_until_formed();
    assert_eq!(cluster.nodes[2].id(), id);
}

/// Whether the first node waits for the last one with a consumer's cursor, once the last node has gone in this way.
fn feed_waits_after(go: impl FnOnce(&mut Cluster, &str)) -> bool {
    let mut cluster = Cluster::start(4);
    let id = cluster.nodes[3].id();
    let first = get(&format!("{}/v1/changes?after=now", cluster.nodes[3].url)).unwrap();
    go(&mut cluster, &id);
    let cursor = first["next"].as_str().unwrap();
    let page = get(&format!("{}/v1/changes?after={cursor}", cluster.nodes[0].url)).unwrap();
    page["unavailable"].as_array().is_some_and(|shards| !shards.is_empty())
}

fn stop_last(cluster: &mut Cluster, id: &str) {
    assert!(cluster.nodes[3].stop().success());
    cluster.nodes[0].wait_until_member(id, "left");
}

#[test]
fn the_change_feed_waits_for_a_node_that_may_only_restart() {
    assert!(feed_waits_after(stop_last));
}

fn remove_last(cluster: &mut Cluster, id: &str) {
    assert!(run(&["leave", "--url", &cluster.nodes[3].url]).status.success());
    assert!(cluster.nodes[3].wait().success());
    cluster.nodes[0].wait_until_member(id, "left");
}

#[test]
fn the_change_feed_does_not_wait_for_a_node_that_was_asked_to_leave() {
    assert!(!feed_waits_after(remove_last));
}

#[test]
fn a_restarted_node_remembers_that_a_node_was_asked_to_leave() {
    assert!(!feed_waits_after(|cluster, id| {
        remove_last(cluster, id);
        assert!(cluster.nodes[0].stop().success());
        cluster.nodes[0].restart();
        cluster.wait_until_formed();
    }));
}

#[test]
fn the_change_feed_does_not_wait_for_a_forgotten_node() {
    assert!(!feed_waits_after(|cluster, id| {
        stop_last(cluster, id);
        assert!(run(&["forget", id, "--url", &cluster.nodes[0].url]).status.success());
        cluster.nodes[0]
            .wait_for_view("it is removed", DETECTION_TIMEOUT, |view| view.member(id).is_none());
    }));
}
