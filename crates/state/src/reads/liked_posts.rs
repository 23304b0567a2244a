//! The posts that a user likes, page by page, the newest like first.

use std::cmp::Reverse;

use crate::algebra::id::{Kind, UserId};
use crate::algebra::value::{Time, Value};
use crate::indexes::newest_times::Newest;
use crate::indexes::user_posts::PostRef;
use crate::state::State;
use crate::storage::interner::UserIndex;
use crate::storage::prefetch::GROUP_LEN;
use crate::storage::short_id::TextBuffer;

/// A post that a user likes, and since when, if that is known.
pub type TimedPost = (String, Option<Time>);

/// The list of posts that a user ever liked has three or four bytes for each.
const LONG_HISTORY_BYTES: usize = 16 << 10;

impl State {
    /// Whether it takes long to read what a user likes: more than some thousand posts. O(1).
    #[must_use]
    pub fn has_long_history(&self, user: UserId<'_>) -> bool {
        let user = self.users.find(&self.users.key(user.as_str()));
        user.is_some_and(|user| self.user_posts.bytes_of(user) > LONG_HISTORY_BYTES)
    }

    /// How many posts a user likes. O(posts that the user ever liked).
    #[must_use]
    pub fn liked_posts_count(&self, user: UserId<'_>, kind: Kind<'_>) -> u64 {
        self.likes_of(user, kind).len() as u64
    }

    /// The first `limit` posts after `after` that a user likes, the newest like first, and those last whose time is
    /// unknown. Posts with the same time are sorted by the bytes of their ids. O(posts that the user ever liked).
    #[must_use]
    pub fn liked_posts(
        &self,
        user: UserId<'_>,
        kind: Kind<'_>,
        after: Option<(Option<Time>, &str)>,
        limit: usize,
    ) -> Vec<TimedPost> {
        let mut likes = self.likes_of(user, kind);
        likes.retain(|&(_, at)| after.is_none_or(|(time, _)| at <= time));
        let is_between =
            |&&(_, at): &&(PostRef, Option<Time>)| after.is_none_or(|(time, _)| at < time);
        let mut newest = Newest::new(limit);
        likes.iter().filter(is_between).for_each(|&(_, at)| newest.push(at));
        let oldest = newest.oldest();
        likes.retain(|&(_, at)| at >= oldest);
        let mut buffer = TextBuffer::default();
        let mut posts: Vec<TimedPost> = Vec::with_capacity(likes.len());
        for (post, at) in likes {
            let slot = &self.slots[post.slot()].read().posts;
            let (id, _) = slot.ids(post.number(), &self.codec, &mut buffer);
            posts.push((id.as_str().to_owned(), at));
        }
        posts
            .sort_unstable_by(|(one, at), (other, then)| then.cmp(at).then_with(|| one.cmp(other)));
        let is_after = |(post, at): &TimedPost| {
            after.is_none_or(|(time, last)| (Reverse(*at), post.as_str()) > (Reverse(time), last))
        };
        posts.retain(is_after);
        posts.truncate(limit);
        posts
    }

    /// The posts that a user likes now.
    fn likes_of(&self, user: UserId<'_>, kind: Kind<'_>) -> Vec<(PostRef, Option<Time>)> {
        let Some(user) = self.users.find(&self.users.key(user.as_str())) else { return Vec::new() };
        let mut posts = self.user_posts.of(user);
        posts.retain(|post| post.is_default_kind() == kind.is_like());
        let mut likes = Vec::with_capacity(posts.len());
        for group in posts.chunks(GROUP_LEN) {
            group.iter().for_each(|post| {
                self.slots[post.slot()].read().posts.likers.prefetch_set(post.number());
            });
            group.iter().for_each(|post| {
                self.slots[post.slot()].read().posts.likers.prefetch_list(post.number());
            });
            for &post in group {
                let value = self.value_of(user, post, kind);
                likes.extend(value.filter(|value| value.liked()).map(|value| (post, value.at())));
            }
        }
        likes
    }

    /// The value of a like, if it is of this kind.
    fn value_of(&self, user: UserIndex, post: PostRef, kind: Kind<'_>) -> Option<Value> {
        let posts = &self.slots[post.slot()].read().posts;
        let is_kind =
            || posts.ids(post.number(), &self.codec, &mut TextBuffer::default()).1 == kind;
        (kind.is_like() || is_kind()).then(|| posts.likers.of(post.number()).value(user))
    }
}
