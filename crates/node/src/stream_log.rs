//! A log of the changes that recently became durable on this node, for event streams. On a node without a journal, the
//! change feed reads it too.
//!
//! ```text
//! node thread ── durable batch ──> log of recent batches ──> subscription 1, at its own cursor
//!                     │                                 └──> subscription 2, at its own cursor
//!                     └── notifies the watchers
//! ```
//!
//! Subscribers pull: the node thread appends a batch and goes on, so a slow subscriber can't delay it. The log has a
//! size limit, and the oldest batches are dropped first.
//!
//! A [`Cursor`] is a position in the log. A client that disconnects and resumes from its last cursor gets each
//! change exactly once, while the log still reaches back that far. If it does not, the client gets a [`Gap`] that
//! says how many changes it has missed.
//!
//! Without subscribers nothing is recorded, and a batch costs the node thread the check of one flag. Recording goes
//! on for a minute after the last one has left, so that clients can reconnect.
//!
//! The log must not undo an erasure: subscribers [`redact`] what they read, and [`StreamLog::purge`] redacts the log.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use likewise_changes::log::{Bookmark, Excerpt, Log as FeedLog, Position, Size, TailError};
use likewise_journal::error::JournalError;
pub use likewise_replica::shards::query::streams::Cursor;
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::floor::{Floor, Floors};
use likewise_state::removals::Removals;
use likewise_state::slot::Slots;
use likewise_state::state::State;
use likewise_state::value::Value;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;

/// Bytes of changes in the log. At 50 bytes for each change, this holds 16 seconds of 10,000 likes per second.
const LOG_BYTES_MAX: usize = 8 << 20;

/// Memory of a batch in addition to its changes: the struct, and what its allocations are rounded up to.
const BATCH_BYTES: usize = size_of::<Batch>() + 64;

/// How long recording goes on without subscribers, so that a client can reconnect and resume.
const IDLE_RETENTION: Duration = Duration::from_secs(60);

/// How long the id of an erased user can stay in the log.
pub const PURGE_INTERVAL: Duration = Duration::from_secs(10);

/// The recent changes of a node.
pub struct StreamLog {
    /// Whether changes are added to the log.
    recording: AtomicBool,
    log: Mutex<Log>,
    wake: watch::Sender<()>,
    /// Wakes the watchers that don't care about changes of likes.
    interruptions: watch::Sender<()>,
}

/// Changes that became durable together.
#[derive(Debug)]
pub struct Batch {
    /// The number of changes before this batch.
    pub offset: u64,
    /// The first changes.
    pub delta: Delta,
    /// The others.
    pub removals: Removals,
    /// The slots of their posts. With them, most subscriptions can skip the batch without reading it.
    pub slots: Slots,
}

impl Batch {
    fn new(offset: u64, delta: Delta, removals: Removals, state: &State) -> Self {
        Self { offset, slots: slots_of(&delta, &removals, state), delta, removals }
    }

    /// The number of changes up to its end.
    fn end(&self) -> u64 {
        self.offset + (self.delta.len() + self.removals.len()) as u64
    }

    fn bytes(&self) -> usize {
        self.delta.as_bytes().len() + self.removals.as_bytes().len() + BATCH_BYTES
    }
}

struct Log {
    number: u32,
    /// Changes the [run](Log::run) without ending the subscriptions.
    run_offset: u64,
    batches: VecDeque<Arc<Batch>>,
    bytes: usize,
    bytes_max: usize,
    /// All changes that were ever added, including dropped ones.
    changes: u64,
    /// Changes before this offset may be redacted, or lack removals.
    exact_from: u64,
    /// Subscriptions at present.
    subscriptions: u32,
    /// When the last subscription ended.
    idle_since: Instant,
}

impl StreamLog {
    /// A log that records nothing yet. `number` identifies it, and should differ between processes.
    #[must_use]
    pub fn new(number: u32) -> Arc<Self> {
        Self::with_bound(number, LOG_BYTES_MAX)
    }

    fn with_bound(number: u32, bytes_max: usize) -> Arc<Self> {
        let log = Log {
            number,
            run_offset: 0,
            batches: VecDeque::new(),
            bytes: 0,
            bytes_max,
            changes: 0,
            exact_from: 0,
            subscriptions: 0,
            idle_since: Instant::now(),
        };
        Arc::new(Self {
            recording: AtomicBool::new(false),
            log: Mutex::new(log),
            wake: watch::Sender::new(()),
            interruptions: watch::Sender::new(()),
        })
    }

    /// Whether to [publish](Self::publish) batches.
    #[must_use]
    pub fn is_recording(&self) -> bool {
        self.recording.load(Ordering::Acquire)
    }

    /// Adds durable changes to the log. Subscribers notice them at the next [`Self::wake`].
    pub fn publish(&self, delta: Delta, removals: Removals, state: &State, now: Instant) {
        let batch = Batch::new(0, delta, removals, state);
        let mut log = self.log();
        self.stop_if_idle(&mut log, now);
        if self.is_recording() {
            log.push(batch);
        }
    }

    /// Removes the ids of erased users from the log, and the whole log if no client has used it for a minute. Call this
    /// every [`PURGE_INTERVAL`], on a thread that may block. O(changes in the log).
    pub fn purge(&self, state: &State, now: Instant) {
        self.stop_if_idle(&mut self.log(), now);
        // The node thread must not wait for the search.
        let batches = self.log().batches.clone();
        for batch in batches {
            if batch.delta.entries().all(|(entry, value)| redact(entry, value, state) == entry) {
                continue;
            }
            let mut delta = Delta::default();
            for (entry, value) in batch.delta.entries() {
                delta.push(redact(entry, value, state), value);
            }
            let redacted = Batch::new(batch.offset, delta, batch.removals.clone(), state);
            self.log().replace(&batch, redacted);
        }
    }

    fn stop_if_idle(&self, log: &mut Log, now: Instant) {
        let idle = now.saturating_duration_since(log.idle_since);
        if log.subscriptions == 0 && idle >= IDLE_RETENTION {
            log.restart();
            self.recording.store(false, Ordering::Release);
        }
    }

    /// Wakes all watchers, because slots have moved or because the node is shutting down.
    pub(crate) fn interrupt(&self) {
        self.interruptions.send_replace(());
        self.wake();
    }

    /// Watches only for the calls of [`Self::interrupt`].
    pub(crate) fn watch_interruptions(&self) -> watch::Receiver<()> {
        self.interruptions.subscribe()
    }

    /// Wakes the watchers of changes, because a batch is durable.
    pub fn wake(&self) {
        if self.wake.receiver_count() > 0 {
            self.wake.send_replace(());
        }
    }

    /// Subscribes to the changes after this cursor, or to those from now on.
    #[must_use]
    pub fn subscribe(self: &Arc<Self>, after: Option<Cursor>) -> Subscription {
        let watcher = self.watch();
        let mut log = self.log();
        log.subscriptions += 1;
        // Batches that go to the journal from now on are recorded. The changes of earlier ones are already in the
        // state, which a client reads next.
        self.recording.store(true, Ordering::Release);
        let (cursor, gap) = log.cursor(after);
        drop(log);
        Subscription { watcher, stream_log: self.clone(), cursor, gap }
    }

    /// Watches for changes without receiving them.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<()> {
        self.wake.subscribe()
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.log.lock()
    }
}

impl Log {
    fn push(&mut self, batch: Batch) {
        let (bytes, batch) = (batch.bytes(), Batch { offset: self.changes, ..batch });
        self.changes = batch.end();
        if batch.removals.is_incomplete {
            self.exact_from = self.changes;
        }
        while self.bytes + bytes > self.bytes_max {
            let Some(oldest) = self.batches.pop_front() else { break };
            self.bytes -= oldest.bytes();
        }
        // A batch that exceeds the limit by itself is kept all the same. Without it, all subscribers would get a gap.
        self.bytes += bytes;
        self.batches.push_back(Arc::new(batch));
    }

    /// Replaces a batch by one with as many changes, unless the batch was dropped.
    fn replace(&mut self, old: &Arc<Batch>, new: Batch) {
        let at = self.index_of(old.offset);
        if let Some(batch) = self.batches.get_mut(at)
            && Arc::ptr_eq(batch, old)
        {
            self.bytes = self.bytes - old.bytes() + new.bytes();
            self.exact_from = self.exact_from.max(new.end());
            *batch = Arc::new(new);
        }
    }

    /// The index of the batch with the change at this offset, or the number of batches.
    fn index_of(&self, offset: u64) -> usize {
        self.batches.partition_point(|batch| batch.end() <= offset)
    }

    /// Drops everything and begins a new log, which invalidates all cursors.
    fn restart(&mut self) {
        self.number = self.number.wrapping_add(1);
        self.batches = VecDeque::new();
        self.bytes = 0;
        self.changes = 0;
        self.exact_from = 0;
    }

    /// The run in the bookmarks of the change feed.
    fn run(&self) -> u64 {
        self.run_offset.wrapping_add(self.number.into())
    }

    /// The offset of the oldest change in the log.
    fn oldest(&self) -> u64 {
        self.batches.front().map_or(self.changes, |batch| batch.offset)
    }

    /// Where a subscription begins that wants the changes after this cursor, and the gap before that.
    fn cursor(&self, after: Option<Cursor>) -> (Cursor, Option<Gap>) {
        let here = Cursor { log: self.number, offset: self.changes };
        match after {
            None => (here, None),
            Some(after) if after.log != self.number || after.offset > self.changes => {
                (here, Some(Gap::Unknown))
            }
            Some(after) => (after, None),
        }
    }
}

/// A change without the id of a user who was erased or cleared since. The floor of its kind takes its place: cursors stay
/// valid, and subscribers count the post again.
#[must_use]
pub fn redact<'a>(entry: Entry<'a>, value: Value, state: &State) -> Entry<'a> {
    match entry {
        Entry::Like(like) => {
            let floors = Floors { user: state.user_floor(like.user), ..Floors::default() };
            let is_kept = floors.keeps(value.length()) && floors.deleted().is_none();
            if is_kept { entry } else { Floor::Kind(like.post, like.kind).into() }
        }
        Entry::Floor(Floor::Pseudonym(pseudonym, _)) => Floor::Pseudonym(pseudonym, None).into(),
        Entry::Floor(_) => entry,
    }
}

/// Changes that a subscriber has missed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Gap {
    /// This many changes, to any posts, had been dropped from the log.
    Changes(u64),
    /// An unknown number: the cursor belongs to another log.
    Unknown,
}

/// Reads all changes after its cursor.
pub struct Subscription {
    /// Waits for changes.
    pub watcher: watch::Receiver<()>,
    stream_log: Arc<StreamLog>,
    cursor: Cursor,
    gap: Option<Gap>,
}

impl Subscription {
    /// The position after the last change that was read.
    #[must_use]
    pub const fn cursor(&self) -> Cursor {
        self.cursor
    }

    /// Reads the changes since the last call. Also returns the gap before them, if there is one.
    pub fn read(&mut self) -> (Option<Gap>, Vec<Unread>) {
        let log = self.stream_log.log();
        let mut gap = self.gap.take();
        let oldest = log.oldest();
        if self.cursor.offset < oldest {
            gap = gap.or(Some(Gap::Changes(oldest - self.cursor.offset)));
            self.cursor.offset = oldest;
        }
        let from = self.cursor.offset;
        let behind = log.batches.range(log.index_of(from)..);
        let unread = behind.map(|batch| Unread::of(batch.clone(), from)).collect();
        self.cursor.offset = log.changes;
        (gap, unread)
    }

    /// Goes back to an offset that was just read, so that the next call reads the changes after it again.
    pub fn rewind(&mut self, offset: u64) {
        self.cursor.offset = self.cursor.offset.min(offset);
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        let mut log = self.stream_log.log();
        log.subscriptions -= 1;
        log.idle_since = Instant::now();
    }
}

/// The unread part of a batch.
pub struct Unread {
    /// The whole batch.
    pub batch: Arc<Batch>,
    /// How many of its changes come before the cursor, and are to be skipped.
    pub skipped: usize,
}

impl Unread {
    fn of(batch: Arc<Batch>, from: u64) -> Self {
        let skipped = from.saturating_sub(batch.offset) as usize;
        Self { batch, skipped }
    }
}

/// The slots of the posts of a batch. The floor of a user covers likes in all of them.
fn slots_of(delta: &Delta, removals: &Removals, state: &State) -> Slots {
    let (mut slots, mut last) = (Slots::NONE, None);
    let removed = removals.iter().map(|removal| Some(removal.post));
    for post in delta.entries().map(|(entry, _)| entry.post()).chain(removed) {
        let Some(post) = post else { return Slots::ALL };
        // Neighbouring entries often belong to the same post. This saves hashing it again.
        if last.replace(post) != Some(post) {
            slots.insert(state.slot(post));
        }
    }
    slots
}

/// A node without a journal gives this log to the change feed. A position counts changes, and the number of the log stands for the run.
impl FeedLog for StreamLog {
    /// Also starts the recording, which goes on as if a subscriber had just left.
    fn end(&self) -> Bookmark {
        let mut log = self.log();
        self.recording.store(true, Ordering::Release);
        log.idle_since = Instant::now();
        let position = Position { record: log.changes, ..Position::default() };
        Bookmark { run: log.run(), seen: log.changes, position }
    }

    fn read(&self, from: Bookmark, size: Size) -> Result<Excerpt, TailError> {
        let mut excerpt = Excerpt { next: from.position, ..Excerpt::default() };
        while !excerpt.is_full(size) {
            let (log, offset) = (self.log(), excerpt.next.record);
            if from.run != log.run() || offset > log.changes {
                return Err(TailError::Diverged);
            }
            if offset < log.oldest().max(log.exact_from) {
                return Err(TailError::Expired);
            }
            let Some(batch) = log.batches.get(log.index_of(offset)).cloned() else { break };
            drop(log);
            let skipped = (offset - batch.offset) as usize;
            excerpt.next.record += excerpt.add(&batch.delta, &batch.removals, skipped, size) as u64;
        }
        Ok(excerpt)
    }

    fn forget_runs(&self, id: u64) -> Result<(), JournalError> {
        self.log().run_offset = id;
        Ok(())
    }
}

#[cfg(test)]
mod tests;
