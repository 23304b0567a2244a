//! A subscriber gets every change exactly once, or a gap that counts what it has missed.

use std::collections::VecDeque;

use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::state::Keys;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use super::*;

fn state() -> State {
    State::new(Keys::for_tests())
}

/// A delta with this many changes. Each is numbered, from `first` on, by its user.
fn delta(first: u64, changes: u64) -> Delta {
    let mut delta = Delta::default();
    for number in first..first + changes {
        let (post, user) = (format!("p{}", number % 5), format!("u{number}"));
        delta.push(Like::new(&post, "like", &user).unwrap(), CausalLength::LIKED_ONCE);
    }
    delta
}

/// The numbers of the unread changes.
fn numbers(unread: &[Unread]) -> Vec<u64> {
    let of_batch = |part: &Unread| {
        let entries = part.batch.delta.likes().skip(part.skipped);
        entries.map(|(like, _)| like.user.as_str()[1..].parse().unwrap()).collect::<Vec<u64>>()
    };
    unread.iter().flat_map(of_batch).collect()
}

#[test]
fn subscribers_get_every_change_once_or_learn_how_many_they_missed() {
    let state = state();
    for seed in 0..300 {
        let mut dice = SmallRng::seed_from_u64(seed);
        let stream_log = StreamLog::with_bound(7, 400 + 12 * BATCH_BYTES);
        // Keeps the recording going, and never reads.
        let _other = stream_log.subscribe(None);
        let (mut told, mut listening): (u64, VecDeque<(Subscription, u64)>) = (0, VecDeque::new());
        let mut cursors: Vec<(Cursor, u64)> = Vec::new();
        for _ in 0..200 {
            match dice.random_range(0..10) {
                0..4 => {
                    let many = dice.random_range(0..6);
                    stream_log.publish(
                        delta(told, many),
                        Removals::default(),
                        &state,
                        Instant::now(),
                    );
                    told += many;
                }
                4 => listening.push_back((stream_log.subscribe(None), told)),
                5 if !cursors.is_empty() => {
                    let (cursor, next) = cursors[dice.random_range(0..cursors.len())];
                    listening.push_back((stream_log.subscribe(Some(cursor)), next));
                }
                6 => {
                    let gone = listening.pop_front();
                    cursors.extend(gone.map(|(listener, next)| (listener.cursor(), next)));
                }
                _ => {
                    let len = listening.len().max(1);
                    let Some((listener, next)) = listening.get_mut(dice.random_range(0..len))
                    else {
                        continue;
                    };
                    let (gap, unread) = listener.read();
                    match gap {
                        None => {}
                        Some(Gap::Changes(missed)) => *next += missed,
                        Some(Gap::Unknown) => panic!("seed {seed}: every cursor was in this log"),
                    }
                    let expected: Vec<u64> = (*next..told).collect();
                    assert_eq!(numbers(&unread), expected, "seed {seed}");
                    *next = told;
                }
            }
        }
    }
}

#[test]
fn a_cursor_may_be_within_a_batch() {
    let (state, stream_log) = (state(), StreamLog::new(7));
    let mut first = stream_log.subscribe(None);
    stream_log.publish(delta(0, 10), Removals::default(), &state, Instant::now());
    let mut second = stream_log.subscribe(Some(Cursor { log: 7, offset: 4 }));
    assert_eq!(numbers(&second.read().1), [4, 5, 6, 7, 8, 9]);
    assert_eq!(numbers(&first.read().1).len(), 10);
    assert!(second.read().1.is_empty());
}

#[test]
fn a_gap_counts_the_dropped_changes_exactly() {
    let (state, stream_log) = (state(), StreamLog::with_bound(7, 100 + 2 * BATCH_BYTES));
    let mut slow = stream_log.subscribe(None);
    for round in 0..50 {
        stream_log.publish(delta(round * 4, 4), Removals::default(), &state, Instant::now());
    }
    let (gap, unread) = slow.read();
    let kept = numbers(&unread);
    let Some(Gap::Changes(missed)) = gap else { panic!("{gap:?}") };
    assert_eq!(kept, (missed..200).collect::<Vec<_>>());
    assert!(kept.len() < 12, "the log has a bound");
    assert!(slow.read().0.is_none(), "the gap is reported once");
}

#[test]
fn a_cursor_of_another_log_is_followed_by_an_unknown_gap() {
    let stream_log = StreamLog::new(7);
    for cursor in [Cursor { log: 8, offset: 0 }, Cursor { log: 7, offset: 1 }] {
        let (gap, unread) = stream_log.subscribe(Some(cursor)).read();
        assert_eq!(gap, Some(Gap::Unknown));
        assert!(unread.is_empty());
    }
    assert_eq!(stream_log.subscribe(Some(Cursor { log: 7, offset: 0 })).read().0, None);
}

#[test]
fn recording_stops_a_while_after_the_last_subscription_ends() {
    let (state, stream_log) = (state(), StreamLog::new(7));
    assert!(!stream_log.is_recording());
    let listener = stream_log.subscribe(None);
    assert!(stream_log.is_recording());
    let cursor = listener.cursor();
    drop(listener);
    let now = Instant::now();
    stream_log.publish(delta(0, 3), Removals::default(), &state, now);
    assert_eq!(numbers(&stream_log.subscribe(Some(cursor)).read().1), [0, 1, 2]);
    stream_log.publish(delta(3, 1), Removals::default(), &state, now + IDLE_RETENTION * 2);
    assert!(!stream_log.is_recording());
    let (gap, _) = stream_log.subscribe(Some(cursor)).read();
    assert_eq!(gap, Some(Gap::Unknown), "its log is gone");
}

#[test]
fn an_unused_log_is_dropped_without_further_changes() {
    let (state, stream_log) = (state(), StreamLog::new(7));
    let subscription = stream_log.subscribe(None);
    stream_log.publish(delta(0, 3), Removals::default(), &state, Instant::now());
    stream_log.purge(&state, Instant::now() + IDLE_RETENTION);
    assert_eq!(stream_log.log().batches.len(), 1);
    drop(subscription);
    stream_log.purge(&state, Instant::now() + IDLE_RETENTION);
    assert!(stream_log.log().batches.is_empty() && !stream_log.is_recording());
}

#[test]
fn a_watcher_wakes_once_for_all_changes_since_it_last_did() {
    let stream_log = StreamLog::new(7);
    stream_log.wake();
    let mut watcher = stream_log.watch();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
    runtime.block_on(async {
        let asleep = tokio::time::timeout(Duration::from_millis(20), watcher.changed()).await;
        assert!(asleep.is_err(), "a change before the watcher existed does not wake it");
        stream_log.wake();
        stream_log.wake();
        watcher.changed().await.unwrap();
        let asleep = tokio::time::timeout(Duration::from_millis(20), watcher.changed()).await;
        assert!(asleep.is_err());
    });
}

#[test]
fn cursors_round_trip_as_text_and_other_text_is_rejected() {
    for cursor in [Cursor { log: 0, offset: 0 }, Cursor { log: u32::MAX, offset: u64::MAX }] {
        assert_eq!(Cursor::parse(&cursor.to_string()), Some(cursor));
    }
    for text in ["", "-", "0000000g-1", "0000000-1", "00000000-", "00000000-+1", "0000000A-1", "x"]
    {
        assert_eq!(Cursor::parse(text), None, "{text}");
    }
}

#[test]
fn a_batch_intersects_the_slots_of_its_posts() {
    let state = state();
    let slots = slots_of(&delta(0, 3), &Removals::default(), &state);
    for (post, is_there) in [("p0", true), ("p1", true), ("p2", true), ("p3", false)] {
        let mut one = Slots::default();
        one.insert(state.slot(likewise_state::id::PostId::new(post).unwrap()));
        assert_eq!(slots.intersects(&one), is_there, "{post}");
    }
}
