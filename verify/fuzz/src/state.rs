//! The formats of `likewise-state`: varints and ids, deltas, chunks and sketches, and the compact encoding of ids.

use std::collections::BTreeSet;

use likewise_state::chunk::ChunkLoader;
use likewise_state::codec::{Reader, put_varint};
use likewise_state::delta::Delta;
use likewise_state::id::{ID_BYTES_MAX, Like, PostId};
use likewise_state::length::CausalLength;
use likewise_state::short_id::{Prefixes, TextBuffer};
use likewise_state::sketch::{Sketch, SlotReader, UserHashes};
use likewise_state::state::{Keys, State};

use crate::script::{Script, pieces};
use crate::{Bound, FuzzTarget, assert_has_message};

/// An empty state has 1,024 slots of 300 bytes, and a table for 128 prefixes.
pub(crate) const STATE_BYTES: usize = 512 << 10;

/// The memory limit for each byte of an entry. The shortest entry with a new post and a new user has eight bytes, and
/// allocates tables with at least four cells for both. While a table grows, the old and the new one exist. Further
/// entries of the same post have four bytes, and each takes space in a list that doubles too.
pub(crate) const STATE_FACTOR: usize = 128;

/// [`codec`]
pub const CODEC: FuzzTarget = FuzzTarget {
    name: "codec",
    run: codec,
    seeds: codec_seeds,
    // The reader borrows everything. Only an error about a kind copies it, into itself and its message.
    bound: Bound { constant: 1 << 10, factor: 8 },
    slowness: 1,
};

/// [`delta`]
pub const DELTA: FuzzTarget = FuzzTarget {
    name: "delta",
    run: delta,
    seeds: delta_seeds,
    bound: Bound { constant: STATE_BYTES, factor: STATE_FACTOR },
    slowness: 5,
};

/// [`chunk`]
pub const CHUNK: FuzzTarget = FuzzTarget {
    name: "chunk",
    run: chunk,
    seeds: chunk_seeds,
    // Three states exist at the same time.
    bound: Bound { constant: 3 * STATE_BYTES, factor: 3 * STATE_FACTOR },
    slowness: 10,
};

/// [`sketch`]
pub const SKETCH: FuzzTarget = FuzzTarget {
    name: "sketch",
    run: sketch,
    seeds: sketch_seeds,
    // A symbol has eight bytes. Its copies, its element in a map, and its entries in lists take about 100, and
    // a list that grows exists twice.
    bound: Bound { constant: 4 << 10, factor: 24 },
    slowness: 4,
};

/// [`short_id`]
pub const SHORT_ID: FuzzTarget = FuzzTarget {
    name: "short_id",
    run: short_id,
    seeds: short_id_seeds,
    // The encoding of a line of two bytes is in a vector, in a list and in a set.
    bound: Bound { constant: 16 << 10, factor: 128 },
    slowness: 2,
};

/// A sequence of fields of every type.
pub fn codec(data: &[u8]) {
    let mut reader = Reader::new(data);
    while !reader.is_at_end() {
        let mut again = reader.clone();
        let field = reader.byte().expect("the reader is not at its end") % 6;
        let read = match field {
            0 => reader.varint().map(|n| {
                let mut bytes = Vec::new();
                put_varint(&mut bytes, n);
                assert_eq!(Reader::new(&bytes).varint(), Ok(n));
            }),
            1 => reader.varint().and_then(|len| reader.post(len)).map(drop),
            2 => reader.kind().map(drop),
            3 => reader.user().map(drop),
            4 => reader.length().map(|length| assert!(length != CausalLength::UNTOUCHED)),
            _ => reader.array::<16>().map(drop),
        };
        if let Err(error) = read {
            assert!(error.offset <= data.len(), "the offset of the error is beyond the end");
            assert_has_message(&error);
            assert!(!again.rest().is_empty());
            return;
        }
    }
}

fn codec_seeds() -> Vec<Vec<u8>> {
    let mut all = vec![0];
    put_varint(&mut all, 300);
    all.extend_from_slice(
        b"\x01\x04post\x02\x05heart\x02\x00\x03\x03ann\x04\x07\x050123456789abcdef",
    );
    vec![all, b"\x00\x80\x80\x01".to_vec(), b"\x04\xff\xff\xff\xff\x07".to_vec()]
}

/// A delta round-trips, and merging it again changes nothing.
pub fn delta(data: &[u8]) {
    let delta = match Delta::decode_stored(data.to_vec()) {
        Ok(delta) => delta,
        Err(error) => {
            assert!(error.offset <= data.len(), "the offset of the error is beyond the end");
            return assert_has_message(&error);
        }
    };
    // The first byte is the version. Decoding converts an older version to the latest one, and changes nothing else.
    let latest_version = Delta::default().as_bytes()[0];
    assert_eq!(delta.as_bytes()[0], latest_version);
    if data[0] == latest_version {
        assert_eq!(delta.as_bytes(), data);
    }
    assert_eq!(delta.len(), delta.entries().count());
    let mut again = Delta::default();
    delta.entries().for_each(|(like, length)| again.push(like, length));
    let read = Delta::decode(again.as_bytes().to_vec()).expect("it was encoded here");
    assert!(read.entries().eq(delta.entries()), "entries differ after a round trip");
    let state = State::new(Keys::for_tests());
    state.merge_delta(&delta);
    for (like, value) in delta.likes() {
        assert!(state.value(like) >= value || !state.floors_of(like).keeps(value.length()));
    }
    let root = state.root_digest();
    assert_eq!(state.merge_delta(&read), 0, "the second merge of a delta changed something");
    assert_eq!(state.root_digest(), root);
}

/// Some likes: a post with many users, users with many posts, and different kinds and causal lengths.
pub(crate) fn some_likes(from: usize, count: usize) -> Delta {
    let mut delta = Delta::default();
    for n in from..from + count {
        let post = if n % 3 == 0 { "hot".to_owned() } else { format!("post-{}", n / 4) };
        let kind = ["heart", "vote:up", "like", "vote:down"].get(n % 7).unwrap_or(&"like");
        let user = format!("user-{}", n / 2);
        let length = CausalLength::new(1 + (n as u64 % 5) * n as u64).expect("the length is valid");
        delta.push(Like::new(&post, kind, &user).expect("the ids are valid"), length);
    }
    delta
}

fn delta_seeds() -> Vec<Vec<u8>> {
    let counts = [(0, 0), (1, 1), (0, 12), (50, 200)];
    counts.map(|(from, count)| some_likes(from, count).as_bytes().to_vec()).to_vec()
}

/// The chunks of one stream. The state that they result in can be written and loaded again.
pub fn chunk(data: &[u8]) {
    let (state, copy) = (State::new(Keys::for_tests()), State::new(Keys::for_tests()));
    let mut loader = ChunkLoader::default();
    let mut script = Script(data);
    while let Some(chunk) = script.piece() {
        let mut new = 0;
        match loader.load_with(&state, chunk, |entry, value| {
            assert!(value.length() != CausalLength::UNTOUCHED);
            assert!(entry.post().is_none_or(|post| !post.as_str().is_empty()));
            new += 1;
        }) {
            Ok(entries) => assert!(new <= entries, "more new entries than entries"),
            Err(error) => {
                assert!(error.offset <= chunk.len(), "the offset of the error is beyond the end");
                assert_has_message(&error);
            }
        }
    }
    let mut loader = ChunkLoader::default();
    for chunk in state.chunks() {
        loader.load(&copy, &chunk).expect("it was encoded here");
    }
    assert_eq!(copy.root_digest(), state.root_digest());
}

fn chunk_seeds() -> Vec<Vec<u8>> {
    let counts = [(0, 1), (0, 12), (0, 300)];
    counts
        .map(|(from, count)| {
            let state = State::new(Keys::for_tests());
            state.merge_delta(&some_likes(from, count));
            let chunks: Vec<Vec<u8>> = state.chunks().collect();
            pieces(chunks.iter().map(Vec::as_slice))
        })
        .to_vec()
}

/// The symbols of a peer, at a node without entries. Decoding ends, and finds no more elements than the symbols can hold.
pub fn sketch(data: &[u8]) {
    let symbols: Vec<u64> =
        data.as_chunks().0.iter().map(|bytes| u64::from_le_bytes(*bytes)).collect();
    let mut sketch = Sketch::new(7);
    assert!(sketch.encode(symbols.len(), usize::MAX));
    match sketch.decode(&symbols) {
        Ok(found) => {
            assert!(found.is_sorted() && found.len() <= symbols.len(), "{found:?}");
            assert_eq!(found.is_empty(), symbols.iter().all(|&symbol| symbol == 0));
        }
        Err(next) => assert!(next > symbols.len(), "{next} symbols after {}", symbols.len()),
    }
}

/// A line for each id. Ids round-trip, and different ids have different encodings.
pub fn short_id(data: &[u8]) {
    let prefixes = Prefixes::default();
    let lines = data.split(|&byte| byte == b'\n').filter_map(|line| std::str::from_utf8(line).ok());
    let ids: BTreeSet<&str> = lines.filter(|id| (1..=ID_BYTES_MAX).contains(&id.len())).collect();
    let mut all = BTreeSet::new();
    for id in &ids {
        let encoded = prefixes.encode_to_insert(id).parts().concat();
        assert_eq!(prefixes.decode(&encoded, &mut TextBuffer::default()), Some(id.as_bytes()));
        assert!(prefixes.encode(id).matches(&encoded));
        assert!(all.insert(encoded), "{id:?} has the encoding of another id");
    }
    for id in &ids {
        let encoded = prefixes.encode_to_insert(id).parts().concat();
        assert!(all.contains(&encoded), "the encoding of {id:?} has changed");
    }
}

fn short_id_seeds() -> Vec<Vec<u8>> {
    let prefixes: String = (b'a'..=b'z').map(|letter| format!("{}17\n", letter as char)).collect();
    let seeds: [&str; 4] = [
        "user-1\nuser-01\nuser-\n0\n00\nuser-18446744073709551615\nuser-18446744073709551616",
        "0191d5c8-7e2f-7abc-8def-0123456789ab\n0191D5C8-7E2F-7ABC-8DEF-0123456789AB\n-1",
        &"w".repeat(120),
        &prefixes,
    ];
    seeds.map(|seed| seed.as_bytes().to_vec()).to_vec()
}

fn sketch_seeds() -> Vec<Vec<u8>> {
    let mut seeds = Vec::new();
    for likes in [0, 1, 20, 300] {
        let state = State::new(Keys::for_tests());
        for user in (0..likes).map(|number| format!("user-{number}")) {
            let like = Like::new("p", "like", &user).expect("these are ids");
            let _ = state.raise(like, |_| Some(CausalLength::LIKED_ONCE));
        }
        let slot = state.slot(PostId::new("p").expect("this is an id"));
        let mut sketch = Sketch::new(7);
        let (mut reader, mut users) = (SlotReader::new(&state, slot), UserHashes::default());
        while sketch.read(&mut reader, &state, &mut users, usize::MAX) > 0 {}
        sketch.encode(2 * likes + 3, usize::MAX);
        seeds.push(sketch.take_symbols().into_iter().flat_map(u64::to_le_bytes).collect());
    }
    seeds
}
