//! Requests whose cost must not depend on how many likes there are. Each is counted at two sizes, with the same size of answer.
//!
//! Before each request comes a like that concerns it, so no scenario can answer from a copy of the last answer.

use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Kinds, Like, PostId, UserId};
use likewise_state::length::CausalLength;
use likewise_state::page::{Order, PageRequest};
use likewise_state::scope::Scope;
use likewise_state::state::{Keys, State};
use likewise_state::top::Ranking;
use likewise_state::value::{Time, Value};

use crate::callgrind::counted;
use crate::scenarios::Scenario;

/// Two scenarios for each request. [`check`](crate::baseline::check_growth) finds them by the ends of their names.
macro_rules! at_two_sizes {
    ($($name:literal => $run:expr,)+) => {
        &[$(
            Scenario { name: concat!("growth: ", $name, ", of 10,000"), run: || $run(10_000) },
            Scenario { name: concat!("growth: ", $name, ", of 100,000"), run: || $run(100_000) },
        )+]
    };
}

pub(super) const SCENARIOS: &[Scenario] = at_two_sizes! {
    "top" => |likes| top(likes, "like", false, ""),
    "top since" => |likes| top(likes, "like", true, ""),
    "top of any period" => trending,
    "top with a prefix" => |likes| top(likes, "like", false, "author-7/"),
    "top of a rare kind" => |likes| top(likes, "rare", false, ""),
    "top of all kinds" => |likes| top(likes, "*", false, ""),
    "total and newest likes of a scope" => of_scope,
    "a user's likes of all kinds with a prefix" => of_user_in_scope,
    "count and page of a user" => of_user,
    "first likers of 20 posts" => first_likers,
    "range, rank and count by time" => by_time,
    "a post deleted, likers with histories" => delete,
};

/// The requests of a scenario, after one that is not counted.
const ROUNDS: u32 = 20;

/// The time of the likes that come between requests. All others are older.
const NOW: u32 = 1_000_000;

fn like(state: &State, post: &str, kind: &str, user: &str, at: u32) {
    let like = Like::new(post, kind, user).expect("these are ids");
    assert!(
        state.raise(like, |_| Some(Value::new(CausalLength::LIKED_ONCE, Time::new(at)))).changed()
    );
}

/// A state with this many likes, each by the numbers of its post and user. Ten posts have the same author.
fn state(likes: u32, numbers: impl Fn(u32) -> (u32, u32)) -> State {
    let state = State::new(Keys::for_tests());
    for number in 0..likes {
        let (post, user) = numbers(number);
        like(&state, &post_id(post), "like", &format!("user-{user}"), 1 + number / 3);
    }
    state
}

fn post_id(number: u32) -> String {
    format!("author-{}/{number}", number / 10)
}

fn post(id: &str) -> PostId<'_> {
    PostId::new(id).expect("it is an id")
}

fn rounds(round: impl Fn(u32)) {
    round(0);
    counted(|| (1..=ROUNDS).for_each(round));
}

fn top(likes: u32, kinds: &str, is_recent: bool, prefix: &str) {
    let scope = Scope::new(prefix, Kinds::new(kinds).expect("these are kinds"));
    let kind = scope.kinds.one().map_or("vote:up", Kind::as_str);
    let state = state(likes, |number| (number, number % 100));
    (0..20).for_each(|number| like(&state, &post_id(number * 499), kind, "ann", NOW));
    let times = Time::new(NOW).filter(|_| is_recent).map(|now| now..=now);
    rounds(|round| {
        like(&state, &post_id(70 + round % 10), kind, &format!("new-{round}"), NOW);
        let top = state.top(&Ranking { scope, times: times.clone(), after: None, limit: 10 });
        assert_eq!(top.len(), 10);
    });
}

/// Few posts have many likes, and many posts have few. Each request has another period, with 32 to 42% of the likes.
fn trending(likes: u32) {
    let state = state(likes, |number| {
        let random = number.wrapping_mul(0x9e37_79b9);
        (random >> (31 - number % (likes / 10).ilog2()), number)
    });
    let (time, now) = (|seconds| Time::new(seconds).expect("it is after 1970"), likes / 3);
    rounds(|round| {
        like(&state, &post_id(round % 2), "like", &format!("new-{round}"), now);
        let period = now * (130 + round * 7 % ROUNDS * 2) / 400;
        let times = Some(time(now - period)..=time(now));
        let top =
            state.top(&Ranking { times, ..Ranking::first(Scope::everywhere(Kind::LIKE), 10) });
        assert_eq!(top.len(), 10);
    });
}

fn of_user(likes: u32) {
    let (state, user) =
        (state(likes, |number| (number, 0)), UserId::new("user-0").expect("it is an id"));
    rounds(|round| {
        like(&state, &format!("new-{round}"), "like", user.as_str(), NOW + round);
        assert_eq!(
            state.count_of_user(user, Scope::everywhere(Kind::LIKE)),
            u64::from(likes + round + 1)
        );
        let page = PageRequest::first(Order::Newest, 50);
        assert_eq!(state.likes_of_user(user, Scope::everywhere(Kind::LIKE), &page).len(), 50);
    });
}

/// A ninth of the posts are in the scope.
fn of_scope(likes: u32) {
    let state = State::new(Keys::for_tests());
    for number in 0..likes {
        like(&state, &format!("topic-{}/{number}", number % 9), "vote:up", "ann", 1 + number);
    }
    let scope = Scope::new("topic-0/", Kinds::ALL);
    rounds(|round| {
        like(&state, "topic-0/0", "vote:down", &format!("new-{round}"), NOW + round);
        assert_eq!(state.total(scope).kinds["vote:down"], u64::from(round + 1));
        assert_eq!(state.likes_of_scope(scope, &PageRequest::first(Order::Newest, 50)).len(), 50);
    });
}

fn of_user_in_scope(likes: u32) {
    let state = state(likes, |number| (number, 0));
    let user = UserId::new("user-0").expect("it is an id");
    let scope = Scope::new("author-7/", Kinds::ALL);
    rounds(|round| {
        like(&state, &post_id(70), &format!("kind-{round}"), user.as_str(), NOW + round);
        assert_eq!(
            state.likes_of_user(user, scope, &PageRequest::first(Order::Oldest, 10)).len(),
            10
        );
    });
}

fn first_likers(likes: u32) {
    let state = state(likes, |number| (number % 20, number / 20));
    rounds(|round| {
        for id in (0..20).map(post_id) {
            like(&state, &id, "like", &format!("new-{round}"), NOW + round);
            assert_eq!(state.likers(post(&id), Kind::LIKE, None, 50).len(), 50);
            assert_eq!(state.newest(post(&id), Kind::LIKE, None, 50).len(), 50);
        }
    });
}

fn by_time(likes: u32) {
    let (state, id) = (state(likes, |number| (0, number)), post_id(0));
    let (all, user) = (None..=Time::new(u32::MAX), UserId::new("user-77").expect("it is an id"));
    rounds(|round| {
        like(&state, &id, "like", &format!("new-{round}"), NOW + round);
        assert_eq!(state.by_time(post(&id), Kind::LIKE, &all, true, |_| 0..10).len(), 10);
        assert_eq!(
            state.rank(post(&id), Kind::LIKE, user).map(|([before, _], _)| before),
            Some(77)
        );
        assert_eq!(state.count_between(post(&id), Kind::LIKE, &(Time::new(2)..=Time::new(11))), 30);
    });
}

fn delete(likes: u32) {
    let state = state(likes, |number| (number / 50, number % 50));
    rounds(|round| {
        state.change_floor(Floor::Post(post(&post_id(round * 9))), FloorChange::Close, 0);
    });
    assert_eq!(state.totals().likes, u64::from(likes - 50 * (ROUNDS + 1)));
}
