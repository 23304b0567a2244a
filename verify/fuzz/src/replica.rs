//! Messages between replicas: single ones, and conversations with a faulty peer.

use std::sync::Arc;
use std::time::Duration;

use likewise_replica::cluster::health::{CatchUp, Standing};
use likewise_replica::cluster::member::{Direction, LinkId, NodeId, Peer};
use likewise_replica::input::Input;
use likewise_replica::limits::CONTEXTS_MAX;
use likewise_replica::message::{Heartbeat, Message, WriteSet};
use likewise_replica::output::{BatchId, Output};
use likewise_replica::replica::Replica;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::trace::TraceContext;
use likewise_replica::request::write::Writes;
use likewise_replica::shards::query;
use likewise_state::delta::Delta;
use likewise_state::digest::Digest;
use likewise_state::id::Like;
use likewise_state::length::{Action, CausalLength};
use likewise_state::state::{Keys, State};

use crate::script::{Script, put_piece};
use crate::state::{STATE_BYTES, STATE_FACTOR, some_likes};
use crate::{Bound, FuzzTarget, assert_has_message, quorum};

/// [`replica_message`]
pub const REPLICA_MESSAGE: FuzzTarget = FuzzTarget {
    name: "replica_message",
    run: replica_message,
    seeds: message_seeds,
    // A message is copied, encoded and decoded again. Quorum messages grow most: two bytes become 64, in a
    // list that doubles. A voter that syncs sends a digest for each slot, 16 KiB.
    bound: Bound { constant: 64 << 10, factor: 256 },
    slowness: 1,
};

/// [`replica_link`]
pub const REPLICA_LINK: FuzzTarget = FuzzTarget {
    name: "replica_link",
    run: replica_link,
    seeds: link_seeds,
    // The largest request for symbols results in half a MB of them. They are encoded, and decoded by this target, and
    // each list exists twice while it grows.
    bound: Bound { constant: STATE_BYTES + (4 << 20), factor: 2 * STATE_FACTOR },
    slowness: 3,
};

/// The highest number of outputs for one input: the chunks of a small state, and a reply and a status for each link.
const OUTPUTS_MAX: usize = 4_096;

/// The highest number of steps in a script. It limits the time for random scripts, because a step can compare all
/// slots.
const STEPS_MAX: usize = 256;

/// Enough ticks to finish any work on the few entries of this target.
const TICKS_MAX: usize = 8;

/// The time between two ticks. Several of them start a repair, and a few more reach the timeout of a peer.
const TICK: Duration = Duration::from_millis(700);

/// A message round-trips.
pub fn replica_message(data: &[u8]) {
    match Message::decode(data) {
        Ok(message) => {
            let again = message.encode();
            let decoded = Message::decode(&again).expect("it was encoded here");
            assert_eq!(decoded.encode(), again);
        }
        Err(error) => {
            assert!(error.offset <= data.len(), "the offset of the error is beyond the end");
            assert_has_message(&error);
        }
    }
}

fn message_seeds() -> Vec<Vec<u8>> {
    let root = Digest::from_bytes([7; 16]);
    let groups = [3, 127].map(|number| (number, [5; 8])).to_vec();
    let mut write_set = WriteSet::default();
    write_set.entries = some_likes(0, 5);
    some_likes(5, 5).likes().for_each(|(like, _)| write_set.push_lookup(like));
    let messages = [
        Message::Delta { frame: 300, delta: some_likes(0, 20) },
        Message::WriteSet { frame: 1, write_set },
        Message::Newer { frame: 1, delta: some_likes(0, 5) },
        Message::Chunk { frame: 1, first: true, chunk: vec![1, 0] },
        Message::Ack { frame: 127 },
        Message::Heartbeat {
            state: Heartbeat::Fit(root),
            standing: Standing::Vouching,
            has_gap: true,
            shard_size: 3,
        },
        Message::CatchUp(CatchUp { is_copying: true, percent: 40 }),
        Message::Compare { salt: 7, root, fingerprints: Box::new([3; 128]) },
        Message::Equal { bootstrapped: true },
        Message::Busy,
        Message::Slots { bootstrapped: false, groups },
        Message::SketchSlots { salt: 7, slots: vec![0, 1, 700, 1_023], entries: 300 },
        Message::SketchSlots { salt: 7, slots: (0..1_024).collect(), entries: 0 },
        Message::Sketch { first: 4, symbols: vec![0, 1, u64::MAX] },
        Message::More { until: 12 },
        Message::Want { elements: vec![1, u32::MAX], missing: 5 },
        Message::TransferSlots { missing: 10_000 },
        Message::Contexts {
            frame: 300,
            contexts: vec![TraceContext::from_bytes([7; TraceContext::BYTES]); 3],
        },
    ];
    messages.iter().chain(&quorum::messages()).map(|message| message.encode()).collect()
}

/// The links of the replica: an outgoing and an incoming one with a peer, and an incoming one from another peer.
const LINKS: [(Direction, u64); 3] =
    [(Direction::Outgoing, 9), (Direction::Incoming, 9), (Direction::Incoming, 10)];

/// The steps of a script. The values before them are messages on the three links.
const TICKED: u8 = 3;
const PERSISTED: u8 = 4;
const DISCONNECTED: u8 = 5;
const STALLED: u8 = 6;
const WRITTEN: u8 = 7;

/// A replica with some likes and links. The script controls its disk.
struct World {
    state: Arc<State>,
    replica: Replica,
    now: Duration,
    links: [LinkId; 3],
    opened: u64,
    batch: BatchId,
    requests: u64,
    closed: Vec<LinkId>,
    /// The messages that were sent, if they are recorded.
    sent: Option<Vec<(LinkId, Vec<u8>)>>,
}

impl World {
    fn new() -> Self {
        let state = Arc::new(State::new(Keys::for_tests()));
        state.merge_delta(&some_likes(0, 60));
        let replica = Replica::new(NodeId(1), state.clone());
        let links = [LinkId(0); 3];
        let (now, closed, sent) = (Duration::from_secs(1), Vec::new(), None);
        let (opened, batch, requests) = (0, BatchId(0), 0);
        let mut world = Self { state, replica, now, links, opened, batch, requests, closed, sent };
        (0..LINKS.len()).for_each(|which| world.open(which));
        world
    }

    fn open(&mut self, which: usize) {
        let (direction, node) = LINKS[which];
        self.opened += 1;
        self.links[which] = LinkId(self.opened);
        let peer =
            Peer { takes_contexts: true, ..Peer::named(NodeId(node), format!("node-{node}")) };
        self.handle(Input::LinkOpened { link: self.links[which], peer, direction });
    }

    fn handle(&mut self, input: Input) {
        self.replica.handle(input, self.now);
        self.poll();
        for _ in 0..TICKS_MAX {
            if self.replica.next_deadline().is_none_or(|due| due > self.now) {
                break;
            }
            self.replica.handle(Input::Tick, self.now);
            self.poll();
        }
    }

    fn poll(&mut self) {
        let mut outputs = 0;
        while let Some(output) = self.replica.poll_output() {
            outputs += 1;
            assert!(outputs <= OUTPUTS_MAX, "too many outputs");
            match output {
                Output::Persist { batch, delta, .. } => self.persist(batch, &delta),
                Output::Send { link, message } => {
                    Message::decode(&message).expect("the replica sends valid messages");
                    self.sent.iter_mut().for_each(|sent| sent.push((link, message.clone())));
                }
                Output::Close { link, reason } => {
                    assert_has_message(&reason);
                    self.closed.push(link);
                }
                Output::Answer { request, .. } => assert!(request.0 <= self.requests),
                Output::Read { request, query, slots } => {
                    let answer = query::answer(&query, &self.state, &slots, true);
                    // A request to the node gets an empty answer.
                    let answer =
                        answer.expect("the replica has read the query").unwrap_or_default();
                    self.replica.handle(Input::Read { request, answer }, self.now);
                }
                Output::Applied { contexts, since, .. } => {
                    assert!(contexts.len() <= CONTEXTS_MAX && since <= self.now);
                }
            }
        }
    }

    fn persist(&mut self, batch: BatchId, delta: &Delta) {
        assert!(batch > self.batch, "a batch is repeated");
        self.batch = batch;
        let is_merged = |(like, value)| self.state.value(like) >= value;
        assert!(delta.likes().all(is_merged), "an entry is persisted before it is merged");
    }

    /// Closes links like a node. The peer opens a new one.
    fn reopen_closed(&mut self) {
        for link in std::mem::take(&mut self.closed) {
            let which = self.links.iter().position(|&open| open == link);
            // A link can be closed for more than one reason.
            let Some(which) = which else { continue };
            self.handle(Input::LinkClosed { link });
            self.open(which);
        }
    }

    fn receive(&mut self, which: usize, message: &[u8]) {
        let root = self.state.root_digest();
        let link = self.links[which];
        self.handle(Input::Received { link, message: message.to_vec() });
        if Message::decode(message).is_err() {
            assert!(self.closed.contains(&link), "the link stays open after an invalid message");
            assert_eq!(self.state.root_digest(), root, "an invalid message has changed the state");
        }
    }

    fn step(&mut self, script: &mut Script<'_>) {
        match script.byte() % 8 {
            TICKED => {
                self.now += TICK;
                self.handle(Input::Tick);
            }
            PERSISTED => self.handle(Input::Persisted { batch: self.batch }),
            DISCONNECTED => self.closed.push(self.links[usize::from(script.byte()) % LINKS.len()]),
            STALLED => self.handle(Input::JournalStalled),
            WRITTEN => {
                let number = script.byte();
                let user = format!("writer-{number}");
                let like = Like::new("hot", "like", &user).expect("the ids are valid");
                self.requests += 1;
                let writes = Writes::one(like, Action::Like, Some(CausalLength::UNTOUCHED))
                    .traced(TraceContext::from_bytes([number; TraceContext::BYTES]));
                self.handle(Input::Write { request: RequestId(self.requests), writes });
            }
            which => {
                let message = script.piece().unwrap_or_default();
                self.receive(usize::from(which), message);
            }
        }
        self.reopen_closed();
    }
}

/// Messages on open links in any order, with ticks and events of the disk between them.
pub fn replica_link(data: &[u8]) {
    let mut world = World::new();
    let mut script = Script(data);
    for _ in 0..STEPS_MAX {
        if script.0.is_empty() {
            break;
        }
        world.step(&mut script);
    }
    let peers = world.replica.peers();
    assert!(peers.len() <= LINKS.len(), "more peers than links");
}

/// A correct peer. The messages that it sends are a seed.
struct CorrectPeer {
    replica: Replica,
    script: Vec<u8>,
    world: World,
}

impl CorrectPeer {
    fn new(state: State) -> Self {
        let mut replica = Replica::new(NodeId(9), Arc::new(state));
        for (link, direction) in [(0, Direction::Incoming), (1, Direction::Outgoing)] {
            let peer = Peer { takes_contexts: true, ..Peer::named(NodeId(1), "node-1") };
            let opened = Input::LinkOpened { link: LinkId(link), peer, direction };
            replica.handle(opened, Duration::from_secs(1));
        }
        let mut world = World::new();
        world.sent = Some(Vec::new());
        Self { replica, script: Vec::new(), world }
    }

    fn step(&mut self, step: &[u8]) {
        self.script.extend_from_slice(step);
        self.world.step(&mut Script(step));
    }

    fn exchange(&mut self) {
        let now = self.world.now;
        for (link, message) in std::mem::take(self.world.sent.get_or_insert_default()) {
            let which = self.world.links.iter().position(|&open| open == link);
            let Some(which @ 0..2) = which else { continue };
            self.replica.handle(Input::Received { link: LinkId(which as u64), message }, now);
        }
        self.replica.handle(Input::Tick, now);
        while let Some(output) = self.replica.poll_output() {
            match output {
                Output::Persist { batch, .. } => {
                    self.replica.handle(Input::Persisted { batch }, now)
                }
                Output::Send { link, message } => {
                    let mut step = vec![link.0 as u8];
                    put_piece(&mut step, &message);
                    self.step(&step);
                }
                Output::Close { .. }
                | Output::Answer { .. }
                | Output::Applied { .. }
                | Output::Read { .. } => {}
            }
        }
    }
}

/// Conversations of different lengths, and single messages. In short inputs, a mutation is more likely to change
/// something important.
fn link_seeds() -> Vec<Vec<u8>> {
    let states = [(0, 60, 3), (0, 0, 4), (30, 100, 6), (0, 62, 12)];
    let mut seeds: Vec<Vec<u8>> = states
        .into_iter()
        .map(|(from, count, steps)| {
            let state = State::new(Keys::for_tests());
            state.merge_delta(&some_likes(from, count));
            conversation(state, steps)
        })
        .collect();
    seeds.push(vec![TICKED, WRITTEN, 1, STALLED, WRITTEN, 2, DISCONNECTED, 0, PERSISTED]);
    for (which, _) in (0..).zip(LINKS) {
        seeds.extend(message_seeds().iter().map(|message| {
            let mut one = vec![which];
            put_piece(&mut one, message);
            one
        }));
    }
    seeds
}

/// The messages of a peer with this state.
fn conversation(state: State, steps: usize) -> Vec<u8> {
    let mut peer = CorrectPeer::new(state);
    for step in 0..steps {
        peer.exchange();
        peer.step(&[PERSISTED]);
        peer.exchange();
        if step == steps / 2 {
            peer.step(&[WRITTEN, 3]);
        }
        peer.step(&[TICKED]);
    }
    peer.script
}
