//! Replicas with links between them, and clients.
//!
//! The cluster in the tests of `likewise-replica` can't serve here. It asks every node for its deadline at each step, because
//! tests change replicas behind its back, and its disks take no time. With a thousand nodes, each turn must be an event.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use likewise_replica::cluster::member::{Direction, LinkId, NodeId, Peer};
use likewise_replica::cluster::shard::{OwnShard, Shard, Shards};
use likewise_replica::input::Input;
use likewise_replica::output::{BatchId, Output};
use likewise_replica::replica::Replica;
use likewise_replica::request::answer::Answer;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::write::Writes;
use likewise_state::id::Like;
use likewise_state::length::Action;
use likewise_state::state::{Keys, State};

use super::event_queue::EventQueue;
use super::propagation::Likes;
use super::streams::{Stream, Streams};
use super::traffic::Purpose;
use super::{POSTS, SYNC, TURN};
use crate::rng::Rng;

/// The prefix of user names, which contain the number of the like.
const USER: &str = "user-";

/// The replicas, and what happens between them.
pub(super) struct Cluster {
    pub(super) now: Duration,
    events: EventQueue<Event>,
    nodes: Vec<Node>,
    pub(super) streams: Streams,
    /// The open links, as pairs of opener and other node.
    pub(super) links: Vec<(usize, usize)>,
    /// The links that the opening node has closed at once because it has enough peers.
    refused: BTreeSet<LinkId>,
    pub(super) likes: Likes,
    /// The mean time between two likes, once clients have started.
    pace: Option<Duration>,
    rng: Rng,
}

struct Node {
    replica: Replica,
    shard: Shard,
    /// Inputs that need no turn of their own. This saves most turns.
    deferred: Vec<Input>,
    /// The time of the next turn, if one is scheduled.
    turn_at: Option<Duration>,
    /// When the disk has completed its work.
    synced_at: Duration,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    Arrival { node: usize, link: LinkId, purpose: Purpose, message: Vec<u8> },
    Persisted { node: usize, batch: BatchId },
    Turn { node: usize },
    Write,
}

impl Cluster {
    /// Creates replicas, and opens the wanted links in this order. A node rejects links beyond its limit.
    pub(super) fn new(seed: u64, wanted: &[Vec<usize>], shards: usize) -> Self {
        let names = (0..shards).map(|number| format!("shard-{number:02}"));
        // A single shard has no list.
        let list = Shards::new(names).ok();
        let nodes = (0..wanted.len()).map(|node| {
            let replica = Replica::new(id(node), Arc::new(State::new(Keys::for_tests())));
            let shard: Shard =
                list.as_ref().map(|list| list.names()[node % shards].into()).unwrap_or_default();
            Node {
                replica: match list.clone() {
                    Some(list) => replica.with_shard(
                        id(node),
                        &OwnShard { list: Some(list), shard: shard.clone() },
                        None,
                    ),
                    None => replica,
                },
                shard,
                deferred: Vec::new(),
                turn_at: None,
                synced_at: Duration::ZERO,
            }
        });
        let mut cluster = Self {
            now: Duration::ZERO,
            events: EventQueue::new(),
            nodes: nodes.collect(),
            streams: Streams::new(wanted.len(), seed),
            links: Vec::new(),
            refused: BTreeSet::new(),
            likes: Likes::new(wanted.len() / shards),
            pace: None,
            rng: Rng::new(seed, "clients"),
        };
        for (node, others) in wanted.iter().enumerate() {
            cluster.open_links(node, others);
        }
        cluster
    }

    fn open_links(&mut self, node: usize, others: &[usize]) {
        let replica = &mut self.nodes[node].replica;
        // All start together without data.
        replica.handle(Input::Alone, self.now);
        for &other in others {
            let (link, peer) = (self.link(node, node, other), self.peer(other));
            let opened = Input::LinkOpened { link, peer, direction: Direction::Outgoing };
            self.nodes[node].replica.handle(opened, self.now);
        }
        self.drive(node);
        let refused = std::mem::take(&mut self.refused);
        for &other in others {
            if refused.contains(&self.link(node, node, other)) {
                continue;
            }
            self.links.push((node, other));
            let (link, peer) = (self.link(other, node, other), self.peer(node));
            let opened = Input::LinkOpened { link, peer, direction: Direction::Incoming };
            self.nodes[other].replica.handle(opened, self.now);
        }
    }

    /// The id that `node` uses for the link between `opener` and `other`. The id contains the peer and the direction, so
    /// half a million links need no table.
    fn link(&self, node: usize, opener: usize, other: usize) -> LinkId {
        let number = if node == opener { other } else { self.nodes.len() + opener };
        LinkId(number as u64)
    }

    /// The opener and the other node of a link, given the id that `node` uses.
    fn ends(&self, node: usize, link: LinkId) -> (usize, usize) {
        match (link.0 as usize).checked_sub(self.nodes.len()) {
            Some(opener) => (opener, node),
            None => (node, link.0 as usize),
        }
    }

    /// Starts the clients.
    pub(super) fn like(&mut self, likes_a_second: f64) {
        self.pace = Some(Duration::from_secs_f64(1.0 / likes_a_second));
        self.events.add(self.now, Event::Write);
    }

    /// Handles all events up to this time.
    pub(super) fn run_until(&mut self, end: Duration) {
        while let Some((at, event)) = self.events.next(end) {
            self.now = at;
            self.handle(event);
        }
        self.now = end;
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::Arrival { node, link, purpose, message } => {
                let input = Input::Received { link, message };
                match purpose {
                    // A status only informs operators, or slows long jobs down. An acknowledgement makes room for one of
                    // 32 frames, which is not urgent.
                    Purpose::Status | Purpose::Acknowledgement => {
                        self.nodes[node].deferred.push(input);
                    }
                    _ => self.take(node, input),
                }
            }
            Event::Persisted { node, batch } => self.take(node, Input::Persisted { batch }),
            Event::Turn { node } => {
                // The queue can't remove events, so a turn that an earlier one has replaced still arrives, and is ignored.
                if self.nodes[node].turn_at == Some(self.now) {
                    self.nodes[node].turn_at = None;
                    self.take(node, Input::Tick);
                }
            }
            Event::Write => self.write(),
        }
    }

    fn write(&mut self) {
        let Some(pace) = self.pace else { return };
        let (node, post) = (self.rng.below(self.nodes.len()), self.rng.below(POSTS));
        let number = self.likes.written(self.now);
        let (post, user) = (format!("post-{post}"), format!("{USER}{number}"));
        let like = Like::new(&post, "like", &user).expect("these are ids");
        let (request, writes) = (RequestId(number as u64), Writes::one(like, Action::Like, None));
        self.take(node, Input::Write { request, writes });
        // Clients are independent, so the times between likes have an exponential distribution.
        let share = self.rng.range(1..1 << 32) as f64 / (1u64 << 32) as f64;
        let rest = pace.mul_f64(-share.ln());
        self.events.add(self.now + rest, Event::Write);
    }

    /// A turn of the thread that owns a replica.
    fn take(&mut self, node: usize, input: Input) {
        let host = &mut self.nodes[node];
        for deferred in host.deferred.drain(..) {
            host.replica.handle(deferred, self.now);
        }
        host.replica.handle(input, self.now);
        self.drive(node);
    }

    fn drive(&mut self, node: usize) {
        while let Some(output) = self.nodes[node].replica.poll_output() {
            self.execute(node, output);
        }
        let host = &mut self.nodes[node];
        let Some(deadline) = host.replica.next_deadline() else { return };
        // A replica with more work is due at once. Without `TURN`, that work would take no simulated time.
        let at = deadline.max(self.now + TURN);
        if host.turn_at.is_none_or(|set| at < set) {
            host.turn_at = Some(at);
            self.events.add(at, Event::Turn { node });
        }
    }

    fn execute(&mut self, node: usize, output: Output) {
        match output {
            Output::Persist { batch, delta, .. } => {
                for (like, _) in delta.likes() {
                    let number = like.user.as_str().strip_prefix(USER).map(str::parse);
                    let number = number.and_then(Result::ok).expect("users are numbers here");
                    self.likes.merged(number, node, self.now);
                }
                let takes = self.rng.jitter(SYNC, 0.0);
                let host = &mut self.nodes[node];
                host.synced_at = host.synced_at.max(self.now) + takes;
                self.events.add(host.synced_at, Event::Persisted { node, batch });
            }
            Output::Send { link, message } => {
                let (opener, other) = self.ends(node, link);
                let from_opener = node == opener;
                let to = if from_opener { other } else { opener };
                let stream = Stream { opener, other, from_opener };
                let (purpose, at) = self.streams.send(stream, &message, self.now);
                let link = self.link(to, opener, other);
                self.events.add(at, Event::Arrival { node: to, link, purpose, message });
            }
            Output::Answer { request, answer } => {
                assert!(matches!(answer, Answer::Write(Ok(_))), "a like was rejected: {answer:?}");
                self.likes.acknowledged(request.0 as usize, self.now);
            }
            Output::Close { link, reason } => {
                assert!(self.now.is_zero(), "node {node} closed a link: {reason}");
                self.refused.insert(link);
                self.nodes[node].replica.handle(Input::LinkClosed { link }, self.now);
            }
            Output::Applied { .. } => unreachable!("there are no trace contexts"),
            Output::Read { .. } => unreachable!("clients only write"),
        }
    }

    fn peer(&self, node: usize) -> Peer {
        let (http, shard) = (format!("n{node}:7000"), self.nodes[node].shard.clone());
        Peer { http, shard, ..Peer::named(id(node), format!("n{node}")) }
    }

    /// Counts the keep-alives on all links until now.
    pub(super) fn count_keep_alives(&mut self) {
        for &(opener, other) in &self.links {
            for from_opener in [false, true] {
                self.streams.count_keep_alives(Stream { opener, other, from_opener }, self.now);
            }
        }
    }
}

pub(super) const fn id(node: usize) -> NodeId {
    NodeId(node as u64 + 1)
}
