//! What a node puts off under load. The simulator checks the same rules among faults.

use likewise_replica::limits::{
    Bounds, LOAD_REQUESTS, LOAD_TIME, PEER_WRITE_BATCHES, PEER_WRITE_TIME, SYNC_DELAY_UNDER_LOAD,
    TICK_MIN, TICK_UNDER_LOAD,
};

use super::cluster::Cluster;
use super::copies::{in_zone, start};
use super::*;

/// The node after the three voters.
const FURTHER: usize = 3;

/// Three voters and a further node, which have been calm for a while.
fn four_nodes() -> Cluster {
    start(&["w", "x", "y", "z"].map(in_zone), &["a"], Bounds::default())
}

/// Lets so many new users click at once at a node, and returns the numbers of their requests.
fn click(cluster: &mut Cluster, node: usize, users: usize) -> Vec<u64> {
    let first = cluster.sent;
    let like_of = |n| Writes::one(like(&format!("user-{node}-{first}-{n}")), Action::Like, None);
    cluster.write_in_one_turn(node, (0..users).map(like_of))
}

/// Runs until these requests have succeeded, and returns the time that this took.
fn await_answers(cluster: &mut Cluster, node: usize, requests: &[u64]) -> Duration {
    cluster.run_until("answered", |cluster| {
        let answer = |request| cluster.nodes[node].answers.get(request);
        requests.iter().all(|request| matches!(answer(request), Some(Answer::Write(Ok(_)))))
    })
}

/// Lets node 1 write, so that node 0 has just synced the write set of a peer.
fn let_a_peer_write(cluster: &mut Cluster) {
    let requests = click(cluster, 1, 1);
    await_answers(cluster, 1, &requests);
}

/// Whether node 0 gives the next clicks of so many users to its disk at once. The disk stays paused.
fn syncs_at_once(cluster: &mut Cluster, users: usize) -> bool {
    cluster.nodes[0].disk_is_paused = true;
    click(cluster, 0, users);
    !cluster.nodes[0].unpersisted.is_empty()
}

#[test]
fn clicks_wait_for_a_later_sync_only_under_load_and_while_peers_write() {
    for (users, does_peer_write) in [(1, true), (LOAD_REQUESTS - 1, true), (LOAD_REQUESTS, false)] {
        let mut cluster = four_nodes();
        if does_peer_write {
            let_a_peer_write(&mut cluster);
        }
        assert!(syncs_at_once(&mut cluster, users), "{users} users, {does_peer_write}");
    }
    let mut cluster = loaded();
    assert!(!syncs_at_once(&mut cluster, 1));
    let mut cluster = loaded();
    cluster.run_for(LOAD_TIME);
    let_a_peer_write(&mut cluster);
    assert!(syncs_at_once(&mut cluster, 1), "the load is over");
    let mut cluster = loaded();
    cluster.run_for(PEER_WRITE_TIME);
    assert!(syncs_at_once(&mut cluster, 1), "the peer has stopped writing");
    let mut cluster = loaded();
    for _ in 0..PEER_WRITE_BATCHES {
        let requests = click(&mut cluster, 0, 1);
        await_answers(&mut cluster, 0, &requests);
    }
    assert!(syncs_at_once(&mut cluster, 1), "the peer writes less often than this node syncs");
}

#[test]
fn one_client_is_no_load_however_large_its_request_is() {
    let mut cluster = four_nodes();
    let_a_peer_write(&mut cluster);
    cluster.nodes[0].disk_is_paused = true;
    let mut writes = Writes::default();
    (0..1_000).for_each(|n| writes.push(like(&format!("bulk-{n}")), Action::Like, None, None));
    cluster.write_all(0, writes);
    assert!(!cluster.nodes[0].unpersisted.is_empty());
}

/// A cluster whose node 0 is under load, and has just synced the write set of a peer.
fn loaded() -> Cluster {
    let mut cluster = four_nodes();
    let requests = click(&mut cluster, 0, LOAD_REQUESTS);
    await_answers(&mut cluster, 0, &requests);
    let_a_peer_write(&mut cluster);
    cluster
}

#[test]
fn a_sync_that_is_put_off_begins_when_the_click_has_its_copies() {
    let mut cluster = loaded();
    let requests = click(&mut cluster, 0, 1);
    assert_eq!(await_answers(&mut cluster, 0, &requests), 2 * cluster.latency);
}

#[test]
fn a_sync_that_is_put_off_begins_with_the_write_set_of_a_peer_or_after_a_moment() {
    for does_peer_write in [true, false] {
        let mut cluster = loaded();
        // Without acknowledgements, the click never has its copies.
        (1..=2).for_each(|voter| cluster.nodes[voter].disk_is_paused = true);
        assert!(!syncs_at_once(&mut cluster, 1));
        if does_peer_write {
            click(&mut cluster, 2, 1);
        }
        let took = cluster.run_until("synced", |cluster| !cluster.nodes[0].unpersisted.is_empty());
        assert_eq!(took, if does_peer_write { cluster.latency } else { SYNC_DELAY_UNDER_LOAD });
    }
}

#[test]
fn only_a_further_node_lags_under_load() {
    for (users, tick) in [(1, TICK_MIN), (LOAD_REQUESTS, TICK_UNDER_LOAD)] {
        let mut cluster = four_nodes();
        let mut longest_lag = Duration::ZERO;
        for _ in 0..5 {
            let requests = click(&mut cluster, 0, users);
            let took = await_answers(&mut cluster, 0, &requests);
            let likes = cluster.nodes[0].likes();
            assert_eq!([1, 2].map(|voter| cluster.nodes[voter].likes()), [likes; 2]);
            let lag = cluster.run_until("spread", |it| it.nodes[FURTHER].likes() == likes);
            longest_lag = longest_lag.max(took + lag);
        }
        assert_eq!(longest_lag, tick, "{users} users");
    }
}
