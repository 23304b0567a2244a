//! What replicas take and refuse as their memory fills, and which of them serve reads.

use likewise_replica::limits::{FRAME_ENTRIES_MAX, WRITES_MAX};
use likewise_replica::request::majority::Level;
use likewise_replica::request::memory::Memory;
use likewise_replica::request::write::Refusal;

use super::cluster::Cluster;
use super::deletions::{delete, outcome};
use super::quorum::by_majority;
use super::*;

const REFUSED: Result<bool, Refusal> = Err(Refusal::MemoryFull);

/// Long enough for several statuses and repairs.
const SETTLED: Duration = Duration::from_secs(20);

fn behind(cluster: &Cluster) -> Vec<bool> {
    cluster.nodes.iter().map(|node| node.replica.health() == Health::Behind).collect()
}

#[test]
fn a_full_node_refuses_only_what_needs_memory() {
    for (memory, removal) in
        [(Memory::Full, Ok(true)), (Memory::Critical, Ok(true)), (Memory::Exhausted, REFUSED)]
    {
        let mut cluster = Cluster::connected(1);
        cluster.write(0, like("ann"), Action::Like);
        cluster.handle(0, Input::Memory(memory));
        let new = Writes::one(like("bob"), Action::Like, None);
        assert!(cluster.nodes[0].replica.shared_batch().unwrap().merge(&new).is_none());
        let mut restored = Writes::default();
        restored.push_entry(like("bob"), CausalLength::LIKED_ONCE.into());
        for (writes, expected) in [
            (new, REFUSED),
            (restored, REFUSED),
            (Writes::one(like("bob"), Action::Unlike, CausalLength::new(1)), REFUSED),
            (Writes::one(like("bob"), Action::Unlike, None), Ok(false)),
            (Writes::one(like("ann"), Action::Like, CausalLength::new(0)), Ok(false)),
            (Writes::one(like("ann"), Action::Unlike, None), removal),
            (delete(), removal),
        ] {
            assert_eq!(
                outcome(&mut cluster, 0, writes.clone()),
                expected,
                "{memory:?}: {writes:?}"
            );
        }
        assert_eq!(cluster.nodes[0].state.totals().users, u64::from(removal.is_err()));
    }
}

#[test]
fn full_voters_refuse_likes_and_agree_on_unlikes() {
    let mut cluster = Cluster::voting(3, 3);
    cluster.write(0, like("ann"), Action::Like);
    (0..3).for_each(|node| cluster.handle(node, Input::Memory(Memory::Full)));
    cluster.run_until_equal();
    let mut write = |user, action| {
        cluster.agree(1, by_majority(Level::Quorum, Writes::one(like(user), action, None)))
    };
    assert_eq!(write("bob", Action::Like), Err(RequestError::Refused(Refusal::MemoryFull)));
    assert_eq!(write("ann", Action::Unlike), Ok(2));
}

#[test]
fn a_node_without_room_acknowledges_nothing_and_catches_up_later() {
    let mut cluster = Cluster::connected(2);
    cluster.handle(1, Input::Memory(Memory::Critical));
    cluster.run_for(SETTLED);
    assert_eq!(behind(&cluster), [false, false], "nothing is missing yet");
    (0..100).for_each(|user| cluster.like(0, 1, user));
    cluster.run_for(SETTLED);
    let peer = &cluster.nodes[0].replica.peers()[0];
    assert_eq!((cluster.nodes[1].likes(), peer.unacknowledged), (0, 100));
    assert_eq!((peer.is_stalled, peer.in_sync), (true, Some(false)));
    assert_eq!(behind(&cluster), [false, true]);
    cluster.handle(1, Input::Memory(Memory::Full));
    cluster.run_until_equal();
    assert_eq!(behind(&cluster), [false, false]);
}

#[test]
fn a_node_stays_behind_without_its_peer_until_it_has_room() {
    let mut cluster = Cluster::connected(2);
    cluster.handle(1, Input::Memory(Memory::Critical));
    cluster.like(0, 1, 1);
    cluster.run_for(SETTLED);
    cluster.disconnect(0, 1);
    cluster.run_for(SETTLED);
    assert_eq!(behind(&cluster), [false, true]);
    for memory in [Memory::Full, Memory::Critical] {
        cluster.handle(1, Input::Memory(memory));
        cluster.run_for(SETTLED);
        assert_eq!(behind(&cluster), [false, false]);
    }
}

#[test]
fn a_node_is_no_longer_behind_when_its_peer_stalls_too() {
    let mut cluster = Cluster::connected(2);
    cluster.handle(1, Input::Memory(Memory::Critical));
    cluster.like(0, 1, 1);
    cluster.run_for(SETTLED);
    cluster.handle(0, Input::Memory(Memory::Critical));
    cluster.run_for(SETTLED);
    assert_eq!(behind(&cluster), [false, false]);
}

#[test]
fn reads_go_on_if_no_node_is_fitter() {
    let mut cluster = Cluster::new(2);
    cluster.recover(0, 1, 1);
    cluster.recover(1, 1, 2);
    cluster.connect(0, 1);
    cluster.handle(0, Input::Memory(Memory::Critical));
    cluster.handle(1, Input::JournalStalled);
    cluster.run_for(SETTLED);
    assert_eq!(
        cluster.nodes[0].replica.is_bootstrapped(NodeId(1)),
        Some(false),
        "no use in waiting"
    );
    (0..2).for_each(|node| cluster.handle(node, Input::Alone));
    cluster.run_for(SETTLED);
    assert_eq!(behind(&cluster), [false; 2]);
}

#[test]
fn frames_that_wait_at_a_peer_are_bounded_in_bytes() {
    let mut cluster = Cluster::connected(2);
    cluster.handle(1, Input::Memory(Memory::Critical));
    for request in 0..4 {
        let mut writes = Writes::default();
        for number in 0..WRITES_MAX {
            writes.push(like(&format!("{request}{number:x>511}")), Action::Like, None, None);
        }
        cluster.write_all(0, writes);
    }
    cluster.run_for(SETTLED);
    assert_eq!(cluster.nodes[1].replica.backlog().frames, 2, "each has a little more than 1 MiB");
    assert_eq!(cluster.nodes[0].replica.backlog().outbox, 6 * FRAME_ENTRIES_MAX);
}
