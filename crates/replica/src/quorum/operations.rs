//! The requests of clients that wait for voters: how each begins, and how it is answered or given up.

use std::collections::BTreeSet;
use std::time::Duration;

use likewise_state::length::CausalLength;

use crate::limits::{OPERATIONS_CHECK_INTERVAL, OPERATIONS_MAX, WRITE_PAUSE};
use crate::quorum::Quorum;
use crate::quorum::read::ReadId;
use crate::quorum::status::{QuorumMetrics, reply_statuses};
use crate::quorum::write::Target;
use crate::replication::Replication;
use crate::request::answer::{Answer, Durable};
use crate::request::error::RequestError;
use crate::request::id::{Origin, RequestId};
use crate::request::majority::{Agreed, Consistency, Level, NoMajority, Operation};
use crate::request::write::{Writes, Written};

/// A client's request that waits for voters.
pub(super) struct PendingOperation {
    pub(super) level: Level,
    timeout: Duration,
    deadline: Duration,
    /// `None` before the first step.
    pub(super) step: Option<Step>,
    /// How many rounds it has taken so far.
    pub(super) rounds: u32,
    /// The only write of the request. A reader has one only while it writes a length back.
    pub(super) writes: Writes,
    pub(super) is_reader: bool,
    /// For the unlike of a group, the version of the group that the voters have reported.
    pub(super) group_length: Option<CausalLength>,
}

/// What a client's request waits for.
#[derive(Clone, Copy)]
pub(super) enum Step {
    Read(ReadId),
    /// The confirmation of a write set. Only a like or an unlike has a target.
    Write(Option<Target>),
}

impl Quorum {
    /// Begins a request, which has either a `read` or one write. `writes` has the level and the timeout in both cases.
    pub(crate) fn begin(
        &mut self,
        request: RequestId,
        read: Option<Operation>,
        writes: Writes,
        replication: &mut Replication,
    ) {
        let Consistency::Majority(level, timeout) = writes.consistency else {
            unreachable!("a local request")
        };
        let (deadline, is_reader) = (replication.now() + timeout, read.is_some());
        self.next_check = self.next_check.min(deadline);
        let pending = PendingOperation {
            level,
            timeout,
            deadline,
            step: None,
            rounds: 0,
            is_reader,
            writes,
            group_length: None,
        };
        self.operations.insert(request, Box::new(pending));
        let voters = &replication.peers.voters;
        let error = match (read, replication.health.copy_status.shortage()) {
            _ if voters.list().is_none() => RequestError::NoVoters,
            _ if voters.has_shards => RequestError::HasShards,
            _ if self.operations.len() > OPERATIONS_MAX => RequestError::Overloaded,
            (Some(read), _) => return self.read(request, read, replication),
            (None, None) => return self.prepare(request, replication),
            (None, Some(shortage)) => RequestError::TooFewCopies(shortage),
        };
        self.finish(request, Err(error), replication);
    }

    /// Answers a client whose request has failed, or whose write is done. Forgets the request.
    pub(super) fn finish(
        &mut self,
        request: RequestId,
        result: Result<Written, RequestError>,
        replication: &mut Replication,
    ) {
        let Some(pending) = self.operations.remove(&request) else { return };
        let PendingOperation { step, rounds, is_reader, group_length, .. } = *pending;
        let QuorumMetrics { reads, writes, .. } = &mut self.metrics;
        *if matches!(step, Some(Step::Write(_))) { writes } else { reads } +=
            u64::from(result.is_ok());
        let answer = if is_reader {
            Answer::Quorum(result.map(|written| Agreed::on_length(written.value.length(), rounds)))
        } else {
            Answer::Write(result.map(|written| {
                let value = group_length.map_or(written.value, Into::into);
                Durable { outcomes: vec![Ok(Written { value, ..written })], rounds }
            }))
        };
        replication.answer(Origin::Client(request), answer);
    }

    /// Gives up the requests that have timed out, and retries the reads that no reply has come for.
    #[inline]
    pub(crate) fn tick(&mut self, replication: &mut Replication) {
        let now = replication.now();
        if self.operations.is_empty() || now < self.next_check {
            return;
        }
        let late = self.operations.iter().filter(|(_, pending)| pending.deadline <= now);
        for request in Vec::from_iter(late.map(|(&request, _)| request)) {
            self.give_up(request, false, replication);
        }
        self.advance_reads(replication);
        let deadlines = self.operations.values().map(|pending| pending.deadline);
        let first_due = deadlines.chain(self.reads.values().map(|read| read.due())).min();
        self.next_check = first_due.unwrap_or(Duration::MAX).max(now + OPERATIONS_CHECK_INTERVAL);
    }

    /// Tells a client that the voters have not agreed in time.
    pub(super) fn give_up(
        &mut self,
        request: RequestId,
        is_contended: bool,
        replication: &mut Replication,
    ) {
        let Some(pending) = self.operations.get_mut(&request) else { return };
        let is_reading = matches!(pending.step, Some(Step::Read(_)));
        // A write that was sent may still reach a majority after the error, and the client must be told so.
        let (replied, may_take_effect): (BTreeSet<usize>, bool) = match pending.step {
            Some(Step::Read(id)) => (self.leave_read(id, request), false),
            _ if let Some(confirmed) = replication.abandon_write(request) => {
                (confirmed, !pending.is_reader)
            }
            // No voter has been asked yet, because this node pauses writes, or still removes the likes of an erased user.
            Some(Step::Write(Some(_))) => return pending.deadline += WRITE_PAUSE,
            _ => return pending.deadline += pending.timeout,
        };
        let majority = replication.peers.voters.electorates()[0].known.majority();
        if may_take_effect && replied.len() >= majority {
            // The zones or the disk of this node are late.
            return self.finish(request, Err(RequestError::CopiesUnconfirmed), replication);
        }
        // Enough voters have reported, so the time has run out because their states differ.
        let is_contended = is_contended || is_reading && replied.len() >= majority;
        self.metrics.contended += u64::from(is_contended);
        self.metrics.timed_out += u64::from(!is_contended);
        let voters = reply_statuses(&replied, &replication.peers);
        let why = NoMajority { majority, voters, may_take_effect, is_contended };
        self.finish(request, Err(RequestError::NoMajority(why)), replication);
    }
}
