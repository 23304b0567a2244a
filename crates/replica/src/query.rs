//! Questions about likes, for any node that holds them.
//!
//! ```text
//! handler ── query ──> node ──> its own state          if its shard holds the post
//!                        └────> a node of that shard   which answers from its state
//! ```
//!
//! A query is a small struct, and knows how to read its answer from a [`State`]. Between nodes, queries and answers are
//! encoded with `postcard`.
//!
//! | module | queries |
//! |---|---|
//! | [`posts`], [`by_time`], [`users`] | about one post, as a sorted list, and about some of its users |
//! | [`feed`] | about many posts |
//! | [`all`] | that each shard answers for the posts that it holds |
//! | [`until`] | by time, without likes of the future |
//! | [`scans`], [`entries`] | for all users or posts, and for everything, page by page |
//! | [`streams`] | for event streams |

use likewise_state::id::PostId;
use likewise_state::state::State;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub mod posts;
pub mod users;
pub mod by_time;
pub mod feed;
pub mod all;
pub mod until;
pub mod entries;
pub mod streams;
pub mod scans;

/// A question about likes.
pub trait Query: Serialize {
    /// Identifies the type of the query between nodes. Never use a number again for another one.
    const TAG: u8;

    /// The same query, read from bytes that live for `'b`.
    type Read<'b>: Query<Answer = Self::Answer> + Deserialize<'b>;

    /// The answer.
    type Answer: Serialize + DeserializeOwned + Send + 'static;

    /// Whether it takes so long that a thread which serves the network should not read it.
    fn is_long(&self, _state: &State) -> bool {
        false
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

/// Posts with more likes than this take long to read.
pub const SHORT_LIST_MAX: u64 = 1_000;

/// Why an encoded query, or an answer to one, is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QueryError {
    /// A newer release sent it.
    #[error("query {0} is unknown; update this node")]
    Unknown(u8),
    /// It does not have the fields that it should have.
    #[error("a query or its answer is invalid: {0}")]
    Invalid(#[from] postcard::Error),
}

/// The query as bytes, for [`answer`].
#[must_use]
pub fn encode<Q: Query>(query: &Q) -> Vec<u8> {
    let mut bytes = vec![Q::TAG];
    bytes.extend(postcard::to_allocvec(query).expect("a query fits the memory"));
    bytes
}

/// The answer to a query of type `Q`, from the bytes that [`answer`] returned.
///
/// # Errors
/// If it is not one.
pub fn decode_answer<Q: Query>(bytes: &[u8]) -> Result<Q::Answer, QueryError> {
    Ok(postcard::from_bytes(bytes)?)
}

/// Reads the query of type `Q` that [`encode`] made of it.
///
/// # Errors
/// If it is not one.
pub fn decode<Q: Query>(bytes: &[u8]) -> Result<Q::Read<'_>, QueryError> {
    Ok(postcard::from_bytes(bytes.get(1..).unwrap_or_default())?)
}

/// Answers an encoded query. `None` if that takes long, and `may_take_long` is false.
///
/// # Errors
/// If it is invalid.
pub fn answer(
    query: &[u8],
    state: &State,
    may_take_long: bool,
) -> Result<Option<Vec<u8>>, QueryError> {
    let asked = Asked { query, state, may_take_long };
    match *query.first().ok_or(QueryError::Unknown(0))? {
        posts::Count::TAG => asked.answer::<posts::Count<'_>>(),
        posts::Summary::TAG => asked.answer::<posts::Summary<'_>>(),
        posts::ValueOf::TAG => asked.answer::<posts::ValueOf<'_>>(),
        posts::IsLiked::TAG => asked.answer::<posts::IsLiked<'_>>(),
        posts::Reactions::TAG => asked.answer::<posts::Reactions<'_>>(),
        posts::Likers::TAG => asked.answer::<posts::Likers<'_>>(),
        posts::NewestLikers::TAG => asked.answer::<posts::NewestLikers<'_>>(),
        posts::History::TAG => asked.answer::<posts::History<'_>>(),
        feed::Feed::TAG => asked.answer::<feed::Feed<'_>>(),
        all::LikesOfUser::TAG => asked.answer::<all::LikesOfUser<'_>>(),
        all::LikedPosts::TAG => asked.answer::<all::LikedPosts<'_>>(),
        all::Top::TAG => asked.answer::<all::Top<'_>>(),
        entries::Entries::TAG => asked.answer::<entries::Entries>(),
        entries::CountAll::TAG => asked.answer::<entries::CountAll>(),
        streams::NextRound::TAG => asked.answer::<streams::NextRound<'_>>(),
        scans::ScanLikers::TAG => asked.answer::<scans::ScanLikers<'_>>(),
        scans::ScanPosts::TAG => asked.answer::<scans::ScanPosts>(),
        scans::LikedPostsTotal::TAG => asked.answer::<scans::LikedPostsTotal>(),
        by_time::CountBetween::TAG => asked.answer::<by_time::CountBetween<'_>>(),
        by_time::RankOf::TAG => asked.answer::<by_time::RankOf<'_>>(),
        by_time::LikersByTime::TAG => asked.answer::<by_time::LikersByTime<'_>>(),
        users::ValuesOfUsers::TAG => asked.answer::<users::ValuesOfUsers<'_>>(),
        users::RandomLikers::TAG => asked.answer::<users::RandomLikers<'_>>(),
        users::AreLiked::TAG => asked.answer::<users::AreLiked<'_>>(),
        posts::KindsBefore::TAG => asked.answer::<posts::KindsBefore<'_>>(),
        until::Until::<all::Top<'_>>::TAG => asked.answer::<until::Until<all::Top<'_>>>(),
        until::Until::<posts::History<'_>>::TAG => {
            asked.answer::<until::Until<posts::History<'_>>>()
        }
        unknown => Err(QueryError::Unknown(unknown)),
    }
}

/// An encoded query, and what is needed to answer it.
struct Asked<'a> {
    query: &'a [u8],
    state: &'a State,
    may_take_long: bool,
}

impl Asked<'_> {
    fn answer<Q: Query>(&self) -> Result<Option<Vec<u8>>, QueryError> {
        let query = decode::<Q>(self.query)?;
        if !self.may_take_long && query.is_long(self.state) {
            return Ok(None);
        }
        Ok(Some(postcard::to_allocvec(&query.answer(self.state))?))
    }
}
