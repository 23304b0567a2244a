//! The likes of the node. Each like is computed from its number, so the benchmark needs no memory for the likes.

use std::ops::Range;

use crate::likes::{DAY, END, Like, Random, YEAR, arrival};

/// The number of steps in which the node gets its likes.
pub(super) const QUARTERS: u32 = 4;

/// The post with a hundredth of all likes.
pub(super) const POPULAR_POST: u32 = 0;

/// Likes per post, or a few less if a user is chosen twice.
const LIKES_PER_POST: u32 = 10;

/// The average number of posts that a user likes.
const POSTS_PER_USER: u32 = 20;

/// A sequence of random likes. Each measurement has its own, so that its likes are new and its posts are in no cache.
#[derive(Clone, Copy)]
pub(super) enum Series {
    Reads,
    Feeds,
    BeforeReads,
    Rates,
    BeforeKill,
    DuringSnapshot,
}

/// The likes after some quarters.
///
/// Each quarter has new posts, and its likes arrive during the same year. So the posts, the users, the likes of the last day
/// and the likes of the popular post all grow in proportion.
#[derive(Clone, Copy)]
pub(super) struct Data {
    likes_per_quarter: u32,
    quarters: u32,
}

impl Data {
    /// The first `quarters` of `all_likes`.
    pub(super) const fn new(all_likes: u32, quarters: u32) -> Self {
        Self { likes_per_quarter: all_likes / QUARTERS, quarters }
    }

    pub(super) const fn likes(self) -> u32 {
        self.quarters * self.likes_per_quarter
    }

    pub(super) const fn posts(self) -> u32 {
        self.likes() / LIKES_PER_POST
    }

    pub(super) const fn users(self) -> u32 {
        self.likes() / POSTS_PER_USER
    }

    /// The numbers of the likes that the last quarter adds.
    pub(super) const fn last_quarter(self) -> Range<u32> {
        self.likes() - self.likes_per_quarter..self.likes()
    }

    /// A like of the last quarter. The likes of a post have consecutive numbers, which is the fastest order to load.
    pub(super) fn like(self, number: u32) -> Like {
        let at = arrival(number % self.likes_per_quarter, self.likes_per_quarter);
        if number.is_multiple_of(100) {
            // Likes in the same second are sorted by id. If only the later quarters had such likes, the columns would differ.
            let at = at - self.quarters;
            return Like { post: POPULAR_POST, user: number / 100, at };
        }
        let user = Random::new(number.into()).below(self.users());
        Like { post: 1 + number / LIKES_PER_POST, user, at }
    }

    /// A like of a random post by a random user.
    pub(super) fn random_like(self, series: Series, number: u32) -> Like {
        let series = u64::from(series as u32 * QUARTERS + self.quarters);
        let mut random = Random::new(series << 32 | u64::from(number));
        Like { post: random.below(self.posts()), user: random.below(self.users()), at: *END }
    }

    /// A random like of this moment. The first quarter of the posts gets such likes only once, so that the likes of the last day
    /// grow in proportion to all likes.
    pub(super) fn recent(self, series: Series, number: u32) -> Like {
        let like = self.random_like(series, number);
        let had_some = self.quarters > 1 && like.post < self.posts() / self.quarters;
        if had_some { self.extra(series, number) } else { like }
    }

    /// A random like that is older than two days, so that the top of the day stays the same.
    fn extra(self, series: Series, number: u32) -> Like {
        let age = 2 * DAY + Random::new(number.into()).below(YEAR - 2 * DAY);
        Like { at: *END - age, ..self.random_like(series, number) }
    }
}
