//! The query about the likes of many posts at once.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Query;
use crate::algebra::id::{Kind, PostId, UserId};
use crate::algebra::length::CausalLength;
use crate::state::State;
use crate::state::lookups::{LookedUp, Lookup};

/// Looking up this many users in a post is the work of reading one like.
pub(super) const LOOKUPS: u64 = 30;

/// Posts in a query with `among`. Those of one shard are divided at it, so that the answer fits a frame.
pub const AMONG_POSTS_MAX: usize = 500;

/// The likes of many posts, for `POST /v1/query`.
///
/// A batch of one [`Kind`] prefetches its posts and allocates nothing for a post, unlike a batch of
/// [`PostBatchKinds`](super::kinds::PostBatchKinds).
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(bound(deserialize = "K: Deserialize<'de>"))]
pub struct PostBatch<'a, K = Kind<'a>> {
    /// The posts.
    #[serde(borrow)]
    pub posts: Vec<PostId<'a>>,
    /// The kind of like, or [several](super::kinds::PostBatchKinds).
    pub kind: K,
    /// The user of whom to return whether they like each post.
    #[serde(borrow)]
    pub user: Option<UserId<'a>>,
    /// Users of whom to return who likes each post.
    #[serde(borrow)]
    pub among: Option<Vec<UserId<'a>>>,
    /// How many of them to name.
    pub names_max: usize,
}

/// The likes of one post of a [`PostBatch`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PostBatchItem {
    /// How many users like it.
    pub likes: u64,
    /// The like of the user, if the query names one.
    pub length: Option<CausalLength>,
    /// How many of some users like it, and the names of a few, if the query names any.
    pub among: Option<(u64, Vec<String>)>,
}

impl Query for PostBatch<'_, Kind<'_>> {
    type Answer = Vec<PostBatchItem>;

    fn work(&self, _: &State) -> u64 {
        self.among.as_ref().map_or(0, |among| (among.len() * self.posts.len()) as u64 / LOOKUPS)
    }

    fn answer(&self, state: &State) -> Vec<PostBatchItem> {
        let mut items = Vec::with_capacity(self.posts.len());
        let lookup_of = |&post: &_| Lookup { post, user: self.user, needs_time: false };
        state.look_up(&self.posts, lookup_of, self.kind, |_, LookedUp { likes, value }| {
            let length = self.user.map(|_| value.length());
            items.push(PostBatchItem { likes, length, among: None });
        });
        if let Some(among) = &self.among {
            let friends = state.friends(among.iter().copied());
            // A post that is named many times is looked up once.
            let mut known = BTreeMap::new();
            for (item, &post) in items.iter_mut().zip(&self.posts) {
                let liked_by = || state.liked_by(post, self.kind, &friends, self.names_max);
                item.among = Some(known.entry(post).or_insert_with(liked_by).clone());
            }
        }
        items
    }
}
