//! Nodes that leave the cluster.

use likewise_replica::limits::LEAVE_INTERVAL;

use super::*;

#[test]
fn a_member_that_leaves_is_not_marked_down() {
    let mut world = World::formed(5);
    world.nodes.get_mut(&5).unwrap().membership.leave(world.now);
    let took = world
        .run_until("left", |world| (1..5).all(|n| world.state(n, 5) == Some(MemberState::Left)));
    assert!(took < Duration::from_millis(100), "{took:?}");
    world.run_until("done", |world| world.nodes[&5].membership.has_left());
    world.nodes.remove(&5);
    world.run_for(Duration::from_secs(10));
    assert_eq!(world.state(1, 5), Some(MemberState::Left));
    assert!(!world.events(1).contains(&(EventKind::Down, 5)));
    world.start(5, 2, address(5));
    world.run_until("joined again", |world| world.all_see_active(4));
}

#[test]
fn a_peer_whose_link_is_slower_does_not_mark_a_leaving_member_down() {
    // The start time decides whether the faster peer sends gossip before the slower peer has the goodbye.
    for wait in 0..50 {
        let mut world = World::formed(3);
        world.run_for(wait * Duration::from_millis(10));
        world.nodes.get_mut(&3).unwrap().membership.leave(world.now);
        world.turn(3);
        let (_, goodbye) = world.notices.pop().unwrap();
        world.notify(1, &goodbye);
        world.run_for(LEAVE_INTERVAL / 2);
        world.notify(2, &goodbye);
        world.run_until("done", |world| world.nodes[&3].membership.has_left());
        let events = world.events(2);
        assert!(events.contains(&(EventKind::Left, 3)), "after {wait}: {events:?}");
        assert!(!events.contains(&(EventKind::Down, 3)), "after {wait}: {events:?}");
    }
}

#[test]
fn a_peer_that_misses_the_goodbye_still_learns_soon_that_the_member_is_gone() {
    for count in [3, 5, 20] {
        for unlinked in 1..count {
            let mut world = World::formed(count);
            world.nodes.get_mut(&count).unwrap().membership.leave(world.now);
            world.turn(count);
            let (_, goodbye) = world.notices.pop().unwrap();
            let linked = (1..count).filter(|&number| number != unlinked);
            linked.for_each(|number| world.notify(number, &goodbye));
            let is_gone = |world: &World| !world.state(unlinked, count).unwrap().is_active();
            let took = world.run_until("gone", is_gone);
            assert!(took < 2 * LEAVE_INTERVAL, "{took:?} at node {unlinked} of {count}");
        }
    }
}

#[test]
fn nodes_that_leave_together_stop_replying_to_each_other() {
    // The start time decides which packets are in transit when the nodes leave.
    for wait in 0..300 {
        let mut world = World::formed(4);
        world.run_for(wait * Duration::from_millis(3));
        let before = world.sent;
        for number in 1..=3 {
            world.nodes.get_mut(&number).unwrap().membership.leave(world.now);
            world.run_for(LATENCY);
        }
        world.run_until("left", |world| (1..4).all(|n| world.nodes[&n].membership.has_left()));
        // A few packets per node, and the probes of the remaining one.
        let sent = world.sent - before;
        assert!(sent < 200, "{sent} packets after {wait}");
        assert!((1..4).all(|number| world.state(4, number) == Some(MemberState::Left)));
    }
}

#[test]
fn a_member_that_has_left_and_is_back_is_down_when_it_fails() {
    // A member takes new incarnations in a split, and a restart forgets them.
    for incarnation_after_restart in [2, 5, 6] {
        let mut world = World::new(&[1]);
        world.start(1, 1, address(1));
        world.start(2, 5, address(2));
        world.run_until("formed", |world| world.all_see_active(1));
        world.introduce(1, 2, "second");
        world.nodes.get_mut(&2).unwrap().membership.leave(world.now);
        world.run_until("left", |world| world.nodes[&2].membership.has_left());

        let saved = world.nodes[&1].membership.remembered(world.now);
        let node = world.nodes.get_mut(&1).unwrap();
        node.membership = Membership::new(*node.membership.me(), 1, world.now)
            .with_remembered(saved, &Default::default());
        world.wire.clear();
        world.start(2, incarnation_after_restart, address(2));
        world.run_until("back", |world| world.all_see_active(1));

        world.nodes.remove(&2);
        world.run_for(Duration::from_secs(20));
        assert_eq!(world.state(1, 2), Some(MemberState::Down), "{incarnation_after_restart}");
    }
}

#[test]
fn a_member_that_is_back_without_gossip_outgrows_the_incarnation_that_it_left_in() {
    let mut world = World::new(&[1]);
    world.start(1, 1, address(1));
    world.start(2, 5, address(2));
    world.run_until("formed", |world| world.all_see_active(1));
    world.nodes.get_mut(&2).unwrap().membership.leave(world.now);
    world.run_until("left", |world| world.nodes[&2].membership.has_left());

    world.cut_between(&[1], &[2]);
    world.start(2, 2, address(2));
    for (from, to) in [(1, 2), (2, 1)] {
        let view = world.nodes[&from].membership.view();
        world.notify(to, &view);
    }
    assert_eq!(world.state(1, 2), Some(MemberState::Alive));
}
