//! Finds the valid chunks in a damaged snapshot.
//!
//! A chunk has no magic bytes, and its checksum depends on its index. After a damaged length, both the offset and the
//! index of the next chunk are unknown. The search tries each offset from which lengths lead from chunk to chunk.

use likewise_state::id::ID_BYTES_MAX;
use likewise_state::image;
use likewise_state::state::State;

use super::Folder;
use crate::disk::Disk;
use crate::error::JournalError;
use crate::header::{self, HEADER_BYTES, u32_at};
use crate::snapshot::{self, CHUNK_HEADER_BYTES, FOOTER_BYTES, IMAGE_VERSION, checksum};

/// How many plausible chunks must follow each other before the search computes a checksum.
const CHAIN_MIN: usize = 3;

/// The most chunks that one damaged range can hide: more than an image has, and 128 MiB of a stream.
const HIDDEN_MAX: u64 = 2_048;

/// The chunks that the search tries may have this many times the bytes of the file. Then the rest of the file is lost.
const EFFORT_MAX: usize = 64;

/// Merges what is readable in a damaged snapshot.
pub(super) fn merge<D: Disk>(
    folder: &mut Folder<'_, D>,
    number: u64,
    state: &State,
) -> Result<(), JournalError> {
    let name = snapshot::name(number);
    let bytes = folder.load(&name, u64::MAX)?;
    let mut search =
        Search { bytes: &bytes, number, budget: bytes.len().saturating_mul(EFFORT_MAX) };
    let mut chunks = Vec::new();
    let mut skipped = Vec::new();
    let mut offset = HEADER_BYTES;
    let mut index = 0;
    while offset < bytes.len() && !search.is_footer(offset) {
        if let Some(chunk) = search.valid(offset, index) {
            chunks.push(chunk);
            offset += CHUNK_HEADER_BYTES + chunk.len();
            index += 1;
        } else {
            let damaged = offset;
            (offset, index) = search.after(damaged, index).unwrap_or((bytes.len(), index));
            skipped.push(damaged..offset);
        }
    }
    folder.report_skipped(&name, &skipped);
    let version =
        bytes.first_chunk().filter(|head| header::is_intact(head)).map(|head| u32_at(head, 8));
    let is_image = match version {
        Some(version) => version >= IMAGE_VERSION,
        None => chunks.iter().any(|chunk| !may_be_of_stream(chunk)),
    };
    if is_image {
        image::salvage(state, &chunks, version.map(snapshot::image_format).unwrap_or_default());
    } else {
        state.salvage_chunks(&chunks);
    }
    Ok(())
}

/// A chunk of a stream begins with its version.
const fn may_be_of_stream(chunk: &[u8]) -> bool {
    matches!(chunk, [1 | 2, ..])
}

struct Search<'a> {
    bytes: &'a [u8],
    /// The number of the snapshot.
    number: u64,
    /// The bytes of chunks that may still be tried.
    budget: usize,
}

impl<'a> Search<'a> {
    const fn is_footer(&self, offset: usize) -> bool {
        offset + FOOTER_BYTES == self.bytes.len()
    }

    /// The chunk at `offset` and the checksum that it should have, if its length fits the file.
    fn unchecked(&self, offset: usize) -> Option<(&'a [u8], u32)> {
        let (head, rest) = self.bytes.get(offset..)?.split_at_checked(CHUNK_HEADER_BYTES)?;
        let chunk = rest.get(..u32_at(head, 0) as usize)?;
        (!chunk.is_empty()).then(|| (chunk, u32_at(head, 4)))
    }

    fn valid(&self, offset: usize, index: u64) -> Option<&'a [u8]> {
        let (chunk, sum) = self.unchecked(offset)?;
        (checksum(self.number, index, chunk) == sum).then_some(chunk)
    }

    /// The offset and the index of the first valid chunk after the damaged chunk with this offset and index.
    fn after(&mut self, damaged: usize, index: u64) -> Option<(usize, u64)> {
        if let Some((chunk, _)) = self.unchecked(damaged) {
            let next = damaged + CHUNK_HEADER_BYTES + chunk.len();
            if self.valid(next, index + 1).is_some() {
                return Some((next, index + 1));
            }
        }
        for offset in damaged + 1..self.bytes.len() {
            if self.begins_chain(offset) {
                let (chunk, sum) = self.unchecked(offset)?;
                self.budget = self.budget.checked_sub(chunk.len())?;
                if let Some(index) = self.index_of(chunk, sum, index + 1) {
                    return Some((offset, index));
                }
            }
        }
        None
    }

    /// Whether plausible chunks follow each other from `start` on. The chain must be longer than an id, because a
    /// client can choose an id that looks like chunks.
    fn begins_chain(&self, start: usize) -> bool {
        let mut offset = start;
        let mut chunks = 0;
        while let Some((chunk, _)) = self.unchecked(offset)
            && (may_be_of_stream(chunk) || image::may_be_part(chunk))
        {
            chunks += 1;
            let is_long = chunks >= CHAIN_MIN && offset - start > ID_BYTES_MAX;
            offset += CHUNK_HEADER_BYTES + chunk.len();
            if is_long || self.is_footer(offset) {
                return true;
            }
        }
        false
    }

    /// The index, from `first` on, with which a chunk has this checksum. A CRC is linear: each bit of the index flips
    /// fixed bits of the checksum. So the chunk is read once for each bit, and not once for each index.
    fn index_of(&self, chunk: &[u8], sum: u32, first: u64) -> Option<u64> {
        let end = first + HIDDEN_MAX;
        let of_zero = checksum(self.number, 0, chunk);
        let flips = (0..=end.ilog2()).map(|bit| checksum(self.number, 1 << bit, chunk) ^ of_zero);
        let flips: Vec<u32> = flips.collect();
        (first..end).find(|index| {
            let set = flips.iter().enumerate().filter(|(bit, _)| index >> bit & 1 == 1);
            set.fold(of_zero, |sum, (_, flip)| sum ^ flip) == sum
        })
    }
}
