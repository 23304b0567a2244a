//! Reads the journal while it is written, for the change feed.
//!
//! The journal publishes which segments it has and where it ends. A reader opens the files by itself, so it never
//! waits for a commit, and the journal keeps nothing for it: a reader that is too slow finds its segment gone.

use std::collections::VecDeque;
use std::fs::File;
use std::io;
use std::ops::ControlFlow;

use likewise_state::delta::Delta;
use likewise_state::mistake;
use likewise_state::removals::Removals;

use crate::disk::{Disk, DiskFile};
use crate::error::{Corruption, JournalError};
use crate::header::HEADER_BYTES;
use crate::limits::TAIL_READ_BYTES;
use crate::record::{RECORD_HEADER_BYTES, Record, RecordPart, Seed};
use crate::runs::Runs;
use crate::segment::{self, SEGMENT, Segment};
use crate::snapshot::Snapshot;
use crate::store::StoreId;
use crate::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// A reader of a journal. It can be used from any thread.
#[derive(Clone, Debug)]
pub struct Tail<D> {
    pub(crate) disk: D,
    pub(crate) store: StoreId,
    pub(crate) extent: SharedExtent,
}

/// A position between two changes of a journal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Position {
    /// The number of the record that has the next change.
    pub record: u64,
    /// The offset of that record, unless it is the first of its segment.
    pub offset: u32,
    /// How many entries and removals of the record come before.
    pub skipped: u32,
}

/// How far a reader has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Bookmark {
    /// The run, that is the start of the node, in which the reader has last read.
    pub run: u64,
    /// The end of the journal at that time. The reader may know of all changes before this record.
    pub seen: u64,
    /// Where the reader goes on.
    pub position: Position,
}

/// Changes of a journal.
#[derive(Clone, Debug, Default)]
pub struct Excerpt {
    /// The entries, as they were written.
    pub entries: Delta,
    /// The removals.
    pub removals: Removals,
    /// The position after them.
    pub next: Position,
}

/// The size at which an excerpt is full.
#[derive(Clone, Copy, Debug)]
pub struct Size {
    /// Entries and removals.
    pub changes: usize,
    /// Their bytes.
    pub bytes: usize,
}

/// Why a reader can't go on.
#[derive(Clone, Debug, thiserror::Error)]
pub enum TailError {
    /// The journal is another one, or has lost records that the reader may know of.
    #[error("the node has lost changes, or its data folder is another one")]
    Diverged,
    /// The records are gone.
    #[error("the node no longer has the changes; raise --keep-changes, or read more often")]
    Expired,
    /// A segment is damaged, or can't be read.
    #[error(transparent)]
    Unreadable(#[from] JournalError),
}

/// What the journal has published.
#[derive(Debug, Default)]
pub(crate) struct Extent {
    /// All segments, the oldest first. Their numbers have no gaps.
    pub(crate) segments: VecDeque<Segment>,
    pub(crate) end: Position,
    pub(crate) runs: Runs,
    pub(crate) newest_snapshot: Option<Snapshot>,
    /// The file of the last segment, whatever has become of its name.
    pub(crate) active_file: Option<Arc<File>>,
}

/// Locked only for a moment, and never during I/O.
#[derive(Clone, Debug, Default)]
pub(crate) struct SharedExtent(Arc<Mutex<Extent>>);

impl SharedExtent {
    pub(crate) fn lock(&self) -> MutexGuard<'_, Extent> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<D: Disk> Tail<D> {
    /// The bookmark of a reader that has read everything.
    #[must_use]
    pub fn end(&self) -> Bookmark {
        let extent = self.extent.lock();
        Bookmark { run: extent.runs.current(), seen: extent.end.record, position: extent.end }
    }

    /// Reads the changes after a bookmark, until the excerpt is full or the journal ends.
    ///
    /// # Errors
    /// If the journal can't be continued from there.
    pub fn read(&self, from: Bookmark, size: Size) -> Result<Excerpt, TailError> {
        let mut excerpt = Excerpt { next: from.position, ..Excerpt::default() };
        let end = self.accept(from)?;
        while excerpt.next.record < end && !excerpt.is_full(size) {
            let (segment, next_segment) = self.segment_of(&mut excerpt.next)?;
            self.read_segment(segment, next_segment.min(end), size, &mut excerpt)?;
        }
        Ok(excerpt)
    }

    /// Begins a run with this random id, and forgets all earlier runs. No bookmark is valid afterwards.
    ///
    /// # Errors
    /// If the file of the runs can't be written.
    pub fn forget_runs(&self, id: u64) -> Result<(), JournalError> {
        let first = self.extent.lock().end.record;
        let runs = Runs::default().begin(&self.disk, self.store, id, first)?;
        self.extent.lock().runs = runs;
        Ok(())
    }

    /// Checks that the journal has all that a reader may know of. Returns the number of the next record.
    fn accept(&self, Bookmark { run, seen, position }: Bookmark) -> Result<u64, TailError> {
        // It is not enough that the reader's position exists. The reader got present values from the state, and those may come
        // from any record before `seen`. If a power cut has lost one of these records, the reader may have a change that
        // this node no longer has.
        let seen = seen.max(position.record + u64::from(position.skipped > 0));
        mistake!("a reader is accepted if its position exists" => let seen = position.record);
        let extent = self.extent.lock();
        let is_kept = extent.runs.end_of(run, extent.end.record).is_some_and(|end| seen <= end);
        if is_kept { Ok(extent.end.record) } else { Err(TailError::Diverged) }
    }

    /// The segment that has a position, and the first record after it. Corrects the offset.
    fn segment_of(&self, position: &mut Position) -> Result<(Segment, u64), TailError> {
        let segments = &self.extent.lock().segments;
        mistake!("expired records are skipped" => if position.record < segments[0].first {
            *position = Position { record: segments[0].first, ..Position::default() };
        });
        let after = segments.partition_point(|segment| segment.first <= position.record);
        let segment = segments[after.checked_sub(1).ok_or(TailError::Expired)?];
        if segment.first == position.record {
            position.offset = HEADER_BYTES as u32;
        }
        Ok((segment, segments.get(after).map_or(u64::MAX, |next| next.first)))
    }

    /// Adds the records of a segment up to `end`, until the excerpt is full.
    fn read_segment(
        &self,
        segment: Segment,
        end: u64,
        size: Size,
        excerpt: &mut Excerpt,
    ) -> Result<(), TailError> {
        let name = segment::name(segment.number);
        let failed = |error: io::Error| match error.kind() {
            io::ErrorKind::NotFound => TailError::Expired,
            _ => JournalError::failed("read", &name, error).into(),
        };
        let file = self.disk.open(&name).map_err(failed)?;
        let mut window = Window { file, size: segment.bytes, start: 0, bytes: Vec::new() };
        while excerpt.next.record < end && !excerpt.is_full(size) {
            let Position { record: expected, offset, .. } = excerpt.next;
            let corrupt =
                |found| JournalError::corrupt(&name, offset.into(), found, SEGMENT.remedy);
            let bytes = window.record_at(offset.into()).map_err(failed)?;
            let record =
                Record::read(bytes, Seed::new(self.store, segment.number)).map_err(corrupt)?;
            if record.sequence != expected {
                let (what, found) = ("record number", record.sequence);
                return Err(corrupt(Corruption::Number { what, found, expected }).into());
            }
            if excerpt.add_record(&record, size).map_err(corrupt)?.is_continue() {
                let offset = offset + record.size() as u32;
                excerpt.next = Position { record: expected + 1, offset, skipped: 0 };
            }
        }
        Ok(())
    }
}

impl Excerpt {
    /// Whether it has reached a size.
    #[must_use]
    pub fn is_full(&self, size: Size) -> bool {
        self.entries.len() + self.removals.len() >= size.changes
            || self.entries.as_bytes().len() + self.removals.as_bytes().len() >= size.bytes
    }

    /// Adds entries and then removals after the first `skipped`, until it is full. Returns how many it has added.
    pub fn add(
        &mut self,
        entries: &Delta,
        removals: &Removals,
        skipped: usize,
        size: Size,
    ) -> usize {
        let before = self.entries.len() + self.removals.len();
        for (entry, value) in entries.entries().skip(skipped) {
            if self.is_full(size) {
                break;
            }
            self.entries.push(entry, value);
        }
        for removal in removals.iter().skip(skipped.saturating_sub(entries.len())) {
            if self.is_full(size) {
                break;
            }
            self.removals.push(removal);
        }
        self.entries.len() + self.removals.len() - before
    }

    /// Adds the changes of a record after those that are skipped. Breaks if some are left.
    fn add_record(
        &mut self,
        record: &Record<'_>,
        size: Size,
    ) -> Result<ControlFlow<()>, Corruption> {
        let mut before = 0;
        for part in record.parts() {
            let (entries, removals) = match part? {
                RecordPart::Entries(bytes) => Delta::decode_stored(bytes.to_vec())
                    .map(|entries| (entries, Removals::default())),
                RecordPart::Removals(bytes) => Removals::decode_stored(bytes.to_vec())
                    .map(|removals| (Delta::default(), removals)),
            }
            .map_err(Corruption::Content)?;
            let skipped = (self.next.skipped as usize).saturating_sub(before);
            self.next.skipped += self.add(&entries, &removals, skipped, size) as u32;
            before += entries.len() + removals.len();
            if (self.next.skipped as usize) < before {
                return Ok(ControlFlow::Break(()));
            }
        }
        Ok(ControlFlow::Continue(()))
    }
}

/// The part of a segment that was read last.
struct Window<F> {
    file: F,
    size: u64,
    start: u64,
    bytes: Vec<u8>,
}

impl<F: DiskFile> Window<F> {
    /// The bytes from an offset on, which include the record that begins there unless the file ends before.
    fn record_at(&mut self, offset: u64) -> io::Result<&[u8]> {
        let claimed = Record::claimed_size(self.at(offset, RECORD_HEADER_BYTES)?);
        self.at(offset, claimed)
    }

    fn at(&mut self, offset: u64, len: usize) -> io::Result<&[u8]> {
        if offset + len as u64 > self.start + self.bytes.len() as u64 || offset < self.start {
            let len = self.size.saturating_sub(offset).min(len.max(TAIL_READ_BYTES) as u64);
            self.bytes.resize(len as usize, 0);
            self.start = offset;
            self.file.read_at(offset, &mut self.bytes)?;
        }
        Ok(&self.bytes[(offset - self.start) as usize..])
    }
}
