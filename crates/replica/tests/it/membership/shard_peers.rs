//! A node that starts empty waits for the members of its shard that are down.

use likewise_replica::cluster::start::Start;
use likewise_replica::input::Input;
use likewise_replica::limits::JOIN_TIMEOUT;
use likewise_replica::membership::JoinTimeout;

use super::*;
use crate::cluster::Cluster;

/// A node that started empty, in the shard that the first letter of its name stands for.
fn peer(number: u64, name: &str) -> Peer {
    Peer { shard: name[..1].into(), started_empty: true, ..Peer::named(NodeId(number), name) }
}

/// Starts an empty node, which gets the first notice of a link from node 1.
fn join(world: &mut World, number: u64, name: &str) {
    world.start(number, 1, address(number));
    let now = world.now;
    let peer = peer(number, name);
    let teller = &mut world.nodes.get_mut(&1).unwrap().membership;
    teller.handle_introduction(&peer, now);
    let notice = teller.view_for(&peer, &"a".into());
    world.notify(number, &notice);
}

/// Node 1 is a0. The nodes b0 and b1, with the numbers 2 and 3, have died `ago`, and b1 is back as the empty node 4.
fn after_loss(ago: Duration) -> World {
    let mut world = World::formed(3);
    for (number, name) in [(2, "b0"), (3, "b1")] {
        world
            .nodes
            .get_mut(&1)
            .unwrap()
            .membership
            .handle_introduction(&peer(number, name), world.now);
        world.nodes.remove(&number);
    }
    world.run_for(ago);
    join(&mut world, 4, "b1");
    world.run_for(Duration::from_secs(10));
    world
}

/// Whether an empty node of the shard b would go on waiting, if each active member had said this about having likes.
fn waits_if(world: &World, number: u64, is_bootstrapped: Option<bool>) -> bool {
    let membership = &world.nodes[&number].membership;
    let mut cluster = Cluster::new(1);
    cluster.handle(0, Input::CountedMembers(membership.counted_members(&"b".into())));
    let report = cluster.nodes[0].replica.health_report();
    let mut timeout = JoinTimeout::new(Start::joining(1), world.now, JOIN_TIMEOUT);
    !timeout.expires(membership, &"b".into(), report, |_| is_bootstrapped, world.now + JOIN_TIMEOUT)
}

/// Whether a node would go on waiting, although no active member has likes of its shard.
fn waits(world: &World, number: u64) -> bool {
    waits_if(world, number, Some(false))
}

#[test]
fn an_empty_node_waits_until_its_shard_peer_is_forgotten() {
    for ago in [Duration::ZERO, Duration::from_secs(20)] {
        let mut world = after_loss(ago);
        assert_eq!(world.state(4, 2), Some(MemberState::Down));
        assert!(waits(&world, 4));
        world.forget(1, 2).unwrap();
        world.run_for(Duration::from_secs(1));
        assert!(!waits(&world, 4));
    }
}

#[test]
fn a_shard_peer_that_comes_back_empty_under_its_name_ends_the_wait() {
    let mut world = after_loss(Duration::from_secs(20));
    join(&mut world, 5, "b0");
    world.run_for(Duration::from_secs(2));
    world.introduce(4, 5, "b0");
    world.introduce(5, 4, "b1");
    assert!(!waits(&world, 4));
    assert!(!waits(&world, 5));
}

#[test]
fn a_node_of_another_shard_or_with_data_gets_the_plain_view() {
    let world = after_loss(Duration::from_secs(20));
    let teller = &world.nodes[&1].membership;
    for peer in [peer(6, "c0"), Peer { started_empty: false, ..peer(6, "b2") }] {
        assert_eq!(teller.view_for(&peer, &"a".into()), teller.view());
    }
}

#[test]
fn a_member_of_another_shard_delays_a_new_shard_only_until_their_first_link() {
    let mut world = World::formed(2);
    assert!(waits_if(&world, 1, None));
    let membership = &mut world.nodes.get_mut(&1).unwrap().membership;
    membership.handle_introduction(&peer(2, "a0"), world.now);
    assert!(!waits_if(&world, 1, None));
}
