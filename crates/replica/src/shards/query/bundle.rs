//! Many small reads as one query.
//!
//! Routing and tracking a question costs a node far more than looking up a count. So the reads of
//! many clients share one question.
//!
//! ```text
//! query    for each read: varint length, the encoded query
//! answer   for each read: varint length, the encoded answer
//! ```

use likewise_state::codec::{Reader, put_varint};
use likewise_state::query::Query;
use likewise_state::query::posts::{Count, IsLiked, Summary, ValueOf};
use likewise_state::slot::Slots;
use likewise_state::state::State;
use serde::{Deserialize, Serialize};

use super::Tagged;

/// The most reads of a bundle. Together they take less than a millisecond.
pub const READS_MAX: usize = 256;

/// The tags of the queries that a bundle can have. Each is about one post, takes no time, and has an answer of a few bytes.
pub const TAGS: [u8; 4] = [Count::TAG, Summary::TAG, ValueOf::TAG, IsLiked::TAG];

/// Encoded queries, as [`join`] writes them.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Bundle<'a>(#[serde(serialize_with = "as_bytes")] pub &'a [u8]);

/// Serde would otherwise write the same bytes one by one.
fn as_bytes<S: serde::Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bytes(bytes)
}

impl Query for Bundle<'_> {
    /// The answers, for [`split`]. They end before the first query that this node does not take in a bundle.
    ///
    /// The node also answers for posts that another node holds. So only the answers about the slots of its reply count.
    type Answer = Vec<u8>;

    fn answer(&self, state: &State) -> Vec<u8> {
        let is_small = |query: &&[u8]| TAGS.contains(&super::tag(query));
        let answer = |query| super::answer(query, state, &Slots::ALL, true).ok().flatten();
        join(split(self.0).take(READS_MAX).take_while(is_small).map_while(answer))
    }
}

/// Writes each item after its length.
pub fn join(items: impl Iterator<Item = impl AsRef<[u8]>>) -> Vec<u8> {
    let mut bytes = Vec::new();
    for item in items {
        put_varint(&mut bytes, item.as_ref().len() as u64);
        bytes.extend_from_slice(item.as_ref());
    }
    bytes
}

/// The items that [`join`] has written, up to the first one that is incomplete.
pub fn split(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut reader = Reader::new(bytes);
    std::iter::from_fn(move || reader.varint().and_then(|len| reader.bytes(len)).ok())
}

#[cfg(test)]
mod tests {
    use likewise_state::id::Like;
    use likewise_state::length::CausalLength;
    use likewise_state::state::Keys;

    use super::super::{encode, encode_answer};
    use super::*;

    #[test]
    fn the_answers_end_before_a_query_that_is_invalid_or_not_small() {
        let state = State::new(Keys::for_tests());
        let like = Like::new("p", "like", "ann").unwrap();
        let _ = state.raise(like, |_| Some(CausalLength::LIKED_ONCE));
        let count = encode(&Count { post: like.post, kind: like.kind });
        let answers = |queries: &[&[u8]]| {
            let answer = Bundle(&join(queries.iter())).answer(&state);
            Vec::from_iter(split(&answer).map(<[u8]>::to_vec))
        };
        let expected = [encode_answer(&1_u64), encode_answer(&state.value(like))];
        assert_eq!(answers(&[&count, &encode(&ValueOf(like))]), expected);

        let nested = encode(&Bundle(&join([&count].iter())));
        for other in [&nested, &count[..2], &[]] {
            assert_eq!(answers(&[&count, other, &count]), expected[..1]);
        }
        assert_eq!(answers(&[&count[..]; READS_MAX + 1]).len(), READS_MAX);
    }
}
