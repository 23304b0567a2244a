//! With `seen`, each like and unlike takes effect exactly once.

use likewise_replica::limits::SEEN_AHEAD_MAX;
use likewise_replica::request::write::Refusal;
use likewise_state::length::Action;
use likewise_state::length::Action::{Like, Unlike};
use proptest::prelude::*;

use super::*;

fn length_of(harness: &mut Harness, request: u64) -> u64 {
    harness.outcomes(request).remove(0).unwrap().value.length().value()
}

#[test]
fn a_late_duplicate_of_a_like_leaves_the_post_unliked() {
    let mut harness = Harness::new();
    let first = harness.like("ann", Like, Some(0));
    assert_eq!(length_of(&mut harness, first), 1);
    let unlike = harness.like("ann", Unlike, Some(1));
    assert_eq!(length_of(&mut harness, unlike), 2);
    let duplicate = harness.like("ann", Like, Some(0));
    assert_eq!(length_of(&mut harness, duplicate), 2);
    assert!(!harness.state.length(like("ann")).liked());
}

#[test]
fn a_node_that_missed_changes_takes_the_version_that_follows_seen() {
    let mut harness = Harness::new();
    let request = harness.like("ann", Unlike, Some(7));
    assert_eq!(length_of(&mut harness, request), 8);
}

#[test]
fn writes_without_seen_toggle_the_like() {
    let mut harness = Harness::new();
    for (action, length) in [(Like, 1), (Like, 1), (Unlike, 2), (Unlike, 2), (Like, 3)] {
        let request = harness.like("ann", action, None);
        assert_eq!(length_of(&mut harness, request), length);
    }
}

#[test]
fn an_unlike_without_a_like_changes_nothing() {
    let mut harness = Harness::new();
    let request = harness.like("ann", Unlike, None);
    assert_eq!(length_of(&mut harness, request), 0);
    assert_eq!(harness.state.totals().posts, 0, "no post is created");
}

#[test]
fn a_write_with_seen_too_far_ahead_is_refused_without_affecting_others() {
    let mut harness = Harness::new();
    let mut writes = Writes::default();
    let seen = |n| CausalLength::new(n);
    writes.push(like("ann"), Like, seen(SEEN_AHEAD_MAX + 1), None);
    writes.push(like("bob"), Like, seen(SEEN_AHEAD_MAX), None);
    let request = harness.write(writes);
    let outcomes = harness.outcomes(request);
    let refusal = outcomes[0].clone().unwrap_err();
    assert_eq!(
        refusal,
        Refusal::SeenTooFar { seen: seen(1_001).unwrap(), held: CausalLength::UNTOUCHED }
    );
    assert!(refusal.to_string().contains("1001"));
    assert_eq!(outcomes[1].clone().unwrap().value.length().value(), 1_001);
    assert_eq!(harness.length("ann"), 0);
}

/// A user likes and unlikes a post, each time with the version of the last response. Each request may be repeated any
/// number of times later.
#[derive(Debug, Clone)]
struct History {
    actions: Vec<bool>,
    repeats: Vec<(prop::sample::Index, prop::sample::Index)>,
}

fn any_history() -> impl Strategy<Value = History> {
    let index = any::<prop::sample::Index>;
    let repeats = prop::collection::vec((index(), index()), 0..30);
    (prop::collection::vec(any::<bool>(), 1..15), repeats)
        .prop_map(|(actions, repeats)| History { actions, repeats })
}

proptest! {
    #[test]
    fn repeated_requests_never_undo_the_last_action(history in any_history()) {
        let mut harness = Harness::new();
        let mut version = 0;
        let mut sent: Vec<(Action, u64)> = Vec::new();
        for (step, &liked) in history.actions.iter().enumerate() {
            let action = if liked { Like } else { Unlike };
            sent.push((action, version));
            let request = harness.like("ann", action, Some(version));
            version = length_of(&mut harness, request);
            for (when, which) in &history.repeats {
                if when.index(history.actions.len()) == step {
                    let (action, seen) = *which.get(&sent);
                    let repeat = harness.like("ann", action, Some(seen));
                    prop_assert_eq!(length_of(&mut harness, repeat), version);
                }
            }
            prop_assert_eq!(version % 2 == 1, liked);
        }
        let likes = harness.state.count(like("ann").post, like("ann").kind);
        prop_assert_eq!(likes, u64::from(version % 2 == 1));
    }
}
