//! The way of a client's writes. Most take one step; [`Replica::next_answer`] leads the others from step to step.
//!
//! | request | steps |
//! |---|---|
//! | posts of this node | merge, and wait for the disk |
//! | posts of several shards | the same in each shard at once; then [raise users' floors](crate::request::division) that differ |
//! | a like by majority | ask the voters |
//! | a floor by majority | read the post from the voters; merge, and wait for the disk; have the voters confirm |

use std::time::Duration;

use likewise_state::entry::Entry;
use likewise_state::id::{Kind, PostId};
use likewise_state::slot::Slots;

use crate::limits::FORWARDED_WRITES_BYTES;
use crate::output::Output;
use crate::replica::Replica;
use crate::replication::shared_batch::Merged;
use crate::request::answer::{Answer, Durable};
use crate::request::division::{Division, Joined, Part};
use crate::request::error::RequestError;
use crate::request::id::RequestId;
use crate::request::majority::{Agreed, Consistency, Level, Operation};
use crate::request::write::{Change, Write, Writes, Written};
use crate::shards::forwarding::Question;
use crate::shards::forwarding::serving::Serving;

/// This bit marks the numbers of parts of requests. Those of clients never set it.
const PART: u64 = 1 << 62;

/// A write that waits for a majority of the voters.
pub(super) struct MajorityWrite {
    writes: Writes,
    timeout: Duration,
    rounds: u32,
    /// The outcome of a change of a floor, once the change is durable on this node.
    written: Option<Written>,
}

impl Replica {
    /// Begins the writes of a client.
    pub(super) fn write(&mut self, request: RequestId, writes: Writes) {
        if let Consistency::Majority(level, timeout) = writes.consistency {
            return self.write_by_majority(request, writes, level, timeout);
        }
        if self.directory.ticket().is_for_all() {
            return self.replication.write_or_wait(request, writes);
        }
        let slots = writes.slots(&self.replication.state, &Slots::ALL);
        if self.directory.here().includes(&slots) {
            return self.replication.write_or_wait(request, writes);
        }
        let (division, all) = Division::new(writes, slots);
        self.divided.insert(request, division);
        self.divide(request, &all);
    }

    /// The same for writes that the thread of the client has merged, as far as this node answers for them.
    pub(super) fn merged(&mut self, request: RequestId, mut merged: Merged) {
        let Some(divided) = merged.division.take().filter(|_| cfg!(feature = "shards")) else {
            return self.replication.merged(request, merged);
        };
        self.divided.insert(request, divided.division);
        self.divide(request, &divided.rest);
        if let Some(part) = divided.merged {
            let own = self.begin_part(request, part);
            self.replication.merged(own, merged);
        }
    }

    /// The next answer to a client. The answer to a step begins the next step instead.
    #[inline]
    pub(super) fn next_answer(&mut self) -> Option<Output> {
        loop {
            let (request, answer) = match self.replication.answers.pop_front() {
                Some(answered) => answered,
                None => self.forwarding.as_mut()?.asking.poll_answer()?,
            };
            let is_by_majority = self.by_majority.contains_key(&request);
            match answer {
                Answer::Write(result) if Serving::is_forwarded(request) => {
                    self.forwarded(request, result.into())
                }
                answer if request.0 & PART != 0 && cfg!(feature = "shards") => {
                    self.part_answered(request, answer)
                }
                Answer::Write(Ok(here)) if is_by_majority => self.floor_written(request, &here),
                Answer::Quorum(Ok(agreed)) if is_by_majority => self.agreed(request, &agreed),
                Answer::Write(Err(error)) | Answer::Quorum(Err(error)) if is_by_majority => {
                    self.end_by_majority(request, Err(error));
                }
                answer => return Some(Output::Answer { request, answer }),
            }
        }
    }

    /// Sends each write to the node that answers for its post now.
    fn divide(&mut self, request: RequestId, writes: &Part) {
        let Some(forwarding) = self.forwarding.as_ref().filter(|_| cfg!(feature = "shards")) else {
            unreachable!("a node without forwarding answers for all slots")
        };
        let here = self.directory.here() & writes.slots;
        let others = forwarding.asking.groups(writes.slots - here, self.replication.now());
        let groups = Vec::from_iter([here].into_iter().chain(others));
        for (group, part) in writes.split(&groups, FORWARDED_WRITES_BYTES, &self.replication.state)
        {
            if group == 0 {
                let writes = part.writes.clone();
                let own = self.begin_part(request, part);
                self.replication.write_or_wait(own, writes);
            } else {
                let question = Question::write(&part.writes, part.slots);
                let own = self.begin_part(request, part);
                self.ask(own, question);
            }
        }
    }

    /// Returns the number under which a part gets its answer.
    fn begin_part(&mut self, request: RequestId, part: Part) -> RequestId {
        self.divided.get_mut(&request).expect("the request is divided").open += 1;
        self.parts_begun += 1;
        let own = RequestId(PART | self.parts_begun);
        self.parts.insert(own, (request, part));
        own
    }

    fn part_answered(&mut self, own: RequestId, answer: Answer) {
        let (request, part) = self.parts.remove(&own).expect("each part is answered once");
        let division = self.divided.get_mut(&request).expect("the request is divided");
        let Answer::Write(result) = answer else {
            // Nothing was done, and its slots are at several nodes by now, or here.
            division.open -= 1;
            return self.divide(request, &part);
        };
        match division.answered(part, result) {
            None => {}
            Some(Joined::Answer(answer)) => {
                self.divided.remove(&request);
                self.replication.answer(request, answer);
            }
            Some(Joined::SecondRound(floors, outcomes)) => {
                let (mut division, all) = Division::new(floors, Slots::ALL);
                division.first_round = Some(outcomes);
                self.divided.insert(request, division);
                self.divide(request, &all);
            }
        }
    }

    fn write_by_majority(
        &mut self,
        request: RequestId,
        writes: Writes,
        level: Level,
        timeout: Duration,
    ) {
        let operation = match writes.only() {
            Write::Like(like, Change::Action { action, seen, .. }) => {
                Operation::write(level, like, action, seen)
            }
            // A floor is above everything that this node knows of the post. So the node must know what a majority has.
            Write::Floor(floor, ..) => {
                Operation::list(floor.post().unwrap_or(PostId::ALL), Kind::LIKE)
            }
            Write::Like(_, Change::Anew { .. } | Change::Conditional { .. }) | Write::Entry(..) => {
                panic!("voters take only likes, unlikes and changes of floors")
            }
        };
        let operation = Operation { now: writes.now, trace: writes.trace, ..operation };
        let write = MajorityWrite { writes, timeout, rounds: 0, written: None };
        self.by_majority.insert(request, write);
        self.coordinate(request, operation, timeout);
    }

    fn agreed(&mut self, request: RequestId, agreed: &Agreed) {
        let write = self.by_majority.get_mut(&request).expect("the write is open");
        write.rounds += agreed.rounds;
        match (write.writes.only().entry(), write.written) {
            (_, Some(written)) => self.end_by_majority(request, Ok(written)),
            (Entry::Floor(_), None) => {
                self.replication.write_or_wait(request, write.writes.clone())
            }
            (Entry::Like(like), None) => {
                // The voters agree on the length. The time is that of this node.
                let held = self.replication.state.value(like);
                let value =
                    if held.length() == agreed.length { held } else { agreed.length.into() };
                self.end_by_majority(request, Ok(Written { value, ..Written::default() }));
            }
        }
    }

    fn floor_written(&mut self, request: RequestId, here: &Durable) {
        let write = self.by_majority.get_mut(&request).expect("the write is open");
        match here.outcomes[0] {
            Ok(written) => write.written = Some(written),
            Err(refusal) => return self.end_by_majority(request, Err(refusal.into())),
        }
        let Write::Floor(floor, ..) = write.writes.only() else { unreachable!("not a floor") };
        let entries = self.replication.state.floor_entries(floor);
        let timeout = write.timeout;
        self.coordinate(request, Operation::confirm(entries), timeout);
    }

    fn end_by_majority(&mut self, request: RequestId, result: Result<Written, RequestError>) {
        let rounds = self.by_majority.remove(&request).expect("the write is open").rounds;
        let result = result.map(|written| Durable { outcomes: vec![Ok(written)], rounds });
        self.replication.answer(request, Answer::Write(result));
    }
}
