//! When the writer takes snapshots, and what it does about those that fail.

use std::time::Duration;

use super::{Core, Event, Message, start};
use crate::disk::Disk;
use crate::error::JournalError;
use crate::limits::{SNAPSHOT_PAUSE, SNAPSHOT_RETRY, SNAPSHOT_RETRY_MAX, STOP_JOURNAL_BYTES_MIN};
use crate::snapshot::Snapshot;
use crate::sync::Instant;
use crate::sync::atomic::Ordering;
use crate::sync::mpsc::Receiver;

impl<D: Disk, F: FnMut(Event) + Send + 'static> Core<D, F> {
    /// When the next snapshot can begin, if one is needed. Otherwise `receive` must not get a deadline: it would return
    /// at once, in a busy loop.
    pub(super) fn next_snapshot(&self) -> Option<Instant> {
        if self.failed.is_some() || self.stalled.is_some() || self.snapshot_job.is_some() {
            return None;
        }
        if self.journal.snapshot_is_due() {
            return Some(self.snapshot_due);
        }
        self.next_erasing_snapshot().map(|due| due.max(self.snapshot_due))
    }

    pub(super) fn begin_snapshot(&mut self) {
        let job = match self.journal.begin_snapshot() {
            Ok(job) => job,
            Err(error) if error.is_transient() => return self.postpone_snapshot(error),
            Err(error) => return self.fail(error),
        };
        self.snapshot_began = Instant::now();
        self.state.begin_snapshot(job.number());
        let (sender, state, stop) = (self.sender.clone(), self.state.clone(), self.stop.clone());
        self.snapshot_job = Some(start("journal-snapshot", move || {
            let began = Instant::now();
            let result = job.run(&state, || !stop.load(Ordering::Relaxed));
            let (journal_bytes, took) = (job.journal_bytes(), began.elapsed());
            let _ = sender.send(Message::SnapshotDone { result, journal_bytes, took });
        }));
    }

    /// Takes a snapshot unless there is little to replay. Without it, only the next start takes longer. So errors are
    /// ignored.
    pub(super) fn take_last_snapshot(&mut self, receiver: &Receiver<Message>) {
        for message in receiver.try_iter() {
            match message {
                Message::SnapshotDone { result: Ok(snapshot), .. } => {
                    let _ = self.journal.snapshot_written(snapshot);
                }
                Message::SnapshotDone { journal_bytes, .. } => {
                    self.journal.snapshot_failed(journal_bytes);
                }
                Message::Submit(_) | Message::Wake | Message::Close => {}
            }
        }
        if self.journal.stats().journal_bytes >= STOP_JOURNAL_BYTES_MIN {
            let _ = self.take_snapshot();
        }
    }

    /// Takes a snapshot on this thread.
    pub(super) fn take_snapshot(&mut self) -> Result<(), JournalError> {
        let job = self.journal.begin_snapshot()?;
        self.state.begin_snapshot(job.number());
        let written = job.run(&self.state, || true);
        let snapshot =
            written.inspect_err(|_| self.journal.snapshot_failed(job.journal_bytes()))?;
        self.journal.snapshot_written(snapshot)
    }

    pub(super) fn snapshot_done(
        &mut self,
        result: Result<Snapshot, JournalError>,
        journal_bytes: u64,
        took: Duration,
    ) {
        self.snapshot_job = None;
        match result {
            Ok(snapshot) => {
                let removed = self.journal.snapshot_written(snapshot);
                self.end_resumed_erasures();
                // Listeners read the statistics after this event.
                self.publish_stats();
                (self.on_event)(Event::SnapshotWritten { bytes: snapshot.bytes(), took });
                self.snapshot_due = Instant::now() + took * SNAPSHOT_PAUSE;
                match removed {
                    Ok(()) => self.snapshot_retry = SNAPSHOT_RETRY,
                    Err(error) => self.postpone_snapshot(error),
                }
            }
            Err(error) => {
                self.journal.snapshot_failed(journal_bytes);
                self.postpone_snapshot(error);
            }
        }
    }

    fn postpone_snapshot(&mut self, error: JournalError) {
        self.snapshot_due = Instant::now() + self.snapshot_retry;
        self.snapshot_retry = (self.snapshot_retry * 2).min(SNAPSHOT_RETRY_MAX);
        (self.on_event)(Event::SnapshotFailed { error });
    }
}
