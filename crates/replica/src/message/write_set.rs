//! A write set as it travels to a peer.
//!
//! ```text
//! varint   the bytes of the entries
//! the entries: see likewise_state::delta
//! the untouched likes, up to the end: a packed list whose numbers are 0
//! ```

use likewise_state::codec::{DecodeCause, DecodeError, Reader, put_varint};
use likewise_state::delta::Delta;
use likewise_state::id::Like;
use likewise_state::packed::Packed;

/// What the answers to some writes rest on. A peer stores the entries, and reports each like of which it knows more.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WriteSet {
    /// The entries that the writes have made or have found.
    pub entries: Delta,
    /// The likes for which the writes have found no entry. The peer only looks them up, and keeps nothing of them.
    untouched: Packed,
}

impl WriteSet {
    /// Adds a like that has no entry. Its kind may be a group.
    pub fn push_untouched(&mut self, like: Like<'_>) {
        self.untouched.push(like.into(), 0, None);
    }

    /// The likes that have no entry.
    pub fn untouched(&self) -> impl Iterator<Item = Like<'_>> {
        self.untouched.iter_with_groups().filter_map(|(entry, ..)| entry.like())
    }

    /// The number of entries and untouched likes.
    pub(crate) const fn len(&self) -> usize {
        self.entries.len() + self.untouched.len()
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub(crate) fn bytes(&self) -> usize {
        self.entries.as_bytes().len() + self.untouched.as_bytes().len()
    }

    pub(crate) fn append(&mut self, other: &Self) {
        self.entries.append(&mut other.entries.clone());
        self.untouched.append(&other.untouched);
    }

    /// Divides the write set into pieces with a [length](Self::len) of at most `len_max`.
    ///
    /// The untouched likes come last. So a peer has merged the floors of a like before it looks the like up.
    pub(crate) fn split(self, len_max: usize) -> Vec<Self> {
        if self.len() <= len_max {
            return vec![self];
        }
        let mut pieces = vec![Self::default(); self.len().div_ceil(len_max)];
        for (number, (entry, value)) in self.entries.entries().enumerate() {
            pieces[number / len_max].entries.push(entry, value);
        }
        for (number, like) in (self.entries.len()..).zip(self.untouched()) {
            pieces[number / len_max].push_untouched(like);
        }
        pieces
    }

    pub(super) fn put(&self, bytes: &mut Vec<u8>) {
        put_varint(bytes, self.entries.as_bytes().len() as u64);
        bytes.extend_from_slice(self.entries.as_bytes());
        bytes.extend_from_slice(self.untouched.as_bytes());
    }

    /// Reads what [`Self::put`] appended, up to the end.
    pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let entries_bytes = usize::try_from(reader.varint()?).unwrap_or(usize::MAX);
        let too_long = reader.error(DecodeCause::NumberTooLarge);
        let (entries, untouched) = reader.rest().split_at_checked(entries_bytes).ok_or(too_long)?;
        Ok(Self {
            entries: Delta::decode(entries.to_vec())?,
            untouched: Packed::decode(untouched.to_vec(), |number| number == 0)?,
        })
    }
}
