//! The journal's part in a snapshot: it ends a segment before, and gives the file its name afterwards.

use likewise_state::mistake;

use super::Journal;
use crate::disk::Disk;
use crate::error::JournalError;
use crate::header::HEADER_BYTES;
use crate::limits::{SNAPSHOT_FILLING_FACTOR, SNAPSHOT_JOURNAL_SHARE, SNAPSHOTS_KEPT};
use crate::snapshot::{Draft, SnapshotJob};

impl<D: Disk> Journal<D> {
    /// Whether the journal has grown enough for a snapshot, or the state has shrunk.
    #[must_use]
    pub fn snapshot_is_due(&self) -> bool {
        self.snapshot_is_due_if(self.is_filling)
    }

    /// Whether a snapshot would be due if the node were being filled with likes, or if it were not.
    pub(crate) fn snapshot_is_due_if(&self, is_filling: bool) -> bool {
        let last = self.snapshots.last().map_or(0, |snapshot| snapshot.bytes);
        let factor = if is_filling { SNAPSHOT_FILLING_FACTOR } else { 1 };
        let bytes_min = self
            .options
            .snapshot_journal_bytes_min
            .saturating_mul(factor)
            .max(last / SNAPSHOT_JOURNAL_SHARE);
        self.poison.is_none() && (self.stats.journal_bytes >= bytes_min || self.has_shrunk)
    }

    /// Whether a snapshot that is due may wait for the turn of this node. The journal may then grow as much as while the node
    /// is being filled, or to twice its usual share of a large snapshot.
    pub(crate) fn snapshot_may_wait(&self) -> bool {
        let last = self.snapshots.last().map_or(0, |snapshot| snapshot.bytes);
        let has_room = self.stats.journal_bytes < 2 * last / SNAPSHOT_JOURNAL_SHARE;
        !self.has_shrunk && (has_room || !self.snapshot_is_due_if(true))
    }

    /// Ends the segment, and returns a job that writes a snapshot. Pass its result to [`Journal::snapshot_written`] or
    /// [`Journal::snapshot_failed`] before the next snapshot.
    ///
    /// The snapshot replaces all earlier segments. This is correct because each delta is merged into the state before
    /// it is committed. So the state already has every record of those segments when the job begins to read the state.
    ///
    /// # Errors
    /// Those of [`Journal::commit`].
    pub fn begin_snapshot(&mut self) -> Result<SnapshotJob<D>, JournalError> {
        self.check()?;
        if self.active.offset > HEADER_BYTES as u64 {
            self.rotate(0)?;
        }
        self.snapshot_number += 1;
        self.has_shrunk = false;
        Ok(SnapshotJob {
            disk: self.disk.clone(),
            store: self.store,
            number: self.snapshot_number,
            first_segment: self.active.number,
            first_sequence: self.sequence,
            journal_bytes: std::mem::take(&mut self.stats.journal_bytes),
        })
    }

    /// Syncs the journal, makes a draft the newest snapshot, and removes files that are no longer needed.
    ///
    /// First commit all that was merged into the state while the draft was written. Otherwise a change could survive a
    /// crash without a record, and a reader of the journal would never hear of it.
    ///
    /// # Errors
    /// - [`JournalError::Poisoned`] if the journal can't be synced.
    /// - Another one if the draft can't be renamed. Then the next snapshot is due at once.
    /// - [`JournalError::Io`] if an old file can't be removed. This is harmless, and is retried.
    pub fn snapshot_written(&mut self, draft: Draft) -> Result<(), JournalError> {
        let synced =
            if mistake!("a snapshot does not sync the journal") { Ok(()) } else { self.sync() };
        let journal_bytes = draft.journal_bytes;
        let snapshot = match synced.and_then(|()| draft.publish(&self.disk)) {
            Ok(snapshot) => snapshot,
            Err(error) => {
                draft.discard(&self.disk);
                self.snapshot_failed(journal_bytes);
                return Err(error);
            }
        };
        assert!(
            snapshot.first_segment <= self.active.number,
            "a snapshot begins with an existing segment"
        );
        // The retention keeps the segments from the first snapshot on, and takes for granted that they suffice for the second.
        let previous = self.snapshots.last().map_or(0, |previous| previous.first_segment);
        assert!(
            previous <= snapshot.first_segment,
            "snapshots end in the order in which they began"
        );
        self.snapshots.push(snapshot);
        self.extent.lock().newest_snapshot = Some(snapshot);
        let surplus = self.snapshots.len().saturating_sub(SNAPSHOTS_KEPT);
        self.snapshots.drain(..surplus);
        self.stats.snapshots += 1;
        self.remove_surplus()
    }

    /// Registers a failed snapshot. The next one is due at once.
    pub fn snapshot_failed(&mut self, journal_bytes: u64) {
        self.stats.journal_bytes += journal_bytes;
    }
}
