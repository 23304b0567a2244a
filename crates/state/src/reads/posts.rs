//! The kinds of reactions to a post, and all posts that have likes of the default kind, page by page.

use crate::algebra::id::{Kind, Kinds, Like, PostId};
use crate::state::State;
use crate::storage::likers::Likers;
use crate::storage::slot::{SLOTS, Slots};
use crate::storage::table::NUMBERS_MAX;

/// The bits of a cursor of [`State::scan_posts`].
pub const CURSOR_BITS: u32 = 36;

/// A cursor is the number of a slot times this, plus the number of a post in the slot.
pub const SLOT_POSTS_MAX: u64 = NUMBERS_MAX as u64 + 1;

const _: () = assert!(SLOTS as u64 * SLOT_POSTS_MAX <= 1 << CURSOR_BITS);

impl State {
    /// The next posts in some slots that have likes, and the cursor for the next call, or `None` at the end. The first cursor
    /// is 0. A post that has likes during the whole scan is returned exactly once, because posts keep their numbers. Cursors
    /// are only valid in this process: see [`Self::instance_id`]. O(`limit`): it reads as many posts, and returns those
    /// of them that have likes.
    #[must_use]
    pub fn scan_posts(
        &self,
        slots: &Slots,
        cursor: u64,
        limit: usize,
    ) -> (Vec<String>, Option<u64>) {
        let (mut found, mut read, mut buffer) = (Vec::new(), 0, Vec::new());
        for slot in slots.iter().filter(|&slot| slot as u64 >= cursor / SLOT_POSTS_MAX) {
            let first = cursor.saturating_sub(slot as u64 * SLOT_POSTS_MAX) as u32;
            let posts = &self.store.slots[slot].read().posts;
            for number in first..posts.end() {
                if read == limit {
                    return (found, Some(slot as u64 * SLOT_POSTS_MAX + u64::from(number)));
                }
                read += 1;
                if posts.likers(number).count() > 0
                    && let Some((post, Kind::LIKE)) =
                        posts.ids(&self.store.ids, number, &mut buffer)
                {
                    found.push(post.as_str().to_owned());
                }
            }
        }
        (found, None)
    }

    /// The selected kinds of a post that have likes, by name, with their counts. O(kinds of the post).
    #[must_use]
    pub fn reactions(&self, post: PostId<'_>, kinds: Kinds<'_>) -> Vec<(String, u64)> {
        let with_likes = |kind: Kind<'_>, likers: Likers<'_>| {
            (likers.count() > 0).then(|| (kind.as_str().to_owned(), likers.count()))
        };
        let mut counts = self.map_kinds(post, kinds, with_likes);
        counts.sort_unstable();
        counts
    }

    /// How many kinds the user has used on the post, if the kind of this like is new to the post. Unliked kinds count, because
    /// they stay in memory. O(1) if it is not new, else O(kinds of the post).
    #[must_use]
    pub fn kinds_before(&self, like: Like<'_>) -> Option<usize> {
        if self.has_kind(like.post, like.kind) {
            return None;
        }
        let user = self.store.ids.find_user(like.user);
        Some(self.map_kinds(like.post, Kinds::ALL, |_, likers| likers.length(user?.number)).len())
    }

    /// The work of [`Self::kinds_before`].
    pub(crate) fn work_of_kinds_before(&self, like: Like<'_>) -> u64 {
        if self.has_kind(like.post, like.kind) {
            return 0;
        }
        self.work_to_select(&[like.post], Kinds::ALL)
    }

    fn has_kind(&self, post: PostId<'_>, kind: Kind<'_>) -> bool {
        self.store.read(post, kind, |found, _| found.number.is_some())
    }

    /// The kinds of reactions that a post has, or had until [a moment ago](Self::forget_kinds). O(kinds of the post).
    #[must_use]
    pub fn kinds(&self, post: PostId<'_>) -> Vec<String> {
        self.map_kinds(post, Kinds::ALL, |kind, _| Some(kind.as_str().to_owned()))
    }

    fn map_kinds<T>(
        &self,
        post: PostId<'_>,
        kinds: Kinds<'_>,
        map: impl Fn(Kind<'_>, Likers<'_>) -> Option<T>,
    ) -> Vec<T> {
        self.store
            .select(post, kinds, |all| all.filter_map(|one| map(one.kind, one.likers)).collect())
    }
}
