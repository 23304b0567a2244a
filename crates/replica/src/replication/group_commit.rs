//! Group commit: everything that is merged while the disk is busy becomes one journal record with one sync.
//!
//! ```text
//! batch 7:  handed out ──────────────── persisted: its waiters are answered
//! batch 8:            takes entries and waiters ── handed out ─────────── persisted
//! ```
//!
//! One batch at a time is on its way to the disk. The next one leaves as soon as the disk is free, so each sync serves as many
//! requests as it can. Only the chunks of slots that move, and some waiters [under load](super::load),
//! [wait for a later sync](GroupCommit::wait_for_later_sync).
//!
//! Request threads can also merge writes. Their changes are taken over before a batch is closed: see
//! [`crate::replication::shared_batch`].

use std::sync::Arc;
use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::mistake;
use likewise_state::state::entry_ref::EntryRef;
use likewise_state::value::Value;

use crate::cluster::member::LinkId;
use crate::limits::DISK_HANG_TIME;
use crate::message::voter::VoterReply;
use crate::output::BatchId;
use crate::replication::shared_batch::{Pending, SharedBatch};
use crate::request::id::Origin;
use crate::request::memory::Memory;
use crate::request::write::Outcome;

/// The entries that wait for the disk, and who waits with them.
#[derive(Default)]
pub(crate) struct GroupCommit {
    journal: JournalState,
    /// What has been merged since the last batch was handed out.
    delta: Delta,
    /// How many entries were ever added with [`Self::push`].
    pushed: usize,
    /// What request threads merge. `None` where there are voters, or where writes wait for copies.
    pub(crate) shared: Option<Arc<SharedBatch>>,
    /// The entries that were taken from `shared`, and that no outbox has yet.
    unsent: Vec<EntryRef>,
    /// What `shared` was last told about the next batch.
    published: Pending,
    /// Who waits for the next batch.
    waiters: Vec<Waiter>,
    /// When the next batch leaves at the latest, if none of its waiters needs a sync at once.
    delayed_until: Option<Duration>,
    /// The last batch that was handed out.
    last: BatchId,
    /// The batch that the journal has not confirmed yet.
    in_flight: Option<(BatchId, Vec<Waiter>)>,
    /// When the disk counts as hung, unless the journal has confirmed that batch or has stopped by then.
    hangs_at: Option<Duration>,
}

/// Who is told that a batch is durable, and what it is told.
pub(crate) enum Waiter {
    /// A client, with the outcomes of its writes.
    Client(Origin, Vec<Outcome>),
    /// A client who also waits for copies. Its outcomes are with its [request](crate::replication::pending_copies).
    Copies,
    /// This node, which is new and is ready only when the likes that it has copied are on its disk.
    Join,
    /// The peer on this link, with the number of its frame.
    Peer(LinkId, u64),
    /// The coordinator on this link, or this node as coordinator.
    Coordinator(Option<LinkId>, VoterReply),
}

/// What the journal can do at present.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum JournalState {
    /// The journal takes writes.
    #[default]
    Writable,
    /// The disk is full or hangs. The journal keeps its batch until it can write again. Until then
    /// the node refuses writes.
    Stalled,
    /// The journal has failed. The node refuses writes until it is restarted.
    Failed,
}

impl GroupCommit {
    pub(crate) fn new(shared: SharedBatch) -> Self {
        Self { shared: Some(Arc::new(shared)), ..Self::default() }
    }

    pub(crate) fn is_writable(&self) -> bool {
        self.journal == JournalState::Writable
    }

    /// Bytes of entries in the next batch.
    pub(crate) fn bytes(&self) -> usize {
        self.delta.as_bytes().len()
    }

    /// How many entries were ever added with [`Self::push`].
    pub(crate) const fn pushed(&self) -> usize {
        self.pushed
    }

    /// The number of waiters for the next batch.
    pub(crate) fn waiting(&self) -> usize {
        self.waiters.len()
    }

    /// How many voter replies wait for the disk. O(waiters).
    pub(crate) fn voter_replies(&self) -> usize {
        let waiters = self.in_flight.iter().flat_map(|(_, waiters)| waiters).chain(&self.waiters);
        waiters.filter(|waiter| matches!(waiter, Waiter::Coordinator(..))).count()
    }

    /// The batch that new entries go into.
    pub(crate) const fn next(&self) -> BatchId {
        BatchId(self.last.0 + 1)
    }

    /// Adds an entry to the next batch. The slot of a like must still be locked, so that its changes stay in order.
    pub(crate) fn push(&mut self, entry: Entry<'_>, value: Value) {
        // A request thread may have changed the same like earlier, so its changes go first.
        if self.has_shared_changes() {
            self.take_shared(self.next());
        }
        self.delta.push(entry, value);
        self.pushed += 1;
    }

    /// Whether request threads have merged changes that are not in a batch yet.
    #[inline]
    fn has_shared_changes(&self) -> bool {
        self.shared.as_ref().is_some_and(|shared| shared.has_changes())
    }

    /// Takes over the changes of clients. Their later changes will be in the batch `next`.
    fn take_shared(&mut self, next: BatchId) {
        let taken = self.shared.as_ref().and_then(|shared| shared.take(next));
        if let Some((mut delta, mut entries)) = taken {
            self.delta.append(&mut delta);
            self.unsent.append(&mut entries);
        }
    }

    /// Takes over the changes that request threads have merged, and returns the entries that no outbox has yet.
    pub(crate) fn take_for_outboxes(&mut self) -> Vec<EntryRef> {
        self.take_shared(self.next());
        std::mem::take(&mut self.unsent)
    }

    /// Whether the outboxes have all entries.
    #[inline]
    pub(crate) fn is_all_in_outboxes(&self) -> bool {
        self.unsent.is_empty() && !self.has_shared_changes()
    }

    /// Tells request threads how much waits.
    #[inline]
    pub(crate) fn publish_pending(&mut self, memory: Memory) {
        let is_blocked = !self.is_writable() || memory != Memory::Available;
        let pending = Pending { is_blocked, bytes: self.bytes(), requests: self.waiting() };
        if pending != self.published
            && let Some(shared) = &self.shared
        {
            shared.set_pending(pending);
            self.published = pending;
        }
    }

    /// Adds a waiter to the next batch.
    pub(crate) fn wait(&mut self, waiter: Waiter) {
        self.waiters_for(self.next()).push(waiter);
    }

    /// Adds a waiter that needs no sync of its own before this time.
    pub(crate) fn wait_for_later_sync(&mut self, waiter: Waiter, until: Duration) {
        self.delayed_until = match self.delayed_until {
            None if self.waiters.is_empty() => Some(until),
            Some(_) if mistake!("each waiter puts the sync off anew") => Some(until),
            earlier => earlier.map(|earlier| earlier.min(until)),
        };
        self.waiters.push(waiter);
    }

    /// Whether this batch waits for a later sync.
    #[inline]
    pub(crate) fn is_delayed(&self, batch: BatchId) -> bool {
        self.delayed_until.is_some() && batch == self.next()
    }

    /// Lets the next batch leave as soon as the disk is free.
    pub(crate) const fn end_delay(&mut self) {
        self.delayed_until = None;
    }

    /// Whether the disk has just run out of time for its batch. A disk that hangs reports no error.
    #[inline]
    pub(crate) fn has_begun_to_hang(&self, now: Duration) -> bool {
        mistake!("a disk that hangs is not noticed" => return false);
        self.hangs_at.is_some_and(|at| at <= now)
    }

    /// When the disk counts as hung, or else when the next batch leaves if it was delayed.
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        let is_disk_free = self.in_flight.is_none() && self.is_writable();
        mistake!("a disk that hangs is not noticed" => return self.delayed_until.filter(|_| is_disk_free));
        if is_disk_free { self.delayed_until } else { self.hangs_at }
    }

    /// Whether a batch is on the disk.
    pub(crate) fn is_durable(&self, batch: BatchId) -> bool {
        let is_in_flight = self.in_flight.as_ref().is_some_and(|(id, _)| *id == batch);
        batch <= self.last && !is_in_flight
    }

    /// Adds a waiter to a batch that is not durable yet. Drops the waiter if the journal can't write, or if the batch has
    /// `waiters_max` waiters already.
    pub(crate) fn wait_for(&mut self, batch: BatchId, waiter: Waiter, waiters_max: usize) {
        let is_writable = self.is_writable();
        let waiters = self.waiters_for(batch);
        if is_writable && waiters.len() < waiters_max {
            waiters.push(waiter);
        }
    }

    /// Adds a client to a batch that is not durable yet.
    pub(crate) fn add_client(&mut self, batch: BatchId, client: Waiter) {
        debug_assert!(self.is_writable(), "no client waits for a journal that has stopped");
        self.waiters_for(batch).push(client);
    }

    fn waiters_for(&mut self, batch: BatchId) -> &mut Vec<Waiter> {
        debug_assert!(!self.is_durable(batch), "only a batch that is not durable gets waiters");
        debug_assert!(batch <= self.next(), "no batch after the next one gets waiters");
        match &mut self.in_flight {
            Some((id, waiters)) if *id == batch => waiters,
            _ => {
                self.delayed_until = None;
                &mut self.waiters
            }
        }
    }

    /// Closes the next batch, if the disk is free and there is a reason: the batch has entries, it has waiters, or the
    /// caller `has_more` to write. A batch without entries tells its waiters that all earlier batches are durable.
    #[inline]
    pub(crate) fn begin(&mut self, has_more: bool, now: Duration) -> Option<(BatchId, Delta)> {
        if self.in_flight.is_some() || self.journal != JournalState::Writable {
            return None;
        }
        let is_idle = self.delta.is_empty() && self.waiters.is_empty();
        let may_wait = is_idle || self.delayed_until.is_some_and(|until| now < until);
        if may_wait && !has_more && !self.has_shared_changes() {
            return None;
        }
        (self.last, self.delayed_until) = (self.next(), None);
        self.hangs_at = Some(now + DISK_HANG_TIME);
        mistake!("changes of clients are taken after the batch was closed" => {
            let delta = std::mem::take(&mut self.delta);
            self.take_shared(self.next());
            self.in_flight = Some((self.last, std::mem::take(&mut self.waiters)));
            return Some((self.last, delta));
        });
        // A waiter may have found its like in the state, because the thread of another client had just merged it. That
        // change must be in this batch. Otherwise the waiter would be answered before the like is durable.
        self.take_shared(self.next());
        self.in_flight = Some((self.last, std::mem::take(&mut self.waiters)));
        Some((self.last, std::mem::take(&mut self.delta)))
    }

    /// Closes the next batch although the disk may be busy, because it is the last one.
    pub(crate) fn end(&mut self) -> (BatchId, Delta) {
        self.take_shared(self.next());
        (self.next(), std::mem::take(&mut self.delta))
    }

    /// The journal has confirmed all batches up to this one. Returns the waiters of the batch.
    #[inline]
    pub(crate) fn persisted(&mut self, batch: BatchId) -> Vec<Waiter> {
        let persisted = self.in_flight.take_if(|(id, _)| *id <= batch);
        let Some((_, waiters)) = persisted else { return Vec::new() };
        self.hangs_at = None;
        waiters
    }

    /// Accepts writes again once a stalled journal has persisted its last batch. Until then the journal gets no new
    /// batch, so its queue is bounded. Returns whether the journal has resumed just now.
    pub(crate) fn resume(&mut self) -> bool {
        let resumes = self.journal == JournalState::Stalled && self.in_flight.is_none();
        if resumes {
            self.journal = JournalState::Writable;
        }
        resumes
    }

    /// The journal has stalled or failed. Removes the clients that wait for a batch, and returns them.
    pub(crate) fn stop(&mut self, journal: JournalState) -> Vec<Origin> {
        if self.journal != JournalState::Failed {
            self.journal = journal;
        }
        self.hangs_at = None;
        let mut clients = Vec::new();
        self.retain_waiters(|waiter| {
            let Waiter::Client(origin, _) = waiter else { return true };
            clients.push(*origin);
            false
        });
        clients
    }

    /// Drops the waiters whose replies would go to a link that has closed.
    pub(crate) fn link_closed(&mut self, closed: LinkId) {
        self.retain_waiters(|waiter| match waiter {
            Waiter::Peer(link, _) | Waiter::Coordinator(Some(link), _) => *link != closed,
            Waiter::Client(..) | Waiter::Copies | Waiter::Join | Waiter::Coordinator(None, _) => {
                true
            }
        });
    }

    fn retain_waiters(&mut self, mut keeps: impl FnMut(&Waiter) -> bool) {
        let in_flight = self.in_flight.iter_mut().map(|(_, waiters)| waiters);
        in_flight.chain([&mut self.waiters]).for_each(|waiters| waiters.retain(&mut keeps));
    }
}
