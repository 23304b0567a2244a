//! Measures clusters of real nodes on loopback: replication latency, throughput, bootstrapping, idle cost and
//! consistency levels.
//!
//! `cargo bench -p likewise-bench --bench replication` prints Markdown tables. `-- --quick` only checks that everything
//! works. `-- visibility`, `-- rate`, `-- bootstrap`, `-- idle`, `-- consistency`, `-- shards` and `-- reserve` run one
//! part. The files need about 2 GB in the target folder, or in the folder that `LIKEWISE_BENCH_FOLDER` names.
//!
//! The nodes and the load generator share the machine, unlike in production.
#![expect(clippy::print_stdout, reason = "the tables are the output of this program")]

mod connection;
mod cluster;
mod load;
mod visibility;
mod rate;
mod bootstrap;
mod idle;
mod consistency;
mod shards;
mod reserve;

use std::path::Path;
use std::time::Duration;

use likewise_harness::benchmark::Arguments;

/// The scale of all measurements.
#[derive(Clone, Copy)]
struct Scale {
    /// Likes per second in the measurement of visibility.
    rates: &'static [u32],
    /// Samples per rate.
    samples: usize,
    /// The first rate in the search for the highest sustained one, and the duration of each attempt.
    first_rate: u32,
    rate_time: Duration,
    /// Likes that an empty node copies.
    likes: u32,
    /// How long the cluster is idle.
    idle_time: Duration,
    /// Likes in each cluster with another number of shards.
    sharded_likes: u64,
    /// The limits up to which nodes are filled, and with what.
    memory_limits: &'static [&'static str],
    shapes: &'static [reserve::Shape],
}

const FULL: Scale = Scale {
    rates: &[100, 1_000, 10_000, 50_000, 100_000],
    samples: 300,
    first_rate: 40_000,
    rate_time: Duration::from_secs(5),
    likes: 10_000_000,
    idle_time: Duration::from_secs(20),
    sharded_likes: 2_000_000,
    memory_limits: &["115MiB", "460MiB"],
    shapes: &reserve::SHAPES,
};

const QUICK: Scale = Scale {
    rates: &[100, 1_000],
    samples: 20,
    first_rate: 1_000_000,
    rate_time: Duration::from_millis(300),
    likes: 20_000,
    idle_time: Duration::from_secs(1),
    sharded_likes: 10_000,
    memory_limits: &["115MiB"],
    shapes: &[reserve::SHAPES[0]],
};

/// Measures in a folder and prints a table.
type Measure = fn(folder: &Path, scale: Scale);

fn main() {
    let arguments = Arguments::from_command_line(env!("CARGO_TARGET_TMPDIR"));
    let scale = if arguments.quick { QUICK } else { FULL };
    let measures: [(&str, Measure); 7] = [
        ("visibility", visibility::run),
        ("rate", rate::run),
        ("bootstrap", bootstrap::run),
        ("idle", idle::run),
        ("consistency", consistency::run),
        ("shards", shards::run),
        ("reserve", reserve::run),
    ];
    for (name, measure) in measures {
        if arguments.includes(name) {
            // Each part starts with an empty folder, which is deleted afterwards.
            measure(arguments.temporary("replication-bench-").path(), scale);
        }
    }
}

/// Formats a quantile of the sorted `times` in milliseconds.
fn quantile(times: &[Duration], share: f64) -> String {
    let at = (times.len() as f64 * share) as usize;
    let time = times.get(at.min(times.len().saturating_sub(1)));
    time.map_or_else(|| "-".to_owned(), |time| format!("{:.1} ms", time.as_secs_f64() * 1e3))
}

/// Formats a quantile of a load in milliseconds.
fn quantile_of(measured: &likewise_cli::load::Measured, share: f64) -> String {
    format!("{:.1} ms", measured.quantile(share).as_secs_f64() * 1e3)
}
