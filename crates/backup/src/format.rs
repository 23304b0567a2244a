//! The file format of backups.
//!
//! ```text
//! file      preamble, header, blocks, footer
//! preamble  "LIKEWISE BACKUP\n", version (3)          16 bytes and a u32; all numbers are little-endian
//! frame     kind, plain, stored, checksum, payload    u8, three u32, and `stored` bytes
//! header    frame of kind 1: where and when the backup was started, and the totals at that time
//! block     frame of kind 2: a delta (see likewise_state::packed) of `plain` bytes, compressed with DEFLATE (RFC 1951)
//! footer    frame of kind 3: the totals of the blocks, and the SHA-256 of all bytes before this frame
//! ```
//!
//! The checksum is the CRC32C of kind, both lengths and payload. Header and footer are not compressed, so their two
//! lengths are equal. Each block can be read by itself, so that a restore can send a few at a time.
//!
//! Header: varint length and text of the cluster's name, and of the node's name; varints: milliseconds since 1970,
//! posts, likes, users. Footer: varints: blocks, entries, likes, milliseconds since 1970; 32 bytes of SHA-256; in a
//! piece of a continuous backup, varint length and text of a cursor, and its [origin](crate::origin). A varint follows,
//! except in older pieces: 1 if the node has marked the piece's last page as possibly old, and else 0. Later releases may append
//! fields to both, which this release ignores.
//!
//! A varint is LEB128: seven bits in each byte, the lowest first, with the high bit set in all bytes but the last. The
//! time of an entry is a u32 of seconds since 1970.
//!
//! An entry can occur twice. A node writes all floors again after the last like, because a post may have been deleted
//! after its likes were written. [`likewise_state::entry`] lists the ids that stand for each sort of floor.

use likewise_state::codec::{DecodeCause, DecodeError, Reader, put_varint};

/// The first bytes of every backup. They are text, so that people can recognize the file.
pub const MAGIC: &[u8; 16] = b"LIKEWISE BACKUP\n";

/// The media type of a backup.
pub const MEDIA_TYPE: &str = "application/vnd.likewise.backup";

/// The version of the format. Version 1 has no times, and version 2 no generations. Later versions are rejected.
pub const VERSION: u32 = 3;

/// Bytes of magic and version.
pub const PREAMBLE_BYTES: usize = MAGIC.len() + 4;

/// Bytes of a frame before its payload.
pub const FRAME_HEAD_BYTES: usize = 13;

/// Entries in a block, as many as the node accepts in one internal request. A block with more is rejected.
pub const BLOCK_ENTRIES_MAX: usize = 4_096;

/// Uncompressed bytes at which the writer closes a block, even if it has fewer than [`BLOCK_ENTRIES_MAX`] entries.
pub const BLOCK_PLAIN_BYTES: usize = 256 << 10;

/// Maximum uncompressed bytes of a block: a full one, and one more entry with ids of maximum length. A block that
/// declares more is rejected before decompression, and decompression stops at the declared length.
pub const BLOCK_PLAIN_BYTES_MAX: usize = BLOCK_PLAIN_BYTES + (2 << 10);

/// Maximum bytes of a payload in the file. A longer one is rejected before it is read.
/// Incompressible data grows by at most five bytes per 5,000.
pub const STORED_BYTES_MAX: usize = BLOCK_PLAIN_BYTES_MAX + (1 << 10);

/// Bytes of a name in the header. A longer one is rejected.
const NAME_BYTES_MAX: usize = 1 << 10;

/// The kind of a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FrameKind {
    /// Where and when the backup was started.
    Header = 1,
    /// Some entries.
    Block = 2,
    /// The totals.
    Footer = 3,
}

impl FrameKind {
    /// The name, for messages.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Header => "header",
            Self::Block => "block",
            Self::Footer => "footer",
        }
    }

    /// The kind with this number.
    #[must_use]
    pub const fn of(number: u8) -> Option<Self> {
        match number {
            1 => Some(Self::Header),
            2 => Some(Self::Block),
            3 => Some(Self::Footer),
            _ => None,
        }
    }
}

/// Where and when a backup was started, and the totals at that time. Only the blocks determine what it contains.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Header {
    /// The name of the cluster.
    pub cluster: String,
    /// The name of the node.
    pub node: String,
    /// When the backup was started, in milliseconds since 1970, by the node's clock.
    pub begun: u64,
    /// Posts with a like or an unlike. A post with two kinds counts twice.
    pub posts: u64,
    /// Current likes.
    pub likes: u64,
    /// Users with a like or an unlike. With shards, this is the number of the shard with the most users, because a user
    /// can have likes in several shards.
    pub users: u64,
}

/// The totals of a backup.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Footer {
    /// Blocks.
    pub blocks: u64,
    /// Entries in the blocks: likes and unlikes.
    pub entries: u64,
    /// Entries that are likes.
    pub likes: u64,
    /// When the backup was finished, in milliseconds since 1970, by the node's clock.
    pub ended: u64,
    /// The SHA-256 of all bytes before the footer.
    pub sum: [u8; 32],
}

/// The preamble of this version.
#[must_use]
pub fn preamble() -> [u8; PREAMBLE_BYTES] {
    let mut bytes = [0; PREAMBLE_BYTES];
    bytes[..MAGIC.len()].copy_from_slice(MAGIC);
    bytes[MAGIC.len()..].copy_from_slice(&VERSION.to_le_bytes());
    bytes
}

/// Encodes a frame with `payload`, which decompresses to `plain` bytes.
///
/// # Panics
/// If either exceeds its limit.
#[must_use]
pub fn frame(kind: FrameKind, plain: usize, payload: &[u8]) -> Vec<u8> {
    assert!(plain <= BLOCK_PLAIN_BYTES_MAX, "a {} of {plain} bytes", kind.name());
    assert!(payload.len() <= STORED_BYTES_MAX, "{} bytes in a {}", payload.len(), kind.name());
    let mut bytes = Vec::with_capacity(FRAME_HEAD_BYTES + payload.len());
    bytes.push(kind as u8);
    bytes.extend_from_slice(&(plain as u32).to_le_bytes());
    bytes.extend_from_slice(&(payload.len() as u32).to_le_bytes());
    let sum = checksum(&bytes, payload);
    bytes.extend_from_slice(&sum.to_le_bytes());
    bytes.extend_from_slice(payload);
    bytes
}

/// The checksum of a frame, over its first nine bytes and its payload.
#[must_use]
pub fn checksum(head: &[u8], payload: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(head), payload)
}

impl Header {
    /// Encodes the payload of the frame.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        for name in [&self.cluster, &self.node] {
            put_varint(&mut bytes, name.len() as u64);
            bytes.extend_from_slice(name.as_bytes());
        }
        for number in [self.begun, self.posts, self.likes, self.users] {
            put_varint(&mut bytes, number);
        }
        bytes
    }

    /// Decodes the payload of the frame.
    ///
    /// # Errors
    /// The first error and its position.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes);
        Ok(Self {
            cluster: name(&mut reader)?,
            node: name(&mut reader)?,
            begun: reader.varint()?,
            posts: reader.varint()?,
            likes: reader.varint()?,
            users: reader.varint()?,
        })
    }
}

fn name(reader: &mut Reader<'_>) -> Result<String, DecodeError> {
    let len = reader.varint()?;
    if len > NAME_BYTES_MAX as u64 {
        return Err(reader.error(DecodeCause::NumberTooLarge));
    }
    let text = std::str::from_utf8(reader.bytes(len)?).map(str::to_owned);
    text.map_err(|_| reader.error(DecodeCause::NotUtf8))
}

impl Footer {
    /// Encodes the payload of the frame.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        for number in [self.blocks, self.entries, self.likes, self.ended] {
            put_varint(&mut bytes, number);
        }
        bytes.extend_from_slice(&self.sum);
        bytes
    }

    /// Decodes the payload of the frame.
    ///
    /// # Errors
    /// The first error and its position.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes);
        Ok(Self {
            blocks: reader.varint()?,
            entries: reader.varint()?,
            likes: reader.varint()?,
            ended: reader.varint()?,
            sum: reader.array()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn header_and_footer_ignore_fields_of_later_releases() {
        let header = Header {
            cluster: "c\u{e9}".to_owned(),
            node: "n".to_owned(),
            begun: 1 << 41,
            posts: 300,
            likes: u64::MAX,
            users: 0,
        };
        let footer = Footer { blocks: 1, entries: 4_096, likes: 7, ended: 1 << 41, sum: [9; 32] };
        let (mut head, mut foot) = (header.encode(), footer.encode());
        for bytes in [&mut head, &mut foot] {
            bytes.extend_from_slice(b"more");
        }
        assert_eq!((Header::decode(&head), Footer::decode(&foot)), (Ok(header), Ok(footer)));
    }

    #[test]
    fn incompressible_blocks_fit_the_limit() {
        let mut noise = 0x9e37_79b9_7f4a_7c15_u64;
        let bytes: Vec<u8> = std::iter::repeat_with(|| {
            noise ^= noise << 13;
            noise ^= noise >> 7;
            noise ^= noise << 17;
            noise as u8
        })
        .take(BLOCK_PLAIN_BYTES_MAX)
        .collect();
        let stored = crate::deflate::compress(&bytes);
        assert!(stored.len() <= STORED_BYTES_MAX, "{} bytes", stored.len());
    }
}
