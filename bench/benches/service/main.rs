//! Measures nodes and clusters under load, and prints Markdown tables.
//!
//! `cargo bench -p likewise-bench --bench service -- PART` runs one part:
//!
//! - `comparison`: throughput and memory next to Valkey, PostgreSQL and nginx. Missing servers are skipped with a message.
//! - `more_nodes`: how many likes and counts more nodes and more shards serve.
//! - `scaling`: what each request costs at ten times the data.
//! - `scores`: the ranking by score next to the plain ranking; see [`scores`].
//! - `periods`: the ranking of a past period, and its effect on that of a current one; see [`periods`].
//! - `growth`: memory, start, backup, restore and join with 10 and 100 million likes; see [`growth`].
//! - `recovery`: start, backup, restore, join and return next to Valkey.
//! - `own_backup`: the start of a node with `--backup`, on an empty folder and on its own.
//! - `backup_baseline`: a full backup, a restart and two restores next to the binary in `LIKEWISE_BENCH_BASELINE`.
//! - `import`: the time and the memory of `likewise import`.
//! - `merge`: the time and the memory of `likewise merge`, next to an import of the same likes.
//! - `remove`: the CPU time of `likewise remove` for 1,000 likes.
//! - `moving`: latency and bytes while shards are opened and closed.
//! - `copies`: likes with three voters, next to one copy and to `consistency=quorum`.
//! - `quorum`: the CPU time of a click with `consistency=quorum`, divided by that of a plain click.
//! - `unlikes`: the same for an unlike that finds no like.
//! - `overload`: what servers answer in time during a peak, next to nginx and Valkey; see [`overload`].
//! - `crowd`: likes and live counts while thousands of readers watch one post.
//! - `mix`: clicks in a mix of requests beside each long job, with a huge post; see [`mix`].
//! - `regions`: clicks and joins with nodes in three regions.
//! - `baseline`: likes and counts next to the binary in `LIKEWISE_BENCH_BASELINE`.
//! - `clicks_beside_feeds`: the p99 of clicks while another core asks for feeds, next to that binary.
//! - `voters`: 3, 6 and 10 nodes with voters, next to three voters of that binary.
//!
//! `LIKEWISE_BINARY` names another binary to measure. `LIKEWISE_BENCH_LIKES` is the size of the data, a million by
//! default. `-- --quick` only checks that everything works. The files need about 15 GB in the target folder, or in the
//! folder that `LIKEWISE_BENCH_FOLDER` names. `LIKEWISE_BENCH_RUNS` replaces the usual 5 runs of a short measurement, and
//! the 3 runs of a long one.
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
mod steady;
mod open_loop;
mod restore;
mod service;
mod node;
mod cluster;
mod valkey;
mod postgres;
mod nginx;
mod competitors;
mod comparison;
mod more_nodes;
mod scaling;
mod scores;
mod periods;
mod growth;
mod recovery;
mod import;
mod merge;
mod remove;
mod moving;
mod copies;
mod click_costs;
mod overload;
mod crowd;
mod mix;
mod regions;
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
    /// Likes in the comparison, and in the smaller node of `scaling`.
    likes: u32,
    /// Likes in the larger node of `growth`.
    growth_likes: u32,
    /// The scale of `recovery`.
    recovery: recovery::Scale,
    /// The scale of `overload` and `crowd`.
    overload: overload::Scale,
}

impl Scale {
    const QUICK: Self = Self {
        runs: 1,
        long_runs: 1,
        time: Duration::from_millis(100),
        likes: 20_000,
        growth_likes: 50_000,
        recovery: recovery::Scale::QUICK,
        overload: overload::Scale::QUICK,
    };

    fn full() -> Self {
        let likes = std::env::var("LIKEWISE_BENCH_LIKES")
            .map_or(1_000_000, |text| text.parse().expect("LIKEWISE_BENCH_LIKES is a number"));
        assert!(likes >= 50_000, "LIKEWISE_BENCH_LIKES is too small; use 50000 or more");
        let runs = std::env::var("LIKEWISE_BENCH_RUNS").ok();
        let runs = runs.map(|text| text.parse().expect("LIKEWISE_BENCH_RUNS is a number"));
        assert!(runs != Some(0), "LIKEWISE_BENCH_RUNS is too small; use 1 or more");
        let long_runs = runs.unwrap_or(3);
        Self {
            runs: runs.unwrap_or(5),
            long_runs,
            time: Duration::from_secs(1),
            likes,
            growth_likes: likes * 100,
            recovery: recovery::Scale::full(likes * 10, long_runs),
            overload: overload::Scale { runs: long_runs, ..overload::Scale::FULL },
        }
    }
}

/// Measures in a folder, and prints tables.
type Benchmark = fn(folder: &Path, scale: Scale);

const PARTS: [(&str, Benchmark); 23] = [
    ("comparison", comparison::run),
    ("more_nodes", more_nodes::run),
    ("scaling", scaling::run),
    ("scores", scores::run),
    ("periods", periods::run),
    ("growth", growth::run),
    ("recovery", recovery::run),
    ("own_backup", recovery::own_backup::run),
    ("backup_baseline", recovery::backup_baseline::run),
    ("import", import::run),
    ("merge", merge::run),
    ("remove", remove::run),
    ("moving", moving::run),
    ("copies", copies::run),
    ("quorum", click_costs::run_quorum),
    ("unlikes", click_costs::run_unlikes),
    ("overload", overload::run),
    ("crowd", crowd::run),
    ("mix", mix::run),
    ("regions", regions::run),
    ("baseline", baseline::run),
    ("clicks_beside_feeds", comparison::clicks::run),
    ("voters", baseline::run_with_voters),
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
