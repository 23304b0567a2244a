//! The data and the rows of the comparison.

use std::collections::HashSet;

use crate::figures::grouped;
use crate::ids::Ids;
use crate::likes::{END, Like, Random, arrival};
use crate::protocol::Request;

/// The ids of the likes table.
pub(super) const IDS: Ids = Ids::At;

/// The post with a tenth of all likes.
const MOST_LIKED_POST: u32 = 0;

/// Draws of a post for each active user. Active users have the lowest numbers, and a tenth of all likes.
const ACTIVE_DRAWS: u32 = 200;

/// One post is popular for each this many likes. Even the last popular post has more than 50 likes.
const LIKES_PER_POPULAR_POST: u32 = 1_000;

/// The number of clients. Each waits for a response before it sends the next request.
const CONNECTIONS: usize = 64;

/// Commands in a pipeline.
const PIPELINE: usize = 16;

/// Posts in a feed.
const FEED: usize = 50;

/// A row of a table.
pub(super) struct Workload {
    pub(super) name: &'static str,
    pub(super) connections: usize,
    /// The likes or commands in a request, each of which counts in the rate.
    pub(super) batch: usize,
    pub(super) request: fn(Data, &mut Random) -> Request,
}

impl Workload {
    const fn new(name: &'static str, request: fn(Data, &mut Random) -> Request) -> Self {
        Self { name, connections: CONNECTIONS, batch: 1, request }
    }

    const fn pipelined(name: &'static str, request: fn(Data, &mut Random) -> Request) -> Self {
        Self { batch: PIPELINE, ..Self::new(name, request) }
    }
}

pub(super) const READS: [Workload; 8] = [
    Workload::new("is it liked?", |data, random| Request::IsLiked(data.like(random))),
    Workload::new("count", |data, random| Request::Count { post: data.post(random) }),
    Workload::new("feed of 50 posts", feed),
    Workload::new("feed of an active user", |data, random| Request::Feed {
        posts: data.feed(random),
        user: random.below(data.active_users),
        all_kinds: false,
    }),
    Workload::new("feed of all kinds", |data, random| Request::Feed {
        posts: data.feed(random),
        user: random.below(data.users),
        all_kinds: true,
    }),
    Workload::new("newest 50 likes of the most liked post", |_, _| Request::NewestOfPost {
        post: MOST_LIKED_POST,
    }),
    Workload::new("newest 50 likes of a user", |data, random| Request::NewestOfUser {
        user: random.below(data.active_users),
    }),
    Workload::new("top 10 of the last day", |_, _| Request::TopOfDay),
];

pub(super) const WRITES: [Workload; 3] = [
    Workload::new("newest 50 likes of popular posts, with 5% likes", |data, random| {
        let post = 1 + random.below(data.likes / LIKES_PER_POPULAR_POST);
        match random.below(20) {
            0 => Request::Like(Like { post, ..data.like(random) }),
            _ => Request::NewestOfPost { post },
        }
    }),
    Workload::new("like", like),
    Workload::pipelined("likes, 16 at once", |data, random| {
        Request::Pipeline((0..PIPELINE).map(|_| data.like(random)).collect())
    }),
];

pub(super) const DURABLE_WRITES: [Workload; 2] = [
    Workload::new("like, durable", like),
    Workload { connections: 1, ..Workload::new("like, durable, 1 connection", like) },
];

pub(super) const SETS: [Workload; 2] = [
    Workload::pipelined("`SADD`, pipelines of 16", |data, random| {
        Request::SetAdd(data.members(random, PIPELINE))
    }),
    Workload::pipelined("`SISMEMBER`, pipelines of 16", |data, random| {
        Request::SetContains(data.members(random, PIPELINE))
    }),
];

pub(super) const DURABLE_SETS: [Workload; 1] =
    [Workload::new("`SADD`, durable", |data, random| Request::SetAdd(data.members(random, 1)))];

fn feed(data: Data, random: &mut Random) -> Request {
    Request::Feed { posts: data.feed(random), user: random.below(data.users), all_kinds: false }
}

fn like(data: Data, random: &mut Random) -> Request {
    Request::Like(data.like(random))
}

/// A long tail: posts are liked and read by Zipf's law.
#[derive(Clone, Copy)]
pub(super) struct Data {
    likes: u32,
    posts: u32,
    users: u32,
    active_users: u32,
}

impl Data {
    pub(super) const fn new(likes: u32) -> Self {
        Self { likes, posts: likes, users: likes / 10 * 3, active_users: likes / 10 / ACTIVE_DRAWS }
    }

    /// The distinct likes that each server starts with, in the order of their times.
    pub(super) fn likes(self) -> Vec<Like> {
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

    fn post(self, random: &mut Random) -> u32 {
        random.zipf(self.posts)
    }

    /// The posts of a feed.
    pub(super) fn feed(self, random: &mut Random) -> Vec<u32> {
        (0..FEED).map(|_| self.post(random)).collect()
    }

    pub(super) fn like(self, random: &mut Random) -> Like {
        Like { post: self.post(random), user: random.below(self.users), at: *END }
    }

    /// Uniformly random keys and members, as `valkey-benchmark -r` draws them.
    fn members(self, random: &mut Random, count: usize) -> Vec<Like> {
        let member =
            |_| Like { post: random.below(self.users), user: random.below(self.users), at: *END };
        (0..count).map(member).collect()
    }
}

/// The numbers of likes, posts and users, as text.
pub(super) fn describe(likes: &[Like]) -> String {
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
