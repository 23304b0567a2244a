//! How the record of a post is found: one hash of the whole id gives both the slot, and the place in the slot's table.
//!
//! The name of the record has the number of the post's folder, and the rest of the id. A lookup does not search for the
//! folder. It finds the record by the hash, and then compares the folder that the record names.

use crate::encoding::digest::DigestKey;
use crate::storage::ids::Ids;
use crate::storage::names::NamesByNumber;
use crate::storage::posts::Name;
use crate::storage::short_id::TextBuffer;
use crate::storage::slot::SLOTS;
use crate::storage::table_key::TableKey;

/// Makes the keys of posts.
pub(crate) struct PostKeys {
    /// All nodes of a cluster have this key, and clients can compute it if the cluster has no secret.
    shared: DigestKey,
    /// Only this node has these numbers. They are mixed into the hash, so that clients can't aim at a place in a table.
    own: [u64; 2],
}

/// The id of a post, prepared for a lookup.
#[derive(Clone, Copy)]
pub(crate) struct PostKey<'a> {
    id: &'a [u8],
    pub(crate) slot: usize,
    pub(crate) hash: u64,
}

/// How well the name of a record fits a [`PostKey`], judged without reading a folder.
pub(crate) enum Fit<'a> {
    /// The record is that of another post, or of another kind.
    None,
    /// The record is that of the post.
    Whole,
    /// The record is that of the post if the folder with this number has this text.
    IfFolderIs(u32, &'a [u8]),
}

impl PostKeys {
    pub(crate) fn new(shared: DigestKey, table: TableKey) -> Self {
        let random = table.derive(b"posts");
        Self { shared, own: [random as u64, (random >> 64) as u64 | 1] }
    }

    #[inline]
    pub(crate) fn of<'a>(&self, id: &'a [u8]) -> PostKey<'a> {
        let shared = self.shared.of_id(id);
        let product = u128::from(shared ^ self.own[0]) * u128::from(self.own[1]);
        let hash = product as u64 ^ (product >> 64) as u64;
        PostKey { id, slot: shared as usize % SLOTS, hash }
    }
}

impl<'a> PostKey<'a> {
    /// Whether the record with this name is that of the post.
    #[inline]
    pub(crate) fn matches(&self, ids: &Ids, name: &[u8]) -> bool {
        match self.fit(ids, name) {
            Fit::None => false,
            Fit::Whole => true,
            Fit::IfFolderIs(folder, text) => {
                ids.folders.with_name(folder, |name| is_folder(name, text)) == Some(true)
            }
        }
    }

    #[inline(always)]
    pub(crate) fn fit(&self, ids: &Ids, name: &[u8]) -> Fit<'a> {
        let Name::Post(folder, rest) = Name::read(name) else { return Fit::None };
        let mut buffer = TextBuffer::default();
        let start = ids.prefixes.decode(rest, &mut buffer).and_then(|rest| self.before(rest));
        match (folder, start) {
            (None, Some([])) => Fit::Whole,
            (Some(folder), Some(text)) => Fit::IfFolderIs(folder, text),
            _ => Fit::None,
        }
    }

    /// The id without this end, if it has that end.
    #[inline(always)]
    fn before(&self, end: &[u8]) -> Option<&'a [u8]> {
        let (start, own_end) = self.id.split_at(self.id.len().checked_sub(end.len())?);
        is_same(own_end, end).then_some(start)
    }
}

/// Whether a folder with this name has this text. A folder is always encoded as text, which follows the first byte.
#[inline]
pub(crate) fn is_folder(name: &[u8], text: &[u8]) -> bool {
    name.get(1..).is_some_and(|name| is_same(name, text))
}

/// Compares short texts as two overlapping blocks. That spares the call of `memcmp`, which also reads beyond a short text,
/// and may then wait for a cache line that was not prefetched.
#[inline(always)]
fn is_same(one: &[u8], other: &[u8]) -> bool {
    #[inline(always)]
    fn have_same_ends<const N: usize>(one: &[u8], other: &[u8]) -> bool {
        (one.first_chunk::<N>() == other.first_chunk())
            & (one.last_chunk::<N>() == other.last_chunk())
    }
    one.len() == other.len()
        && match one.len() {
            8..16 => have_same_ends::<8>(one, other),
            16..32 => have_same_ends::<16>(one, other),
            32..64 => have_same_ends::<32>(one, other),
            _ => one == other,
        }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_of_any_length_differ_if_one_byte_does() {
        for len in 0..140 {
            let text = vec![b'a'; len];
            assert!(is_same(&text, &text.clone()) && !is_same(&text, &vec![b'a'; len + 1]));
            for at in 0..len {
                let mut other = text.clone();
                other[at] = b'b';
                assert!(!is_same(&text, &other), "byte {at} of {len}");
            }
        }
    }
}
