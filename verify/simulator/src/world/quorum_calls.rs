//! The requests of quorum clients, and the replies.

use std::time::Duration;

use likewise_history::{Call, Reply};
use likewise_replica::input::Input;
use likewise_replica::request::error::RequestError;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::majority::{Agreed, Consistency, Level};
use likewise_replica::request::write::{Refusal, Writes, Written};
use likewise_state::floor::FloorChange;
use likewise_state::length::CausalLength;

use super::{Event, World};
use crate::clock::wall_clock;
use crate::quorum_clients::{Checked, Outcome, QuorumCall, QuorumClients, numbers};

/// The most requests of a session that are left in the recovery phase.
const LAST_REQUESTS: usize = 5;

/// The fraction of requests to a random machine, which may be down.
const BLIND: f64 = 0.1;

/// How long a client waits after the timeout that it gave the node.
const SLACK: Duration = Duration::from_millis(300);

/// The time between two readers in the recovery phase.
const LAST_READERS: Duration = Duration::from_millis(7);

/// An attempt of a request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CallAttempt {
    pub(crate) call_id: usize,
    pub(crate) attempt: u32,
}

/// An event of a quorum client.
pub(super) enum Step {
    /// It makes its next request.
    Call { caller: usize, session: usize },
    /// A request arrives at a machine.
    Deliver { attempt: CallAttempt, machine: usize },
    /// It learns the outcome, or has waited long enough.
    Learn { attempt: CallAttempt, outcome: Outcome },
    /// A client writes to an isolated machine with a long timeout.
    PatientWrite { machine: usize },
    /// A reader of the recovery phase makes its request.
    Read { reader: usize, session: usize, call: Call },
}

impl World {
    pub(super) fn begin_quorum_calls(&mut self) {
        let groups = self.quorum_clients.as_ref().map_or(0, QuorumClients::groups);
        (0..groups).for_each(|group| self.next_session(group));
    }

    fn next_session(&mut self, group: usize) {
        let Some(clients) = &mut self.quorum_clients else { return };
        let Some((session, at)) = clients.open(group) else { return };
        let at = at.max(self.now);
        for caller in clients.group(group) {
            let clients = self.quorum_clients.as_mut().expect("the run has voters");
            clients.enter(session);
            let rest = clients.rest(caller, session);
            self.at(at + rest, Event::QuorumCall(Step::Call { caller, session }));
        }
    }

    pub(super) fn quorum_call_step(&mut self, step: Step) {
        match step {
            Step::Call { caller, session } => self.call(caller, session),
            Step::Deliver { attempt, machine } => self.deliver(attempt, machine),
            Step::Learn { attempt, outcome } => self.handle_outcome(attempt, outcome),
            Step::PatientWrite { machine } => self.patient_write(machine),
            Step::Read { reader, session, call } => {
                let Some(clients) = &mut self.quorum_clients else { return };
                let call_id = clients.last_reader(reader, session, call, self.now);
                let attempt = self.attempt(call_id);
                self.deliver(attempt, reader);
            }
        }
    }

    fn call(&mut self, caller: usize, session: usize) {
        let Some(clients) = &mut self.quorum_clients else { return };
        let call_id = clients.begin(caller, session, self.now);
        let call_id = match call_id {
            None if !self.is_recovering => clients.watch(caller, session, self.now),
            call_id => call_id,
        };
        if let Some(call_id) = call_id {
            return self.send_attempt(call_id);
        }
        let group = clients.group_of(caller);
        if clients.leave(session) {
            self.check_history(session);
            self.next_session(group);
        }
    }

    fn patient_write(&mut self, machine: usize) {
        let (Some(clients), Some(node)) = (&mut self.quorum_clients, &self.machines[machine].node)
        else {
            return;
        };
        let Some(session) = clients.present() else { return };
        let user = self.rng.below(clients.users());
        let key = (clients.sessions[session].post, user);
        let length = node.state.length(self.model.like(key));
        let call_id = clients.patient(session, user, length, self.now);
        let asked = &clients.calls[call_id];
        let (wait, outcome) = (asked.timeout + SLACK, Outcome::Unknown);
        if let Call::Raise { to, .. } = asked.call {
            self.model.request_from_voters(key, Some(to));
        }
        let attempt = self.attempt(call_id);
        self.after(wait, Event::QuorumCall(Step::Learn { attempt, outcome }));
        self.deliver(attempt, machine);
    }

    fn attempt(&mut self, call_id: usize) -> CallAttempt {
        let asked = &mut self.quorum_clients.as_mut().expect("the run has voters").calls[call_id];
        asked.attempts += 1;
        CallAttempt { call_id, attempt: asked.attempts }
    }

    /// Sends a request to a machine; sometimes to two, if that is safe.
    fn send_attempt(&mut self, call_id: usize) {
        let attempt = self.attempt(call_id);
        let clients = self.quorum_clients.as_mut().expect("the run has voters");
        let asked = &mut clients.calls[call_id];
        let (caller, session, call, is_local) =
            (asked.caller, asked.session, asked.call, asked.is_local);
        let wait = asked.timeout + SLACK;
        let post = clients.sessions[session].post;
        let is_clear = asked.is_clear;
        match call {
            Call::Raise { user, to } => self.model.request_from_voters((post, user), Some(to)),
            Call::Set { user, .. } => self.model.request_from_voters((post, user), None),
            _ => {}
        }
        let duplicates = if self.is_recovering { 0.0 } else { self.options.duplicates };
        let is_raise = matches!(call, Call::Raise { .. }) && !is_clear;
        let copies = if is_raise && clients.rng(caller).chance(duplicates) { 2 } else { 1 };
        // With one copy, the answer to a local write promises a stronger read nothing.
        let is_awaited = !is_local || self.options.copies.is_some();
        if !is_awaited || copies > 1 {
            // The outcome of one copy doesn't tell that of the other.
            let _ = clients.handle_outcome(call_id, Outcome::Unknown, self.now);
            clients.calls[call_id].is_open = is_awaited;
        }
        for _ in 0..copies {
            let machine = self.some_machine(caller);
            let wait = self.network.one_way();
            self.after(wait, Event::QuorumCall(Step::Deliver { attempt, machine }));
        }
        if !is_awaited {
            return self.pause_caller(caller, session);
        }
        let outcome = Outcome::Unknown;
        self.after(wait, Event::QuorumCall(Step::Learn { attempt, outcome }));
    }

    /// A machine that is up, in most cases.
    fn some_machine(&mut self, caller: usize) -> usize {
        let open: Vec<usize> =
            (0..self.machines.len()).filter(|&number| self.machines[number].is_open()).collect();
        let rng = self.quorum_clients.as_mut().expect("the run has voters").rng(caller);
        if open.is_empty() || rng.chance(BLIND) {
            rng.below(self.machines.len())
        } else {
            *rng.choose(&open)
        }
    }

    fn pause_caller(&mut self, caller: usize, session: usize) {
        let rest = self.quorum_clients.as_mut().expect("the run has voters").rest(caller, session);
        self.after(rest, Event::QuorumCall(Step::Call { caller, session }));
    }

    fn deliver(&mut self, attempt: CallAttempt, machine: usize) {
        if !self.machines[machine].is_open() || self.is_second_clear(attempt) {
            let wait = self.network.one_way();
            let outcome = Outcome::Failed;
            return self.after(wait, Event::QuorumCall(Step::Learn { attempt, outcome }));
        }
        let clients = self.quorum_clients.as_mut().expect("the run has voters");
        let clear_time =
            clients.calls[attempt.call_id].is_clear.then(|| clients.clear_time(attempt.call_id));
        let asked = &clients.calls[attempt.call_id];
        let (call, timeout) = (asked.call, asked.timeout);
        let node = self.machines[machine].node.as_mut().expect("the node accepts requests");
        let request = node.next_request();
        node.quorum_calls.insert(request.0, attempt);
        let (level, post) =
            (clients.sessions[asked.session].level, clients.sessions[asked.session].post);
        let now = wall_clock(self.options.seed, machine, self.now);
        let majority = Consistency::Majority(level, timeout);
        let consistency = if asked.is_local { Consistency::Local } else { majority };
        let input = match asked.write {
            _ if let Some(time) = clear_time => {
                let mut writes = Writes::default();
                writes.push_floor(self.model.floor(post), FloorChange::Clear, time);
                Input::Write { request, writes: writes.with_consistency(consistency) }
            }
            Some((action, seen)) => {
                let like = self.model.like((post, asked.user()));
                let writes = Writes::one(like, action, seen).made_at(now);
                Input::Write { request, writes: writes.with_consistency(consistency) }
            }
            None => {
                let operation = clients.operation(attempt.call_id, &self.model);
                Input::Coordinate { request, operation, timeout }
            }
        };
        let (caller, is_local) = (asked.caller, asked.is_local);
        self.record(machine, "ask", attempt.call_id as u64, || {
            let level = match level {
                _ if is_local => "local",
                _ if clear_time.is_some() => "clears all",
                Level::Linearizable => "linearizable",
                Level::Quorum => "quorum",
            };
            format!("caller {caller}, post {post}: {call}, {level}, within {timeout:?}")
        });
        self.enqueue(machine, input);
    }

    /// A node answers a read.
    pub(super) fn quorum_read_answered(
        &mut self,
        machine: usize,
        request: RequestId,
        result: Result<Agreed, RequestError>,
    ) {
        let node = self.machines[machine].node.as_mut().expect("the node has just answered");
        let attempt = node.quorum_calls.remove(&request.0).expect("a read is answered once");
        match result.map(|agreed| self.reply(machine, attempt, agreed)) {
            Ok(Ok(outcome)) => self.tell(machine, attempt, outcome),
            Ok(Err(violation)) => {
                self.check("an answer matches its request", machine, Err(violation))
            }
            Err(error) => self.call_failed(machine, attempt, &error),
        }
    }

    /// A node answers a write.
    pub(super) fn quorum_write_answered(
        &mut self,
        machine: usize,
        attempt: CallAttempt,
        result: Result<Written, RequestError>,
    ) {
        let length = match result {
            Ok(written) => written.value.length(),
            Err(error) => return self.call_failed(machine, attempt, &error),
        };
        let asked = self.call_of(attempt);
        let reply = match asked.call {
            Call::Raise { to, .. } if asked.is_local && length.value() >= to => {
                self.local_write_answered(machine, attempt, length.value());
                if self.options.copies.is_none() {
                    return;
                }
                Reply::Done
            }
            Call::Raise { to, .. } if length.value() == to => Reply::Done,
            // A clear has made the target void, and the answer has the present version.
            Call::Raise { to, .. }
                if !asked.is_clear && length > CausalLength::FROZEN && length.value() > to =>
            {
                Reply::Done
            }
            Call::Set { liked, .. } if length.liked() == liked => Reply::Version(length.value()),
            call => {
                let detail = format!("n{machine}: {call}: version {length}");
                return self.fail("an answer matches its request", detail);
            }
        };
        self.tell(machine, attempt, Outcome::Reply(reply, None));
    }

    fn call_failed(&mut self, machine: usize, attempt: CallAttempt, error: &RequestError) {
        let outcome = match error {
            RequestError::NoMajority(why) if !why.may_take_effect => Outcome::Failed,
            RequestError::NoMajority(_)
            | RequestError::ReadOnly(_)
            | RequestError::DiskLate
            | RequestError::CopiesUnconfirmed => Outcome::Unknown,
            RequestError::Overloaded
            | RequestError::TooFewCopies(_)
            | RequestError::Refused(Refusal::MemoryFull | Refusal::Behind) => Outcome::Failed,
            _ => return self.fail("no valid request is rejected", format!("n{machine}: {error}")),
        };
        self.tell(machine, attempt, outcome);
    }

    fn tell(&mut self, machine: usize, attempt: CallAttempt, outcome: Outcome) {
        self.record(machine, "tell", attempt.call_id as u64, || format!("{outcome:?}"));
        let clients = self.quorum_clients.as_mut().expect("the run has voters");
        if !self.is_recovering && clients.answer_is_lost(attempt.call_id) {
            return;
        }
        let wait = self.network.one_way();
        self.after(wait, Event::QuorumCall(Step::Learn { attempt, outcome }));
    }

    fn call_of(&self, attempt: CallAttempt) -> &QuorumCall {
        &self.quorum_clients.as_ref().expect("the run has voters").calls[attempt.call_id]
    }

    /// Whether this is a clear of a post that some node is still clearing. The history needs the floor of each clear, also
    /// of one without a reply, and the floor is unknown if a later clear overtakes it.
    fn is_second_clear(&self, attempt: CallAttempt) -> bool {
        let call = self.call_of(attempt);
        let nodes = self.machines.iter().filter_map(|machine| machine.node.as_ref());
        let mut open = nodes.flat_map(|it| it.quorum_calls.values()).map(|it| self.call_of(*it));
        call.is_clear && open.any(|other| other.is_clear && other.session == call.session)
    }

    /// Converts an agreement into the reply for the history.
    fn reply(
        &self,
        machine: usize,
        attempt: CallAttempt,
        agreed: Agreed,
    ) -> Result<Outcome, String> {
        let clients = self.quorum_clients.as_ref().expect("the run has voters");
        let asked = &clients.calls[attempt.call_id];
        let level = clients.sessions[asked.session].level;
        let length = agreed.length.value();
        let likes = (level == Level::Linearizable).then_some(agreed.likes);
        Ok(match asked.call {
            Call::Raise { .. } | Call::Set { .. } => {
                return Err(format!("{} is no read", asked.call));
            }
            Call::Version { .. } => Outcome::Reply(Reply::Version(length), likes),
            Call::Count => Outcome::Reply(Reply::Count(agreed.likes), None),
            Call::List => {
                let node =
                    self.machines[machine].node.as_ref().expect("the node has just answered");
                let listing = agreed.listing.ok_or("a list without users")?;
                let names = node.state.page(&listing, None, clients.users() + 1);
                let users = numbers(names.iter(), &self.model);
                let users = users.ok_or_else(|| format!("unknown user in {names:?}"))?;
                Outcome::Reply(Reply::List(users), likes)
            }
        })
    }

    fn local_write_answered(&mut self, machine: usize, attempt: CallAttempt, length: u64) {
        let clients = self.quorum_clients.as_ref().expect("the run has voters");
        let asked = &clients.calls[attempt.call_id];
        let post = clients.sessions[asked.session].post;
        if post >= self.model.cleared_from {
            return;
        }
        let node = self.machines[machine].node.as_ref().expect("the node has just answered");
        let is_durable = node.storage.as_ref().is_some_and(|storage| storage.is_durable());
        let outcome = self.model.acknowledge(machine, (post, asked.user()), length, is_durable);
        self.check("an acknowledged write is durable", machine, outcome);
    }

    fn handle_outcome(&mut self, attempt: CallAttempt, outcome: Outcome) {
        let Some(clients) = &mut self.quorum_clients else { return };
        let asked = &clients.calls[attempt.call_id];
        let is_reply = matches!(outcome, Outcome::Reply(..));
        // An earlier attempt matters only if it has a reply.
        if !asked.is_open || !is_reply && asked.attempts != attempt.attempt {
            return;
        }
        let (caller, session) = (asked.caller, asked.session);
        let is_done = clients.handle_outcome(attempt.call_id, outcome, self.now);
        self.stats.quorum_replies += u64::from(is_reply);
        match clients.is_caller(caller) {
            false => {}
            true if is_done => self.pause_caller(caller, session),
            true => self.send_attempt(attempt.call_id),
        }
    }

    fn check_history(&mut self, session: usize) -> Checked {
        let Some(clients) = &self.quorum_clients else { return Checked::default() };
        let level = clients.sessions[session].level;
        match clients.check(session) {
            Ok(checked) => checked,
            Err(violation) => {
                let check = match level {
                    Level::Linearizable => "a post is linearizable",
                    Level::Quorum => "a like is linearizable",
                };
                let post = clients.sessions[session].post;
                self.fail(check, format!("post {post}: {violation}"));
                Checked::default()
            }
        }
    }

    /// Limits the requests in the recovery phase.
    pub(super) fn limit_quorum_calls(&mut self) {
        if let Some(clients) = &mut self.quorum_clients {
            clients.limit_calls(LAST_REQUESTS);
        }
    }

    /// Reads every post from every node.
    pub(super) fn read_all_posts(&mut self) {
        let Some(clients) =
            self.quorum_clients.as_ref().filter(|_| self.voter_tracker.must_recover())
        else {
            return;
        };
        let mut readers = Vec::new();
        for (number, session) in clients.sessions.iter().enumerate() {
            let users = 0..clients.users();
            let calls: Vec<Call> = match session.level {
                Level::Quorum => users.map(|user| Call::Version { user }).collect(),
                Level::Linearizable => {
                    vec![Call::List, Call::Version { user: number % users.len() }]
                }
            };
            readers.extend(calls.into_iter().map(|call| (number, call)));
        }
        let mut at = self.now;
        for (session, call) in readers {
            for reader in self.running().collect::<Vec<_>>() {
                self.at(at, Event::QuorumCall(Step::Read { reader, session, call }));
            }
            at += LAST_READERS;
        }
    }

    /// Checks all histories, and that each last read has a reply.
    pub(super) fn check_histories(&mut self) {
        let Some(clients) = &self.quorum_clients else { return };
        let (count, first) = (clients.sessions.len(), clients.calls.iter());
        let mut last = first.filter(|call| !clients.is_caller(call.caller));
        if let Some(unread) = last.find(|call| call.is_unread()) {
            let (post, call) = (clients.sessions[unread.session].post, unread.call);
            let detail = format!("post {post}: {call}: no reply");
            self.fail("voters answer in the recovery phase", detail);
        }
        for session in 0..count {
            let Checked { histories, undecided } = self.check_history(session);
            self.stats.histories += histories;
            self.stats.undecided += undecided;
        }
    }
}
