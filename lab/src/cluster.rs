//! The simulated cluster: replicas, with links, disks and a clock that exist only in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use likewise_replica::cluster::member::{Direction, LinkId, NodeId, Peer};
use likewise_replica::input::Input;
use likewise_replica::message::Message;
use likewise_replica::output::{BatchId, Output};
use likewise_replica::replica::Replica;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::write::Writes;
use likewise_state::delta::Delta;
use likewise_state::id::{Like, PostId};
use likewise_state::length::Action;
use likewise_state::state::{Keys, State};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use crate::view::{Details, Link, Node as NodeView, Repair, Sent, View};

/// The post that all users like.
const POST: &str = "hello";

/// The time that a message takes to another node, in microseconds.
const LATENCY_MICROS: Range<u64> = 30_000..60_000;

/// How long the disk takes to make a batch durable.
const SYNC_TIME: Duration = Duration::from_millis(2);

/// How long it takes until a healed link is open again.
const CONNECT_TIME: Duration = Duration::from_millis(40);

/// The users that the page shows for each node, and for the node with details.
const NEWEST_MAX: usize = 32;
const DETAILS_MAX: usize = 50;

/// The users that the page shows for a message.
const USERS_MAX: usize = 5;

/// Messages that the page has not fetched. Further ones are sent, but not shown.
const SENT_MAX: usize = 2_000;

/// The cluster.
pub struct Cluster {
    now: Duration,
    nodes: Vec<Node>,
    cuts: BTreeSet<(usize, usize)>,
    /// What happens at a later time. The second number keeps the order of events at the same time.
    events: BTreeMap<(Duration, u64), Event>,
    /// How many events, links and requests there have been.
    numbers: u64,
    random: SmallRng,
    sent: Vec<Sent>,
    healed: Duration,
    repair: Repair,
}

struct Node {
    state: Arc<State>,
    /// `None` while it is killed.
    replica: Option<Replica>,
    starts: u64,
    /// The batches on its disk.
    disk: Vec<Delta>,
    /// The other end of each open link, and when the last message arrives there.
    links: BTreeMap<LinkId, (usize, LinkId, Duration)>,
}

enum Event {
    Arrival { node: usize, link: LinkId, message: Vec<u8> },
    Synced { node: usize, start: u64, batch: BatchId, delta: Delta },
    Connection { a: usize, b: usize },
}

fn name(node: usize) -> String {
    format!("node-{}", node + 1)
}

fn peer(node: usize, incarnation: u64) -> Peer {
    Peer { incarnation, ..Peer::named(NodeId(node as u64), name(node)) }
}

const fn pair(a: usize, b: usize) -> (usize, usize) {
    if a < b { (a, b) } else { (b, a) }
}

const fn milliseconds(time: Duration) -> f64 {
    time.as_micros() as f64 / 1_000.0
}

impl Node {
    fn start(number: usize, disk: Vec<Delta>, starts: u64) -> Self {
        let state = Arc::new(State::new(Keys::for_tests()));
        state.merge_deltas(&disk);
        let replica = Some(Replica::new(NodeId(number as u64), state.clone()));
        Self { state, replica, starts, disk, links: BTreeMap::new() }
    }

    /// The likes of the post with their causal lengths, newest first. Users are numbered in the order in which they came.
    fn entries(&self) -> Vec<(String, u64)> {
        let post = PostId::new(POST).expect("it is valid");
        let entries = self.state.entries(self.state.slot(post)).into_iter();
        let mut entries: Vec<(String, u64)> =
            entries.map(|(_, _, user, value)| (user, value.length().value())).collect();
        entries.sort_by_key(|(user, _)| std::cmp::Reverse((user.len(), user.clone())));
        entries
    }
}

impl Cluster {
    /// A cluster in which all nodes are connected.
    #[must_use]
    pub fn new(nodes: usize, seed: u64) -> Self {
        let mut cluster = Self {
            now: Duration::ZERO,
            nodes: (0..nodes).map(|number| Node::start(number, Vec::new(), 1)).collect(),
            cuts: BTreeSet::new(),
            events: BTreeMap::new(),
            numbers: 0,
            random: SmallRng::seed_from_u64(seed),
            sent: Vec::new(),
            healed: Duration::ZERO,
            repair: Repair::default(),
        };
        for node in 0..nodes {
            // There is no older node to catch up with.
            cluster.handle(node, Input::Alone);
            (0..node).for_each(|other| cluster.connect(node, other));
        }
        cluster
    }

    fn next_number(&mut self) -> u64 {
        self.numbers += 1;
        self.numbers
    }

    fn plan(&mut self, after: Duration, event: Event) {
        let key = (self.now + after, self.next_number());
        self.events.insert(key, event);
    }

    /// The user likes or unlikes the post on a node, unless the node is killed.
    pub fn write(&mut self, node: usize, user: u32, action: Action) {
        let user = format!("user-{user}");
        let like = Like::new(POST, "like", &user).expect("these ids are valid");
        let request = RequestId(self.next_number());
        self.handle(node, Input::Write { request, writes: Writes::one(like, action, None) });
    }

    /// Cuts the link between two nodes. Messages on it are lost.
    pub fn cut(&mut self, a: usize, b: usize) {
        self.cuts.insert(pair(a, b));
        self.disconnect(a, b);
    }

    /// Heals the link between two nodes.
    pub fn heal(&mut self, a: usize, b: usize) {
        if self.cuts.remove(&pair(a, b)) {
            self.begin_repair();
            self.plan(CONNECT_TIME, Event::Connection { a, b });
        }
    }

    /// Kills a node.
    pub fn kill(&mut self, node: usize) {
        (0..self.nodes.len()).for_each(|other| self.disconnect(node, other));
        self.nodes[node].replica = None;
    }

    /// Starts a killed node again.
    pub fn restart(&mut self, node: usize) {
        if self.nodes[node].replica.is_some() {
            return;
        }
        let Node { disk, starts, .. } = &mut self.nodes[node];
        self.nodes[node] = Node::start(node, std::mem::take(disk), *starts + 1);
        self.begin_repair();
        for other in (0..self.nodes.len()).filter(|&other| other != node) {
            self.plan(CONNECT_TIME, Event::Connection { a: node, b: other });
        }
    }

    fn begin_repair(&mut self) {
        self.healed = self.now;
        self.repair = Repair::default();
    }

    /// Lets time pass.
    pub fn advance(&mut self, time: Duration) {
        let end = self.now + time;
        while self.step(end) {
            if self.repair.equal_after_ms.is_none() && self.is_equal() {
                self.repair.equal_after_ms = Some(milliseconds(self.now - self.healed));
            }
        }
        self.now = end;
    }

    /// Handles the next event or timer. False if there is none until `end`.
    fn step(&mut self, end: Duration) -> bool {
        let event = self.events.first_key_value().map(|(&(at, _), _)| at);
        let timers = self.nodes.iter().enumerate();
        let timer = timers
            .filter_map(|(node, host)| Some((host.replica.as_ref()?.next_deadline()?, node)))
            .min();
        match (event, timer) {
            (Some(at), timer) if at <= end && timer.is_none_or(|(due, _)| at <= due) => {
                self.now = self.now.max(at);
                let (_, event) = self.events.pop_first().expect("there is one");
                self.happen(event);
                true
            }
            (_, Some((due, node))) if due <= end => {
                self.now = self.now.max(due);
                self.handle(node, Input::Tick);
                true
            }
            _ => false,
        }
    }

    fn happen(&mut self, event: Event) {
        match event {
            Event::Arrival { node, link, message } => {
                if self.nodes[node].links.contains_key(&link) {
                    self.handle(node, Input::Received { link, message });
                }
            }
            Event::Synced { node, start, batch, delta } => {
                let host = &mut self.nodes[node];
                if host.replica.is_some() && host.starts == start {
                    host.disk.push(delta);
                    self.handle(node, Input::Persisted { batch });
                }
            }
            Event::Connection { a, b } => {
                let are_running = [a, b].iter().all(|&node| self.nodes[node].replica.is_some());
                let is_open = self.nodes[a].links.values().any(|&(other, ..)| other == b);
                if are_running && !is_open && !self.cuts.contains(&pair(a, b)) {
                    self.connect(a, b);
                }
            }
        }
    }

    /// Opens a link in each direction.
    fn connect(&mut self, a: usize, b: usize) {
        for (from, to) in [(a, b), (b, a)] {
            let (here, there) = (LinkId(self.next_number()), LinkId(self.next_number()));
            self.nodes[from].links.insert(here, (to, there, self.now));
            self.nodes[to].links.insert(there, (from, here, self.now));
            for (node, other, link, direction) in
                [(from, to, here, Direction::Outgoing), (to, from, there, Direction::Incoming)]
            {
                let peer = peer(other, self.nodes[other].starts);
                self.handle(node, Input::LinkOpened { link, peer, direction });
            }
        }
    }

    fn disconnect(&mut self, a: usize, b: usize) {
        for (one, other) in [(a, b), (b, a)] {
            let links = self.nodes[one].links.iter().filter(|(_, (to, ..))| *to == other);
            for link in links.map(|(&link, _)| link).collect::<Vec<_>>() {
                self.nodes[one].links.remove(&link);
                self.handle(one, Input::LinkClosed { link });
            }
        }
    }

    fn handle(&mut self, node: usize, input: Input) {
        let Some(replica) = &mut self.nodes[node].replica else { return };
        replica.handle(input, self.now);
        while let Some(output) = self.nodes[node].replica.as_mut().and_then(Replica::poll_output) {
            match output {
                Output::Persist { batch, delta, .. } => {
                    let start = self.nodes[node].starts;
                    self.plan(SYNC_TIME, Event::Synced { node, start, batch, delta });
                }
                Output::Send { link, message } => self.send(node, link, message),
                Output::Close { link, .. } => {
                    if let Some(&(other, ..)) = self.nodes[node].links.get(&link) {
                        self.disconnect(node, other);
                    }
                }
                Output::Answer { .. } | Output::Applied { .. } | Output::Read { .. } => {}
            }
        }
    }

    fn send(&mut self, from: usize, link: LinkId, message: Vec<u8>) {
        let latency = Duration::from_micros(self.random.random_range(LATENCY_MICROS));
        let Some((to, there, last)) = self.nodes[from].links.get_mut(&link) else { return };
        // Like TCP, a link keeps the order.
        let arrives = (self.now + latency).max(*last + Duration::from_micros(1));
        *last = arrives;
        let (node, link) = (*to, *there);
        let decoded = Message::decode(&message).expect("replicas send valid messages");
        let (users, liked) = match &decoded {
            Message::Delta { delta, .. } => {
                let users = delta.likes().map(|(like, _)| like.user.as_str().to_owned());
                let liked = delta.likes().any(|(_, value)| value.liked());
                (users.take(USERS_MAX).collect(), liked)
            }
            _ => (Vec::new(), true),
        };
        let is_data = matches!(decoded, Message::Delta { .. } | Message::Chunk { .. });
        if self.repair.equal_after_ms.is_none() && (is_data || decoded.is_repair()) {
            self.repair.bytes += message.len() as u64;
        }
        if self.sent.len() < SENT_MAX {
            self.sent.push(Sent {
                from: name(from),
                to: name(node),
                name: decoded.name(),
                users,
                liked,
                bytes: message.len(),
                left: milliseconds(self.now),
                arrives: milliseconds(arrives),
            });
        }
        let event = Event::Arrival { node, link, message };
        self.plan(arrives - self.now, event);
    }

    /// Whether all running nodes have the same likes.
    #[must_use]
    pub fn is_equal(&self) -> bool {
        let running = self.nodes.iter().filter(|node| node.replica.is_some());
        let mut digests = running.map(|node| node.state.root_digest());
        let first = digests.next();
        digests.all(|digest| Some(digest) == first)
    }

    /// The state of the cluster, with the messages since the last view.
    pub fn view(&mut self, opened: usize) -> View {
        let nodes = self.nodes.iter().enumerate().map(|(number, node)| {
            let is_running = node.replica.is_some();
            let entries = node.entries();
            let liked = entries.iter().filter(|(_, length)| length % 2 == 1);
            let state = &node.state;
            NodeView {
                name: name(number),
                state: if is_running { "running" } else { "killed" },
                likes: is_running.then(|| liked.clone().count()),
                digest: is_running.then(|| state.tag(state.root_digest())),
                newest: liked.take(NEWEST_MAX).map(|(user, _)| user.clone()).collect(),
            }
        });
        let all = 0..self.nodes.len();
        let pairs = all.flat_map(|a| (a + 1..self.nodes.len()).map(move |b| (a, b)));
        let links = pairs.map(|(a, b)| Link {
            between: [name(a), name(b)],
            state: if self.cuts.contains(&(a, b)) { "cut" } else { "up" },
        });
        let opened = self.nodes.get(opened).map(|node| Details {
            name: name(opened),
            lengths: node.entries().into_iter().take(DETAILS_MAX).collect(),
        });
        View {
            now: milliseconds(self.now),
            nodes: nodes.collect(),
            links: links.collect(),
            repair: self.repair,
            opened,
            sent: std::mem::take(&mut self.sent),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// How many users like the post on each node.
    fn likes(cluster: &Cluster) -> Vec<usize> {
        let liked =
            |node: &Node| node.entries().iter().filter(|(_, length)| length % 2 == 1).count();
        cluster.nodes.iter().map(liked).collect()
    }

    /// Five nodes with 101 likes, cut into two and three.
    fn divided() -> Cluster {
        let mut cluster = Cluster::new(5, 1);
        (0..101).for_each(|user| cluster.write(0, user, Action::Like));
        cluster.advance(5 * SECOND);
        assert!(cluster.is_equal());
        for (a, b) in [(0, 2), (0, 3), (0, 4), (1, 2), (1, 3), (1, 4)] {
            cluster.cut(a, b);
        }
        cluster
    }

    fn heal(cluster: &mut Cluster) {
        for (a, b) in cluster.cuts.clone() {
            cluster.heal(a, b);
        }
    }

    #[test]
    fn after_a_split_every_like_counts_once() {
        let mut cluster = divided();
        cluster.write(0, 201, Action::Like);
        cluster.write(1, 202, Action::Like);
        // The same user on both sides.
        cluster.write(1, 203, Action::Like);
        cluster.write(3, 203, Action::Like);
        cluster.advance(SECOND);
        assert_eq!(likes(&cluster), [104, 104, 102, 102, 102]);
        heal(&mut cluster);
        cluster.advance(2 * SECOND);
        assert_eq!(likes(&cluster), [104; 5]);
        let Repair { bytes, equal_after_ms } = cluster.repair;
        assert!(
            bytes > 100 && equal_after_ms.is_some_and(|time| time > 50.0),
            "{:?}",
            cluster.repair
        );
    }

    #[test]
    fn the_longer_history_of_a_like_wins() {
        let mut cluster = divided();
        cluster.write(0, 7, Action::Unlike);
        cluster.write(4, 7, Action::Unlike);
        cluster.write(4, 7, Action::Like);
        cluster.advance(SECOND);
        assert_eq!(likes(&cluster), [100, 100, 101, 101, 101]);
        heal(&mut cluster);
        cluster.advance(2 * SECOND);
        assert_eq!(likes(&cluster), [101; 5]);
        let lengths = cluster.view(0).opened.unwrap().lengths;
        assert!(!lengths.is_empty());
        assert!(cluster.nodes[0].entries().contains(&("user-7".to_owned(), 3)));
    }

    #[test]
    fn a_killed_node_returns_with_its_likes_and_catches_up() {
        let mut cluster = Cluster::new(3, 2);
        cluster.write(1, 1, Action::Like);
        cluster.advance(SECOND);
        cluster.kill(1);
        cluster.write(1, 2, Action::Like);
        cluster.write(0, 3, Action::Like);
        cluster.advance(SECOND);
        assert_eq!(cluster.view(9).nodes[1].state, "killed");
        cluster.restart(1);
        assert_eq!(likes(&cluster)[1], 1, "from its disk");
        cluster.advance(2 * SECOND);
        assert_eq!(likes(&cluster), [2; 3], "a killed node takes no likes");
    }

    #[test]
    fn a_seed_repeats_a_run() {
        let run = |seed| {
            let mut cluster = divided();
            cluster.random = SmallRng::seed_from_u64(seed);
            heal(&mut cluster);
            cluster.advance(SECOND);
            serde_json::to_string(&cluster.view(0)).unwrap()
        };
        assert_eq!(run(1), run(1));
        assert_ne!(run(1), run(2));
    }
}
