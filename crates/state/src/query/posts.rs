//! Queries about one post.

use serde::{Deserialize, Serialize};

use super::Query;
use super::until::Until;
use crate::algebra::id::{Kind, Like, PostId};
use crate::algebra::value::{Time, Value};
use crate::encoding::digest::Digest;
use crate::reads::by_time::TimedUser;
use crate::state::{PostSummary, State};

/// Reading so many times is the work of reading one like.
pub(super) const TIMES: u64 = 16;

/// How many users like a post.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Count<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: PostId<'a>,
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
}

impl Query for Count<'_> {
    type Answer = u64;

    fn answer(&self, state: &State) -> u64 {
        state.count(self.post, self.kind)
    }
}

post_query!(Count<'_>, post);

/// The count and the digest of a post.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Summary<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: PostId<'a>,
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
}

impl Query for Summary<'_> {
    type Answer = (u64, Digest);

    fn answer(&self, state: &State) -> (u64, Digest) {
        let PostSummary { likes, digest } = state.post(self.post, self.kind);
        (likes, digest)
    }
}

post_query!(Summary<'_>, post);

/// The value of one like.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct ValueOf<'a>(#[serde(borrow)] pub Like<'a>);

impl Query for ValueOf<'_> {
    type Answer = Value;

    fn answer(&self, state: &State) -> Value {
        state.value(self.0)
    }
}

post_query!(ValueOf<'_>, 0.post);

/// Whether a user likes a post. It reads less than [`ValueOf`].
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct IsLiked<'a>(#[serde(borrow)] pub Like<'a>);

impl Query for IsLiked<'_> {
    type Answer = bool;

    fn answer(&self, state: &State) -> bool {
        state.length(self.0).liked()
    }
}

post_query!(IsLiked<'_>, 0.post);

/// The kinds of reactions to a post, by name, with their counts.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Reactions<'a>(#[serde(borrow)] pub PostId<'a>);

impl Query for Reactions<'_> {
    type Answer = Vec<(String, u64)>;

    fn answer(&self, state: &State) -> Vec<(String, u64)> {
        state.reactions(self.0)
    }
}

post_query!(Reactions<'_>, 0);

/// How many kinds a user has used on a post, if the kind of this like is new to the post.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct KindsBefore<'a>(#[serde(borrow)] pub Like<'a>);

impl Query for KindsBefore<'_> {
    type Answer = Option<usize>;

    fn answer(&self, state: &State) -> Option<usize> {
        state.kinds_before(self.0)
    }
}

post_query!(KindsBefore<'_>, 0.post);

/// A page of the users who like a post, sorted by the bytes of their ids.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Likers<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: PostId<'a>,
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
    /// The last user of the page before.
    pub after: Option<&'a str>,
    /// How many users.
    pub limit: usize,
}

impl Query for Likers<'_> {
    type Answer = Vec<String>;

    fn work(&self, state: &State) -> u64 {
        state.work_by_id(self.post, self.kind).saturating_add(self.limit as u64 / 2)
    }

    fn answer(&self, state: &State) -> Vec<String> {
        state.likers(self.post, self.kind, self.after, self.limit)
    }
}

post_query!(Likers<'_>, post);

/// A page of the users who like a post, the newest like first.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct NewestLikers<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: PostId<'a>,
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
    /// The time of the last like of the page before, and its user.
    pub after: Option<(Option<Time>, &'a str)>,
    /// How many users.
    pub limit: usize,
}

impl Query for NewestLikers<'_> {
    type Answer = Vec<TimedUser>;

    fn work(&self, state: &State) -> u64 {
        state.work_by_time(self.post, self.kind).saturating_add(self.limit as u64 / 2)
    }

    fn answer(&self, state: &State) -> Vec<TimedUser> {
        state.newest(self.post, self.kind, self.after, self.limit)
    }
}

post_query!(NewestLikers<'_>, post);

/// How many likes a post got in each step of time.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct History<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: PostId<'a>,
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
    /// When the first step begins.
    pub since: Time,
    /// The seconds of a step.
    pub step: u32,
    /// How many steps.
    pub steps: usize,
}

impl Query for History<'_> {
    type Answer = Vec<u64>;

    fn work(&self, state: &State) -> u64 {
        state.count(self.post, self.kind) / TIMES
    }

    fn answer(&self, state: &State) -> Vec<u64> {
        Until { query: *self, now: u32::MAX }.answer(state)
    }
}

post_query!(History<'_>, post);
