//! Writes that are merged on *request threads*, the server's threads that handle requests, and how their changes get
//! into the next batch of the journal.
//!
//! ```text
//! request thread    locks the slot ── raises the like ── adds the change to `SharedBatch` ── unlocks the slot ── Merged
//! replica's thread                                       takes all changes ── hands the batch to the journal
//! ```
//!
//! Merging takes most of the time of a write, and this way all cores share that work. The replica only has to let the
//! request wait for the disk.
//!
//! A write that repeats an earlier change must not be acknowledged before that change is durable. Say that thread A
//! adds a like, and thread B gets the same like a moment later:
//!
//! 1. A adds its change to the shared batch while A still has the lock of the slot.
//! 2. B needs the same lock to see the like. So when B sees the like, the change has already been added.
//! 3. The replica takes all added changes whenever it hands a batch to the journal. So the change is in the batch that
//!    B's request waits for, or in an earlier one.
//!
//! A request thread must not write to a slot that this node has handed over to another shard. The
//! [lock on the floors of users](State::try_lock_user_floors) serves this second purpose too. The thread holds that
//! lock from the moment at which it checks the slot until it has merged the writes. For a handover, the replica takes
//! the slot out of the directory, and [waits until those threads release the lock](State::wait_for_writers). After
//! that, no request thread changes the slot.
//!
//! The replica may take the changes of a request before the request itself reaches the replica. So the request carries
//! the number of the batch that has its changes, and does not wait for a later batch.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::mistake;
use likewise_state::slot::Slots;
use likewise_state::state::State;
use likewise_state::state::entry_ref::EntryRef;
use likewise_state::value::Value;
use parking_lot::Mutex;

use crate::cluster::directory::Directory;
use crate::limits::{Bounds, WRITES_MAX};
use crate::output::BatchId;
use crate::replication::pending_copies::Unconfirmed;
use crate::request::division::{Divided, Division};
use crate::request::majority::Consistency;
use crate::request::memory::Memory;
use crate::request::trace::TraceContext;
use crate::request::write::{Outcome, Writes};

/// Merges writes on request threads, and collects their changes for the replica.
pub struct SharedBatch {
    state: Arc<State>,
    bounds: Bounds,
    directory: Arc<Directory>,
    /// A thread takes this lock after any other lock, and holds it only for a moment.
    changes: Mutex<Changes>,
    /// Whether `changes` has any entries. The flag is written only while `changes` is locked, so a thread that has
    /// heard of a change also sees the flag.
    has_changes: AtomicBool,
    /// The number of the batch that the next change goes into. It too is written only while `changes` is locked.
    next: AtomicU64,
}

/// Writes that are in the state and not yet durable.
///
/// Pass this value to the replica as [`Input::Merged`](crate::input::Input::Merged), even if the client is gone. That
/// input makes the replica give the changes to the journal.
#[derive(Debug)]
#[must_use = "the changes are not durable yet"]
pub struct Merged {
    pub(crate) outcomes: Vec<Outcome>,
    /// The trace context of the writes, if they have changed anything.
    pub(crate) trace: Option<TraceContext>,
    /// The batch that makes the writes durable, together with every earlier change that they have found in the state.
    pub(crate) batch: BatchId,
    /// What peers must confirm before the client is answered, if anything.
    pub(crate) unconfirmed: Option<Box<Unconfirmed>>,
    /// The rest of the request, if other shards hold some of its posts.
    pub(crate) division: Option<Box<Divided>>,
}

impl Merged {
    /// Whether the request is a [click](super::pace). A request thread merges no floor, so each write is a like.
    pub(crate) fn is_click(&self) -> bool {
        self.outcomes.len() == 1 && self.division.is_none()
    }
}

/// Changes that the replica has not taken yet.
#[derive(Default)]
struct Changes {
    delta: Delta,
    entries: Vec<EntryRef>,
    /// How many requests were admitted since the replica last took the changes or updated `pending`.
    requests: usize,
    pending: Pending,
}

/// How much waits for the disk, as the replica has last reported.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Pending {
    /// Whether the journal can't write, or the memory is full.
    pub(crate) is_blocked: bool,
    /// Bytes of entries in the next batch.
    pub(crate) bytes: usize,
    /// Requests and frames that wait for the next batch.
    pub(crate) requests: usize,
}

impl SharedBatch {
    pub(crate) fn new(state: Arc<State>, bounds: Bounds, directory: Arc<Directory>) -> Self {
        let (changes, has_changes) = (Mutex::default(), AtomicBool::new(false));
        Self { state, bounds, directory, changes, has_changes, next: AtomicU64::new(1) }
    }

    /// Merges the writes of a client into the state, on this thread. Pass the result to the replica as
    /// [`Input::Merged`](crate::input::Input::Merged), and the client is answered when they are durable.
    ///
    /// Returns `None` and does nothing if the replica must handle the request. Then pass in
    /// [`Input::Write`](crate::input::Input::Write). That is the case if:
    ///
    /// - the request changes a floor, or needs the voters;
    /// - other shards hold all its posts;
    /// - the replica has locked the floors of users at this moment;
    /// - the memory is full, the journal can't write, or too much waits for the journal.
    #[must_use]
    pub fn merge(&self, writes: &Writes) -> Option<Merged> {
        assert!(writes.len() <= WRITES_MAX, "a request of {} writes", writes.len());
        if writes.concerns_floors() || writes.consistency != Consistency::Local {
            return None;
        }
        // A handover also waits for this guard, so it must cover both the check of the directory and the merge.
        let _floors = self.state.try_lock_user_floors()?;
        match self.directory.epoch().is_for_all() {
            true => self.merge_here(writes),
            false => self.merge_part(writes),
        }
    }

    /// Merges the writes to the slots that this node answers for. The replica forwards the other writes to their
    /// shards. If all writes are for other shards, the replica handles the request.
    fn merge_part(&self, writes: &Writes) -> Option<Merged> {
        let (here, slots) = (self.directory.here(), writes.slots(&self.state, &Slots::ALL));
        if here.includes(&slots) {
            return self.merge_here(writes);
        }
        if !here.intersects(&slots) {
            return None;
        }
        let (division, all) = Division::new(writes.clone(), slots);
        let mut parts = all.split(&[here, Slots::ALL - here], usize::MAX, &self.state);
        parts.sort_by_key(|&(group, _)| group);
        let (rest, part) = (parts.pop()?.1, parts.pop()?.1);
        let merged = self.merge_here(&part.writes)?;
        Some(Merged {
            division: Some(Box::new(Divided { division, merged: part, rest })),
            ..merged
        })
    }

    fn merge_here(&self, writes: &Writes) -> Option<Merged> {
        if !self.changes.lock().admit(writes, &self.bounds) {
            return None;
        }
        // When a user changes a vote, the state reports two changes: first the old vote, which is *displaced*, and then
        // the new one. Both are added under one lock, so that they get into the same batch. Otherwise a crash could
        // keep only the removal.
        let mut displaced: Option<Delta> = None;
        let on_change = |entry: Entry<'_>, value, at: EntryRef| match at.is_displaced() {
            true => displaced.insert(Delta::default()).push(entry, value),
            false => self.push(displaced.take(), entry, value, at),
        };
        let (outcomes, trace) = writes.merge(&self.state, Memory::Available, on_change);
        // Each change that this request has made or has seen is in this batch, or in an earlier one.
        let batch = BatchId(self.next.load(Ordering::Relaxed));
        Some(Merged { outcomes, trace, batch, unconfirmed: None, division: None })
    }

    fn push(&self, displaced: Option<Delta>, entry: Entry<'_>, value: Value, at: EntryRef) {
        let mut changes = self.changes.lock();
        if let Some(mut displaced) = displaced {
            changes.delta.append(&mut displaced);
        }
        changes.delta.push(entry, value);
        changes.entries.push(at);
        self.has_changes.store(true, Ordering::Relaxed);
    }

    /// Whether there are changes to take.
    pub(crate) fn has_changes(&self) -> bool {
        self.has_changes.load(Ordering::Relaxed)
    }

    /// Takes all changes, if there are any. The changes of one like are in order. Later changes will be in the batch `next`.
    pub(crate) fn take(&self, next: BatchId) -> Option<(Delta, Vec<EntryRef>)> {
        let mut changes = self.changes.lock();
        mistake!("a merged write waits for the batch before that of its changes" => let next = BatchId(next.0 - 1));
        self.next.store(next.0, Ordering::Relaxed);
        changes.requests = 0;
        if changes.delta.is_empty() {
            return None;
        }
        self.has_changes.store(false, Ordering::Relaxed);
        Some((std::mem::take(&mut changes.delta), std::mem::take(&mut changes.entries)))
    }

    /// Tells the request threads how much waits for the disk.
    pub(crate) fn set_pending(&self, pending: Pending) {
        let mut changes = self.changes.lock();
        changes.pending = pending;
        changes.requests = 0;
    }
}

impl Changes {
    /// Admits and counts a request, unless the replica would refuse it. Threads that are admitted at the same time can
    /// exceed the limit of bytes by one request each.
    fn admit(&mut self, writes: &Writes, bounds: &Bounds) -> bool {
        let Pending { is_blocked, bytes, requests } = self.pending;
        let bytes = bytes + self.delta.as_bytes().len() + writes.bytes();
        let is_full =
            bytes > bounds.batch_bytes || requests + self.requests >= bounds.batch_requests;
        let is_admitted = !is_blocked && !is_full;
        self.requests += usize::from(is_admitted && !writes.is_empty());
        is_admitted
    }
}
