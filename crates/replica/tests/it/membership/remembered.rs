//! Members that are down stay known through a restart, and are still dialled.

use likewise_replica::limits::LOST_AFTER;

use super::*;

/// Node 1 of three has restarted, and knows only what it has saved. Node 3 had died this long before.
fn after_restart(ago: Duration) -> World {
    let mut world = World::formed(3);
    world.introduce(1, 2, "second");
    world.introduce(1, 3, "third");
    world.nodes.remove(&3);
    world.run_for(ago);
    let saved = world.nodes[&1].membership.remembered(world.now);
    world.nodes.clear();
    world.start(1, 2, address(1));
    let node = world.nodes.get_mut(&1).unwrap();
    node.membership = Membership::new(*node.membership.me(), 1, world.now)
        .with_remembered(saved, &Default::default());
    world
}

#[test]
fn a_remembered_member_is_down_until_it_returns() {
    let mut world = after_restart(Duration::from_secs(20));
    assert_eq!(world.member(1, 3).unwrap().name.as_deref(), Some("third"));
    assert_eq!([2, 3].map(|of| world.state(1, of)), [Some(MemberState::Down); 2]);
    let membership = &world.nodes[&1].membership;
    assert_eq!(membership.counted_members(&Default::default()).of_own_shard.len(), 2);
    assert!(membership.targets().values().all(|target| target.dial && target.is_down));
    world.start(3, 2, address(3));
    world.run_for(Duration::from_secs(10));
    assert_eq!(world.state(1, 3), Some(MemberState::Alive));
}

#[test]
fn a_restart_does_not_prolong_the_time_for_which_a_member_counts() {
    let mut world = after_restart(Duration::from_secs(120));
    let later = world.now + LOST_AFTER - Duration::from_secs(60);
    world.nodes.get_mut(&1).unwrap().membership.tick(later);
    let counted = world.nodes[&1].membership.counted_members(&Default::default());
    assert_eq!(counted.of_own_shard, [NodeId(2)].into());
    // A member with a disk stays listed.
    assert_eq!([2, 3].map(|of| world.state(1, of)), [Some(MemberState::Down); 2]);
}

#[test]
fn a_member_without_a_first_link_does_not_count_alive_or_dead() {
    let mut world = World::formed(2);
    let membership = &world.nodes[&1].membership;
    assert_eq!(membership.members().count(), 1);
    assert!(membership.counted_members(&Default::default()).of_own_shard.is_empty());
    world.nodes.remove(&2);
    world.run_for(Duration::from_secs(20));
    let membership = &world.nodes[&1].membership;
    assert!(membership.counted_members(&Default::default()).of_own_shard.is_empty());
    assert_eq!(membership.remembered(world.now), []);
}

#[test]
fn no_node_waits_for_a_member_that_is_only_remembered() {
    let world = after_restart(Duration::from_secs(20));
    let teller = &world.nodes[&1].membership;
    let empty = Peer { started_empty: true, ..Peer::named(NodeId(4), "fourth") };
    assert_eq!(teller.view_for(&empty, &"other".into()), teller.view());
}

fn inherit(world: &mut World, name: &str) {
    world.start(4, 1, address(4));
    let now = world.now;
    let peer = Peer { started_empty: true, ..Peer::named(NodeId(4), name) };
    for notice in world.nodes[&1].membership.first_notices(&peer, &Default::default(), now) {
        world.notify(4, &notice);
    }
}

#[test]
fn a_new_node_lists_and_remembers_a_member_that_is_down_but_does_not_count_it() {
    let mut world = World::formed(3);
    world.introduce(1, 3, "third");
    world.nodes.remove(&3);
    world.run_for(Duration::from_secs(20));
    inherit(&mut world, "fourth");
    assert_eq!(world.member(4, 3).unwrap().name.as_deref(), Some("third"));
    assert_eq!(world.state(4, 3), Some(MemberState::Down));
    let membership = &world.nodes[&4].membership;
    assert!(membership.remembered(world.now).iter().any(|kept| kept.identity.node == NodeId(3)));
    assert!(!membership.counted_members(&Default::default()).of_own_shard.contains(&NodeId(3)));
    assert!(membership.remembered(world.now).iter().any(|kept| kept.is_inherited_peer));
}

#[test]
fn a_new_node_does_not_list_the_member_that_it_replaces() {
    for ago in [0, 20].map(Duration::from_secs) {
        let mut world = World::formed(3);
        world.introduce(1, 3, "third");
        world.nodes.remove(&3);
        world.run_for(ago);
        inherit(&mut world, "third");
        let saved = world.nodes[&4].membership.remembered(world.now);
        assert!(saved.iter().all(|member| member.identity.node != NodeId(3)));
        world.run_for(Duration::from_secs(20));
        assert_eq!(world.state(4, 3), None);
    }
}

#[test]
fn a_peer_that_was_joining_when_a_node_stopped_counts_as_an_older_member() {
    let mut world = World::formed(2);
    world.introduce(1, 2, "second");
    let before = &world.nodes[&1].membership;
    let mut saved = before.remembered(world.now);
    saved[0].is_learner = true;
    let shard = Default::default();
    let after = Membership::new(*before.me(), 1, world.now).with_remembered(saved, &shard);
    assert!(after.counted_members(&shard).older.contains(&NodeId(2)));
}
