//! Membership over a simulated network: failures, partitions, restarts and replaced nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use likewise_replica::membership::{
    Event, EventKind, ForgetError, Identity, Member, MemberState, Membership, Output,
};

use likewise_replica::cluster::member::Peer;
use proptest::prelude::*;

use super::*;

mod leaving;
mod link_limit;
mod shard_peers;
mod remembered;
mod renewal;

/// The one-way latency of the network.
const LATENCY: Duration = Duration::from_millis(1);

/// Nodes by number. The address of a node contains its number, unless a test sets another one.
#[derive(Default)]
struct World {
    nodes: BTreeMap<u64, TestNode>,
    /// The addresses of the seeds.
    seeds: Vec<SocketAddr>,
    now: Duration,
    wire: BTreeMap<(Duration, u64), (SocketAddr, SocketAddr, Vec<u8>)>,
    notices: Vec<(u64, Vec<u8>)>,
    /// Pairs of addresses that can't reach each other.
    cut: BTreeSet<(SocketAddr, SocketAddr)>,
    sent: u64,
    duplicate_ids: u64,
    duplicate_names: u64,
}

struct TestNode {
    membership: Membership,
    events: Vec<(Duration, Event)>,
    paused: bool,
}

fn address(number: u64) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, number as u8], 9293))
}

impl World {
    fn new(seeds: &[u64]) -> Self {
        Self { seeds: seeds.iter().map(|&number| address(number)).collect(), ..Self::default() }
    }

    /// Nodes 1 to `count`, after all of them have joined.
    fn formed(count: u64) -> Self {
        let mut world = Self::new(&[1]);
        (1..=count).for_each(|number| world.start(number, 1, address(number)));
        world.run_until("formed", |world| world.all_see_active(count as usize - 1));
        world
    }

    fn start(&mut self, number: u64, incarnation: u64, address: SocketAddr) {
        let me = Identity { node: NodeId(number), incarnation, address };
        let membership = Membership::new(me, number ^ incarnation << 8, self.now);
        self.nodes.insert(number, TestNode { membership, events: Vec::new(), paused: false });
    }

    /// Whether each node sees exactly `others` other active members.
    fn all_see_active(&self, others: usize) -> bool {
        let all: Vec<u64> = self.nodes.keys().copied().collect();
        self.nodes_see_active(&all, others)
    }

    fn nodes_see_active(&self, nodes: &[u64], others: usize) -> bool {
        nodes.iter().all(|node| {
            let members = self.nodes[node].membership.members();
            members.filter(|member| member.state.is_active()).count() == others
        })
    }

    fn state(&self, seen_by: u64, of: u64) -> Option<MemberState> {
        self.member(seen_by, of).map(|member| member.state)
    }

    fn member(&self, seen_by: u64, of: u64) -> Option<&Member> {
        let mut members = self.nodes[&seen_by].membership.members();
        members.find(|member| member.identity.node == NodeId(of))
    }

    fn events(&self, seen_by: u64) -> Vec<(EventKind, u64)> {
        let events = self.nodes[&seen_by].events.iter();
        events.map(|(_, event)| (event.kind, event.member.identity.node.0)).collect()
    }

    fn cut_between(&mut self, left: &[u64], right: &[u64]) {
        for (&a, &b) in left.iter().flat_map(|a| right.iter().map(move |b| (a, b))) {
            self.cut.insert((address(a), address(b)));
            self.cut.insert((address(b), address(a)));
        }
    }

    fn step(&mut self) {
        self.now += LATENCY;
        let later = self.wire.split_off(&(self.now + Duration::from_nanos(1), 0));
        for ((_, _), (from, to, packet)) in std::mem::replace(&mut self.wire, later) {
            if self.cut.contains(&(from, to)) {
                continue;
            }
            let nodes = self.nodes.values_mut().filter(|node| !node.paused);
            for node in nodes.filter(|node| node.membership.me().address == to) {
                node.membership.handle_packet(&packet, self.now).unwrap();
            }
        }
        for (from, notice) in std::mem::take(&mut self.notices) {
            let from_address = self.nodes[&from].membership.me().address;
            for (&number, node) in &mut self.nodes {
                let to = node.membership.me().address;
                if number != from && !self.cut.contains(&(from_address, to)) && !node.paused {
                    node.membership.handle_notice(&notice, self.now).unwrap();
                }
            }
        }
        let numbers: Vec<u64> = self.nodes.keys().copied().collect();
        numbers.into_iter().for_each(|number| self.turn(number));
    }

    fn turn(&mut self, number: u64) {
        let node = self.nodes.get_mut(&number).unwrap();
        if node.paused {
            return;
        }
        if node.membership.next_deadline() <= self.now {
            node.membership.tick(self.now);
        }
        while let Some(output) = node.membership.poll_output() {
            match output {
                Output::Packet { to, packet } => {
                    self.sent += 1;
                    let from = node.membership.me().address;
                    self.wire.insert((self.now + LATENCY, self.sent), (from, to, packet));
                }
                Output::FindSeeds => node.membership.announce(self.seeds.clone(), self.now),
                Output::Broadcast { notice } | Output::ShareView { notice } => {
                    self.notices.push((number, notice));
                }
                Output::Event(event) => node.events.push((self.now, event)),
                Output::DuplicateId { .. } => self.duplicate_ids += 1,
                Output::DuplicateName { .. } => self.duplicate_names += 1,
            }
        }
    }

    fn run_for(&mut self, time: Duration) {
        let end = self.now + time;
        while self.now < end {
            self.step();
        }
    }

    /// Runs until `condition`, and returns the time that it took.
    fn run_until(&mut self, what: &str, condition: impl Fn(&Self) -> bool) -> Duration {
        let began = self.now;
        while !condition(self) {
            assert!(self.now < began + Duration::from_secs(60), "never {what}");
            self.step();
        }
        self.now - began
    }

    fn introduce(&mut self, to: u64, of: u64, name: &str) {
        let incarnation = self.nodes.get(&of).map_or(1, |of| of.membership.me().incarnation);
        let http = "10.0.0.9:8080".to_owned();
        let peer = Peer { http, incarnation, ..Peer::named(NodeId(of), name) };
        self.nodes.get_mut(&to).unwrap().membership.handle_introduction(&peer, self.now);
    }

    fn notify(&mut self, to: u64, notice: &[u8]) {
        self.nodes.get_mut(&to).unwrap().membership.handle_notice(notice, self.now).unwrap();
    }

    fn forget(&mut self, at: u64, member: u64) -> Result<(), ForgetError> {
        self.nodes.get_mut(&at).unwrap().membership.forget(NodeId(member), self.now)
    }
}

#[test]
fn five_nodes_join_through_one_seed() {
    let mut world = World::new(&[1]);
    (1..=5).for_each(|number| world.start(number, 1, address(number)));
    let took = world.run_until("formed", |world| world.all_see_active(4));
    assert!(took < Duration::from_secs(3), "{took:?}");
}

#[test]
fn a_node_without_peers_keeps_contacting_its_seeds() {
    let mut world = World::new(&[1]);
    world.start(2, 1, address(2));
    world.run_for(Duration::from_secs(40));
    assert!(world.nodes[&2].membership.is_alone());
    world.start(1, 1, address(1));
    let took = world.run_until("joined", |world| world.all_see_active(1));
    assert!(took < Duration::from_secs(2), "{took:?}");
}

#[test]
fn a_dead_node_is_suspected_and_then_marked_down() {
    let mut world = World::formed(5);
    world.nodes.remove(&5);
    let took = world.run_until("marked down", |world| world.all_see_active(3));
    assert!(took < Duration::from_secs(6), "{took:?}");
    let events = world.events(1);
    let kinds: Vec<_> =
        events.iter().filter(|(_, node)| *node == 5).map(|(kind, _)| *kind).collect();
    assert_eq!(kinds, [EventKind::Joined, EventKind::Suspected, EventKind::Down]);
    assert_eq!(world.state(1, 5), Some(MemberState::Down));
}

#[test]
fn a_living_suspect_refutes_and_is_not_marked_down() {
    let mut world = World::formed(3);
    world.nodes.get_mut(&3).unwrap().paused = true;
    world.run_until("suspected", |world| world.state(1, 3) == Some(MemberState::Suspect));
    world.nodes.get_mut(&3).unwrap().paused = false;
    world.run_until("recovered", |world| world.state(1, 3) == Some(MemberState::Alive));
    assert!(!world.events(1).contains(&(EventKind::Down, 3)));
}

#[test]
fn both_sides_of_a_partition_rejoin_without_seeds() {
    for (left, right) in [(&[1][..], &[2][..]), (&[1, 2], &[3, 4]), (&[1, 2, 3], &[4, 5])] {
        let mut world = World::formed((left.len() + right.len()) as u64);
        // Without seeds, a node can only contact the members that it remembers.
        world.seeds.clear();
        world.cut_between(left, right);
        world.run_until("split", |world| {
            left.iter()
                .all(|&a| right.iter().all(|&b| world.state(a, b) == Some(MemberState::Down)))
                && right
                    .iter()
                    .all(|&a| left.iter().all(|&b| world.state(a, b) == Some(MemberState::Down)))
        });
        world.run_for(Duration::from_secs(30));
        world.cut.clear();
        let took =
            world.run_until("healed", |world| world.all_see_active(left.len() + right.len() - 1));
        assert!(took < Duration::from_secs(15), "{left:?} {right:?}: {took:?}");
    }
}

#[test]
fn a_restart_before_detection_is_a_new_incarnation() {
    let mut world = World::formed(3);
    world.start(3, 2, address(3));
    world.run_until("new incarnation seen", |world| {
        [1, 2].iter().all(|&n| world.member(n, 3).is_some_and(|m| m.identity.incarnation == 2))
            && world.all_see_active(2)
    });
    let events = world.events(1);
    assert!(events.contains(&(EventKind::Restarted, 3)), "{events:?}");
    assert!(!events.contains(&(EventKind::Down, 3)), "{events:?}");
}

#[test]
fn a_node_may_restart_at_another_address() {
    let mut world = World::formed(3);
    world.start(3, 2, address(33));
    world.run_until("moved", |world| {
        [1, 2]
            .iter()
            .all(|&n| world.member(n, 3).is_some_and(|m| m.identity.address == address(33)))
            && world.all_see_active(2)
    });
}

#[test]
fn another_node_may_reuse_an_address() {
    let mut world = World::formed(3);
    world.nodes.remove(&3);
    world.start(4, 1, address(3));
    world.run_until("distinguished", |world| {
        [1, 2].iter().all(|&n| {
            world.state(n, 3) == Some(MemberState::Down)
                && world.state(n, 4) == Some(MemberState::Alive)
        }) && world.all_see_active(2)
    });
}

#[test]
fn a_node_with_an_old_incarnation_takes_a_newer_one() {
    let mut world = World::formed(3);
    for incarnation in [100_000, 5] {
        world.start(3, incarnation, address(3));
        let took = world.run_until("back", |world| {
            [1, 2]
                .iter()
                .all(|&n| world.member(n, 3).is_some_and(|m| m.identity.incarnation >= 100_000))
                && world.nodes[&3].membership.me().incarnation >= 100_000
                && world.all_see_active(2)
        });
        assert!(took < Duration::from_secs(10), "{took:?}");
    }
    let renewals = world.events(3).iter().filter(|(kind, _)| *kind == EventKind::Renewed).count();
    assert!((1..40).contains(&renewals), "{renewals}");
}

#[test]
fn a_duplicate_node_id_is_reported() {
    let mut world = World::formed(3);
    let me = Identity { node: NodeId(3), incarnation: 1, address: address(99) };
    let membership = Membership::new(me, 99, world.now);
    world.nodes.insert(99, TestNode { membership, events: Vec::new(), paused: false });
    world.run_until("reported", |world| world.duplicate_ids > 0);
}

#[test]
fn only_a_dead_member_can_be_forgotten() {
    let mut world = World::formed(3);
    world.nodes.remove(&3);

    assert_eq!(world.forget(1, 3), Err(ForgetError::Active));
    world.run_until("down", |world| world.all_see_active(1));
    assert_eq!(world.forget(1, 3), Ok(()));
    assert_eq!(world.forget(1, 3), Err(ForgetError::Unknown));
    world.run_until("forgotten", |world| {
        world.member(2, 3).is_none() && world.member(1, 3).is_none()
    });
    world.run_for(Duration::from_secs(40));
    assert!(world.member(1, 3).is_none() && world.member(2, 3).is_none());
    world.start(3, 2, address(3));
    world.run_until("joined again", |world| world.all_see_active(2));
}

#[test]
fn a_wiped_node_replaces_the_lost_member_with_its_name() {
    let mut world = World::formed(3);
    world.introduce(1, 3, "likes-2");
    world.nodes.remove(&3);
    world.start(4, 1, address(3));
    world.run_until("down", |world| world.state(1, 3) == Some(MemberState::Down));
    world.run_until("joined", |world| world.state(1, 4) == Some(MemberState::Alive));
    world.introduce(1, 4, "likes-2");
    assert!(world.member(1, 3).is_none());
    world.introduce(1, 2, "likes-2");
    world.run_for(Duration::from_secs(20));
    assert_eq!(world.duplicate_names, 0, "one of the two may still be marked down");
    world.run_for(Duration::from_secs(20));
    assert_eq!(world.duplicate_names, 1, "two living nodes with one name are reported");
}

#[test]
fn a_forgotten_member_that_opens_a_link_is_dialled_again_and_replaces_its_predecessor() {
    let mut world = World::formed(3);
    world.introduce(1, 2, "likes-2");
    world.cut_between(&[1], &[2, 3]);
    world.run_until("down", |world| world.nodes_see_active(&[1], 0));
    world.forget(1, 3).unwrap();
    world.introduce(1, 3, "likes-2");
    let targets = world.nodes[&1].membership.targets();
    assert_eq!(Vec::from_iter(targets.keys().copied()), [NodeId(3)]);
}

#[test]
fn a_wiped_node_may_rejoin_before_its_former_id_is_suspected() {
    let mut world = World::formed(3);
    world.introduce(1, 3, "likes-2");
    world.nodes.remove(&3);
    world.start(4, 1, address(3));
    world.run_until("joined", |world| world.state(1, 4) == Some(MemberState::Alive));
    world.introduce(1, 4, "likes-2");
    assert_eq!(world.state(1, 3), Some(MemberState::Alive));
    world.run_until("replaced", |world| world.member(1, 3).is_none());
    world.run_for(Duration::from_secs(60));
    assert_eq!(world.duplicate_names, 0);
}

#[test]
fn an_old_view_does_not_bring_back_a_forgotten_member() {
    let mut world = World::formed(4);
    world.nodes.get_mut(&4).unwrap().paused = true;
    world.nodes.remove(&3);
    world.run_until("down", |world| world.nodes_see_active(&[1, 2], 1));
    world.forget(1, 3).unwrap();
    // Node 4 has missed the change, so its view still has the member as alive.
    let view = world.nodes[&4].membership.view();
    world.notify(1, &view);
    assert!(world.member(1, 3).is_none());
    world.run_for(Duration::from_secs(3));
    world.nodes.get_mut(&4).unwrap().paused = false;
    let view = world.nodes[&4].membership.view();
    world.notify(1, &view);
    assert!(world.member(1, 3).is_none());
    world.run_for(Duration::from_secs(20));
    assert!(world.member(1, 3).is_none() && world.member(2, 3).is_none());
    assert!(world.all_see_active(2));
}

#[test]
fn views_from_links_add_members_that_gossip_missed() {
    let mut world = World::formed(3);
    // Nodes 3 and 4 can't exchange packets.
    world.cut_between(&[3], &[4]);
    world.start(4, 1, address(4));
    world.run_until("seen by node 1", |world| world.state(1, 4) == Some(MemberState::Alive));
    let view = world.nodes[&1].membership.view();
    world.notify(3, &view);
    assert_eq!(world.state(3, 4), Some(MemberState::Alive));
}

#[test]
fn indirect_probes_keep_a_disconnected_pair_alive() {
    // Probes between nodes 1 and 2 go through node 3.
    let mut world = World::formed(3);
    world.cut_between(&[1], &[2]);
    world.run_for(Duration::from_secs(60));
    assert!(world.all_see_active(2));
    assert!(!world.events(1).contains(&(EventKind::Down, 2)));
}

#[test]
fn an_idle_cluster_sends_few_packets() {
    let mut world = World::formed(5);
    world.run_for(Duration::from_secs(20));
    let before = world.sent;
    world.run_for(Duration::from_secs(20));
    let rate = (world.sent - before) as f64 / 20.0 / 5.0;
    assert!(rate < 8.0, "{rate} packets per second and node");
}

#[test]
fn dead_members_are_limited_and_expire() {
    let mut world = World::formed(2);
    for number in 1_000u64..1_400 {
        let mut notice = vec![1, 1];
        for state in [0u8, 2] {
            let mut member = number.to_le_bytes().to_vec();
            member.extend(1u64.to_le_bytes());
            member.extend([4, 10, 1, 1, 1, 1, 1, 0, 0, state, 0]);
            notice.truncate(2);
            notice.extend(member);
            world.notify(1, &notice);
        }
    }
    world.run_for(Duration::from_secs(5));
    let known = world.nodes[&1].membership.members().count();
    assert!((200..=257).contains(&known), "{known} members are remembered");
    let later = world.now + Duration::from_secs(25 * 60 * 60);
    world.nodes.get_mut(&1).unwrap().membership.tick(later);
    assert!(world.nodes[&1].membership.members().count() <= 1);
}

#[test]
fn a_packet_with_trailing_bytes_changes_nothing() {
    let mut world = World::formed(2);
    let membership = &mut world.nodes.get_mut(&1).unwrap().membership;
    let identity = |number: u8| {
        let identity = [u64::from(number), 1].map(u64::to_le_bytes).concat();
        [&identity[..], &[4, 10, 0, 0, number], &9_293u16.to_le_bytes()].concat()
    };
    let packet = [&identity(3)[..], &[0, 0], &identity(1), &[9, 0, 0]].concat();
    for (trailing, members) in [(&[0][..], 1), (&[0, 0, 0], 1), (&[0; 1_320], 1), (&[], 2)] {
        let result = membership.handle_packet(&[&packet[..], trailing].concat(), world.now);
        assert_eq!((result.is_ok(), membership.members().count()), (members == 2, members));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(256))]

    #[test]
    fn arbitrary_packets_and_notices_do_not_panic(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
        let mut world = World::formed(2);
        let now = world.now;
        let membership = &mut world.nodes.get_mut(&1).unwrap().membership;
        let _ = membership.handle_packet(&bytes, now);
        let _ = membership.handle_notice(&bytes, now);
        let mut headed = vec![1, 1];
        headed.extend(&bytes);
        let _ = membership.handle_notice(&headed, now);
    }
}
