//! What voters must have done before others rely on them: for a click, for a copy, for a handover and for a dropped slot.
//!
//! A breach of these rules loses a click only if further faults come within milliseconds. So the simulator checks the rules
//! themselves, by watching the messages between the nodes.

use std::collections::{BTreeMap, BTreeSet};

use likewise_replica::cluster::member::LinkId;
use likewise_replica::cluster::voters::Voters;
use likewise_replica::message::Message;
use likewise_replica::message::moving::MoveMessage;
use likewise_replica::voters::VoterStatus;
use likewise_state::delta::Delta;
use likewise_state::id::{Like, PostId};
use likewise_state::length::CausalLength;

use super::World;
use super::electorates::is_on;
use super::nodes::entries_in;
use crate::machine::{ConnectionEnd, Machine};
use crate::model::{Lengths, RETURNING_POSTS};

/// What a machine has done for the present steps of the [stories](super::stories). Posts are known by their numbers.
#[derive(Default)]
pub(crate) struct Confirmations {
    /// The posts for which it has sent a write set.
    written: BTreeSet<usize>,
    /// The posts whose write sets it has met with a vote, and its list at that time.
    met: BTreeMap<usize, Voters>,
    /// Those that it has met on a disk that is lost.
    met_before_loss: BTreeMap<usize, Voters>,
    /// What it held at the first request for a copy, by the connection and the generation of that request. A later request may be
    /// answered by the copy that an earlier one has begun.
    copies: BTreeMap<(u64, u64), Delta>,
}

impl Confirmations {
    pub(super) fn lose_disk(&mut self) {
        self.written.clear();
        self.met_before_loss.append(&mut self.met);
    }

    pub(super) fn begin_step(&mut self, post: usize) {
        self.written.remove(&post);
        self.met.remove(&post);
        self.met_before_loss.remove(&post);
    }
}

fn number_of(post: PostId<'_>) -> Option<usize> {
    RETURNING_POSTS.iter().position(|name| *name == post.as_str())
}

impl World {
    /// A node sends or receives a message.
    pub(super) fn note_write_set(&mut self, machine: usize, message: &Message, is_sent: bool) {
        let Message::WriteSet { write_set, .. } = message else { return };
        let entries =
            write_set.entries.entries().map(|(entry, _)| entry).chain(write_set.lookups());
        for post in entries.filter_map(|entry| number_of(entry.post()?)) {
            if is_sent {
                self.machines[machine].confirmations.written.insert(post);
            }
            self.meet(machine, post);
        }
    }

    /// A writer that gets its vote looks at its own waiting writes again.
    pub(super) fn meet_own_writes(&mut self, machine: usize) {
        let written = self.machines[machine].confirmations.written.clone();
        written.into_iter().for_each(|post| self.meet(machine, post));
    }

    fn meet(&mut self, machine: usize, post: usize) {
        let Machine { node: Some(node), confirmations, .. } = &mut self.machines[machine] else {
            return;
        };
        let slot = node.state.slot(PostId::new(RETURNING_POSTS[post]).expect("it is an id"));
        let has_vote = node.replica.confirmed_slots().contains(slot);
        confirmations
            .met
            .extend(node.me.voters.clone().filter(|_| has_vote).map(|list| (post, list)));
    }

    /// Checks that a majority of one list had its vote when it met an acknowledged click of a story.
    pub(super) fn check_confirmed(&mut self, post: usize, like: Like<'_>, version: CausalLength) {
        // A sole voter sends no write sets.
        if self.options.has_sole_voters() {
            return;
        }
        let list_of = |host: &Machine| {
            // The confirmation of a lost disk is void once its successor votes without that click.
            let successor_lacks = host.node.as_ref().is_some_and(|node| {
                node.replica.confirmed_slots().contains(node.state.slot(like.post))
                    && node.state.length(like) < version
            });
            let Confirmations { met, met_before_loss, .. } = &host.confirmations;
            met.get(&post)
                .or_else(|| met_before_loss.get(&post).filter(|_| !successor_lacks))
                .cloned()
        };
        let lists = Vec::from_iter(self.machines.iter().filter_map(list_of));
        let is_majority =
            |list: &Voters| lists.iter().filter(|it| *it == list).count() >= list.majority();
        if !lists.iter().any(is_majority) {
            let detail = format!("{} voters have met {like:?} at {version}", lists.len());
            self.fail("a majority has met each acknowledged click", detail);
        }
    }

    /// A node receives a message. If that is a request for a copy, the asking voter must get what the node holds now.
    pub(super) fn note_copy_request(&mut self, machine: usize, link: LinkId, message: &Message) {
        let Machine { node: Some(node), confirmations, .. } = &mut self.machines[machine] else {
            return;
        };
        // While slots move, the asking voter may drop what it has copied.
        if let Message::CopyState { generation, .. } = *message
            && self.moves.is_none()
            && let Some(end) = node.links.get(&link)
        {
            let held = || entries_in(&node.state, self.model.slots());
            confirmations.copies.entry((end.connection, generation)).or_insert_with(held);
        }
    }

    /// A node sends a message. Checks that a copy ends only when the asking voter has all its likes.
    pub(super) fn check_copy(&mut self, machine: usize, end: ConnectionEnd, message: &Message) {
        let Message::StateCopied { generation, .. } = *message else { return };
        let held =
            self.machines[machine].confirmations.copies.get(&(end.connection, generation)).cloned();
        let (Some(held), Some(connection)) = (held, self.connections.get(&end.connection)) else {
            return;
        };
        let asking = &connection.ends[1 - end.side];
        let host = &self.machines[asking.machine];
        let Some(node) = host.node.as_ref().filter(|_| host.is_current(asking.epoch)) else {
            return;
        };
        if let Some((like, _)) =
            held.likes().find(|(like, value)| node.state.length(*like) < value.length())
        {
            let detail = format!("n{} lacks {like:?} of n{machine}", asking.machine);
            self.fail("a copy has all that the giving voter held", detail);
        }
    }

    /// Checks that only an active voter hands slots over, and only those that it will not confirm after a restart.
    pub(super) fn check_handover(&mut self, machine: usize, message: &Message) {
        let Message::Moving(message) = message else { return };
        let MoveMessage::HandedOver { slots, .. } = &**message else { return };
        let node = self.machines[machine].node.as_ref().expect("the node sends");
        let is_active = node.replica.voter_status() == Some(VoterStatus::Active);
        let is_saved = self.saved(machine).is_none_or(|saved| !saved.serving.intersects(slots));
        if !is_active || !is_saved {
            let detail = format!("n{machine}: active: {is_active}, saved: {is_saved}");
            self.fail("a handover is durable, and by an active voter", detail);
        }
    }

    /// Checks that a majority of the voters among these owners has synced what a machine has dropped.
    pub(super) fn check_voters_of_dropped(
        &mut self,
        machine: usize,
        entries: &Lengths,
        owners: &[usize],
    ) {
        let Some(list) = self.machines[owners[0]].ballot.list.clone() else { return };
        for (&key, &length) in entries {
            let has_synced = |&&owner: &&usize| {
                let synced = self.machines[owner].synced.as_ref();
                is_on(&list, owner)
                    && synced
                        .is_some_and(|disk| disk.length(self.model.like(key)).value() >= length)
            };
            let voters = owners.iter().filter(has_synced).count();
            if voters < list.majority() {
                let detail = format!("n{machine}: {key:?} is at {voters} voters");
                return self.fail("what is dropped is at a majority of the voters", detail);
            }
        }
    }
}
