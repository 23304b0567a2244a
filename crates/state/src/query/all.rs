//! Queries that each shard answers for the posts that it holds. A post is in one shard, so to combine the answers counts
//! nothing twice.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};

use super::kinds::CountOfUser;
use super::until::Until;
use super::{GlobalQuery, Query};
use crate::algebra::id::{Kind, UserId};
use crate::algebra::value::Time;
use crate::reads::liked_posts::TimedPost;
use crate::reads::scope::Scope;
use crate::state::State;
use crate::storage::slot::Slots;

/// How many posts a user likes, and whether the user was erased.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct LikesOfUser<'a> {
    /// The user.
    #[serde(borrow)]
    pub user: UserId<'a>,
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
}

impl Query for LikesOfUser<'_> {
    type Answer = (u64, bool);

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        state.work_of_user(self.user, Scope::everywhere(self.kind))
    }

    fn answer(&self, state: &State) -> (u64, bool) {
        (state.liked_posts_count(self.user, self.kind), state.is_erased(self.user))
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        CountOfUser(self.user, Scope::everywhere(self.kind)).answer_in(state, slots)
    }
}

impl GlobalQuery for LikesOfUser<'_> {
    fn combine(&self, answers: Vec<(u64, bool)>) -> (u64, bool) {
        CountOfUser(self.user, Scope::everywhere(self.kind)).combine(answers)
    }
}

/// A page of the posts that a user likes, the newest like first.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct LikedPosts<'a> {
    /// The user.
    #[serde(borrow)]
    pub user: UserId<'a>,
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
    /// The time of the last like of the page before, and its post.
    pub after: Option<(Option<Time>, &'a str)>,
    /// How many posts.
    pub limit: usize,
}

impl Query for LikedPosts<'_> {
    type Answer = Vec<TimedPost>;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        state
            .work_of_user(self.user, Scope::everywhere(self.kind))
            .saturating_add(self.limit as u64 / 2)
    }

    fn answer(&self, state: &State) -> Vec<TimedPost> {
        state.liked_posts(self.user, self.kind, self.after, self.limit)
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        let scope = Scope::everywhere(self.kind).within(slots);
        state.liked_posts_in(self.user, scope, self.after, self.limit)
    }
}

impl GlobalQuery for LikedPosts<'_> {
    fn combine(&self, answers: Vec<Vec<TimedPost>>) -> Vec<TimedPost> {
        let mut posts = answers.concat();
        posts.sort_unstable_by(|(one, at), (other, then)| (then, one).cmp(&(at, other)));
        posts.truncate(self.limit);
        posts
    }
}

/// The posts with the most likes, or with the most since some time.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Top<'a> {
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
    /// Only likes from then on count.
    pub since: Option<Time>,
    /// Only posts whose ids begin with this.
    pub prefix: &'a str,
    /// How many posts.
    pub limit: usize,
}

impl Query for Top<'_> {
    type Answer = Vec<(String, u64)>;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        Until { query: *self, now: u32::MAX }.work(state)
    }

    fn answer(&self, state: &State) -> Vec<(String, u64)> {
        Until { query: *self, now: u32::MAX }.answer(state)
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        Until { query: *self, now: u32::MAX }.answer_in(state, slots)
    }
}

impl GlobalQuery for Top<'_> {
    fn combine(&self, answers: Vec<Vec<(String, u64)>>) -> Vec<(String, u64)> {
        best_of(answers, self.limit)
    }
}

/// The first posts of several rankings.
pub(super) fn best_of(rankings: Vec<Vec<(String, u64)>>, limit: usize) -> Vec<(String, u64)> {
    let mut posts = rankings.concat();
    posts.sort_unstable_by(|(one, likes), (other, more)| {
        (Reverse(likes), one).cmp(&(Reverse(more), other))
    });
    posts.truncate(limit);
    posts
}
