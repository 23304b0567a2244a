//! The likes of a page, with all their ids in one string. A page of 50 likes then takes two allocations instead of 51.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::algebra::value::Time;
use crate::reads::page::Listed;

/// A guess that spares most lists a reallocation.
pub(super) const ID_BYTES_PER_LIKE: usize = 80;

/// A list of likes. Between nodes it is encoded like a `Vec<Listed>`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LikeList {
    ids: String,
    likes: Vec<Item>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Item {
    /// Where the post, the user and the kind begin in `ids`, and where the kind ends.
    bounds: [u32; 4],
    at: Option<Time>,
}

impl LikeList {
    pub(super) fn with_capacity(likes: usize) -> Self {
        let ids = String::with_capacity(likes * ID_BYTES_PER_LIKE);
        Self { ids, likes: Vec::with_capacity(likes) }
    }

    #[inline]
    pub(super) fn push(&mut self, like: Listed<&str>) {
        let mut bounds = [self.ids.len() as u32; 4];
        for (id, end) in [like.post, like.user, like.kind].into_iter().zip(&mut bounds[1..]) {
            if !id.is_empty() {
                self.ids.push_str(id);
            }
            *end = self.ids.len() as u32;
        }
        self.likes.push(Item { bounds, at: like.at });
    }

    /// The number of likes.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.likes.len()
    }

    /// Whether there are no likes.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.likes.is_empty()
    }

    /// The bytes of all ids.
    #[must_use]
    pub const fn id_bytes(&self) -> usize {
        self.ids.len()
    }

    /// Keeps the first `len` likes.
    pub fn truncate(&mut self, len: usize) {
        if let Some(first_removed) = self.likes.get(len) {
            self.ids.truncate(first_removed.bounds[0] as usize);
            self.likes.truncate(len);
        }
    }

    /// The likes in order.
    #[inline]
    pub fn likes(&self) -> impl ExactSizeIterator<Item = Listed<&str>> + DoubleEndedIterator {
        self.likes.iter().map(|item| self.like(item))
    }

    /// The like at an index.
    #[inline]
    pub(super) fn get(&self, index: usize) -> Option<Listed<&str>> {
        self.likes.get(index).map(|item| self.like(item))
    }

    #[inline]
    fn like(&self, &Item { bounds, at }: &Item) -> Listed<&str> {
        let id = |index: usize| &self.ids[bounds[index] as usize..bounds[index + 1] as usize];
        Listed { post: id(0), user: id(1), kind: id(2), at }
    }

    /// Copies of the likes that own their ids.
    #[must_use]
    pub fn to_vec(&self) -> Vec<Listed> {
        self.likes().map(Listed::owned).collect()
    }
}

impl<'a> FromIterator<Listed<&'a str>> for LikeList {
    fn from_iter<I: IntoIterator<Item = Listed<&'a str>>>(likes: I) -> Self {
        let likes = likes.into_iter();
        let mut list = Self::with_capacity(likes.size_hint().0);
        likes.for_each(|like| list.push(like));
        list
    }
}

impl From<Vec<Listed>> for LikeList {
    fn from(likes: Vec<Listed>) -> Self {
        likes.iter().map(Listed::borrowed).collect()
    }
}

impl Serialize for LikeList {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.likes())
    }
}

impl<'de> Deserialize<'de> for LikeList {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::<Listed>::deserialize(deserializer).map(Self::from)
    }
}
