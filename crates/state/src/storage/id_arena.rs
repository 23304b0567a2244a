//! Encoded ids in one arena, found by number: no allocation for an id, and a byte for its offset.
//!
//! The arena consists of chunks that never move once they are full. A single buffer that grows by copying leaves free
//! blocks behind that cost as much memory as the ids. Only the offset of every fourth id is stored; the up to three ids
//! before the wanted one are skipped by their length.

use crate::encoding::codec::Reader;
use crate::storage::prefetch::prefetch;
use crate::storage::short_id::image::{PrefixSet, read_id};
use crate::storage::short_id::{ShortId, encoded_len, erase};

const IDS_PER_OFFSET: u32 = 4;

/// The size of a chunk in bytes. An id never spans two chunks: if it doesn't fit, the next chunk begins early.
const CHUNK_BYTES: usize = 4 << 10;

/// Ids by number, as [`ShortId::write`] writes them.
#[derive(Clone, Default)]
pub(crate) struct IdArena {
    chunks: Vec<Vec<u8>>,
    /// The offset of every fourth id: its chunk times [`CHUNK_BYTES`], plus its offset in the chunk.
    offsets: Vec<u32>,
    len: u32,
}

impl IdArena {
    /// Appends an id with a label and returns its number. O(bytes of the id) amortised.
    pub(crate) fn push(&mut self, label: &str, id: &ShortId<'_>) -> u32 {
        self.push_with(id.encoded_len(label), |chunk| id.write(label, chunk))
    }

    /// Appends an encoded id. O(its bytes) amortised.
    pub(crate) fn push_encoded(&mut self, id: &[u8]) {
        self.push_with(id.len(), |chunk| chunk.extend_from_slice(id));
    }

    /// Appends all encoded ids to `bytes`, and the prefixes that they have to `used`.
    pub(crate) fn write(&self, used: &mut PrefixSet, bytes: &mut Vec<u8>) {
        for ids in &self.chunks {
            let mut reader = Reader::new(ids);
            while !reader.is_at_end() {
                read_id(&mut reader, used).expect("only valid ids are pushed");
            }
            bytes.extend_from_slice(ids);
        }
    }

    fn push_with(&mut self, bytes: usize, write: impl FnOnce(&mut Vec<u8>)) -> u32 {
        let has_room = |chunk: &Vec<u8>| chunk.len() + bytes <= CHUNK_BYTES;
        if !self.chunks.last().is_some_and(has_room) {
            reserve_one(&mut self.chunks);
            self.chunks.push(Vec::new());
        }
        let chunk_number = self.chunks.len() - 1;
        let chunk = &mut self.chunks[chunk_number];
        if self.len.is_multiple_of(IDS_PER_OFFSET) {
            let offset = u32::try_from(chunk_number * CHUNK_BYTES + chunk.len());
            reserve_one(&mut self.offsets);
            self.offsets.push(offset.expect("the ids of a slot or a shard take less than 4 GiB"));
        }
        if chunk.capacity() - chunk.len() < bytes {
            chunk.reserve_exact(bytes.max(chunk.len() / 4).min(CHUNK_BYTES - chunk.len()));
        }
        write(chunk);
        self.len += 1;
        self.len - 1
    }

    /// The encoded id with this number, which must exist. O(1).
    pub(crate) fn get(&self, number: u32) -> &[u8] {
        let (chunk, at, len) = self.position(number);
        &self.chunks[chunk][at..at + len]
    }

    /// Overwrites an id. It keeps its number.
    pub(crate) fn erase(&mut self, number: u32) {
        let (chunk, at, len) = self.position(number);
        erase(&mut self.chunks[chunk][at..at + len]);
    }

    /// The chunk of an id, its offset in there, and its length.
    #[inline]
    fn position(&self, number: u32) -> (usize, usize, usize) {
        let offset = self.offsets[(number / IDS_PER_OFFSET) as usize] as usize;
        let (mut chunk, mut at) = (offset / CHUNK_BYTES, offset % CHUNK_BYTES);
        let mut bytes = &self.chunks[chunk][at..];
        for _ in 0..number % IDS_PER_OFFSET {
            at += encoded_len(bytes);
            if at == self.chunks[chunk].len() {
                (chunk, at) = (chunk + 1, 0);
            }
            bytes = &self.chunks[chunk][at..];
        }
        (chunk, at, encoded_len(bytes))
    }

    /// Prefetches the offset that [`Self::get`] reads first.
    pub(crate) fn prefetch_offset(&self, number: u32) {
        prefetch(&self.offsets[(number / IDS_PER_OFFSET) as usize]);
    }

    /// Prefetches the id, or one of the three before it, which are most often in the same cache line.
    pub(crate) fn prefetch_id(&self, number: u32) {
        let offset = self.offsets[(number / IDS_PER_OFFSET) as usize] as usize;
        prefetch(&self.chunks[offset / CHUNK_BYTES][offset % CHUNK_BYTES]);
    }

    /// The number of ids. O(1).
    pub(crate) const fn len(&self) -> u32 {
        self.len
    }
}

/// Reserves space for one more item, growing a full vector by an eighth. A vector that doubles wastes a third of its
/// memory on average.
pub(crate) fn reserve_one<T>(vec: &mut Vec<T>) {
    if vec.len() == vec.capacity() {
        vec.reserve_exact(1.max(vec.len() / 8));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::short_id::{Prefixes, TextBuffer, label};

    #[test]
    fn ids_of_every_length_are_found_by_their_numbers() {
        let (prefixes, mut ids) = (Prefixes::default(), IdArena::default());
        // Every length up to the longest, so that ids end anywhere in their chunks.
        let id = |n: usize| format!("user-{n}-{}", "x".repeat((n * 7) % 500));
        let kind = |n: usize| if n.is_multiple_of(3) { "heart" } else { "" };
        for n in 0..5_000 {
            assert_eq!(ids.push(kind(n), &prefixes.encode_to_insert(&id(n))), n as u32);
        }
        assert_eq!(ids.len(), 5_000);
        for n in 0..5_000 {
            let encoded = ids.get(n as u32);
            assert_eq!(prefixes.text(encoded, &mut TextBuffer::default()), id(n));
            assert_eq!(label(encoded), kind(n));
        }
    }
}
