//! Clusters with several shards: reads what other shards hold, and checks what nodes forward.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use likewise_replica::forwarding::{Question, Received};
use likewise_replica::input::Input;
use likewise_replica::member::NodeId;
use likewise_replica::message::Message;
use likewise_replica::query::posts::ValueOf;
use likewise_replica::query::{self, all};
use likewise_replica::shards::Shard;
use likewise_replica::write::RequestId;
use likewise_state::id::Kind;
use likewise_state::length::CausalLength;

use super::{Event, World};
use crate::model::{KIND, Key};

/// The usual time between two reads.
const READ_INTERVAL: Duration = Duration::from_millis(40);

/// What a node knows of its clients' requests to other shards.
#[derive(Default)]
pub(crate) struct ShardRequests {
    /// What each read is about, if it is a single like, and the `choices` when it was sent.
    reads: BTreeMap<u64, (Option<Key>, u64)>,
    /// The lengths that were read since the node last chose another node to ask.
    read: BTreeMap<Key, CausalLength>,
    /// The numbers of questions that must not be done twice, were sent, and have no reply.
    sent_once: BTreeSet<u64>,
    /// Requests of returning users and posts.
    pub(super) returning: BTreeSet<u64>,
    /// How often the node has chosen another one to ask.
    pub(super) choices: u64,
}

impl World {
    pub(super) fn shard_of(&self, machine: usize) -> Shard {
        Shard((machine % self.options.shards) as u16)
    }

    /// The machines of a shard that are still there.
    pub(super) fn shard_machines(&self, shard: Shard) -> Vec<usize> {
        self.running().filter(|&machine| self.shard_of(machine) == shard).collect()
    }

    /// Whether a machine holds a post.
    pub(super) fn holds(&self, machine: usize, post: usize) -> bool {
        self.holder(self.model.slot(post)).is_none_or(|shard| shard == self.shard_of(machine))
    }

    /// The shard that holds a slot, if there are several.
    pub(super) fn holder(&self, slot: usize) -> Option<Shard> {
        self.shards.as_ref().map(|shards| shards.holder(slot))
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
            }
            _ => {}
        }
    }

    /// Reads a like, or all posts, of another shard through some machine.
    pub(super) fn read_elsewhere(&mut self) {
        let wait = self.read_rng.jitter(READ_INTERVAL, 0.1);
        if self.shards.is_none() || self.is_recovering {
            return;
        }
        self.after(wait, Event::ReadElsewhere);
        let machine = self.read_rng.below(self.machines.len());
        let key =
            (self.read_rng.below(self.options.posts), self.read_rng.below(self.options.users));
        if !self.machines[machine].is_open() || self.holds(machine, key.0) {
            return;
        }
        let shard = self.holder(self.model.slot(key.0)).expect("there are shards");
        let (question, about) = if self.read_rng.chance(0.1) {
            let kind = Kind::new(KIND).expect("it is a kind");
            let top = all::Top { kind, since: None, prefix: "", limit: 3 };
            (Question::read(&top), None)
        } else {
            (Question::read(&ValueOf(self.model.like(key))), Some(key))
        };
        let node = self.machines[machine].node.as_mut().expect("it is open");
        let request = node.next_request();
        node.shards.reads.insert(request.0, (about, node.shards.choices));
        self.enqueue(machine, Input::Ask { request, shard, question });
    }

    /// A read from another shard has ended, with this answer or without one.
    pub(super) fn read_answered(&mut self, machine: usize, id: RequestId, answer: Option<&[u8]>) {
        let node = self.machines[machine].node.as_mut().expect("the node has just answered");
        let (about, choices) = node.shards.reads.remove(&id.0).expect("a read is answered once");
        let (Some(bytes), Some(key)) = (answer, about) else { return };
        if node.shards.choices != choices {
            return;
        }
        let value =
            query::decode_answer::<ValueOf<'_>>(bytes).expect("nodes answer with valid values");
        let length = value.length();
        let known = node.shards.read.entry(key).or_default();
        let before = std::mem::replace(known, length);
        if length < before {
            let detail = format!("n{machine} read {key:?} at {before}, then at {length}");
            self.fail("no count goes back while links live", detail);
        }
    }

    /// The nodes that a machine asks at present.
    pub(super) fn asked_nodes(&self, machine: usize) -> Vec<Option<NodeId>> {
        let (Some(shards), Some(node)) = (&self.shards, &self.machines[machine].node) else {
            return Vec::new();
        };
        shards.all().map(|shard| node.replica.asked_node(shard)).collect()
    }

    /// Whether an input at this local time may make a node ask another one from now on.
    pub(super) fn may_change_choice(&self, machine: usize, input: &Input, local: Duration) -> bool {
        let node = self.machines[machine].node.as_ref();
        // The node may have waited too long for the disk of the other one.
        let has_timeout =
            || node.and_then(|it| it.replica.next_deadline()).is_some_and(|at| at <= local);
        let is_reply =
            |message: &[u8]| matches!(Message::decode(message), Ok(Message::Forwarded { .. }));
        let has_changed = match input {
            Input::LinkClosed { .. } => true,
            Input::Received { message, .. } => is_reply(message),
            _ => false,
        };
        self.shards.is_none() || has_changed || has_timeout()
    }

    /// Checks that a node keeps asking the same nodes, unless a link was closed, or one of them replied or was too slow.
    pub(super) fn check_choice(
        &mut self,
        machine: usize,
        before: &[Option<NodeId>],
        may_change: bool,
    ) {
        let now = self.asked_nodes(machine);
        if before.iter().zip(&now).all(|(one, other)| one.is_none() || one == other) {
            return;
        }
        if !may_change {
            let detail = format!("n{machine} asked {before:?}, and now {now:?}");
            self.fail("no count goes back while links live", detail);
        }
        let node = self.machines[machine].node.as_mut().expect("it has a choice");
        node.shards.choices += 1;
        node.shards.read.clear();
    }

    /// Checks that a node holds only posts of its shard, and is ready only if a node of its shard has helped it.
    pub(super) fn check_shard(&mut self, machine: usize) {
        if self.shards.is_none() {
            return;
        }
        let Some(node) = &self.machines[machine].node else { return };
        let own = self.shard_of(machine);
        let foreign = |&&slot: &&usize| self.holder(slot) != Some(own);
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
