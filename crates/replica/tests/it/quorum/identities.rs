//! Voter identities: a voter that lost its data becomes active only after it has caught up.

use likewise_replica::cluster::identities::{PersistedIdentities, VoterIdentities};
use likewise_replica::limits::SUCCESSOR_TIMEOUT;
use likewise_replica::voters::VoterStatus;

use super::*;

fn statuses(cluster: &mut Cluster, node: usize) -> Vec<ReplyStatus> {
    match cluster.execute(node, count()) {
        Err(RequestError::NoMajority(missing)) => {
            missing.voters.iter().map(|(_, status)| *status).collect()
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn the_first_start_requires_all_voters() {
    let mut cluster = Cluster::unlinked_voting(3, 3);
    cluster.connect(0, 1);
    cluster.run_for(Duration::from_secs(20));
    assert!(!cluster.is_active(0) && !cluster.is_active(1));
    assert_eq!(
        statuses(&mut cluster, 0),
        [ReplyStatus::Syncing, ReplyStatus::Syncing, ReplyStatus::Unreachable]
    );
    cluster.connect(0, 2);
    cluster.connect(1, 2);
    cluster.run_until_active(0..3);
}

#[test]
fn a_single_voter_is_active_at_once() {
    let mut cluster = Cluster::unlinked_voting(1, 1);
    assert_eq!(cluster.agree(0, set("ann", Action::Like, None)), Ok(1));
    assert_eq!(cluster.execute(0, count()).unwrap().likes, 1);
}

#[test]
fn a_voter_restarted_with_its_data_becomes_active_again() {
    let mut cluster = Cluster::voting(3, 3);
    cluster.agree(0, set("ann", Action::Like, Some(0))).unwrap();
    cluster.restart(1, 2, false);
    assert!(!cluster.is_active(1));
    cluster.connect_to(1, [0, 2]);
    let took = cluster.run_until_active([1]);
    assert!(took < Duration::from_secs(2), "{took:?}");
}

#[test]
fn a_restarted_voter_copies_only_the_likes_that_it_has_missed() {
    let mut cluster = Cluster::voting(3, 3);
    for node in 0..3 {
        let likes = if node == 1 { 5_000 } else { 5_003 };
        (0..likes).for_each(|user| cluster.recover(node, 1, user));
        cluster.restart(node, 2, false);
    }
    cluster.connect_to(1, [0, 2]);
    cluster.run_until_active([1]);
    assert_eq!(cluster.nodes[1].likes(), 5_003);
    for giver in [0, 2] {
        let sent = cluster.nodes[giver].replica.repair_metrics();
        assert!(sent.transferred_slots == 0 && sent.entries_sent < 10, "{sent:?}");
    }
}

/// Release 0.10.0 has saved such identities for voters that got their first list.
#[test]
fn active_voters_resume_although_one_of_their_list_has_never_started() {
    let mut cluster = Cluster::voting(3, 3);
    for node in 0..2 {
        let bytes = cluster.nodes[node].identities.as_mut().unwrap();
        let mut saved = PersistedIdentities::decode(bytes).unwrap();
        let all = std::mem::replace(&mut saved.identities, VoterIdentities::empty(3));
        (0..2).for_each(|voter| _ = saved.identities.raise(voter, all.of(voter)));
        *bytes = saved.encode();
        cluster.restart(node, 2, false);
    }
    cluster.connect(0, 1);
    cluster.run_until_active([0, 1]);
}

#[test]
fn two_of_three_voters_are_enough_after_a_power_loss() {
    let mut cluster = Cluster::voting(3, 3);
    cluster.agree(0, set("ann", Action::Like, Some(0))).unwrap();
    cluster.restart(0, 2, false);
    cluster.restart(1, 2, false);
    cluster.restart(2, 2, false);
    cluster.connect(0, 1);
    cluster.run_until_active([0, 1]);
    assert_eq!(cluster.execute(0, count()).unwrap().likes, 1);
}

/// Voters 0 and 1 have made a write durable. Voter 1 is wiped while voter 0 is unreachable.
#[test]
fn a_wiped_voter_does_not_lose_confirmed_writes() {
    let mut cluster = Cluster::voting(3, 3);
    cluster.disconnect_from(2, [0, 1]);
    cluster.agree(0, set("ann", Action::Like, Some(0))).unwrap();
    cluster.disconnect(0, 1);
    cluster.restart(1, 1, true);
    cluster.connect(1, 2);
    let statuses = statuses(&mut cluster, 2);
    assert_eq!(statuses[1], ReplyStatus::Syncing, "{statuses:?}");
    cluster.run_for(Duration::from_secs(30));
    assert!(!cluster.is_active(1), "it has copied the state of only one voter");
    cluster.connect(1, 0);
    cluster.run_until_active([1]);
    assert_eq!(cluster.execute(2, count()).unwrap().likes, 1);
}

#[test]
fn a_voter_restored_from_an_older_copy_is_detected() {
    let mut cluster = Cluster::voting(3, 3);
    let (old, persisted) = (cluster.nodes[1].state.clone(), cluster.nodes[1].identities.clone());
    assert_eq!(old.totals().likes, 0);
    cluster.restart(1, 2, false);
    cluster.connect_to(1, [0, 2]);
    cluster.run_until_active([1]);
    cluster.disconnect_from(2, [0, 1]);
    cluster.agree(0, set("ann", Action::Like, Some(0))).unwrap();
    // The copy was made after the first start, so this is a second start with restart count 1.
    cluster.restart(1, 2, false);
    cluster.disconnect(0, 1);
    cluster.nodes[1].state = Arc::new(State::new(Keys::for_tests()));
    let persisted = persisted.map(|bytes| PersistedIdentities::decode(&bytes).unwrap());
    cluster.start_voting(1, 1, 1, persisted);
    cluster.connect(1, 2);
    cluster.run_for(Duration::from_secs(30));
    assert!(!cluster.is_active(1), "node 2 knows a later restart of this voter");
    cluster.connect(1, 0);
    cluster.connect(0, 2);
    cluster.run_until_active([1]);
    assert_eq!(cluster.execute(2, count()).unwrap().likes, 1);
}

/// After the loss of the `incarnation` file, the restart count is lower than the one that other voters know.
#[test]
fn a_voter_that_has_lost_its_restart_count_syncs() {
    let mut cluster = Cluster::voting(3, 3);
    cluster.restart(1, 5, false);
    cluster.connect_to(1, [0, 2]);
    cluster.run_until_active([1]);
    for (restarts, expected) in [(5, VoterStatus::Syncing), (6, VoterStatus::Resuming)] {
        cluster.restart(1, restarts, false);
        assert_eq!(cluster.nodes[1].replica.voter_status(), Some(expected), "restarts {restarts}");
        cluster.connect_to(1, [0, 2]);
        cluster.run_until_active([1]);
    }
}

#[test]
fn a_syncing_voter_copies_again_from_voters_that_have_become_active() {
    let mut cluster = Cluster::voting(5, 5);
    // Voter 0 is lost permanently. Voter 1 is wiped, and copies from voter 2, which was just restarted itself.
    cluster.disconnect_from(0, 1..5);
    cluster.restart(2, 2, false);
    cluster.restart(1, 1, true);
    cluster.connect(1, 2);
    cluster.run_for(Duration::from_secs(10));
    assert!(!cluster.is_active(1) && !cluster.is_active(2));
    cluster.connect_to(1, [3, 4]);
    cluster.connect_to(2, [3, 4]);
    cluster.run_until_active([2]);
    cluster.run_until_active([1]);
}

/// Only one other voter knows a new identity, and has sent it to a node that is not a voter. Then both voters are
/// wiped.
#[test]
fn an_identity_that_only_one_node_knows_does_not_block_a_voter_forever() {
    let mut cluster = Cluster::voting(6, 5);
    let persisted = cluster.nodes[1].identities.clone().unwrap();
    let persisted = PersistedIdentities::decode(&persisted).unwrap();
    cluster.disconnect_from(1, 0..6);
    for other in [0, 3, 4] {
        cluster.disconnect(2, other);
        cluster.disconnect(5, other);
    }
    // An older copy claims a new identity, which the node that replaces it never receives.
    cluster.start_voting(1, 1, 1, Some(persisted));
    cluster.connect(1, 2);
    cluster.run_for(Duration::from_secs(1));
    cluster.restart(2, 1, true);
    cluster.disconnect(1, 2);
    cluster.nodes[1].state = Arc::new(State::new(Keys::for_tests()));
    cluster.start_voting(1, 500, 1, None);
    for other in [0, 3, 4, 5] {
        cluster.connect(1, other);
        cluster.connect(2, other);
    }
    cluster.connect_to(5, [0, 3, 4]);
    cluster.run_until_active([1, 2]);
    cluster.run_for(Duration::from_secs(10));
    for other in [1, 3, 4, 5] {
        cluster.disconnect(0, other);
        cluster.disconnect(2, other);
    }
    assert_eq!(
        cluster.execute(5, count()).unwrap().likes,
        0,
        "three of five voters are a majority"
    );
}

/// Only a node that is not a voter knows the identity of a failed replacement. The next replacement becomes active
/// before it connects to that node.
#[test]
fn an_outdated_identity_does_not_block_its_successor() {
    let mut cluster = Cluster::voting(4, 3);
    cluster.disconnect_from(3, 0..3);
    cluster.restart(1, 1, true);
    // Both replacements start with an empty disk, and the first one has the greater identity.
    for (id, others) in [(500, [3].as_slice()), (400, &[0, 2])] {
        cluster.disconnect_from(1, 0..4);
        cluster.nodes[1].state = Arc::new(State::new(Keys::for_tests()));
        cluster.start_voting(1, id, 1, None);
        others.iter().for_each(|&other| cluster.connect(1, other));
        cluster.run_for(Duration::from_secs(10));
    }
    assert!(cluster.is_active(1), "both other voters know its identity");
    cluster.connect_to(3, 0..3);
    cluster.run_for(Duration::from_secs(10));
    assert!(cluster.is_active(1), "an outdated identity replaced the active one");
    cluster.disconnect_from(2, [0, 1, 3]);
    assert_eq!(cluster.execute(3, count()).unwrap().likes, 0, "two of three voters are a majority");
}

#[test]
fn replies_of_a_replaced_identity_do_not_count() {
    let mut cluster = Cluster::voting(4, 3);
    // Node 3 coordinates a write. Only voter 1 replies, and then it is wiped.
    cluster.disconnect_from(3, [0, 2]);
    let write = cluster.write_all(3, set("ann", Action::Like, Some(0)));
    cluster.run_for(Duration::from_millis(50));
    assert!(cluster.nodes[3].answers.is_empty());
    cluster.disconnect_from(1, [0, 2]);
    cluster.nodes[3].disk_is_paused = true;
    cluster.restart(1, 1, true);
    cluster.connect_to(1, [0, 2]);
    cluster.run_until_active([1]);
    assert_eq!(cluster.execute(1, count()).unwrap().likes, 0, "no other voter has the write");
    cluster.connect(3, 0);
    cluster.run_until("answered", |cluster| cluster.nodes[3].answers.contains_key(&write));
    let answer = &cluster.nodes[3].answers[&write];
    let is_correct = match answer {
        Answer::Write(Ok(_)) => cluster.nodes[1].state.length(like("ann")).liked(),
        _ => true,
    };
    assert!(is_correct, "{answer:?}: only voter 0 has the write");
}

#[test]
fn at_most_one_voter_list_has_a_majority_during_a_change() {
    let mut cluster = Cluster::voting(4, 3);
    cluster.agree(2, set("ann", Action::Like, Some(0))).unwrap();
    cluster.use_voters(["node-0", "node-1", "node-3"].map(str::to_owned));

    cluster.restart(0, 2, false);
    cluster.connect_to(0, [1, 2, 3]);
    cluster.run_for(Duration::from_secs(20));
    assert!(!cluster.is_active(0), "nodes 1 and 3 have the old list");
    assert_eq!(
        cluster.execute(2, count()).unwrap().likes,
        1,
        "two voters of the old list are a majority"
    );
    cluster.restart(1, 2, false);
    cluster.connect_to(1, [0, 2, 3]);
    cluster.run_for(Duration::from_secs(20));
    for node in 0..3 {
        assert!(cluster.execute(node, count()).is_err(), "neither list has a majority");
    }
    cluster.restart(3, 2, false);
    cluster.connect_to(3, [0, 1, 2]);
    cluster.run_until_active([0, 1, 3]);
    cluster.disconnect_from(3, [0, 2]);
    assert_eq!(cluster.execute(3, count()).unwrap().likes, 1);
}

/// An operator has replaced a voter that was only disconnected, so two nodes have its name.
#[test]
fn a_late_reply_of_a_replaced_identity_does_not_count() {
    let mut cluster = Cluster::voting(5, 3);
    cluster.disconnect_from(1, [0, 2, 4]);
    cluster.disconnect_from(3, [0, 2, 4]);
    cluster.nodes[1].disk_is_paused = true;
    let write = cluster.write_all(3, set("ann", Action::Like, Some(0)));
    cluster.run_for(Duration::from_millis(50));
    cluster.start_with_name_of(4, 1);
    cluster.connect_to(4, [0, 2]);
    cluster.run_until_active([4]);
    cluster.connect(3, 0);
    cluster.run_for(Duration::from_millis(50));
    cluster.resume_disk(1);
    cluster.run_for(Duration::from_millis(50));
    let answer = cluster.nodes[3].answers.get(&write);
    assert_eq!(answer, None, "only voter 0 has confirmed the write");
    cluster.connect(3, 4);
    cluster.run_until("answered", |cluster| cluster.nodes[3].answers.contains_key(&write));
    assert!(cluster.nodes[4].state.length(like("ann")).liked());
}

/// A cluster in which node 4 has replaced the disconnected voter 1 under its name.
fn cluster_with_replaced_voter() -> Cluster {
    let mut cluster = Cluster::voting(5, 3);
    cluster.disconnect_from(1, [0, 2, 3, 4]);
    cluster.start_with_name_of(4, 1);
    cluster.connect_to(4, [0, 2]);
    cluster.run_until_active([4]);
    assert!(cluster.is_active(1), "voter 1 does not know that it was replaced");
    cluster
}

#[test]
fn a_replaced_voter_stays_inactive_until_its_successor_has_gone() {
    let mut cluster = cluster_with_replaced_voter();
    cluster.connect_to(1, [0, 2, 4]);
    for _ in 0..60 {
        cluster.run_for(Duration::from_secs(1));
        assert!(cluster.is_active(4) && !cluster.is_active(1));
    }
    cluster.disconnect_from(1, [0, 2, 4]);
    cluster.agree(0, set("ann", Action::Like, Some(0))).unwrap();
    cluster.connect_to(1, [0, 2]);
    cluster.disconnect_from(4, 0..4);
    cluster.run_for(SUCCESSOR_TIMEOUT / 2);
    assert!(!cluster.is_active(1), "the link to its successor may only be broken");
    cluster.run_until_active([1]);
    assert_eq!(cluster.nodes[1].likes(), 1);
}

/// Only the successor, which is down, has the like. If the replaced voter claimed its name, the wiped voter would copy from it.
#[test]
fn a_replaced_voter_leaves_its_name_to_its_successor_while_another_voter_lacks_its_data() {
    let mut cluster = cluster_with_replaced_voter();
    cluster.disconnect_from(2, [0, 3, 4]);
    cluster.disconnect_from(3, [0, 4]);
    cluster.agree(0, set("ann", Action::Like, Some(0))).unwrap();
    cluster.restart(0, 1, true);
    cluster.connect_to(1, [0, 2]);
    cluster.connect(0, 2);
    cluster.run_for(Duration::from_secs(60));
    assert!(!cluster.is_active(0) && !cluster.is_active(1));
    cluster.connect_to(4, [0, 1, 2]);
    cluster.run_until_active([0]);
    assert_eq!(cluster.nodes[0].likes(), 1);
}

/// Voter 0 loses its data, and must not count a copy of the state of a replaced voter.
#[test]
fn a_copy_from_a_replaced_voter_does_not_count() {
    let mut cluster = cluster_with_replaced_voter();
    cluster.disconnect_from(2, [0, 4]);
    cluster.agree(0, set("ann", Action::Like, Some(0))).unwrap();
    cluster.restart(0, 1, true);
    cluster.connect(0, 1);
    cluster.run_for(Duration::from_secs(10));
    cluster.connect(0, 2);
    cluster.run_for(Duration::from_secs(30));
    assert!(!cluster.is_active(0), "no voter that has the like is connected");
    cluster.connect(0, 4);
    cluster.run_until_active([0]);
    cluster.disconnect(0, 4);
    assert_eq!(cluster.execute(2, count()).unwrap().likes, 1);
}

#[test]
fn two_empty_nodes_with_one_name_are_one_voter() {
    let mut cluster = Cluster::voting(5, 3);
    cluster.disconnect_from(2, [0, 1, 3, 4]);
    cluster.restart(0, 1, true);
    cluster.start_with_name_of(4, 0);
    for (a, b) in [(0, 1), (4, 1), (0, 4)] {
        cluster.connect(a, b);
    }
    cluster.run_for(Duration::from_secs(120));
    assert!(
        !cluster.is_active(0) && !cluster.is_active(4),
        "voter 2 may hold entries that no other node has"
    );
}
