//! The coordinator of writes: a target goes to all voters, and is done when a majority has made it durable.
//!
//! A *target* is a like together with the causal length that the write raises it to. Merging a target twice changes
//! nothing, so the coordinator can resend it until enough voters have replied.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::exclusive;
use likewise_state::id::Like;
use likewise_state::length::{Action, CausalLength};
use likewise_state::mistake;
use likewise_state::value::{Time, Value};

use crate::cluster::identities::VoterIdentity;
use crate::cluster::member::LinkId;
use crate::limits::{OPERATIONS_CHECK_INTERVAL, OPERATIONS_MAX, VOTER_RETRY_INTERVAL};
use crate::message::voter::{RoundId, VoterReply, VoterRequest};
use crate::quorum::Quorum;
use crate::quorum::read::{ReadId, WaitingRead};
use crate::replication::Replication;
use crate::replication::write_pause::Paused;
use crate::request::answer::Answer;
use crate::request::error::RequestError;
use crate::request::id::{Origin, RequestId};
use crate::request::majority::{Agreed, NoMajority, Operation, OperationKind, WriteTarget};
use crate::request::trace::TraceContext;
use crate::request::write::{Refusal, is_past_deletion, target};

/// A client's request that waits for voters.
pub(super) struct PendingOperation {
    deadline: Duration,
    pub(super) step: Step,
    /// How many rounds it has taken so far.
    pub(super) rounds: u32,
    /// The length that a writer has last seen.
    seen: Option<CausalLength>,
    /// When the client asked: the time of a like that it writes.
    now: Option<Time>,
    /// Where it belongs in a trace.
    trace: Option<TraceContext>,
}

/// What a client's request waits for.
#[derive(Clone, Copy)]
pub(super) enum Step {
    /// A write pause to end.
    Pause,
    Write(RoundId),
    Read(ReadId),
}

/// A target on its way to the voters.
pub(super) struct QuorumWrite {
    request: RequestId,
    /// The length in the answer to the client.
    length: CausalLength,
    /// `None` for the floors of a clear, a deletion or a reopening.
    target: Option<WriteTarget>,
    entries: Delta,
    /// The voters that have made the entries durable, each with the identity under which it replied.
    pub(super) replies: BTreeMap<usize, VoterIdentity>,
    retry_at: Duration,
}

impl QuorumWrite {
    fn request(&self, id: RoundId) -> VoterRequest {
        VoterRequest::Merge { id, entries: self.entries.clone() }
    }
}

impl Quorum {
    /// Begins what a client wants done.
    pub(crate) fn begin(
        &mut self,
        request: RequestId,
        operation: Operation,
        timeout: Duration,
        replication: &mut Replication,
    ) {
        if self.operations.len() >= OPERATIONS_MAX {
            return replication
                .answer(Origin::Client(request), Answer::Quorum(Err(RequestError::Overloaded)));
        }
        let deadline = replication.now() + timeout;
        self.next_check = self.next_check.min(deadline);
        let Operation { level, post, kind, now, trace } = operation;
        mistake!("requests about one user read only one like" => let level = match kind {
            OperationKind::Read { user: None, .. } => level,
            _ => crate::request::majority::Level::Quorum,
        });
        let seen = if let OperationKind::Write { seen, .. } = kind { seen } else { None };
        let pending = PendingOperation { deadline, step: Step::Pause, rounds: 0, seen, now, trace };
        self.operations.insert(request, pending);
        let reader = match kind {
            // The client has told the length that it has seen, so the target is known without a read.
            OperationKind::Write { user, action, seen: Some(_) } => {
                match self.decide(request, post.like(&user), action, None, replication) {
                    Ok(length) => {
                        let target = WriteTarget { request, post, user, length, is_change: true };
                        return self.write_or_wait(target, replication);
                    }
                    // The voters may know of a reopening or a clear that this node has missed.
                    Err(Refusal::PostDeleted | Refusal::UserErased | Refusal::Behind) => {
                        WaitingRead {
                            request,
                            user: Some(user),
                            lists: false,
                            action: Some(action),
                        }
                    }
                    Err(refusal) => return self.finish(request, Err(refusal.into()), replication),
                }
            }
            // The target depends on the present length. This node's own length may be outdated, and a target computed from it
            // could change nothing at the voters. So the coordinator reads first.
            OperationKind::Write { user, action, seen: None } => {
                mistake!("a write without a target starts with a guess" => {
                    let guess = replication.state.length(post.like(&user)).target(action);
                    replication.write_target(post.like(&user), guess.unwrap_or_default().into(), None);
                });
                WaitingRead { request, user: Some(user), lists: false, action: Some(action) }
            }
            OperationKind::Read { user, lists } => {
                WaitingRead { request, user, lists, action: None }
            }
            OperationKind::Confirm(entries) => {
                let length = CausalLength::UNTOUCHED;
                return self.send_write(request, length, None, entries, replication);
            }
        };
        self.read(level, post, reader, replication);
    }

    /// The target of a like or unlike. `agreed` is the length at a majority, if the voters were asked.
    pub(super) fn decide(
        &self,
        request: RequestId,
        like: Like<'_>,
        action: Action,
        agreed: Option<CausalLength>,
        replication: &Replication,
    ) -> Result<CausalLength, Refusal> {
        let floors = replication.state.floors_of(like);
        let seen = self.operations.get(&request).and_then(|pending| pending.seen);
        let own = if seen.is_some() { replication.state.length(like) } else { floors.length() };
        let mut held = own.max(agreed.unwrap_or_default());
        // A plain vote gets a greater version than the user's other choice, as it does without voters.
        if seen.is_none()
            && action == Action::Like
            && !held.liked()
            && let Some((rival, entry)) = replication.state.rival_entry(like).likes().next()
        {
            held = held.max(exclusive::value(like.kind.or_group(), rival.kind, entry).length());
        }
        match floors.deleted() {
            Some(_) if seen.is_some_and(|seen| is_past_deletion(seen, held)) => {
                Err(Refusal::Behind)
            }
            Some(deleted) if action == Action::Like => Err(deleted.into()),
            _ => target(held, action, seen),
        }
    }

    /// Sends a target to the voters, once writes to its post are not paused.
    fn write_or_wait(&mut self, target: WriteTarget, replication: &mut Replication) {
        let slot = replication.state.slot(target.post.id());
        if replication.pauses.covers(slot, replication.now()) {
            replication.pauses.wait(Paused::Target(target));
        } else {
            self.write(target, replication);
        }
    }

    /// Sends a target to the voters. From here on the request keeps this target.
    ///
    /// This node also writes the target like any other write, so that replication takes it to all nodes. The floors of the
    /// like travel with the target. If a floor makes the target void, the voters confirm what this node holds instead.
    pub(crate) fn write(&mut self, target: WriteTarget, replication: &mut Replication) {
        let WriteTarget { request, length, is_change, .. } = target;
        // The request may have timed out during a write pause.
        let Some(&PendingOperation { seen, now, trace, .. }) = self.operations.get(&request) else {
            return;
        };
        let like = target.post.like(&target.user);
        let floors = replication.state.floors_of(like);
        if let Some(deleted) = floors.deleted()
            && is_change
            && length.liked()
        {
            return self.finish(request, Err(RequestError::Refused(deleted.into())), replication);
        }
        let held = replication.state.value(like);
        let memory = replication.runtime.memory;
        if !memory.has_reserve() || is_change && memory.admit(held, length.into()).is_err() {
            return self.finish(request, Err(Refusal::MemoryFull.into()), replication);
        }
        if !replication.takes_entries() {
            return self.finish(request, Err(RequestError::ReadOnly(None)), replication);
        }
        let is_void = floors.length() != CausalLength::UNTOUCHED && length <= floors.length();
        // Only a new like gets the present time. A like that the client or a reader has seen already has a time at other nodes.
        let now = if is_change && seen != Some(length) { now } else { None };
        let value = if is_void || held.length() == length { held } else { Value::new(length, now) };
        let mut entries = replication.state.floor_entries(like);
        // In a group of exclusive kinds, the user's choice implies the lengths of the other kinds. For such a length, the voters
        // must confirm the entry of that choice. Otherwise a reader could find neither the old choice nor the new one.
        let mut rival = replication.state.rival_entry(like);
        let is_implied =
            !rival.is_empty() && held.length() >= length && held.length() > floors.length();
        if is_implied && !mistake!("voters confirm a displaced choice without its winner") {
            entries.append(&mut rival);
        } else if value.length() > floors.length() {
            // The choice that implied the length may have been displaced by now, by this very kind.
            let is_choice = like.kind.group().is_some();
            entries.push(like, if is_choice { value.max(held) } else { value });
            replication.write_target(like, value, trace);
        }
        // A write without `seen` has read from a majority that had no such floor, so it comes before the clear.
        let answer = match seen {
            None if is_change => length,
            // A switch with an outdated `seen` has lost, and may never have been the choice.
            Some(_) if is_implied => held.length(),
            _ => value.length(),
        };
        self.send_write(request, answer, Some(target), entries, replication);
    }

    /// Sends entries to the voters. The request is done when a majority has made them durable.
    fn send_write(
        &mut self,
        request: RequestId,
        length: CausalLength,
        target: Option<WriteTarget>,
        entries: Delta,
        replication: &mut Replication,
    ) {
        let id = self.next_round_id();
        if let Some(pending) = self.operations.get_mut(&request) {
            pending.step = Step::Write(id);
            pending.rounds += 1;
        }
        let retry_at = replication.now() + VOTER_RETRY_INTERVAL;
        self.next_check = self.next_check.min(retry_at);
        let replies = BTreeMap::new();
        let write = QuorumWrite { request, length, target, entries, replies, retry_at };
        let merge = write.request(id);
        self.writes.insert(id, write);
        self.send_to_voters(&merge, &BTreeSet::new(), replication);
    }

    /// Sends a request to every voter that can be asked, this node included, except those that have replied. Returns
    /// the voters that it went to.
    pub(super) fn send_to_voters(
        &mut self,
        request: &VoterRequest,
        replied: &BTreeSet<usize>,
        replication: &mut Replication,
    ) -> BTreeSet<usize> {
        let mut voters = self.reachable(replication);
        voters.retain(|voter, _| !replied.contains(voter));
        for &link in voters.values() {
            self.outgoing.entry(link).or_default().requests.push(request.clone());
        }
        let mut voters: BTreeSet<usize> = voters.into_keys().collect();
        let me = self.local.as_ref().map(|local| local.number);
        if let Some(me) = me.filter(|me| self.is_active() && !replied.contains(me)) {
            voters.insert(me);
            self.execute(None, request.clone(), replication);
        }
        voters
    }

    /// Sends all open requests to a voter that has just become reachable, so that they need not wait for their retries.
    pub(super) fn send_open_requests(&mut self, voter: usize, link: LinkId) {
        let open = self.writes.iter().filter(|(_, write)| !write.replies.contains_key(&voter));
        let mut requests: Vec<VoterRequest> = open.map(|(&id, write)| write.request(id)).collect();
        requests.extend(self.join_rounds(voter));
        self.metrics.retries += requests.len() as u64;
        self.outgoing.entry(link).or_default().requests.extend(requests);
    }

    /// A voter has replied. `Err` says why the link has to be closed.
    pub(super) fn replies_received(
        &mut self,
        link: LinkId,
        replies: Vec<VoterReply>,
        replication: &mut Replication,
    ) -> Result<(), String> {
        let remote = self.remote.get(&link).filter(|remote| remote.is_active);
        let Some((voter, identity)) = remote.map(|remote| (remote.number, remote.identity)) else {
            return Ok(());
        };
        for reply in replies {
            if !self.is_expected(&reply) {
                return Err("a voter reply that does not fit the request".to_owned());
            }
            self.count_reply(voter, identity, reply, replication);
        }
        Ok(())
    }

    /// Counts the reply of a voter, which had this identity when it replied. The reply counts only if the identity is still
    /// the latest one. A voter with a later identity may have lost what it has confirmed under this one.
    pub(super) fn count_reply(
        &mut self,
        voter: usize,
        identity: VoterIdentity,
        reply: VoterReply,
        replication: &mut Replication,
    ) {
        if !self.is_current(voter, identity) {
            return;
        }
        match reply {
            VoterReply::Merged { id } => self.merged(id, voter, identity, replication),
            VoterReply::State { id, digest, likes, lengths, entries } => {
                if !entries.is_empty() && replication.takes_entries() {
                    replication.merge(&entries);
                }
                self.write_again_if_void(id, replication);
                self.reported(id, voter, (identity, (digest, likes, lengths)), replication);
            }
        }
    }

    /// A voter may have answered a write with its floors, which this node has just merged. If those floors make the target
    /// void, no voter that has them will confirm it. So the write starts again, with the floors.
    fn write_again_if_void(&mut self, id: RoundId, replication: &mut Replication) {
        let Some(write) = self.writes.get(&id) else { return };
        let state = &replication.state;
        let is_void =
            |(like, value): (Like<'_>, Value)| value.length() <= state.floors_of(like).length();
        // Without room, the write stays open: an error would tell the client that it had no effect.
        if replication.takes_entries()
            && write.entries.likes().any(is_void)
            && let Some(target) = self.writes.remove(&id).and_then(|write| write.target)
        {
            self.write(target, replication);
        }
    }

    /// A voter has made a write durable. The reply that completes a majority answers the client.
    fn merged(
        &mut self,
        id: RoundId,
        voter: usize,
        identity: VoterIdentity,
        replication: &mut Replication,
    ) {
        let majority = self.voters.majority();
        mistake!("a majority of reachable voters is enough" =>
            let majority = (self.reachable(replication).len() + usize::from(self.is_active())) / 2 + 1);
        let Some(write) = self.writes.get_mut(&id) else { return };
        write.replies.insert(voter, identity);
        let request = write.request;
        let length = write.length;
        if write.replies.len() >= majority {
            self.writes.remove(&id);
            self.metrics.writes += 1;
            self.finish(request, Ok(Agreed::on_length(length)), replication);
        }
    }

    /// Answers a client, and forgets its request.
    pub(super) fn finish(
        &mut self,
        request: RequestId,
        result: Result<Agreed, RequestError>,
        replication: &mut Replication,
    ) {
        let Some(pending) = self.operations.remove(&request) else { return };
        // An open write would be resent forever, and its majority could answer a later step of the same request.
        debug_assert!(
            !matches!(pending.step, Step::Write(id) if self.writes.contains_key(&id)),
            "an answered request has no open write"
        );
        let result = result.map(|agreed| Agreed { rounds: pending.rounds, ..agreed });
        replication.answer(Origin::Client(request), Answer::Quorum(result));
    }

    /// Gives up operations that have timed out, and retries those that no reply has come for.
    pub(super) fn check_operations(&mut self, replication: &mut Replication) {
        let now = replication.now();
        if self.operations.is_empty() || now < self.next_check {
            return;
        }
        let late = self.operations.iter().filter(|(_, pending)| pending.deadline <= now);
        let late: Vec<RequestId> = late.map(|(&request, _)| request).collect();
        late.into_iter().for_each(|request| self.give_up(request, false, replication));
        self.advance_reads(replication);
        let mut retries = Vec::new();
        for (&id, write) in &mut self.writes {
            if write.retry_at <= now {
                write.retry_at = now + VOTER_RETRY_INTERVAL;
                retries.push((write.request(id), write.replies.keys().copied().collect()));
            }
        }
        self.metrics.retries += retries.len() as u64;
        for (request, replied) in &retries {
            self.send_to_voters(request, replied, replication);
        }
        self.next_check = self.first_due().max(now + OPERATIONS_CHECK_INTERVAL);
    }

    /// When the first open operation has something due.
    fn first_due(&self) -> Duration {
        let deadlines = self.operations.values().map(|pending| pending.deadline);
        let writes = self.writes.values().map(|write| write.retry_at);
        let reads = self.reads.values().map(|read| read.due());
        deadlines.chain(writes).chain(reads).min().unwrap_or(Duration::MAX)
    }

    /// Tells a client that the voters have not agreed in time.
    pub(super) fn give_up(
        &mut self,
        request: RequestId,
        is_contended: bool,
        replication: &mut Replication,
    ) {
        let Some(step) = self.operations.get(&request).map(|pending| pending.step) else { return };
        // A write that was sent may still reach a majority after the error, and the client must be told so.
        let (replied, may_take_effect) = match step {
            Step::Pause => (BTreeSet::new(), false),
            Step::Write(id) => match self.writes.remove(&id) {
                Some(write) => {
                    let is_change = write.target.is_none_or(|target| target.is_change);
                    (write.replies.into_keys().collect(), is_change)
                }
                None => (BTreeSet::new(), false),
            },
            Step::Read(id) => (self.leave_read(id, request), false),
        };
        match is_contended {
            true => self.metrics.contended += 1,
            false => self.metrics.timed_out += 1,
        }
        let voters = self.reply_statuses(&replied, replication);
        let majority = self.voters.majority();
        let why = NoMajority { majority, voters, may_take_effect, is_contended };
        self.finish(request, Err(RequestError::NoMajority(why)), replication);
    }
}
