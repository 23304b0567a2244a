//! The likes of a site with a long tail, and the posts and users of its requests.

use std::collections::HashSet;
use std::sync::Arc;

use crate::figures::grouped;
use crate::ids::Ids;
use crate::likes::{END, Like, Random, arrival};
use crate::load::write_all;
use crate::protocol::Endpoint;

/// The ids of the likes table.
pub(crate) const IDS: Ids = Ids::At;

/// The post with a tenth of all likes.
pub(crate) const MOST_LIKED_POST: u32 = 0;

/// Draws of a post for each active user. Active users have the lowest numbers, and a tenth of all likes.
const ACTIVE_DRAWS: u32 = 200;

/// Posts in a feed.
const FEED: usize = 50;

/// A long tail: posts are liked and read by Zipf's law.
#[derive(Clone, Copy)]
pub(crate) struct Data {
    pub(crate) likes: u32,
    posts: u32,
    pub(crate) users: u32,
    pub(crate) active_users: u32,
}

impl Data {
    pub(crate) const fn new(likes: u32) -> Self {
        Self { likes, posts: likes, users: likes / 10 * 3, active_users: likes / 10 / ACTIVE_DRAWS }
    }

    /// The distinct likes that each server starts with, in the order of their times.
    pub(crate) fn likes(self) -> Vec<Like> {
        let mut random = Random::new(1);
        let mut drawn = HashSet::new();
        let mut likes = Vec::new();
        for number in 0..self.likes {
            let (post, user) = loop {
                let pair = match number % 10 {
                    0 => (MOST_LIKED_POST, random.below(self.users)),
                    1 => (self.post(&mut random), random.below(self.active_users)),
                    _ => (self.post(&mut random), random.below(self.users)),
                };
                if drawn.insert(pair) {
                    break pair;
                }
            };
            likes.push(Like { post, user, at: arrival(number, self.likes) });
        }
        likes
    }

    pub(crate) fn post(self, random: &mut Random) -> u32 {
        random.zipf(self.posts)
    }

    /// The posts of a feed.
    pub(crate) fn feed(self, random: &mut Random) -> Vec<u32> {
        (0..FEED).map(|_| self.post(random)).collect()
    }

    pub(crate) fn like(self, random: &mut Random) -> Like {
        Like { post: self.post(random), user: random.below(self.users), at: *END }
    }

    /// Uniformly random keys and members, as `valkey-benchmark -r` draws them.
    pub(crate) fn members(self, random: &mut Random, count: usize) -> Vec<Like> {
        let member =
            |_| Like { post: random.below(self.users), user: random.below(self.users), at: *END };
        (0..count).map(member).collect()
    }
}

/// The numbers of likes, posts and users, as text.
pub(crate) fn describe(likes: &[Like]) -> String {
    let distinct = |number: fn(&Like) -> u32| {
        grouped(likes.iter().map(number).collect::<HashSet<_>>().len() as f64)
    };
    let (posts, users) = (distinct(|like| like.post), distinct(|like| like.user));
    format!(
        "{} likes of {posts} posts by {users} users, {} ids",
        grouped(likes.len() as f64),
        IDS.name()
    )
}

/// Writes likes in bulk.
pub(crate) fn load(endpoint: Endpoint, ids: Ids, likes: &Arc<Vec<Like>>) {
    let (likes, numbers) = (likes.clone(), 0..likes.len() as u32);
    write_all(endpoint, ids, numbers, move |number| likes[number as usize]);
}
