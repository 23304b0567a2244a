//! Requests that a majority of the voters must stand behind. [`crate::quorum`] talks to the voters.
//!
//! A like takes one operation of the quorum. A change of a floor takes three steps:
//!
//! 1. Read the post from a majority, so that this node knows every like that the floor must cover.
//! 2. Raise the floor on this node, and wait for the disk.
//! 3. Have a majority merge the floor.
//!
//! The unlike of a group such as `vote:` first reads the user's choice from a majority, and then is an unlike of that choice.
//!
//! A majority may be in one zone. So with `min_copies` above 1, this node also writes what the voters have agreed on for
//! a like, and waits for the copies of that write. For a floor, step 2 waits for the copies.

use std::time::Duration;

use likewise_state::entry::Entry;
use likewise_state::id::{Kind, Like, PostId};
use likewise_state::length::{Action, CausalLength};
use likewise_state::mistake;

use crate::replica::Replica;
use crate::request::answer::{Answer, Durable};
use crate::request::error::RequestError;
use crate::request::id::{Origin, RequestId};
use crate::request::majority::{Agreed, Level, Operation};
use crate::request::write::{Change, Write, Writes, Written, unlike_of_choice};

/// A write that waits for a majority of the voters.
pub(super) struct MajorityWrite {
    writes: Writes,
    timeout: Duration,
    rounds: u32,
    /// The outcome, once the step before the last one has ended.
    written: Option<Written>,
    level: Level,
    /// For the unlike of a group, the version of the group that the voters have reported.
    group_length: Option<CausalLength>,
}

impl Replica {
    /// Asks the voters for a client.
    pub(super) fn coordinate(
        &mut self,
        request: RequestId,
        operation: Operation,
        timeout: Duration,
    ) {
        let refusal = match self.role.quorum() {
            None => Some(RequestError::NoVoters),
            Some(_) => self.replication.peers.votes.has_shards.then_some(RequestError::HasShards),
        };
        if let Some(refusal) = refusal {
            return self.replication.answer(Origin::Client(request), Answer::Quorum(Err(refusal)));
        }
        self.with_quorum(|quorum, replication| {
            quorum.begin(request, operation, timeout, replication)
        });
    }

    /// Begins the only write of a request.
    pub(super) fn write_by_majority(
        &mut self,
        request: RequestId,
        writes: Writes,
        level: Level,
        timeout: Duration,
    ) {
        if let Some(shortage) = self.copy_status().shortage() {
            let answer = Answer::Write(Err(RequestError::TooFewCopies(shortage)));
            return self.replication.answer(Origin::Client(request), answer);
        }
        let operation = match writes.only() {
            Write::Like(Like { post, kind, user }, _) if kind.is_group() => {
                Operation::group(post, kind, Some(user))
            }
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
        let write =
            MajorityWrite { writes, timeout, rounds: 0, written: None, level, group_length: None };
        self.by_majority.insert(request, write);
        self.coordinate(request, operation, timeout);
    }

    /// A step of such a write has ended.
    pub(super) fn majority_step_answered(&mut self, request: RequestId, answer: Answer) {
        let written = self.by_majority[&request].written.clone();
        match answer {
            Answer::Quorum(Ok(agreed)) => self.agreed(request, &agreed),
            Answer::Write(copied) if let Some(written) = written => {
                // The voters have the like, so no error may say that nothing was done.
                let has_copies = copied.is_ok_and(|durable| durable.outcomes[0].is_ok());
                let result =
                    if has_copies { Ok(written) } else { Err(RequestError::CopiesUnconfirmed) };
                self.end_by_majority(request, result);
            }
            Answer::Write(Ok(here)) => self.floor_written(request, &here),
            Answer::Quorum(Err(error)) | Answer::Write(Err(error)) => {
                self.end_by_majority(request, Err(error))
            }
            Answer::Query(_) => unreachable!("a write by majority asks no query"),
        }
    }

    /// A majority has answered: it has the like, it has told what it knows before a floor, or it has the floor.
    fn agreed(&mut self, request: RequestId, agreed: &Agreed) {
        let write = self.by_majority.get_mut(&request).expect("the write is open");
        write.rounds += agreed.rounds;
        match (write.writes.only().entry(), write.written.clone()) {
            (_, Some(written)) => self.end_by_majority(request, Ok(written)),
            (Entry::Floor(_), None) => {
                self.replication.write_or_wait(Origin::Client(request), write.writes.clone())
            }
            (Entry::Like(like), None) if like.kind.is_group() => self.choices_read(request, agreed),
            (Entry::Like(like), None) => {
                // The voters agree on the length. The time is that of this node.
                let held = self.replication.state.value(like);
                let value =
                    if held.length() == agreed.length { held } else { agreed.length.into() };
                let written = Written { value, ..Written::default() };
                let needs_copies = self.replication.peers.copy_settings.min_copies > 1
                    && agreed.length != CausalLength::UNTOUCHED
                    && !mistake!("a write by majority needs no copies");
                if !needs_copies {
                    return self.end_by_majority(request, Ok(written));
                }
                let mut copy = Writes::default();
                copy.push_entry(like, value);
                write.written = Some(written);
                self.replication.write_or_wait(Origin::Client(request), copy);
            }
        }
    }

    /// A majority has told the choices of a group, of which the client wants to remove that of its user.
    fn choices_read(&mut self, request: RequestId, agreed: &Agreed) {
        let write = self.by_majority.get_mut(&request).expect("the write is open");
        let choices = agreed.kinds.as_ref().expect("the read of a group returns its choices");
        let asked = write.writes.clone();
        let Write::Like(group, Change::Action { seen, .. }) = asked.only() else {
            unreachable!("not the unlike of a group")
        };
        write.group_length = Some(choices.length);
        // Voters know every choice that they have confirmed, so a greater `seen` is from a write that never took effect.
        if let Some((choice, seen)) = unlike_of_choice(group, choices, seen) {
            write.writes = Writes::one(choice, Action::Unlike, Some(seen));
            let unlike = Operation::write(write.level, choice, Action::Unlike, Some(seen));
            let (unlike, timeout) =
                (Operation { now: asked.now, trace: asked.trace, ..unlike }, write.timeout);
            return self.coordinate(request, unlike, timeout);
        }
        if self.replication.peers.copy_settings.min_copies == 1 {
            return self.end_by_majority(request, Ok(Written::default()));
        }
        // This write changes nothing, but it waits until an earlier removal has as many copies as the answer promises.
        write.written = Some(Written::default());
        let copy = Writes::one(group, Action::Unlike, Some(CausalLength::UNTOUCHED));
        self.replication.write_or_wait(Origin::Client(request), copy);
    }

    /// The floor is durable on this node. The voters must get it next.
    fn floor_written(&mut self, request: RequestId, here: &Durable) {
        let write = self.by_majority.get_mut(&request).expect("the write is open");
        match here.outcomes[0].clone() {
            Ok(written) => write.written = Some(written),
            Err(refusal) => return self.end_by_majority(request, Err(refusal.into())),
        }
        let Write::Floor(floor, ..) = write.writes.only() else { unreachable!("not a floor") };
        let entries = self.replication.state.floor_entries(floor);
        let timeout = write.timeout;
        self.coordinate(request, Operation::confirm(entries), timeout);
    }

    fn end_by_majority(&mut self, request: RequestId, result: Result<Written, RequestError>) {
        let MajorityWrite { rounds, group_length, .. } =
            self.by_majority.remove(&request).expect("the write is open");
        let result = result.map(|written| {
            let value = group_length.map_or(written.value, Into::into);
            Durable { outcomes: vec![Ok(Written { value, ..written })], rounds }
        });
        self.replication.answer(Origin::Client(request), Answer::Write(result));
    }
}
