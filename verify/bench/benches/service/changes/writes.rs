//! What the feed costs writes while it has no consumer, next to the binary in `LIKEWISE_BENCH_BASELINE`.
//!
//! Without that variable, the binary is compared with itself, which shows the noise.

use std::path::{Path, PathBuf};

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
    print_head(&title, &["", name, "this binary", "median of the ratios"]);
    let data = folder.join("writes");
    for (row, durability, clients, likes) in ROWS {
        // Each measurement has a new node, so that no snapshot of an earlier one falls into it.
        let measure = |which: usize| {
            let setup = Setup { binary: binaries[which].clone(), ..Setup::single(&data) };
            let mut node = cores.start_server(|| Node::start(setup, durability));
            let pool = Pool::open(node.http(), clients);
            let run = pool.measure(scale.time, move |number, to| ask(number, likes, to));
            node.child.wipe();
            run.measured.rate() * f64::from(likes)
        };
        let pairs = Vec::from_iter((0..2 * scale.runs).map(|run| {
            let mut rates = [0.0; 2];
            for which in [run % 2, 1 - run % 2] {
                rates[which] = measure(which);
            }
            rates
        }));
        let median = |of: fn(&[f64; 2]) -> f64| of(&median_by(pairs.clone(), of));
        let ratio = format!("{:.3}", median(|[baseline, tested]| tested / baseline));
        print_row(row, &[grouped(median(|it| it[0])), grouped(median(|it| it[1])), ratio]);
    }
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
