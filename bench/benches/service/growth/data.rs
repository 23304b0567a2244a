//! The likes of a node. Each like is computed from its number, so the benchmark needs no memory for the likes.

use crate::ids::Ids;
use crate::likes::{DAY, END, Like, Random, arrival, hash};

/// The numbers of posts and users begin here, so that their ids have the same length at each size.
const FIRST_NUMBER: u32 = 10_000_000;

/// The popular post gets one in this many likes.
const POPULAR_ONE_IN: u32 = 100;

/// Likes per post, or a few less: the popular post takes some, and a user may be chosen twice.
const LIKES_PER_POST: u32 = 10;

/// The average number of posts that a user likes.
const POSTS_PER_USER: u32 = 20;

/// A year of likes. The posts, the users and the likes of the popular post all grow in proportion to the likes.
#[derive(Clone, Copy)]
pub(super) struct Data {
    pub(super) likes: u32,
}

impl Data {
    pub(super) const fn new(likes: u32) -> Self {
        Self { likes }
    }

    /// The posts besides the popular one.
    const fn posts(self) -> u32 {
        self.likes / LIKES_PER_POST
    }

    const fn users(self) -> u32 {
        self.likes / POSTS_PER_USER
    }

    /// The likes of a post have consecutive numbers, which is the fastest order to load. They arrive within a day.
    pub(super) fn like(self, number: u32) -> Like {
        let at = arrival(number, self.likes);
        if number.is_multiple_of(POPULAR_ONE_IN) {
            return numbered(0, number / POPULAR_ONE_IN, at);
        }
        let mut random = Random::new(number.into());
        numbered(1 + number / LIKES_PER_POST, random.below(self.users()), at - random.below(DAY))
    }

    /// A like of a random user. The popular post gets its usual share of these likes, and random posts get the others.
    pub(super) fn click(self, number: u64) -> Like {
        let mut random = Random::new(hash(number));
        let is_popular = random.below(POPULAR_ONE_IN) == 0;
        let post = if is_popular { 0 } else { 1 + random.below(self.posts()) };
        numbered(post, random.below(self.users()), *END)
    }
}

const fn numbered(post: u32, user: u32, at: u32) -> Like {
    Like { post: FIRST_NUMBER + post, user: FIRST_NUMBER + user, at }
}

/// The lengths of the ids, as text.
pub(super) fn describe_ids() -> String {
    let post_bytes = Ids::Short.post(FIRST_NUMBER).to_string().len();
    let user_bytes = Ids::Short.user(FIRST_NUMBER).to_string().len();
    format!("a post's id has {post_bytes} bytes, and a user's has {user_bytes}")
}
