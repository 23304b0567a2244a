//! A batch of changes: what is written to the journal and sent to peers.
//!
//! Each entry states that the value of a like is at least the given one. Merging a delta twice, late, or after a newer
//! one changes nothing.
//!
//! Every delta in memory has the latest version. [`Delta::decode_stored`] converts the older versions, which are in old journals
//! and backups.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::algebra::entry::Entry;
use crate::algebra::id::Like;
use crate::algebra::length::CausalLength;
use crate::algebra::value::Value;
use crate::encoding::codec::{DecodeError, Format};
use crate::encoding::packed::{Packed, Unread};

/// A list of (entry, value). An entry can occur more than once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Delta(pub(super) Packed);

impl Default for Delta {
    fn default() -> Self {
        Self(Packed::new(Format::V3))
    }
}

impl Delta {
    /// Appends an entry.
    #[inline]
    pub fn push<'a>(&mut self, entry: impl Into<Entry<'a>>, value: impl Into<Value>) {
        let (entry, value) = (entry.into(), value.into());
        debug_assert!(value != Value::default(), "an untouched like is not a change");
        self.0.push(entry, value.length().value(), value.at());
    }

    /// Appends all entries of another delta, which is left empty. O(bytes), or O(1) if this one is empty.
    pub fn append(&mut self, other: &mut Self) {
        if self.is_empty() {
            std::mem::swap(self, other);
        } else {
            self.extend_from(&std::mem::take(other));
        }
    }

    /// Appends a copy of all entries of another delta. O(bytes).
    pub fn extend_from(&mut self, other: &Self) {
        self.0.append(&other.0);
    }

    /// All entries, for [`Self::take_from`].
    #[must_use]
    pub fn unread(&self) -> Unread<'_> {
        self.0.unread()
    }

    /// Moves entries of another delta here, until none is left or this delta `is_full` at so many entries and bytes.
    /// Returns how many of the moved entries are likes. O(bytes).
    pub fn take_from(
        &mut self,
        unread: &mut Unread<'_>,
        is_full: impl Fn(usize, usize) -> bool,
    ) -> u64 {
        let mut likes = 0;
        let count =
            |number| likes += u64::from(CausalLength::new(number).is_some_and(CausalLength::liked));
        self.0.take_from(unread, is_full, count);
        likes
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

    /// Validates an encoded delta of the latest version. O(bytes).
    ///
    /// # Errors
    /// The first invalid entry and its offset.
    pub fn decode(bytes: Vec<u8>) -> Result<Self, DecodeError> {
        Format::V3.require_in(&bytes)?;
        Packed::decode(bytes, |number| length_of(number).is_some()).map(Self)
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

/// The length that the number of an entry stands for. An untouched like is no change.
pub(super) fn length_of(number: u64) -> Option<CausalLength> {
    CausalLength::new(number).filter(|_| number >= 1)
}

impl Serialize for Delta {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self.as_bytes())
    }
}

impl<'de> Deserialize<'de> for Delta {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes = <&[u8]>::deserialize(deserializer)?;
        Self::decode(bytes.to_vec()).map_err(serde::de::Error::custom)
    }
}
