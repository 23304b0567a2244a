//! Encoding and decoding of varints and length-prefixed ids, for all formats on disk and on the wire.
//!
//! Every format starts with a version byte. The [`Reader`] never trusts a length that it has read: it checks it against
//! the rest of the input before it allocates anything, and errors carry the offset.

use crate::algebra::id::{IdError, Kind, PostId, UserId};
use crate::algebra::length::CausalLength;
use crate::algebra::value::Time;

/// The version of all formats that contain entries, on disk and between nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Format {
    /// The causal length of each entry.
    V1 = 1,
    /// Also the time of each like, and floors.
    V2 = 2,
    /// The same bytes, in which large lengths stand for [generations](crate::algebra::generation), and kinds need not be
    /// plain.
    #[default]
    V3 = 3,
}

impl Format {
    /// Checks that bytes from a peer have at least this format.
    pub(crate) fn require_in(self, bytes: &[u8]) -> Result<(), DecodeError> {
        let (found, reader) = Self::read(bytes)?;
        if found < self {
            return Err(reader.error(DecodeCause::OnlyStored(found as u8)));
        }
        Ok(())
    }

    /// The format in the first byte, and a reader of the rest.
    ///
    /// # Errors
    /// If the version is unknown, or missing.
    pub fn read(bytes: &[u8]) -> Result<(Self, Reader<'_>), DecodeError> {
        let mut reader = Reader::new(bytes);
        match reader.byte()? {
            1 => Ok((Self::V1, reader)),
            2 => Ok((Self::V2, reader)),
            3 => Ok((Self::V3, reader)),
            found => Err(reader.error(DecodeCause::UnknownVersion { found, known: 3 })),
        }
    }
}

/// Why bytes could not be decoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("at byte {offset}: {cause}")]
pub struct DecodeError {
    /// How many bytes had been read.
    pub offset: usize,
    /// What is wrong there.
    pub cause: DecodeCause,
}

/// What is wrong with the bytes.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeCause {
    /// The input ends in the middle of an entry.
    #[error("the input ends in the middle of an entry")]
    Truncated,
    /// The first byte is a format version that this release does not support.
    #[error("format version {found} is not supported; this release reads versions up to {known}")]
    UnknownVersion {
        /// The version in the input.
        found: u8,
        /// The latest supported version.
        known: u8,
    },
    /// A peer has sent a format version that is read only from stored data.
    #[error("format version {0} is too old for a link")]
    OnlyStored(u8),
    /// A number does not fit into its field.
    #[error("a number is too large")]
    NumberTooLarge,
    /// The input goes on after its last field.
    #[error("there are bytes after the last field")]
    TrailingBytes,
    /// A text is not UTF-8.
    #[error("a text is not UTF-8")]
    NotUtf8,
    /// A text is not a valid id.
    #[error(transparent)]
    Id(IdError),
    /// A causal length is 0, which is never sent, or above the largest.
    #[error("causal length {0} is not between 1 and {max}", max = CausalLength::MAX)]
    Length(u64),
    /// The first entry refers to the post of an entry before it.
    #[error("the first entry names no post")]
    NothingBefore,
    /// An entry refers to a user number that the stream has not defined.
    #[error("user number {0} is not defined")]
    UnknownUser(u64),
    /// A part of an [image](crate::image) contradicts itself or another part.
    #[error("the {0} is invalid")]
    Image(&'static str),
}

/// Appends `n` as LEB128: seven bits in each byte, the lowest first.
#[inline]
pub fn put_varint(bytes: &mut Vec<u8>, n: u64) {
    for_varint(n, |byte| bytes.push(byte));
}

/// Calls `put` with each byte that [`put_varint`] appends.
#[inline]
pub(crate) fn for_varint(mut n: u64, mut put: impl FnMut(u8)) {
    while n >= 0x80 {
        put((n as u8) | 0x80);
        n >>= 7;
    }
    put(n as u8);
}

/// Takes a varint from the start of bytes that this process has written or checked.
#[inline]
pub(crate) fn take_varint(bytes: &mut &[u8]) -> u64 {
    let (mut n, mut shift) = (0, 0);
    while let [byte, ref rest @ ..] = **bytes {
        *bytes = rest;
        n |= u64::from(byte & 0x7f).wrapping_shl(shift);
        if byte < 0x80 {
            break;
        }
        shift += 7;
    }
    n
}

/// Appends a kind after its length. The default kind is the length 0.
pub fn put_kind(bytes: &mut Vec<u8>, kind: Kind<'_>) {
    let text = if kind.is_like() { "" } else { kind.as_str() };
    bytes.push(text.len() as u8);
    bytes.extend_from_slice(text.as_bytes());
}

/// Decodes untrusted bytes.
#[derive(Clone)]
pub struct Reader<'a> {
    bytes: &'a [u8],
    offset: usize,
}

impl<'a> Reader<'a> {
    /// A reader of all of `bytes`.
    #[must_use]
    pub const fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, offset: 0 }
    }

    /// A reader behind the version byte, which must be `known`.
    ///
    /// # Errors
    /// If the version is another one, or missing.
    pub fn versioned(bytes: &'a [u8], known: u8) -> Result<Self, DecodeError> {
        let mut reader = Self::new(bytes);
        match reader.byte()? {
            found if found == known => Ok(reader),
            found => Err(reader.error(DecodeCause::UnknownVersion { found, known })),
        }
    }

    /// Whether everything has been read.
    #[must_use]
    pub const fn is_at_end(&self) -> bool {
        self.offset == self.bytes.len()
    }

    /// An error at the current offset.
    #[must_use]
    pub const fn error(&self, cause: DecodeCause) -> DecodeError {
        DecodeError { offset: self.offset, cause }
    }

    /// The next byte.
    ///
    /// # Errors
    /// At the end of the input.
    pub fn byte(&mut self) -> Result<u8, DecodeError> {
        let byte =
            *self.bytes.get(self.offset).ok_or_else(|| self.error(DecodeCause::Truncated))?;
        self.offset += 1;
        Ok(byte)
    }

    /// The next varint.
    ///
    /// # Errors
    /// If it is truncated or has more than 64 bits.
    #[inline]
    pub fn varint(&mut self) -> Result<u64, DecodeError> {
        let mut n = 0u64;
        for shift in (0..64).step_by(7) {
            let byte = self.byte()?;
            let part = u64::from(byte & 0x7f);
            if part << shift >> shift != part {
                return Err(self.error(DecodeCause::NumberTooLarge));
            }
            n |= part << shift;
            if byte < 0x80 {
                return Ok(n);
            }
        }
        Err(self.error(DecodeCause::NumberTooLarge))
    }

    /// The next `N` bytes.
    ///
    /// # Errors
    /// If there are fewer.
    pub fn array<const N: usize>(&mut self) -> Result<[u8; N], DecodeError> {
        let rest = &self.bytes[self.offset..];
        let array = rest.first_chunk().ok_or_else(|| self.error(DecodeCause::Truncated))?;
        self.offset += N;
        Ok(*array)
    }

    /// The next `len` bytes.
    ///
    /// # Errors
    /// If there are fewer.
    pub fn bytes(&mut self, len: u64) -> Result<&'a [u8], DecodeError> {
        let rest = &self.bytes[self.offset..];
        let len = usize::try_from(len).ok().filter(|&len| len <= rest.len());
        let bytes = &rest[..len.ok_or_else(|| self.error(DecodeCause::Truncated))?];
        self.offset += bytes.len();
        Ok(bytes)
    }

    /// The next varint, which must be less than `end`.
    ///
    /// # Errors
    /// If it is not. The error says `what` it is.
    pub(crate) fn below(&mut self, end: usize, what: &'static str) -> Result<usize, DecodeError> {
        let number = usize::try_from(self.varint()?).ok().filter(|&number| number < end);
        number.ok_or_else(|| self.error(DecodeCause::Image(what)))
    }

    /// All remaining bytes.
    pub fn rest(&mut self) -> &'a [u8] {
        let rest = &self.bytes[self.offset..];
        self.offset = self.bytes.len();
        rest
    }

    fn text(&mut self, len: u64) -> Result<&'a str, DecodeError> {
        let bytes = self.clone().bytes(len)?;
        // An error reports where the text begins.
        let text = std::str::from_utf8(bytes).map_err(|_| self.error(DecodeCause::NotUtf8))?;
        self.offset += text.len();
        Ok(text)
    }

    /// The next post id, of the given length.
    ///
    /// # Errors
    /// If it is truncated or invalid.
    pub fn post(&mut self, len: u64) -> Result<PostId<'a>, DecodeError> {
        let text = self.text(len)?;
        PostId::new(text).map_err(|error| self.error(DecodeCause::Id(error)))
    }

    /// The next kind, as [`put_kind`] writes it.
    ///
    /// # Errors
    /// If it is truncated or invalid.
    pub fn kind(&mut self) -> Result<Kind<'a>, DecodeError> {
        match self.byte()? {
            0 => Ok(Kind::LIKE),
            len => {
                let text = self.text(u64::from(len))?;
                Kind::of_entry(text).map_err(|error| self.error(DecodeCause::Id(error)))
            }
        }
    }

    /// The next user id, after its length.
    ///
    /// # Errors
    /// If it is truncated or invalid.
    pub fn user(&mut self) -> Result<UserId<'a>, DecodeError> {
        let len = self.varint()?;
        let text = self.text(len)?;
        UserId::of_entry(text).map_err(|error| self.error(DecodeCause::Id(error)))
    }

    /// The next time, in four bytes that are 0 if it is unknown.
    ///
    /// # Errors
    /// If it is truncated.
    #[inline]
    pub fn time(&mut self) -> Result<Option<Time>, DecodeError> {
        self.array().map(|seconds| Time::new(u32::from_le_bytes(seconds)))
    }

    /// The next causal length. It is at least 1: a like that was never touched is not sent.
    ///
    /// # Errors
    /// If it is 0 or too large.
    pub fn length(&mut self) -> Result<CausalLength, DecodeError> {
        let n = self.varint()?;
        CausalLength::new(n)
            .filter(|&length| length != CausalLength::UNTOUCHED)
            .ok_or_else(|| self.error(DecodeCause::Length(n)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn varints_round_trip_and_too_large_ones_are_rejected() {
        for n in [0, 1, 127, 128, 300, u64::from(u32::MAX), u64::MAX] {
            let mut bytes = Vec::new();
            put_varint(&mut bytes, n);
            assert_eq!(Reader::new(&bytes).varint(), Ok(n));
            bytes.pop();
            assert!(Reader::new(&bytes).varint().is_err());
        }
        let too_large = [0xff; 11];
        assert_eq!(
            Reader::new(&too_large).varint().unwrap_err().cause,
            DecodeCause::NumberTooLarge
        );
    }

    #[test]
    fn a_length_prefix_beyond_the_input_is_rejected_before_an_allocation() {
        let error = Reader::new(b"ab").post(u64::MAX).unwrap_err();
        assert_eq!(error, DecodeError { offset: 0, cause: DecodeCause::Truncated });
    }
}
