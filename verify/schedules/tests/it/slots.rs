//! Concurrent reads and writes of the state.

use std::sync::Arc;

use likewise_schedules::thread;
use likewise_state::chunk::ChunkLoader;
use likewise_state::id::Kind;
use likewise_state::scope::Scope;
use likewise_state::state::{PostSummary, State, Totals};
use likewise_state::top::Ranking;

use crate::{exhaust, explore, length, post, raise_to, state};

/// Posts in the first two slots, so that an iteration over all slots reads them while other threads still write.
const P: &str = "post-783";
const Q: &str = "post-517";

/// Users in the same shard, under the keys of the tests. So a thread that adds one may have to wait for one that reads
/// another.
const ANN: &str = "user-64";
const BOB: &str = "user-77";
const CID: &str = "user-114";
const DAN: &str = "user-136";

/// The changes of one post: three likes, the removal and repetition of one of them, and a fourth like that changes the
/// form of the user set.
const HISTORY: [(&str, u64); 6] = [(ANN, 1), (BOB, 1), (ANN, 2), (CID, 1), (ANN, 3), (DAN, 1)];

/// The valid results of a read: the post after each step of the history.
fn versions() -> Vec<(PostSummary, Vec<String>)> {
    let state = state();
    let mut versions = vec![read(&state)];
    for (user, length) in HISTORY {
        assert!(raise_to(&state, P, user, length));
        versions.push(read(&state));
    }
    versions
}

fn read(state: &State) -> (PostSummary, Vec<String>) {
    (state.post(post(P), Kind::LIKE), likers(state))
}

fn likers(state: &State) -> Vec<String> {
    state.likers(post(P), Kind::LIKE, None, 10)
}

/// Checks without concurrent writes that counts and digests are consistent with the entries.
fn assert_consistent(state: &State) {
    let copy = crate::state();
    let mut likes = 0;
    let mut users = std::collections::BTreeSet::new();
    let mut posts = std::collections::BTreeSet::new();
    for slot in 0..likewise_state::slot::SLOTS {
        for (post, _, user, value) in state.entries(slot) {
            raise_to(&copy, &post, &user, value.length().value());
            likes += u64::from(value.liked());
            users.insert(user);
            posts.insert(post);
        }
    }
    let totals = Totals { posts: posts.len() as u64, likes, users: users.len() as u64 };
    assert_eq!(state.totals(), totals);
    assert_eq!(state.root_digest(), copy.root_digest());
    for id in &posts {
        assert_eq!(state.post(post(id), Kind::LIKE), copy.post(post(id), Kind::LIKE));
    }
}

#[test]
fn a_summary_is_consistent_in_every_interleaving_of_a_write_and_two_reads() {
    exhaust(|| {
        let versions = versions();
        let state = Arc::new(state());
        for (user, length) in &HISTORY[..5] {
            raise_to(&state, P, user, *length);
        }
        let writer = {
            let state = state.clone();
            thread::spawn(move || raise_to(&state, P, HISTORY[5].0, HISTORY[5].1))
        };
        let found = [0; 2].map(|_| {
            let summary = state.post(post(P), Kind::LIKE);
            let version = versions.iter().position(|(version, _)| *version == summary);
            version.expect("count and digest belong together")
        });
        assert!(
            found[0] >= 5 && found[1] >= found[0],
            "version {} was read before {}",
            found[0],
            found[1]
        );
        assert!(writer.join().unwrap());
    });
}

#[test]
fn a_user_gets_one_number_from_two_concurrent_first_likes() {
    explore(4_000, || {
        let state = Arc::new(state());
        let other = {
            let state = state.clone();
            thread::spawn(move || raise_to(&state, P, ANN, 1))
        };
        assert!(raise_to(&state, Q, ANN, 1));
        assert!(other.join().unwrap());
        // With two numbers, one of the likes could not be found.
        assert_eq!((length(&state, P, ANN), length(&state, Q, ANN)), (1, 1));
    });
}

#[test]
fn every_kind_of_read_returns_versions_in_their_order() {
    explore(1_000, || {
        let versions = Arc::new(versions());
        let state = Arc::new(state());
        let writer = {
            let state = state.clone();
            thread::spawn(move || {
                HISTORY.iter().all(|&(user, length)| raise_to(&state, P, user, length))
            })
        };
        let pages = {
            let (state, versions) = (state.clone(), versions.clone());
            thread::spawn(move || {
                in_order(|| versions.iter().position(|(_, page)| *page == likers(&state)));
            })
        };
        let lengths = {
            let state = state.clone();
            thread::spawn(move || in_order(|| Some(length(&state, P, ANN) as usize)))
        };
        in_order(|| {
            let summary = state.post(post(P), Kind::LIKE);
            versions.iter().position(|(version, _)| *version == summary)
        });
        assert!(writer.join().unwrap());
        pages.join().unwrap();
        lengths.join().unwrap();
        assert_consistent(&state);
    });
}

/// Reads repeatedly, and checks that each result is a version of the history, and that versions never decrease.
fn in_order(mut read: impl FnMut() -> Option<usize>) {
    let mut last = 0;
    for _ in 0..4 {
        let version = read().expect("each result is a version of the history");
        assert!(version >= last, "version {version} after {last}");
        last = version;
    }
}

#[test]
fn writers_with_overlapping_writes_leave_a_consistent_state() {
    explore(1_000, || {
        let state = Arc::new(state());
        let writes = [
            [(P, ANN, 1), (Q, BOB, 1), (P, ANN, 2), (P, CID, 1)],
            [(Q, BOB, 1), (P, ANN, 3), (P, CID, 2), (P, ANN, 1)],
        ];
        let writers = writes.map(|writes| {
            let state = state.clone();
            thread::spawn(move || {
                for (post, user, length) in writes {
                    raise_to(&state, post, user, length);
                }
            })
        });
        for writer in writers {
            writer.join().unwrap();
        }
        assert_eq!(state.totals(), Totals { posts: 2, likes: 2, users: 3 });
        let lengths = [(P, ANN), (P, CID), (Q, BOB)].map(|(post, user)| length(&state, post, user));
        assert_eq!(lengths, [3, 2, 1]);
        assert_consistent(&state);
    });
}

#[test]
fn a_snapshot_contains_everything_from_before_its_start_and_no_invalid_lengths() {
    explore(400, || {
        let state = Arc::new(state());
        let writer = {
            let state = state.clone();
            thread::spawn(move || {
                for (user, length) in HISTORY {
                    raise_to(&state, P, user, length);
                    raise_to(&state, Q, user, length);
                }
            })
        };
        let users = [ANN, BOB, CID, DAN];
        let lengths =
            |state: &State| [P, Q].map(|post| users.map(|user| length(state, post, user)));
        let before = lengths(&state);
        let chunks: Vec<Vec<u8>> = state.chunks().collect();
        let after = lengths(&state);
        let (copy, mut loader) = (crate::state(), ChunkLoader::default());
        for chunk in chunks {
            loader.load(&copy, &chunk).unwrap();
        }
        let found = lengths(&copy);
        let between = |post: usize, user: usize| {
            (before[post][user]..=after[post][user]).contains(&found[post][user])
        };
        let all = (0..2).all(|post| (0..users.len()).all(|user| between(post, user)));
        assert!(all, "{found:?} is not between {before:?} and {after:?}");
        assert_consistent(&copy);
        writer.join().unwrap();
        assert_consistent(&state);
        assert_eq!(
            (state.entries_in(0), state.entries_in(1)),
            (4, 4),
            "the posts are in these slots"
        );
    });
}

#[test]
fn loading_writing_and_reading_never_deadlock() {
    explore(300, || {
        let source = state();
        assert!(HISTORY.iter().all(|&(user, length)| raise_to(&source, P, user, length)));
        let chunks: Vec<Vec<u8>> = source.chunks().collect();
        let state = Arc::new(state());
        let spawn = |run: fn(&State, &[Vec<u8>])| {
            let (state, chunks) = (state.clone(), chunks.clone());
            thread::spawn(move || run(&state, &chunks))
        };
        let threads = [
            spawn(|state, chunks| {
                let mut loader = ChunkLoader::default();
                for chunk in chunks {
                    loader.load_with(state, chunk, |_, _| {}).unwrap();
                }
            }),
            spawn(|state, _| {
                for (user, length) in HISTORY {
                    raise_to(state, P, user, length);
                    raise_to(state, Q, user, length);
                }
            }),
            spawn(|state, _| drop((0..3).map(|_| likers(state)).collect::<Vec<_>>())),
            spawn(|state, _| drop(state.chunks().collect::<Vec<_>>())),
            spawn(|state, _| {
                drop((state.totals(), state.top(&Ranking::first(Scope::everywhere(Kind::LIKE), 5))))
            }),
        ];
        for thread in threads {
            thread.join().unwrap();
        }
        assert_consistent(&state);
    });
}
