//! The writes of clients: this node admits them, merges them, and answers when they are durable.
//!
//! | step | method |
//! |---|---|
//! | 1. Refuse the request if the disk can't write, if too few zones are reachable, or if too much waits. | `admit` |
//! | 2. Merge the writes. Each change goes into the next batch, and into the [outbox](super::outbox) of each peer. | `write` |
//! | 3. Let the client wait for that batch. | `wait_for_disk` |
//! | 4. With `min_copies` above 1, also wait until enough zones have the [write set](super::pending_copies). | `answer_copied` |
//!
//! Most clients do the first two steps [on their own threads](super::shared_batch). The replica then fills the outboxes in
//! `fill_outboxes`, and goes on with step 3 in `merged`.
//!
//! The outboxes give every write its further copies, in the background. The client waits for a copy only in step 4.

use likewise_state::entry::Entry;
use likewise_state::floor::Floor;
use likewise_state::id::Like;
use likewise_state::mistake;
use likewise_state::value::Value;

use super::Replication;
use super::group_commit::Waiter;
use super::pending_copies::{PendingRequest, write_set_of};
use super::shared_batch::Merged;
use super::write_pause::Paused;
use crate::limits::{COPIES_TIMEOUT, SWEEP_STEP, WRITES_MAX};
use crate::request::answer::Answer;
use crate::request::error::RequestError;
use crate::request::id::Origin;
use crate::request::trace::TraceContext;
use crate::request::write::{Refusal, Write, Writes};

impl Replication {
    /// Writes what a client wants, once no write pause covers any of its posts. Only voters make such pauses. A request
    /// that must wait for the handover of a slot does not get here.
    pub(crate) fn write_or_wait(&mut self, origin: Origin, writes: Writes) {
        assert!(writes.len() <= WRITES_MAX, "a request of {} writes", writes.len());
        let slots = writes.iter().map(|write| self.state.slot_of(write.entry()));
        if !self.pauses.covers_any(slots, self.now()) {
            self.write(origin, &writes);
        } else if self.may_pause() {
            self.pauses.wait(Paused::Client(origin, writes));
        } else {
            self.answer(origin, Answer::Write(Err(RequestError::Overloaded)));
        }
    }

    /// Whether another write may wait for a pause to end.
    pub(crate) fn may_pause(&self) -> bool {
        let (count, bytes) = self.pauses.waiting();
        count < self.bounds().batch_requests && bytes < self.bounds().batch_bytes
    }

    /// Merges the writes of a client, and lets the client wait until they are durable.
    ///
    /// A write that changes nothing waits for the disk too. The write may repeat an earlier change that is not durable yet,
    /// and a crash would then lose a like that the client was told of.
    pub(crate) fn write(&mut self, origin: Origin, writes: &Writes) {
        mistake!("a barrier does not wait for the batch" => if writes.is_empty() && self.commit.is_writable() {
            return self.answer(origin, Answer::written(Vec::new()));
        });
        if let Err(error) = self.admit(writes) {
            return self.answer(origin, Answer::Write(Err(error)));
        }
        let state = self.state.clone();
        let memory = self.peers.readiness.memory();
        let mut last_changed = None;
        let (outcomes, trace) = writes.merge(&state, memory, |entry, value, entry_ref| {
            last_changed = Some(entry_ref);
            self.changed(entry, value, entry_ref);
        });
        // The floor of a user takes effect at once, but the state must search for the likes under it.
        state.begin_erased_user_search(SWEEP_STEP);
        let needs_copies =
            self.peers.copy_settings.min_copies > 1 && !mistake!("one disk is enough");
        let write_set = needs_copies.then(|| Box::new(write_set_of(writes, &outcomes, &state)));
        let merged =
            Merged { outcomes, trace, batch: self.commit.next(), write_set, division: None };
        if state.is_erasing()
            && let Some(Write::Floor(Floor::User(user), ..)) = writes.iter().last()
            && state.is_erasing_user(user)
        {
            // The client is told how many likes were removed, so the answer waits for the end of that search.
            return self.sweeping.wait(origin, merged, last_changed);
        }
        self.wait_for_disk(origin, merged);
    }

    /// Checks that this node can take these writes now.
    fn admit(&self, writes: &Writes) -> Result<(), RequestError> {
        if !self.commit.is_writable() {
            return Err(RequestError::ReadOnly(None));
        }
        let bounds = self.bounds();
        // A request without writes is a barrier: its answer says that all earlier changes are durable. Snapshots and the
        // change feed need barriers even while too few zones are reachable.
        if !writes.is_empty() {
            if let Some(shortage) = self.peers.copy_status.shortage() {
                return Err(RequestError::TooFewCopies(shortage));
            }
            if self.pending_copies.is_full(bounds) {
                return Err(RequestError::Overloaded);
            }
        }
        let is_full = self.commit.bytes() + writes.bytes() > bounds.batch_bytes;
        if is_full || self.commit.waiting() + self.sweeping.waiting() >= bounds.batch_requests {
            return Err(RequestError::Overloaded);
        }
        Ok(())
    }

    /// Does a step of the work that deletions have left.
    #[inline]
    pub(crate) fn sweep(&mut self) {
        for (origin, merged) in self.sweeping.advance(&self.state, self.peers.now) {
            self.accept_merged(origin, merged);
        }
    }

    /// A client has merged its writes on its own thread.
    pub(crate) fn accept_merged(&mut self, origin: Origin, merged: Merged) {
        if !self.commit.is_writable() && !self.commit.is_durable(merged.batch) {
            return self.answer(origin, Answer::Write(Err(RequestError::ReadOnly(None))));
        }
        self.wait_for_disk(origin, merged);
    }

    /// Lets a client wait for the batch that has its writes, and for their copies if the writes have a write set.
    fn wait_for_disk(&mut self, origin: Origin, merged: Merged) {
        let Merged { outcomes, trace, batch, write_set, .. } = merged;
        if outcomes.contains(&Err(Refusal::Behind)) {
            // The client has seen a deletion that this node has missed. Repair fetches it before the client retries.
            self.peers.look_for_deletions();
        }
        if let Some(context) = trace {
            // The trace context must follow its changes in the outboxes.
            self.fill_outboxes();
            self.peers.trace(context);
        }
        // An empty write set means that the answer rests on no entry, as with an unlike of a like that never existed.
        if let Some(write_set) = write_set
            && !write_set.is_empty()
        {
            if !self.commit.is_durable(batch) {
                // Without a waiter, a batch with no entries would never be closed, and so would never become durable.
                self.commit.add_client(batch, Waiter::Copies);
            }
            let end =
                self.pending_copies.push_write_set(*write_set, self.peers.bounds.frame_entries);
            let deadline = self.now() + COPIES_TIMEOUT;
            let request = PendingRequest { origin, outcomes, batch, end, deadline };
            return self.pending_copies.push(request);
        }
        if self.commit.is_durable(batch) {
            // The client has merged on its own thread, and the batch became durable before the replica heard of the request.
            return self.answer(origin, Answer::written(outcomes));
        }
        mistake!("writes are acknowledged before the sync" => return self.answer(origin, Answer::written(outcomes)));
        self.commit.add_client(batch, Waiter::Client(origin, outcomes));
    }

    /// Answers the clients whose writes have their copies, and the clients who have waited too long.
    ///
    /// The disk and each peer confirm in order. So while the oldest request must wait, all later requests must wait too.
    #[inline]
    pub(crate) fn answer_copied(&mut self) {
        while let Some(first) = self.pending_copies.first() {
            let is_durable = self.commit.is_durable(first.batch)
                || mistake!("the own disk counts before its sync");
            // The zone of this node is one of the copies, so the write must be on this disk first.
            let has_copies = is_durable && self.peers.has_enough_copies(first.end);
            let is_writable = self.commit.is_writable();
            if !has_copies && is_writable && self.now() < first.deadline {
                return;
            }
            let PendingRequest { origin, outcomes, .. } =
                self.pending_copies.pop().expect("the queue has a first request");
            mistake!("a write without copies is acknowledged at its deadline" => let has_copies = is_durable);
            // After an error the write stays merged, and still spreads. So each error says that the outcome is unknown.
            let answer = match (has_copies, is_writable) {
                (true, _) => Answer::written(outcomes),
                (false, true) if !is_durable => Answer::Write(Err(RequestError::DiskLate)),
                (false, true) => Answer::Write(Err(RequestError::CopiesUnconfirmed)),
                (false, false) => Answer::Write(Err(RequestError::ReadOnly(None))),
            };
            self.answer(origin, answer);
        }
    }

    /// Takes the changes that clients have merged on their own threads, and puts them into the outboxes.
    #[inline]
    pub(crate) fn fill_outboxes(&mut self) {
        if !self.commit.is_all_in_outboxes() {
            self.commit.take_for_outboxes().into_iter().for_each(|entry| self.peers.changed(entry));
        }
    }

    /// Writes what a coordinator has decided for a client of this node.
    pub(crate) fn write_target(
        &mut self,
        like: Like<'_>,
        target: Value,
        trace: Option<TraceContext>,
    ) {
        let state = self.state.clone();
        let on_change = |entry: Entry<'_>, value, entry_ref| self.changed(entry, value, entry_ref);
        if state.merge_entry(like.into(), target, on_change).changed() {
            trace.into_iter().for_each(|context| self.peers.trace(context));
        }
    }
}
