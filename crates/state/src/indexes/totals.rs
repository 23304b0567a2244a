//! What the posts of a slot add up to, so that no request has to count them.

use crate::algebra::floor::Floors;
use crate::algebra::id::Kind;
use crate::algebra::length::CausalLength;
use crate::storage::kinds::own_floors;
use crate::storage::likers::Likers;

/// The totals of one slot, or of one post.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct SlotTotals {
    pub(crate) likes: u64,
    /// Likes and unlikes.
    pub(crate) entries: u64,
    pub(crate) floors: u64,
    /// Posts with entries. One with two kinds of reactions counts twice.
    pub(crate) posts: u64,
    /// Posts that have likes of the default kind.
    pub(crate) liked_posts: u64,
}

impl SlotTotals {
    /// What one kind of a post contributes.
    #[inline]
    pub(crate) fn of(likers: Likers<'_>, kind: Kind<'_>) -> Self {
        Self::new(likers.count(), likers.entries_len(), likers.floors(), kind)
    }

    #[inline]
    pub(crate) fn new(likes: u64, entries: u64, floors: Floors, kind: Kind<'_>) -> Self {
        let floors = own_floors(floors, kind);
        let is_set = |floor| u64::from(floor != CausalLength::UNTOUCHED);
        Self {
            likes,
            entries,
            floors: is_set(floors.kind) + is_set(floors.post),
            posts: u64::from(entries > 0),
            liked_posts: u64::from(likes > 0 && kind.is_like()),
        }
    }

    /// Counts a post as it is `after` a change, in place of what was counted `before`.
    #[inline]
    pub(crate) const fn replace(&mut self, before: Self, after: Self) {
        self.likes = self.likes + after.likes - before.likes;
        self.entries = self.entries + after.entries - before.entries;
        self.floors = self.floors + after.floors - before.floors;
        self.posts = self.posts + after.posts - before.posts;
        self.liked_posts = self.liked_posts + after.liked_posts - before.liked_posts;
    }
}
