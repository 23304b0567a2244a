//! Does the work of the journal's thread: commits batches, retries on a full disk, and writes snapshots and spare
//! segments. The journal itself is the real one.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use likewise_journal::disk::Disk;
use likewise_journal::disk::memory::{Faults, MemoryDisk};
use likewise_journal::error::JournalError;
use likewise_journal::journal::{Durability, Journal};
use likewise_journal::limits::{STALL_RETRY, SYNC_INTERVAL};
use likewise_journal::placement::PlacementFile;
use likewise_journal::snapshot::{Draft, SnapshotJob};
use likewise_journal::tail::Tail;
use likewise_replica::output::BatchId;
use likewise_state::delta::Delta;
use likewise_state::id::UserId;
use likewise_state::removals::Removals;
use likewise_state::state::State;

use crate::ledger::Ledger;
use crate::model::{Lengths, Model};

/// What the replica learns from the journal.
pub(crate) enum JournalEvent {
    Persisted(BatchId),
    Stalled,
    Failed,
    /// A snapshot is written, and waits at a barrier.
    Drafted,
}

/// Work for the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Work {
    Commit,
    Sync,
    Snapshot,
    /// Gives a snapshot its name, or removes it.
    Publish,
}

/// What becomes durable together.
pub(crate) struct Batch {
    pub(crate) id: BatchId,
    pub(crate) delta: Delta,
    pub(crate) removals: Removals,
    pub(crate) identities: Option<Vec<u8>>,
    pub(crate) placement: Option<PlacementFile>,
}

pub(crate) struct Storage {
    disk: MemoryDisk,
    journal: Journal<MemoryDisk>,
    state: Arc<State>,
    /// Gets a copy of each commit: see [`Machine::synced`](crate::machine::Machine::synced).
    pub(crate) synced: Option<Arc<State>>,
    pending: VecDeque<Batch>,
    /// Whether a commit is in progress.
    is_busy: bool,
    is_stalled: bool,
    has_failed: bool,
    /// Whether the journal has failed at the start of a snapshot. The simulator reports that with the next work.
    failure_is_due: bool,
    sync_is_due: bool,
    snapshot: Option<SnapshotJob<MemoryDisk>>,
    draft: Option<Draft>,
    /// Whether the draft has passed its barrier, or `None` if it has to try again.
    has_passed: Option<bool>,
    publishing_is_due: bool,
    /// What was committed since the last sync.
    unsynced: Lengths,
    /// Voter identities that became durable and were not yet taken.
    new_identities: Option<Vec<u8>>,
    /// The placement that is on the disk.
    pub(crate) placement: Option<Vec<u8>>,
    pub(crate) snapshots: u64,
    pub(crate) stalls: u64,
}

impl Storage {
    pub(crate) fn new(disk: MemoryDisk, journal: Journal<MemoryDisk>, state: Arc<State>) -> Self {
        Self {
            disk,
            journal,
            state,
            synced: None,
            pending: VecDeque::new(),
            is_busy: false,
            is_stalled: false,
            has_failed: false,
            failure_is_due: false,
            sync_is_due: false,
            snapshot: None,
            draft: None,
            has_passed: None,
            publishing_is_due: false,
            unsynced: Lengths::new(),
            new_identities: None,
            placement: None,
            snapshots: 0,
            stalls: 0,
        }
    }

    pub(crate) fn is_durable(&self) -> bool {
        self.journal.durability() == Durability::Always
    }

    /// Whether the journal has failed, even if the replica does not know that yet.
    pub(crate) const fn has_failed(&self) -> bool {
        self.has_failed || self.failure_is_due
    }

    pub(crate) fn submit(&mut self, batch: Batch) {
        if !self.has_failed {
            self.pending.push_back(batch);
        }
    }

    pub(crate) fn tail(&self) -> Tail<MemoryDisk> {
        self.journal.tail()
    }

    /// Adds the record of the pending batches to a ledger, if the run `has_ledgers`.
    pub(crate) fn note_pending(&self, ledger: &mut Ledger, has_ledgers: bool) {
        for batch in self.pending.iter().filter(|_| has_ledgers) {
            ledger.add(self.tail().end().seen, &batch.delta, &self.state);
        }
    }

    /// The barrier of a snapshot has ended: see `has_passed`.
    pub(crate) const fn barrier_ended(&mut self, has_passed: Option<bool>) {
        (self.has_passed, self.publishing_is_due) = (has_passed, true);
    }

    /// A file with the id of one of these users, although the node says that none has it.
    pub(crate) fn find_erased(&self, users: &[&str]) -> Option<String> {
        let oldest = self.journal.stats().oldest_file;
        let is_gone =
            |user| self.state.is_erased(user) && oldest >= self.state.clean_snapshot_of(user);
        let names = self.disk.list().ok()?;
        users.iter().filter(|user| UserId::new(user).is_ok_and(is_gone)).find_map(|user| {
            let has_id = |bytes: Vec<u8>| bytes.windows(user.len()).any(|it| it == user.as_bytes());
            let name = names.iter().find(|name| self.disk.bytes(name).is_some_and(has_id))?;
            let clean = UserId::new(user).map(|user| self.state.clean_snapshot_of(user)).ok()?;
            Some(format!("{name} has {user}, who left before snapshot {clean}; files: {names:?}"))
        })
    }

    /// The voter identities that became durable since the last call.
    pub(crate) const fn take_new_identities(&mut self) -> Option<Vec<u8>> {
        self.new_identities.take()
    }

    /// Commits all pending batches, and then the latest voter identities.
    fn commit_pending(&mut self) -> Result<(), JournalError> {
        let removals = self.pending.iter().map(|batch| &batch.removals);
        self.journal
            .commit_with_removals(self.pending.iter().map(|batch| &batch.delta), removals)?;
        for placement in self.pending.iter().filter_map(|batch| batch.placement.as_ref()) {
            self.journal.write_placement(placement)?;
            self.placement = Some(placement.bytes.clone());
        }
        let mut identities = self.pending.iter().filter_map(|batch| batch.identities.as_ref());
        identities
            .next_back()
            .map_or(Ok(()), |identities| self.journal.write_voter_state(identities))
    }

    /// The work that can begin now, with its delay in addition to a sync.
    pub(crate) fn begin(&mut self) -> Vec<(Work, Duration)> {
        let mut begun = Vec::new();
        if self.has_failed {
            return begun;
        }
        if !self.pending.is_empty() && !self.is_busy {
            self.is_busy = true;
            let wait = if self.is_stalled { STALL_RETRY } else { Duration::ZERO };
            begun.push((Work::Commit, wait));
        }
        let is_weak = self.journal.durability() == Durability::Interval;
        if is_weak && self.journal.is_unsynced() && !self.sync_is_due {
            self.sync_is_due = true;
            begun.push((Work::Sync, SYNC_INTERVAL));
        }
        if std::mem::take(&mut self.publishing_is_due) {
            begun.push((Work::Publish, Duration::ZERO));
        }
        let may_snapshot = self.snapshot.is_none() && !self.is_stalled && !self.is_busy;
        if may_snapshot && self.journal.snapshot_is_due() {
            match self.journal.begin_snapshot() {
                Ok(job) => {
                    self.state.begin_snapshot(job.number());
                    self.snapshot = Some(job);
                    begun.push((Work::Snapshot, Duration::from_millis(20)));
                }
                // It is due again after the next commit.
                Err(error) if error.is_transient() => {}
                // The journal has failed. Its next operation reports that.
                Err(_) => {
                    self.failure_is_due = true;
                    begun.push((Work::Sync, Duration::ZERO));
                }
            }
        }
        begun
    }

    /// Does the work, and returns the results.
    pub(crate) fn work(
        &mut self,
        work: Work,
        now: Duration,
        model: &mut Model,
        machine: usize,
    ) -> Vec<JournalEvent> {
        if self.has_failed {
            return Vec::new();
        }
        self.journal.set_time(now.as_secs() as u32);
        if self.journal.has_retained() {
            // The next work tries again.
            let _ = self.journal.expire();
        }
        let events = match work {
            Work::Commit => self.commit(model),
            Work::Sync => {
                self.sync_is_due = false;
                self.journal.sync().map_err(|_| JournalEvent::Failed).err().into_iter().collect()
            }
            Work::Snapshot => self.write_snapshot(),
            Work::Publish => self.publish_snapshot(),
        };
        self.has_failed |= events.iter().any(|event| matches!(event, JournalEvent::Failed));
        if !self.journal.is_unsynced() && !self.has_failed {
            model.persist(machine, &std::mem::take(&mut self.unsynced));
        }
        events
    }

    fn commit(&mut self, model: &Model) -> Vec<JournalEvent> {
        self.is_busy = false;
        let Some(last) = self.pending.back().map(|batch| batch.id) else { return Vec::new() };
        if let Some(job) = self.journal.spare_job()
            && let Ok(spare) = job.run()
        {
            self.journal.add_spare(spare);
        }
        match self.commit_pending() {
            Ok(()) => {
                for Batch { delta, identities, .. } in self.pending.drain(..) {
                    self.new_identities = identities.or_else(|| self.new_identities.take());
                    if let Some(synced) = &self.synced {
                        synced.merge_delta(&delta);
                    }
                    let entries = delta.likes();
                    let known = entries.filter_map(|(like, to)| Some((model.key(like)?, to)));
                    self.unsynced.extend(known.map(|(key, to)| (key, to.length().value())));
                }
                self.is_stalled = false;
                vec![JournalEvent::Persisted(last)]
            }
            Err(error) if error.is_transient() => {
                let is_first = !std::mem::replace(&mut self.is_stalled, true);
                self.stalls += u64::from(is_first);
                is_first.then_some(JournalEvent::Stalled).into_iter().collect()
            }
            Err(_) => vec![JournalEvent::Failed],
        }
    }

    fn write_snapshot(&mut self) -> Vec<JournalEvent> {
        let Some(job) = &self.snapshot else { return Vec::new() };
        self.draft = job.run(&self.state, || true).ok();
        if self.draft.is_some() {
            return vec![JournalEvent::Drafted];
        }
        self.journal.snapshot_failed(job.journal_bytes());
        self.snapshot = None;
        Vec::new()
    }

    fn publish_snapshot(&mut self) -> Vec<JournalEvent> {
        let Some(has_passed) = self.has_passed.take() else { return vec![JournalEvent::Drafted] };
        let (job, draft) = self.snapshot.take().zip(self.draft.take()).expect("it has a draft");
        if !has_passed {
            job.abandon();
            self.journal.snapshot_failed(job.journal_bytes());
            return Vec::new();
        }
        self.snapshots += 1;
        match self.journal.snapshot_written(draft) {
            Err(JournalError::Poisoned { .. }) => vec![JournalEvent::Failed],
            // The next snapshot is due at once, or removes the remaining files.
            _ => Vec::new(),
        }
    }

    /// Interrupts the work of the disk after some more changes, as in a crash.
    pub(crate) fn crash(mut self, changes: u64) {
        self.disk.set_faults(Faults { changes_max: Some(changes), ..Faults::default() });
        // The process is gone, so no one gets the results.
        match (self.snapshot.take(), self.draft.filter(|_| self.has_passed == Some(true))) {
            (_, Some(draft)) => _ = self.journal.snapshot_written(draft),
            (Some(job), None) => _ = job.run(&self.state, || true),
            (None, None) => {}
        }
        if self.is_busy {
            let _ = self.commit_pending();
        }
    }

    /// Ends the process cleanly: commits and syncs what is pending, if the disk allows it.
    pub(crate) fn close(mut self, model: &mut Model, machine: usize) {
        if !self.has_failed {
            self.commit(model);
            let _ = self.journal.sync();
        }
        self.survive_process_exit(model, machine);
    }

    /// A process exit loses nothing that was committed, synced or not. Only a power loss does.
    pub(crate) fn survive_process_exit(&self, model: &mut Model, machine: usize) {
        model.persist(machine, &self.unsynced);
    }
}
