//! Queries about one kind of one post. Clients ask these most often, so their answers allocate nothing.

use serde::{Deserialize, Serialize};

use super::Query;
use crate::algebra::id::{Kind, Like, PostId};
use crate::algebra::value::Value;
use crate::encoding::digest::Digest;
use crate::state::{PostSummary, State};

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

/// The count and the digest of a post. For one kind, it is cheaper than [`SummaryOfKinds`](super::kinds::SummaryOfKinds).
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

/// How many kinds a user has used on a post, if the kind of this like is new to the post.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct KindsBefore<'a>(#[serde(borrow)] pub Like<'a>);

impl Query for KindsBefore<'_> {
    type Answer = Option<usize>;

    fn work(&self, state: &State) -> u64 {
        state.work_of_kinds_before(self.0)
    }

    fn answer(&self, state: &State) -> Option<usize> {
        state.kinds_before(self.0)
    }
}

post_query!(KindsBefore<'_>, 0.post);
