//! Removals: the likes that floors have taken out of this node's state.
//!
//! A floor is one entry, and does not name the likes that it covers. Consumers of the change feed need them, so the
//! journal keeps removals next to the entries. They are never merged, and never sent to peers.
//!
//! They are encoded as a [`Delta`]: a removal of one like as a like whose user is the [`LikeId`], and one of many likes as
//! the floor of their kind.

use std::fmt;

use crate::algebra::entry::Entry;
use crate::algebra::floor::Floor;
use crate::algebra::id::{Kind, Like, PostId, UserId};
use crate::algebra::length::CausalLength;
use crate::encoding::codec::DecodeError;
use crate::encoding::delta::Delta;
use crate::encoding::hex;

/// A keyed hash of post, kind and user. It is the same on all nodes, and can outlive an erased user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LikeId(pub(crate) u128);

/// Likes of one post and kind are gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Removal<'a> {
    /// The post.
    pub post: PostId<'a>,
    /// The kind, which is never a group.
    pub kind: Kind<'a>,
    /// The like, or `None` for those of all users.
    pub id: Option<LikeId>,
    /// Likes with a greater length have come since, and stay.
    pub length: CausalLength,
}

/// A list of removals.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Removals {
    /// `None` saves an allocation for each batch.
    delta: Option<Box<Delta>>,
    /// Whether some were dropped, because there were too many.
    pub is_incomplete: bool,
}

impl LikeId {
    /// The 32 hexadecimal digits.
    #[must_use]
    pub fn digits(self) -> [u8; 32] {
        hex::digits_of_u128(self.0)
    }
}

impl fmt::Display for LikeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(text(&self.digits()))
    }
}

impl Removals {
    /// Appends a removal.
    pub fn push(&mut self, Removal { post, kind, id, length }: Removal<'_>) {
        let digits = id.map(LikeId::digits);
        let user = digits.as_ref().and_then(|digits| UserId::new(text(digits)).ok());
        let entry = match user {
            Some(user) => Entry::Like(Like { post, kind, user }),
            None => Entry::Floor(Floor::Kind(post, kind)),
        };
        self.delta.get_or_insert_default().push(entry, length);
    }

    /// The removals, in the order in which they were pushed.
    pub fn iter(&self) -> impl Iterator<Item = Removal<'_>> {
        self.delta.iter().flat_map(|delta| delta.entries()).filter_map(|(entry, value)| {
            let (post, kind, id) = match entry {
                Entry::Like(Like { post, kind, user }) => {
                    (post, kind, Some(LikeId(u128::from_str_radix(user.as_str(), 16).ok()?)))
                }
                Entry::Floor(Floor::Kind(post, kind)) => (post, kind, None),
                Entry::Floor(_) => return None,
            };
            Some(Removal { post, kind, id, length: value.length() })
        })
    }

    /// The number of removals.
    #[must_use]
    pub fn len(&self) -> usize {
        self.delta.as_ref().map_or(0, |delta| delta.len())
    }

    /// Whether nothing was removed.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0 && !self.is_incomplete
    }

    /// The encoded removals; no bytes if there are none.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        self.delta.as_ref().map_or(&[], |delta| delta.as_bytes())
    }

    /// Validates encoded removals. O(bytes).
    ///
    /// # Errors
    /// The first invalid one and its offset.
    pub fn decode(bytes: Vec<u8>) -> Result<Self, DecodeError> {
        Self::decode_by(Delta::decode, bytes)
    }

    /// Like [`Self::decode`], and also takes the older versions that a journal may have.
    ///
    /// # Errors
    /// The first invalid one and its offset.
    pub fn decode_stored(bytes: Vec<u8>) -> Result<Self, DecodeError> {
        Self::decode_by(Delta::decode_stored, bytes)
    }

    fn decode_by(
        decode: fn(Vec<u8>) -> Result<Delta, DecodeError>,
        bytes: Vec<u8>,
    ) -> Result<Self, DecodeError> {
        let delta = (!bytes.is_empty()).then(|| decode(bytes)).transpose()?;
        Ok(Self { delta: delta.map(Box::new), is_incomplete: false })
    }
}

fn text(digits: &[u8; 32]) -> &str {
    std::str::from_utf8(digits).expect("digits are ASCII")
}
