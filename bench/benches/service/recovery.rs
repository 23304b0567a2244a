//! What the steps of a bad day cost, next to Valkey: a start, a backup, a restore, a join and a return.
//!
//! A cost is the CPU time of all servers and commands until they are quiet again, so it includes the snapshots that follow.
//! The nodes have the default settings.

pub(crate) mod backup_baseline;
pub(crate) mod cost;
mod data;
pub(crate) mod nodes;
pub(crate) mod own_backup;
mod valkey;

use std::path::Path;
use std::time::Duration;

use crate::competitors::Competitors;
use crate::figures::{grouped, print_head, print_row};
use cost::Costs;
use data::Data;

/// The scale of these measurements.
#[derive(Clone, Copy)]
pub(crate) struct Scale {
    likes: u32,
    /// The tables show the median of this many runs.
    runs: usize,
    /// How long the servers must be quiet before a step is over. A snapshot begins up to two seconds after a restore.
    pub(crate) quiet_time: Duration,
    /// The pieces of one day in a target.
    pieces_a_day: u32,
}

impl Scale {
    pub(crate) const QUICK: Self =
        Self { likes: 20_000, runs: 1, quiet_time: Duration::ZERO, pieces_a_day: 10 };

    pub(crate) const fn full(likes: u32, runs: usize) -> Self {
        Self { likes, runs, quiet_time: Duration::from_millis(2_500), pieces_a_day: 17_280 }
    }
}

/// The steps, each with the step of Valkey that does the same job. A replica that has missed more than its backlog holds
/// needs a full sync, and a restore is a start from the saved file.
const ROWS: [(&str, &str); 6] = [
    (nodes::START, nodes::START),
    (nodes::RETURN, nodes::JOIN),
    (nodes::JOIN, nodes::JOIN),
    (nodes::BACKUP, nodes::BACKUP),
    (nodes::RESTORE, nodes::START),
    (nodes::RESTORE_INTO_CLUSTER, ""),
];

pub(crate) fn run(folder: &Path, scale: crate::Scale) {
    let (scale, data) = (scale.recovery, Data::new(scale.recovery.likes));
    let (mut ours, mut theirs) = (Costs::new(scale.quiet_time), Costs::new(scale.quiet_time));
    let mut node = nodes::filled(folder, data);
    let likes = node.metric("likewise_likes", "");
    let valkey = Competitors::find_valkey();
    let mut primary =
        valkey.as_ref().map(|(_, program)| valkey::Primary::filled(program, folder, data, &node));
    // The servers take turns, because the speed of the machine changes from minute to minute.
    for run in 0..scale.runs {
        nodes::measure(&mut node, folder, data, run as u32, &mut ours);
        primary = primary.map(|primary| primary.measure(&mut theirs));
    }
    drop(primary);
    let name = valkey.map_or_else(|| "Valkey".to_owned(), |(name, _)| name);
    print_head(
        &format!("Recovery with {} likes", grouped(likes)),
        &["", "CPU time", "takes", &name, "takes", "ratio of CPU times"],
    );
    for (row, their_row) in ROWS {
        let cost = ours.median(row).expect("each step was measured");
        let of_valkey = theirs.median(their_row).map(|other| {
            [other.cpu, other.wall]
                .map(seconds)
                .into_iter()
                .chain([format!("{:.2}", cost.cpu / other.cpu)])
        });
        let cells =
            [cost.cpu, cost.wall].map(seconds).into_iter().chain(of_valkey.into_iter().flatten());
        print_row(row, &Vec::from_iter(cells));
    }
}

fn seconds(time: f64) -> String {
    format!("{time:.1} s")
}
