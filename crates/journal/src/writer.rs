//! The thread that owns the journal. It writes all waiting batches as one record, syncs it, and reports them as
//! persisted.
//!
//! ```text
//! caller ── submit ──> channel ──> writer thread: commit, sync ── Event::Persisted ──> node
//!                                    │ ^
//!                                    v │ done
//!                      background threads: next segment, snapshot
//! ```
//!
//! A commit never waits for a timer. The channel is unbounded, so the caller must limit how many batches wait in it. A
//! node submits the next batch only when the last one is persisted.

use std::collections::VecDeque;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use likewise_state::delta::Delta;
use likewise_state::removals::Removals;
use likewise_state::state::State;

use crate::disk::Disk;
use crate::error::JournalError;
use crate::journal::{Durability, Journal};
use crate::limits::{
    EXPIRY_INTERVAL, GROUP_BYTES_MAX, REST_FACTOR, REST_MAX, SNAPSHOT_RETRY, STALL_RETRY,
    SYNC_INTERVAL,
};
use crate::placement::PlacementFile;
use crate::segment::Spare;
use crate::snapshot::Draft;
use crate::stats::{SharedStats, Stats};
use crate::sync::atomic::{AtomicBool, Ordering};
use crate::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use crate::sync::thread::{self, JoinHandle};
use crate::sync::{Arc, Instant, Mutex};

mod direct;
mod growth;
mod snapshots;
pub mod turn;
mod erasures;
pub mod watch;

use direct::{DirectCommits, lock};
use turn::Turn;
use watch::FolderWatch;

/// The number of a batch, chosen by the caller. Numbers must increase, so that one event can report several batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BatchId(pub u64);

/// Data that becomes durable together.
#[derive(Debug)]
pub struct Batch {
    /// Its number.
    pub id: BatchId,
    /// The entries.
    pub delta: Delta,
    /// The likes that floors have removed.
    pub removals: Removals,
    /// The voter state to write once the delta is durable, and before the batch is reported as persisted.
    pub voter_state: Option<Vec<u8>>,
    /// The placement to write once the delta is durable, and before the batch is reported as persisted.
    pub placement: Option<PlacementFile>,
}

/// See [`Writer::spawn`].
type Barrier = Arc<dyn Fn() -> bool + Send + Sync>;

/// An event, for the callback given to [`Writer::spawn`]. The callback runs on the writer thread: nothing is committed
/// while it blocks, and it must never wait for the writer.
#[derive(Clone, Debug)]
pub enum Event {
    /// All batches up to and including this one are as durable as [`Durability`] promises.
    Persisted(BatchId),
    /// The disk is full, or too many files are open. Nothing is lost. The writer retries the batches every
    /// [`STALL_RETRY`].
    Stalled {
        /// The reason.
        error: JournalError,
    },
    /// The writer works again, and all waiting batches are persisted.
    Resumed,
    /// The journal rejects all data until the node is restarted. Batches that were not reported as persisted may be
    /// found then or not. Later batches are ignored.
    Failed {
        /// What happened.
        error: JournalError,
    },
    /// A snapshot was written.
    SnapshotWritten {
        /// Its size in bytes.
        bytes: u64,
        /// The time it took.
        took: Duration,
    },
    /// A snapshot failed, or old files could not be removed after it. This doesn't affect commits. The writer retries
    /// with growing delays.
    SnapshotFailed {
        /// What happened.
        error: JournalError,
    },
}

#[derive(Debug)]
enum Message {
    Submit(Batch),
    /// A direct commit has set an earlier deadline.
    Wake,
    Turn(Turn),
    SnapshotDone {
        result: Result<Draft, JournalError>,
        journal_bytes: u64,
        took: Duration,
    },
    /// The [`FolderWatch`] has found that new records would be lost.
    Fail(JournalError),
    Close,
}

/// The handle of the writer thread. Dropping it closes the writer without waiting for its end.
pub struct Writer {
    /// `None` if each commit waits for a sync.
    direct: Option<Arc<dyn DirectCommits>>,
    sender: Sender<Message>,
    stats: SharedStats,
    stop: Arc<AtomicBool>,
    watch: Option<FolderWatch>,
    /// Taken by `close`.
    thread: Option<JoinHandle<Result<(), JournalError>>>,
}

impl Writer {
    /// Starts the thread. Snapshots are written from `state`, so each delta must be merged into it before it is
    /// submitted. If restarts have kept the ids of erased users on the disk, this first takes up to two snapshots.
    ///
    /// `barrier` is called on the thread of each snapshot. It must wait until all that was merged into the state so far is
    /// persisted, and return whether it is. It must not wait for a writer that is closed.
    ///
    /// # Panics
    /// If the system can't start a thread.
    pub fn spawn<D: Disk>(
        journal: Journal<D>,
        state: Arc<State>,
        barrier: impl Fn() -> bool + Send + Sync + 'static,
        on_event: impl FnMut(Event) + Send + 'static,
    ) -> Self {
        let (sender, receiver) = mpsc::channel();
        let stats = SharedStats::default();
        let stop = Arc::new(AtomicBool::new(false));
        let watch = FolderWatch::new(&journal, sender.clone());
        let mut core = Core {
            journal,
            state,
            barrier: Arc::new(barrier),
            on_event,
            sender: sender.clone(),
            stats: stats.clone(),
            stop: stop.clone(),
            pending: VecDeque::new(),
            stalled: None,
            failed: None,
            sync_due: None,
            sleeps_until: None,
            spare_job: None,
            spare_refused: None,
            snapshot_job: None,
            snapshot_due: Instant::now(),
            snapshot_began: Instant::now(),
            snapshot_retry: SNAPSHOT_RETRY,
            turn: Turn::ALONE,
            turn_begins: Instant::now(),
            growth: growth::Growth::new(Instant::now()),
            resumed_erasures: None,
            expiry_due: Instant::now() + EXPIRY_INTERVAL,
            commits: (Duration::ZERO, Duration::ZERO),
        };
        core.resume_erasures();
        core.publish_stats();
        let waits_for_syncs = core.journal.durability() == Durability::Always;
        let core = Arc::new(Mutex::new(core));
        let direct = (!waits_for_syncs).then(|| core.clone() as Arc<dyn DirectCommits>);
        let thread = start("journal", move || Core::run(&core, &receiver));
        Self { direct, sender, stats, stop, watch, thread: Some(thread) }
    }

    /// Submits a batch without blocking. A batch with an empty delta is a barrier: it is persisted when all batches
    /// before it are.
    pub fn submit(&self, batch: BatchId, delta: Delta) {
        self.submit_batch(Batch {
            id: batch,
            delta,
            removals: Removals::default(),
            voter_state: None,
            placement: None,
        });
    }

    /// Like [`Self::submit`], for a batch that has more than a delta.
    pub fn submit_batch(&self, batch: Batch) {
        // This only fails after a panic of the thread, which `close` propagates.
        let _ = self.sender.send(Message::Submit(batch));
    }

    /// Commits a delta on this thread, unless that could wait for the disk: with [`Durability::Always`], at the end of a
    /// segment, or while the writer is busy. Then it returns false, and the delta has to be submitted. All submitted
    /// batches must be persisted before.
    #[must_use]
    pub fn try_commit(&self, delta: &Delta) -> bool {
        self.direct.as_ref().is_some_and(|core| core.try_commit(delta))
    }

    /// Says when this node may begin a snapshot. Snapshots for erasures don't wait for that.
    pub fn set_turn(&self, turn: Turn) {
        let _ = self.sender.send(Message::Turn(turn));
    }

    /// Commits and syncs all submitted batches, takes a last snapshot unless there is little to replay, and ends the
    /// thread. If the process is killed meanwhile, nothing is lost, and the next start takes longer.
    ///
    /// # Errors
    /// The reason why a batch was not persisted, which can be a full disk.
    pub fn close(mut self) -> Result<(), JournalError> {
        let thread = self.thread.take();
        drop(self);
        thread.map_or(Ok(()), join)
    }

    /// The statistics of this writer.
    #[must_use]
    pub fn stats(&self) -> SharedStats {
        self.stats.clone()
    }

    /// The watch over the files of this writer. `None` for a simulated disk.
    #[must_use]
    pub fn watch(&self) -> Option<FolderWatch> {
        self.watch.clone()
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        let _ = self.sender.send(Message::Close);
    }
}

/// The time in seconds since 1970, for [`Options::now`](crate::journal::Options::now).
#[must_use]
pub fn wall_clock() -> u32 {
    u32::try_from(since_1970().as_secs()).unwrap_or(u32::MAX)
}

fn since_1970() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

fn join<T>(thread: JoinHandle<T>) -> T {
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

fn start<T: Send + 'static>(name: &str, run: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    let thread = thread::Builder::new().name(name.to_owned()).spawn(run);
    thread.expect("the system starts a thread")
}

/// A function that a background job calls after each block. It sleeps in proportion to the time since its last call.
fn rests() -> impl FnMut() {
    let mut rested = Instant::now();
    move || {
        thread::sleep((rested.elapsed() * REST_FACTOR).min(REST_MAX));
        rested = Instant::now();
    }
}

struct Core<D: Disk, F> {
    journal: Journal<D>,
    state: Arc<State>,
    barrier: Barrier,
    on_event: F,
    sender: Sender<Message>,
    stats: SharedStats,
    stop: Arc<AtomicBool>,
    pending: VecDeque<Batch>,
    /// The time of the next retry, while the disk is full or too many files are open.
    stalled: Option<Instant>,
    failed: Option<JournalError>,
    /// The time of the next sync, with `Durability::Interval`.
    sync_due: Option<Instant>,
    /// The deadline until which the writer thread waits for messages.
    sleeps_until: Option<Instant>,
    spare_job: Option<JoinHandle<Result<Spare<D::File>, JournalError>>>,
    /// The segment during which the allocation of a spare failed. It is not retried before the next segment.
    spare_refused: Option<u64>,
    snapshot_job: Option<JoinHandle<()>>,
    snapshot_due: Instant,
    /// When the last snapshot began, or this process.
    snapshot_began: Instant,
    snapshot_retry: Duration,
    turn: Turn,
    /// The beginning of the turn for which a snapshot waits, or has waited.
    turn_begins: Instant,
    growth: growth::Growth,
    /// The first snapshot without the ids that earlier processes have erased, while older files are left.
    resumed_erasures: Option<u64>,
    /// The time of the next check of the retained segments.
    expiry_due: Instant,
    /// The duration of the last commit, and of all commits.
    commits: (Duration, Duration),
}

impl<D: Disk, F: FnMut(Event) + Send + 'static> Core<D, F> {
    fn run(core: &Mutex<Self>, receiver: &Receiver<Message>) -> Result<(), JournalError> {
        let mut open = true;
        while open {
            let deadline = {
                let mut core = lock(core);
                core.start_jobs();
                core.publish_stats();
                core.sleeps_until = core.next_deadline();
                core.sleeps_until
            };
            let first = match deadline {
                None => receiver.recv().map_err(|_| RecvTimeoutError::Disconnected),
                Some(deadline) => {
                    receiver.recv_timeout(deadline.saturating_duration_since(Instant::now()))
                }
            };
            let mut core = lock(core);
            core.journal.set_time(wall_clock());
            open = core.receive(first, receiver);
            core.commit(!open);
            core.sync(!open);
        }
        let mut core = lock(core);
        // The spare is no longer needed. The next start removes it.
        let _ = core.spare_job.take().map(join);
        if let Some(job) = core.snapshot_job.take() {
            join(job);
        }
        if core.failed.is_none() {
            core.take_last_snapshot(receiver);
        }
        core.publish_stats();
        core.failed.clone().map_or(Ok(()), Err)
    }

    fn next_deadline(&self) -> Option<Instant> {
        let expiry = self.journal.has_retained().then_some(self.expiry_due);
        [self.stalled, self.sync_due, self.next_snapshot(), expiry].into_iter().flatten().min()
    }

    /// Handles all waiting messages, after a wait that ended with the first one. Returns false when the writer is closed.
    fn receive(
        &mut self,
        first: Result<Message, RecvTimeoutError>,
        receiver: &Receiver<Message>,
    ) -> bool {
        let open = match first {
            Ok(message) => self.handle(message),
            Err(RecvTimeoutError::Timeout) => true,
            Err(RecvTimeoutError::Disconnected) => false,
        };
        open && receiver.try_iter().all(|message| self.handle(message))
    }

    /// Returns false when the writer is closed. No batch can follow.
    fn handle(&mut self, message: Message) -> bool {
        match message {
            Message::Submit(batch) if self.failed.is_none() => self.pending.push_back(batch),
            Message::Fail(error) if self.failed.is_none() => self.fail(error),
            Message::Submit(_) | Message::Fail(_) | Message::Wake => {}
            Message::Turn(turn) => (self.turn, self.turn_begins) = (turn, Instant::now()),
            Message::SnapshotDone { result, journal_bytes, took } => {
                self.snapshot_done(result, journal_bytes, took);
            }
            Message::Close => return false,
        }
        true
    }

    fn commit(&mut self, closing: bool) {
        self.collect_spare();
        let waiting = self.stalled.is_some_and(|retry| Instant::now() < retry);
        if waiting && !closing {
            return;
        }
        while !self.pending.is_empty() && self.failed.is_none() {
            let count = self.group_len();
            let last = self.pending[count - 1].id;
            let began = Instant::now();
            match self.commit_group(count) {
                Ok(()) => {
                    let took = began.elapsed();
                    self.commits = (took, self.commits.1 + took);
                    self.pending.drain(..count);
                    debug_assert!(
                        self.journal.durability() != Durability::Always
                            || !self.journal.is_unsynced(),
                        "with `Durability::Always`, a batch is reported only after its sync"
                    );
                    // A client that has its answer must find its write in the statistics.
                    self.publish_stats();
                    (self.on_event)(Event::Persisted(last));
                }
                Err(error) if error.is_transient() && !closing => return self.stall(error),
                Err(error) => self.fail(error),
            }
        }
        if self.stalled.take().is_some() && self.failed.is_none() {
            (self.on_event)(Event::Resumed);
        }
    }

    /// Makes the first pending batches durable. It can be called again after a transient error, and then does only the
    /// rest.
    fn commit_group(&mut self, count: usize) -> Result<(), JournalError> {
        let batches = self.pending.range(..count);
        let removals = batches.clone().map(|batch| &batch.removals);
        self.journal.commit_with_removals(batches.map(|batch| &batch.delta), removals)?;
        // The entries are in the journal. If a small file below finds the disk full, the retry must not write them again.
        for batch in self.pending.range_mut(..count) {
            (batch.delta, batch.removals) = Default::default();
        }
        for placement in self.pending.range(..count).filter_map(|batch| batch.placement.as_ref()) {
            self.journal.write_placement(placement)?;
        }
        // Each voter state replaces the one before it, so only the last one is written.
        let mut voter_state =
            self.pending.range(..count).filter_map(|batch| batch.voter_state.as_ref());
        voter_state
            .next_back()
            .map_or(Ok(()), |voter_state| self.journal.write_voter_state(voter_state))
    }

    /// The number of pending batches for the next record, at least one.
    fn group_len(&self) -> usize {
        let mut bytes = 0;
        let fits = |batch: &&Batch| {
            bytes += batch.delta.as_bytes().len() + batch.removals.as_bytes().len();
            bytes <= GROUP_BYTES_MAX
        };
        self.pending.iter().take_while(fits).count().max(1)
    }

    fn stall(&mut self, error: JournalError) {
        let first = self.stalled.replace(Instant::now() + STALL_RETRY).is_none();
        if first {
            (self.on_event)(Event::Stalled { error });
        }
    }

    fn fail(&mut self, error: JournalError) {
        self.pending.clear();
        self.sync_due = None;
        self.failed = Some(error.clone());
        (self.on_event)(Event::Failed { error });
    }

    /// Syncs if it is due with `Durability::Interval`, or if the writer is closing.
    fn sync(&mut self, closing: bool) {
        if self.failed.is_some() {
            return;
        }
        let now = Instant::now();
        if !self.journal.is_unsynced() {
            self.sync_due = None;
        } else if self.journal.durability() == Durability::Interval {
            self.sync_due.get_or_insert(now + SYNC_INTERVAL);
        }
        if closing || self.sync_due.is_some_and(|due| due <= now) {
            self.sync_due = None;
            if let Err(error) = self.journal.sync() {
                self.fail(error);
            }
        }
    }

    /// Starts background jobs that are due.
    fn start_jobs(&mut self) {
        if self.journal.has_retained() && self.expiry_due <= Instant::now() {
            self.expiry_due = Instant::now() + EXPIRY_INTERVAL;
            // The next poll tries again, and the next snapshot reports the error.
            let _ = self.journal.expire();
        }
        if self.failed.is_some() || self.stalled.is_some() {
            return;
        }
        let now = Instant::now();
        self.growth.measure(self.journal.stats.committed_bytes, now);
        self.begin_snapshot_if_due(now);
        if self.spare_job.is_none()
            && self.spare_refused != Some(self.journal.active.number)
            && let Some(job) = self.journal.spare_job()
        {
            self.spare_job = Some(start("journal-spare", move || job.run_with(Some(&mut rests()))));
        }
    }

    /// Takes the spare if it is ready. A commit that needs one earlier allocates its own.
    fn collect_spare(&mut self) {
        match self.spare_job.take_if(|job| job.is_finished()).map(join) {
            Some(Ok(spare)) => self.journal.add_spare(spare),
            // The commit that needs a segment tries again, and reports an error.
            Some(Err(_)) => self.spare_refused = Some(self.journal.active.number),
            None => {}
        }
    }

    fn publish_stats(&mut self) {
        let (commit_last, commit_total) = self.commits;
        let stats = Stats { commit_last, commit_total, ..self.journal.stats() };
        self.stats.write(stats);
    }
}
