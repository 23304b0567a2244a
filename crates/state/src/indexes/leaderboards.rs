//! The posts with the best scores of all times, kept from one query to the next. A post's *score* is the number of its likes,
//! minus the likes of any kinds that the query counts against it.
//!
//! A *board* has all posts of a kind and a prefix that are better than its *cut*. Writers don't know of boards. The next query
//! reads the posts on the board again, and those that have changed since, which the [bounds](super::bounds) lead to.
//!
//! A board in the [cache](super::cache) never changes. Each query makes a new board from the old one, so two queries don't
//! wait for each other.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use serde::{Deserialize, Serialize};

use crate::indexes::cache::ScopeKey;
use crate::storage::slot::PostRef;

/// The place of a post in a ranking: higher scores come first, then lower ids.
type Place = (Reverse<i64>, String);

/// A scope, the kinds that count against a post, and the size of the board.
pub(crate) type BoardKey = (ScopeKey, Option<String>, usize);

/// A post in the answer to a ranking.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scored {
    /// The id of the post.
    pub post: String,
    /// The likes that count for the post.
    pub likes: u64,
    /// These likes, minus the likes that count against the post.
    pub score: i64,
}

/// The top posts as they were at the start of an epoch, or later.
#[derive(Default)]
pub(crate) struct Board {
    pub(crate) epoch: u64,
    /// Sorted.
    pub(crate) posts: Vec<PostRef>,
    cut: Option<Place>,
}

/// Selects the best of the posts that it is offered.
pub(crate) struct Best {
    len_max: usize,
    /// Each post with its likes.
    posts: BinaryHeap<(Place, PostRef, u64)>,
    /// The best place that was left out.
    cut: Option<Place>,
}

/// The likes that it takes to pass a cut. No score is above the post's likes, and a post without likes is never listed.
fn likes_at(cut: Option<&Place>) -> u64 {
    cut.map_or(1, |&(Reverse(score), _)| score.max(1).cast_unsigned())
}

impl Board {
    /// Posts with fewer likes are not on it.
    pub(crate) fn likes_min(&self) -> u64 {
        likes_at(self.cut.as_ref())
    }
}

impl Best {
    /// Selects up to `len_max` posts that are better than the cut of a board.
    pub(crate) fn new(len_max: usize, board: &Board) -> Self {
        Self { len_max, posts: BinaryHeap::new(), cut: board.cut.clone() }
    }

    /// Posts with fewer likes are not selected.
    pub(crate) fn likes_min(&self) -> u64 {
        likes_at(self.cut.as_ref())
    }

    /// Whether a post with this score can be selected, if its id is low enough.
    #[inline]
    pub(crate) fn may_take(&self, score: i64) -> bool {
        self.cut.as_ref().is_none_or(|&(Reverse(least), _)| score >= least)
    }

    /// Whether a post with this score and this id is better than the cut.
    #[inline]
    pub(crate) fn takes(&self, score: i64, id: &str) -> bool {
        self.cut.as_ref().is_none_or(|(least, last)| (Reverse(score), id) < (*least, last))
    }

    /// Selects a post if it is better than the cut. Most posts are not, so only that comparison is inlined.
    #[inline]
    pub(crate) fn offer(&mut self, likes: u64, score: i64, id: &str, post: PostRef) {
        if self.takes(score, id) {
            self.take(likes, score, id, post);
        }
    }

    fn take(&mut self, likes: u64, score: i64, id: &str, post: PostRef) {
        self.posts.push(((Reverse(score), id.to_owned()), post, likes));
        if self.posts.len() > self.len_max {
            self.cut = self.posts.pop().map(|(place, ..)| place);
        }
    }

    /// Whether the first `limit` posts are known. A board can lose posts to unlikes and deletions.
    pub(crate) fn has(&self, limit: usize) -> bool {
        self.posts.len() >= limit || self.cut.is_none()
    }

    /// The board of all posts that were selected.
    pub(crate) fn board(&self, epoch: u64) -> Board {
        let mut posts: Vec<PostRef> = self.posts.iter().map(|&(_, post, _)| post).collect();
        posts.sort_unstable();
        Board { epoch, posts, cut: self.cut.clone() }
    }

    /// The first `limit` posts, in their order.
    pub(crate) fn first(self, limit: usize) -> Vec<Scored> {
        let mut posts = self.posts.into_vec();
        // A board has several times the posts of an answer, and their order doesn't matter.
        if posts.len() > limit {
            posts.select_nth_unstable_by(limit, |one, other| one.0.cmp(&other.0));
            posts.truncate(limit);
        }
        posts.sort_unstable();
        let scored = |((Reverse(score), post), _, likes)| Scored { post, likes, score };
        posts.into_iter().map(scored).collect()
    }
}
