//! Clients that merge their writes on their own threads, while the replica closes batches.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use likewise_replica::cluster::member::{Direction, LinkId, NodeId, Peer};
use likewise_replica::input::Input;
use likewise_replica::message::Message;
use likewise_replica::output::{BatchId, Output};
use likewise_replica::replica::Replica;
use likewise_replica::request::answer::{Answer, Durable};
use likewise_replica::request::id::RequestId;
use likewise_replica::request::write::Writes;
use likewise_schedules::sync::mpsc::{Receiver, Sender, channel};
use likewise_schedules::thread;
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Like, UserId};
use likewise_state::length::Action;
use likewise_state::state::State;
use shuttle::rand::{Rng, thread_rng};

use crate::{explore, state};

const P: &str = "post-783";
const Q: &str = "post-517";

/// The link from the only peer.
const LINK: LinkId = LinkId(1);

/// Likes and unlikes: post, user and action.
type Steps = &'static [(&'static str, &'static str, Action)];

/// A like, and the length that was promised.
type Promise = (String, String, u64);

/// The replica with its disk, and what it has promised.
struct Node {
    state: Arc<State>,
    replica: Replica,
    inputs: Receiver<(Input, Steps)>,
    requests: BTreeMap<u64, Steps>,
    /// What frames of the peer contain.
    frames: VecDeque<Promise>,
    on_its_way: Option<BatchId>,
    /// All batches, and how many of them are durable.
    batches: Vec<Delta>,
    durable: usize,
}

impl Node {
    fn new() -> (Self, Sender<(Input, Steps)>) {
        let (state, (sender, inputs)) = (Arc::new(state()), channel());
        let node = Self {
            replica: Replica::new(NodeId(1), state.clone()),
            state,
            inputs,
            requests: BTreeMap::new(),
            frames: VecDeque::new(),
            on_its_way: None,
            batches: Vec::new(),
            durable: 0,
        };
        (node, sender)
    }

    /// Handles inputs until all senders are gone and everything is durable.
    fn run(&mut self) {
        loop {
            let input = if self.on_its_way.is_some() && thread_rng().r#gen() {
                self.disk_is_done()
            } else {
                match self.inputs.recv() {
                    Ok((input, steps)) => {
                        if let Input::Merged { request, .. } | Input::Write { request, .. } = &input
                        {
                            self.requests.insert(request.0, steps);
                        }
                        input
                    }
                    Err(_) if self.on_its_way.is_some() => self.disk_is_done(),
                    Err(_) => return,
                }
            };
            self.replica.handle(input, Duration::ZERO);
            while let Some(output) = self.replica.poll_output() {
                self.execute(output);
            }
        }
    }

    fn disk_is_done(&mut self) -> Input {
        let batch = self.on_its_way.take().unwrap();
        self.durable = self.batches.len();
        Input::Persisted { batch }
    }

    fn execute(&mut self, output: Output) {
        match output {
            Output::Persist { batch, delta, .. } => {
                assert!(self.on_its_way.replace(batch).is_none(), "two batches at once");
                self.batches.push(delta);
            }
            Output::Answer { request, answer } => {
                let Answer::Write(Ok(Durable { outcomes, .. })) = answer else {
                    panic!("{answer:?}")
                };
                let steps = self.requests.remove(&request.0).unwrap();
                for (&(post, user, _), outcome) in steps.iter().zip(outcomes) {
                    // A refused write promises nothing.
                    let Ok(written) = outcome else { continue };
                    let length = written.value.length().value();
                    self.assert_durable(&(post.to_owned(), user.to_owned(), length));
                }
            }
            Output::Send { message, .. } => {
                if let Ok(Message::Ack { .. }) = Message::decode(&message) {
                    let promise = self.frames.pop_front().unwrap();
                    self.assert_durable(&promise);
                }
            }
            other => panic!("{other:?}"),
        }
    }

    /// A floor above the like makes it void, so it counts too.
    fn assert_durable(&self, (post, user, length): &Promise) {
        let durable = self.batches[..self.durable].iter().flat_map(Delta::entries);
        let is_in = |(entry, value): (Entry<'_>, _)| {
            let is_same = entry == Like::new(post, "like", user).unwrap().into();
            let value: likewise_state::value::Value = value;
            (is_same || entry.post().is_none()) && value.length().value() >= *length
        };
        let is_untouched = *length == 0;
        assert!(
            is_untouched || durable.into_iter().any(is_in),
            "{post} and {user} were acknowledged at {length}, and are not durable"
        );
    }

    /// Checks that the batches together have everything, in an order in which no like goes back.
    fn check_batches(&self) {
        let (copy, mut lengths) = (state(), BTreeMap::new());
        for delta in &self.batches {
            for (like, value) in delta.likes() {
                let key = (like.post.as_str().to_owned(), like.user.as_str().to_owned());
                let before = lengths.insert(key, value);
                assert!(before < Some(value), "{like:?} went from {before:?} to {value:?}");
            }
            copy.merge_delta(delta);
        }
        assert_eq!(self.state.root_digest(), copy.root_digest());
        assert_eq!(self.state.totals().likes, copy.totals().likes);
        assert!(self.requests.is_empty() && self.frames.is_empty(), "not all are answered");
    }
}

fn to_writes(steps: Steps) -> Writes {
    let mut writes = Writes::default();
    for &(post, user, action) in steps {
        writes.push(Like::new(post, "like", user).unwrap(), action, None, None);
    }
    writes
}

/// Starts a client that sends one request after the other, without waiting for answers.
fn client(
    node: &Node,
    inputs: &Sender<(Input, Steps)>,
    number: u64,
    requests: &'static [Steps],
) -> thread::JoinHandle<()> {
    let (shared, inputs) = (node.replica.shared_batch().unwrap(), inputs.clone());
    thread::spawn(move || {
        for (at, &steps) in (0..).zip(requests) {
            let (request, writes) = (RequestId(number * 100 + at), to_writes(steps));
            let input = match shared.merge(&writes) {
                Some(merged) => Input::Merged { request, merged },
                None => Input::Write { request, writes },
            };
            inputs.send((input, steps)).unwrap();
        }
    })
}

use Action::{Like as Add, Unlike as Remove};

#[test]
fn nothing_is_acknowledged_before_it_is_in_a_durable_batch() {
    explore(1_000, || {
        let (mut node, inputs) = Node::new();
        let clients = [
            client(&node, &inputs, 1, &[&[(P, "ann", Add)], &[(Q, "ann", Add), (P, "bob", Add)]]),
            client(
                &node,
                &inputs,
                2,
                &[&[(P, "ann", Add), (P, "bob", Add)], &[(P, "ann", Remove)]],
            ),
            client(&node, &inputs, 3, &[&[(Q, "ann", Add)], &[(P, "ann", Add)]]),
        ];
        let steps: Steps = &[(P, "ann", Add), (Q, "ann", Remove)];
        let input = Input::Write { request: RequestId(1), writes: to_writes(steps) };
        inputs.send((input, steps)).unwrap();
        drop(inputs);
        node.run();
        clients.into_iter().for_each(|client| client.join().unwrap());
        node.check_batches();
    });
}

#[test]
fn a_frame_is_acknowledged_after_what_clients_have_merged_of_it() {
    explore(600, || {
        let (mut node, inputs) = Node::new();
        let peer = Peer::named(NodeId(2), "likes-2");
        let direction = Direction::Incoming;
        let opened = Input::LinkOpened { link: LINK, peer, direction };
        node.replica.handle(opened, Duration::ZERO);
        let clients = [
            client(&node, &inputs, 1, &[&[(P, "ann", Add)], &[(P, "bob", Add)]]),
            client(&node, &inputs, 2, &[&[(P, "bob", Add)], &[(P, "ann", Remove)]]),
        ];
        for (frame, user) in [(1, "ann"), (2, "bob")] {
            let delta = {
                let mut delta = Delta::default();
                let like = Like::new(P, "like", user).unwrap();
                delta.push(like, likewise_state::length::CausalLength::LIKED_ONCE);
                delta
            };
            let message = Message::Delta { frame, delta }.encode();
            inputs.send((Input::Received { link: LINK, message }, &[])).unwrap();
            node.frames.push_back((P.to_owned(), user.to_owned(), 1));
        }
        drop(inputs);
        node.run();
        clients.into_iter().for_each(|client| client.join().unwrap());
        node.check_batches();
    });
}

#[test]
fn no_like_survives_under_the_floor_of_a_user_who_is_cleared_meanwhile() {
    for change in [FloorChange::Clear, FloorChange::Close] {
        explore(500, move || {
            let (mut node, inputs) = Node::new();
            let clients = [
                client(&node, &inputs, 1, &[&[(P, "ann", Add)], &[(Q, "ann", Add)]]),
                client(&node, &inputs, 2, &[&[(Q, "ann", Add), (P, "ann", Remove)]]),
            ];
            let mut writes = Writes::default();
            writes.push_floor(Floor::User(UserId::new("ann").unwrap()), change, 1_000);
            inputs.send((Input::Write { request: RequestId(1), writes }, &[])).unwrap();
            drop(inputs);
            node.run();
            clients.into_iter().for_each(|client| client.join().unwrap());
            let floor = node.state.user_floor(UserId::new("ann").unwrap());
            for slot in [P, Q].map(|post| node.state.slot(crate::post(post))) {
                for (post, _, user, value) in node.state.entries(slot) {
                    let length = value.length();
                    assert!(user.is_empty() || length > floor, "{post}: {length} under {floor}");
                }
            }
            node.check_batches();
        });
    }
}
