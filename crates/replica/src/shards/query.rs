//! The table of all queries, which lets any node that holds the likes answer them.
//!
//! ```text
//! handler ── query ──> node ──> its own state          if its shard holds the post
//!                        └────> a node of that shard   which answers from its state
//! ```
//!
//! Queries and answers are encoded with `postcard`. [`likewise_state::query`] defines what clients ask; [`entries`] is for
//! backups and exports, [`streams`] for event streams, [`changes`] for the change feed, and [`census`] for operators.

use likewise_state::id::{Kind, Kinds};
pub use likewise_state::query::*;
use likewise_state::scope::Scope;
use likewise_state::slot::Slots;
use likewise_state::state::State;
use likewise_state::top::Ranking;
use serde::Deserialize;

pub mod entries;
pub mod streams;
pub mod changes;
pub mod census;

/// Added to the tag of a query that [has a new kind](Tagged::has_new_kind). An older node then replies that it does not know the
/// query. Otherwise it would find the query invalid, and close the link.
const NEW_KIND: u8 = 0x80;

/// A query that has a row in the table, so that any node can answer it.
#[diagnostic::on_unimplemented(
    note = "add the query to the table in crates/replica/src/shards/query.rs"
)]
pub trait Tagged: Query {
    /// The first byte of the encoded query.
    const TAG: u8;

    /// Whether releases before 0.3.0 know the query, but not its kind.
    fn has_new_kind(&self) -> bool {
        false
    }

    /// Answers such a query that this node has [encoded](encode), for another thread.
    fn answer_encoded(query: &[u8], state: &State, slots: &Slots) -> Self::Answer;
}

/// Gives each query its tag, and finds the query for a tag. In brackets is the kind that a client can choose.
macro_rules! table {
    ($($tag:literal => $query:ty $([$($kind:tt)+])?,)+) => {
        $(impl Tagged for $query {
            const TAG: u8 = $tag;

            $(fn has_new_kind(&self) -> bool {
                Kinds::from(self.$($kind)+).named().is_some_and(|kind| !kind.is_plain())
            })?

            fn answer_encoded(query: &[u8], state: &State, slots: &Slots) -> Self::Answer {
                answer_within(&decode::<$query>(query).expect("this node has encoded it"), state, slots)
            }
        })+

        /// For tests: the tag and the type of each query, and whether bytes are an answer to it.
        pub const TABLE: &[(u8, &str, fn(&[u8]) -> bool)] =
            &[$(($tag, stringify!($query), |bytes| decode_answer::<$query>(bytes).is_ok())),+];

        /// The [work](Query::work) of an encoded query, or 0 if it is invalid.
        #[must_use]
        pub fn work(query: &[u8], state: &State, slots: &Slots) -> u64 {
            match tag(query) {
                $($tag => decode::<$query>(query).map_or(0, |query| work_within(&query, state, slots)),)+
                _ => 0,
            }
        }

        /// Answers an encoded query about some slots, unless it is invalid. `None` if that takes long, and `may_take_long` is false.
        #[deny(unreachable_patterns, reason = "two queries have the same tag")]
        pub fn answer(query: &[u8], state: &State, slots: &Slots, may_take_long: bool) -> Answered {
            match tag(query) {
                $($tag => answer_decoded(&decode::<$query>(query)?, state, slots, may_take_long),)+
                unknown => Err(QueryError::Unknown(unknown)),
            }
        }
    };
}

// Nodes of different releases ask each other: never change a tag, or the fields of a query or of its answer.
table! {
    1 => posts::Count<'_> [kind],
    2 => posts::Summary<'_> [kind],
    3 => posts::ValueOf<'_> [0.kind],
    4 => posts::Reactions<'_>,
    5 => posts::Likers<'_> [kind],
    6 => posts::NewestLikers<'_> [kind],
    7 => posts::History<'_> [kind],
    8 => feed::Feed<'_, Kind<'_>> [kind],
    9 => all::LikesOfUser<'_> [kind],
    10 => all::LikedPosts<'_> [kind],
    11 => all::Top<'_> [kind],
    12 => posts::IsLiked<'_>,
    13 => entries::Entries,
    14 => entries::CountAll,
    15 => streams::NextRound<'_> [kinds()],
    20 => scans::ScanLikers<'_>,
    21 => scans::ScanPosts,
    22 => scans::LikedPostsTotal,
    23 => by_time::CountBetween<'_>,
    24 => by_time::RankOf<'_>,
    25 => by_time::LikersByTime<'_>,
    26 => users::ValuesOfUsers<'_>,
    27 => users::RandomLikers<'_>,
    28 => users::AreLiked<'_>,
    29 => posts::KindsBefore<'_> [0.kind],
    30 => until::Until<all::Top<'_>> [query.kind],
    31 => until::Until<posts::History<'_>> [query.kind],
    32 => kinds::SummaryOfKinds<'_>,
    33 => feed::Feed<'_, kinds::FeedKinds<'_>>,
    34 => kinds::PageOfPost<'_>,
    35 => kinds::Steps<'_>,
    36 => kinds::CountOfUser<'_>,
    37 => kinds::PageOfScope<'_>,
    38 => Scope<'_>,
    39 => Ranking<'_>,
    40 => changes::Changes<'_>,
    41 => census::Census,
}

type Answered = Result<Option<Vec<u8>>, QueryError>;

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
pub fn encode<Q: Tagged>(query: &Q) -> Vec<u8> {
    let mut bytes = vec![if query.has_new_kind() { Q::TAG | NEW_KIND } else { Q::TAG }];
    bytes.extend(postcard::to_allocvec(query).expect("a query fits the memory"));
    bytes
}

/// The bytes of an answer that a node has found without [`answer`].
#[must_use]
pub fn encode_answer<Q: Query>(answer: &Q::Answer) -> Vec<u8> {
    postcard::to_allocvec(answer).expect("an answer fits the memory")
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
pub fn decode<'a, Q: Deserialize<'a>>(bytes: &'a [u8]) -> Result<Q, QueryError> {
    Ok(postcard::from_bytes(bytes.get(1..).unwrap_or_default())?)
}

fn tag(query: &[u8]) -> u8 {
    query.first().map_or(0, |first| first & !NEW_KIND)
}

fn answer_decoded(
    query: &impl Query,
    state: &State,
    slots: &Slots,
    may_take_long: bool,
) -> Answered {
    if !may_take_long && work_within(query, state, slots) > SHORT_WORK_MAX {
        return Ok(None);
    }
    Ok(Some(postcard::to_allocvec(&answer_within(query, state, slots))?))
}
