//! Single rules of health that the simulator does not check. It checks when a node must and must not doubt its likes.

use likewise_replica::cluster::copies::Shortage;
use likewise_replica::cluster::health::Doubt;
use likewise_replica::cluster::start::Start;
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
    let zones: Vec<_> = zones.collect();
    let mut cluster = start(&zones, shards, Bounds::default());
    cluster.count_all();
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
    let mut cluster = Cluster::new(2);
    cluster.handle(0, Input::Alone);
    cluster.count(0, [1]);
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
fn without_a_node_in_their_zone_forwarded_reads_go_to_the_nearest_node() {
    for (near, far) in [(3, 5), (5, 3)] {
        let mut cluster = recipe(&["a", "b"]);
        cluster.disconnect_from(0, [1, 3, 5]);
        cluster.nodes[near].round_trip = Duration::from_millis(160);
        cluster.nodes[far].round_trip = Duration::from_millis(280);
        cluster.connect(0, far);
        cluster.run_for(2 * HEARTBEAT_INTERVAL);
        assert_eq!(asked(&mut cluster), far as u64);
        cluster.connect(0, near);
        cluster.run_for(ZONE_RETURN_TIME + 3 * HEARTBEAT_INTERVAL);
        assert_eq!(asked(&mut cluster), near as u64);
    }
}

#[test]
fn a_node_whose_disk_returns_is_not_current_while_a_missed_like_waits_behind_other_changes() {
    let narrow = Bounds { frame_entries: 2, frames_in_flight: 2, ..Bounds::default() };
    let mut cluster = Cluster::with_bounds(2, narrow);
    cluster.latency = Duration::from_millis(25);
    cluster.form();
    cluster.count(1, [0]);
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

fn doubt(cluster: &Cluster, node: usize) -> Option<Doubt> {
    cluster.nodes[node].replica.health_report().doubt()
}

/// How many of 1,140 likes a node has when it becomes current after a split, while its peer takes many other changes.
fn likes_when_current_again(hears_of_gaps: bool) -> u64 {
    let mut cluster = Cluster::with_bounds(2, Bounds { outbox_entries: 16, ..Bounds::default() });
    cluster.hides_gaps = !hears_of_gaps;
    cluster.form();
    cluster.count_all();
    // With many common likes, repair sends single entries, and not whole slots.
    let user = |number| format!("user-{number}");
    for number in 0..1_000 {
        cluster.write(0, like(&user(number)), Action::Like);
        cluster.run_for(Duration::from_millis(5));
    }
    cluster.disconnect(0, 1);
    (1_000..1_140).for_each(|number| _ = cluster.write(0, like(&user(number)), Action::Like));
    cluster.run_for(SILENCE);
    assert_eq!(health(&cluster, 1), Health::Unsure);

    cluster.connect(0, 1);
    // These changes leave the number of likes as it is. Each round of repair sends a random few of the missing likes.
    for action in [Action::Like, Action::Unlike].repeat(10_000) {
        if health(&cluster, 1) == Health::Current {
            break;
        }
        cluster.write(0, like("bob"), action);
        cluster.run_for(Duration::from_millis(2));
    }
    assert_eq!(health(&cluster, 1), Health::Current);
    cluster.nodes[1].likes()
}

#[test]
fn a_node_takes_no_new_changes_for_the_likes_that_an_outbox_had_no_room_for() {
    assert!(likes_when_current_again(true) >= 1_140);
    // A node that is not told about the outbox lacks likes. This shows that the scene has the trap.
    assert!(likes_when_current_again(false) < 1_140);
}

#[test]
fn a_node_whose_peers_have_left_needs_half_of_the_expected_nodes() {
    for (expected, doubt_alone) in [(1, None), (2, None), (3, Some(Doubt::TooFewNodes))] {
        let mut cluster = Cluster::new(3);
        cluster.start_with(0, Start { expected_nodes: expected, has_seeds: true, ..Start::ALONE });
        cluster.form();
        cluster.count_all();
        for (leaver, staying, doubt_then) in [(2, vec![1], None), (1, vec![], doubt_alone)] {
            cluster.run_for(SILENCE);
            cluster.disconnect(0, leaver);
            cluster.count(0, staying);
            assert_eq!(doubt(&cluster, 0), None);
            cluster.run_for(SILENCE);
            assert_eq!(doubt(&cluster, 0), doubt_then, "{expected} nodes are expected");
        }
    }
}

#[test]
fn no_node_vouches_for_a_learner_during_a_split_that_is_still_unnoticed() {
    let mut cluster = Cluster::new(4);
    for node in 0..3 {
        cluster.handle(node, Input::Alone);
        cluster.connect_to(node, 0..node);
        cluster.count(node, (0..3).filter(|&other| other != node));
    }
    cluster.run_for(2 * HEARTBEAT_INTERVAL);
    cluster.disconnect_from(0, [1, 2]);
    cluster.start_with(3, Start::joining(1));
    cluster.count(3, [0]);
    cluster.connect(3, 0);
    cluster.run_until("current", |cluster| health(cluster, 3) == Health::Current);
    cluster.run_for(SILENCE);
    assert_eq!(
        [0, 3].map(|it| doubt(&cluster, it)),
        [Doubt::Minority, Doubt::NoCurrentPeer].map(Some)
    );

    // Node 0 vouches now, but it is the only one of three members that knows the learner.
    cluster.connect(0, 1);
    cluster.run_for(SILENCE);
    assert!(cluster.nodes[3].replica.health_report().is_learner);

    cluster.connect(3, 1);
    cluster.count(3, [0, 1]);
    cluster.run_until("promoted", |it| !it.nodes[3].replica.health_report().is_learner);
    assert_eq!(health(&cluster, 3), Health::Current);
}

#[test]
fn a_learner_founds_no_shard_beside_a_learner_that_knows_of_older_members() {
    let mut cluster = Cluster::new(3);
    (0..2).for_each(|node| cluster.start_with(node, Start::joining(1)));
    cluster.count(0, [2]);
    cluster.handle(0, Input::Alone);
    cluster.connect(1, 0);
    cluster.run_for(SILENCE);
    assert_eq!(doubt(&cluster, 1), Some(Doubt::NoCurrentPeer));

    // An operator forgets the older member.
    cluster.count(0, []);
    cluster.run_until("founded", |it| !it.nodes[0].replica.health_report().is_learner);
    cluster.count(1, [0]);
    cluster.run_until("promoted", |it| !it.nodes[1].replica.health_report().is_learner);
}
