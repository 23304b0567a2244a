//! The requests of clients, and the answers.

use std::time::Duration;

use likewise_replica::input::Input;
use likewise_replica::replication::shared_batch::Merged;
use likewise_replica::request::answer::Answer;
use likewise_replica::request::error::RequestError;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::trace::TraceContext;
use likewise_replica::request::write::{Outcome, Refusal, Writes};
use likewise_state::length::CausalLength;

use super::copies::names;
use super::{Event, World};
use crate::clients::{ATTEMPTS_MAX, CLIENT_TIMEOUT, RequestRef};
use crate::clock::wall_clock;
use crate::model::{Key, Violation};

/// How soon the replica usually hears of a write that the thread of a client has merged.
const MERGED_SOON: Duration = Duration::from_micros(50);

/// The longest time until then.
const MERGED_LATE_MAX: Duration = Duration::from_millis(30);

/// The longest rest of a client in a run with a scene.
const SCENE_REST_MAX: Duration = Duration::from_secs(5);

impl World {
    /// A client makes its next request.
    pub(super) fn next_request(&mut self, client: usize) {
        let sender = &mut self.clients[client];
        if sender.left > 0 {
            sender.left -= 1;
            let operation = sender.new_operation(&mut self.model);
            self.send_request(client, operation);
        }
    }

    /// Sends a request to a machine, or copies of it to several, and waits for an answer.
    fn send_request(&mut self, client: usize, operation: usize) {
        let duplicates = if self.is_recovering { 0.0 } else { self.options.duplicates };
        let sender = &mut self.clients[client];
        sender.operations[operation].attempts += 1;
        let attempt = sender.operations[operation].attempts;
        for late in sender.copies(duplicates) {
            let machine = self.clients[client].choose_machine(self.machines.len());
            let wait = late + self.network.one_way();
            self.after(wait, Event::Request { client, operation, machine });
        }
        self.after(CLIENT_TIMEOUT, Event::Refused { client, operation, attempt });
    }

    /// A request arrives at a machine.
    pub(super) fn request(&mut self, client: usize, operation: usize, machine: usize) {
        let asked = RequestRef { client, operation };
        let attempt = self.clients[client].operations[operation].attempts;
        if !self.machines[machine].is_open() || self.machines[machine].is_joining {
            let wait = self.network.one_way() + Duration::from_millis(5);
            return self.after(wait, Event::Refused { client, operation, attempt });
        }
        let operation = &self.clients[client].operations[operation];
        // A node that waits for copies may run a write without `seen` twice.
        let runs = if self.options.copies.is_some() { 2 } else { 1 };
        for write in operation.writes.iter().filter(|write| write.target().is_none()) {
            (0..runs).for_each(|_| self.model.request_next(write.key));
        }
        let (trace, span) = ([client as u8; 16], [asked.operation as u8; 8]);
        let writes = operation.to_writes(&self.model).made_at(wall_clock(
            self.options.seed,
            machine,
            self.now,
        ));
        let writes = writes.traced(TraceContext { trace, span, flags: 1 });
        let node = self.machines[machine].node.as_mut().expect("the node accepts requests");
        let request = node.next_request();
        node.requests.insert(request.0, asked);
        self.record(machine, "request", request.0, || {
            format!("client {client}, operation {}, {} writes", asked.operation, writes.len())
        });
        self.write(machine, request, writes);
    }

    /// A node writes: its replica merges the writes, or the thread of the client does, and the replica hears of it later.
    pub(super) fn write(&mut self, machine: usize, request: RequestId, writes: Writes) {
        let host = &self.machines[machine];
        let (epoch, is_running) = (host.epoch, !host.is_paused());
        let shared = host.node.as_ref().and_then(|node| node.replica.shared_batch());
        let rng = &mut self.merge_rng;
        let shared = shared.filter(|_| is_running && rng.chance(self.options.merged));
        let Some(merged) = shared.and_then(|shared| shared.merge(&writes)) else {
            return self.enqueue(machine, Input::Write { request, writes });
        };
        self.stats.merged += 1;
        let node = self.machines[machine].node.as_mut().expect("it has just merged them");
        node.merged.0 += 1;
        node.merged.1 = node.merged.1.max(node.merged.0);
        // Sometimes the system lets other threads run first.
        let wait = if rng.chance(0.7) { MERGED_SOON } else { MERGED_LATE_MAX };
        let wait = rng.duration(Duration::ZERO..wait);
        self.record(machine, "merge", request.0, || format!("arrives in {wait:?}"));
        self.after(wait, Event::Merged { machine, epoch, request, merged });
    }

    /// The replica hears of a write that is already in the state.
    pub(super) fn merged(&mut self, machine: usize, epoch: u64, request: RequestId, it: Merged) {
        if self.machines[machine].is_current(epoch) {
            self.enqueue(machine, Input::Merged { request, merged: it });
        }
    }

    /// A node answers.
    pub(super) fn answer(&mut self, machine: usize, request: RequestId, answer: Answer) {
        if self.choice_answered(machine, request, &answer)
            || self.story_answered(machine, request, &answer)
            || self.wait_ended(machine, request, &answer)
        {
            return;
        }
        let result = match answer {
            Answer::Write(result) => result.map(|durable| durable.outcomes),
            Answer::Quorum(result) => return self.quorum_read_answered(machine, request, result),
            Answer::Query(result) => return self.read_answered(machine, request, result),
        };
        if self.returning_answered(machine, request, result.as_deref().ok()) {
            return;
        }
        let node = self.machines[machine].node.as_mut().expect("the node has just answered");
        if let Some(attempt) = node.quorum_calls.remove(&request.0) {
            let written = result.and_then(|mut outcomes| Ok(outcomes.remove(0)?));
            return self.quorum_write_answered(machine, attempt, written);
        }
        if let Some(asked) = node.deletions.remove(&request.0) {
            let Ok([Ok(written)]) = result.as_deref() else { return };
            return self.deletion_answered(machine, asked, written);
        }
        let Some(RequestRef { client, operation }) = node.requests.remove(&request.0) else {
            return self.fail("each request is answered once", format!("n{machine}: {request:?}"));
        };
        let outcomes = match result {
            Ok(outcomes) => outcomes,
            Err(refused) => {
                self.check_failure(machine, matches!(refused, RequestError::ShardUnreachable(_)));
                self.stats.rejected += u64::from(refused == RequestError::Overloaded);
                self.record(machine, "refuse", request.0, || format!("{refused:?}"));
                return self.refuse(client, operation);
            }
        };
        self.writes_answered(machine, request, RequestRef { client, operation }, &outcomes);
    }

    /// Checks the outcomes of a client's likes and unlikes, and sends the answer to the client.
    fn writes_answered(
        &mut self,
        machine: usize,
        request: RequestId,
        RequestRef { client, operation }: RequestRef,
        outcomes: &[Outcome],
    ) {
        let writes = self.clients[client].operations[operation].writes.clone();
        let mut lengths = Vec::with_capacity(writes.len());
        let mut is_whole = true;
        for (write, outcome) in writes.iter().zip(outcomes) {
            if matches!(outcome, Err(refusal) if refusal.is_temporary()) {
                self.check_failure(machine, *outcome == Err(Refusal::ShardUnreachable));
                is_whole = false;
                continue;
            }
            let Ok(written) = outcome else {
                let detail = format!("n{machine}: {:?}: {outcome:?}", write.key);
                return self.fail("no valid request is rejected", detail);
            };
            let length = written.value.length().value();
            if write.target().is_some_and(|target| length < target) {
                let detail =
                    format!("n{machine}: {:?}: {length} of {:?}", write.key, write.target());
                return self.fail("an answer has the requested length or a larger one", detail);
            }
            lengths.push(length);
            if self.is_undisturbed() {
                self.has_read(
                    machine,
                    (write.key, CausalLength::UNTOUCHED),
                    written.value.length(),
                );
                self.read_back(machine, write.key);
                if written.changed {
                    self.note_written(machine, write.key, length);
                }
            }
            if self.clicks.is_some() {
                self.click_acknowledged(
                    machine,
                    names(self.model.like(write.key)),
                    written.value.length(),
                );
            }
            self.check_may_acknowledge(machine, self.model.slot(write.key.0));
            let checked = self.acknowledge(machine, write.key, length);
            self.check("an acknowledged write is durable", machine, checked);
        }
        if !is_whole {
            self.record(machine, "refuse", request.0, || format!("{outcomes:?}"));
            return self.refuse(client, operation);
        }
        self.record(machine, "answer", request.0, || format!("{lengths:?}"));
        let wait = self.network.one_way();
        if !self.clients[client].answer_is_lost(if self.is_recovering {
            0.0
        } else {
            self.options.loss
        }) {
            self.after(wait, Event::Answered { client, operation, lengths });
        }
    }

    fn acknowledge(&mut self, machine: usize, key: Key, length: u64) -> Result<(), Violation> {
        let is_durable = self.is_durable(machine);
        let slot = self.model.slot(key.0);
        if self.moves.is_none() && self.owns(machine, slot) {
            return self.model.acknowledge(machine, key, length, is_durable);
        }
        let machines = match self.moves {
            Some(_) => self.running().collect(),
            None => self.shard_machines(self.owners.owner(slot)),
        };
        self.model.acknowledge_of_shard(&machines, key, length, is_durable)
    }

    /// Tells a client that its request was not done, or not all of it.
    fn refuse(&mut self, client: usize, operation: usize) {
        let attempt = self.clients[client].operations[operation].attempts;
        let wait = self.network.one_way() + Duration::from_millis(20);
        self.after(wait, Event::Refused { client, operation, attempt });
    }

    /// A client receives an answer. Only the first one counts.
    pub(super) fn answered(&mut self, client: usize, operation: usize, lengths: &[u64]) {
        let sender = &mut self.clients[client];
        let writes = sender.operations[operation].writes.clone();
        for (write, &length) in writes.iter().zip(lengths) {
            sender.observe(
                write.key,
                CausalLength::new(length).expect("an answer has a valid length"),
            );
        }
        if !std::mem::replace(&mut sender.operations[operation].is_done, true) {
            self.pause_client(client);
        }
    }

    /// A request was rejected or has timed out: the client tries again, up to a limit.
    pub(super) fn refused(&mut self, client: usize, operation: usize, attempt: u32) {
        let known = &mut self.clients[client].operations[operation];
        if known.is_done || known.attempts != attempt {
            return;
        }
        if attempt < ATTEMPTS_MAX {
            return self.send_request(client, operation);
        }
        known.is_done = true;
        self.pause_client(client);
    }

    fn pause_client(&mut self, client: usize) {
        let wait = self.clients[client].rest(self.options.rest);
        // In runs with moves, zones or gray failures, clients rest longer, and some rests are a hundred times the usual one.
        let rests_long =
            self.moves.is_some() || self.clicks.is_some() || self.options.health.is_some();
        let wait = if rests_long { wait.min(self.options.fault_phase / 2) } else { wait };
        // A scene needs likes in each of its steps.
        let wait = if self.options.scene.is_some() { wait.min(SCENE_REST_MAX) } else { wait };
        self.after(wait, Event::NextRequest { client });
    }
}
