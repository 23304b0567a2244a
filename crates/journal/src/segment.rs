//! Segments: the files of the journal. They are preallocated, filled with records, and read as a whole.
//!
//! A file becomes a segment in three steps, each durable before the next: it is filled with zeros under a temporary
//! name, renamed to `journal-NNNNNNNNNN.log`, and gets a header. So a segment always has its full size, and one
//! without a header has no records.

use std::collections::VecDeque;

use crate::blocks::{self, Rest};
use crate::disk::{Disk, DiskFile};
use crate::error::{Corruption, JournalError, START_EMPTY};
use crate::header::{Begun, FileKind, HEADER_BYTES, Header, number_in};
use crate::limits::{BLOCK_BYTES, SEGMENT_BYTES_MAX};
use crate::record::{ALIGNMENT, RECORD_HEADER_BYTES, Record, Seed};
use crate::store::StoreId;

/// In the header, `first` is the sequence number of the first record, and `second` the size of the file in bytes. The
/// deltas of version 1 have no times, and those up to version 2 no generations. Version 4 added removals, and when a
/// segment began.
pub(crate) const SEGMENT: FileKind =
    FileKind { magic: *b"LIKEJRNL", version: 4, remedy: START_EMPTY };

/// A segment, as readers and the retention know it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Segment {
    pub(crate) number: u64,
    /// The number of its first record.
    pub(crate) first: u64,
    pub(crate) bytes: u64,
    /// When the next one began, in seconds since 1970.
    pub(crate) closed: u32,
    /// A snapshot that began before all of its records, or 0.
    pub(crate) snapshot: u64,
}

pub(crate) fn name(number: u64) -> String {
    format!("journal-{number:010}.log")
}

pub(crate) fn number(name: &str) -> Option<u64> {
    number_in(name, "journal-", ".log")
}

/// The error for a segment that recovery needs and can't find.
pub(crate) fn missing(number: u64) -> JournalError {
    // Without a snapshot, recovery begins at segment 1. But the node may have removed that segment after a snapshot.
    let other_cause = if number == 1 { ", or the snapshot that replaced it is lost" } else { "" };
    JournalError::MissingSegment { file: name(number), other_cause }
}

/// Preallocates the file of a later segment. The job writes the whole file, doesn't use the journal, and can run on any
/// thread.
#[derive(Debug)]
#[must_use]
pub struct SpareJob<D> {
    pub(crate) disk: D,
    pub(crate) name: String,
    pub(crate) bytes: u64,
}

/// A preallocated file: zeros that are durable, so that the disk has reserved the space.
#[derive(Debug)]
pub struct Spare<F> {
    pub(crate) file: F,
    pub(crate) name: String,
    pub(crate) bytes: u64,
}

impl<D: Disk> SpareJob<D> {
    /// Writes the file. After an error, it is removed.
    ///
    /// # Errors
    /// [`JournalError::NoSpace`] on a full disk, else [`JournalError::Io`].
    pub fn run(self) -> Result<Spare<D::File>, JournalError> {
        self.run_with(None)
    }

    /// Like [`Self::run`], but rests after each block, so that commits get their share of the disk.
    pub(crate) fn run_with(self, mut rest: Rest<'_>) -> Result<Spare<D::File>, JournalError> {
        let mut fill = || {
            let mut file = self.disk.create(&self.name)?;
            let zeros = vec![0; BLOCK_BYTES.min(self.bytes as usize)];
            let mut at = 0;
            while at < self.bytes {
                let len = (zeros.len() as u64).min(self.bytes - at);
                blocks::write(&mut file, at, &zeros[..len as usize], &mut rest)?;
                at += len;
            }
            file.sync()?;
            Ok(file)
        };
        match fill() {
            Ok(file) => Ok(Spare { file, name: self.name, bytes: self.bytes }),
            Err(error) => {
                let error = JournalError::failed("prepare", &self.name, error);
                // If this fails too, the next start removes the file.
                let _ = self.disk.remove(&self.name);
                Err(error)
            }
        }
    }
}

/// The content of a segment.
pub(crate) struct Contents<'a> {
    pub(crate) file: &'a str,
    pub(crate) bytes: &'a [u8],
    pub(crate) seed: Seed,
}

/// The end of the records in a segment.
#[derive(Debug)]
pub(crate) struct End {
    /// The offset after the last record.
    pub(crate) offset: usize,
    /// The sequence number of the next record.
    pub(crate) sequence: u64,
    /// What is wrong after the last record, if there is anything else than zeros.
    pub(crate) found: Option<Corruption>,
}

impl<'a> Contents<'a> {
    pub(crate) fn corrupt(&self, offset: usize, found: Corruption) -> JournalError {
        JournalError::corrupt(self.file, offset as u64, found, SEGMENT.remedy)
    }

    /// Calls `each` for all valid records with their offsets.
    pub(crate) fn records(
        &self,
        first: u64,
        mut each: impl FnMut(usize, Record<'a>) -> Result<(), JournalError>,
    ) -> Result<End, JournalError> {
        let (mut offset, mut sequence) = (HEADER_BYTES, first);
        loop {
            let rest = &self.bytes[offset.min(self.bytes.len())..];
            let found = match Record::read(rest, self.seed) {
                Ok(record) if record.sequence == sequence => {
                    each(offset, record)?;
                    offset += record.size();
                    sequence += 1;
                    continue;
                }
                Ok(Record { sequence: found, .. }) => {
                    let what = "record number";
                    let found = Corruption::Number { what, found, expected: sequence };
                    return Err(self.corrupt(offset, found));
                }
                Err(_) if is_zero(rest) => None,
                Err(found) => Some(found),
            };
            return Ok(End { offset, sequence, found });
        }
    }

    /// Whether the invalid data at `end` can be the result of a power cut during writes that were never synced.
    ///
    /// A valid record after the invalid one does not prove damage, because a disk may store unsynced writes in any order.
    /// But each record says how many records before it were unsynced. If a later record shows that the record at `end` had
    /// been synced, then durable data was damaged, and recovery must not drop it silently.
    pub(crate) fn is_torn(&self, end: &End) -> bool {
        let most = (self.bytes.len() / RECORD_HEADER_BYTES) as u64;
        let plausible = end.sequence..=end.sequence.saturating_add(most);
        let first = end.offset.next_multiple_of(ALIGNMENT);
        !(first..self.bytes.len()).step_by(ALIGNMENT).any(|offset| {
            let rest = &self.bytes[offset..];
            Record::may_start(rest)
                && plausible.contains(&Record::sequence_at(rest))
                && Record::read(rest, self.seed).is_ok_and(|record| {
                    record.sequence.saturating_sub(u64::from(record.unsynced)) > end.sequence
                })
        })
    }
}

/// Reads a whole segment file into `bytes`.
pub(crate) fn load<D: Disk>(
    disk: &D,
    name: &str,
    bytes: &mut Vec<u8>,
) -> Result<D::File, JournalError> {
    let failed = |error| JournalError::failed("read", name, error);
    let file = disk.open(name).map_err(failed)?;
    let size = file.size().map_err(failed)?;
    if size > SEGMENT_BYTES_MAX {
        return Err(JournalError::corrupt(name, 0, Corruption::Length(size), SEGMENT.remedy));
    }
    if bytes.len() != size as usize {
        // The allocator hands out pages of zeros for free. In the unoptimized build of the tests, `resize` would write
        // each byte alone, which takes more CPU time than all the rest of a node's start.
        *bytes = vec![0; size as usize];
    }
    file.read_at(0, bytes).map_err(failed)?;
    Ok(file)
}

/// The segments up to `last`, the oldest first, as far back as none is missing or damaged. Reads only their headers.
pub(crate) fn list<D: Disk>(disk: &D, store: StoreId, last: u64) -> VecDeque<Segment> {
    let read = |number| {
        let (name, mut bytes) = (name(number), [0; HEADER_BYTES]);
        disk.open(&name).and_then(|file| file.read_at(0, &mut bytes)).ok()?;
        Header::decode(&bytes, &SEGMENT, &name, store, number).ok()
    };
    let (mut segments, mut next) = (VecDeque::new(), Begun::default());
    for Header { number, first, second: bytes, begun, .. } in (1..=last).rev().map_while(read) {
        let (closed, snapshot) = (next.time, next.snapshot.into());
        segments.push_front(Segment { number, first, bytes, closed, snapshot });
        next = begun;
    }
    segments
}

/// Decodes the header and checks the size of the file.
pub(crate) fn header(
    bytes: &[u8],
    name: &str,
    store: StoreId,
    number: u64,
) -> Result<Header, JournalError> {
    let header = Header::decode(bytes, &SEGMENT, name, store, number)?;
    let (found, expected) = (bytes.len() as u64, header.second);
    if found != expected {
        let found = Corruption::Size { found, expected };
        return Err(JournalError::corrupt(name, 0, found, SEGMENT.remedy));
    }
    Ok(header)
}

/// The length without the zeros at the end.
pub(crate) fn used(bytes: &[u8]) -> usize {
    bytes.iter().rposition(|&byte| byte != 0).map_or(0, |last| last + 1)
}

/// Whether all bytes are zero.
pub(crate) fn is_zero(bytes: &[u8]) -> bool {
    let (chunks, rest) = bytes.as_chunks::<64>();
    rest.iter().all(|&byte| byte == 0)
        && chunks.iter().all(|chunk| chunk.iter().fold(0, |all, byte| all | byte) == 0)
}
