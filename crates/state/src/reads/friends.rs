//! Which of some users like a post: "liked by Carl, Bob and 40 others".

use std::cmp::Reverse;

use roaring::RoaringBitmap;

use crate::algebra::id::{Kind, PostId, UserId};
use crate::state::State;
use crate::storage::interner::UserIndex;

/// Some users, looked up once for many posts.
pub struct Friends(RoaringBitmap);

/// Who of some users likes a post.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LikedBy {
    /// How many of them.
    pub likes: u64,
    /// Those of them whose likes are the newest, in the order of [`State::newest`].
    pub users: Vec<String>,
}

impl State {
    /// Looks up some users. O(users).
    #[must_use]
    pub fn friends<'a>(&self, users: impl Iterator<Item = UserId<'a>>) -> Friends {
        let known = users.filter_map(|user| self.users.find(&self.users.key(user.as_str())));
        Friends(known.map(|user| user.0).collect())
    }

    /// Which of these users like a post, and the names of up to `names_max` of them. O(friends), or O(likes of the
    /// post) if it has fewer.
    #[must_use]
    pub fn liked_by(
        &self,
        post: PostId<'_>,
        kind: Kind<'_>,
        friends: &Friends,
        names_max: usize,
    ) -> LikedBy {
        let (key, slot) = self.key(post, kind);
        let mut likers = {
            let slot = self.slots[slot].read();
            let Some(likers) = slot.likers(&key, &self.codec) else { return LikedBy::default() };
            likers.among(&friends.0)
        };
        let likes = likers.len() as u64;
        likers.sort_by_key(|&(_, at)| Reverse(at));
        // Which of the users with the last time are named depends on their ids.
        let last = likers.get(names_max.saturating_sub(1)).map(|&(_, at)| at);
        likers.retain(|&(_, at)| Some(at) >= last);
        // Thousands can have the same time, so only the ids that are among the first so far are copied.
        let mut users: Vec<(_, String)> = Vec::new();
        for (user, at) in likers {
            self.users.with_text(UserIndex(user), |name| {
                let is_before =
                    |(time, other): &(_, String)| (*time, other.as_str()) < (Reverse(at), name);
                if users.len() < names_max || !users.last().is_none_or(is_before) {
                    users.insert(users.partition_point(is_before), (Reverse(at), name.to_owned()));
                    users.truncate(names_max);
                }
            });
        }
        LikedBy { likes, users: users.into_iter().map(|(_, user)| user).collect() }
    }
}
