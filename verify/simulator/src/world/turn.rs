//! The thread that owns a node's replica: it handles inputs and executes outputs. The node is checked after each turn.

use std::time::Duration;

use likewise_journal::placement::PlacementFile;
use likewise_replica::cluster::member::LinkId;
use likewise_replica::input::Input;
use likewise_replica::message::Message;
use likewise_replica::output::Output;
use likewise_replica::replication::peers::PeerStatus;
use likewise_replica::shards::query;
use likewise_replica::shards::query::node_request::NodeRequest;

use super::deletions::USERS;
use super::{Event, Waiting, World};
use crate::machine::{ConnectionEnd, Leaving, Node};
use crate::model::Lengths;
use crate::storage::{Batch, JournalEvent, Work};

/// The duration of a turn.
const TURN: Duration = Duration::from_micros(20);

/// The most inputs that a turn handles before it executes the outputs.
const TURN_INPUTS_MAX: usize = 8;

/// How often work for a disk that hangs looks whether the disk is back.
const HANG_RETRY: Duration = Duration::from_millis(200);

/// How long a leaving node waits for its peers.
const FLUSH_TIME: Duration = Duration::from_secs(5);

impl World {
    /// Adds an input for the replica.
    pub(super) fn enqueue(&mut self, machine: usize, input: Input) {
        let Some(node) = &mut self.machines[machine].node else { return };
        node.inbox.push_back(input);
        self.schedule_turn(machine);
    }

    /// Schedules the next turn: at once if there are inputs, otherwise when the replica has a deadline.
    pub(super) fn schedule_turn(&mut self, machine: usize) {
        let host = &mut self.machines[machine];
        let epoch = host.epoch;
        let takes = host.slow_turn.unwrap_or(TURN);
        let Some(node) = &mut host.node else { return };
        let deadline = node.replica.next_deadline().map(|at| host.clock.when(at, self.now));
        let soon = self.now + takes;
        let at = if node.inbox.is_empty() {
            let Some(deadline) = deadline else { return };
            deadline.max(soon)
        } else {
            soon
        };
        if node.turn_at.is_none_or(|set| at < set) {
            node.turn_at = Some(at);
            self.at(at, Event::Turn { machine, epoch });
        }
    }

    pub(super) fn turn(&mut self, machine: usize, epoch: u64) {
        let inputs = 1 + self.rng.below(TURN_INPUTS_MAX);
        let now = self.now;
        let host = &mut self.machines[machine];
        let is_paused = host.is_paused();
        let local = host.clock.shows(now);
        let Some(node) = host.node.as_mut().filter(|_| host.epoch == epoch) else { return };
        if node.turn_at != Some(now) {
            return;
        }
        node.turn_at = None;
        // The end of the pause wakes it.
        if is_paused {
            return;
        }
        let count = node.inbox.len().min(inputs);
        let taken: Vec<Input> = node.inbox.drain(..count).collect();
        if taken.is_empty() {
            self.give(machine, Input::Tick, local);
        }
        for input in taken {
            self.handle_input(machine, input, local);
        }
        // The replica may review the health of other nodes here, and then choose another one to ask. A frame that is merged
        // here can cause such a review too, in which a node that marks its answers leaves the node that may be old.
        let node = self.machines[machine].node.as_ref();
        let marks_answers = node.is_some_and(|node| node.replica.health_report().is_stale);
        let may_change = marks_answers || self.may_change_choice(machine, &Input::Tick, local);
        let asked = self.asked_nodes(machine);
        while let Some(output) = self.poll(machine) {
            self.watch_load(machine, local);
            self.execute(machine, output);
        }
        self.watch_load(machine, local);
        self.check_load(machine, local);
        self.check_choice(machine, &asked, may_change);
        self.check_node(machine);
        self.observe_voter(machine);
        self.advance_leave(machine);
        self.schedule_turn(machine);
    }

    fn handle_input(&mut self, machine: usize, input: Input, local: Duration) {
        let Some(node) = &mut self.machines[machine].node else { return };
        match &input {
            // Messages before the close are still handled, even if this side has closed the link.
            Input::Received { link, message } => {
                self.note_received(machine, *link, message, local);
            }
            Input::Merged { .. } => node.merged.0 -= 1,
            Input::Persisted { .. } => {
                (node.observed.persisting_since, node.observed.load.is_stopped) = (None, false);
            }
            Input::JournalStalled | Input::JournalFailed => node.observed.load.is_stopped = true,
            Input::LinkClosed { link } => node.frames.retain(|(of, _), _| of != link),
            _ => {}
        }
        self.give(machine, input, local);
    }

    /// Gives an input to the replica, and checks which nodes it asks from then on.
    fn give(&mut self, machine: usize, input: Input, local: Duration) {
        let asked = self.asked_nodes(machine);
        let may_change = self.may_change_choice(machine, &input, local);
        let node = self.machines[machine].node.as_mut().expect("the node runs");
        let occupied = node.state.occupied();
        let is_closing = matches!(input, Input::LinkClosed { .. });
        node.replica.handle(input, local);
        let has_voters = node.me.voters.is_some();
        let dropped = occupied - node.state.occupied();
        self.watch_load(machine, local);
        if has_voters {
            self.meet_own_writes(machine);
        }
        if is_closing {
            self.disturb(false);
        }
        if !dropped.is_empty() {
            self.check_dropped(machine, dropped);
        }
        self.check_choice(machine, &asked, may_change);
    }

    fn poll(&mut self, machine: usize) -> Option<Output> {
        self.machines[machine].node.as_mut()?.replica.poll_output()
    }

    fn execute(&mut self, machine: usize, output: Output) {
        let Some(node) = &mut self.machines[machine].node else { return };
        match output {
            Output::Persist { batch, delta, removals, identities, placement } => {
                node.observed.load.sync_began();
                match &mut node.storage {
                    Some(storage) => {
                        let placement = placement.map(|save| PlacementFile {
                            bytes: save.bytes,
                            has_shrunk: save.has_shrunk,
                            is_filling: save.is_filling,
                        });
                        storage.submit(Batch { id: batch, delta, removals, identities, placement });
                        node.observed.persisting_since = Some(self.now);
                        self.schedule_disk(machine);
                    }
                    None => {
                        if let Some(identities) = identities {
                            self.identities_persisted(machine, &identities);
                        }
                        let local = self.machines[machine].clock.shows(self.now);
                        self.give(machine, Input::Persisted { batch }, local);
                    }
                }
            }
            Output::Send { link, message } => {
                let Some(&end) = node.links.get(&link) else { return };
                self.note_sent(machine, (link, end), &message);
                self.send_message(end, message);
            }
            Output::Close { link, reason } => {
                let Some(&end) = node.links.get(&link) else { return };
                self.check_close_reason(machine, &reason);
                self.close_end(end, &reason);
            }
            Output::Applied { peer, contexts, .. } => {
                let number = contexts.len() as u64;
                self.record(machine, "applied", number, || {
                    format!("{number} trace contexts from {peer}")
                });
            }
            Output::Answer { request, answer } => self.answer(machine, request, answer),
            Output::Read { request, query, slots } => {
                if let Ok(NodeRequest::Changes(question)) = NodeRequest::decode(&query) {
                    return self.read_for_feed(machine, request, question, *slots);
                }
                let answer = query::answer(&query, &node.state, &slots, true).ok().flatten();
                let answer = answer.expect("the replica has read the query");
                self.enqueue(machine, Input::Read { request, answer });
            }
        }
    }

    /// Starts the work that the disk can do.
    pub(super) fn schedule_disk(&mut self, machine: usize) {
        let host = &mut self.machines[machine];
        let epoch = host.epoch;
        let slow = host.slow_sync;
        let Some(storage) = host.node.as_mut().and_then(|node| node.storage.as_mut()) else {
            return;
        };
        for (work, wait) in storage.begin() {
            let sync =
                slow.unwrap_or_else(|| self.rng.jitter(self.options.sync, self.options.tail));
            self.after(wait + sync, Event::Disk { machine, epoch, work });
        }
    }

    pub(super) fn disk_works(&mut self, machine: usize, epoch: u64, work: Work) {
        let host = &mut self.machines[machine];
        if host.is_paused() {
            return self.after(TURN * 100, Event::Disk { machine, epoch, work });
        }
        let Some(node) = host.node.as_mut().filter(|_| host.epoch == epoch) else { return };
        if host.hangs > 0 {
            return self.after(HANG_RETRY, Event::Disk { machine, epoch, work });
        }
        let Some(storage) = &mut node.storage else { return };
        if work == Work::Commit {
            storage.note_pending(&mut host.ledger, self.options.has_feed());
        }
        let events = storage.work(work, self.now, &mut self.model, machine);
        let is_kept = work == Work::Publish && self.options.has_deletions();
        let kept = is_kept.then(|| storage.find_erased(&USERS)).flatten();
        if let Some(identities) = storage.take_new_identities() {
            self.identities_persisted(machine, &identities);
        }
        if let Some(detail) = kept {
            self.fail("an erased id leaves the disk", format!("n{machine}: {detail}"));
        }
        for event in events {
            let (input, what) = match event {
                JournalEvent::Drafted => {
                    self.wait_at_barrier(machine, Waiting::Snapshot);
                    continue;
                }
                JournalEvent::Persisted(batch) => (Input::Persisted { batch }, "persisted"),
                JournalEvent::Stalled => (Input::JournalStalled, "stalled"),
                JournalEvent::Failed => (Input::JournalFailed, "failed"),
            };
            let number = if let Input::Persisted { batch } = input { batch.0 } else { 0 };
            self.record(machine, what, number, || format!("batch {number}"));
            self.enqueue(machine, input);
        }
        self.schedule_disk(machine);
    }

    /// Keeps the entries of a peer's frame until its acknowledgement.
    fn note_received(&mut self, machine: usize, link: LinkId, message: &[u8], local: Duration) {
        let number = message.len() as u64;
        let decoded = match Message::decode(message) {
            Ok(decoded) => decoded,
            Err(error) => {
                return self.fail("all messages are valid", format!("n{machine}: {error}"));
            }
        };
        let node = self.machines[machine].node.as_mut().expect("the node runs");
        node.observed.load.received(link, &decoded, local);
        self.check_questions(machine, &decoded, false);
        self.note_write_set(machine, &decoded, false);
        self.note_copy_request(machine, link, &decoded);
        if matches!(decoded, Message::Heartbeat { .. }) {
            self.note_status(machine, link);
        }
        let name = decoded.name();
        let mut entries = Lengths::new();
        let frame = match &decoded {
            Message::Delta { frame, delta } => Some((*frame, delta)),
            Message::WriteSet { frame, write_set } => Some((*frame, &write_set.entries)),
            _ => None,
        };
        if let Some((_, delta)) = frame {
            let known = delta.likes().filter_map(|(like, to)| Some((self.model.key(like)?, to)));
            entries = known.map(|(key, to)| (key, to.length().value())).collect();
        }
        self.record(machine, "receive", number, || {
            let what = if entries.is_empty() { String::new() } else { format!(" {entries:?}") };
            format!("{name}, {number} bytes, link {}{what}", link.0)
        });
        if matches!(decoded, Message::Contexts { .. }) && !self.options.takes_contexts(machine) {
            self.fail(
                "only peers that accept trace contexts receive them",
                format!("n{machine} did not"),
            );
        }
        if let Some((frame, _)) = frame {
            let node = self.machines[machine].node.as_mut().expect("the node runs");
            node.frames.insert((link, frame), entries);
        }
    }

    /// A node handles a status, and so has heard from the peer on this link.
    fn note_status(&mut self, machine: usize, link: LinkId) {
        let node = self.machines[machine].node.as_mut().expect("the node runs");
        let end = node
            .links
            .get(&link)
            .and_then(|end| Some(&self.connections.get(&end.connection)?.ends[end.side]));
        if let Some(end) = end {
            node.observed.heard.insert(end.peer, self.now);
        }
    }

    /// Checks that an acknowledged frame is durable.
    fn note_sent(&mut self, machine: usize, (link, end): (LinkId, ConnectionEnd), message: &[u8]) {
        let Ok(decoded) = Message::decode(message) else { return };
        let host = &mut self.machines[machine];
        if let Some(node) = &mut host.node {
            node.observed.load.sent(link, &decoded, host.clock.shows(self.now));
        }
        self.check_questions(machine, &decoded, true);
        self.check_told(machine, &decoded);
        self.check_handover(machine, &decoded);
        self.note_write_set(machine, &decoded, true);
        self.check_copy(machine, end, &decoded);
        self.trouble_handover(end, &decoded);
        let Message::Ack { frame } = decoded else { return };
        let Some(node) = &mut self.machines[machine].node else { return };
        let Some(entries) = node.frames.remove(&(link, frame)) else { return };
        let storage = node.storage.as_ref();
        if storage.is_some_and(|storage| storage.is_durable()) {
            let kept = self.model.check_durable(machine, &entries);
            self.check("an acknowledged frame is durable", machine, kept);
        }
    }

    /// Checks the state and the queues of a node after a turn.
    fn check_node(&mut self, machine: usize) {
        let Some(node) = &self.machines[machine].node else { return };
        let mark = self.model.digest(&node.state);
        let state = node.state.clone();
        if mark != node.mark {
            self.machines[machine].node.as_mut().expect("the node runs").mark = mark;
            let checked = self.model.check_state(machine, &state);
            self.check("the state of a node is valid", machine, checked);
            self.check_deletions(machine, &state);
            self.check_choices(machine, &state);
        }
        self.check_shard(machine);
        self.check_joined(machine);
        self.trace_health(machine);
        self.check_no_needless_mark(machine);
        self.check_serving(machine);
        self.check_spread(machine);
        self.check_bounds(machine);
    }

    /// A node begins to leave the cluster.
    pub(super) fn leave(&mut self, machine: usize, back_after: Option<Duration>) {
        let local = self.machines[machine].monotonic.shows(self.now);
        let Some(node) = &mut self.machines[machine].node else { return };
        if node.leaving.is_none() {
            let until = local + FLUSH_TIME;
            node.leaving =
                Some(Leaving { until, is_flushed: false, is_doubtful: false, back_after });
            self.record(machine, "leaving", 0, || "begins to leave".to_owned());
            self.enqueue(machine, Input::Leaving);
        }
    }

    /// Continues a leave if possible: the node answers its clients, hands its data over to its peers, announces that
    /// it leaves, and closes its disk.
    pub(super) fn advance_leave(&mut self, machine: usize) {
        let now = self.now;
        let Some(node) = self.machines[machine].node.as_ref() else { return };
        if node.leaving.is_none() {
            return;
        }
        let are_peers_running = self.are_peers_running(node);
        let host = &mut self.machines[machine];
        let local = host.monotonic.shows(now);
        let Some(node) = &mut host.node else { return };
        let Some(leaving) = &mut node.leaving else { return };
        if node.membership.has_left() {
            return self.has_left(machine);
        }
        if leaving.until.is_zero() || !node.requests.is_empty() || !node.quorum_calls.is_empty() {
            return;
        }
        // Only nodes of the same shard can take over the data.
        let takes_over = |peer: &PeerStatus| peer.outgoing && peer.peer.shard == node.me.shard;
        let has_peers = node.replica.peers().iter().any(takes_over);
        let is_flushed = has_peers && node.replica.is_flushed();
        if is_flushed || local >= leaving.until {
            leaving.is_flushed = is_flushed && are_peers_running && !leaving.is_doubtful;
            leaving.until = Duration::ZERO;
            node.membership.leave(local);
            self.record(machine, "leaves", u64::from(is_flushed), || {
                format!("handed over: {is_flushed}")
            });
            self.schedule_gossip(machine);
        }
    }

    /// Whether all peers of a node still run. The acknowledgements of a peer that has stopped are worthless: it may
    /// have lost its disk, and the node doesn't know that yet.
    fn are_peers_running(&self, node: &Node) -> bool {
        let mut others =
            node.links.values().map(|end| &self.connections[&end.connection].ends[1 - end.side]);
        others.all(|other| self.machines[other.machine].is_current(other.epoch))
    }

    fn has_left(&mut self, machine: usize) {
        let Some(mut node) = self.stop(machine, true) else { return };
        let leaving = node.leaving.take().expect("the node is leaving");
        if let Some(storage) = node.storage.take() {
            storage.note_pending(&mut self.machines[machine].ledger, self.options.has_feed());
            storage.close(&mut self.model, machine);
        }
        match leaving.back_after {
            Some(wait) => {
                self.forget_memory(machine, leaving.is_flushed);
                let epoch = self.machines[machine].epoch;
                self.after(wait, Event::Start { machine, epoch });
            }
            None => self.take_away(machine, leaving.is_flushed),
        }
    }
}
