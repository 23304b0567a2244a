//! Tests of deltas and chunks, which transfer likes between states.

use likewise_state::chunk::{CHUNK_BYTES_MAX, ChunkLoader};
use likewise_state::codec::{put_kind, put_varint};
use likewise_state::delta::Delta;
use likewise_state::id::{Kind, Like};
use likewise_state::length::CausalLength;
use likewise_state::slot::SLOTS;
use proptest::prelude::*;
use proptest::sample::Index;

use crate::reference::{Reference, check, raise, value};
use crate::states::state;

const KINDS: [&str; 2] = ["like", "heart"];

proptest! {
    #[test]
    fn deltas_can_be_merged_in_any_order_and_repeatedly(
        steps in prop::collection::vec((0..3u32, 0..2usize, 0..6u32, 1..5u64, 0..4u32), 1..40),
        order in prop::collection::vec(any::<Index>(), 1..80),
    ) {
        let (in_order, mut reference) = (state(), Reference::default());
        let deltas: Vec<Delta> = steps.iter().map(|&(post, kind, user, length, seconds)| {
            let (post, user) = (format!("post-{post}"), format!("user-{user}"));
            let like = Like::new(&post, KINDS[kind], &user).unwrap();
            let value = value(length, seconds);
            raise(&in_order, &mut reference, like, value);
            let mut delta = Delta::default();
            delta.push(like, value);
            delta
        }).collect();
        let shuffled = state();
        for index in order {
            shuffled.merge_delta(index.get(&deltas));
        }
        for delta in deltas.iter().rev() {
            shuffled.merge_delta(delta);
        }
        check(&shuffled, &reference);
        for slot in 0..SLOTS {
            prop_assert_eq!(shuffled.slot_digest(slot), in_order.slot_digest(slot));
        }
    }

    #[test]
    fn deltas_round_trip(
        steps in prop::collection::vec(
            (0..3u32, 0..2usize, ".{1,20}", 1..100_000u64, any::<u32>()), 0..40
        )
    ) {
        let mut delta = Delta::default();
        for (post, kind, user, length, seconds) in &steps {
            let post = format!("post-{post}");
            let like = Like::new(&post, KINDS[*kind], user).unwrap();
            delta.push(like, value(*length, *seconds));
        }
        let read = Delta::decode(delta.as_bytes().to_vec()).unwrap();
        prop_assert_eq!(read.len(), delta.len());
        prop_assert!(read.entries().eq(delta.entries()));
    }

    #[test]
    fn decoding_arbitrary_bytes_never_panics(
        mut bytes in prop::collection::vec(any::<u8>(), 0..300)
    ) {
        let _ = Delta::decode(bytes.clone());
        let _ = ChunkLoader::default().load(&state(), &bytes);
        for version in [1, 2, 3] {
            bytes.iter_mut().take(1).for_each(|first| *first = version);
            if let Ok(delta) = Delta::decode_stored(bytes.clone()) {
                prop_assert_eq!(delta.entries().count(), delta.len());
            }
            let (state, mut loader) = (state(), ChunkLoader::default());
            let _ = loader.resolve(&state, &bytes).map(|chunk| loader.merge(&state, &chunk));
        }
    }
}

#[test]
fn chunks_with_the_longest_ids_do_not_exceed_the_size_limit() {
    let state = state();
    let post = "p".repeat(512);
    for user in 0..3_000 {
        let user = format!("{user:0>512}");
        let like = Like::new(&post, "like", &user).unwrap();
        let _ = state.raise(like, |_| Some(value((1 << 51) + 1, u32::MAX)));
    }
    let (copy, mut loader) = (self::state(), ChunkLoader::default());
    for chunk in state.chunks() {
        assert!(chunk.len() <= CHUNK_BYTES_MAX);
        assert!(loader.load(&copy, &chunk).unwrap() > 0);
    }
    assert_eq!(copy.root_digest(), state.root_digest());
}

/// No release writes such a chunk, but a faulty peer could send one.
#[test]
fn a_duplicate_user_in_a_chunk_counts_once_with_the_greater_length() {
    let mut chunk = vec![3];
    put_varint(&mut chunk, 2);
    for _ in 0..2 {
        put_varint(&mut chunk, 3);
        chunk.extend_from_slice(b"ann");
    }
    put_varint(&mut chunk, 1);
    chunk.extend_from_slice(b"p");
    put_kind(&mut chunk, Kind::LIKE);
    // User 0 with length 1, and user 1 with length 3.
    [2 << 1, 0, 1 << 1 | 1, 3].into_iter().for_each(|n| put_varint(&mut chunk, n));
    let (loaded, raised) = (state(), state());
    assert_eq!(ChunkLoader::default().load(&loaded, &chunk), Ok(2));
    let _ = raised.raise(Like::new("p", "like", "ann").unwrap(), |_| CausalLength::new(3));
    assert_eq!((loaded.root_digest(), loaded.totals()), (raised.root_digest(), raised.totals()));
}
