//! Long lists between nodes: all pages together are what one state answers at once, even if users come and go meanwhile.

use std::collections::BTreeSet;

use likewise_state::by_time::TimedUser;
use likewise_state::by_time::Times;
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::length::Action;
use likewise_state::listing::Combination;
use likewise_state::query::by_time::{CountBetween, LikersByTime, PageByTime, RankOf, Ranks};
use likewise_state::query::scans::{LikedPostsTotal, ScanLikers, ScanPosts};
use likewise_state::query::users::{AreLiked, RandomLikers, ValuesOfUsers};
use likewise_state::query::{GlobalQuery, Query};
use likewise_state::state::{Keys, State};
use likewise_state::value::{Time, Value};
use proptest::prelude::*;

use crate::queries::check;

const KIND: Kind<'_> = Kind::LIKE;

fn post(id: &str) -> PostId<'_> {
    PostId::new(id).unwrap()
}

/// A long id, so that a page has few.
fn user(number: usize) -> String {
    format!("{number:0>500}")
}

fn change(state: &State, post: &str, user: &str, action: Action, seconds: u32) {
    let like = Like::new(post, "like", user).unwrap();
    state.raise(like, |held| Some(Value::new(held.length().target(action)?, Time::new(seconds))));
}

/// A state in which these users like a post. Many have the same time, and a third an unknown one.
fn liked(post: &str, users: impl Iterator<Item = usize>) -> State {
    let state = State::new(Keys::for_tests());
    add(&state, post, users);
    state
}

fn add(state: &State, post: &str, users: impl Iterator<Item = usize>) {
    for number in users {
        let seconds = if number % 3 == 0 { 0 } else { number as u32 % 5 };
        change(state, post, &user(number), Action::Like, seconds);
    }
}

/// Reads all pages of a scan, and calls `between` after each.
fn scan(
    state: &State,
    posts: &[&str],
    combination: Combination,
    between: impl Fn(),
) -> Vec<String> {
    let posts = posts.iter().map(|id| post(id)).collect();
    let mut query = ScanLikers { posts, kind: KIND, combination, cursor: 0, limit: usize::MAX };
    let mut found = Vec::new();
    loop {
        let (users, next) = query.answer(state).unwrap();
        assert!(users.len() < 3_000, "a page has {} users", users.len());
        found.extend(users);
        if next == 0 {
            return found;
        }
        query.cursor = next;
        between();
    }
}

/// Reads all pages of a list by time, and calls `between` after each.
fn by_time(
    state: &State,
    times: &Times,
    ranks: Ranks,
    is_reversed: bool,
    between: impl Fn(),
) -> Vec<TimedUser> {
    let (post, kind, page) = (post("p"), KIND, PageByTime::First(times.clone(), ranks));
    let (mut found, mut last) = LikersByTime { post, kind, is_reversed, page }.answer(state);
    while let Some((last_user, last_at)) = &last {
        between();
        let (user, at) = found.last().unwrap();
        let page = PageByTime::After { user: (user, *at), last: (last_user, *last_at) };
        let (users, next) = LikersByTime { post, kind, is_reversed, page }.answer(state);
        assert!(users.len() < 3_000, "a page has {} users", users.len());
        found.extend(users);
        last = next;
    }
    found
}

#[test]
fn an_encoded_query_has_the_same_answer() {
    let state = liked("p", 0..2_000);
    let (post, kind) = (post("p"), KIND);
    let (first, other) = (user(7), "nobody".to_owned());
    let users = [&first, &other].map(|id| UserId::new(id).unwrap());
    let times = Time::new(2)..=Time::new(3);
    let combination = Combination::Difference;
    check(&state, &ScanLikers { posts: vec![post], kind, combination, cursor: 0, limit: 10 });
    check(&state, &ScanPosts { cursor: 0, limit: 10 });
    check(&state, &LikedPostsTotal);
    check(&state, &CountBetween { post, kind, times: times.clone() });
    check(&state, &RankOf(Like { post, kind, user: users[0] }));
    check(&state, &AreLiked { posts: vec![post], kind, users: users.to_vec(), is_all: true });
    check(&state, &ValuesOfUsers { post, kind, users: users.to_vec() });
    check(&state, &RandomLikers { post, kind, many: 10, is_distinct: true, seed: 1 });
    let after = PageByTime::After { user: (&first, Time::new(2)), last: (&other, Time::new(1)) };
    for page in [PageByTime::First(times, Ranks::Between(2, -1)), after] {
        check(&state, &LikersByTime { post, kind, is_reversed: true, page });
    }
}

#[test]
fn the_pages_of_a_scan_have_every_user_once() {
    let state = liked("p", 0..3_000);
    add(&state, "q", 1_000..5_000);
    for (combination, expected) in [
        (Combination::Intersection, 1_000..3_000),
        (Combination::Union, 0..5_000),
        (Combination::Difference, 0..1_000),
    ] {
        let mut found = scan(&state, &["p", "q"], combination, || ());
        found.sort_unstable();
        assert!(found.into_iter().eq(expected.map(user)), "{combination:?}");
    }
    assert!(scan(&state, &["nothing"], Combination::Union, || ()).is_empty());
}

#[test]
fn a_cursor_is_valid_only_in_its_process() {
    let state = liked("p", 0..1_500);
    let other = State::new(Keys { instance: 4, ..Keys::for_tests() });
    add(&other, "p", 0..1_500);
    let (combination, limit) = (Combination::Union, 1_000);
    let query =
        |cursor| ScanLikers { posts: vec![post("p")], kind: KIND, combination, cursor, limit };
    let (_, cursor) = query(0).answer(&state).unwrap();
    assert_eq!(query(cursor).answer(&state).unwrap().0.len(), 500);
    assert_eq!(query(cursor).answer(&other), None);
    assert_eq!(query(7).answer(&state), None);
    // Clients in JavaScript need exact doubles.
    assert!(cursor < 1 << 53, "{cursor}");
}

#[test]
fn the_posts_of_all_shards_are_those_of_one_node() {
    let name = |number: usize| format!("post-{number}");
    let whole = State::new(Keys::for_tests());
    let shards = [0, 1].map(|_| State::new(Keys::for_tests()));
    for number in 0..2_500 {
        for state in [&whole, &shards[number % 2]] {
            change(state, &name(number), "ann", Action::Like, 1);
        }
    }
    let mut found = Vec::new();
    for shard in &shards {
        let mut cursor = 0;
        loop {
            let (posts, next) = ScanPosts { cursor, limit: 1_000 }.answer(shard).unwrap();
            assert!(posts.len() <= 1_000 && next < 1 << 53);
            found.extend(posts);
            if next == 0 {
                break;
            }
            cursor = next;
        }
    }
    found.sort_unstable();
    let mut expected: Vec<String> = (0..2_500).map(name).collect();
    expected.sort_unstable();
    assert_eq!(found, expected);
    let totals = shards.iter().map(|shard| LikedPostsTotal.answer(shard)).collect();
    assert_eq!(LikedPostsTotal.combine(totals), LikedPostsTotal.answer(&whole));
}

#[test]
fn the_pages_of_a_list_by_time_are_the_range_that_one_read_returns() {
    let state = liked("p", 0..6_000);
    let (first, last) = (None, Time::new(u32::MAX));
    for times in [first..=last, Time::new(2)..=Time::new(3), first..=first, last..=first] {
        for ranks in [
            Ranks::Between(0, -1),
            Ranks::Between(5, 4_800),
            Ranks::Between(-5_500, -3),
            Ranks::Between(9, 3),
            Ranks::Limit { offset: 30, count: 4_700 },
            Ranks::Limit { offset: 900, count: -1 },
        ] {
            for is_reversed in [false, true] {
                let within = |len| ranks.within(len);
                let list = state.by_time(post("p"), KIND, &times, is_reversed, within);
                let mut expected = Vec::new();
                state.for_each_timed_user(&list, 0..list.len(), |name, at| {
                    expected.push((name.to_owned(), at));
                });
                let found = by_time(&state, &times, ranks, is_reversed, || ());
                assert!(found == expected, "{times:?} {ranks:?} {is_reversed}");
            }
        }
    }
}

#[test]
fn users_like_all_posts_or_any_of_them() {
    let state = liked("p", 0..3);
    add(&state, "q", 2..5);
    let ids: Vec<String> = (0..6).map(user).collect();
    let users: Vec<UserId<'_>> = ids.iter().map(|id| UserId::new(id).unwrap()).collect();
    for (posts, is_all, expected) in [
        (&["p"][..], true, [true, true, true, false, false, false]),
        (&["p", "q"], true, [false, false, true, false, false, false]),
        (&["p", "q"], false, [true, true, true, true, true, false]),
        (&["nothing", "q"], false, [false, false, true, true, true, false]),
    ] {
        let posts_asked = posts.iter().map(|id| post(id)).collect();
        let query = AreLiked { posts: posts_asked, kind: KIND, users: users.clone(), is_all };
        assert_eq!(query.answer(&state), expected, "{posts:?} {is_all}");
    }
}

#[test]
fn random_users_are_those_who_like_the_post() {
    let state = liked("p", 0..50);
    let pick = |id, many, is_distinct, seed| {
        RandomLikers { post: post(id), kind: KIND, many, is_distinct, seed }.answer(&state)
    };
    let all: BTreeSet<String> = (0..50).map(user).collect();
    assert_eq!(BTreeSet::from_iter(pick("p", 60, true, 1)), all);
    assert_eq!(BTreeSet::from_iter(pick("p", 20, true, 1)).len(), 20);
    assert_ne!(pick("p", 20, true, 1), pick("p", 20, true, 2));
    let repeated = pick("p", 1_000, false, 1);
    assert_eq!((repeated.len(), BTreeSet::from_iter(repeated)), (1_000, all));
    assert!(pick("nothing", 5, true, 1).is_empty() && pick("nothing", 5, false, 1).is_empty());
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(20))]

    /// Between two pages some users unlike the post, and others like it. Those who keep their likes are listed once.
    #[test]
    fn lists_are_complete_while_others_come_and_go(
        passing in proptest::collection::btree_set(0..6_000_usize, 0..200),
        is_reversed in any::<bool>(),
    ) {
        let state = liked("p", 0..6_000);
        let turn = std::cell::Cell::new(false);
        let between = &|| {
            turn.set(!turn.get());
            let action = if turn.get() { Action::Unlike } else { Action::Like };
            passing.iter().for_each(|&number| change(&state, "p", &user(number), action, 3));
        };
        let staying: BTreeSet<String> =
            (0..6_000).filter(|number| !passing.contains(number)).map(user).collect();
        let mut found = scan(&state, &["p"], Combination::Union, between);
        found.retain(|user| staying.contains(user));
        prop_assert_eq!(found.len(), staying.len());
        prop_assert_eq!(BTreeSet::from_iter(found), staying.clone());

        let times = None..=Time::new(u32::MAX);
        let all = Ranks::Limit { offset: 0, count: -1 };
        let mut found = by_time(&state, &times, all, is_reversed, between);
        found.retain(|(user, _)| staying.contains(user));
        let mut sorted = found.clone();
        sorted.sort_unstable_by(|(one, at), (other, then)| (at, one).cmp(&(then, other)));
        if is_reversed {
            sorted.reverse();
        }
        prop_assert!(found == sorted, "the users are not in order");
        prop_assert_eq!(found.len(), staying.len());
    }
}
