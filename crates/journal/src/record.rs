//! A record: the deltas of one group commit, with a checksum.
//!
//! ```text
//! 0   magic       u32
//! 4   length      u32, of the payload
//! 8   sequence    u64, one more than in the record before
//! 16  unsynced    u32, how many records directly before this one may not be durable yet
//! 20  checksum    u32, CRC32C of store id, segment number, bytes 4 to 20, payload
//! 24  payload:    (u32 length, delta) for each delta, then (u32 length + 2^31, removals) for each list of removals
//!     zeros to a multiple of 8
//! ```
//!
//! With `Durability::Always`, `unsynced` is 0. If commits don't wait for a sync, a power cut can lose a record and
//! keep a later one. The count distinguishes this from a damaged record that was durable.
//!
//! The store id is part of the checksum, so that a client can't forge a record inside a post or user id.

use likewise_state::delta::Delta;
use likewise_state::removals::Removals;

use crate::error::Corruption;
use crate::header::{u32_at, u64_at};
use crate::store::StoreId;

/// The bytes before the payload.
pub(crate) const RECORD_HEADER_BYTES: usize = 24;

/// Records begin at multiples of this.
pub(crate) const ALIGNMENT: usize = 8;

const MAGIC: [u8; 4] = *b"\xf1LKr";

/// Set in the length of a list of removals.
const REMOVALS: u32 = 1 << 31;

/// The checksum of store id and segment number, from which the checksums of records continue.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Seed(u32);

impl Seed {
    pub(crate) fn new(store: StoreId, segment: u64) -> Self {
        Self(crc32c::crc32c_append(crc32c::crc32c(&store.0), &segment.to_le_bytes()))
    }

    fn checksum(self, bytes: &[u8]) -> u32 {
        let sum = crc32c::crc32c_append(self.0, &bytes[4..20]);
        crc32c::crc32c_append(sum, &bytes[RECORD_HEADER_BYTES..])
    }
}

/// Encodes records in a buffer that is reused.
#[derive(Debug, Default)]
pub(crate) struct Builder {
    bytes: Vec<u8>,
    entries: u64,
}

impl Builder {
    /// Starts a new record with these deltas and removals. Empty ones are skipped.
    pub(crate) fn fill<'a>(
        &mut self,
        deltas: impl IntoIterator<Item = &'a Delta>,
        removals: impl IntoIterator<Item = &'a Removals>,
    ) {
        self.bytes.clear();
        self.bytes.resize(RECORD_HEADER_BYTES, 0);
        self.entries = 0;
        for delta in deltas.into_iter().filter(|delta| !delta.is_empty()) {
            self.push(delta.as_bytes(), 0);
            self.entries += delta.len() as u64;
        }
        let removals = removals.into_iter().map(Removals::as_bytes);
        removals.filter(|bytes| !bytes.is_empty()).for_each(|bytes| self.push(bytes, REMOVALS));
    }

    fn push(&mut self, part: &[u8], flag: u32) {
        // A length that doesn't fit is far above the largest record, which the caller checks.
        let len = u32::try_from(part.len()).unwrap_or(u32::MAX) | flag;
        self.bytes.extend_from_slice(&len.to_le_bytes());
        self.bytes.extend_from_slice(part);
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.bytes.len() == RECORD_HEADER_BYTES
    }

    pub(crate) const fn entries(&self) -> u64 {
        self.entries
    }

    /// The size on disk, with padding.
    pub(crate) const fn size(&self) -> usize {
        self.bytes.len().next_multiple_of(ALIGNMENT)
    }

    /// Writes the header and returns the whole record.
    pub(crate) fn seal(&mut self, seed: Seed, sequence: u64, unsynced: u32) -> &[u8] {
        let len = (self.bytes.len() - RECORD_HEADER_BYTES) as u32;
        self.bytes[..4].copy_from_slice(&MAGIC);
        self.bytes[4..8].copy_from_slice(&len.to_le_bytes());
        self.bytes[8..16].copy_from_slice(&sequence.to_le_bytes());
        self.bytes[16..20].copy_from_slice(&unsynced.to_le_bytes());
        let sum = seed.checksum(&self.bytes);
        self.bytes[20..24].copy_from_slice(&sum.to_le_bytes());
        self.bytes.resize(self.size(), 0);
        &self.bytes
    }

    /// Frees the memory of an unusually large record.
    pub(crate) fn shrink(&mut self, bytes_max: usize) {
        self.bytes.clear();
        self.bytes.shrink_to(bytes_max);
    }
}

/// A record with a valid checksum.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Record<'a> {
    pub(crate) sequence: u64,
    pub(crate) unsynced: u32,
    payload: &'a [u8],
}

/// An encoded part of a record.
pub(crate) enum RecordPart<'a> {
    Entries(&'a [u8]),
    Removals(&'a [u8]),
}

impl<'a> Record<'a> {
    /// Reads the record at the start of `bytes`.
    pub(crate) fn read(bytes: &'a [u8], seed: Seed) -> Result<Self, Corruption> {
        if !Self::may_start(bytes) {
            return Err(Corruption::Magic);
        }
        let len = u32_at(bytes, 4);
        let whole = RECORD_HEADER_BYTES + len as usize;
        let Some(record) = bytes.get(..whole) else {
            return Err(Corruption::Length(u64::from(len)));
        };
        if seed.checksum(record) != u32_at(bytes, 20) {
            return Err(Corruption::Checksum);
        }
        let payload = &record[RECORD_HEADER_BYTES..];
        Ok(Self { sequence: Self::sequence_at(bytes), unsynced: u32_at(bytes, 16), payload })
    }

    /// Whether `bytes` begins with the magic bytes of a record.
    pub(crate) fn may_start(bytes: &[u8]) -> bool {
        bytes.len() >= RECORD_HEADER_BYTES && bytes[..4] == MAGIC
    }

    /// The size that the record at the start of `bytes` has if it is valid, without padding.
    pub(crate) fn claimed_size(bytes: &[u8]) -> usize {
        RECORD_HEADER_BYTES + if Self::may_start(bytes) { u32_at(bytes, 4) as usize } else { 0 }
    }

    /// The sequence number at the start of a record, without a check.
    pub(crate) fn sequence_at(bytes: &[u8]) -> u64 {
        u64_at(bytes, 8)
    }

    /// The size on disk, with padding.
    pub(crate) const fn size(&self) -> usize {
        (RECORD_HEADER_BYTES + self.payload.len()).next_multiple_of(ALIGNMENT)
    }

    /// The encoded deltas. It ends after an error.
    pub(crate) fn deltas(&self) -> impl Iterator<Item = Result<&'a [u8], Corruption>> + use<'a> {
        self.parts().filter_map(|part| match part {
            Ok(RecordPart::Entries(delta)) => Some(Ok(delta)),
            Ok(RecordPart::Removals(_)) => None,
            Err(found) => Some(Err(found)),
        })
    }

    /// The parts. It ends after an error, which is a length beyond the end of the payload.
    pub(crate) fn parts(
        &self,
    ) -> impl Iterator<Item = Result<RecordPart<'a>, Corruption>> + use<'a> {
        let mut rest = self.payload;
        std::iter::from_fn(move || {
            if rest.is_empty() {
                return None;
            }
            let (len, after) = rest.split_first_chunk::<4>().unwrap_or((&[0xff; 4], &[]));
            let len = u32::from_le_bytes(*len);
            match after.split_at_checked((len & !REMOVALS) as usize) {
                Some((part, after)) => {
                    rest = after;
                    Some(Ok(if len < REMOVALS {
                        RecordPart::Entries(part)
                    } else {
                        RecordPart::Removals(part)
                    }))
                }
                None => {
                    rest = &[];
                    Some(Err(Corruption::Length(u64::from(len))))
                }
            }
        })
    }
}
