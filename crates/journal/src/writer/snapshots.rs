//! When the writer takes snapshots, and what it does about those that fail.

use std::cell::OnceCell;
use std::time::Duration;

use super::{Core, Event, Message, rests, since_1970, start};
use crate::disk::Disk;
use crate::error::JournalError;
use crate::limits::{SNAPSHOT_RETRY, SNAPSHOT_RETRY_MAX, STOP_JOURNAL_BYTES_MIN};
use crate::snapshot::Draft;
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
        let for_size = self.journal.snapshot_is_due().then(|| {
            let fast_until = self.growth.fast_until(self.journal.stats.committed_bytes);
            let due = fast_until
                .filter(|_| !self.journal.snapshot_is_due_if(true))
                .unwrap_or(self.snapshot_due);
            if self.journal.snapshot_may_wait() { due.max(self.turn_begins) } else { due }
        });
        let due = for_size.into_iter().chain(self.next_erasing_snapshot()).min()?;
        Some(due.max(self.snapshot_due))
    }

    /// Begins a snapshot if one is due, unless it has to wait for the turn of this node.
    pub(super) fn begin_snapshot_if_due(&mut self, now: Instant) {
        if self.next_snapshot().is_none_or(|due| due > now) {
            return;
        }
        self.turn_begins = now + self.turn.wait(since_1970());
        if self.next_snapshot().is_some_and(|due| due <= now) {
            self.begin_snapshot();
        }
    }

    fn begin_snapshot(&mut self) {
        let job = match self.journal.begin_snapshot() {
            Ok(job) => job,
            Err(error) if error.is_transient() => return self.postpone_snapshot(error),
            Err(error) => return self.fail(error),
        };
        self.snapshot_began = Instant::now();
        self.state.begin_snapshot(job.number());
        let sender = self.sender.clone();
        let state = self.state.clone();
        let stop = self.stop.clone();
        let barrier = self.barrier.clone();
        self.snapshot_job = Some(start("journal-snapshot", move || {
            // The time counts from the first chunk, because the job may first wait hours for an image that a new node copies.
            // The writer rests as long as a snapshot took, and no erasure could be finished meanwhile.
            let began = OnceCell::new();
            let go_on = || {
                began.get_or_init(Instant::now);
                !stop.load(Ordering::Relaxed)
            };
            let result = job.run_with(&state, go_on, Some(&mut rests()));
            let took = began.get().map_or(Duration::ZERO, |began| began.elapsed());
            let journal_bytes = job.journal_bytes();
            // The draft may have changes that are in no record yet. It waits for them: see `Journal::snapshot_written`.
            let result =
                result.and_then(|draft| if barrier() { Ok(draft) } else { Err(job.abandon()) });
            let _ = sender.send(Message::SnapshotDone { result, journal_bytes, took });
        }));
    }

    /// Takes a snapshot unless there is little to replay. Without it, only the next start takes longer. So errors are
    /// ignored.
    pub(super) fn take_last_snapshot(&mut self, receiver: &Receiver<Message>) {
        for message in receiver.try_iter() {
            match message {
                Message::SnapshotDone { result: Ok(draft), .. } => {
                    let _ = self.journal.snapshot_written(draft);
                }
                Message::SnapshotDone { journal_bytes, .. } => {
                    self.journal.snapshot_failed(journal_bytes);
                }
                Message::Submit(_)
                | Message::Fail(_)
                | Message::Wake
                | Message::Turn(_)
                | Message::Close => {}
            }
        }
        if self.journal.stats().journal_bytes >= STOP_JOURNAL_BYTES_MIN {
            let _ = self.take_snapshot();
        }
    }

    /// Takes a snapshot on this thread, while the state does not change.
    pub(super) fn take_snapshot(&mut self) -> Result<(), JournalError> {
        // The removals that recovery has noted normally travel with the first batch. They must reach the journal now, because
        // after this snapshot no recovery could find them again, and the change feed would miss them.
        self.journal.commit_with_removals([], [&self.state.copy_removals()])?;
        let job = self.journal.begin_snapshot()?;
        self.state.begin_snapshot(job.number());
        let written = job.run(&self.state, || true);
        let draft = written.inspect_err(|_| self.journal.snapshot_failed(job.journal_bytes()))?;
        self.journal.snapshot_written(draft)
    }

    pub(super) fn snapshot_done(
        &mut self,
        result: Result<Draft, JournalError>,
        journal_bytes: u64,
        took: Duration,
    ) {
        self.snapshot_job = None;
        let draft = match result {
            Ok(draft) => draft,
            Err(error) => {
                self.journal.snapshot_failed(journal_bytes);
                if error.is_no_space() {
                    self.journal.make_room();
                }
                return self.postpone_snapshot(error);
            }
        };
        let before = self.journal.stats.snapshots;
        let written = self.journal.snapshot_written(draft);
        self.end_resumed_erasures();
        // Listeners read the statistics after the event.
        self.publish_stats();
        if self.journal.stats.snapshots > before {
            (self.on_event)(Event::SnapshotWritten { bytes: draft.bytes(), took });
        }
        self.snapshot_due = Instant::now() + took;
        match written {
            Ok(()) => self.snapshot_retry = SNAPSHOT_RETRY,
            Err(error @ JournalError::Poisoned { .. }) if self.failed.is_none() => self.fail(error),
            Err(error) => self.postpone_snapshot(error),
        }
    }

    fn postpone_snapshot(&mut self, error: JournalError) {
        self.snapshot_due = Instant::now() + self.snapshot_retry;
        self.snapshot_retry = (self.snapshot_retry * 2).min(SNAPSHOT_RETRY_MAX);
        (self.on_event)(Event::SnapshotFailed { error });
    }
}
