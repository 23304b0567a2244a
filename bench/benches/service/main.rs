//! Measures nodes and clusters under load, and prints Markdown tables.
//!
//! `cargo bench -p likewise-bench --bench service -- PART` runs one part:
//!
//! - `comparison`: throughput and memory next to Valkey, PostgreSQL and nginx. Missing servers are skipped with a message.
//! - `writes`: the CPU time of all servers for a like, next to Valkey with the same promise; see [`writes`].
//! - `more_nodes`: how many likes and counts more nodes and more shards serve.
//! - `overload`: what servers answer in time during a peak, next to Valkey; see [`overload`].
//! - `crowd`: likes and live counts while thousands of readers watch one post.
//! - `mix`: clicks in a mix of requests beside each long job, with a huge post; see [`mix`].
//! - `growth`: memory, start, backup, restore and join with 1 and 10 million likes; see [`growth`].
//! - `recovery`: start, backup, restore, join and return next to Valkey.
//! - `regions`: clicks and joins with nodes in three regions.
//! - `commands`: import, export, backup, merge, remove and restore at two sizes, on one node, three voters and two shards.
//! - `scaling`: what each request costs at those sizes, on the same clusters.
//! - `baseline`: the p99 of clicks and the memory next to the binary in `LIKEWISE_BENCH_BASELINE`; see [`baseline`].
//!
//! `LIKEWISE_BINARY` names another binary to measure. `-- --quick` only checks that everything works. The files need a few
//! gigabytes in the target folder, or in the folder that `LIKEWISE_BENCH_FOLDER` names.
//! `LIKEWISE_BENCH_LIKES` is the size of the data, a million by default. `LIKEWISE_BENCH_RUNS` replaces the usual three runs
//! of a short measurement, and the single run of a long one.
//!
//! `bench/README.md` explains the method and has the results.
#![expect(clippy::print_stdout, reason = "the tables are the output of this program")]

mod cores;
mod cpu;
mod share;
mod figures;
mod likes;
mod ids;
mod protocol;
mod http;
mod resp;
mod sql;
mod load;
mod long_tail;
mod open_loop;
mod restore;
mod service;
mod node;
mod cluster;
mod distant;
mod valkey;
mod replicated;
mod postgres;
mod nginx;
mod competitors;
mod comparison;
mod writes;
mod more_nodes;
mod overload;
mod crowd;
mod mix;
mod growth;
mod recovery;
mod regions;
mod scaling;
mod commands;
mod baseline;

use std::path::Path;
use std::time::Duration;

use likewise_harness::benchmark::Arguments;

/// The scale of all measurements.
#[derive(Clone, Copy)]
struct Scale {
    /// Runs per measurement. The tables show the median.
    runs: usize,
    /// The same for measurements that take long.
    long_runs: usize,
    /// The duration of a run.
    time: Duration,
    /// Likes in the comparison. The data of the other parts is a multiple or a fraction of it.
    likes: u32,
    /// How long the servers must be quiet before a step of `recovery` is over. A snapshot begins up to two seconds after a restore.
    /// With zero, `scaling` does not wait for background work either.
    quiet_time: Duration,
    /// The scale of `overload` and `crowd`.
    overload: overload::Scale,
}

impl Scale {
    const QUICK: Self = Self {
        runs: 1,
        long_runs: 1,
        time: Duration::from_millis(100),
        likes: 20_000,
        quiet_time: Duration::ZERO,
        overload: overload::Scale::QUICK,
    };

    fn full() -> Self {
        let likes = std::env::var("LIKEWISE_BENCH_LIKES")
            .map_or(1_000_000, |text| text.parse().expect("LIKEWISE_BENCH_LIKES is a number"));
        assert!(likes >= 50_000, "LIKEWISE_BENCH_LIKES is too small; use 50000 or more");
        let runs = std::env::var("LIKEWISE_BENCH_RUNS").ok();
        let runs = runs.map(|text| text.parse().expect("LIKEWISE_BENCH_RUNS is a number"));
        assert!(runs != Some(0), "LIKEWISE_BENCH_RUNS is too small; use 1 or more");
        Self {
            runs: runs.unwrap_or(3),
            long_runs: runs.unwrap_or(1),
            time: Duration::from_secs(1),
            likes,
            quiet_time: Duration::from_millis(2_500),
            overload: overload::Scale::FULL,
        }
    }
}

/// Measures in a folder, and prints tables.
type Benchmark = fn(folder: &Path, scale: Scale);

const PARTS: &[(&str, Benchmark)] = &[
    ("comparison", comparison::run),
    ("writes", writes::run),
    ("more_nodes", more_nodes::run),
    ("overload", overload::run),
    ("crowd", crowd::run),
    ("mix", mix::run),
    ("growth", growth::run),
    ("recovery", recovery::run),
    ("regions", regions::run),
    ("commands", commands::run),
    ("scaling", scaling::run),
    ("baseline", baseline::run),
];

fn main() {
    let arguments = Arguments::from_command_line(env!("CARGO_TARGET_TMPDIR"));
    let scale = if arguments.quick { Scale::QUICK } else { Scale::full() };
    for (name, run) in PARTS {
        if arguments.includes(name) {
            run(arguments.temporary("service-bench-").path(), scale);
        }
    }
}
