//! The tested binary next to another one, which `LIKEWISE_BENCH_BASELINE` names: do likes and counts cost the same?
//!
//! Without that variable, the binary is compared with itself, which shows the noise.

use std::path::{Path, PathBuf};
use std::time::Duration;

use likewise_harness::binary;
use likewise_harness::node::{ONE_COPY, Setup};

use crate::Scale;
use crate::cores::Cores;
use crate::cpu::CpuClock;
use crate::figures::{grouped, median_by, print_head, print_row};
use crate::ids::Ids;
use crate::likes::{END, Like, Random, arrival};
use crate::load::{Pool, write_all};
use crate::node::Node;
use crate::protocol::Request;
use crate::service::{Durability, Service};
use crate::{cluster, http};

const POSTS: u32 = 100_000;
const USERS: u32 = 50_000;

/// The turns of each binary in a run. The speed of a shared machine changes by a fifth from one second to the next, so turns
/// must be much shorter than that.
const TURNS: u32 = 25;

/// This part makes more runs than the others, because it looks for a difference of a few percent.
const RUNS_FACTOR: usize = 3;

/// A row of the table.
struct Row {
    name: &'static str,
    /// The nodes of the baseline's cluster, and of the tested one. All requests go to the first node.
    nodes: [usize; 2],
    durability: Durability,
    clients: usize,
    request: fn(&mut Random) -> Request,
}

const LIKES: Row = Row {
    name: "likes, not synced",
    nodes: [1, 1],
    durability: Durability::Never,
    clients: 64,
    request: |random| Request::Like(random_like(random)),
};

const ROWS: [Row; 6] = [
    LIKES,
    Row { name: "likes, synced", durability: Durability::Always, ..LIKES },
    Row { name: "likes, not synced, two nodes", nodes: [2, 2], ..LIKES },
    Row {
        name: "1,000 likes in bulk, not synced",
        clients: 4,
        request: |random| Request::Bulk((0..1_000).map(|_| random_like(random)).collect()),
        ..LIKES
    },
    Row { name: "counts", request: |random| Request::Count { post: random.below(POSTS) }, ..LIKES },
    Row { name: "top of the day", request: |_| Request::TopOfDay, ..LIKES },
];

/// Three voters, with and without further nodes.
const VOTED_LIKES: Row =
    Row { name: "likes, 3 nodes", nodes: [3, 3], durability: Durability::Always, ..LIKES };

const VOTED_COUNTS: Row = Row {
    name: "counts, 3 nodes",
    request: |random| Request::Count { post: random.below(POSTS) },
    ..VOTED_LIKES
};

const ROWS_WITH_VOTERS: [Row; 6] = [
    VOTED_LIKES,
    Row { name: "likes, 6 nodes", nodes: [3, 6], ..VOTED_LIKES },
    Row { name: "likes, 10 nodes", nodes: [3, 10], ..VOTED_LIKES },
    VOTED_COUNTS,
    Row { name: "counts, 6 nodes", nodes: [3, 6], ..VOTED_COUNTS },
    Row { name: "counts, 10 nodes", nodes: [3, 10], ..VOTED_COUNTS },
];

/// The requests that a cluster answers in a second of time, and for a second of CPU time of its nodes.
#[derive(Clone, Copy)]
struct Rates {
    by_time: f64,
    by_cpu: f64,
}

pub(crate) fn run(folder: &Path, scale: Scale) {
    compare(&ROWS, folder, scale);
}

pub(crate) fn run_with_voters(folder: &Path, scale: Scale) {
    compare(&ROWS_WITH_VOTERS, folder, scale);
}

/// The name of the baseline's column, and the binaries: first the baseline, then the tested one.
pub(crate) fn binaries() -> (&'static str, [PathBuf; 2]) {
    let (name, baseline) = match std::env::var_os("LIKEWISE_BENCH_BASELINE") {
        Some(path) => ("baseline", PathBuf::from(path)),
        None => ("this binary again", binary::path()),
    };
    (name, [baseline, binary::path()])
}

fn compare(rows: &[Row], folder: &Path, scale: Scale) {
    let cores = Cores::divide();
    let (name, binaries) = binaries();
    let columns = ["", name, "this binary", "median of the ratios", "for a second of CPU"];
    print_head(&format!("Requests a second: {cores}"), &columns);
    for row in rows {
        let runs = Vec::from_iter((0..RUNS_FACTOR * scale.runs).map(|run| {
            // Each run has new nodes, so that no snapshot of an earlier run falls into it. The binaries swap their folders.
            let mut clusters = [0, 1].map(|which| {
                let folder = folder.join(((which + run) % 2).to_string());
                start(&binaries[which], &folder, row, which, &cores, scale)
            });
            let rates = in_turns(&clusters, row, scale.time);
            clusters.iter_mut().flatten().for_each(|node| node.child.wipe());
            rates
        }));
        let median = |of: fn(&[Rates; 2]) -> f64| of(&median_by(runs.clone(), of));
        let cells = [
            grouped(median(|[baseline, _]| baseline.by_time)),
            grouped(median(|[_, tested]| tested.by_time)),
            format!("{:.3}", median(|[baseline, tested]| tested.by_time / baseline.by_time)),
            format!("{:.3}", median(|[baseline, tested]| tested.by_cpu / baseline.by_cpu)),
        ];
        print_row(row.name, &cells);
    }
}

/// Starts one of the two clusters of a row, gives it the likes of a year, and waits until its nodes are idle.
fn start(
    binary: &Path,
    folder: &Path,
    row: &Row,
    which: usize,
    cores: &Cores,
    scale: Scale,
) -> Vec<Node> {
    // A node that does not sync can't be a voter.
    let flags: &[&str] =
        if matches!(row.durability, Durability::Always) { &[] } else { &[ONE_COPY] };
    let setup = |_, setup| Setup { binary: binary.to_owned(), ..setup }.with(flags);
    let nodes =
        cores.start_server(|| cluster::start_each(folder, row.nodes[which], row.durability, setup));
    let likes = scale.likes / 10;
    write_all(nodes[0].http(), Ids::Short, 0..likes, move |number| Like {
        at: arrival(number, likes),
        ..random_like(&mut Random::new(!u64::from(number)))
    });
    nodes.iter().for_each(Node::wait_until_idle);
    nodes
}

/// The rates of two clusters, each of which gets requests for about `time`.
fn in_turns(clusters: &[Vec<Node>; 2], row: &Row, time: Duration) -> [Rates; 2] {
    let cpu = |nodes: &Vec<Node>| -> Duration {
        nodes.iter().map(|node| CpuClock::of(node.process()).read()).sum()
    };
    let pools = clusters.each_ref().map(|nodes| Pool::open(nodes[0].http(), row.clients));
    let cpu_before = clusters.each_ref().map(cpu);
    let mut requests = [0; 2];
    let mut elapsed = [Duration::ZERO; 2];
    let request = row.request;
    for turn in 0..TURNS {
        for which in if turn % 2 == 0 { [0, 1] } else { [1, 0] } {
            let ask = move |number: u64, to: &mut Vec<u8>| {
                let mut random = Random::new((u64::from(turn) << 20 | number) << 32);
                http::append(to, Ids::Short, &request(&mut random))
            };
            let run = pools[which].measure(time / TURNS, ask).measured;
            requests[which] += run.requests;
            elapsed[which] += run.elapsed;
        }
    }
    [0, 1].map(|which| {
        let cpu = cpu(&clusters[which]).saturating_sub(cpu_before[which]);
        let requests = requests[which] as f64;
        Rates {
            by_time: requests / elapsed[which].as_secs_f64(),
            by_cpu: requests / cpu.as_secs_f64(),
        }
    })
}

fn random_like(random: &mut Random) -> Like {
    Like { post: random.below(POSTS), user: random.below(USERS), at: *END }
}
