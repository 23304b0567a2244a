//! A write set as it travels to a peer.
//!
//! ```text
//! varint   the bytes of the entries
//! the entries: see likewise_state::delta
//! the untouched likes and the floors to look up, up to the end: a packed list whose numbers are 0
//! ```

use likewise_state::codec::{DecodeCause, DecodeError, Reader, put_varint};
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::packed::Packed;
use likewise_state::slot::Slots;
use likewise_state::state::State;

/// What the answers to some writes rest on. A peer stores the entries, and reports each like of which it knows more.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WriteSet {
    /// The entries that the writes have made or have found.
    pub entries: Delta,
    /// The likes for which the writes have found no entry, and the floors that the writes were to change. The peer only
    /// looks them up, and keeps nothing of them.
    looked_up: Packed,
}

impl WriteSet {
    /// Adds a like that has no entry, or a floor. The kind of the like may be a group.
    pub fn push_lookup<'a>(&mut self, entry: impl Into<Entry<'a>>) {
        self.looked_up.push(entry.into(), 0, None);
    }

    /// What the peer is to look up.
    pub fn lookups(&self) -> impl Iterator<Item = Entry<'_>> {
        self.looked_up.iter_with_groups().map(|(entry, ..)| entry)
    }

    /// The part that concerns these slots. The floor of a user concerns all slots.
    pub(crate) fn within(&self, slots: &Slots, state: &State) -> Self {
        let is_within =
            |entry: &Entry<'_>| entry.post().is_none_or(|post| slots.contains(state.slot(post)));
        let mut part = Self::default();
        for (entry, value) in self.entries.entries().filter(|(entry, _)| is_within(entry)) {
            part.entries.push(entry, value);
        }
        self.lookups().filter(is_within).for_each(|entry| part.push_lookup(entry));
        part
    }

    /// The number of entries and lookups.
    pub(crate) const fn len(&self) -> usize {
        self.entries.len() + self.looked_up.len()
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub(crate) fn bytes(&self) -> usize {
        self.entries.as_bytes().len() + self.looked_up.as_bytes().len()
    }

    pub(crate) fn append(&mut self, other: &Self) {
        self.entries.extend_from(&other.entries);
        self.looked_up.append(&other.looked_up);
    }

    /// Divides the write set into pieces with a [length](Self::len) of at most `len_max`.
    ///
    /// The lookups come last. So a peer has merged the floors of a like before it looks the like up.
    pub(crate) fn split(self, len_max: usize) -> impl Iterator<Item = Self> {
        if self.len() <= len_max {
            return Some(self).into_iter().chain(Vec::new());
        }
        let mut pieces = vec![Self::default(); self.len().div_ceil(len_max)];
        for (number, (entry, value)) in self.entries.entries().enumerate() {
            pieces[number / len_max].entries.push(entry, value);
        }
        for (number, entry) in (self.entries.len()..).zip(self.lookups()) {
            pieces[number / len_max].push_lookup(entry);
        }
        None.into_iter().chain(pieces)
    }

    pub(super) fn put(&self, bytes: &mut Vec<u8>) {
        put_varint(bytes, self.entries.as_bytes().len() as u64);
        bytes.extend_from_slice(self.entries.as_bytes());
        bytes.extend_from_slice(self.looked_up.as_bytes());
    }

    /// Reads what [`Self::put`] appended, up to the end.
    pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let entries_bytes = usize::try_from(reader.varint()?).unwrap_or(usize::MAX);
        let too_long = reader.error(DecodeCause::NumberTooLarge);
        let (entries, looked_up) = reader.rest().split_at_checked(entries_bytes).ok_or(too_long)?;
        Ok(Self {
            entries: Delta::decode(entries.to_vec())?,
            looked_up: Packed::decode(looked_up.to_vec(), |number| number == 0)?,
        })
    }
}
