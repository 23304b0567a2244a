//! Clusters with several shards: reads what other shards hold, and checks what nodes forward.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use likewise_replica::cluster::member::NodeId;
use likewise_replica::cluster::shard::{OwnShard, Shard, Shards};
use likewise_replica::input::Input;
use likewise_replica::message::Message;
use likewise_replica::request::answer::Lookup;
use likewise_replica::request::error::RequestError;
use likewise_replica::request::id::RequestId;
use likewise_replica::shards::forwarding::{Question, Received};
use likewise_replica::shards::query::{self, bundle};
use likewise_state::id::Kind;
use likewise_state::length::CausalLength;
use likewise_state::query::posts::ValueOf;
use likewise_state::scope::Scope;
use likewise_state::slot::Slots;
use likewise_state::top::Ranking;
use likewise_state::value::Value;

use super::{Event, World};
use crate::model::{KIND, Key};
use crate::options::Options;

/// The usual time between two reads.
const READ_INTERVAL: Duration = Duration::from_millis(40);

/// The most reads of a simulated bundle.
const BUNDLED_READS_MAX: usize = 3;

/// The reply of a node that is not ready: see docs/internals/protocol.md.
const NOT_READY: [u8; 1] = [2];

/// What a node knows of its clients' requests to other shards.
#[derive(Default)]
pub(crate) struct ShardRequests {
    reads: BTreeMap<u64, OpenRead>,
    /// The lengths that were read since the node last chose another node to ask.
    read: BTreeMap<Key, CausalLength>,
    /// The numbers of questions that must not be done twice, were sent, and have no reply.
    sent_once: BTreeSet<u64>,
    /// Requests of returning users and posts.
    pub(super) returning: BTreeSet<u64>,
    /// How often the node has chosen another one to ask.
    pub(super) choices: u64,
}

/// A read that waits for another shard.
struct OpenRead {
    /// The likes that it is about, each with its least length. A ranking has none, and a bundle has several.
    likes: Vec<(Key, CausalLength)>,
    /// The value of `choices` when the read was sent.
    choices: u64,
}

impl ShardRequests {
    /// Clients may see older likes from now on.
    pub(super) fn begin_anew(&mut self) {
        self.choices += 1;
        self.read.clear();
    }
}

/// The settings of a machine. Some nodes of later shards have the list of the first ones too.
pub(super) fn own_shard(options: &Options, machine: usize) -> OwnShard {
    let number = machine % options.shards;
    let first = options.first_shards;
    let name = |number| format!("shard-{number}");
    let list = Shards::new((0..first).map(name)).ok();
    let shard = if first == 1 && number == 0 { Shard::default() } else { name(number).into() };
    OwnShard { list: list.filter(|_| number < first || options.seed.is_multiple_of(3)), shard }
}

impl World {
    pub(super) fn shard_of(&self, machine: usize) -> Shard {
        self.machines[machine].own.shard.clone()
    }

    /// The machines of a shard that are still there.
    pub(super) fn shard_machines(&self, shard: &Shard) -> Vec<usize> {
        self.running().filter(|&machine| self.machines[machine].own.shard == *shard).collect()
    }

    /// Whether the shard of a machine owns a slot.
    pub(super) fn owns(&self, machine: usize, slot: usize) -> bool {
        *self.owners.owner(slot) == self.machines[machine].own.shard
    }

    /// Checks that a write which must not be done twice is sent again only after a reply. `is_sent` tells whether the
    /// machine sends this message or receives it.
    pub(super) fn check_questions(&mut self, machine: usize, message: &Message, is_sent: bool) {
        let Some(node) = &mut self.machines[machine].node else { return };
        let shards = &mut node.shards;
        match message {
            Message::Forward { questions } if is_sent => {
                for (number, question) in questions {
                    if let Ok(Received::Write(writes)) = Received::decode(question)
                        && !writes.are_repeatable()
                        && !shards.sent_once.insert(*number)
                    {
                        let detail = format!("n{machine} sends question {number} again");
                        return self.fail("no write is done twice", detail);
                    }
                }
            }
            Message::Forwarded { replies } if !is_sent => {
                for (number, _) in replies {
                    shards.sent_once.remove(number);
                }
                if replies.iter().any(|(_, reply)| **reply == NOT_READY) {
                    self.note_not_ready();
                }
            }
            _ => {}
        }
    }

    /// Reads a like, or all posts, of another shard through some machine.
    pub(super) fn read_elsewhere(&mut self) {
        // Runs about health are long, and their changes last for seconds.
        let interval = READ_INTERVAL * if self.options.health.is_some() { 10 } else { 1 };
        let wait = self.read_rng.jitter(interval, 0.1);
        if self.is_recovering {
            return;
        }
        self.after(wait, Event::ReadElsewhere);
        let machine = self.read_rng.below(self.machines.len());
        let key =
            (self.read_rng.below(self.options.posts), self.read_rng.below(self.options.users));
        self.read_like(machine, key);
    }

    /// The same for a given like and machine.
    pub(super) fn read_like(&mut self, machine: usize, key: Key) {
        let host = &self.machines[machine];
        let slot = self.model.slot(key.0);
        let Some(node) = host.node.as_ref().filter(|_| host.is_open()) else { return };
        let least = node.shards.read.get(&key).copied().unwrap_or_default();
        if node.replica.directory().has(slot) {
            let length = node.state.length(self.model.like(key));
            return self.has_read(machine, (key, least), length);
        }
        if self.read_rng.chance(0.1) {
            let kind = Kind::new(KIND).expect("it is a kind");
            let top = Ranking::first(Scope::everywhere(kind), 3).by_score();
            return self.ask(machine, Question::read(&top, Slots::one(slot)), &[]);
        }
        // As in a real node, the reads of a bundle are about the posts of one shard.
        let layout = node.replica.directory().layout();
        let is_of_same_shard =
            |&post: &usize| layout.shards.owner(self.model.slot(post)) == layout.shards.owner(slot);
        let posts = (key.0..self.options.posts).filter(is_of_same_shard).take(BUNDLED_READS_MAX);
        let keys: Vec<Key> = posts.map(|post| (post, key.1)).collect();
        if keys.len() > 1 && key.1.is_multiple_of(2) {
            let queries: Vec<_> =
                keys.iter().map(|&key| query::encode(&ValueOf(self.model.like(key)))).collect();
            let slots = keys.iter().map(|&(post, _)| self.model.slot(post)).collect();
            self.ask(machine, Question::bundle(queries.iter().map(Vec::as_slice), slots), &keys);
        } else {
            self.ask_alone(machine, key);
        }
    }

    fn ask_alone(&mut self, machine: usize, key: Key) {
        let slots = Slots::one(self.model.slot(key.0));
        self.ask(machine, Question::read(&ValueOf(self.model.like(key)), slots), &[key]);
    }

    /// Gives the replica a question about these likes.
    fn ask(&mut self, machine: usize, question: Question, keys: &[Key]) {
        let node = self.machines[machine].node.as_mut().expect("the node runs");
        let with_least = |key: &Key| (*key, node.shards.read.get(key).copied().unwrap_or_default());
        let read =
            OpenRead { likes: keys.iter().map(with_least).collect(), choices: node.shards.choices };
        let request = node.next_request();
        node.shards.reads.insert(request.0, read);
        self.enqueue(machine, Input::Ask { request, question });
    }

    /// A read from another shard has ended.
    pub(super) fn read_answered(
        &mut self,
        machine: usize,
        id: RequestId,
        result: Result<Lookup, RequestError>,
    ) {
        let node = self.machines[machine].node.as_mut().expect("the node has just answered");
        let OpenRead { likes, choices } =
            node.shards.reads.remove(&id.0).expect("a read is answered once");
        let is_bundle = likes.len() > 1;
        match result {
            Ok(Lookup::Answered(read)) if node.shards.choices == choices => {
                let mut answers = vec![read.answer];
                if is_bundle {
                    let joined: Vec<u8> =
                        query::decode_answer(&answers[0]).expect("nodes answer with valid bundles");
                    answers = bundle::split(&joined).map(<[u8]>::to_vec).collect();
                    assert_eq!(answers.len(), likes.len(), "each read of a bundle has an answer");
                    self.stats.answered_bundles += 1;
                }
                for (like, answer) in likes.into_iter().zip(answers) {
                    let value: Value =
                        query::decode_answer(&answer).expect("nodes answer with valid values");
                    self.has_read(machine, like, value.length());
                }
            }
            Ok(_) => {}
            Err(_) if is_bundle => {
                self.stats.failed_bundles += 1;
                for (key, _) in likes {
                    self.ask_alone(machine, key);
                }
            }
            Err(error) => {
                self.check_failure(machine, matches!(error, RequestError::ShardUnreachable(_)))
            }
        }
    }

    /// A client has seen a length at a ready machine, after it had seen the least one there.
    pub(super) fn has_read(
        &mut self,
        machine: usize,
        (key, least): (Key, CausalLength),
        length: CausalLength,
    ) {
        let Some(node) =
            self.machines[machine].node.as_mut().filter(|node| node.replica.has_caught_up())
        else {
            return;
        };
        let known = node.shards.read.entry(key).or_default();
        *known = length.max(*known);
        if length < least {
            let detail = format!("n{machine} read {key:?} at {least}, then at {length}");
            self.fail("no count goes back while links live", detail);
        }
    }

    /// The nodes that answer for the slots with posts at a machine, as far as it has chosen any.
    pub(super) fn asked_nodes(&self, machine: usize) -> Vec<Option<NodeId>> {
        let node = self.machines[machine].node.as_ref().filter(|_| self.options.shards > 1);
        let Some((node, directory)) = node.map(|node| (node, node.replica.directory())) else {
            return Vec::new();
        };
        let asked = |&slot| {
            directory.has(slot).then_some(node.me.node).or_else(|| node.replica.asked_node(slot))
        };
        self.model.slots().iter().map(asked).collect()
    }

    /// Whether an input at this local time may make a node ask another one from now on.
    pub(super) fn may_change_choice(&self, machine: usize, input: &Input, local: Duration) -> bool {
        let node = self.machines[machine].node.as_ref();
        // The node may have waited too long for the disk of the other one, or may review which nodes are current.
        let has_timeout =
            || node.and_then(|node| node.replica.next_deadline()).is_some_and(|at| at <= local);
        let is_reply =
            |message: &[u8]| matches!(Message::decode(message), Ok(Message::Forwarded { .. }));
        let has_changed = match input {
            Input::LinkClosed { .. } => true,
            Input::Received { message, .. } => is_reply(message),
            _ => false,
        };
        self.options.shards == 1 || self.moves.is_some() || has_changed || has_timeout()
    }

    /// Checks that a node keeps asking the same nodes, unless a link was closed, or one of them replied or was too slow.
    pub(super) fn check_choice(
        &mut self,
        machine: usize,
        before: &[Option<NodeId>],
        may_change: bool,
    ) {
        // A move without faults must not show.
        if self.is_undisturbed() && !self.has_unsure_node() {
            return;
        }
        let now = self.asked_nodes(machine);
        if before.iter().zip(&now).all(|(one, other)| one.is_none() || one == other) {
            return;
        }
        if !may_change {
            let detail = format!("n{machine} asked {before:?}, and now {now:?}");
            self.fail("no count goes back while links live", detail);
        }
        self.machines[machine].node.as_mut().expect("it has a choice").shards.begin_anew();
    }

    /// Checks that a node holds only posts of its shard, and is ready only if a node of its shard has helped it.
    pub(super) fn check_shard(&mut self, machine: usize) {
        if self.options.shards == 1 || self.moves.is_some() {
            return;
        }
        let Some(node) = &self.machines[machine].node else { return };
        let foreign = |&&slot: &&usize| !self.owns(machine, slot);
        let has_posts =
            |&&slot: &&usize| node.state.entries_in(slot) > node.state.user_floors_in(slot);
        if let Some(slot) = self.model.slots().iter().filter(foreign).find(has_posts) {
            let detail = format!("n{machine} has posts in slot {slot}");
            return self.fail("a node holds only posts of its shard", detail);
        }
        if node.replica.has_caught_up() && !node.may_be_ready {
            let detail = format!("n{machine} has had no link to a node of its shard");
            self.fail("a node catches up with its shard", detail);
        }
    }
}
