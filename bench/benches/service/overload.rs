//! What servers answer in time during a peak, and how soon they are well again.
//!
//! Clients arrive at a fixed rate, whatever the servers do, and give up after three seconds. Half of them like one post,
//! and the others read its count. Each server has only a small share of a core, so that one machine can overload it. That
//! takes the right to make a cgroup, and 20,000 open files.
//!
//! `LIKEWISE_BENCH_ROWS` selects rows by their numbers, such as `0,8`.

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
mod http2;
mod peak;
mod scene;

/// The loads of the peaks, as multiples of the capacity.
const LOADS: [f64; 3] = [2.0, 3.0, 10.0];

/// The share of a core for a node. nginx and Valkey need less for a request, and get half as much.
const SHARE: f64 = 0.02;

/// The time for which a server gets its share: the default of Linux, and so that of most containers.
const PERIOD: Duration = Duration::from_millis(100);

/// The scale of this part and of `crowd`.
#[derive(Clone, Copy)]
pub(crate) struct Scale {
    pub(crate) runs: usize,
    /// The duration of a peak. The figures are those of its second half.
    pub(crate) peak_seconds: u32,
    /// The readers in `crowd`.
    pub(crate) readers: usize,
    /// One row in this many is measured.
    pub(crate) row_step: usize,
}

impl Scale {
    pub(crate) const QUICK: Self = Self { runs: 1, peak_seconds: 2, readers: 200, row_step: 11 };
    pub(crate) const FULL: Self = Self { runs: 3, peak_seconds: 12, readers: 15_000, row_step: 1 };

    pub(crate) fn peak_time(self) -> Duration {
        Duration::from_secs(self.peak_seconds.into())
    }
}

/// Servers, their clients, and the share of a core that each server has.
#[derive(Clone, Copy)]
struct Row {
    servers: Servers,
    clients: Kind,
    share: f64,
    /// The kind of key, if the clients use TLS.
    key: &'static str,
}

pub(crate) fn run(folder: &Path, crate::Scale { overload: scale, .. }: crate::Scale) {
    if let Err(error) = Share::new(SHARE, PERIOD) {
        return skip(&format!("overload: this account can't make a cgroup ({error})"));
    }
    connection::raise_limit_of_files();
    let columns = [
        "servers, clients",
        "capacity",
        "2×",
        "3×",
        "10×",
        "offered at 10×",
        "well again after",
        "probes",
        "alarms",
        "likes lost",
    ];
    print_head("Answers in time during a peak, as a part of the capacity", &columns);
    let selected = std::env::var("LIKEWISE_BENCH_ROWS").ok();
    for (number, row) in rows().into_iter().enumerate() {
        let is_selected = match &selected {
            Some(list) => list.split(',').any(|word| word == number.to_string()),
            None => number % scale.row_step == 0,
        };
        if is_selected {
            let runs = (0..scale.runs)
                .map(|run| measure(&folder.join(format!("{number}-{run}")), row, scale));
            print_runs(row, &Vec::from_iter(runs));
        }
    }
}

fn rows() -> Vec<Row> {
    let row = |servers, clients, share| Row { servers, clients, share, key: connection::P_256 };
    let mut rows = Vec::new();
    for servers in [Servers::OneNode, Servers::ThreeNodes] {
        rows.extend(Kind::ALL.map(|clients| row(servers, clients, SHARE)));
    }
    // Only with this key can the clients on one core overload a node that has the other.
    rows.push(Row { key: connection::RSA, ..row(Servers::OneNode, Kind::TlsOnce, 1.0) });
    if Competitors::find_nginx().is_some() {
        let kinds = [Kind::Growing, Kind::Tls, Kind::Once];
        rows.extend(kinds.map(|clients| row(Servers::Nginx, clients, SHARE / 2.0)));
    } else {
        rows.retain(|row| row.clients != Kind::Proxy);
    }
    if let Some((_, program)) = Competitors::find_valkey() {
        rows.push(row(Servers::Valkey(program), Kind::Redis, SHARE / 2.0));
    }
    rows
}

/// Starts the servers, and gives them one peak after the other.
fn measure(folder: &Path, row: Row, scale: Scale) -> Outcome {
    std::fs::create_dir(folder).expect("the folder can be created");
    let scene = Scene::start(folder, row);
    connection::block_on(peak::measure(scene, row.clients, scale))
}

/// Prints medians, except for the last three cells, which cover all runs.
fn print_runs(row: Row, runs: &[Outcome]) {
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
    let share = if row.share < 1.0 { "" } else { " with a whole core and an RSA key" };
    print_row(&format!("{}{share}, {}", row.servers.name(), row.clients.name()), &cells);
}
