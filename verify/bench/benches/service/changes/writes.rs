//! What the feed costs writes while it has no consumer, next to the binary in `LIKEWISE_BENCH_BASELINE`.
//!
//! Without that variable, the binary is compared with itself, which shows the noise.

use std::path::{Path, PathBuf};
use std::time::Duration;

use likewise_harness::binary;
use likewise_harness::node::Setup;

use crate::Scale;
use crate::cores::Cores;
use crate::figures::{grouped, median_by, print_head, print_row};
use crate::http::{bulk, call, line};
use crate::likes::{END, Random};
use crate::load::Pool;
use crate::node::Node;
use crate::service::Durability;

const POSTS: u32 = 100_000;
const USERS: u32 = 50_000;

/// The turns of each binary in a run. The speed of a shared machine changes by a fifth from one second to the next, so turns
/// must be much shorter than that.
const TURNS: u32 = 25;

/// The name of a row, its durability, its clients, and the likes in a request.
const ROWS: [(&str, Durability, usize, u32); 4] = [
    ("single likes, synced", Durability::Always, 64, 1),
    ("single likes, not synced", Durability::Never, 64, 1),
    ("bulk, synced", Durability::Always, 4, 1_000),
    ("bulk, not synced", Durability::Never, 4, 1_000),
];

pub(super) fn run(folder: &Path, scale: Scale) {
    let cores = Cores::divide();
    let baseline = std::env::var_os("LIKEWISE_BENCH_BASELINE").map(PathBuf::from);
    let name = if baseline.is_some() { "baseline" } else { "this binary again" };
    let binaries = [baseline.unwrap_or_else(binary::path), binary::path()];
    let title = format!("Likes a second without a consumer: {cores}");
    print_head(&title, &["", name, "this binary", "median of the ratios", "for a second of CPU"]);
    for (row, durability, clients, likes) in ROWS {
        let pairs = Vec::from_iter((0..3 * scale.runs).map(|run| {
            // Each run has new nodes, so that no snapshot of an earlier one falls into it.
            let start = |which: usize| {
                let data = folder.join(format!("writes-{}", (which + run) % 2));
                let setup = Setup { binary: binaries[which].clone(), ..Setup::single(&data) };
                cores.start_server(|| Node::start(setup, durability))
            };
            let mut nodes = [0, 1].map(start);
            let pools = nodes.each_ref().map(|node| Pool::open(node.http(), clients));
            let totals = in_turns(&pools, likes, scale.time);
            let cpu = nodes.each_ref().map(|node| node.child.process().cpu_seconds());
            nodes.iter_mut().for_each(|node| node.child.wipe());
            [0, 1].map(|which| {
                let (likes, time) = (totals[which].0 as f64 * f64::from(likes), totals[which].1);
                [likes / time.as_secs_f64(), likes / cpu[which]]
            })
        }));
        let median = |of: fn(&[[f64; 2]; 2]) -> f64| of(&median_by(pairs.clone(), of));
        let rates = [median(|it| it[0][0]), median(|it| it[1][0])].map(grouped);
        let ratios = [median(|it| it[1][0] / it[0][0]), median(|it| it[1][1] / it[0][1])];
        print_row(row, &[rates, ratios.map(|ratio| format!("{ratio:.3}"))].concat());
    }
}

/// The requests that each of two nodes answers in about `time`, and the exact time.
fn in_turns(pools: &[Pool; 2], likes: u32, time: Duration) -> [(u64, Duration); 2] {
    let mut totals = [(0, Duration::ZERO); 2];
    for turn in 0..TURNS {
        let first = u64::from(turn) << 20;
        for which in if turn % 2 == 0 { [0, 1] } else { [1, 0] } {
            let ask = move |number, to: &mut _| ask(first + number, likes, to);
            let run = pools[which].measure(time / TURNS, ask).measured;
            totals[which] = (totals[which].0 + run.requests, totals[which].1 + run.elapsed);
        }
    }
    totals
}

/// Appends a request with so many random likes.
fn ask(number: u64, likes: u32, to: &mut Vec<u8>) -> usize {
    let mut random = Random::new(number << 32);
    let mut pair = || (random.below(POSTS), random.below(USERS));
    if likes == 1 {
        let (post, user) = pair();
        return call(to, "PUT", &format!("/v1/posts/{post}/likes/{user}"));
    }
    let mut lines = Vec::new();
    for (post, user) in (0..likes).map(|_| pair()) {
        line(&mut lines, post, user, *END, None);
    }
    bulk(to, &lines)
}
