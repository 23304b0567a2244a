//! The rows of the comparison.

use crate::likes::{Like, Random};
use crate::long_tail::{Data, MOST_LIKED_POST};
use crate::protocol::Request;

/// One post is popular for each this many likes. Even the last popular post has more than 50 likes.
const LIKES_PER_POPULAR_POST: u32 = 1_000;

/// The number of clients. Each waits for a response before it sends the next request.
const CONNECTIONS: usize = 64;

/// Likes in a pipeline.
const PIPELINE: usize = 16;

/// A row of a table.
pub(super) struct Workload {
    pub(super) name: &'static str,
    pub(super) connections: usize,
    /// The likes in a request, each of which counts in the rate.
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

pub(super) const REPLICATED_WRITES: [Workload; 1] =
    [Workload::new("like, durable on two of three servers", like)];

fn feed(data: Data, random: &mut Random) -> Request {
    Request::Feed { posts: data.feed(random), user: random.below(data.users), all_kinds: false }
}

fn like(data: Data, random: &mut Random) -> Request {
    Request::Like(data.like(random))
}
