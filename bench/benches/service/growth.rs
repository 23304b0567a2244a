//! Memory, starts, requests, snapshots and backups of a node with very many likes.
//!
//! The node gets its likes in four quarters. The table has a column after the first quarter and one after the last, which
//! shows what grows faster than the data. The node and the benchmark share all cores.
//!
//! - `LIKEWISE_BENCH_LIKES=4000000` makes 400 million likes.
//! - `LIKEWISE_BENCH_BASELINE` names another binary, whose top of the day is measured with up to 100 million likes.

mod table;
mod data;
mod requests;
mod files;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use likewise_harness::node::Setup;

use crate::Scale;
use crate::figures::{grouped, megabytes};
use crate::node::Node;
use crate::restore;
use crate::service::{Durability, Service};

use data::{Data, QUARTERS, Series};
use table::{Table, seconds};

/// The most likes with which the baseline is measured.
const BASELINE_LIKES_MAX: u32 = 100_000_000;

/// How long a request, a snapshot or a backup may take.
const PHASE_TIMEOUT: Duration = Duration::from_secs(3600);

pub(crate) fn run(folder: &Path, scale: Scale) {
    let data_after = |quarters| Data::new(scale.growth_likes, quarters);
    let mut table = Table::new([1, QUARTERS].map(|quarters| data_after(quarters).likes()));
    let mut node = Node::start(Setup::new("measured", folder), Durability::Never);
    node.child.wait_until_ready();
    let empty_bytes = node.memory_bytes();
    let mut load_time = Duration::ZERO;
    for quarter in 1..=QUARTERS {
        let data = data_after(quarter);
        table.select_column(usize::from(quarter > 1));
        let started = Instant::now();
        restore::write_all(node.http(), data.last_quarter(), move |number| data.like(number));
        let took = started.elapsed();
        load_time += took;
        table.report_progress(&format!("quarter {quarter} is loaded in {}", seconds(took)));
        if quarter == 1 || quarter == QUARTERS {
            table.add("posts / users", [data.posts(), data.users()].map(grouped).join(" / "));
            table.add("time to load, as a restore", seconds(load_time));
            table.add("memory after loading", memory(&node, empty_bytes));
            measure(&mut node, folder, data, empty_bytes, scale, &mut table);
        }
    }
    table.finish();
}

/// Measures a column of the table. The reads come before the rates, which add an unknown number of likes to the last day.
fn measure(
    node: &mut Node,
    folder: &Path,
    data: Data,
    empty_bytes: f64,
    scale: Scale,
    table: &mut Table,
) {
    let started = Instant::now();
    node.stop();
    table.add("stop", seconds(started.elapsed()));
    table.attempt("size on disk", |table| files::measure_size(&node.child.setup.data, table));
    table.add("start after a stop", seconds(start(node)));
    table.add("memory after that start", memory(node, empty_bytes));

    // A fixed share of likes follows the snapshot of the stop, so that all binaries replay about the same journal.
    let recent = move |number| data.recent(Series::BeforeKill, number);
    restore::write_all(node.http(), 0..data.likes() / 100, recent);
    node.child.kill();
    if let Some(binary) = std::env::var_os("LIKEWISE_BENCH_BASELINE")
        && data.likes() <= BASELINE_LIKES_MAX
    {
        let setup = &node.child.setup;
        table.attempt("baseline", |table| baseline(binary.into(), setup, data, scale, table));
    }
    table.add("start after 1% more likes and `kill -9`", seconds(start(node)));

    table.add("memory before the reads", memory(node, empty_bytes));
    requests::measure_reads(node, data, scale, table);
    table.add("memory after the reads", memory(node, empty_bytes));
    table.attempt("rates", |table| requests::measure_rates(node, data, scale, table));

    table.attempt("snapshot", |table| files::measure_snapshot(node, data, table));
    table.attempt("backup", |table| files::measure_backup(node, folder, table));
}

/// Measures another binary on a copy of the stopped node's folder. Without a cluster port, the copy meets no other node.
fn baseline(binary: PathBuf, stopped: &Setup, data: Data, scale: Scale, table: &mut Table) {
    let copy = stopped.data.with_file_name("baseline");
    stopped.copy_data(&copy);
    let setup = Setup { binary, name: stopped.name.clone(), ..Setup::single(&copy) };
    let mut node = Node::start(setup, Durability::Never);
    node.child.wait_until_ready();
    requests::measure_baseline(&node, data, scale, table);
    node.child.wipe();
}

/// Starts a node that is down, and returns the time until the node is ready.
fn start(node: &mut Node) -> Duration {
    let started = Instant::now();
    node.child.restart();
    node.child.wait_until_ready();
    started.elapsed()
}

/// The resident memory for each like and in total, and the peak since the last start.
fn memory(node: &Node, empty_bytes: f64) -> String {
    let bytes = node.memory_bytes();
    let per_like = (bytes - empty_bytes) / node.metric("likewise_likes", "");
    let peak = megabytes(bytes.max(node.process().peak_anonymous_bytes() as f64));
    format!("{per_like:.1} bytes a like, {}, peak {peak}", megabytes(bytes))
}
