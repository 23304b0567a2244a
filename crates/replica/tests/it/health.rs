//! Single rules of health that the simulator does not check. It checks when a node must and must not doubt its likes.

use likewise_replica::cluster::copies::Shortage;
use likewise_replica::limits::{
    Bounds, CONTACT_TIMEOUT, DOUBT_TIME, HEARTBEAT_INTERVAL, NEW_MEMBER_TIME, ZONE_RETURN_TIME,
};
use likewise_replica::shards::forwarding::Question;
use likewise_state::query::posts::ValueOf;
use likewise_state::slot::{SLOTS, Slots};

use super::cluster::Cluster;
use super::copies::{in_zone, start};
use super::*;

/// Long enough to notice a silent peer.
const SILENCE: Duration = CONTACT_TIMEOUT.saturating_add(HEARTBEAT_INTERVAL);

/// Three nodes in three zones for each of these shards, which know their members. They belong to the shards in turn.
fn recipe(shards: &[&str]) -> Cluster {
    let zones = ["x", "y", "z"].into_iter().flat_map(|zone| vec![in_zone(zone); shards.len()]);
    let mut cluster = start(&Vec::from_iter(zones), shards, Bounds::default());
    let nodes = cluster.nodes.len();
    for node in 0..nodes {
        let others = (node % shards.len()..nodes).step_by(shards.len()).filter(|&it| it != node);
        cluster.handle(node, Input::ShardMembers(others.map(|it| NodeId(it as u64)).collect()));
    }
    cluster.run_for(2 * HEARTBEAT_INTERVAL);
    cluster
}

fn health(cluster: &Cluster, node: usize) -> Health {
    cluster.nodes[node].replica.health()
}

/// The node of the other shard that gets a read of node 0.
fn asked(cluster: &mut Cluster) -> u64 {
    let slot = (0..SLOTS).find(|&slot| !cluster.nodes[0].replica.directory().has(slot)).unwrap();
    let question = Question::read(&ValueOf(like("ann")), Slots::one(slot));
    let request = cluster.request(0, |request| Input::Ask { request, question });
    assert!(matches!(cluster.answer(0, request), Answer::Query(Ok(_))));
    cluster.nodes[0].replica.asked_node(slot).unwrap().0
}

#[test]
fn a_node_that_returns_takes_no_write_until_it_has_the_likes_that_it_missed() {
    let mut cluster = recipe(&["a"]);
    cluster.disconnect_from(2, 0..2);
    cluster.commit(0, Writes::one(like("ann"), Action::Like, None)).unwrap();
    cluster.run_for(SILENCE);
    assert_eq!([0, 2].map(|node| health(&cluster, node)), [Health::Current, Health::Unsure]);
    cluster.connect(2, 1);
    cluster.run_until("zones", |cluster| cluster.nodes[2].replica.copy_status().reachable == 2);
    let unlike = || Writes::one(like("ann"), Action::Unlike, None);
    assert_eq!(cluster.commit(2, unlike()), Err(RequestError::TooFewCopies(Shortage::CatchingUp)));
    cluster.run_until("current", |cluster| health(cluster, 2) == Health::Current);
    assert!(cluster.commit(2, unlike()).unwrap()[0].as_ref().unwrap().changed);
}

#[test]
fn a_member_that_has_just_appeared_is_no_reason_for_doubt() {
    let mut cluster = Cluster::connected(1);
    cluster.handle(0, Input::ShardMembers([NodeId(1)].into()));
    assert_eq!(health(&cluster, 0), Health::Current);
    cluster.run_for(NEW_MEMBER_TIME + HEARTBEAT_INTERVAL);
    assert_eq!(health(&cluster, 0), Health::Unsure);
}

#[test]
fn another_shard_leaves_an_unsure_node_and_marks_its_answers_if_no_other_is_left() {
    let mut cluster = recipe(&["a", "b"]);
    assert_eq!(asked(&mut cluster), 1);
    cluster.disconnect_from(1, [3, 5]);
    cluster.run_for(SILENCE + DOUBT_TIME + HEARTBEAT_INTERVAL);
    assert_ne!(asked(&mut cluster), 1);
    assert!(!cluster.nodes[0].replica.health_report().is_stale);
    cluster.disconnect_from(0, [3, 5]);
    assert_eq!(asked(&mut cluster), 1);
    let report = cluster.nodes[0].replica.health_report();
    assert!(report.is_stale && report.health == Health::Current, "{report:?}");
}

#[test]
fn forwarded_reads_return_to_their_zone_once_its_node_has_been_current_for_a_while() {
    let mut cluster = recipe(&["a", "b"]);
    cluster.disconnect(0, 1);
    let other = asked(&mut cluster);
    cluster.connect(0, 1);
    cluster.run_for(ZONE_RETURN_TIME - HEARTBEAT_INTERVAL);
    assert_eq!(asked(&mut cluster), other);
    cluster.run_for(3 * HEARTBEAT_INTERVAL);
    assert_eq!(asked(&mut cluster), 1);
}

#[test]
fn a_node_whose_disk_returns_is_not_current_while_a_missed_like_waits_behind_other_changes() {
    let narrow = Bounds { frame_entries: 2, frames_in_flight: 2, ..Bounds::default() };
    let mut cluster = Cluster::with_bounds(2, narrow);
    cluster.latency = Duration::from_millis(25);
    cluster.form();
    cluster.handle(1, Input::ShardMembers([NodeId(0)].into()));
    cluster.nodes[1].disk_is_paused = true;
    // Sending these changes takes five seconds, and repair finds none of them missing.
    for action in [Action::Like, Action::Unlike].repeat(200) {
        cluster.write(0, like("bob"), action);
    }
    cluster.write(0, like("ann"), Action::Like);
    cluster.run_for(HEARTBEAT_INTERVAL);
    cluster.handle(1, Input::JournalStalled);
    cluster.run_for(SILENCE);
    assert_eq!(health(&cluster, 1), Health::Behind);

    cluster.resume_disk(1);
    cluster.run_until("current", |cluster| health(cluster, 1) == Health::Current);
    assert_eq!(cluster.nodes[1].likes(), 1);
}
