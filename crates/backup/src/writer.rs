//! Encodes entries as a backup, one block at a time.

use likewise_state::codec::put_varint;
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::value::Value;

use crate::deflate::compress;
use crate::format::{
    BLOCK_ENTRIES_MAX, BLOCK_PLAIN_BYTES, Footer, FrameKind, Header, frame, preamble,
};
use crate::origin::Origin;
use crate::sha256::Sha256;

/// Encodes a backup: call [`Self::begin`], [`Self::push`] for each entry, then [`Self::finish`],
/// and write the bytes that each returns in this order. Holds one block in memory.
pub struct Writer {
    block: Delta,
    hash: Sha256,
    footer: Footer,
}

impl Writer {
    /// Creates a writer, and returns the first bytes.
    #[must_use]
    pub fn begin(header: &Header) -> (Self, Vec<u8>) {
        let mut writer =
            Self { block: Delta::default(), hash: Sha256::default(), footer: Footer::default() };
        let payload = header.encode();
        let mut bytes = preamble().to_vec();
        bytes.extend_from_slice(&frame(FrameKind::Header, payload.len(), &payload));
        writer.hash.update(&bytes);
        (writer, bytes)
    }

    /// Adds an entry. Returns the bytes of a block once it is full.
    pub fn push<'a>(
        &mut self,
        entry: impl Into<Entry<'a>>,
        value: impl Into<Value>,
    ) -> Option<Vec<u8>> {
        let value = value.into();
        self.block.push(entry, value);
        self.footer.entries += 1;
        self.footer.likes += u64::from(value.liked());
        self.close_if_full()
    }

    /// Adds all entries of a delta, while the iterator runs. It yields the bytes of each block that is full.
    pub fn push_all(&mut self, entries: &Delta) -> impl Iterator<Item = Vec<u8>> {
        let mut unread = entries.unread();
        std::iter::from_fn(move || {
            let before = self.block.len();
            self.footer.likes += self.block.take_from(&mut unread, is_full);
            self.footer.entries += (self.block.len() - before) as u64;
            self.close_if_full()
        })
    }

    /// Returns the bytes of a block that is not full yet, if there is one.
    pub fn flush(&mut self) -> Option<Vec<u8>> {
        (!self.block.is_empty()).then(|| self.close())
    }

    /// Returns the last bytes. `now` is in milliseconds since 1970.
    #[must_use]
    pub fn finish(self, now: u64) -> Vec<u8> {
        self.finish_with(now, &[])
    }

    /// Like [`Self::finish`], for a piece of a continuous backup. Its footer has the cursor of the change feed, the
    /// origin, and whether the node has marked the last page as possibly old.
    ///
    /// # Panics
    /// If the cursor is longer than a block.
    #[must_use]
    pub fn finish_piece(self, now: u64, cursor: &str, origin: &Origin, is_marked: bool) -> Vec<u8> {
        let mut appended = Vec::new();
        put_varint(&mut appended, cursor.len() as u64);
        appended.extend_from_slice(cursor.as_bytes());
        origin.encode(&mut appended);
        put_varint(&mut appended, u64::from(is_marked));
        self.finish_with(now, &appended)
    }

    fn finish_with(mut self, now: u64, appended: &[u8]) -> Vec<u8> {
        let mut bytes = self.flush().unwrap_or_default();
        self.footer.ended = now;
        self.footer.sum = self.hash.sum();
        let mut payload = self.footer.encode();
        payload.extend_from_slice(appended);
        bytes.extend_from_slice(&frame(FrameKind::Footer, payload.len(), &payload));
        bytes
    }

    fn close_if_full(&mut self) -> Option<Vec<u8>> {
        is_full(self.block.len(), self.block.as_bytes().len()).then(|| self.close())
    }

    fn close(&mut self) -> Vec<u8> {
        let block = std::mem::take(&mut self.block);
        let plain = block.as_bytes();
        let bytes = frame(FrameKind::Block, plain.len(), &compress(plain));
        self.hash.update(&bytes);
        self.footer.blocks += 1;
        bytes
    }
}

/// Whether a block with so many entries and bytes takes no more.
const fn is_full(entries: usize, bytes: usize) -> bool {
    entries >= BLOCK_ENTRIES_MAX || bytes >= BLOCK_PLAIN_BYTES
}
