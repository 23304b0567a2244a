//! Does the work of the journal's thread: commits batches, retries on a full disk, and writes snapshots and spare
//! segments. The journal itself is the real one.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use likewise_journal::disk::memory::{Faults, MemoryDisk};
use likewise_journal::error::JournalError;
use likewise_journal::journal::{Durability, Journal};
use likewise_journal::limits::{STALL_RETRY, SYNC_INTERVAL};
use likewise_journal::snapshot::SnapshotJob;
use likewise_replica::output::BatchId;
use likewise_state::delta::Delta;
use likewise_state::state::State;

use crate::model::{Lengths, Model};

/// What the replica learns from the journal.
pub(crate) enum JournalEvent {
    Persisted(BatchId),
    Stalled,
    Failed,
}

/// Work for the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Work {
    Commit,
    Sync,
    Snapshot,
}

/// What becomes durable together.
struct Batch {
    id: BatchId,
    delta: Delta,
    identities: Option<Vec<u8>>,
}

pub(crate) struct Storage {
    disk: MemoryDisk,
    journal: Journal<MemoryDisk>,
    state: Arc<State>,
    pending: VecDeque<Batch>,
    /// Whether a commit is in progress.
    is_busy: bool,
    is_stalled: bool,
    has_failed: bool,
    sync_is_due: bool,
    snapshot: Option<SnapshotJob<MemoryDisk>>,
    /// What was committed since the last sync.
    unsynced: Lengths,
    /// Voter identities that became durable and were not yet taken.
    new_identities: Option<Vec<u8>>,
    pub(crate) snapshots: u64,
    pub(crate) stalls: u64,
}

impl Storage {
    pub(crate) fn new(disk: MemoryDisk, journal: Journal<MemoryDisk>, state: Arc<State>) -> Self {
        Self {
            disk,
            journal,
            state,
            pending: VecDeque::new(),
            is_busy: false,
            is_stalled: false,
            has_failed: false,
            sync_is_due: false,
            snapshot: None,
            unsynced: Lengths::new(),
            new_identities: None,
            snapshots: 0,
            stalls: 0,
        }
    }

    pub(crate) fn is_durable(&self) -> bool {
        self.journal.durability() == Durability::Always
    }

    pub(crate) const fn has_failed(&self) -> bool {
        self.has_failed
    }

    pub(crate) fn submit(&mut self, id: BatchId, delta: Delta, identities: Option<Vec<u8>>) {
        if !self.has_failed {
            self.pending.push_back(Batch { id, delta, identities });
        }
    }

    /// The voter identities that became durable since the last call.
    pub(crate) const fn take_new_identities(&mut self) -> Option<Vec<u8>> {
        self.new_identities.take()
    }

    /// Commits all pending batches, and then the latest voter identities.
    fn commit_pending(&mut self) -> Result<(), JournalError> {
        self.journal.commit(self.pending.iter().map(|batch| &batch.delta))?;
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
        let may_snapshot = self.snapshot.is_none() && !self.is_stalled && !self.is_busy;
        if may_snapshot && self.journal.snapshot_is_due() {
            match self.journal.begin_snapshot() {
                Ok(job) => {
                    self.snapshot = Some(job);
                    begun.push((Work::Snapshot, Duration::from_millis(20)));
                }
                // It is due again after the next commit.
                Err(error) if error.is_transient() => {}
                // The journal has failed. Its next operation reports that.
                Err(_) => begun.push((Work::Sync, Duration::ZERO)),
            }
        }
        begun
    }

    /// Does the work, and returns the results.
    pub(crate) fn work(
        &mut self,
        work: Work,
        model: &mut Model,
        machine: usize,
    ) -> Vec<JournalEvent> {
        if self.has_failed {
            return Vec::new();
        }
        let events = match work {
            Work::Commit => self.commit(model),
            Work::Sync => {
                self.sync_is_due = false;
                self.journal.sync().map_err(|_| JournalEvent::Failed).err().into_iter().collect()
            }
            Work::Snapshot => self.write_snapshot(),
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
        let Some(job) = self.snapshot.take() else { return Vec::new() };
        match job.run(&self.state, || true) {
            Ok(snapshot) => {
                // The next snapshot tries to remove remaining files again.
                let _ = self.journal.snapshot_written(snapshot);
                self.snapshots += 1;
            }
            Err(_) => self.journal.snapshot_failed(job.journal_bytes()),
        }
        Vec::new()
    }

    /// Interrupts the work of the disk after some more changes, as in a crash.
    pub(crate) fn crash(mut self, changes: u64) {
        self.disk.set_faults(Faults { changes_max: Some(changes), ..Faults::default() });
        // The process is gone, so no one gets the results.
        if let Some(job) = self.snapshot.take() {
            let _ = job.run(&self.state, || true);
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
