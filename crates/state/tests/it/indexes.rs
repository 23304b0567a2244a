//! Every index gives the answer of a scan of all entries, whatever happens between two reads.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use likewise_state::floor::{Floor, FloorChange, Rule};
use likewise_state::id::{Kind, Kinds, Like, PostId, UserId};
use likewise_state::length::Action;
use likewise_state::page::Listed;
use likewise_state::scope::Scope;
use likewise_state::slot::{SLOTS, Slots};
use likewise_state::state::{Keys, State, Totals};
use likewise_state::top::Ranking;
use likewise_state::value::{Time, Value};
use proptest::prelude::*;

use crate::dropping::drop_slot;
use crate::{image, scopes};

const KINDS: [&str; 4] = ["like", "vote:up", "vote:down", "rare"];
const PREFIXES: [&str; 8] = ["", "a", "a/", "a/1/", "a/1/2", "b/", "b/3/", "none/"];

/// Low numbers come often, so posts and users of every size occur.
fn post(number: u32) -> String {
    match number % 4 {
        0 => format!("post-{number}"),
        1 => format!("a/{}/{number}", number % 3),
        2 => format!("a/{number}"),
        _ => format!("b/{number}/"),
    }
}

fn user(number: u32) -> String {
    if number.is_multiple_of(2) { format!("user-{number}") } else { format!("{number}.x") }
}

#[derive(Clone, Debug)]
enum Step {
    /// Likes or unlikes of a range of users on a range of posts, at a few times from this one on.
    Write(Action, [u32; 2], [u32; 2], usize, u32),
    Post(u32, FloorChange),
    ClearKind(u32, usize),
    User(u32, FloorChange),
    Sweep(usize),
    /// Drops every third slot from this one on, in steps of this many entries.
    Drop(usize, usize),
    Restart,
    LimitLists(usize),
    DropCaches,
}

fn any_step() -> impl Strategy<Value = Step> {
    let few = || (0..4u32, 1..3u32).prop_map(<[u32; 2]>::from);
    let many = || (0..300u32, prop_oneof![1..40u32, 1..600u32]).prop_map(<[u32; 2]>::from);
    let ranges = prop_oneof![(few(), many()), (many(), few()), (few(), few())];
    let action = prop_oneof![3 => Just(Action::Like), 1 => Just(Action::Unlike)];
    let kind = || prop_oneof![6 => Just(0), 3 => Just(1), 3 => Just(2), 1 => Just(3)];
    let change =
        || prop::sample::select(vec![FloorChange::Clear, FloorChange::Close, FloorChange::Open]);
    let number = || prop_oneof![0..5u32, 0..400u32];
    prop_oneof![
        12 => (action, ranges, kind(), 0..20u32).prop_map(|(action, (posts, users), kind, at)| Step::Write(action, posts, users, kind, at)),
        2 => (number(), change()).prop_map(|(post, change)| Step::Post(post, change)),
        1 => (number(), kind()).prop_map(|(post, kind)| Step::ClearKind(post, kind)),
        2 => (number(), change()).prop_map(|(user, change)| Step::User(user, change)),
        1 => (1..500usize).prop_map(Step::Sweep),
        1 => (0..3usize, 1..500usize).prop_map(|(first, entries)| Step::Drop(first, entries)),
        1 => prop_oneof![Just(Step::Restart), (0..20_000usize).prop_map(Step::LimitLists)],
        1 => Just(Step::DropCaches),
    ]
}

fn apply(state: &mut State, step: &Step) {
    let kind = |number: usize| Kind::new(KINDS[number]).unwrap();
    let floor = |floor: Floor<'_>, change| {
        state.change_floor_with(floor, change, 0, Rule::Generations, |_, _, _| {})
    };
    match *step {
        Step::Write(action, posts, users, kind, at) => {
            for post_number in posts[0]..posts[0] + posts[1] {
                for user_number in users[0]..users[0] + users[1] {
                    let (post, user) = (post(post_number), user(user_number));
                    let at = Time::new(at + (post_number + user_number) % 3);
                    let target =
                        |held: Value| held.length().target(action).map(|to| Value::new(to, at));
                    let _ = state.write(Like::new(&post, KINDS[kind], &user).unwrap(), target);
                }
            }
        }
        Step::Post(number, change) => {
            _ = floor(Floor::Post(PostId::new(&post(number)).unwrap()), change)
        }
        Step::ClearKind(number, cleared) => {
            let post = post(number);
            floor(Floor::Kind(PostId::new(&post).unwrap(), kind(cleared)), FloorChange::Clear);
        }
        Step::User(number, change) => {
            _ = floor(Floor::User(UserId::new(&user(number)).unwrap()), change)
        }
        Step::Sweep(entries) => {
            state.forget_kinds();
            state.sweep(entries);
        }
        Step::Drop(first, entries) => {
            (first..SLOTS).step_by(3).for_each(|slot| drop_slot(state, slot, entries));
        }
        Step::Restart => *state = image::load(&image::write(state), Keys::for_tests()).unwrap(),
        Step::LimitLists(bytes) => state.limit_caches(bytes),
        Step::DropCaches => state.drop_caches(),
    }
}

/// The likes of one kind: post, user and time.
type Scan<'a> = Vec<(&'a str, &'a str, Option<Time>)>;

/// Checks the pages of a list that is read by `read`, the newest like first.
fn check_newest(
    mut likes: Vec<(String, Option<Time>)>,
    read: impl Fn(Option<(Option<Time>, &str)>, usize) -> Vec<(String, Option<Time>)>,
) {
    likes.sort_by(|one, other| (Reverse(one.1), &one.0).cmp(&(Reverse(other.1), &other.0)));
    assert_eq!(read(None, usize::MAX), likes);
    for start in (0..likes.len()).step_by(47) {
        let after = start.checked_sub(1).map(|last| (likes[last].1, likes[last].0.as_str()));
        assert_eq!(read(after, 30), likes[start..likes.len().min(start + 30)]);
    }
}

fn check_post(state: &State, scan: &Scan<'_>, post: PostId<'_>, kind: Kind<'_>) {
    let likes = scan.iter().filter(|like| like.0 == post.as_str());
    let likes = BTreeSet::from_iter(likes.map(|&(_, user, at)| (at, user.to_owned())));
    let timed = likes.iter().map(|(at, user)| (user.clone(), *at));
    check_newest(timed.clone().collect(), |after, limit| state.newest(post, kind, after, limit));
    let by_id = BTreeSet::from_iter(timed.clone().map(|(user, _)| user));
    assert!(state.likers(post, kind, None, usize::MAX).iter().eq(&by_id));
    let page = Vec::from_iter(by_id.into_iter().filter(|user| user.as_str() > "3").take(9));
    assert_eq!(state.likers(post, kind, Some("3"), 9), page);
    assert_eq!(state.page(&state.listing(post, kind), Some("3"), 9), page);
    for (rank, (at, user)) in (0..).zip(&likes).step_by(29) {
        let expected = ([rank, likes.len() as u64 - 1 - rank], *at);
        assert_eq!(state.rank(post, kind, UserId::new(user).unwrap()), Some(expected));
    }
    let times = Time::new(5)..=Time::new(12);
    let within = Vec::from_iter(timed.filter(|(_, at)| times.contains(at)));
    assert_eq!(state.count_between(post, kind, &times), within.len() as u64);
    let [start, end] = [5, 12].map(|seconds| Time::new(seconds).unwrap());
    assert_eq!(state.history(post, kind.into(), &[start], end), [within.len() as u64]);
    let (list, mut read) = (state.by_time(post, kind, &times, true, |_| 2..12), Vec::new());
    state.for_each_timed_user(&list, 0..list.len(), |user, at| read.push((user.to_owned(), at)));
    assert_eq!(read, Vec::from_iter(within.into_iter().rev().skip(2).take(10)));
}

fn check_user(state: &State, scan: &Scan<'_>, user: UserId<'_>, kind: Kind<'_>) {
    let likes = scan.iter().filter(|like| like.1 == user.as_str());
    let likes = Vec::from_iter(likes.map(|&(post, _, at)| (post.to_owned(), at)));
    assert_eq!(state.count_of_user(user, Scope::everywhere(kind)), likes.len() as u64);
    check_newest(likes, |after, limit| crate::lists::liked_posts(state, user, kind, after, limit));
}

fn check_top(state: &State, scan: &Scan<'_>, kind: Kind<'_>) {
    for since in [None, Time::new(15)] {
        let times = since.zip(Time::new(20)).map(|(since, until)| since..=until);
        let is_within = |at: Option<Time>| {
            times.as_ref().is_none_or(|times| at.is_some_and(|at| times.contains(&at)))
        };
        let mut counts = BTreeMap::<&str, u64>::new();
        scan.iter()
            .filter(|like| is_within(like.2))
            .for_each(|like| *counts.entry(like.0).or_default() += 1);
        let mut ranking = Vec::from_iter(counts);
        ranking.sort_by_key(|&(_, likes)| Reverse(likes));
        for (prefix, limit) in PREFIXES.into_iter().zip([16, 3, 16, 40].into_iter().cycle()) {
            let expected = ranking.iter().filter(|(post, _)| post.starts_with(prefix)).take(limit);
            let expected = Vec::from_iter(expected.map(|&(post, likes)| (post.to_owned(), likes)));
            let scope = Scope::new(prefix, kind);
            assert_eq!(
                state.top(&Ranking { scope, times: times.clone(), after: None, limit }),
                expected,
                "{prefix} since {since:?}"
            );
        }
    }
}

fn check_reads(state: &State) {
    let entries = Vec::from_iter((0..SLOTS).flat_map(|slot| state.entries(slot)));
    for kind in KINDS {
        let likes = entries.iter().filter(|entry| entry.1 == kind && entry.3.liked());
        let scan: Scan<'_> =
            likes.map(|(post, _, user, value)| (&**post, &**user, value.at())).collect();
        let kind = Kind::new(kind).unwrap();
        for number in [0, 1, 2, 3, 4, 77] {
            check_post(state, &scan, PostId::new(&post(number)).unwrap(), kind);
            check_user(state, &scan, UserId::new(&user(number)).unwrap(), kind);
        }
        check_top(state, &scan, kind);
    }
    let likes = entries.into_iter().filter(|entry| entry.3.liked());
    let likes = likes.map(|(post, kind, user, value)| Listed { post, user, kind, at: value.at() });
    scopes::check(state, &Vec::from_iter(likes), [&post(1), &post(3)], [&user(0), &user(1)]);
}

/// Checks two pages of the top of some periods: for one kind, for a group and for all kinds, in all posts and in scopes.
fn check_trending(state: &State, periods: impl Iterator<Item = RangeInclusive<u32>>) {
    let entries = Vec::from_iter((0..SLOTS).flat_map(|slot| state.entries(slot)));
    let all_kinds = ["like", "vote:up", "vote:", "*"].map(|kinds| Kinds::new(kinds).unwrap());
    for (period, kinds) in periods.flat_map(|period| all_kinds.map(|kinds| (period.clone(), kinds)))
    {
        let is_within = |value: Value| value.at().is_some_and(|at| period.contains(&at.seconds()));
        let mut counts = BTreeMap::<&str, u64>::new();
        for (post, kind, _, value) in &entries {
            if is_within(*value) && kinds.contains(Kind::new(kind).unwrap()) {
                *counts.entry(post).or_default() += 1;
            }
        }
        let mut all = Vec::from_iter(counts);
        all.sort_by_key(|&(_, likes)| Reverse(likes));
        let times = Some(Time::new(*period.start()).unwrap()..=Time::new(*period.end()).unwrap());
        for (prefix, limit) in [("", 1), ("a", 3), ("a/", 16)] {
            let in_scope = Vec::from_iter(all.iter().filter(|like| like.0.starts_with(prefix)));
            let (scope, mut after) = (Scope::new(prefix, kinds), None);
            for page in 0..2 {
                let expected = in_scope.iter().skip(page * limit).take(limit);
                let ranking = Ranking { scope, times: times.clone(), after, limit };
                after = expected.clone().next_back().map(|&&last| last);
                let expected = expected.map(|&&(post, likes)| (post.to_owned(), likes));
                assert_eq!(state.top(&ranking), Vec::from_iter(expected), "{ranking:?}");
            }
        }
    }
}

/// Totals and digests are those of the entries, and nothing is left of users without any.
fn check_totals(state: &State) {
    let mut entries = Vec::new();
    for slot in 0..SLOTS {
        let of_slot = state.entries(slot);
        assert_eq!(state.entries_in(slot), of_slot.len());
        entries.extend(of_slot.into_iter().filter(|entry| !entry.2.is_empty()));
    }
    let likes = entries.iter().filter(|entry| entry.3.liked());
    let expected = Totals {
        posts: BTreeSet::from_iter(entries.iter().map(|entry| (&entry.0, &entry.1))).len() as u64,
        likes: likes.clone().count() as u64,
        users: BTreeSet::from_iter(entries.iter().map(|entry| &entry.2)).len() as u64,
    };
    assert_eq!(state.totals(), expected);
    let liked = BTreeSet::from_iter(likes.filter(|entry| entry.1 == "like").map(|entry| &entry.0));
    assert_eq!(state.liked_posts_total(&Slots::ALL), liked.len() as u64);
    let copy = State::new(Keys::for_tests());
    crate::states::load_chunks(state, &copy);
    assert_eq!(state.root_digest(), copy.root_digest());
    for post in (0..5).map(post) {
        let post = PostId::new(&post).unwrap();
        assert_eq!(state.post(post, Kind::LIKE), copy.post(post, Kind::LIKE));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, max_shrink_iters: 200, ..ProptestConfig::default() })]

    #[test]
    fn indexes_agree_with_a_scan(steps in prop::collection::vec((any_step(), any::<bool>()), 10..40)) {
        let mut state = State::new(Keys::for_tests());
        for (step, is_read) in &steps {
            apply(&mut state, step);
            // An erasure is acknowledged when it is done. What else is left to sweep must not show.
            if *is_read && !state.is_erasing() {
                check_reads(&state);
            }
        }
        state.settle();
        check_reads(&state);
        check_totals(&state);
    }

    /// Likes are given around the clock: before the periods, in them, and in their future. The clock sometimes goes back.
    #[test]
    fn the_top_of_any_period_agrees_with_a_scan(
        steps in prop::collection::vec((any_step(), -3..9i32, 0..70u32), 10..30),
    ) {
        const PERIOD: u32 = 32;
        let (mut state, mut now) = (State::new(Keys::for_tests()), 200u32);
        // The scope `a/` has too many posts to read them all for each query.
        apply(&mut state, &Step::Write(Action::Like, [0, 600], [0, 1], 0, now - 3));
        for (mut step, tick, period) in steps {
            if let Step::Write(.., at) = &mut step {
                *at = now - PERIOD - 2 + *at * 5 / 2;
            }
            apply(&mut state, &step);
            state.settle();
            now = now.saturating_add_signed(tick);
            check_trending(&state, [PERIOD, period].map(|ago| now - ago..=now).into_iter());
        }
    }
}

/// Such posts keep their recent times sorted.
#[test]
fn the_top_of_a_period_follows_the_changes_of_very_popular_posts() {
    let mut state = State::new(Keys::for_tests());
    for step in [
        Step::Write(Action::Like, [0, 2], [0, 4_200], 0, 100),
        Step::Write(Action::Like, [1, 2], [0, 4_200], 1, 104),
        Step::Write(Action::Like, [0, 1], [5_000, 300], 0, 108),
        Step::Write(Action::Like, [1, 1], [5_000, 900], 0, 90),
        Step::Write(Action::Unlike, [0, 2], [4_100, 1_000], 0, 0),
        Step::User(7, FloorChange::Close),
        Step::Write(Action::Unlike, [2, 1], [0, 200], 1, 0),
        Step::Write(Action::Like, [2, 1], [0, 300], 1, 110),
        Step::Post(0, FloorChange::Clear),
        Step::Write(Action::Like, [0, 1], [0, 4_500], 0, 106),
    ] {
        apply(&mut state, &step);
        state.settle();
        let future = RangeInclusive::new(111, 109);
        check_trending(&state, [106..=109, 101..=111, future].into_iter());
    }
    check_trending(&state, std::iter::once(1..=111));
}

#[test]
fn a_page_is_that_of_its_listing_whatever_has_changed_since() {
    let mut state = State::new(Keys::for_tests());
    let id = PostId::new("post-0").unwrap();
    apply(&mut state, &Step::Write(Action::Like, [0, 1], [0, 500], 0, 1));
    let (listing, expected) =
        (state.listing(id, Kind::LIKE), state.likers(id, Kind::LIKE, Some("10"), 99));
    for step in [
        Step::Write(Action::Like, [0, 1], [1_000, 50], 0, 2),
        Step::Write(Action::Unlike, [0, 1], [100, 30], 0, 2),
        Step::User(131, FloorChange::Close),
        Step::Post(0, FloorChange::Close),
        Step::Sweep(usize::MAX),
    ] {
        apply(&mut state, &step);
        assert_eq!(state.page(&listing, Some("10"), 99), expected, "after {step:?}");
    }
}

#[test]
fn the_top_is_right_after_all_of_its_posts_were_deleted() {
    let mut state = State::new(Keys::for_tests());
    apply(&mut state, &Step::Write(Action::Like, [0, 600], [0, 1], 0, 1));
    let mut left = BTreeSet::from_iter((0..600).map(post));
    while !left.is_empty() {
        let top = state.top(&Ranking::first(Scope::everywhere(Kind::LIKE), 10));
        assert!(top.iter().map(|(post, _)| post).eq(left.iter().take(10)));
        for (post, _) in top {
            state.change_floor(Floor::Post(PostId::new(&post).unwrap()), FloorChange::Close, 0);
            left.remove(&post);
        }
    }
}
