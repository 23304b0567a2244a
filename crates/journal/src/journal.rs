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
use likewise_state::removals::Removals;

use crate::disk::{Disk, DiskFile};
use crate::error::{JournalError, is_no_space};
use crate::header::{Begun, HEADER_BYTES, Header};
use crate::limits::{
    ERASE_WITHIN, GROUP_BYTES_MAX, RECORD_BYTES_MAX, SEGMENT_BYTES, SEGMENT_BYTES_MAX,
    SEGMENT_BYTES_MIN, SNAPSHOT_JOURNAL_BYTES_MIN,
};
use crate::newest;
use crate::record::{Builder, Seed};
use crate::runs::Runs;
use crate::segment::{self, SEGMENT, Segment, Spare, SpareJob};
use crate::snapshot::Snapshot;
use crate::stats::Stats;
use crate::store::StoreId;
use crate::tail::{Position, SharedExtent, Tail};

mod snapshots;
mod retention;
mod adoption;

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
    /// A random number for this start. By default it is taken from `new_store`.
    pub run: u64,
    /// The time in seconds since 1970, until [`Journal::set_time`].
    pub now: u32,
    /// The name of this node. An existing store must have the same name, except with `keeps_node`.
    pub node: String,
    /// Whether an existing store keeps its name if `node` differs. This is for names that were not configured, such
    /// as the host name, which can change.
    pub keeps_node: bool,
    /// Whether the store opens even if its newest segments are gone. This is for a node that refills itself from its backup.
    pub accepts_lost_end: bool,
    /// When a commit is acknowledged.
    pub durability: Durability,
    /// The size of new segments in bytes, clamped to [`SEGMENT_BYTES_MIN`] and [`SEGMENT_BYTES_MAX`].
    pub segment_bytes: u64,
    /// By how many bytes the journal must grow before a snapshot.
    pub snapshot_journal_bytes_min: u64,
    /// The time until no file has the id of an erased user any more. The files that have it are replaced by three
    /// snapshots.
    pub erase_within: Duration,
    /// How long a closed segment stays for [readers](crate::tail), at most half of `erase_within`.
    pub keep_changes: Duration,
    /// The number of threads during recovery.
    pub threads: NonZeroUsize,
}

impl Options {
    /// The default options.
    #[must_use]
    pub fn new(new_store: StoreId, node: impl Into<String>) -> Self {
        Self {
            new_store,
            run: u128::from_le_bytes(new_store.0) as u64,
            now: 0,
            node: node.into(),
            keeps_node: false,
            accepts_lost_end: false,
            durability: Durability::default(),
            segment_bytes: SEGMENT_BYTES,
            snapshot_journal_bytes_min: SNAPSHOT_JOURNAL_BYTES_MIN,
            erase_within: ERASE_WITHIN,
            keep_changes: Duration::ZERO,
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
    pub(crate) active: Active<D::File>,
    /// The number of the next record.
    pub(crate) sequence: u64,
    /// The number of records since the last sync.
    pub(crate) unsynced: u32,
    pub(crate) spare: Option<Spare<D::File>>,
    pub(crate) spares_made: u64,
    pub(crate) poison: Option<JournalError>,
    /// Whether the state has become much smaller since the last snapshot began.
    pub(crate) has_shrunk: bool,
    /// See [`Self::has_lost_end`].
    pub(crate) has_lost_end: bool,
    /// Whether slots of other shards are still to come.
    pub(crate) is_filling: bool,
    pub(crate) record: Builder,
    /// At most [`SNAPSHOTS_KEPT`](crate::limits::SNAPSHOTS_KEPT), the oldest first.
    pub(crate) snapshots: Vec<Snapshot>,
    pub(crate) snapshot_number: u64,
    pub(crate) extent: SharedExtent,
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
        self.commit_with_removals(deltas, [])
    }

    /// Like [`Journal::commit`], but the record also lists the likes that floors have removed, for the change feed.
    ///
    /// # Errors
    /// Those of [`Journal::commit`].
    pub fn commit_with_removals<'a>(
        &mut self,
        deltas: impl IntoIterator<Item = &'a Delta>,
        removals: impl IntoIterator<Item = &'a Removals, IntoIter: Clone>,
    ) -> Result<(), JournalError> {
        let removals = removals.into_iter();
        if removals.clone().any(|removals| removals.is_incomplete) {
            self.forget_runs()?;
        }
        self.commit_if(deltas, removals, |_, _| true).map(drop)
    }

    /// Whether the newest segments have gone missing, and the journal has not been [refilled](Self::note_refilled) since.
    #[must_use]
    pub const fn has_lost_end(&self) -> bool {
        self.has_lost_end
    }

    /// Notes durably that the journal has the changes of a backup in place of any lost end.
    ///
    /// # Errors
    /// If the folder can't be written.
    pub fn note_refilled(&mut self) -> Result<(), JournalError> {
        if self.has_lost_end {
            newest::forget_loss(&self.disk)?;
            self.has_lost_end = false;
        }
        Ok(())
    }

    /// Begins a new run and forgets all earlier ones, because the journal lacks some removals. No bookmark
    /// is valid afterwards, so each reader gets a replay instead of keeping likes that were removed.
    fn forget_runs(&mut self) -> Result<(), JournalError> {
        self.check()?;
        let id = self.extent.lock().runs.current().wrapping_add(1);
        let runs = Runs::default().begin(&self.disk, self.store, id, self.sequence);
        let runs = runs.map_err(|error| self.poison_with(error))?;
        self.extent.lock().runs = runs;
        Ok(())
    }

    /// Writes a delta as one record, if the segment has space for it. Otherwise returns false.
    ///
    /// # Errors
    /// Those of [`Journal::commit`].
    pub(crate) fn commit_in_segment(&mut self, delta: &Delta) -> Result<bool, JournalError> {
        self.commit_if([delta], [], |active, bytes| active.offset + bytes as u64 <= active.bytes)
    }

    /// Writes a record if `condition` accepts its size. Returns whether the changes are in the journal.
    fn commit_if<'a>(
        &mut self,
        deltas: impl IntoIterator<Item = &'a Delta>,
        removals: impl IntoIterator<Item = &'a Removals>,
        condition: impl FnOnce(&Active<D::File>, usize) -> bool,
    ) -> Result<bool, JournalError> {
        self.check()?;
        let mut record = std::mem::take(&mut self.record);
        record.fill(deltas, removals);
        let written = match record.is_empty() {
            true => Ok(true),
            _ if condition(&self.active, record.size()) => self.append(&mut record).map(|()| true),
            _ => Ok(false),
        };
        record.shrink(2 * GROUP_BYTES_MAX);
        self.record = record;
        written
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
        // A record beyond the preallocated size would make recovery reject the whole file.
        debug_assert!(self.active.offset + size <= self.active.bytes, "a record fits its segment");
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
        // Readers see the record before its sync. If a power cut then loses the record, `runs` lets them detect that.
        self.extent.lock().end = self.end();
        self.stats.commits += 1;
        self.stats.committed_bytes += size;
        self.stats.journal_bytes += size;
        self.stats.entries += record.entries();
        mistake!("acknowledged before the sync" => return Ok(()));
        if self.options.durability == Durability::Always { self.sync() } else { Ok(()) }
    }

    pub(crate) const fn end(&self) -> Position {
        Position { record: self.sequence, offset: self.active.offset as u32, skipped: 0 }
    }

    /// A reader of this journal.
    #[must_use]
    pub fn tail(&self) -> Tail<D> {
        Tail { disk: self.disk.clone(), store: self.store, extent: self.extent.clone() }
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

    /// When a commit is acknowledged.
    #[must_use]
    pub const fn durability(&self) -> Durability {
        self.options.durability
    }

    /// See [`Options::erase_within`].
    #[must_use]
    pub const fn erase_within(&self) -> Duration {
        self.options.erase_within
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

    fn allocate(&mut self, bytes_min: u64) -> Result<Spare<D::File>, JournalError> {
        match self.new_spare(bytes_min).run() {
            Err(error) if error.is_no_space() && self.make_room() => self.allocate(bytes_min),
            allocated => allocated,
        }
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
    ///
    /// The order of the steps lets recovery understand the folder after a power cut at any point:
    ///
    /// 1. Get the space. If the disk is full, nothing has changed yet.
    /// 2. Sync the old segment. Recovery treats a torn end as damage in every segment but the last.
    /// 3. Give the new file its name, durably. Otherwise a power cut could lose the file with its acknowledged records.
    /// 4. Write and sync the header. So a file without a valid header has no records, and recovery can reuse it.
    /// 5. Note the new segment as the [newest]. So recovery misses the segment only if it has had a valid header.
    fn rotate(&mut self, record_bytes: u64) -> Result<(), JournalError> {
        let bytes_min = HEADER_BYTES as u64 + record_bytes;
        let spare = match self.spare.take_if(|spare| spare.bytes >= bytes_min) {
            Some(spare) => spare,
            None => self.allocate(bytes_min).map_err(|error| self.poison_with(error))?,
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
        let Spare { file, bytes, .. } = spare;
        if let Err(error) = self.disk.sync_folder() {
            return Err(self.poison("sync the folder of", &name, error));
        }
        assert!(!self.is_unsynced(), "a segment is synced before the next one begins");
        let snapshot = self.snapshots.last().map_or(0, |snapshot| snapshot.number);
        let segment = Segment { number, first: self.sequence, bytes, closed: 0, snapshot };
        self.active = begin(file, self.store, segment, self.options.now)
            .map_err(|error| self.poison("begin", &name, error))?;
        let active_file = self.active.file.second_handle().map(Arc::new);
        let mut extent = self.extent.lock();
        let ended = extent.segments.back_mut().expect("the list has the active segment");
        assert_eq!(ended.number + 1, number, "the numbers of the segments have no gaps");
        ended.closed = self.options.now;
        extent.segments.push_back(segment);
        let ended_file = std::mem::replace(&mut extent.active_file, active_file);
        drop(extent);
        // Closing a file is I/O, which must not happen under the lock.
        drop(ended_file);
        self.stats.segments += 1;
        newest::note(&self.disk, number).map_err(|error| self.poison_with(error))
    }

    /// Fails if the journal is poisoned.
    pub(crate) fn check(&self) -> Result<(), JournalError> {
        self.poison.clone().map_or(Ok(()), Err)
    }

    /// Makes all later operations fail. After a failed write or sync, the kernel may have dropped data and still report
    /// success for the next sync. Only a restart finds out what is on the disk.
    fn poison(&mut self, action: &'static str, file: &str, error: std::io::Error) -> JournalError {
        self.poison_with(JournalError::Io {
            action,
            file: file.to_owned(),
            source: Arc::new(error),
        })
    }

    /// Like [`Journal::poison`] for an [`Io`](JournalError::Io) error. Any other error, such as a full disk, is returned
    /// unchanged, and the operation can be retried.
    pub(crate) fn poison_with(&mut self, error: JournalError) -> JournalError {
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
    mut file: F,
    store: StoreId,
    Segment { number, first, bytes, snapshot, .. }: Segment,
    now: u32,
) -> std::io::Result<Active<F>> {
    let begun = Begun { time: now, snapshot: u32::try_from(snapshot).unwrap_or(u32::MAX) };
    let header = Header { version: SEGMENT.version, store, number, first, second: bytes, begun };
    file.write_at(0, &header.encode(&SEGMENT))?;
    file.sync()?;
    Ok(Active { file, version: header.version, number, bytes, offset: HEADER_BYTES as u64 })
}
