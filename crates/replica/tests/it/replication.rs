//! Replication sends each change to each peer once, and the peer acknowledges it when it is durable.

use likewise_replica::cluster::member::LinkId;
use likewise_replica::limits::{
    BATCH_BYTES_FROM_PEERS, FRAMES_IN_FLIGHT_MAX, OUTBOX_ENTRIES_MAX, REPAIR_INTERVAL, TICK_MIN,
};
use likewise_replica::message::Message;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::PostId;
use likewise_state::length::CausalLength;

use super::cluster::Cluster;
use super::deletions::change_at;
use super::*;

/// Within this time no repair runs, so entries arrive only by replication.
const BEFORE_REPAIR: Duration = Duration::from_millis(900);

/// A connected cluster that has run for [`BEFORE_REPAIR`].
fn started(nodes: usize) -> Cluster {
    let mut cluster = Cluster::connected(nodes);
    cluster.run_for(BEFORE_REPAIR);
    cluster
}

#[test]
fn a_like_reaches_all_nodes_within_a_tick() {
    let mut cluster = started(5);
    cluster.like(2, 1, 1);
    let took = cluster.run_until_equal();
    assert!(took <= TICK_MIN, "{took:?}");
    assert_eq!(cluster.nodes[4].likes(), 1);
    cluster.run_for(Duration::from_millis(20));
    assert!(cluster.nodes.iter().all(|node| node.replica.is_flushed()));
}

#[test]
fn likes_of_one_tick_share_a_frame() {
    let mut cluster = started(2);
    let before = cluster.frame_bytes;
    cluster.like(0, 1, 0);
    for user in 1..1_000 {
        cluster.like(0, 1, user);
    }
    cluster.run_until_equal();
    let bytes = cluster.frame_bytes - before;
    assert!(bytes < 1_000 * 14, "{bytes} bytes: the post id is repeated");
}

#[test]
fn changes_of_one_like_in_the_outbox_are_sent_as_one_entry() {
    let mut cluster = started(2);
    cluster.like(0, 1, 1);
    let before = cluster.frame_bytes;
    for toggle in 0..100 {
        let action = if toggle % 2 == 0 { Action::Unlike } else { Action::Like };
        cluster.write(0, Like::new("post-1", "like", "user-1").unwrap(), action);
    }
    cluster.run_until_equal();
    assert!(cluster.frame_bytes - before < 100, "the changes were not merged into one entry");
}

#[test]
fn a_frame_is_acknowledged_when_it_is_durable_at_the_peer() {
    let mut cluster = started(2);
    cluster.nodes[1].disk_is_paused = true;
    cluster.like(0, 1, 1);
    cluster.run_for(Duration::from_secs(1));
    assert_eq!(cluster.nodes[1].likes(), 1);
    assert!(!cluster.nodes[0].replica.is_flushed());
    cluster.resume_disk(1);
    cluster.run_for(Duration::from_millis(10));
    assert!(cluster.nodes[0].replica.is_flushed());
}

#[test]
fn a_slow_peer_does_not_delay_others_or_lose_likes() {
    let mut cluster = started(3);
    cluster.nodes[1].disk_is_paused = true;
    for user in 0..20_000 {
        cluster.like(0, user / 10, user);
        if user % 100 == 0 {
            cluster.run_for(Duration::from_millis(1));
        }
    }
    cluster.run_until("replicated to the fast peer", |cluster| cluster.nodes[2].likes() == 20_000);
    cluster.run_for(Duration::from_millis(2));
    let views = cluster.nodes[0].replica.peers();
    assert!(views[0].outbox > 0 && views[0].lag > Duration::from_millis(100), "{views:?}");
    assert_eq!(views[1].outbox, 0, "{views:?}");
    let arrived = cluster.nodes[1].likes();
    assert!(arrived < 20_000, "{arrived} likes in {FRAMES_IN_FLIGHT_MAX} frames");
    cluster.resume_disk(1);
    cluster.run_until_equal();
}

#[test]
fn repair_sends_the_entries_of_an_overflowed_outbox() {
    let mut cluster = Cluster::connected(2);
    // Both nodes have made their first comparison, and the next one is not due yet.
    cluster.run_for(Duration::from_secs(2));
    cluster.nodes[1].disk_is_paused = true;
    let mut user = 0;
    while cluster.nodes[0].replica.repair_metrics().overflows == 0 {
        let mut writes = Writes::default();
        let names: Vec<String> = (user..user + 4_096).map(|user| user.to_string()).collect();
        for name in &names {
            writes.push(like(name), Action::Like, None, None);
        }
        user += 4_096;
        assert!(user < 2 * OUTBOX_ENTRIES_MAX, "the outbox is unbounded");
        cluster.handle(0, Input::Write { request: RequestId(user as u64), writes });
    }
    cluster.resume_disk(1);
    // An overflow triggers a repair at once, not at the next interval.
    let took = cluster.run_until_equal();
    assert!(took < REPAIR_INTERVAL / 2, "{took:?}");
    assert_eq!(cluster.nodes[1].likes(), user as u64);
}

#[test]
fn a_peer_with_a_full_disk_catches_up_after_space_is_freed() {
    let mut cluster = started(2);
    cluster.nodes[1].disk_is_paused = true;
    cluster.like(1, 0, 0);
    // More frames than the window allows, some of them before the stall is reported.
    for user in 0..2 * FRAMES_IN_FLIGHT_MAX {
        cluster.like(0, 1, user);
        cluster.run_for(TICK_MIN);
        if user == FRAMES_IN_FLIGHT_MAX / 2 {
            cluster.handle(1, Input::JournalStalled);
        }
    }
    cluster.run_for(Duration::from_secs(30));
    assert!(
        cluster.nodes[1].likes() < FRAMES_IN_FLIGHT_MAX as u64,
        "the stalled node merged too many frames"
    );
    let comparisons = cluster.comparisons;
    cluster.run_for(Duration::from_secs(30));
    assert!(
        cluster.comparisons - comparisons < 12,
        "a full disk must not cause repairs at its peers"
    );
    cluster.resume_disk(1);
    cluster.run_until_equal();
    assert_eq!(cluster.nodes[1].likes(), 1 + 2 * FRAMES_IN_FLIGHT_MAX as u64);
    cluster.run_for(Duration::from_secs(10));
    assert!(cluster.nodes.iter().all(|node| node.replica.is_flushed()));
    assert!(cluster.closed.is_empty(), "{:?}", cluster.closed);
}

#[test]
fn frames_received_before_a_stall_are_acknowledged_after_it() {
    let mut cluster = started(2);
    cluster.nodes[1].disk_is_paused = true;
    cluster.like(1, 0, 0);
    // The window is full, so no later frame can acknowledge these.
    for user in 0..2 * FRAMES_IN_FLIGHT_MAX {
        cluster.like(0, 1, user);
        cluster.run_for(TICK_MIN);
    }
    cluster.handle(1, Input::JournalStalled);
    cluster.run_for(Duration::from_secs(1));
    cluster.resume_disk(1);
    cluster.run_until_equal();
    cluster.run_for(Duration::from_secs(10));
    assert!(cluster.nodes[0].replica.is_flushed());
}

#[test]
fn frames_of_closed_links_are_dropped() {
    let mut cluster = Cluster::connected(2);
    cluster.nodes[1].disk_is_paused = true;
    for user in 0..40 {
        cluster.like(0, 1, user);
        cluster.run_for(TICK_MIN);
        cluster.disconnect(0, 1);
        cluster.connect(0, 1);
    }
    let backlog = cluster.nodes[1].replica.backlog();
    assert!(backlog.waiting <= FRAMES_IN_FLIGHT_MAX, "{backlog:?}");
    cluster.resume_disk(1);
    cluster.run_until_equal();
}

#[test]
fn a_peer_with_a_failed_disk_does_not_affect_others() {
    let mut cluster = started(3);
    cluster.handle(1, Input::JournalFailed);
    for user in 0..1_000 {
        cluster.like(0, user / 10, user);
    }
    cluster.run_for(Duration::from_secs(20));
    assert_eq!((cluster.nodes[1].likes(), cluster.nodes[2].likes()), (0, 1_000));
    let sent = cluster.repair_bytes;
    cluster.run_for(Duration::from_secs(60));
    let bytes_per_second = (cluster.repair_bytes - sent) / 60;
    assert!(bytes_per_second < 200, "{bytes_per_second} bytes of repair per second");
    assert!(cluster.closed.is_empty(), "{:?}", cluster.closed);
}

#[test]
fn a_node_does_not_leave_its_data_to_a_failed_disk() {
    for has_failed in [false, true] {
        let mut cluster = Cluster::connected(2);
        cluster.run_for(Duration::from_secs(10));
        // Node 1 sends its change at once, and loses it with the next start.
        cluster.nodes[1].disk_is_paused = has_failed;
        cluster.like(1, 1, 1);
        cluster.run_for(BEFORE_REPAIR);
        if has_failed {
            cluster.handle(1, Input::JournalFailed);
        }
        assert_eq!((cluster.nodes[0].likes(), cluster.nodes[1].likes()), (1, 1));
        cluster.handle(0, Input::Leaving);
        assert!(!cluster.nodes[0].replica.is_flushed(), "the states are compared once more");
        cluster.run_for(Duration::from_secs(1));
        assert_eq!(cluster.nodes[0].replica.is_flushed(), !has_failed);
    }
}

#[test]
fn a_peer_that_exceeds_its_window_is_disconnected() {
    let mut cluster = Cluster::new(2);
    cluster.open(0, 1);
    cluster.nodes[1].disk_is_paused = true;
    for frame in 0..=FRAMES_IN_FLIGHT_MAX as u64 {
        assert!(cluster.closed.is_empty(), "{:?}", cluster.closed);
        let mut delta = Delta::default();
        delta.push(like(&frame.to_string()), CausalLength::LIKED_ONCE);
        let message = Message::Delta { frame, delta }.encode();
        cluster.handle(1, Input::Received { link: LinkId(1), message });
    }
    assert!(cluster.closed[0].contains("frames at once"), "{:?}", cluster.closed);
}

#[test]
fn entries_that_wait_for_the_disk_are_bounded() {
    let mut cluster = started(4);
    cluster.nodes[0].disk_is_paused = true;
    let long = "u".repeat(480);
    for node in 1..4 {
        for round in 0..10 {
            let mut writes = Writes::default();
            let names: Vec<String> =
                (0..4_096).map(|n| format!("{long}-{node}-{round}-{n}")).collect();
            names.iter().for_each(|name| writes.push(like(name), Action::Like, None, None));
            cluster.handle(node, Input::Write { request: RequestId(1_000 + round), writes });
        }
    }
    cluster.run_for(Duration::from_secs(3));
    // One batch is being persisted and one is filling. Each exceeds the limit by at most one frame.
    let held = cluster.nodes[0].state.totals().likes * 480;
    assert!(held < 2 * (BATCH_BYTES_FROM_PEERS as u64 + (2 << 20)), "{held} bytes");
    let request = cluster.write(0, like("a-client"), Action::Like);
    assert!(!cluster.nodes[0].answers.contains_key(&request), "the write of a client was refused");
    cluster.resume_disk(0);
    cluster.run_until_equal();
    assert_eq!(cluster.nodes[0].likes(), 3 * 10 * 4_096 + 1);
}

#[test]
fn a_deletion_reaches_every_node_and_wins_over_what_a_lagging_one_brings() {
    let mut cluster = Cluster::connected(3);
    (0..400).for_each(|user| cluster.like(user % 3, 0, user));
    cluster.run_until_equal();
    cluster.disconnect(0, 2);
    cluster.disconnect(1, 2);
    let post = PostId::new("post-0").unwrap();
    let writes = change_at(Floor::Post(post), FloorChange::Close, 1_772_352_900_000_000);
    cluster.write_all(0, writes);
    cluster.like(2, 0, 1_000);
    cluster.run_for(Duration::from_secs(1));
    assert_eq!([0, 1, 2].map(|node| cluster.nodes[node].likes()), [0, 0, 401]);
    cluster.connect(0, 2);
    cluster.connect(1, 2);
    cluster.run_until_equal();
    cluster.assert_equal();
    assert_eq!([0, 1, 2].map(|node| cluster.nodes[node].likes()), [0, 0, 0]);
}
