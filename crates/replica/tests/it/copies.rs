//! Writes wait for copies in other zones. The simulator destroys zones at any moment; these tests show single rules.

use likewise_replica::cluster::copies::{CopySettings, Storage};
use likewise_replica::cluster::shard::Shards;
use likewise_replica::limits::{Bounds, COPIES_TIMEOUT, FRAME_ENTRIES_MAX};
use likewise_replica::request::memory::Memory;
use likewise_state::id::PostId;

use super::cluster::Cluster;
use super::*;

const MOMENT: Duration = Duration::from_millis(100);

/// The time in which new voters become active, also in several shards.
const FOUNDING_TIME: Duration = Duration::from_secs(2);

/// The settings of a node that syncs, and wants two copies.
pub(crate) fn in_zone(zone: &str) -> CopySettings {
    CopySettings { zone: Some(zone.to_owned()), min_copies: 2, storage: Storage::SyncedDisk }
}

/// Linked nodes with these settings. They belong to these shards in turn.
pub(crate) fn start(settings: &[CopySettings], shards: &[&str], bounds: Bounds) -> Cluster {
    let mut cluster = Cluster::with_bounds(settings.len(), bounds);
    // A single name stands for a cluster without shards.
    let list = Shards::new(shards.iter().map(|&name| name.to_owned())).ok();
    for (node, copies) in settings.iter().enumerate() {
        cluster.nodes[node].copies = copies.clone();
        if list.is_some() {
            cluster.nodes[node].shard = shards[node % shards.len()].into();
        }
    }
    cluster.list_voters();
    (0..settings.len()).for_each(|node| cluster.start_in_shard(node, list.clone()));
    cluster.form();
    cluster.run_for(FOUNDING_TIME);
    cluster
}

fn in_zones(zones: &[&str]) -> Cluster {
    start(&Vec::from_iter(zones.iter().map(|zone| in_zone(zone))), &["a"], Bounds::default())
}

fn like_of(user: &str) -> Writes {
    Writes::one(like(user), Action::Like, None)
}

/// Whether a request has no answer after a moment.
fn waits(cluster: &mut Cluster, node: usize, request: u64) -> bool {
    cluster.run_for(MOMENT);
    !cluster.nodes[node].answers.contains_key(&request)
}

#[test]
fn a_like_waits_for_the_own_disk_and_for_one_in_another_zone() {
    for slow in [0, 2] {
        let mut cluster = in_zones(&["x", "x", "y"]);
        cluster.nodes[slow].disk_is_paused = true;
        let request = cluster.write_all(0, like_of("ann"));
        assert!(waits(&mut cluster, 0, request), "node {slow} has not synced");
        cluster.resume_disk(slow);
        assert!(matches!(cluster.answer(0, request), Answer::Write(Ok(_))));
    }
}

#[test]
fn a_retry_that_changes_nothing_waits_for_the_copies_of_the_first_attempt() {
    let mut cluster = in_zones(&["x", "y"]);
    cluster.nodes[1].disk_is_paused = true;
    let began = cluster.now;
    assert_eq!(cluster.commit(0, like_of("ann")), Err(RequestError::CopiesUnconfirmed));
    assert_eq!(cluster.now - began, COPIES_TIMEOUT);
    let retry = cluster.write_all(0, like_of("ann"));
    assert!(waits(&mut cluster, 0, retry));
    cluster.resume_disk(1);
    assert!(matches!(cluster.answer(0, retry), Answer::Write(Ok(_))));
}

#[test]
fn a_new_link_sends_the_waiting_write_sets_again() {
    let mut cluster = in_zones(&["x", "y"]);
    let request = cluster.write_all(0, like_of("ann"));
    cluster.disconnect(0, 1);
    assert!(waits(&mut cluster, 0, request));
    cluster.connect(0, 1);
    assert!(matches!(cluster.answer(0, request), Answer::Write(Ok(_))));
}

#[test]
fn a_node_without_enough_zones_writes_nothing_and_still_passes_barriers() {
    let without_syncs = CopySettings { storage: Storage::Disk, min_copies: 1, ..in_zone("z") };
    let mut cluster = start(
        &[in_zone("x"), in_zone("x"), in_zone("y"), without_syncs],
        &["a"],
        Bounds::default(),
    );
    assert_eq!(cluster.nodes[0].replica.copy_status().lowest_wanted, 1);
    cluster.disconnect(0, 2);
    let error = cluster.commit(0, like_of("ann")).unwrap_err();
    assert!(error.to_string().contains("only 1 of the 2 zones"), "{error}");
    assert_eq!(cluster.nodes[0].likes(), 0);
    assert_eq!(cluster.commit(0, Writes::default()), Ok(Vec::new()));
}

#[test]
fn a_full_peer_does_not_count_and_the_error_names_the_remedy() {
    let mut cluster = in_zones(&["x", "y"]);
    cluster.handle(1, Input::Memory(Memory::Critical));
    cluster.run_for(MOMENT);
    let error = cluster.commit(0, like_of("ann")).unwrap_err();
    assert!(error.to_string().contains("memory-max"), "{error}");
    cluster.handle(1, Input::Memory(Memory::Available));
    cluster.run_for(MOMENT);
    assert!(cluster.commit(0, like_of("ann")).is_ok());
}

#[test]
fn a_slow_third_peer_holds_nothing_up_and_a_write_set_may_be_larger_than_a_frame_and_an_outbox() {
    let bounds = Bounds {
        batch_requests: 4,
        frame_entries: 3,
        frames_in_flight: 2,
        outbox_entries: 2,
        ..Bounds::default()
    };
    let mut cluster = start(&["x", "y", "z"].map(in_zone), &["a"], bounds);
    cluster.nodes[2].disk_is_paused = true;
    for round in 1..=20 {
        let mut writes = Writes::default();
        (0..10).for_each(|user| {
            writes.push(like(&format!("{round}-{user}")), Action::Like, None, None)
        });
        assert!(cluster.commit(0, writes).is_ok());
        assert_eq!(cluster.nodes[1].likes(), 10 * round);
    }
}

#[test]
fn requests_beyond_the_bound_of_the_queue_are_refused() {
    let bounds = Bounds { batch_requests: 4, ..Bounds::default() };
    let mut cluster = start(&["x", "y"].map(in_zone), &["a"], bounds);
    cluster.nodes[1].disk_is_paused = true;
    (0..4).for_each(|user| cluster.like(0, 0, user));
    assert_eq!(cluster.commit(0, like_of("ann")), Err(RequestError::Overloaded));
}

/// Nodes 0, 2 and 4 are of shard a, and the others of shard b. Returns a post of shard b too.
pub(crate) fn two_shards() -> (Cluster, String) {
    let cluster =
        start(&["x", "x", "y", "y", "z", "z"].map(in_zone), &["a", "b"], Bounds::default());
    let node = &cluster.nodes[0];
    let is_elsewhere =
        |post: &String| !node.replica.directory().has(node.state.slot(PostId::new(post).unwrap()));
    let post = (0..).map(|number| format!("post-{number}")).find(is_elsewhere).unwrap();
    (cluster, post)
}

/// Likes a post through a node, and returns the node that it has asked.
fn forward(cluster: &mut Cluster, node: usize, post: &str) -> Result<NodeId, RequestError> {
    let like = Like::new(post, "like", "ann").unwrap();
    cluster.commit(node, Writes::one(like, Action::Like, None))?;
    let node = &cluster.nodes[node];
    Ok(node.replica.asked_node(node.state.slot(like.post)).unwrap())
}

#[test]
fn a_forwarded_write_stays_in_its_zone() {
    let (mut cluster, post) = two_shards();
    for node in [0, 2, 4] {
        assert_eq!(forward(&mut cluster, node, &post), Ok(NodeId(node as u64 + 1)));
    }
}

#[test]
fn a_forwarded_write_goes_to_a_node_that_reaches_enough_zones() {
    let (mut cluster, post) = two_shards();
    cluster.disconnect_from(1, [3, 5]);
    assert_ne!(forward(&mut cluster, 0, &post).unwrap(), NodeId(1));
    cluster.disconnect(3, 5);
    assert_eq!(forward(&mut cluster, 0, &post), Err(RequestError::ShardReadOnly("b".to_owned())));
}

/// Likes of this many new users, in one request.
fn likes_of(round: usize, users: usize) -> Writes {
    let mut writes = Writes::default();
    for user in 0..users {
        writes.push(like(&format!("{round}-{user}")), Action::Like, None, None);
    }
    writes
}

#[test]
fn a_like_travels_only_in_its_write_set() {
    let mut cluster = in_zones(&["x", "y", "z"]);
    cluster.latency = Duration::from_millis(7);
    let sizes = [1, 1, 300, 1, FRAME_ENTRIES_MAX + 1, 1, 1, 20];
    for (round, users) in sizes.into_iter().enumerate() {
        cluster.write_all(0, likes_of(round, users));
        cluster.run_for(Duration::from_millis(2));
    }
    cluster.run_for(MOMENT);
    cluster.assert_equal();
    assert_eq!(cluster.frame_bytes, 0);
}

#[test]
fn a_peer_that_has_missed_write_sets_gets_their_likes_without_repair() {
    let bounds = Bounds { frames_in_flight: 2, ..Bounds::default() };
    let mut cluster = start(&["x", "y", "z"].map(in_zone), &["a"], bounds);
    cluster.nodes[2].disk_is_paused = true;
    for round in 0..5 {
        cluster.commit(0, likes_of(round, 3)).unwrap();
    }
    // This request still waits when the slow peer has room again.
    cluster.nodes[1].disk_is_paused = true;
    cluster.write_all(0, likes_of(5, 3));
    cluster.resume_disk(2);
    cluster.run_for(MOMENT);
    assert_eq!(cluster.nodes[2].likes(), 18);
    assert_eq!(cluster.sketched_slots, 0);
}

#[test]
fn the_likes_of_a_lost_write_set_go_into_the_backlog() {
    let mut cluster = in_zones(&["x", "y", "z"]);
    let request = cluster.write_all(0, like_of("ann"));
    cluster.disconnect(0, 2);
    assert!(matches!(cluster.answer(0, request), Answer::Write(Ok(_))));
    cluster.connect(0, 2);
    cluster.run_for(Duration::from_millis(10));
    assert_eq!(cluster.nodes[2].likes(), 1);
    assert_eq!(cluster.sketched_slots, 0);
}
