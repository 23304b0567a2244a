//! Entries of versions 1 and 2, which are in old journals, snapshots and backups. Links don't take these versions.

use crate::algebra::generation::LIKE_MAX;
use crate::algebra::length::CausalLength;
use crate::algebra::value::Value;
use crate::encoding::codec::{DecodeError, Format};
use crate::encoding::delta::{Delta, length_of};
use crate::encoding::packed::Packed;

impl Format {
    /// The meaning of a value that was written in this format.
    #[inline]
    pub(crate) fn read_value(self, value: Value) -> Value {
        if self < Self::V3 { Value::new(value.length().renumbered(), value.at()) } else { value }
    }
}

impl Delta {
    /// Validates an encoded delta of any version, and converts it to the latest one. O(bytes).
    ///
    /// # Errors
    /// The first invalid entry and its offset.
    pub fn decode_stored(bytes: Vec<u8>) -> Result<Self, DecodeError> {
        Self::decode_stored_with(bytes, |_| {})
    }

    /// Like [`Self::decode_stored`], and calls `on_length` for each entry, before any conversion. That saves a second pass.
    ///
    /// # Errors
    /// The first invalid entry and its offset.
    pub fn decode_stored_with(
        bytes: Vec<u8>,
        mut on_length: impl FnMut(CausalLength),
    ) -> Result<Self, DecodeError> {
        let mut has_large_lengths = false;
        let is_length = |number| {
            has_large_lengths |= number > LIKE_MAX;
            length_of(number).map(&mut on_length).is_some()
        };
        let mut delta = Self(Packed::decode_stored(bytes, is_length)?);
        let format = delta.0.format();
        // Versions 2 and 3 have the same layout. They differ only in the meaning of large lengths.
        if format == Format::V3 || (format == Format::V2 && !has_large_lengths) {
            delta.0.relabel(Format::V3);
            return Ok(delta);
        }
        let mut converted = Self::default();
        for (entry, value) in delta.entries() {
            converted.push(entry, format.read_value(value));
        }
        Ok(converted)
    }
}
