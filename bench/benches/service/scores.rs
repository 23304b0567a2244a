//! What the ranking by score costs, next to the plain ranking of the upvotes.
//!
//! Before each request, the node gets a new vote, so no cached answer stays valid. The CPU time is read before and after the
//! request, while all threads sleep, so the vote does not count. The two rankings take turns in rounds of 20 requests, and
//! the table has the median round. The first request builds an index, so its cost has columns of its own.
//!
//! The second table is the worst case: each post has as many downvotes as upvotes, so each later page reads all posts.

use std::path::Path;
use std::thread;
use std::time::Duration;

use likewise_harness::node::Setup;

use crate::Scale;
use crate::cores::Cores;
use crate::cpu::CpuClock;
use crate::figures::{grouped, median, milliseconds, print_head, print_row};
use crate::http::{bulk, call, line};
use crate::likes::{Random, arrival};
use crate::load::{Connection, Pool, in_bulk};
use crate::node::Node;
use crate::service::{Durability, Service};

/// Requests in a round.
const ROUND: u32 = 20;

const PLAIN: &str = "/v1/top?kind=vote:up&limit=10";
const PAST: &str = "/v1/top?limit=10&kind=vote:up&minus=vote:down&since=330d&until=30d";
const BY_SCORE: &str = "/v1/top?kind=vote:up&limit=10&minus=vote:down";

/// The number of the post of a vote, and whether the vote is a downvote. The arguments are the number of the vote, and how
/// many votes there are.
pub(crate) type Vote = fn(u32, u32) -> (u32, bool);

/// A few posts have most votes, by Zipf's law. A fifth of the votes are down.
fn popular(number: u32, votes: u32) -> (u32, bool) {
    let mut random = Random::new(number.into());
    (random.zipf(votes / 5), random.below(5) == 0)
}

/// All posts have about 100 votes, so the upvotes say little about the scores. A fifth of the votes are down.
fn even(number: u32, votes: u32) -> (u32, bool) {
    let mut random = Random::new(number.into());
    (random.below(votes / 100), random.below(5) == 0)
}

/// Each post has five upvotes and five downvotes.
fn balanced(number: u32, _: u32) -> (u32, bool) {
    (number / 10, number.is_multiple_of(2))
}

const fn kind(is_down: bool) -> &'static str {
    if is_down { "vote:down" } else { "vote:up" }
}

pub(crate) fn run(folder: &Path, scale: Scale) {
    let cores = Cores::divide();
    let sizes = [scale.likes, 10 * scale.likes];
    print_head(
        &format!("CPU time of the first ten posts: {cores}"),
        &["votes", "plain", "by score", "ratio", "first request: plain", "by score"],
    );
    for (name, vote) in [("Zipf's law", popular as Vote), ("100 for each post", even)] {
        for votes in sizes {
            let node = filled(&cores, Setup::new("scores", folder).one_copy(), vote, votes);
            for (period, since) in [("", ""), (", last 30 days", "&since=30d")] {
                let cells = compare(&node, scale, since, |number| vote(number, votes), votes);
                print_row(&format!("{}, {name}{period}", grouped(votes)), &cells);
            }
        }
    }
    print_head(
        "Clicks beside searches that read all posts",
        &["votes", "a search takes", "p99 of clicks", "p99 alone"],
    );
    for votes in sizes {
        let node = filled(&cores, Setup::new("scores", folder).one_copy(), balanced, votes);
        let searches = [("second page", second_page(&node)), ("past period", PAST.to_owned())];
        for (series, (name, search)) in (0..).zip(searches) {
            let cells = clicks_beside_searches(&node, scale, votes, &search, series);
            print_row(&format!("{}, {name}", grouped(votes)), &cells);
        }
    }
}

/// A node with this many votes, which have arrived evenly during a year.
pub(crate) fn filled(cores: &Cores, setup: Setup, vote: Vote, votes: u32) -> Node {
    let node = cores.start_server(|| Node::start(setup, Durability::InMemory));
    in_bulk(node.http(), 0..votes, move |numbers, to| {
        let mut lines = Vec::new();
        for number in numbers {
            let (post, is_down) = vote(number, votes);
            let (post, user) = (format!("post-{post}"), format!("user-{number}"));
            line(&mut lines, post, user, arrival(number, votes), Some(kind(is_down)));
        }
        bulk(to, &lines)
    });
    node.wait_until_idle();
    node
}

/// The cells of a row of the first table. New votes get the numbers from `first_new` on.
fn compare(
    node: &Node,
    scale: Scale,
    since: &str,
    vote: impl Fn(u32) -> (u32, bool),
    first_new: u32,
) -> [String; 5] {
    let (mut connection, mut clock) = (node.connection(), CpuClock::of(node.process()));
    let mut number = first_new;
    let mut cost_of = |path: &str| {
        number += 1;
        let (post, is_down) = vote(number);
        let kind = kind(is_down);
        let click = format!("/v1/posts/post-{post}/likes/new-{}-{number}?kind={kind}", since.len());
        connection.send(|to| call(to, "PUT", &click));
        let before = clock.read_asleep();
        connection.send(|to| call(to, "GET", &format!("{path}{since}")));
        clock.read_asleep() - before
    };
    let firsts = [PLAIN, BY_SCORE].map(&mut cost_of);
    let mut rounds = [Vec::new(), Vec::new()];
    for _ in 0..2 * scale.runs - 1 {
        for (path, rounds) in [PLAIN, BY_SCORE].into_iter().zip(&mut rounds) {
            rounds.push((0..ROUND).map(|_| cost_of(path)).sum::<Duration>() / ROUND);
        }
    }
    let [plain, by_score] = rounds.map(median);
    let ratio = format!("{:.1}", by_score.div_duration_f64(plain));
    let [first_plain, first_by_score] = firsts.map(milliseconds);
    [milliseconds(plain), milliseconds(by_score), ratio, first_plain, first_by_score]
}

/// The path of the second page of the ranking by score.
fn second_page(node: &Node) -> String {
    let first_page = Connection::open(node.http()).get(BY_SCORE);
    let first_page: serde_json::Value = serde_json::from_str(&first_page).expect("it is JSON");
    let cursor = first_page["next"].as_str().expect("there is a second page");
    format!("{BY_SCORE}&cursor={cursor}")
}

/// The cells of a row of the second table. Each `series` of clicks has users of its own.
fn clicks_beside_searches(
    node: &Node,
    scale: Scale,
    votes: u32,
    path: &str,
    series: u64,
) -> [String; 3] {
    let (http, time) = (node.http(), 3 * scale.time);
    let clicks = |run: u64| {
        let click = move |number, to: &mut Vec<u8>| {
            let post = Random::new(number).below(votes / 10);
            call(to, "PUT", &format!("/v1/posts/post-{post}/likes/new-{series}-{run}-{number}"))
        };
        Pool::open(http, 1).measure(time, click).measured.quantile(0.99)
    };
    let alone = clicks(0);
    thread::scope(|scope| {
        let path = path.to_owned();
        let search = move |_, to: &mut Vec<u8>| call(to, "GET", &path);
        let searches = scope.spawn(move || Pool::open(http, 1).measure(time, search));
        let beside = clicks(1);
        let searches = searches.join().expect("all requests succeed");
        [searches.measured.quantile(0.5), beside, alone].map(milliseconds)
    })
}
