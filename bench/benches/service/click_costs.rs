//! The CPU time that nodes spend on a special click, divided by that of a plain like.
//!
//! Both clicks are new ones without `seen`, and go to the same node of the same cluster. They take short turns, and the ratio
//! is the median of those of neighbouring turns. So neither a snapshot nor a slow moment of the machine decides it.

use std::path::Path;
use std::time::Duration;

use likewise_harness::node::Setup;

use crate::copies::new_like;
use crate::cpu::CpuClock;
use crate::figures::{median_by, print_head, print_row};
use crate::http::call;
use crate::load::Pool;
use crate::node::Node;
use crate::service::{Durability, Service};
use crate::{Scale, cluster};

const VOTERS: usize = 3;

/// The clients of each row. Each waits for a response before it sends the next request.
const CLIENTS: [usize; 2] = [64, 1];

/// The turns of each kind of click in a run.
const TURNS: u32 = 5;

/// The method and the parameters of a click.
type Click = (&'static str, &'static str);

const PLAIN_LIKE: Click = ("PUT", "");

/// Compares a like with `consistency=quorum`.
pub(crate) fn run_quorum(folder: &Path, scale: Scale) {
    let nodes = cluster::start(folder, VOTERS, &[]);
    compare(&nodes, "`consistency=quorum`", ("PUT", "?consistency=quorum"), scale);
}

/// Compares an unlike that finds no entry, and stores one.
pub(crate) fn run_unlikes(folder: &Path, scale: Scale) {
    let single = Node::start(Setup::single(&folder.join("single")), Durability::Always);
    compare(&[single], "unlike", ("DELETE", ""), scale);
    compare(&cluster::start(folder, VOTERS, &[]), "unlike", ("DELETE", ""), scale);
}

fn compare(nodes: &[Node], name: &str, special: Click, scale: Scale) {
    let clicks = [PLAIN_LIKE, special];
    let turns = scale.runs * TURNS as usize;
    let cluster = if nodes.len() == 1 { "one node" } else { "three voters together" };
    print_head(
        &format!("CPU time of a click at {cluster}, median of {turns} turns"),
        &["clients", "plain like", name, "median of the ratios"],
    );
    for clients in CLIENTS {
        let pool = Pool::open(nodes[0].http(), clients);
        // The first turn creates the posts, and does not count.
        microseconds_of_click(nodes, &pool, PLAIN_LIKE, scale.time);
        let pairs = Vec::from_iter((0..turns).map(|turn| {
            let mut pair = [0.0; 2];
            for which in [turn % 2, 1 - turn % 2] {
                pair[which] =
                    microseconds_of_click(nodes, &pool, clicks[which], scale.time / TURNS);
            }
            pair
        }));
        let median = |of: fn(&[f64; 2]) -> f64| of(&median_by(pairs.clone(), of));
        let cells = [
            format!("{:.1} µs", median(|[plain, _]| *plain)),
            format!("{:.1} µs", median(|[_, special]| *special)),
            format!("{:.2}", median(|[plain, special]| special / plain)),
        ];
        print_row(&clients.to_string(), &cells);
    }
}

/// Clicks for a while, and returns the CPU time of all nodes for each click.
fn microseconds_of_click(nodes: &[Node], pool: &Pool, click: Click, time: Duration) -> f64 {
    let (method, query) = click;
    let mut clocks = Vec::from_iter(nodes.iter().map(|node| CpuClock::of(node.process())));
    let mut cpu_time = || clocks.iter_mut().map(CpuClock::read_asleep).sum::<Duration>();
    let before = cpu_time();
    let run = pool.measure(time, move |_, to| call(to, method, &(new_like() + query)));
    // The voter that an answer has not waited for gets its copy later.
    if nodes.len() > 1 {
        cluster::wait_until_equal(nodes);
    }
    cpu_time().saturating_sub(before).as_secs_f64() * 1e6 / run.measured.requests as f64
}
