//! The table of all queries, which lets any node that holds the likes answer them.
//!
//! ```text
//! handler ── query ──> node ──> its own state          if its shard holds the post
//!                        └────> a node of that shard   which answers from its state
//! ```
//!
//! An encoded query is its tag, followed by its fields as `postcard` writes them. [`likewise_state::query`] defines what
//! clients ask, and [`entries`] what backups and exports ask. A [`bundle`] carries the small reads of many clients.
//!
//! A state alone can't answer a [`NodeRequest`], so these requests are not queries. They only share the tags and the
//! way between nodes. [`streams`] and [`census`] have their fields and their answers.

use std::convert::Infallible;

use likewise_state::id::Kind;
use likewise_state::query::{
    Query, SHORT_WORK_MAX, all, answer_within, by_time, kinds, post_batch, posts, scans, users,
    work_within,
};
use likewise_state::scope::Scope;
use likewise_state::slot::Slots;
use likewise_state::state::State;
use likewise_state::top::{PastRanking, ScoreRanking};
use postcard::{DeserializerError, UnexpectedEnd};
use serde::{Deserialize, Serialize};

use self::node_request::NodeRequest;

pub mod bundle;
pub mod entries;
pub mod node_request;
pub mod streams;
pub mod census;

/// A query that has a row in the table, so that any node can answer it.
#[diagnostic::on_unimplemented(
    note = "add the query to the table in crates/replica/src/shards/query.rs"
)]
pub trait Tagged: Query {
    /// The first byte of the encoded query.
    const TAG: u8;

    /// Answers such a query that this node has [encoded](encode).
    fn answer_encoded(query: &[u8], state: &State, slots: &Slots) -> Self::Answer;
}

/// Most encoded queries and answers have fewer bytes, and so need only one allocation.
const USUAL_BYTES: usize = 128;

/// For tests: a tag, its name in the manual, and a function that tells whether bytes are a valid answer.
pub type Row = (u8, &'static str, fn(&[u8]) -> bool);

/// Gives each query its tag, and finds the query for a tag.
macro_rules! table {
    ($($tag:literal => $query:ty,)+) => {
        $(impl Tagged for $query {
            const TAG: u8 = $tag;

            fn answer_encoded(query: &[u8], state: &State, slots: &Slots) -> Self::Answer {
                answer_within(&decode::<$query>(query).expect("this node has encoded it"), state, slots)
            }
        })+

        /// For tests: the queries, followed by the requests to a node.
        pub fn rows() -> impl Iterator<Item = Row> {
            const QUERIES: &[Row] =
                &[$(($tag, stringify!($query), is_answer::<<$query as Query>::Answer>)),+];
            QUERIES.iter().chain(NodeRequest::ROWS).copied()
        }

        /// The [work](Query::work) of an encoded query, or 0 if it is invalid.
        #[must_use]
        pub fn work(query: &[u8], state: &State, slots: &Slots) -> u64 {
            match tag(query) {
                $($tag => decode::<$query>(query).map_or(0, |query| work_within(&query, state, slots)),)+
                _ => 0,
            }
        }

        /// Answers an encoded query about some slots.
        ///
        /// Returns `None` if the node must take over: for a valid [`NodeRequest`], and for a long query unless
        /// `may_take_long` is set.
        ///
        /// # Errors
        /// If the tag is unknown, or the fields are invalid.
        #[deny(unreachable_patterns, reason = "two queries have the same tag")]
        pub fn answer(query: &[u8], state: &State, slots: &Slots, may_take_long: bool) -> Answered {
            match tag(query) {
                $($tag => Ok(answer_decoded(&decode::<$query>(query)?, state, slots, may_take_long)),)+
                _ => NodeRequest::decode(query).map(|_| None),
            }
        }
    };
}

// Nodes of different releases ask each other: never change a tag, or the fields of a query or of its answer.
// Never give a tag a new meaning either. 4 to 7, 9 to 11, 15, 30, 31 and 39 are retired, and `NodeRequest` has
// 40, 41, 43 and 44.
table! {
    1 => posts::Count<'_>,
    2 => posts::Summary<'_>,
    3 => posts::ValueOf<'_>,
    8 => post_batch::PostBatch<'_, Kind<'_>>,
    12 => posts::IsLiked<'_>,
    13 => entries::Entries,
    14 => entries::CountAll,
    20 => scans::ScanLikers<'_>,
    21 => scans::ScanPosts,
    22 => scans::LikedPostsTotal,
    23 => by_time::CountBetween<'_>,
    24 => by_time::RankOf<'_>,
    25 => by_time::LikersByTime<'_>,
    26 => users::ValuesOfUsers<'_>,
    27 => users::RandomLikers<'_>,
    28 => users::AreLiked<'_>,
    29 => posts::KindsBefore<'_>,
    32 => kinds::SummaryOfKinds<'_>,
    33 => post_batch::PostBatch<'_, kinds::PostBatchKinds<'_>>,
    34 => kinds::PageOfPost<'_>,
    35 => kinds::Steps<'_>,
    36 => all::CountOfUser<'_>,
    37 => all::PageOfScope<'_>,
    38 => Scope<'_>,
    42 => kinds::Reactions<'_>,
    45 => all::StepsOfScope<'_>,
    46 => bundle::Bundle<'_>,
    47 => entries::Lacking<'_>,
    48 => ScoreRanking<'_>,
    49 => PastRanking<'_>,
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
    Invalid(#[from] DeserializerError<UnexpectedEnd, Infallible>),
}

/// The query as bytes, for [`answer`].
#[must_use]
pub fn encode<Q: Tagged>(query: &Q) -> Vec<u8> {
    encode_with_tag(Q::TAG, query)
}

/// The bytes of an answer.
#[must_use]
pub fn encode_answer<A: Serialize>(answer: &A) -> Vec<u8> {
    to_bytes(answer)
}

/// Reads the answer that another node has sent.
///
/// # Errors
/// If the bytes are not an answer of this type.
pub fn decode_answer<'a, A: Deserialize<'a>>(bytes: &'a [u8]) -> Result<A, QueryError> {
    Ok(postcard::from_bytes(bytes)?)
}

fn is_answer<A: for<'a> Deserialize<'a>>(bytes: &[u8]) -> bool {
    decode_answer::<A>(bytes).is_ok()
}

fn encode_with_tag(tag: u8, fields: &impl Serialize) -> Vec<u8> {
    to_bytes(&(tag, fields))
}

fn to_bytes(value: &impl Serialize) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(USUAL_BYTES);
    postcard::to_extend(value, &mut bytes).expect("a query or an answer fits the memory");
    bytes
}

fn tag(query: &[u8]) -> u8 {
    query.first().copied().unwrap_or(0)
}

/// Reads the fields after the tag.
fn decode<'a, Q: Deserialize<'a>>(query: &'a [u8]) -> Result<Q, QueryError> {
    Ok(postcard::from_bytes(query.get(1..).unwrap_or_default())?)
}

fn answer_decoded(
    query: &impl Query,
    state: &State,
    slots: &Slots,
    may_take_long: bool,
) -> Option<Vec<u8>> {
    if !may_take_long && work_within(query, state, slots) > SHORT_WORK_MAX {
        return None;
    }
    Some(encode_answer(&answer_within(query, state, slots)))
}
