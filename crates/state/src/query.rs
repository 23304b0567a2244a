//! Questions of clients about likes. A query is a small struct, and knows how to read its answer from a [`State`]. A node
//! answers only the queries that `likewise_replica::shards::query` has in its table.
//!
//! | module | queries |
//! |---|---|
//! | [`posts`], [`by_time`], [`users`] | about one kind of a post: its count, its likes as a sorted list, and some of its users |
//! | [`post_batch`] | about many posts |
//! | [`kinds`] | about any kinds of a post |
//! | [`all`] | that each shard answers for the posts that it holds |
//! | [`scans`] | for all users or posts, page by page |

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::algebra::id::PostId;
use crate::state::State;
use crate::storage::slot::Slots;

/// Makes a query a [`PostQuery`] about the post in this field, or about the posts in this list.
macro_rules! post_query {
    ($query:ty, $($field:tt)+) => {
        impl super::PostQuery for $query {
            fn post(&self) -> $crate::algebra::id::PostId<'_> {
                self.$($field)+
            }
        }
    };
    ($query:ty; $posts:ident) => {
        impl super::PostQuery for $query {
            fn post(&self) -> $crate::algebra::id::PostId<'_> {
                self.$posts[0]
            }

            fn other_posts(&self) -> &[$crate::algebra::id::PostId<'_>] {
                &self.$posts[1..]
            }
        }
    };
}

pub mod posts;
pub mod users;
pub mod by_time;
pub mod post_batch;
pub mod kinds;
pub mod all;
pub mod scans;

/// A question about likes.
pub trait Query: Serialize {
    /// The answer.
    type Answer: Serialize + DeserializeOwned + Send + Sync + 'static;

    /// Whether the answer is about all posts that the state has. Such a query defines [`Self::answer_in`].
    const IS_ABOUT_ALL: bool = false;

    /// About how many likes it has to read, each of which takes some 100 ns.
    fn work(&self, _state: &State) -> u64 {
        0
    }

    /// The answer of a node with this state.
    fn answer(&self, state: &State) -> Self::Answer;

    /// The answer of a node that has only the posts in these slots.
    fn answer_in(&self, state: &State, _slots: &Slots) -> Self::Answer {
        self.answer(state)
    }
}

/// The answer for the posts in some slots. While slots move, a node has posts that another node answers for.
///
/// Without such posts, this reads the whole state, because the indexes of the whole state are already built.
#[inline]
pub fn answer_within<Q: Query>(query: &Q, state: &State, slots: &Slots) -> Q::Answer {
    if has_others::<Q>(state, slots) {
        return query.answer_in(state, slots);
    }
    let answer = query.answer(state);
    // The first posts of another slot may have arrived during the read, and then the answer may include them.
    if has_others::<Q>(state, slots) {
        return query.answer_in(state, slots);
    }
    answer
}

/// The work of [`answer_within`]. The indexes of a part are not estimated.
#[inline]
pub fn work_within<Q: Query>(query: &Q, state: &State, slots: &Slots) -> u64 {
    let least = if has_others::<Q>(state, slots) { SHORT_WORK_MAX + 1 } else { 0 };
    query.work(state).max(least)
}

/// Whether the state has posts outside of these slots that would show in the answer.
fn has_others<Q: Query>(state: &State, slots: &Slots) -> bool {
    Q::IS_ABOUT_ALL && !slots.includes(&state.occupied())
}

/// A question about one post.
pub trait PostQuery: Query {
    /// The post.
    fn post(&self) -> PostId<'_>;

    /// Further posts that the same node must hold.
    fn other_posts(&self) -> &[PostId<'_>] {
        &[]
    }
}

/// A question that each shard answers for the posts that it holds.
pub trait GlobalQuery: Query {
    /// One answer for the posts of all shards, from those of each.
    fn combine(&self, answers: Vec<Self::Answer>) -> Self::Answer;
}

/// A query with more [work](Query::work) is *long*: a thread that serves the network should not answer it.
pub const SHORT_WORK_MAX: u64 = 2_000;

/// The work to copy or combine sets of users with this many likes, without reading their ids.
#[must_use]
pub const fn work_of_sets(likes: u64) -> u64 {
    likes / 16
}
