//! What the posts of a slot add up to, so that no request has to count them.

use super::{Posts, Slot};
use crate::storage::likers::SlotLikers;

/// The totals of one slot. A post with two kinds of reactions counts twice.
#[derive(Clone, Copy, Default)]
pub(crate) struct SlotTotals {
    pub(crate) likes: u64,
    /// Posts that have likes of the default kind.
    pub(crate) liked_posts: u64,
    /// Posts that a floor has left without entries.
    empty_posts: u64,
}

impl SlotTotals {
    /// Counts all posts. O(posts).
    pub(super) fn of(posts: &Posts) -> Self {
        let mut totals = Self::default();
        for post in posts.numbers() {
            totals.replace(posts, post, Counted::default());
        }
        totals
    }

    /// Counts a post as it is now, in place of what was counted `before`.
    #[inline]
    fn replace(&mut self, posts: &Posts, post: u32, before: Counted) {
        let after = Counted::of(&posts.likers, post);
        self.likes = self.likes + after.likes - before.likes;
        self.empty_posts =
            self.empty_posts + u64::from(after.is_empty) - u64::from(before.is_empty);
        match (before.likes, after.likes) {
            (0, 1..) if posts.is_default_kind(post) => self.liked_posts += 1,
            (1.., 0) if posts.is_default_kind(post) => self.liked_posts -= 1,
            _ => {}
        }
    }
}

/// What one post contributes to the totals.
#[derive(Clone, Copy, Default)]
struct Counted {
    likes: u64,
    is_empty: bool,
}

impl Counted {
    #[inline]
    fn of(likers: &SlotLikers, post: u32) -> Self {
        let likes = likers.of(post).count();
        Self { likes, is_empty: likes == 0 && likers.is_emptied(post) }
    }
}

impl Slot {
    /// Changes the entries or the floors of one post. Every such change must go through this function.
    #[inline]
    pub(crate) fn change<T>(&mut self, post: u32, change: impl FnOnce(&mut SlotLikers) -> T) -> T {
        let before = Counted::of(&self.posts.likers, post);
        let result = change(&mut self.posts.likers);
        self.totals.replace(&self.posts, post, before);
        result
    }

    pub(crate) const fn totals(&self) -> SlotTotals {
        self.totals
    }

    /// The number of posts, without those that a floor has left without entries.
    pub(crate) fn posts_total(&self) -> u64 {
        u64::from(self.posts.numbers().end) - self.totals.empty_posts
    }
}
