//! Queries about several users of one post.

use rand::rngs::SmallRng;
use rand::{Rng, RngExt, SeedableRng};
use serde::{Deserialize, Serialize};

use super::{Query, work_of_sets};
use crate::algebra::id::{Kind, Like, PostId, UserId};
use crate::algebra::value::Value;
use crate::state::State;

/// This many prefetched lookups are the work of reading one like.
const LOOKUPS: u64 = 4;

/// Which of several users like some posts, all of which are in one shard.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AreLiked<'a> {
    /// The posts, at least one.
    #[serde(borrow)]
    pub posts: Vec<PostId<'a>>,
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
    /// The users.
    #[serde(borrow)]
    pub users: Vec<UserId<'a>>,
    /// Whether a user has to like all posts, and not only one of them.
    pub is_all: bool,
}

impl Query for AreLiked<'_> {
    /// An answer for each user.
    type Answer = Vec<bool>;

    fn work(&self, _: &State) -> u64 {
        (self.posts.len() * self.users.len()) as u64 / LOOKUPS
    }

    fn answer(&self, state: &State) -> Vec<bool> {
        let &[first, ref others @ ..] = &*self.posts else { return Vec::new() };
        let like = |post, user| Like { post, kind: self.kind, user };
        let likes = state.prefetch(self.users.iter().map(|&user| (like(first, user), user)));
        let is_liked = |(like_of_first, user)| {
            let mut is_liked = state.length(like_of_first).liked();
            for &post in others {
                if is_liked != self.is_all {
                    break;
                }
                is_liked = state.length(like(post, user)).liked();
            }
            is_liked
        };
        likes.map(is_liked).collect()
    }
}

post_query!(AreLiked<'_>; posts);

/// The likes of several users.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ValuesOfUsers<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: PostId<'a>,
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
    /// The users.
    #[serde(borrow)]
    pub users: Vec<UserId<'a>>,
}

impl Query for ValuesOfUsers<'_> {
    type Answer = Vec<Value>;

    fn answer(&self, state: &State) -> Vec<Value> {
        let like = |&user| (Like { post: self.post, kind: self.kind, user }, ());
        let likes = state.prefetch(self.users.iter().map(like));
        likes.map(|(like, ())| state.value(like)).collect()
    }
}

post_query!(ValuesOfUsers<'_>, post);

/// Users of [`RandomLikers`]. Clients may ask for fewer, but another node for any number.
const RANDOM_LIKERS_MAX: usize = 100_000;

/// Random users who like a post.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct RandomLikers<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: PostId<'a>,
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
    /// How many users.
    pub many: usize,
    /// Whether to return each user once at most. Then a post with fewer likes has fewer users.
    pub is_distinct: bool,
    /// Decides who is picked.
    pub seed: u64,
}

impl Query for RandomLikers<'_> {
    type Answer = Vec<String>;

    fn work(&self, state: &State) -> u64 {
        work_of_sets(state.count(self.post, self.kind)) + self.many.min(RANDOM_LIKERS_MAX) as u64
    }

    fn answer(&self, state: &State) -> Vec<String> {
        let likers = state.listing(self.post, self.kind);
        let mut random = SmallRng::seed_from_u64(self.seed);
        let mut users = Vec::new();
        let many = self.many.min(RANDOM_LIKERS_MAX);
        for at in pick(&mut random, likers.len(), many, self.is_distinct) {
            state.for_each_user(&likers, at..at + 1, |name| users.push(name.to_owned()));
        }
        users
    }
}

post_query!(RandomLikers<'_>, post);

/// Picks `many` random indexes below `len`, or as many as there are if they must be distinct.
pub fn pick(random: &mut impl Rng, len: usize, many: usize, is_distinct: bool) -> Vec<usize> {
    if is_distinct || len == 0 {
        return rand::seq::index::sample(random, len, many.min(len)).into_vec();
    }
    (0..many).map(|_| random.random_range(0..len)).collect()
}
