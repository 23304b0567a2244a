//! A cluster of replicas with simulated disks and a simulated network. It runs in one thread with a simulated clock, so
//! each run is identical.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use likewise_replica::cluster::copies::CopySettings;
use likewise_replica::cluster::identities::PersistedIdentities;
use likewise_replica::cluster::member::CountedMembers;
use likewise_replica::cluster::member::{Direction, LinkId, NodeId, Peer};
use likewise_replica::cluster::shard::{OwnShard, Shard, Shards};
use likewise_replica::cluster::start::Start;
use likewise_replica::cluster::voters::Voters;
use likewise_replica::input::Input;
use likewise_replica::limits::Bounds;
use likewise_replica::message::Message;
use likewise_replica::output::{BatchId, Output};
use likewise_replica::replica::Replica;
use likewise_replica::request::answer::Answer;
use likewise_replica::request::error::RequestError;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::majority::{Agreed, Operation};
use likewise_replica::request::trace::TraceContext;
use likewise_replica::request::write::{Outcome, Writes};
use likewise_replica::shards::moving::placement::Saved;
use likewise_replica::shards::query;
use likewise_replica::voters::VoterStatus;
use likewise_replica::voters::VotersConfig;
use likewise_state::id::Like;
use likewise_state::length::{Action, CausalLength};
use likewise_state::slot::SLOTS;
use likewise_state::state::{Keys, State};

/// The usual one-way latency of the network.
const LATENCY: Duration = Duration::from_micros(300);

/// The simulated time after which [`Cluster::run_until`] fails.
const TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) type WriteResult = Result<Vec<Outcome>, RequestError>;

#[derive(Default)]
pub(crate) struct Cluster {
    pub(crate) nodes: Vec<TestNode>,
    pub(crate) now: Duration,
    pub(crate) closed: Vec<String>,
    /// Messages in transit, by arrival time and sequence number.
    wire: BTreeMap<(Duration, u64), Packet>,
    pub(crate) sent: u64,
    /// The number of comparisons of states, and of all repair requests that need a reply.
    pub(crate) comparisons: u64,
    pub(crate) repair_requests: u64,
    /// The slots that nodes have begun to sketch.
    pub(crate) sketched_slots: usize,
    /// Bytes sent on all links: to find differences, to transfer entries, and others.
    pub(crate) repair_bytes: u64,
    pub(crate) frame_bytes: u64,
    pub(crate) other_bytes: u64,
    /// The receivers of trace contexts.
    pub(crate) contexts_to: Vec<usize>,
    /// Whether the network removes the report of a gap from each heartbeat. A test can show with that what the report prevents.
    pub(crate) hides_gaps: bool,
    /// The one-way latency of the network.
    pub(crate) latency: Duration,
    links: u64,
    bounds: Bounds,
    voters: Option<Voters>,
}

struct Packet {
    to: usize,
    link: LinkId,
    message: Vec<u8>,
}

pub(crate) struct TestNode {
    pub(crate) state: Arc<State>,
    pub(crate) replica: Replica,
    pub(crate) answers: BTreeMap<u64, Answer>,
    /// The other end of each link: node and link there.
    links: BTreeMap<LinkId, (usize, LinkId)>,
    /// Whether the disk is paused. Until it resumes, no batch becomes durable.
    pub(crate) disk_is_paused: bool,
    pub(crate) unpersisted: VecDeque<BatchId>,
    requests: u64,
    has_recovered: bool,
    /// The node's id, if that differs from its number, and the number of the node whose name this node uses.
    id: Option<NodeId>,
    namesake: usize,
    /// The list of voters with which the node has started.
    voters: Option<Voters>,
    /// The persisted voter identities.
    pub(crate) identities: Option<Vec<u8>>,
    /// The placement that the node has saved last.
    pub(crate) placement: Option<Vec<u8>>,
    /// Whether the node accepts trace contexts on links that peers open from now on.
    pub(crate) takes_contexts: bool,
    /// The spans that the node has reported: the sender of the writes, their duration, and their contexts.
    pub(crate) applied: Vec<(String, Duration, Vec<TraceContext>)>,
    /// The node's shard, if there are several.
    pub(crate) shard: Shard,
    /// What the node tells its peers about its zone and its disk.
    pub(crate) copies: CopySettings,
    /// What peers measure when they open a link to the node.
    pub(crate) round_trip: Duration,
}

impl Cluster {
    pub(crate) fn new(nodes: usize) -> Self {
        Self::with_bounds(nodes, Bounds::default())
    }

    pub(crate) fn with_bounds(nodes: usize, bounds: Bounds) -> Self {
        let nodes = (0..nodes).map(|number| TestNode::new(number, bounds)).collect();
        Self { nodes, latency: LATENCY, bounds, ..Self::default() }
    }

    /// A connected cluster whose first `voters` nodes are voters. Runs until they are active.
    pub(crate) fn voting(nodes: usize, voters: usize) -> Self {
        Self::voting_with_bounds(nodes, voters, Bounds::default())
    }

    pub(crate) fn voting_with_bounds(nodes: usize, voters: usize, bounds: Bounds) -> Self {
        let mut cluster = Self::unlinked(nodes, voters, bounds);
        cluster.form();
        cluster.run_until_active(0..voters);
        cluster
    }

    pub(crate) fn unlinked_voting(nodes: usize, voters: usize) -> Self {
        Self::unlinked(nodes, voters, Bounds::default())
    }

    fn unlinked(nodes: usize, voters: usize, bounds: Bounds) -> Self {
        let mut cluster = Self::with_bounds(nodes, bounds);
        let names = (0..voters).map(|voter| peer(voter).name);
        cluster.voters = Some(Voters::new(names).unwrap());
        (0..nodes).for_each(|node| cluster.start_voting(node, node as u64, 1, None));
        cluster
    }

    /// Starts a node with its current state, and with the given id and restart count.
    pub(crate) fn start_voting(
        &mut self,
        node: usize,
        id: u64,
        restarts: u64,
        identities: Option<PersistedIdentities>,
    ) {
        let name = self.peer(node).name;
        let me = NodeId(id);
        let voters = self.voters.clone().unwrap();
        let voting =
            VotersConfig { restarts, persisted: identities, ..VotersConfig::first(voters, name) };
        let started = &mut self.nodes[node];
        (started.id, started.has_recovered) = (Some(me), false);
        started.voters.clone_from(&self.voters);
        started.replica =
            Replica::with_bounds(me, started.state.clone(), self.bounds).with_voters(me, voting);
        started.unpersisted.clear();
    }

    /// Starts a node of a shard with its current state, its settings for copies and its last placement.
    pub(crate) fn start_in_shard(&mut self, number: usize, list: Option<Shards>) {
        let node = &mut self.nodes[number];
        let me = NodeId(number as u64);
        let saved = node.placement.as_ref().map(|bytes| Saved::decode(bytes, &node.state).unwrap());
        let own = OwnShard { list, shard: node.shard.clone() };
        let mut replica = Replica::with_bounds(me, node.state.clone(), self.bounds)
            .with_copies(node.copies.clone());
        if let Some(voters) = node.voters.clone() {
            replica = replica.with_voters(me, VotersConfig::first(voters, peer(number).name));
        }
        node.replica = replica.with_shard(me, &own, saved);
    }

    /// Makes the first three nodes of each shard its voters, from their next start on.
    pub(crate) fn list_voters(&mut self) {
        for node in 0..self.nodes.len() {
            let of_shard =
                (0..self.nodes.len()).filter(|&it| self.nodes[it].shard == self.nodes[node].shard);
            self.nodes[node].voters = Voters::new(of_shard.take(3).map(|it| peer(it).name)).ok();
        }
    }

    /// Gives a node the facts of its start.
    pub(crate) fn start_with(&mut self, number: usize, start: Start) {
        let node = &mut self.nodes[number];
        let placeholder = Replica::new(NodeId(0), Arc::new(State::new(Keys::for_tests())));
        node.replica = std::mem::replace(&mut node.replica, placeholder).with_start(start);
        self.handle(number, Input::Tick);
    }

    /// Starts a new node that must copy from so many peers, and that the peers count already.
    pub(crate) fn join(&mut self, number: usize, peers: usize) {
        self.start_with(number, Start { was_learner: Some(false), ..Start::joining(peers + 1) });
    }

    /// Kills and restarts a node, with or without its data.
    pub(crate) fn restart(&mut self, node: usize, restarts: u64, is_wiped: bool) {
        self.disconnect_from(node, 0..self.nodes.len());
        let id = self.peer(node).node.0;
        let saved = self.nodes[node].identities.take();
        let identities = saved.map(|bytes| PersistedIdentities::decode(&bytes).unwrap());
        if is_wiped {
            self.nodes[node].state = Arc::new(State::new(Keys::for_tests()));
            return self.start_voting(node, id + 100, 1, None);
        }
        self.start_voting(node, id, restarts, identities);
    }

    /// Replaces `node` by an empty node with the name of another node.
    pub(crate) fn start_with_name_of(&mut self, node: usize, other: usize) {
        self.nodes[node].namesake = other;
        self.restart(node, 1, true);
    }

    /// Sets the list of voters for nodes that start from now on.
    pub(crate) fn use_voters(&mut self, names: impl IntoIterator<Item = String>) {
        self.voters = Some(Voters::new(names).unwrap());
    }

    pub(crate) fn is_active(&self, node: usize) -> bool {
        self.nodes[node].replica.voter_status() == Some(VoterStatus::Active)
    }

    /// Runs until all these voters are active, and returns the time that it took.
    pub(crate) fn run_until_active(
        &mut self,
        voters: impl IntoIterator<Item = usize> + Clone,
    ) -> Duration {
        self.run_until("active", |cluster| {
            voters.clone().into_iter().all(|voter| cluster.is_active(voter))
        })
    }

    /// Submits a read from the voters to a node, and returns its number.
    pub(crate) fn submit(&mut self, node: usize, operation: Operation) -> u64 {
        let timeout = Duration::from_secs(2);
        self.request(node, |request| Input::Coordinate { request, operation, timeout })
    }

    /// Reads from the voters.
    pub(crate) fn execute(&mut self, node: usize, read: Operation) -> Result<Agreed, RequestError> {
        let request = self.submit(node, read);
        let Answer::Quorum(result) = self.answer(node, request) else { panic!("no read") };
        result
    }

    /// Writes, and waits for the outcomes.
    pub(crate) fn commit(&mut self, node: usize, writes: Writes) -> WriteResult {
        let request = self.write_all(node, writes);
        let Answer::Write(result) = self.answer(node, request) else { panic!("no write") };
        Ok(result?.outcomes)
    }

    /// Waits for the answer to a request.
    pub(crate) fn answer(&mut self, node: usize, request: u64) -> Answer {
        self.run_until("answered", |cluster| cluster.nodes[node].answers.contains_key(&request));
        self.nodes[node].answers.remove(&request).unwrap()
    }

    /// A cluster with links between all pairs, in both directions.
    pub(crate) fn connected(nodes: usize) -> Self {
        let mut cluster = Self::new(nodes);
        cluster.form();
        cluster
    }

    /// Tells each node that it has found no peer to catch up with, and connects all pairs.
    pub(crate) fn form(&mut self) {
        for node in 0..self.nodes.len() {
            self.handle(node, Input::Alone);
            self.connect_to(node, 0..node);
        }
    }

    pub(crate) fn connect_to(&mut self, node: usize, others: impl IntoIterator<Item = usize>) {
        others.into_iter().for_each(|other| self.connect(node, other));
    }

    pub(crate) fn disconnect_from(&mut self, node: usize, others: impl IntoIterator<Item = usize>) {
        others.into_iter().for_each(|other| self.disconnect(node, other));
    }

    pub(crate) fn connect(&mut self, a: usize, b: usize) {
        self.open(a, b);
        self.open(b, a);
    }

    /// Opens a link from one node to another.
    pub(crate) fn open(&mut self, from: usize, to: usize) {
        for node in [from, to] {
            let TestNode { replica, state, has_recovered, .. } = &mut self.nodes[node];
            // A replica notices recovered likes only when it is created. So a node that got likes from `recover` needs a new
            // replica, or it would behave like a node that has started empty.
            if std::mem::take(has_recovered) && !replica.has_caught_up() {
                let me = NodeId(node as u64);
                *replica = Replica::with_bounds(me, state.clone(), self.bounds);
            }
        }
        let (here, there) = (LinkId(2 * self.links), LinkId(2 * self.links + 1));
        self.links += 1;
        self.nodes[from].links.insert(here, (to, there));
        self.nodes[to].links.insert(there, (from, here));
        let peer = self.peer(to);
        let direction = Direction::Outgoing;
        self.handle(from, Input::LinkOpened { link: here, peer, direction });
        let peer = self.peer(from);
        let direction = Direction::Incoming;
        self.handle(to, Input::LinkOpened { link: there, peer, direction });
    }

    /// Closes all links between two nodes. Messages in transit are lost.
    pub(crate) fn disconnect(&mut self, a: usize, b: usize) {
        for (one, other) in [(a, b), (b, a)] {
            let gone: Vec<LinkId> = self.nodes[one]
                .links
                .iter()
                .filter(|(_, (to, _))| *to == other)
                .map(|(&link, _)| link)
                .collect();
            for link in gone {
                self.nodes[one].links.remove(&link);
                self.wire.retain(|_, packet| packet.to != one || packet.link != link);
                self.handle(one, Input::LinkClosed { link });
            }
        }
    }

    fn peer(&self, node: usize) -> Peer {
        let described = &self.nodes[node];
        Peer {
            node: described.id.unwrap_or(NodeId(node as u64)),
            takes_contexts: described.takes_contexts,
            is_learner: described.replica.health_report().is_learner,
            shard: described.shard.clone(),
            copies: described.copies.clone(),
            round_trip: described.round_trip,
            voters: described.voters.clone(),
            ..peer(described.namesake)
        }
    }

    /// Tells a node that these other nodes count.
    pub(crate) fn count(&mut self, node: usize, others: impl IntoIterator<Item = usize>) {
        let mut counted = CountedMembers::default();
        for Peer { node: id, shard, .. } in others.into_iter().map(|other| self.peer(other)) {
            match shard == self.nodes[node].shard {
                true => counted.of_own_shard.insert(id),
                false => counted.of_other_shards.entry(shard).or_default().insert(id),
            };
        }
        counted.has_peer = !counted.of_own_shard.is_empty();
        counted.older.clone_from(&counted.of_own_shard);
        self.handle(node, Input::CountedMembers(counted));
    }

    /// Tells each node that all others count.
    pub(crate) fn count_all(&mut self) {
        let nodes = 0..self.nodes.len();
        nodes.clone().for_each(|node| self.count(node, nodes.clone().filter(|&it| it != node)));
    }

    pub(crate) fn handle(&mut self, node: usize, input: Input) {
        self.nodes[node].replica.handle(input, self.now);
        self.poll(node);
    }

    fn poll(&mut self, node: usize) {
        while let Some(output) = self.nodes[node].replica.poll_output() {
            match output {
                Output::Persist { batch, identities, placement, .. } => {
                    let writer = &mut self.nodes[node];
                    writer.placement =
                        placement.map(|save| save.bytes).or_else(|| writer.placement.take());
                    if identities.is_some() {
                        writer.identities = identities;
                    }
                    writer.unpersisted.push_back(batch);
                    self.persist(node);
                }
                Output::Answer { request, answer } => {
                    self.nodes[node].answers.insert(request.0, answer);
                }
                Output::Read { request, query, slots } => {
                    let answer = query::answer(&query, &self.nodes[node].state, &slots, true);
                    let answer = answer.unwrap().unwrap();
                    self.nodes[node].replica.handle(Input::Read { request, answer }, self.now);
                }
                Output::Send { link, message } => self.send(node, link, message),
                Output::Applied { peer, since, contexts } => {
                    self.nodes[node].applied.push((peer, self.now - since, contexts));
                }
                Output::Close { link, reason } => {
                    self.closed.push(reason);
                    if let Some(&(other, _)) = self.nodes[node].links.get(&link) {
                        self.disconnect(node, other);
                    }
                }
            }
        }
    }

    fn send(&mut self, from: usize, link: LinkId, mut message: Vec<u8>) {
        let Some(&(to, link)) = self.nodes[from].links.get(&link) else { return };
        let mut decoded = Message::decode(&message).expect("replicas send valid messages");
        self.comparisons += u64::from(matches!(decoded, Message::Compare { .. }));
        self.repair_requests +=
            u64::from(matches!(decoded, Message::Compare { .. } | Message::Sketch { .. }));
        if let Message::SketchSlots { slots, .. } = &decoded {
            self.sketched_slots += slots.len();
        }
        if matches!(decoded, Message::Contexts { .. }) {
            self.contexts_to.push(to);
        }
        if self.hides_gaps
            && let Message::Heartbeat { has_gap, .. } = &mut decoded
        {
            *has_gap = false;
            message = decoded.encode();
        }
        let bytes = match decoded {
            Message::Delta { .. } | Message::Chunk { .. } => &mut self.frame_bytes,
            decoded if decoded.is_repair() => &mut self.repair_bytes,
            _ => &mut self.other_bytes,
        };
        *bytes += message.len() as u64;
        self.sent += 1;
        self.wire.insert((self.now + self.latency, self.sent), Packet { to, link, message });
    }

    /// Makes all batches of a node durable, unless its disk is paused. Confirming the newest batch confirms the earlier ones.
    pub(crate) fn persist(&mut self, node: usize) {
        if self.nodes[node].disk_is_paused {
            return;
        }
        if let Some(batch) = self.nodes[node].unpersisted.pop_back() {
            self.nodes[node].unpersisted.clear();
            self.nodes[node].replica.handle(Input::Persisted { batch }, self.now);
        }
    }

    /// Ends the pause of a disk. The tick lets the node send what has waited for the disk.
    pub(crate) fn resume_disk(&mut self, node: usize) {
        self.nodes[node].disk_is_paused = false;
        self.persist(node);
        self.handle(node, Input::Tick);
    }

    pub(crate) fn write(&mut self, node: usize, like: Like<'_>, action: Action) -> u64 {
        self.write_all(node, Writes::one(like, action, None))
    }

    pub(crate) fn write_all(&mut self, node: usize, writes: Writes) -> u64 {
        self.request(node, |request| Input::Write { request, writes })
    }

    /// Passes in several requests before the replica is polled, and returns their numbers.
    pub(crate) fn write_in_one_turn(
        &mut self,
        node: usize,
        all: impl IntoIterator<Item = Writes>,
    ) -> Vec<u64> {
        let writer = &mut self.nodes[node];
        let mut requests = Vec::new();
        for writes in all {
            writer.requests += 1;
            requests.push(writer.requests);
            writer
                .replica
                .handle(Input::Write { request: RequestId(writer.requests), writes }, self.now);
        }
        self.poll(node);
        requests
    }

    /// Passes in a request with its number, and returns the number.
    pub(crate) fn request(&mut self, node: usize, input: impl FnOnce(RequestId) -> Input) -> u64 {
        self.nodes[node].requests += 1;
        let request = self.nodes[node].requests;
        self.handle(node, input(RequestId(request)));
        request
    }

    /// The link that `from` has opened to `node`.
    pub(crate) fn incoming(&self, node: usize, from: usize) -> LinkId {
        // The receiving end has the higher number.
        let mut links = self.nodes[node].links.iter().filter(|(_, (other, _))| *other == from);
        *links.find(|(link, (_, there))| there < link).expect("the nodes are connected").0
    }

    pub(crate) fn like(&mut self, node: usize, post: usize, user: usize) {
        let (post, user) = (format!("post-{post}"), format!("user-{user}"));
        self.write(node, Like::new(&post, "like", &user).unwrap(), Action::Like);
    }

    /// Adds a like to the state without the replica, as recovery from disk does.
    pub(crate) fn recover(&mut self, node: usize, post: usize, user: usize) {
        self.recover_at(node, post, user, 1);
    }

    /// Adds a like with the given length, as recovery does.
    pub(crate) fn recover_at(&mut self, node: usize, post: usize, user: usize, length: u64) {
        let (post, user) = (format!("post-{post}"), format!("user-{user}"));
        let like = Like::new(&post, "like", &user).unwrap();
        let _ = self.nodes[node].state.raise(like, |_| CausalLength::new(length));
        self.nodes[node].has_recovered = true;
    }

    /// Handles the next arrival or deadline. Returns false if there is none until `end`.
    ///
    /// Each step asks all replicas for their deadlines, because a test may have replaced a replica or merged a write on its own.
    /// At equal times the message comes first, so a reply that arrives exactly at its timeout is in time.
    pub(crate) fn step(&mut self, end: Duration) -> bool {
        let arrival = self.wire.keys().next().map(|&(at, _)| at);
        let deadlines = self.nodes.iter().enumerate();
        let due = deadlines
            .filter_map(|(node, tested)| Some((tested.replica.next_deadline()?, node)))
            .min();
        match (arrival, due) {
            (Some(at), due) if due.is_none_or(|(due, _)| at <= due) && at <= end => {
                self.now = self.now.max(at);
                let (_, packet) = self.wire.pop_first().expect("the wire is not empty");
                let Packet { to, link, message } = packet;
                if self.nodes[to].links.contains_key(&link) {
                    self.handle(to, Input::Received { link, message });
                }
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

    pub(crate) fn run_for(&mut self, time: Duration) {
        let end = self.now + time;
        while self.step(end) {}
        self.now = end;
    }

    /// Runs until `done`, and returns the time that it took. Panics after [`TIMEOUT`].
    pub(crate) fn run_until(&mut self, what: &str, done: impl Fn(&Self) -> bool) -> Duration {
        let start = self.now;
        while !done(self) {
            assert!(self.step(start + TIMEOUT), "never {what}; closed: {:?}", self.closed);
        }
        self.now - start
    }

    pub(crate) fn run_until_equal(&mut self) -> Duration {
        self.run_until("equal", |cluster| {
            let mut roots = cluster.nodes.iter().map(|node| node.state.root_digest());
            let first = roots.next();
            roots.all(|root| Some(root) == first)
        })
    }

    /// Asserts that all nodes hold the same entries.
    pub(crate) fn assert_equal(&self) {
        let entries = |node: &TestNode| {
            let mut entries: Vec<_> =
                (0..SLOTS).flat_map(|slot| node.state.entries(slot)).collect();
            entries.sort();
            entries
        };
        let first = entries(&self.nodes[0]);
        for node in &self.nodes[1..] {
            assert!(entries(node) == first, "the states differ");
        }
    }
}

impl TestNode {
    fn new(number: usize, bounds: Bounds) -> Self {
        let state = Arc::new(State::new(Keys::for_tests()));
        Self {
            replica: Replica::with_bounds(NodeId(number as u64), state.clone(), bounds),
            state,
            answers: BTreeMap::new(),
            links: BTreeMap::new(),
            disk_is_paused: false,
            unpersisted: VecDeque::new(),
            requests: 0,
            has_recovered: false,
            id: None,
            namesake: number,
            voters: None,
            identities: None,
            placement: None,
            takes_contexts: false,
            applied: Vec::new(),
            shard: Shard::default(),
            copies: CopySettings::default(),
            round_trip: Duration::ZERO,
        }
    }

    pub(crate) fn likes(&self) -> u64 {
        self.state.totals().likes
    }
}

fn peer(node: usize) -> Peer {
    let name = format!("node-{node}");
    Peer::named(NodeId(node as u64), name)
}
