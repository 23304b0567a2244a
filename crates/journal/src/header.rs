//! The header of segments and snapshots: their first 64 bytes.
//!
//! ```text
//! 0   magic          8 bytes
//! 8   version        u32, like all numbers in little-endian order
//! 12  time           u32, seconds since 1970 when a segment began; else 0
//! 16  store id      16 bytes
//! 32  number         u64, the one in the file's name
//! 40  first          u64, depends on the kind of file
//! 48  second         u64, depends on the kind of file
//! 56  snapshot       u32, the newest snapshot at that time; else 0
//! 60  checksum       u32, CRC32C of the first 60 bytes
//! ```

use crate::error::{Corruption, JournalError};
use crate::limits::NUMBER_MAX;
use crate::store::StoreId;

/// The size of a header in bytes. Records and chunks follow it.
pub(crate) const HEADER_BYTES: usize = 64;

/// A kind of file with a header.
pub(crate) struct FileKind {
    pub(crate) magic: [u8; 8],
    /// The version that this release writes. It reads all up to this one.
    pub(crate) version: u32,
    /// What an operator can do if a file is damaged.
    pub(crate) remedy: &'static str,
}

/// The fields of a header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Header {
    pub(crate) version: u32,
    pub(crate) store: StoreId,
    pub(crate) number: u64,
    pub(crate) first: u64,
    pub(crate) second: u64,
    pub(crate) begun: Begun,
}

/// When a segment began, which is when the one before it was closed. Zeros in snapshots, and before version 4.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Begun {
    pub(crate) time: u32,
    pub(crate) snapshot: u32,
}

impl Header {
    pub(crate) fn encode(&self, kind: &FileKind) -> [u8; HEADER_BYTES] {
        let mut bytes = [0; HEADER_BYTES];
        bytes[..8].copy_from_slice(&kind.magic);
        bytes[8..12].copy_from_slice(&self.version.to_le_bytes());
        bytes[12..16].copy_from_slice(&self.begun.time.to_le_bytes());
        bytes[16..32].copy_from_slice(&self.store.0);
        bytes[32..40].copy_from_slice(&self.number.to_le_bytes());
        bytes[40..48].copy_from_slice(&self.first.to_le_bytes());
        bytes[48..56].copy_from_slice(&self.second.to_le_bytes());
        bytes[56..60].copy_from_slice(&self.begun.snapshot.to_le_bytes());
        let sum = crc32c::crc32c(&bytes[..60]);
        bytes[60..].copy_from_slice(&sum.to_le_bytes());
        bytes
    }

    /// Decodes the header of `file`, which must belong to `store` and have this number.
    pub(crate) fn decode(
        bytes: &[u8],
        kind: &FileKind,
        file: &str,
        store: StoreId,
        number: u64,
    ) -> Result<Self, JournalError> {
        let corrupt = |offset, found| JournalError::corrupt(file, offset, found, kind.remedy);
        let Some(bytes) = bytes.first_chunk::<HEADER_BYTES>() else {
            let (found, expected) = (bytes.len() as u64, HEADER_BYTES as u64);
            return Err(corrupt(0, Corruption::Size { found, expected }));
        };
        if bytes[..8] != kind.magic {
            return Err(corrupt(0, Corruption::Magic));
        }
        // The version is checked before the checksum, so that a later format can change everything after it.
        let version = u32_at(bytes, 8);
        if version > kind.version {
            let (file, known) = (file.to_owned(), kind.version);
            return Err(JournalError::NewerFormat { file, found: version, known });
        }
        if !is_intact(bytes) || version == 0 {
            return Err(corrupt(0, Corruption::Checksum));
        }
        let found = self::store(bytes);
        if found != store {
            return Err(JournalError::StoreMismatch { file: file.into(), found, expected: store });
        }
        let found = u64_at(bytes, 32);
        if found != number {
            let what = "file number";
            return Err(corrupt(32, Corruption::Number { what, found, expected: number }));
        }
        let (first, second) = (u64_at(bytes, 40), u64_at(bytes, 48));
        for (offset, number) in [(32, number), (40, first), (48, second)] {
            if number > NUMBER_MAX {
                return Err(corrupt(offset, Corruption::TooLarge(number)));
            }
        }
        let begun = Begun { time: u32_at(bytes, 12), snapshot: u32_at(bytes, 56) };
        Ok(Self { version, store, number, first, second, begun })
    }
}

/// Whether the checksum of a header matches.
pub(crate) fn is_intact(bytes: &[u8; HEADER_BYTES]) -> bool {
    crc32c::crc32c(&bytes[..60]) == u32_at(bytes, 60)
}

/// The store id in a header, without a check.
pub(crate) fn store(bytes: &[u8; HEADER_BYTES]) -> StoreId {
    let mut store = StoreId([0; 16]);
    store.0.copy_from_slice(&bytes[16..32]);
    store
}

/// The little-endian number at `at`. Panics if it is beyond the end.
pub(crate) fn u32_at(bytes: &[u8], at: usize) -> u32 {
    let mut number = [0; 4];
    number.copy_from_slice(&bytes[at..at + 4]);
    u32::from_le_bytes(number)
}

/// The little-endian number at `at`. Panics if it is beyond the end.
pub(crate) fn u64_at(bytes: &[u8], at: usize) -> u64 {
    let mut number = [0; 8];
    number.copy_from_slice(&bytes[at..at + 8]);
    u64::from_le_bytes(number)
}

/// The number in a file name such as `journal-0000000007.log`.
pub(crate) fn number_in(name: &str, prefix: &str, suffix: &str) -> Option<u64> {
    let digits = name.strip_prefix(prefix)?.strip_suffix(suffix)?;
    let number = digits.parse().ok()?;
    (format!("{number:010}") == digits).then_some(number)
}
