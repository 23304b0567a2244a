//! A batch of changes: what is written to the journal and sent to peers.
//!
//! Each entry states that the value of a like is at least the given one. Merging a delta twice, late, or after a newer
//! one changes nothing.
//!
//! A delta has version 3 only if one of its lengths or kinds needs it. So release 0.2.0 reads exactly those that it understands.

use std::borrow::Cow;

use crate::algebra::entry::Entry;
use crate::algebra::id::Like;
use crate::algebra::length::CausalLength;
use crate::algebra::life::LIMIT;
use crate::algebra::value::Value;
use crate::encoding::codec::{DecodeError, Format};
use crate::encoding::packed::Packed;
use crate::mistake;

/// A list of (entry, value). An entry can occur more than once.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Delta(Packed);

impl Delta {
    /// Appends an entry.
    #[inline]
    pub fn push<'a>(&mut self, entry: impl Into<Entry<'a>>, value: impl Into<Value>) {
        let (entry, value) = (entry.into(), value.into());
        debug_assert!(value != Value::default(), "an untouched like is not a change");
        if (value.length().needs_lives() || entry.has_new_kind()) && self.0.format() == Format::V2 {
            self.0.require(Format::V3);
        }
        self.0.push(entry, value.length().value(), value.at());
    }

    /// Appends all entries of another delta, which is left empty. O(bytes), or O(1) if this one is empty.
    pub fn append(&mut self, other: &mut Self) {
        if self.is_empty() {
            std::mem::swap(self, other);
        } else {
            self.0.append(&std::mem::take(other).0);
        }
    }

    /// The same entries for readers of `format`. Version 1 has no times.
    #[must_use]
    pub fn in_format(&self, format: Format) -> Cow<'_, Self> {
        mistake!("times are sent to nodes that don't know them" => return Cow::Borrowed(self));
        if self.0.format() <= format {
            return Cow::Borrowed(self);
        }
        let mut delta = Self(Packed::new(format));
        self.entries().for_each(|(entry, value)| delta.push(entry, value));
        Cow::Owned(delta)
    }

    /// The number of entries.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether the delta has no entries.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The encoded delta, as it goes to disk and to peers.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        self.0.as_bytes()
    }

    /// Validates an encoded delta. O(bytes).
    ///
    /// # Errors
    /// The first invalid entry and its offset.
    pub fn decode(bytes: Vec<u8>) -> Result<Self, DecodeError> {
        let mut needs_lives = false;
        let is_length = |number| {
            needs_lives |= number > LIMIT;
            number >= 1 && number <= CausalLength::MAX.value()
        };
        let delta = Self(Packed::decode(bytes, is_length)?);
        let format = delta.0.format();
        if !needs_lives || format >= Format::V3 {
            return Ok(delta);
        }
        let mut renumbered = Self(Packed::new(format));
        delta.entries().for_each(|(entry, value)| renumbered.push(entry, format.read_value(value)));
        Ok(renumbered)
    }

    /// The entries, in the order in which they were pushed.
    pub fn entries(&self) -> impl Iterator<Item = (Entry<'_>, Value)> {
        self.0.iter().map(|(entry, number, at)| {
            let length = CausalLength::new(number).expect("only lengths are pushed or decoded");
            (entry, Value::new(length, at))
        })
    }

    /// The same without floors.
    pub fn likes(&self) -> impl Iterator<Item = (Like<'_>, Value)> {
        self.entries().filter_map(|(entry, value)| Some((entry.like()?, value)))
    }
}
