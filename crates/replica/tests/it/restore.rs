//! Restored entries are merged with their exact lengths, and never undo a later change.

use likewise_replica::limits::SEEN_AHEAD_MAX;
use likewise_state::length::Action::{Like, Unlike};

use super::*;

/// Writes the lengths in one request, and returns whether each of them changed the state.
fn restore(harness: &mut Harness, lengths: &[(&str, u64)]) -> Vec<bool> {
    let mut writes = Writes::default();
    for &(user, length) in lengths {
        writes.push_entry(like(user), CausalLength::new(length).unwrap().into());
    }
    let request = harness.write(writes);
    assert!(!harness.answers.contains_key(&request), "acknowledged before it is durable");
    harness.outcomes(request).into_iter().map(|outcome| outcome.unwrap().changed).collect()
}

#[test]
fn a_restored_length_has_no_upper_limit() {
    let mut harness = Harness::new();
    let far = SEEN_AHEAD_MAX * 7 + 2;
    let longest = (1 << 51) + 1;
    let lengths = [("ann", 1), ("bob", 2), ("carl", far), ("dora", longest)];
    assert_eq!(restore(&mut harness, &lengths), [true; 4]);
    for (user, length) in lengths {
        assert_eq!(harness.length(user), length, "{user}");
    }
    assert_eq!(restore(&mut harness, &lengths), [false; 4]);
}

#[test]
fn only_changed_entries_are_persisted() {
    let mut harness = Harness::new();
    harness.like("ann", Like, None);
    harness.persist_all();
    let mut writes = Writes::default();
    for (user, length) in [("ann", 1), ("bob", 4)] {
        writes.push_entry(like(user), CausalLength::new(length).unwrap().into());
    }
    harness.write(writes);
    let (_, delta) = harness.persists.last().unwrap();
    let persisted: Vec<_> = delta.likes().collect();
    assert_eq!(persisted, [(like("bob"), CausalLength::new(4).unwrap().into())]);
}

#[test]
fn a_restored_like_does_not_undo_a_later_unlike() {
    let mut harness = Harness::new();
    harness.like("ann", Like, None);
    harness.like("ann", Unlike, None);
    harness.persist_all();
    assert_eq!(restore(&mut harness, &[("ann", 1)]), [false]);
    assert_eq!(harness.length("ann"), 2);
}

#[test]
fn a_request_applies_lengths_likes_and_unlikes_in_order() {
    let mut harness = Harness::new();
    let mut writes = Writes::default();
    writes.push(like("ann"), Like, None, None);
    writes.push_entry(like("ann"), CausalLength::new(6).unwrap().into());
    writes.push(like("ann"), Like, CausalLength::new(6), None);
    writes.push(like("bob"), Unlike, CausalLength::new(SEEN_AHEAD_MAX), None);
    let request = harness.write(writes);
    let outcomes = harness.outcomes(request);
    let lengths: Vec<u64> =
        outcomes.into_iter().map(|outcome| outcome.unwrap().value.length().value()).collect();
    assert_eq!(lengths, [1, 6, 7, SEEN_AHEAD_MAX]);
}
