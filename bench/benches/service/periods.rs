//! What the ranking of a past period costs, and whether it makes the ranking of a current period cost more.
//!
//! The first table compares requests with `until` with the node's first request that has `kind=*` and the same `since`. Each
//! cell is a single request, because only one request can be the first.
//!
//! The second table compares `since` alone with the binary in `LIKEWISE_BENCH_BASELINE`, or else with this binary again. A new
//! vote arrives before each request. The nodes take turns in rounds of 10 requests, and the table has the median round.
//!
//! With 40,000 posts, no ratio should be above 2.

use std::path::{Path, PathBuf};
use std::time::Duration;

use likewise_harness::binary;
use likewise_harness::node::Setup;

use crate::Scale;
use crate::cores::Cores;
use crate::cpu::CpuClock;
use crate::figures::{grouped, median, milliseconds, print_head, print_row};
use crate::http::call;
use crate::likes::Random;
use crate::load::Connection;
use crate::node::Node;
use crate::scores::{Vote, filled};
use crate::service::Service;

/// The votes of an average post.
const VOTES_PER_POST: u32 = 10;

/// Requests in a round.
const ROUND: u32 = 10;

/// The name of each period, its `since`, and its `until`. Each begins earlier than the one before, so that the node has
/// prepared nothing for it.
const PERIODS: [(&str, &str, &str); 4] = [
    ("yesterday", "&since=2d", "1d"),
    ("last month", "&since=60d", "30d"),
    ("a month long ago", "&since=330d", "300d"),
    ("all before last month", "", "60d"),
];

const KINDS: [&str; 3] = ["kind=vote:up", "kind=*", "kind=vote:up&minus=vote:down"];

/// Two periods of the same length.
const CURRENT: &str = "kind=vote:up&since=30d";
const PAST: &str = "kind=vote:up&since=60d&until=30d";

/// Each post gets one vote in turn, so that all posts exist. `pick` chooses the posts of the other votes. A fifth of the votes
/// are down.
fn vote(number: u32, votes: u32, pick: fn(&mut Random, u32) -> u32) -> (u32, bool) {
    let mut random = Random::new(number.into());
    let picked = pick(&mut random, votes / VOTES_PER_POST);
    let post = if number.is_multiple_of(VOTES_PER_POST) { number / VOTES_PER_POST } else { picked };
    (post, random.below(5) == 0)
}

const SPREADS: [(&str, Vote); 2] = [
    ("Zipf's law", |number, votes| vote(number, votes, Random::zipf)),
    ("even", |number, votes| vote(number, votes, Random::below)),
];

/// A node, and what it takes to measure its requests.
struct Measured {
    connection: Connection,
    clock: CpuClock,
    posts: u32,
    new_votes: u32,
    _node: Node,
}

impl Measured {
    fn start(cores: &Cores, setup: Setup, spread: Vote, posts: u32) -> Self {
        let node = filled(cores, setup, spread, posts * VOTES_PER_POST);
        let (connection, clock) = (node.connection(), CpuClock::of(node.process()));
        Self { connection, clock, posts, new_votes: 0, _node: node }
    }

    /// The CPU time of the first ten posts of a ranking, after a new vote.
    fn cost_of(&mut self, parameters: &str) -> Duration {
        self.new_votes += 1;
        let post = Random::new(self.new_votes.into()).below(self.posts);
        let click = format!("/v1/posts/post-{post}/likes/new-{}?kind=vote:up", self.new_votes);
        self.connection.send(|to| call(to, "PUT", &click));
        let before = self.clock.read_asleep();
        self.connection.send(|to| call(to, "GET", &format!("/v1/top?limit=10&{parameters}")));
        self.clock.read_asleep() - before
    }

    /// The mean cost of the current period in a round. The ranking `between` is asked for before each request.
    fn round(&mut self, between: Option<&str>) -> Duration {
        let mut sum = Duration::ZERO;
        for _ in 0..ROUND {
            if let Some(parameters) = between {
                self.cost_of(parameters);
            }
            sum += self.cost_of(CURRENT);
        }
        sum / ROUND
    }
}

pub(crate) fn run(folder: &Path, scale: Scale) {
    let cores = Cores::divide();
    let baseline = std::env::var_os("LIKEWISE_BENCH_BASELINE");
    let name_of_baseline = if baseline.is_some() { "baseline" } else { "this binary again" };
    let baseline = baseline.map_or_else(binary::path, PathBuf::from);
    print_head(
        &format!("CPU time of the first ten posts of a past period: {cores}"),
        &[
            "posts",
            "first request with `kind=*`, until now",
            "one kind",
            "all kinds",
            "by score",
            "highest ratio",
        ],
    );
    let mut current_rows = Vec::new();
    let fewer_posts = scale.likes / 25;
    for posts in [fewer_posts, 10 * fewer_posts] {
        for (spread_name, spread) in SPREADS {
            let name = format!("{}, {spread_name}", grouped(posts));
            let mut tested =
                Measured::start(&cores, Setup::new("tested", folder).one_copy(), spread, posts);
            for (period, since, until) in PERIODS {
                print_row(&format!("{name}, {period}"), &past_cells(&mut tested, since, until));
            }
            let setup =
                Setup { binary: baseline.clone(), ..Setup::new("baseline", folder).one_copy() };
            let mut other = Measured::start(&cores, setup, spread, posts);
            current_rows.push((name, current_cells(&mut other, &mut tested, scale)));
        }
    }
    print_head(
        "CPU time of the first ten posts of the last 30 days",
        &["posts", name_of_baseline, "this binary", "ratio", "between past periods", "ratio"],
    );
    for (name, cells) in current_rows {
        print_row(&name, &cells);
    }
}

/// The cells of a row of the first table.
fn past_cells(node: &mut Measured, since: &str, until: &str) -> [String; 5] {
    // These requests leave no index behind, so the node is still fresh for the request without `until`.
    let costs = KINDS.map(|kinds| node.cost_of(&format!("{kinds}{since}&until={until}")));
    let first = node.cost_of(&format!("kind=*{since}"));
    let highest = costs.into_iter().max().expect("there are several kinds");
    let [one_kind, all_kinds, by_score] = costs.map(milliseconds);
    [milliseconds(first), one_kind, all_kinds, by_score, ratio(highest, first)]
}

/// The cells of a row of the second table.
fn current_cells(baseline: &mut Measured, tested: &mut Measured, scale: Scale) -> [String; 5] {
    // The first request builds an index.
    baseline.cost_of(CURRENT);
    tested.cost_of(CURRENT);
    let mut rounds = [Vec::new(), Vec::new(), Vec::new()];
    for _ in 0..scale.runs {
        rounds[0].push(baseline.round(None));
        rounds[1].push(tested.round(None));
        rounds[2].push(tested.round(Some(PAST)));
    }
    let [before, alone, between] = rounds.map(median);
    [
        milliseconds(before),
        milliseconds(alone),
        ratio(alone, before),
        milliseconds(between),
        ratio(between, before),
    ]
}

fn ratio(cost: Duration, reference: Duration) -> String {
    format!("{:.2}", cost.div_duration_f64(reference))
}
