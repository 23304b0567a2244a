//! The journal: appends a record for each group commit, in one segment after the other.
//!
//! It is synchronous, and has neither threads nor a clock. Long work is returned as a job, which the caller can run on
//! another thread.
//!
//! Every change of this file must keep these invariants:
//! - A failed sync is never retried, and a failed write only after `NoSpace` or `TooManyOpenFiles`. Every other failure
//!   goes through `Journal::poison`, which rejects all later operations.
//! - A segment is synced before the next one begins, with any durability. So only the last one can have a torn end.
//! - The header of a segment is durable before its first record is written.
//! - `NoSpace` and `TooManyOpenFiles` leave everything unchanged.

use std::num::NonZeroUsize;
use std::sync::Arc;
use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::mistake;

use crate::disk::{Disk, DiskFile};
use crate::error::{JournalError, is_no_space};
use crate::header::{HEADER_BYTES, Header};
use crate::limits::{
    ERASE_WITHIN, GROUP_BYTES_MAX, RECORD_BYTES_MAX, SEGMENT_BYTES, SEGMENT_BYTES_MAX,
    SEGMENT_BYTES_MIN, SNAPSHOT_JOURNAL_BYTES_MIN, SNAPSHOT_JOURNAL_SHARE, SNAPSHOTS_KEPT,
};
use crate::record::{Builder, Seed};
use crate::segment::{self, SEGMENT, Spare, SpareJob};
use crate::snapshot::{self, Snapshot, SnapshotJob};
use crate::stats::Stats;
use crate::store::StoreId;
use crate::voter_state;

/// When a commit is acknowledged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Durability {
    /// After its sync. It survives a power cut.
    #[default]
    Always,
    /// After its write. It survives a crash of the process at once, and a power cut once it is synced, at most
    /// [`crate::limits::SYNC_INTERVAL`] later.
    Interval,
    /// After its write. It survives a crash of the process. The operating system decides when it survives a power cut;
    /// the journal only syncs at the end of a segment.
    Never,
}

/// The options of a journal.
#[derive(Clone, Debug)]
pub struct Options {
    /// The id of the store if it is created. An existing one keeps its id.
    pub new_store: StoreId,
    /// The name of this node. An existing store must have the same name, except with `keeps_node`.
    pub node: String,
    /// Whether an existing store keeps its name if `node` differs. This is for names that were not configured, such
    /// as the host name, which can change.
    pub keeps_node: bool,
    /// When a commit is acknowledged.
    pub durability: Durability,
    /// The size of new segments in bytes, clamped to [`SEGMENT_BYTES_MIN`] and [`SEGMENT_BYTES_MAX`].
    pub segment_bytes: u64,
    /// By how many bytes the journal must grow before a snapshot.
    pub snapshot_journal_bytes_min: u64,
    /// The time until no file has the id of an erased user any more. The files that have it are replaced by three
    /// snapshots.
    pub erase_within: Duration,
    /// The number of threads during recovery.
    pub threads: NonZeroUsize,
}

impl Options {
    /// The default options.
    #[must_use]
    pub fn new(new_store: StoreId, node: impl Into<String>) -> Self {
        Self {
            new_store,
            node: node.into(),
            keeps_node: false,
            durability: Durability::default(),
            segment_bytes: SEGMENT_BYTES,
            snapshot_journal_bytes_min: SNAPSHOT_JOURNAL_BYTES_MIN,
            erase_within: ERASE_WITHIN,
            threads: NonZeroUsize::MIN,
        }
    }
}

/// An open journal. [`Journal::open`] is in [`crate::recovery`].
#[derive(Debug)]
pub struct Journal<D: Disk> {
    pub(crate) disk: D,
    pub(crate) options: Options,
    pub(crate) store: StoreId,
    pub(crate) is_of_older_release: bool,
    pub(crate) active: Active<D::File>,
    /// The number of the next record.
    pub(crate) sequence: u64,
    /// The number of records since the last sync.
    pub(crate) unsynced: u32,
    pub(crate) spare: Option<Spare<D::File>>,
    pub(crate) spares_made: u64,
    pub(crate) poison: Option<JournalError>,
    pub(crate) record: Builder,
    /// At most [`SNAPSHOTS_KEPT`], the oldest first.
    pub(crate) snapshots: Vec<Snapshot>,
    pub(crate) snapshot_number: u64,
    pub(crate) stats: Stats,
}

/// The segment that takes new records.
#[derive(Debug)]
pub(crate) struct Active<F> {
    pub(crate) file: F,
    /// The version in its header.
    pub(crate) version: u32,
    pub(crate) number: u64,
    pub(crate) bytes: u64,
    /// The offset of the next record.
    pub(crate) offset: u64,
}

impl<D: Disk> Journal<D> {
    /// Writes all deltas as one record, and syncs it with [`Durability::Always`]. After a power cut during the call,
    /// either all or none of the deltas are in the journal. Empty deltas are skipped.
    ///
    /// # Errors
    /// - [`JournalError::NoSpace`] and [`JournalError::TooManyOpenFiles`]: nothing was written; retry later.
    /// - [`JournalError::RecordTooLarge`]: nothing was written.
    /// - [`JournalError::Poisoned`]: the record may be found at the next start or not. Until then, all operations fail.
    pub fn commit<'a>(
        &mut self,
        deltas: impl IntoIterator<Item = &'a Delta>,
    ) -> Result<(), JournalError> {
        self.commit_if(deltas, |_, _| true).map(drop)
    }

    /// Writes a delta as one record, if the segment has space for it. Otherwise returns false.
    ///
    /// # Errors
    /// Those of [`Journal::commit`].
    pub(crate) fn commit_in_segment(&mut self, delta: &Delta) -> Result<bool, JournalError> {
        self.commit_if([delta], |active, bytes| active.offset + bytes as u64 <= active.bytes)
    }

    fn commit_if<'a>(
        &mut self,
        deltas: impl IntoIterator<Item = &'a Delta>,
        condition: impl FnOnce(&Active<D::File>, usize) -> bool,
    ) -> Result<bool, JournalError> {
        self.check()?;
        let mut record = std::mem::take(&mut self.record);
        record.fill(deltas);
        let written = match record.entries() {
            0 => Ok(true),
            _ if condition(&self.active, record.size()) => self.append(&mut record).map(|()| true),
            _ => Ok(false),
        };
        record.shrink(2 * GROUP_BYTES_MAX);
        self.record = record;
        written
    }

    /// Replaces the voter state and makes it durable. After a power cut during the call, the old or the new state
    /// exists. This doesn't sync earlier commits.
    ///
    /// # Errors
    /// Those of [`Journal::commit`].
    pub fn write_voter_state(&mut self, state: &[u8]) -> Result<(), JournalError> {
        self.check()?;
        voter_state::write(&self.disk, self.store, state).map_err(|error| self.poison_with(error))
    }

    fn append(&mut self, record: &mut Builder) -> Result<(), JournalError> {
        let size = record.size();
        if size > RECORD_BYTES_MAX {
            return Err(JournalError::RecordTooLarge { bytes: size, bytes_max: RECORD_BYTES_MAX });
        }
        let size = size as u64;
        if self.active.offset + size > self.active.bytes {
            self.rotate(size)?;
        }
        let seed = Seed::new(self.store, self.active.number);
        let bytes = record.seal(seed, self.sequence, self.unsynced);
        if let Err(error) = self.active.file.write_at(self.active.offset, bytes) {
            let name = segment::name(self.active.number);
            // The segment is preallocated, so this only happens on copy-on-write file systems. Unlike a sync, a write
            // can be retried: it goes to the same offset, and a partial record has an invalid checksum.
            return Err(if is_no_space(&error) {
                JournalError::failed("write", &name, error)
            } else {
                self.poison("write", &name, error)
            });
        }
        self.active.offset += size;
        self.sequence += 1;
        self.unsynced += 1;
        self.stats.commits += 1;
        self.stats.committed_bytes += size;
        self.stats.journal_bytes += size;
        self.stats.entries += record.entries();
        mistake!("acknowledged before the sync" => return Ok(()));
        if self.options.durability == Durability::Always { self.sync() } else { Ok(()) }
    }

    /// Makes all commits durable.
    ///
    /// # Errors
    /// [`JournalError::Poisoned`]. All later operations fail too.
    pub fn sync(&mut self) -> Result<(), JournalError> {
        self.check()?;
        if self.unsynced == 0 {
            return Ok(());
        }
        self.stats.syncs += 1;
        if let Err(error) = self.active.file.sync() {
            return Err(self.poison("sync", &segment::name(self.active.number), error));
        }
        self.unsynced = 0;
        Ok(())
    }

    /// Whether there are commits since the last sync.
    #[must_use]
    pub const fn is_unsynced(&self) -> bool {
        self.unsynced > 0
    }

    /// Whether a release before 0.3.0 has created the data folder.
    #[must_use]
    pub const fn is_of_older_release(&self) -> bool {
        self.is_of_older_release
    }

    /// When a commit is acknowledged.
    #[must_use]
    pub const fn durability(&self) -> Durability {
        self.options.durability
    }

    /// The id of the store.
    #[must_use]
    pub const fn store(&self) -> StoreId {
        self.store
    }

    /// The statistics. Their durations are 0, because the journal has no clock.
    #[must_use]
    pub fn stats(&self) -> Stats {
        let snapshot_bytes = self.snapshots.last().map_or(0, |snapshot| snapshot.bytes);
        Stats { snapshot_bytes, ..self.stats }
    }

    /// A job that preallocates the file of the next segment, unless there is one. Pass its result to
    /// [`Journal::add_spare`]. Without a spare, the commit that needs a new segment has to allocate it.
    pub fn spare_job(&mut self) -> Option<SpareJob<D>> {
        let wanted = self.spare.is_none() && self.poison.is_none();
        wanted.then(|| self.new_spare(HEADER_BYTES as u64))
    }

    /// Adds a preallocated file for the next segment.
    pub fn add_spare(&mut self, spare: Spare<D::File>) {
        self.spare = Some(spare);
    }

    fn new_spare(&mut self, bytes_min: u64) -> SpareJob<D> {
        self.spares_made += 1;
        let usual = self.options.segment_bytes.clamp(SEGMENT_BYTES_MIN, SEGMENT_BYTES_MAX);
        let name = format!("spare-{:010}.tmp", self.spares_made);
        SpareJob { disk: self.disk.clone(), name, bytes: usual.max(bytes_min) }
    }

    /// Ends a segment of an earlier release. An earlier release could not read what this one writes, and should say so
    /// instead of calling the segment damaged. On a full disk the records go into the old segment, and are as safe.
    pub(crate) fn end_older_segment(&mut self) -> Result<(), JournalError> {
        match self.rotate(0) {
            Err(error) if error.is_transient() => Ok(()),
            rotated => rotated,
        }
    }

    /// Ends the segment and begins the next one, with space for a record of `record_bytes`.
    fn rotate(&mut self, record_bytes: u64) -> Result<(), JournalError> {
        let bytes_min = HEADER_BYTES as u64 + record_bytes;
        let spare = match self.spare.take_if(|spare| spare.bytes >= bytes_min) {
            Some(spare) => spare,
            None => self.new_spare(bytes_min).run().map_err(|error| self.poison_with(error))?,
        };
        if let Err(error) = self.sync() {
            self.spare = Some(spare);
            return Err(error);
        }
        let number = self.active.number + 1;
        let name = segment::name(number);
        match self.disk.rename(&spare.name, &name) {
            Ok(()) => {}
            Err(error) if is_no_space(&error) => {
                self.spare = Some(spare);
                return Err(JournalError::failed("rename", &name, error));
            }
            Err(error) => return Err(self.poison("rename", &name, error)),
        }
        let Spare { mut file, bytes, .. } = spare;
        if let Err(error) = self.disk.sync_folder() {
            return Err(self.poison("sync the folder of", &name, error));
        }
        begin(&mut file, self.store, number, self.sequence, bytes)
            .map_err(|error| self.poison("begin", &name, error))?;
        self.stats.segments += 1;
        let (version, offset) = (SEGMENT.version, HEADER_BYTES as u64);
        self.active = Active { file, version, number, bytes, offset };
        Ok(())
    }

    /// Whether the journal has grown enough for a snapshot.
    #[must_use]
    pub fn snapshot_is_due(&self) -> bool {
        let last = self.snapshots.last().map_or(0, |snapshot| snapshot.bytes);
        self.poison.is_none()
            && self.stats.journal_bytes
                >= self.options.snapshot_journal_bytes_min.max(last / SNAPSHOT_JOURNAL_SHARE)
    }

    /// Ends the segment, and returns a job that writes a snapshot. Pass its result to [`Journal::snapshot_written`] or
    /// [`Journal::snapshot_failed`] before the next snapshot.
    ///
    /// The snapshot replaces all earlier segments. This is correct because each delta is merged into the state before
    /// it is committed.
    ///
    /// # Errors
    /// Those of [`Journal::commit`].
    pub fn begin_snapshot(&mut self) -> Result<SnapshotJob<D>, JournalError> {
        self.check()?;
        if self.active.offset > HEADER_BYTES as u64 {
            self.rotate(0)?;
        }
        self.snapshot_number += 1;
        Ok(SnapshotJob {
            disk: self.disk.clone(),
            store: self.store,
            number: self.snapshot_number,
            first_segment: self.active.number,
            first_sequence: self.sequence,
            journal_bytes: std::mem::take(&mut self.stats.journal_bytes),
        })
    }

    /// Registers a new snapshot, and removes files that the two newest snapshots don't need.
    ///
    /// # Errors
    /// [`JournalError::Io`] if a file can't be removed. This is harmless, and is retried after the next snapshot and
    /// at the next start.
    pub fn snapshot_written(&mut self, snapshot: Snapshot) -> Result<(), JournalError> {
        assert!(
            snapshot.first_segment <= self.active.number,
            "a snapshot begins with an existing segment"
        );
        self.snapshots.push(snapshot);
        let surplus = self.snapshots.len().saturating_sub(SNAPSHOTS_KEPT);
        self.snapshots.drain(..surplus);
        self.stats.snapshots += 1;
        self.remove_surplus()
    }

    /// Registers a failed snapshot. The next one is due at once.
    pub fn snapshot_failed(&mut self, journal_bytes: u64) {
        self.stats.journal_bytes += journal_bytes;
    }

    /// Removes files that the newest snapshots don't need: first snapshots, so that none remains without its segments,
    /// then segments, the oldest first.
    pub(crate) fn remove_surplus(&mut self) -> Result<(), JournalError> {
        if self.snapshots.len() < SNAPSHOTS_KEPT {
            // Should the only snapshot be damaged, the whole journal is needed.
            return Ok(());
        }
        let oldest = self.snapshots[0];
        let failed =
            |error| JournalError::failed("remove old files from", "the data folder", error);
        let names = self.disk.list().map_err(failed)?;
        let old_snapshot =
            |name: &&String| snapshot::number(name).is_some_and(|n| n < oldest.number);
        let old_segment =
            |name: &&String| segment::number(name).is_some_and(|n| n < oldest.first_segment);
        let (snapshots, segments) =
            (names.iter().filter(old_snapshot), names.iter().filter(old_segment));
        let mut removed = 0;
        for name in snapshots.chain(segments) {
            self.disk.remove(name).map_err(failed)?;
            removed += 1;
        }
        self.stats.segments = self.active.number - oldest.first_segment + 1;
        if removed > 0 {
            self.disk.sync_folder().map_err(failed)?;
        }
        self.stats.oldest_snapshot = oldest.number;
        Ok(())
    }

    fn check(&self) -> Result<(), JournalError> {
        self.poison.clone().map_or(Ok(()), Err)
    }

    fn poison(&mut self, action: &'static str, file: &str, error: std::io::Error) -> JournalError {
        self.poison_with(JournalError::Io {
            action,
            file: file.to_owned(),
            source: Arc::new(error),
        })
    }

    /// Like [`Journal::poison`], except if the operation can be retried.
    fn poison_with(&mut self, error: JournalError) -> JournalError {
        match error {
            JournalError::Io { action, file, source } => {
                let error = JournalError::Poisoned { action, file, source };
                self.poison = Some(error.clone());
                error
            }
            other => other,
        }
    }
}

/// Writes the header of a new segment and makes it durable.
pub(crate) fn begin<F: DiskFile>(
    file: &mut F,
    store: StoreId,
    number: u64,
    sequence: u64,
    bytes: u64,
) -> std::io::Result<()> {
    let header = Header { version: SEGMENT.version, store, number, first: sequence, second: bytes };
    file.write_at(0, &header.encode(&SEGMENT))?;
    file.sync()
}
