//! The memberships of a cluster whose members all know each other, and their traffic.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use likewise_replica::limits::VIEW_LINKS;
use likewise_replica::membership::{EventKind, Identity, Membership, Output};

use super::LATENCY;
use super::cluster::id;
use super::event_queue::EventQueue;
use super::streams::FRAME_BYTES;
use super::traffic::{Purpose, Traffic};
use crate::rng::Rng;

/// The overhead of a sealed packet.
const ENVELOPE_BYTES: usize = 69;

/// The memberships of all nodes.
pub(super) struct Memberships {
    now: Duration,
    events: EventQueue<Event>,
    nodes: Vec<Node>,
    traffic: Traffic,
    rng: Rng,
}

struct Node {
    membership: Membership,
    /// When it must be woken, if nothing happens before.
    wakes_at: Option<Duration>,
    /// The number of its links in both directions.
    links: usize,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    Packet { node: usize, packet: Vec<u8> },
    Wake { node: usize },
}

impl Memberships {
    /// Creates a cluster in which all members know each other.
    pub(super) fn new(nodes: usize, seed: u64) -> Self {
        let mut rng = Rng::new(seed, "members");
        let new = |node: usize| Node {
            membership: Membership::new(identity(node), rng.u64(), Duration::ZERO),
            wakes_at: None,
            links: 0,
        };
        let mut members = Self {
            now: Duration::ZERO,
            events: EventQueue::new(),
            nodes: (0..nodes).map(new).collect(),
            traffic: Traffic::default(),
            rng,
        };
        // Node 0 learns of all others first, and then sends them its complete view.
        for node in 1..nodes {
            members.tell(0, node);
        }
        for node in 1..nodes {
            members.tell(node, 0);
        }
        for node in 0..nodes {
            members.drive(node);
        }
        members
    }

    fn tell(&mut self, node: usize, of: usize) {
        let view = self.nodes[of].membership.view();
        let result = self.nodes[node].membership.handle_notice(&view, self.now);
        result.expect("notices and packets are valid");
    }

    /// The nodes that each node wants links to, in the order in which it opens them.
    pub(super) fn wanted(&mut self) -> Vec<Vec<usize>> {
        let mut wanted = Vec::new();
        for node in &self.nodes {
            let targets = node.membership.targets();
            let dialled = targets.iter().filter(|(_, target)| target.dial);
            let mut others: Vec<usize> = dialled.map(|(peer, _)| peer.0 as usize - 1).collect();
            // All are dialled at once, so the order in which they answer is random.
            for last in (1..others.len()).rev() {
                others.swap(last, self.rng.below(last + 1));
            }
            wanted.push(others);
        }
        wanted
    }

    /// Measures the traffic over these links for `time`, after a time of `before`.
    pub(super) fn listen(
        &mut self,
        links: &[(usize, usize)],
        before: Duration,
        time: Duration,
    ) -> Traffic {
        for &(opener, other) in links {
            self.nodes[opener].links += 1;
            self.nodes[other].links += 1;
        }
        self.run_until(before);
        self.traffic = Traffic::default();
        self.run_until(before + time);
        self.traffic
    }

    fn run_until(&mut self, end: Duration) {
        while let Some((at, event)) = self.events.next(end) {
            self.now = at;
            match event {
                Event::Packet { node, packet } => {
                    let taken = self.nodes[node].membership.handle_packet(&packet, self.now);
                    taken.expect("notices and packets are valid");
                    self.drive(node);
                }
                Event::Wake { node } if self.nodes[node].wakes_at == Some(self.now) => {
                    self.nodes[node].wakes_at = None;
                    self.drive(node);
                }
                Event::Wake { .. } => {}
            }
        }
        self.now = end;
    }

    fn drive(&mut self, node: usize) {
        self.nodes[node].membership.tick(self.now);
        while let Some(output) = self.nodes[node].membership.poll_output() {
            self.execute(node, output);
        }
        let host = &mut self.nodes[node];
        let at = host.membership.next_deadline().max(self.now);
        if host.wakes_at.is_none_or(|set| at < set) {
            host.wakes_at = Some(at);
            self.events.add(at, Event::Wake { node });
        }
    }

    fn execute(&mut self, node: usize, output: Output) {
        match output {
            Output::Packet { to, packet } => {
                self.traffic.count(Purpose::Gossip, 1.0, packet.len() + ENVELOPE_BYTES);
                let at = self.now + self.rng.jitter(LATENCY, 0.0);
                self.events.add(at, Event::Packet { node: at_address(to), packet });
            }
            // It is counted but not delivered: all members are known, and decoding thousands of views with a thousand
            // members each would take most of the time.
            Output::ShareView { notice } => {
                let links = self.nodes[node].links.min(VIEW_LINKS);
                let bytes = 1 + notice.len() + FRAME_BYTES;
                self.traffic.count(Purpose::Views, links as f64, bytes);
            }
            Output::Event(event) => {
                let is_expected = event.kind == EventKind::Joined;
                assert!(is_expected, "unexpected without faults: a member {}", event.kind);
            }
            Output::Broadcast { .. } => unreachable!("no member leaves"),
            // All of them are known.
            Output::FindSeeds => {}
            Output::DuplicateId { .. } | Output::DuplicateName { .. } => {
                unreachable!("all ids and names differ")
            }
        }
    }
}

fn identity(node: usize) -> Identity {
    let [.., high, low] = (node as u32).to_be_bytes();
    let address = SocketAddr::from((Ipv4Addr::new(10, 0, high, low), 7_000));
    Identity { node: id(node), incarnation: 1, address }
}

fn at_address(address: SocketAddr) -> usize {
    let SocketAddr::V4(address) = address else { unreachable!("all addresses are IPv4") };
    let [.., high, low] = address.ip().octets();
    usize::from(u16::from_be_bytes([high, low]))
}
