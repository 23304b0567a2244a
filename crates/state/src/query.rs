//! Questions of clients about likes. A query is a small struct, and knows how to read its answer from a [`State`]. A node
//! answers only the queries that `likewise_replica::query` has in its table.
//!
//! | module | queries |
//! |---|---|
//! | [`posts`], [`by_time`], [`users`] | about one post, as a sorted list, and about some of its users |
//! | [`feed`] | about many posts |
//! | [`all`] | that each shard answers for the posts that it holds |
//! | [`until`] | by time, without likes of the future |
//! | [`kinds`] | about several kinds, and about scopes |
//! | [`scans`] | for all users or posts, page by page |

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::algebra::id::PostId;
use crate::state::State;

/// Makes a query a [`PostQuery`] about the post in this field.
macro_rules! post_query {
    ($query:ty, $($field:tt)+) => {
        impl super::PostQuery for $query {
            fn post(&self) -> $crate::algebra::id::PostId<'_> {
                self.$($field)+
            }
        }
    };
}

pub mod posts;
pub mod users;
pub mod by_time;
pub mod feed;
pub mod all;
pub mod until;
pub mod kinds;
pub mod scans;

/// A question about likes.
pub trait Query: Serialize {
    /// The answer.
    type Answer: Serialize + DeserializeOwned + Send + 'static;

    /// About how many likes it has to read, each of which takes some 100 ns.
    fn work(&self, _state: &State) -> u64 {
        0
    }

    /// The answer of a node with this state.
    fn answer(&self, state: &State) -> Self::Answer;
}

/// A question about one post.
pub trait PostQuery: Query {
    /// The post.
    fn post(&self) -> PostId<'_>;
}

/// A question that each shard answers for the posts that it holds.
pub trait GlobalQuery: Query {
    /// One answer for the posts of all shards, from those of each.
    fn combine(&self, answers: Vec<Self::Answer>) -> Self::Answer;
}

/// A query with more [work](Query::work) is *long*: a thread that serves the network should not answer it.
pub const SHORT_WORK_MAX: u64 = 2_000;

/// The work to copy or combine sets of users with so many likes, without reading their ids.
#[must_use]
pub const fn work_of_sets(likes: u64) -> u64 {
    likes / 16
}
