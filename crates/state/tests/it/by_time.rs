//! Checks posts as sorted lists, as sets, and the scan of all posts against simple models.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use likewise_state::by_time::{Times, UsersByTime};
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::length::CausalLength;
use likewise_state::listing::Combination;
use likewise_state::slot::Slots;
use likewise_state::state::{Keys, State};
use likewise_state::value::{Time, Value};

use crate::reference::Reference;

fn named(state: &State, list: &UsersByTime) -> Vec<(Option<Time>, String)> {
    let mut users = Vec::new();
    state.for_each_timed_user(list, 0..list.len(), |user, at| users.push((at, user.to_owned())));
    users
}

/// Compares all ranges of a post that end at these ranks and times.
fn check_ranges(
    state: &State,
    post: PostId<'_>,
    kind: Kind<'_>,
    sorted: &[(Option<Time>, &str)],
    (ranks, times): (&[usize], &[u32]),
) {
    let ranges = times.iter().flat_map(|&first| times.iter().map(move |&last| (first, last)));
    for (first, last) in ranges {
        let times: Times = Time::new(first)..=Time::new(last);
        let mut expected: Vec<(Option<Time>, String)> = Vec::new();
        let wanted = sorted.iter().filter(|(at, _)| times.contains(at));
        expected.extend(wanted.map(|&(at, user)| (at, user.to_owned())));
        assert_eq!(state.count_between(post, kind, &times), expected.len() as u64);
        for is_reversed in [false, true] {
            for (&start, &end) in ranks.iter().flat_map(|a| ranks.iter().map(move |b| (a, b))) {
                let ranks = |len: usize| -> Range<usize> {
                    assert_eq!(len, expected.len());
                    start..end
                };
                let found = state.by_time(post, kind, &times, is_reversed, ranks);
                let range = start.min(expected.len())..end.min(expected.len());
                let part = expected.get(range).unwrap_or_default();
                assert_eq!(named(state, &found), part, "{post:?} {times:?} {start}..{end}");
            }
            expected.reverse();
        }
    }
}

/// Compares the users of a post, and their ranks, with a sorted list.
pub(crate) fn check_by_time(
    state: &State,
    post: PostId<'_>,
    kind: Kind<'_>,
    users: &BTreeMap<String, Value>,
) {
    let liked = users.iter().filter(|(_, value)| value.liked());
    let mut sorted: Vec<(Option<Time>, &str)> =
        liked.map(|(user, value)| (value.at(), user.as_str())).collect();
    sorted.sort_unstable();
    let len = sorted.len();
    check_ranges(state, post, kind, &sorted, (&[0, len / 3, len], &[0, 2, u32::MAX]));
    for (user, value) in users {
        let before = sorted.iter().position(|&(_, other)| other == user);
        let expected =
            before.map(|before| ([before as u64, (len - 1 - before) as u64], value.at()));
        assert_eq!(state.rank(post, kind, UserId::new(user).unwrap()), expected);
    }
}

/// Compares the scan of all posts, and sets of the first posts, with the reference.
pub(crate) fn check_posts(state: &State, reference: &Reference) {
    let of_kind = reference.0.iter().filter(|((_, kind), _)| kind == "like");
    let users = of_kind.map(|((post, _), users)| {
        (post.clone(), Reference::liked(users).into_iter().collect::<BTreeSet<&str>>())
    });
    let users: Vec<(String, BTreeSet<&str>)> = users.collect();
    let liked: Vec<&String> =
        users.iter().filter(|(_, users)| !users.is_empty()).map(|(post, _)| post).collect();
    assert_eq!(state.liked_posts_total(&Slots::ALL), liked.len() as u64);
    for limit in [1, 3, 1_000] {
        let (mut found, mut cursor) = (Vec::new(), Some(0));
        while let Some(from) = cursor {
            let page;
            (page, cursor) = state.scan_posts(&Slots::ALL, from, limit);
            assert!(page.len() <= limit);
            found.extend(page);
        }
        found.sort_unstable();
        assert!(found.iter().eq(liked.iter().copied()), "in pages of {limit}");
    }
    for posts in users.windows(3) {
        let sets = posts.iter().map(|(_, users)| users.clone());
        for (combination, combine) in [
            (Combination::Intersection, (|a, b| &a & &b) as fn(BTreeSet<_>, BTreeSet<_>) -> _),
            (Combination::Union, |a, b| &a | &b),
            (Combination::Difference, |a, b| &a - &b),
        ] {
            let expected = sets.clone().reduce(combine).unwrap();
            let ids = posts.iter().map(|(post, _)| PostId::new(post).unwrap());
            let listing = state.combined(ids, Kind::LIKE, combination);
            let mut found = BTreeSet::new();
            state.for_each_user(&listing, 0..listing.len(), |user| {
                found.insert(user.to_owned());
            });
            assert!(found.iter().eq(expected), "{combination:?}");
        }
    }
}

#[test]
fn many_users_with_the_same_time_are_sorted_by_id() {
    let state = State::new(Keys::for_tests());
    let names: Vec<String> = (0..40_000).map(|n| format!("user-{n}")).collect();
    let mut sorted: Vec<(Option<Time>, &str)> = Vec::new();
    for (n, name) in names.iter().enumerate() {
        // Half of the times are unknown, a quarter are equal, and the others are all different.
        let at = Time::new([0, 0, 7, 100 + n as u32][n % 4]);
        let value = Value::new(CausalLength::LIKED_ONCE, at);
        let _ = state.raise(Like::new("p", "like", name).unwrap(), |_| Some(value));
        sorted.push((at, name));
    }
    sorted.sort_unstable();
    let post = PostId::new("p").unwrap();
    let ranks = [0, 10, 19_990, 20_010, 39_990, 40_000];
    // The second time, the order of the users with the same time is known.
    for _ in 0..2 {
        check_ranges(&state, post, Kind::LIKE, &sorted, (&ranks, &[0, 7, 100_000]));
    }
    let rank = state.rank(post, Kind::LIKE, UserId::new("user-2").unwrap());
    let before = sorted.iter().position(|&(_, user)| user == "user-2").unwrap() as u64;
    assert_eq!(rank, Some(([before, 39_999 - before], Time::new(7))));
}
