//! The likes of a site with one huge post and one big user, and the requests of its visitors.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::ids::Ids;
use crate::likes::{DAY, END, Like, Random, arrival, hash, scattered};
use crate::open_loop::{Call, OpenLoop, Outcome};
use crate::protocol::{Endpoint, Protocol, Request};
use crate::{http, resp};

pub(super) const IDS: Ids = Ids::Short;
const HUGE_POST: u32 = 0;

/// This user sends no requests in the mix.
pub(super) const BIG_USER: u32 = u32::MAX;

/// Requests a second at all nodes together.
pub(super) const RATE: u32 = 1_500;

/// The lines in a body of an import.
pub(super) const BODY_LINES: usize = 20_000;

/// The connections of the mix to all nodes together.
const CONNECTIONS: usize = 192;

/// The big user likes one in this many posts.
const BIG_USER_STEP: u32 = 5;

const FEED_POSTS: usize = 20;

#[derive(Clone, Copy)]
pub(super) struct Data {
    /// The ordinary posts, which are numbered from 1, and appear evenly during a year.
    posts: u32,
}

impl Data {
    pub(super) const fn new(posts: u32) -> Self {
        Self { posts }
    }

    /// All likes, of which a few are repeats.
    pub(super) const fn likes(self) -> u32 {
        4 * self.posts
    }

    pub(super) const fn huge_post_likes(self) -> u32 {
        2 * self.posts
    }

    pub(super) const fn big_user_likes(self) -> u32 {
        self.posts / BIG_USER_STEP
    }

    const fn users(self) -> u32 {
        self.huge_post_likes() / 4 * 5
    }

    /// The like with this number. The likes of the huge post come first, then one like for each ordinary post, then those of
    /// the big user. The remaining likes follow Zipf's law. An ordinary post gets its likes within a day.
    pub(super) fn like(self, number: u32) -> Like {
        let Some(number) = number.checked_sub(self.huge_post_likes()) else {
            return huge_post_like(number);
        };
        let mut random = Random::new(number.into());
        let user = random.below(self.users());
        let (index, user) = match number.checked_sub(self.posts) {
            None => (number, user),
            Some(rest) if rest < self.big_user_likes() => (rest * BIG_USER_STEP, BIG_USER),
            Some(_) => (scattered(random.zipf(self.posts), self.posts), user),
        };
        Like { post: 1 + index, user, at: arrival(index, self.posts) - random.below(DAY) }
    }

    /// The likes of an import beside the mix. Each call returns other likes.
    pub(super) fn imported_likes(self) -> Vec<Like> {
        let mut random = next_random();
        (0..self.likes() / 25).map(|_| self.new_like(&mut random)).collect()
    }

    /// Sends the mix while `work` runs.
    pub(super) fn mix_during(self, endpoints: &[Endpoint], work: impl FnOnce() + Send) -> Outcome {
        let connections = CONNECTIONS / endpoints.len();
        let next_call = &|protocol| self.next_call(protocol);
        OpenLoop { endpoints, connections, rate: RATE, next_call }.during(work)
    }

    /// A tenth of these likes are of the huge post, and half are by new users.
    fn new_like(self, random: &mut Random) -> Like {
        let post = if random.below(10) == 0 { HUGE_POST } else { self.recent_post(random) };
        Like { post, user: random.below(2 * self.users()), at: *END }
    }

    fn recent_post(self, random: &mut Random) -> u32 {
        self.posts + 1 - random.zipf(self.posts)
    }

    /// 2% unlikes, 18% likes, 40% counts, 20% "is it liked?", 15% feeds, and 5% lists of a user's likes.
    fn next_call(self, protocol: Protocol) -> Call {
        let mut random = next_random();
        let like = self.new_like(&mut random);
        let request = match random.below(100) {
            0..2 => return unlike(protocol, like),
            2..20 => Request::Like(like),
            20..60 => Request::Count { post: like.post },
            60..80 => Request::IsLiked(like),
            80..95 => {
                let others = (1..FEED_POSTS).map(|_| self.recent_post(&mut random));
                let posts = others.chain([like.post]).collect();
                Request::Feed { posts, user: like.user, all_kinds: false }
            }
            _ => Request::NewestOfUser { user: like.user },
        };
        Call::new(protocol, IDS, &request)
    }
}

/// A like of the last three days. The order of the users has nothing to do with the order of the times.
pub(super) fn huge_post_like(user: u32) -> Like {
    Like { post: HUGE_POST, user, at: *END - 1 - scattered(user, 3 * DAY) }
}

pub(super) fn huge_post_path() -> String {
    format!("/v1/posts/{}", IDS.post_in_path(HUGE_POST))
}

pub(super) fn unlike(protocol: Protocol, like: Like) -> Call {
    let post = IDS.post(like.post);
    let user = IDS.user(like.user);
    let mut bytes = Vec::new();
    let responses = if protocol == Protocol::Valkey {
        resp::command(&mut bytes, &[&"ZREM", &post, &user])
            + resp::command(&mut bytes, &[&"ZREM", &user, &post])
    } else {
        http::call(&mut bytes, "DELETE", &format!("/v1/posts/{post}/likes/{user}"))
    };
    Call { bytes, responses, is_click: true }
}

/// A generator with a new seed, so that no phase repeats the likes of an earlier phase.
fn next_random() -> Random {
    static SEED: AtomicU64 = AtomicU64::new(0);
    Random::new(hash(SEED.fetch_add(1, Ordering::Relaxed)))
}
