//! A cluster without shards, next to one of the binary in `LIKEWISE_BENCH_BASELINE`.
//!
//! Without that variable, the binary is compared with itself, which shows the noise.

use std::path::PathBuf;
use std::time::Duration;

use likewise_harness::binary;
use likewise_harness::cluster::Cluster;

use super::{COPIES, Data, endpoint};
use crate::Scale;
use crate::cpu::CpuClock;
use crate::figures::{grouped, median_by, print_head, print_row};
use crate::ids::Ids;
use crate::likes::Like;
use crate::load::Pool;
use crate::protocol::{Protocol, Request};

/// The turns of each cluster in a run. They are short, because the speed of a shared machine changes from second to second.
const TURNS: u32 = 20;

/// It makes more runs than other benchmarks, because it looks for a difference of a few percent.
const RUNS_FACTOR: usize = 3;

const CLIENTS: usize = 64;

/// The posts and users of the requests.
const DATA: Data = Data { likes: 1_000_000 };

type Ask = fn(Like) -> Request;

const ROWS: [(&str, Ask); 3] = [
    ("likes, not synced", Request::Like),
    ("counts", |like| Request::Count { post: like.post }),
    ("top of the day", |_| Request::TopOfDay),
];

/// The requests of one cluster for a second of time, and for a second of CPU of its nodes.
type Rates = [f64; 2];

pub(super) fn run(scale: Scale) {
    let baseline = std::env::var_os("LIKEWISE_BENCH_BASELINE").map(PathBuf::from);
    let name = if baseline.is_some() { "baseline" } else { "this binary again" };
    let binaries = [baseline.unwrap_or_else(binary::path), binary::path()];
    let runs = Vec::from_iter((0..RUNS_FACTOR * scale.runs).map(|_| {
        let flags = ["--log", "warn", "--durability", "never"];
        let clusters =
            binaries.each_ref().map(|it| Cluster::start_binary(it, COPIES as u8, &flags));
        ROWS.map(|(_, ask)| in_turns(&clusters, ask, scale.time))
    }));
    let title = format!("Requests a second to {COPIES} nodes without shards, {CLIENTS} clients");
    print_head(&title, &["", name, "this binary", "median of the ratios", "for a second of CPU"]);
    for (row, (name, _)) in ROWS.into_iter().enumerate() {
        let pairs = Vec::from_iter(runs.iter().map(|run| run[row]));
        let median = |of: fn(&[Rates; 2]) -> f64| of(&median_by(pairs.clone(), of));
        let rates = [median(|it| it[0][0]), median(|it| it[1][0])].map(grouped);
        let ratios = [median(|it| it[1][0] / it[0][0]), median(|it| it[1][1] / it[0][1])];
        print_row(name, &[rates, ratios.map(|ratio| format!("{ratio:.3}"))].concat());
    }
}

/// The rates of two clusters, each of which gets requests for about `time`.
fn in_turns(clusters: &[Cluster; 2], ask: Ask, time: Duration) -> [Rates; 2] {
    let cpu = |cluster: &Cluster| -> Duration {
        cluster.running().map(|node| CpuClock::of(node.process()).read()).sum()
    };
    let pools = clusters.each_ref().map(|it| Pool::open(endpoint(&it.nodes[0]), CLIENTS));
    let (cpu_before, mut totals) = (clusters.each_ref().map(cpu), [(0, Duration::ZERO); 2]);
    for turn in 0..TURNS {
        for which in if turn % 2 == 0 { [0, 1] } else { [1, 0] } {
            let ask = move |number, to: &mut _| {
                let like = DATA.random_like(u64::from(turn) << 32 | number);
                Protocol::Http.append(to, Ids::Short, &ask(like))
            };
            let run = pools[which].measure(time / TURNS, ask).measured;
            totals[which] = (totals[which].0 + run.requests, totals[which].1 + run.elapsed);
        }
    }
    [0, 1].map(|which| {
        let (requests, time) = totals[which];
        let cpu = cpu(&clusters[which]).saturating_sub(cpu_before[which]);
        [time, cpu].map(|time| requests as f64 / time.as_secs_f64())
    })
}
