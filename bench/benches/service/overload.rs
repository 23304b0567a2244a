//! What servers answer in time during a peak, and how soon they are well again.
//!
//! Clients arrive at a fixed rate, whatever the servers do, and give up after three seconds. Half of them like one post,
//! and the others read its count. Each server has only a small share of a core, so that one machine can overload it. That
//! takes the right to make a cgroup, and 20,000 open files.

use std::path::Path;
use std::time::Duration;

use crate::competitors::{Competitors, skip};
use crate::figures::{grouped, median_by, print_head, print_row};
use crate::overload::clients::Kind;
use crate::overload::peak::{Outcome, Peak};
use crate::overload::scene::{Scene, Servers};
use crate::share::Share;

mod clients;
pub(crate) mod connection;
mod peak;
mod scene;

/// The loads of the peaks, as multiples of the capacity.
const LOADS: [f64; 2] = [2.0, 10.0];

/// The share of a core for a node. Valkey needs less for a request, and gets half as much.
const SHARE: f64 = 0.02;

/// The time for which a server gets its share: the default of Linux, and so that of most containers.
const PERIOD: Duration = Duration::from_millis(100);

/// The scale of this part and of `crowd`.
#[derive(Clone, Copy)]
pub(crate) struct Scale {
    /// The duration of a peak. The figures are those of its second half.
    pub(crate) peak_seconds: u32,
    /// The readers in `crowd`.
    pub(crate) readers: usize,
    /// One row in this many is measured, also in `more_nodes`.
    pub(crate) row_step: usize,
}

impl Scale {
    pub(crate) const QUICK: Self = Self { peak_seconds: 2, readers: 200, row_step: 2 };
    pub(crate) const FULL: Self = Self { peak_seconds: 8, readers: 15_000, row_step: 1 };

    pub(crate) fn peak_time(self) -> Duration {
        Duration::from_secs(self.peak_seconds.into())
    }
}

/// Servers, their clients, and the share of a core that each server has.
struct Row {
    name: String,
    servers: Servers,
    clients: Kind,
    share: f64,
}

pub(crate) fn run(folder: &Path, crate::Scale { overload: scale, long_runs, .. }: crate::Scale) {
    if let Err(error) = Share::new(SHARE, PERIOD) {
        return skip(&format!("overload: this account can't make a cgroup ({error})"));
    }
    connection::raise_limit_of_files();
    let rows = rows();
    let columns = [
        "servers",
        "capacity",
        "2×",
        "10×",
        "offered at 10×",
        "well again after",
        "probes",
        "alarms",
        "likes lost",
    ];
    print_head("Answers in time during a peak, as a part of the capacity", &columns);
    for (number, row) in rows.iter().enumerate().step_by(scale.row_step) {
        let run = |run| measure(&folder.join(format!("{number}-{run}")), row, scale);
        print_runs(row, &Vec::from_iter((0..long_runs).map(run)));
    }
}

fn rows() -> Vec<Row> {
    let row = |name: &str, servers, clients, share| Row {
        name: name.to_owned(),
        servers,
        clients,
        share,
    };
    let mut rows = vec![
        row("three voters, HTTP", Servers::ThreeNodes, Kind::Http, SHARE),
        row("one node, HTTP", Servers::OneNode, Kind::Http, SHARE),
        row("one node, Redis port", Servers::OneNode, Kind::Redis, SHARE),
    ];
    if let Some((name, program)) = Competitors::find_valkey() {
        rows.push(row(&name, Servers::Valkey(program), Kind::Redis, SHARE / 2.0));
    }
    rows
}

/// Starts the servers, and gives them one peak after the other.
fn measure(folder: &Path, row: &Row, scale: Scale) -> Outcome {
    std::fs::create_dir(folder).expect("the folder can be created");
    let scene = Scene::start(folder, row);
    connection::block_on(peak::measure(scene, row.clients, scale))
}

/// Prints medians, except for the last three cells, which cover all runs.
fn print_runs(row: &Row, runs: &[Outcome]) {
    let median =
        |value: &dyn Fn(&Outcome) -> f64| median_by(runs.iter().map(value).collect(), |&it| it);
    let sum = |value: fn(&Outcome) -> usize| runs.iter().map(value).sum::<usize>();
    let mut cells = vec![format!("{}/s", grouped(median(&|run| run.capacity)))];
    for load in 0..LOADS.len() {
        cells.push(format!("{:.0}%", 100.0 * median(&|run| run.peaks[load].answered)));
    }
    cells.push(format!("{:.1}×", median(&|run| run.peaks[LOADS.len() - 1].offered)));
    let seconds = |peak: &Peak| peak.recovery_seconds.map_or(f64::INFINITY, f64::from);
    let slowest = median(&|run| run.peaks.iter().map(seconds).fold(0.0, f64::max));
    cells.push(if slowest.is_finite() { format!("{slowest} s") } else { "never".to_owned() });
    let (passed, probes) = (sum(|run| run.probes_passed), sum(|run| run.probes));
    cells.push(if probes == 0 { String::new() } else { format!("{passed} of {probes}") });
    let of_nodes =
        |count: usize| if row.servers.nodes() == 0 { String::new() } else { count.to_string() };
    cells.extend([sum(|run| run.alarms), sum(|run| run.lost)].map(of_nodes));
    print_row(&row.name, &cells);
}
