//! Measures the operations of the state on one core: `cargo bench -p likewise-state`. Prints the median of seven runs.

#![expect(clippy::unwrap_used, reason = "a benchmark may panic")]
#![expect(clippy::disallowed_methods, reason = "a benchmark needs the clock")]
#![expect(clippy::print_stdout, reason = "it prints its results")]

use std::hint::black_box;
use std::time::Instant;

use likewise_state::by_time::TimedUser;
use likewise_state::chunk::ChunkLoader;
use likewise_state::delta::Delta;
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::length::CausalLength;
use likewise_state::page::{Order, PageRequest};
use likewise_state::scope::Scope;
use likewise_state::state::{Keys, State};
use likewise_state::top::Ranking;
use likewise_state::value::{Time, Value};

const LIKES: u32 = 1_000_000;
const POSTS: u32 = 100_000;
const USERS: u32 = 300_000;
const RUNS: usize = 7;

/// The likes with times were given in the year before this time, in seconds.
const YEAR_END: u32 = 1_731_536_000;
const YEAR: u32 = 31_536_000;

fn main() {
    let names: Vec<(String, String)> = (0..LIKES).map(ids).collect();
    let likes: Vec<Like<'_>> =
        names.iter().map(|(post, user)| Like::new(post, "like", user).unwrap()).collect();
    let full = state();
    for &like in &likes {
        let _ = full.raise(like, |_| Some(CausalLength::LIKED_ONCE));
    }
    println!("{LIKES} likes in random order, {POSTS} posts, {USERS} users");
    println!("| operation | ns per like |\n|---|---|");
    raises(&likes, &full);
    row("length of a like", || {
        for &like in &likes {
            black_box(full.length(like));
        }
    });
    row("count of a post", || {
        for like in &likes {
            black_box(full.count(like.post, Kind::LIKE));
        }
    });
    row("count and digest of a post", || {
        for like in &likes {
            black_box(full.post(like.post, Kind::LIKE));
        }
    });
    let mut delta = Delta::default();
    row("write a delta", || {
        delta = Delta::default();
        for &like in &likes {
            delta.push(like, CausalLength::LIKED_ONCE);
        }
    });
    row("validate and merge a delta", || {
        let delta = Delta::decode(delta.as_bytes().to_vec()).unwrap();
        assert_eq!(state().merge_delta(&delta), full.totals().likes as usize);
    });
    let mut chunks: Vec<Vec<u8>> = Vec::new();
    row("write chunks", || chunks = full.chunks().collect());
    row("validate and merge chunks", || {
        let state = state();
        let mut loader = ChunkLoader::default();
        for chunk in &chunks {
            loader.load(&state, chunk).unwrap();
        }
    });
    let held = full.totals().likes as f64;
    let bytes: usize = chunks.iter().map(Vec::len).sum();
    println!(
        "\nbytes per like: delta {:.1}, chunks {:.1}",
        delta.as_bytes().len() as f64 / f64::from(LIKES),
        bytes as f64 / held
    );
    let began = Instant::now();
    black_box(full.top(&Ranking::first(Scope::everywhere(Kind::LIKE), 10)));
    println!("top 10 of {POSTS} posts: {:.1} ms", began.elapsed().as_secs_f64() * 1e3);
    lists_among_ten_million();
    likers_of_a_million();
}

fn raises(likes: &[Like<'_>], full: &State) {
    row("raise, new likes", || {
        let state = state();
        for &like in likes {
            let _ = black_box(state.raise(like, |_| Some(CausalLength::LIKED_ONCE)));
        }
    });
    row("raise, existing likes", || {
        for &like in likes {
            let _ = black_box(full.raise(like, |_| Some(CausalLength::LIKED_ONCE)));
        }
    });
    row("raise, new likes in a batch", || {
        let state = state();
        for (like, ()) in state.prefetch(likes.iter().map(|&like| (like, ()))) {
            let _ = black_box(state.raise(like, |_| Some(CausalLength::LIKED_ONCE)));
        }
    });
    row("raise, existing likes in a batch", || {
        for (like, ()) in full.prefetch(likes.iter().map(|&like| (like, ()))) {
            let _ = black_box(full.raise(like, |_| Some(CausalLength::LIKED_ONCE)));
        }
    });
}

/// Likes over a year. Each of the thousand most active users likes the same thousand posts.
fn lists_among_ten_million() {
    let state = state();
    let active = (0..1_000).flat_map(|user| (0..1_000).map(move |post| (post, user)));
    let others = (0..9 * LIKES).map(|n| {
        let random = u64::from(n).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        ((random >> 40) as u32 % POSTS, (random >> 8) as u32 % (10 * USERS))
    });
    for (number, (post, user)) in active.chain(others).enumerate() {
        let (post, user) = (format!("post-{post}"), format!("user-{user}"));
        let value = Value::new(CausalLength::LIKED_ONCE, time(number as u32));
        let _ = state.raise(Like::new(&post, "like", &user).unwrap(), |_| Some(value));
    }
    let began = Instant::now();
    for user in 0..1_000 {
        let user = format!("user-{user}");
        let (scope, page) = (Scope::everywhere(Kind::LIKE), PageRequest::first(Order::Newest, 50));
        black_box(state.likes_of_user(UserId::new(&user).unwrap(), scope, &page));
    }
    println!("newest 50 of 1,000 liked posts: {:.2} ms", began.elapsed().as_secs_f64());
    let began = Instant::now();
    let times =
        Time::new(YEAR_END - 86_400).zip(Time::new(YEAR_END)).map(|(since, until)| since..=until);
    black_box(state.top(&Ranking { times, ..Ranking::first(Scope::everywhere(Kind::LIKE), 10) }));
    println!("top 10 of the last day: {:.1} ms", began.elapsed().as_secs_f64() * 1e3);
}

/// A time in the year, the same for each number.
fn time(number: u32) -> Option<Time> {
    let random = u64::from(number.wrapping_mul(0x9e37_79b9));
    Time::new(YEAR_END - YEAR + ((random * u64::from(YEAR)) >> 32) as u32)
}

/// Likes of one post over a year, in random order.
fn likers_of_a_million() {
    let (state, post) = (state(), PostId::new("hot").unwrap());
    for user in 0..LIKES {
        let name = format!("user-{user}");
        let value = Value::new(CausalLength::LIKED_ONCE, time(user));
        let _ = state.raise(Like::new("hot", "like", &name).unwrap(), |_| Some(value));
    }
    let timed = |what: &str, run: &dyn Fn()| {
        let began = Instant::now();
        run();
        println!("{what} of {LIKES} likers: {:.1} ms", began.elapsed().as_secs_f64() * 1e3);
    };
    let began = Instant::now();
    for user in LIKES..LIKES + 10_000 {
        let name = format!("user-{user}");
        let like = Like::new("hot", "like", &name).unwrap();
        let value = Value::new(CausalLength::LIKED_ONCE, Time::new(YEAR_END));
        let _ = black_box(state.raise(like, |_| Some(value)));
    }
    println!("a like next to {LIKES}: {:.2} µs", began.elapsed().as_secs_f64() * 1e6 / 1e4);
    timed("the newest 50", &|| drop(black_box(state.newest(post, Kind::LIKE, None, 50))));
    timed("the newest 50, again", &|| drop(black_box(state.newest(post, Kind::LIKE, None, 50))));
    let (all, len) = (None..=Time::new(u32::MAX), LIKES as usize);
    for (what, ranks) in
        [("first 50", 0..50), ("middle 50", len / 2..len / 2 + 50), ("whole list", 0..len)]
    {
        timed(&format!("the {what} by time"), &|| {
            drop(black_box(state.by_time(post, Kind::LIKE, &all, true, |_| ranks.clone())));
        });
    }
    timed("all pages of 1,000, by id,", &|| {
        let mut after: Option<String> = None;
        while let Some(last) = state.likers(post, Kind::LIKE, after.as_deref(), 1_000).pop() {
            after = Some(last);
        }
    });
    timed("all pages of 1,000, the newest first,", &|| {
        let mut after: Option<TimedUser> = None;
        loop {
            let from = after.as_ref().map(|(user, at)| (*at, user.as_str()));
            let Some(last) = state.newest(post, Kind::LIKE, from, 1_000).pop() else { break };
            after = Some(last);
        }
    });
}

fn state() -> State {
    State::new(Keys::for_tests())
}

/// Like number `n`, spread by a fixed odd multiplier: the same in each run.
fn ids(n: u32) -> (String, String) {
    let n = u64::from(n).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let (post, user) = ((n >> 40) as u32 % POSTS, (n >> 8) as u32 % USERS);
    (format!("post-{post}"), format!("user-{user}"))
}

fn row(what: &str, mut run: impl FnMut()) {
    let mut seconds: Vec<f64> = (0..RUNS)
        .map(|_| {
            let began = Instant::now();
            run();
            began.elapsed().as_secs_f64()
        })
        .collect();
    seconds.sort_by(f64::total_cmp);
    println!("| {what} | {:.0} |", seconds[RUNS / 2] * 1e9 / f64::from(LIKES));
}
