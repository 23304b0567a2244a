//! The pages and histories of a whole site are those of a model, at one node and on two shards.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Kinds, Like, PostId, UserId};
use likewise_state::length::Action;
use likewise_state::page::{Listed, Order, PageRequest};
use likewise_state::query::GlobalQuery;
use likewise_state::query::all::{PageOfScope, StepsOfScope};
use likewise_state::scope::Scope;
use likewise_state::state::{Keys, State};
use likewise_state::value::{Time, Value};
use proptest::prelude::*;
use proptest::sample::select;

const KINDS: [&str; 2] = ["like", "🎉"];

/// Enough posts that each of the two prefixes has a timeline in each shard.
const POSTS: u32 = 1_400;

/// Enough users to make a post popular.
const USERS: u32 = 4_200;

/// Likes have one of these few times, so most likes share their time with others. The time 0 is unknown.
const SECONDS: Range<u32> = 0..12;

fn post(number: u32) -> String {
    format!("{}/{number}", ["a", "b"][number as usize % 2])
}

/// A like, or an unlike, of some users on some posts.
#[derive(Clone, Debug)]
struct Clicks {
    action: Action,
    posts: Range<u32>,
    users: Range<u32>,
    kind: &'static str,
    /// The time of the first click, and how many different times the clicks have.
    times: (u32, u32),
}

#[derive(Clone, Debug)]
enum Change {
    Clicks(Clicks),
    DeletePost(u32),
    EraseUser(u32),
    LimitCaches(usize),
}

#[derive(Clone, Debug)]
struct Read {
    prefix: &'static str,
    kinds: &'static str,
    order: Order,
    seconds: Option<(u32, u32)>,
    limit: usize,
    /// Where the first page begins, in thousandths of the list.
    start: usize,
}

/// One node with all posts, two shards with half of the slots each, and their model.
struct Site {
    whole: State,
    shards: [State; 2],
    /// The time of each post, user and kind.
    likes: BTreeMap<(String, String, String), Option<Time>>,
    /// The ids of deleted posts and erased users.
    closed: BTreeSet<String>,
}

fn click(state: &State, like: Like<'_>, action: Action, at: Option<Time>) {
    let _ = state.write(like, |held: Value| {
        let changed = held.length().target(action).filter(|&length| length != held.length());
        Some(Value::new(changed?, at))
    });
}

impl Site {
    fn new() -> Self {
        let state = || State::new(Keys::for_tests());
        let (likes, closed) = Default::default();
        Self { whole: state(), shards: [state(), state()], likes, closed }
    }

    fn holders(&self, post: PostId<'_>) -> [&State; 2] {
        [&self.whole, &self.shards[self.whole.slot(post) % 2]]
    }

    fn states(&self) -> [&State; 3] {
        [&self.whole, &self.shards[0], &self.shards[1]]
    }

    fn click(&mut self, Clicks { action, posts, users, kind, times }: Clicks) {
        for (post_number, user_number) in
            posts.flat_map(|post| users.clone().map(move |user| (post, user)))
        {
            let key = (post(post_number), user_number.to_string(), kind.to_owned());
            let at = Time::new(times.0 + (post_number + user_number) % times.1);
            let like = Like::new(&key.0, kind, &key.1).unwrap();
            self.holders(like.post).into_iter().for_each(|state| click(state, like, action, at));
            if action == Action::Unlike {
                self.likes.remove(&key);
            } else if !self.closed.contains(&key.0) && !self.closed.contains(&key.1) {
                self.likes.entry(key).or_insert(at);
            }
        }
    }

    fn apply(&mut self, change: Change) {
        match change {
            Change::Clicks(clicks) => self.click(clicks),
            Change::DeletePost(number) => {
                let name = post(number);
                let id = PostId::new(&name).unwrap();
                for state in self.holders(id) {
                    state.change_floor(Floor::Post(id), FloorChange::Close, 1);
                }
                self.likes.retain(|(post, ..), _| *post != name);
                self.closed.insert(name);
            }
            Change::EraseUser(number) => {
                let name = number.to_string();
                for state in self.states() {
                    state.change_floor(
                        Floor::User(UserId::new(&name).unwrap()),
                        FloorChange::Close,
                        1,
                    );
                }
                self.likes.retain(|(_, user, _), _| *user != name);
                self.closed.insert(name);
            }
            Change::LimitCaches(bytes) => {
                self.states().into_iter().for_each(|state| state.limit_caches(bytes));
            }
        }
        self.states().into_iter().for_each(State::settle);
    }

    /// The answers of the node and of the shards.
    fn answers<Q: GlobalQuery>(&self, query: &Q) -> [Q::Answer; 2] {
        let parts = self.shards.iter().map(|shard| query.answer(shard)).collect();
        [query.answer(&self.whole), query.combine(parts)]
    }

    fn likes_in(&self, scope: Scope<'_>) -> Vec<Listed> {
        let is_in_scope = |(post, _, kind): &(String, String, String)| {
            post.starts_with(scope.prefix) && scope.kinds.contains(Kind::new(kind).unwrap())
        };
        let likes = self.likes.iter().filter(|(key, _)| is_in_scope(key));
        let likes = likes.map(|((post, user, kind), &at)| {
            let kind = if scope.kinds.one().is_some() { String::new() } else { kind.clone() };
            Listed { post: post.clone(), user: user.clone(), kind, at }
        });
        likes.collect()
    }

    fn check(&self, read: &Read) {
        let scope = Scope::new(read.prefix, Kinds::new(read.kinds).unwrap());
        let mut likes = self.likes_in(scope);
        self.check_history(scope, &likes, read.seconds.unwrap_or((1, SECONDS.end)));
        let times = read
            .seconds
            .map_or(PageRequest::ALL_TIMES, |(first, last)| Time::new(first)..=Time::new(last));
        likes.retain(|like| times.contains(&like.at));
        match read.order {
            Order::Newest => likes.sort_by_key(|like| Reverse(like.at)),
            _ => likes.sort_by_key(|like| like.at),
        }
        let (passed, mut rest) = likes.split_at(likes.len() * read.start / 1_000);
        let mut after = passed.last().cloned();
        for _ in 0..3 {
            let page =
                PageRequest { order: read.order, times: times.clone(), after, limit: read.limit };
            let expected;
            (expected, rest) = rest.split_at(read.limit.min(rest.len()));
            for answer in self.answers(&PageOfScope { scope, user: None, page: page.clone() }) {
                assert_eq!(answer.to_vec(), expected, "{scope:?} {page:?}");
            }
            after = expected.last().cloned().or(page.after);
        }
    }

    fn check_history(&self, scope: Scope<'_>, likes: &[Listed], (first, last): (u32, u32)) {
        let starts = Vec::from_iter((first..=last).step_by(3));
        let expected = Vec::from_iter(starts.iter().map(|&start| {
            let step = start..=last.min(start + 2);
            likes
                .iter()
                .filter(|like| like.at.is_some_and(|at| step.contains(&at.seconds())))
                .count() as u64
        }));
        let starts = starts.into_iter().filter_map(Time::new).collect();
        let query = StepsOfScope { scope, starts, end: Time::new(last).unwrap() };
        assert_eq!(self.answers(&query), [expected.clone(), expected], "{query:?}");
    }
}

fn any_change() -> impl Strategy<Value = Change> {
    let range =
        |first: Range<u32>, len: Range<u32>| (first, len).prop_map(|(at, len)| at..at + len);
    let ranges = prop_oneof![
        3 => (range(0..POSTS, 1..400), range(0..4, 1..3)),
        3 => (range(0..4, 1..2), range(0..USERS, 1..300)),
        1 => (range(0..4, 1..2), Just(0..USERS)),
    ];
    let action = prop_oneof![3 => Just(Action::Like), 1 => Just(Action::Unlike)];
    let clicks = (action, ranges, select(&KINDS[..]), (SECONDS, 1..5u32)).prop_map(
        |(action, (posts, users), kind, times)| Clicks { action, posts, users, kind, times },
    );
    prop_oneof![
        8 => clicks.prop_map(Change::Clicks),
        2 => prop_oneof![0..4u32, 0..POSTS].prop_map(Change::DeletePost),
        2 => prop_oneof![1..4u32, 1..USERS].prop_map(Change::EraseUser),
        1 => select(vec![0, 250_000, usize::MAX]).prop_map(Change::LimitCaches),
    ]
}

prop_compose! {
    fn any_read()(
        prefix in select(vec!["", "", "a/"]),
        kinds in select(vec!["like", "*", "🎉"]),
        order in select(vec![Order::Newest, Order::Oldest]),
        seconds in prop::option::of((1..SECONDS.end, 0..8u32)),
        limit in select(vec![1, 7, 300]),
        start in prop_oneof![Just(0), 0..=1_000usize],
    ) -> Read {
        let seconds = seconds.map(|(first, len)| (first, first + len));
        Read { prefix, kinds, order, seconds, limit, start }
    }
}

/// A site whose posts each have a like of the user 0, at this many different times.
fn site_of_one_user(times: u32) -> Site {
    let mut site = Site::new();
    let (posts, users) = (0..POSTS, 0..1);
    site.click(Clicks { action: Action::Like, posts, users, kind: "like", times: (0, times) });
    site
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 16, max_shrink_iters: 100, ..ProptestConfig::default() })]

    #[test]
    fn pages_and_histories_follow_the_model(
        times in 1..SECONDS.end,
        steps in prop::collection::vec((any_change(), any_read(), any_read()), 10..25),
    ) {
        let mut site = site_of_one_user(times);
        for (change, one, other) in steps {
            site.apply(change);
            site.check(&one);
            site.check(&other);
        }
    }
}

/// A short page would end the walk, and a page that is filled with later likes would skip some.
#[test]
fn a_walk_misses_no_like_while_other_likes_come_and_go() {
    let site = site_of_one_user(3);
    let (state, scope) = (&site.whole, Scope::everywhere(Kind::LIKE));
    let walk = || {
        let mut page = PageRequest::first(Order::Oldest, 20);
        let mut found = BTreeSet::new();
        loop {
            let likes = state.likes_of_scope(scope, &page).to_vec();
            found.extend(likes.iter().filter(|like| like.user == "0").cloned());
            if likes.len() < page.limit {
                return found;
            }
            page.after = likes.last().cloned();
        }
    };
    let is_done = AtomicBool::new(false);
    let found = std::thread::scope(|threads| {
        threads.spawn(|| {
            let actions = [Action::Like, Action::Unlike].into_iter().cycle();
            for action in actions.take_while(|_| !is_done.load(Ordering::Relaxed)) {
                for number in 0..POSTS {
                    let name = format!("{}-more", post(number));
                    click(
                        state,
                        Like::new(&name, "like", "1").unwrap(),
                        action,
                        Time::new(number % 3),
                    );
                }
            }
        });
        let found = threads.spawn(walk).join();
        is_done.store(true, Ordering::Relaxed);
        found.unwrap()
    });
    assert_eq!(found, BTreeSet::from_iter(site.likes_in(scope)));
}

#[test]
fn a_timeline_stays_within_the_limit_of_the_caches() {
    let mut site = site_of_one_user(5);
    let (posts, users) = (0..POSTS, 1..100);
    site.click(Clicks { action: Action::Like, posts, users, kind: "like", times: (1, 5) });
    let read = Read {
        prefix: "",
        kinds: "like",
        order: Order::Oldest,
        seconds: None,
        limit: 7,
        start: 500,
    };
    // Other tests of this process add their sorted times to the bytes of the caches, so these are counted at an empty state.
    let empty = State::new(Keys::for_tests());
    let bytes_after = |site: &Site| {
        site.check(&read);
        let differences = (0..5).map(|_| site.whole.cache_bytes().abs_diff(empty.cache_bytes()));
        differences.min().unwrap()
    };
    assert!(bytes_after(&site) > 8 * site.likes.len());
    site.apply(Change::LimitCaches(800_000));
    assert!(bytes_after(&site) < 300_000);
}
