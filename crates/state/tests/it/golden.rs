//! Golden files of each format: a release must read what every earlier release has written.
//!
//! For a new format version, add new files and keep the old ones, with tests that only read them.
//! `LIKEWISE_BLESS=1 cargo test -p likewise-state golden` writes the files of the current version. A change of an
//! existing file breaks compatibility.

use std::path::{Path, PathBuf};

use likewise_state::chunk::ChunkLoader;
use likewise_state::codec::Format;
use likewise_state::delta::Delta;
use likewise_state::id::{Kind, Like, PostId};
use likewise_state::state::{Keys, State};

use crate::reference::value;

const ENTRIES: [(&str, &str, &str, u64, u32); 6] = [
    ("post-1", "like", "ann", 1, 1_772_352_900),
    ("post-1", "like", "bob", 2, 0),
    ("post-1", "heart", "ann", 1, 0),
    ("https://example.org/\u{1f600}", "like", "ann", 3, 1),
    ("https://example.org/\u{1f600}", "like", "carol", 2_147_483_647, u32::MAX),
    ("post-1", "like", "dave", 1, 0),
];

fn delta() -> Delta {
    let mut delta = Delta::default();
    for (post, kind, user, length, seconds) in ENTRIES {
        delta.push(Like::new(post, kind, user).unwrap(), value(length, seconds));
    }
    delta
}

fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/golden").join(name)
}

fn golden(name: &str, bytes: &[u8]) -> Vec<u8> {
    let path = path(name);
    if std::env::var_os("LIKEWISE_BLESS").is_some() {
        std::fs::write(&path, bytes).unwrap();
    }
    std::fs::read(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Version 1 has no times.
fn without_times() -> Delta {
    let mut without_times = Delta::default();
    for (entry, value) in delta().entries() {
        without_times.push(entry, value.length());
    }
    without_times
}

#[test]
fn deltas() {
    assert_eq!(delta().as_bytes(), golden("delta-3.bin", delta().as_bytes()));
    let files =
        [("delta-1.bin", without_times()), ("delta-2.bin", delta()), ("delta-3.bin", delta())];
    for (name, delta) in files {
        let bytes = std::fs::read(path(name)).unwrap();
        assert_eq!(Delta::decode(bytes.clone()).is_ok(), name == "delta-3.bin", "{name} on a link");
        let read = Delta::decode_stored(bytes).unwrap();
        assert!(read.entries().eq(delta.entries()), "{name}");
        assert_eq!(read.as_bytes()[0], Format::V3 as u8, "{name}");
    }
}

#[test]
fn chunks() {
    let state_of = |delta: &Delta| {
        let state = State::new(Keys::for_tests());
        assert_eq!(state.merge_delta(delta), ENTRIES.len());
        state
    };
    let written = Vec::from_iter(state_of(&delta()).chunks());
    assert_eq!(written, [golden("written-chunk-3.bin", &written[0])]);
    // The order of the users depends on the numbers that a node has given them, so there are two files of some versions.
    let files = [
        ("chunk-1.bin", without_times()),
        ("written-chunk-1.bin", without_times()),
        ("chunk-2.bin", delta()),
        ("written-chunk-2.bin", delta()),
        ("written-chunk-3.bin", delta()),
    ];
    for (name, delta) in files {
        let (read, chunk) = (State::new(Keys::for_tests()), std::fs::read(path(name)).unwrap());
        let on_link = ChunkLoader::default().load(&State::new(Keys::for_tests()), &chunk);
        assert_eq!(on_link.is_ok(), name == "written-chunk-3.bin", "{name} on a link");
        let mut loader = ChunkLoader::default();
        let stored = loader.resolve(&read, &chunk).unwrap();
        assert_eq!(loader.merge(&read, &stored), Ok(ENTRIES.len()), "{name}");
        read.settle();
        assert_eq!(read.root_digest(), state_of(&delta).root_digest(), "{name}");
    }
}

/// Nodes of different releases compare digests, so the hash is part of the protocol.
#[test]
fn digests() {
    let state = State::new(Keys::for_tests());
    state.merge_delta(&delta());
    let summary = state.post(PostId::new("post-1").unwrap(), Kind::LIKE);
    let roots = [
        ("digest-1.txt", state.root_digest_without_times()),
        ("digest-2.txt", state.root_digest()),
    ];
    for (name, root) in roots {
        let text = format!("{:?}\n{root:?}\n", summary.digest);
        assert_eq!(text.as_bytes(), golden(name, text.as_bytes()), "{name}");
    }
}

#[test]
fn an_unknown_version_is_rejected() {
    let mut bytes = delta().as_bytes().to_vec();
    bytes[0] = 4;
    assert_eq!(
        Delta::decode(bytes.clone()).unwrap_err().to_string(),
        "at byte 1: format version 4 is not supported; this release reads versions up to 3"
    );
    let state = State::new(Keys::for_tests());
    assert!(ChunkLoader::default().load(&state, &bytes).is_err());
}

#[test]
fn a_truncated_delta_is_rejected_or_has_fewer_entries() {
    let whole = delta();
    for end in 0..whole.as_bytes().len() {
        if let Ok(part) = Delta::decode(whole.as_bytes()[..end].to_vec()) {
            assert!(part.len() < whole.len());
            assert!(part.entries().zip(whole.entries()).all(|(a, b)| a == b));
        }
    }
}
