//! The cost of a second copy: likes with three voters, next to one copy and to `consistency=quorum`.
//!
//! The clusters take turns, so that a slow moment of the machine does not favour one of them.

use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use likewise_cli::load::Measured;
use likewise_harness::node::ONE_COPY;

use crate::figures::{grouped, median_by, milliseconds, print_head, print_row};
use crate::http::call;
use crate::likes::hash;
use crate::load::Pool;
use crate::node::Node;
use crate::{Scale, cluster};

const NODES: usize = 3;

/// The number of clients under load. Each waits for a response before it sends the next request.
const CLIENTS: usize = 64;

const POSTS: u64 = 100_000;

/// The number of the next like. It is shared by all turns, so that each like is new.
static NEXT: AtomicU64 = AtomicU64::new(0);

/// The measurements of one cluster in one turn.
struct Turn {
    loaded: Measured,
    single: Measured,
}

pub(crate) fn run(folder: &Path, scale: Scale) {
    let start = |name: &str, flags: &[&str]| cluster::start(&folder.join(name), NODES, flags);
    let clusters = [
        ("one copy", "local", start("one", &[ONE_COPY])),
        ("three voters", "local", start("voters", &[])),
        ("`consistency=quorum`", "quorum", start("quorum", &[])),
    ];
    let take_turns =
        || clusters.each_ref().map(|&(_, level, ref nodes)| take_turn(nodes, level, scale.time));
    // The first turns create the posts, and don't count.
    take_turns();
    let runs = Vec::from_iter((0..scale.runs).map(|_| take_turns()));
    print_head(
        &format!("Copies: {NODES} nodes, likes at one of them, median of {} runs", scale.runs),
        &[
            "",
            &format!("likes a second, {CLIENTS} clients"),
            "p99",
            "÷ one copy",
            "÷ quorum",
            "p50, 1 client",
            "p99, 1 client",
        ],
    );
    let median = |figure: &dyn Fn(&[Turn; 3]) -> f64| {
        median_by(Vec::from_iter(runs.iter().map(figure)), |value| *value)
    };
    for (at, (name, ..)) in clusters.iter().enumerate() {
        let ratio = |other: usize| {
            format!("{:.2}", median(&|run| run[at].loaded.rate() / run[other].loaded.rate()))
        };
        let latency = |of: fn(&Turn) -> &Measured, share: f64| {
            let seconds = median(&|run| of(&run[at]).quantile(share).as_secs_f64());
            milliseconds(Duration::from_secs_f64(seconds))
        };
        let cells = [
            grouped(median(&|run| run[at].loaded.rate())),
            latency(|turn| &turn.loaded, 0.99),
            ratio(0),
            ratio(2),
            latency(|turn| &turn.single, 0.5),
            latency(|turn| &turn.single, 0.99),
        ];
        print_row(name, &cells);
    }
}

/// The path of a like that no node has yet.
pub(crate) fn new_like() -> String {
    let number = NEXT.fetch_add(1, Ordering::Relaxed);
    format!("/v1/posts/post-{:06}/likes/guest-{number}", hash(number) % POSTS)
}

fn take_turn(nodes: &[Node], level: &'static str, time: Duration) -> Turn {
    let ask = move |_: u64, to: &mut Vec<u8>| {
        call(to, "PUT", &format!("{}?consistency={level}&seen=0", new_like()))
    };
    let measure = |clients: usize, time: Duration| {
        let run = Pool::open(nodes[0].http(), clients).measure(time, ask);
        // A peer that lags would take CPU time from the next measurement.
        cluster::wait_until_equal(nodes);
        run.measured
    };
    Turn { loaded: measure(CLIENTS, time * 3), single: measure(1, time) }
}
