//! What the steps of a bad day cost, next to Valkey: a start, a backup, a restore, a join and a return.
//!
//! A cost is the CPU time of all servers and commands until they are quiet again, so it includes the snapshots that follow.
//! The nodes have the default settings.

mod cost;
mod data;
pub(crate) mod nodes;
mod valkey;

use std::path::Path;

use crate::Scale;
use crate::competitors::Competitors;
use crate::figures::{grouped, print_head, print_row};
use cost::Costs;
use data::Data;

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

pub(crate) fn run(folder: &Path, scale: Scale) {
    let data = Data::new(scale.likes);
    let (mut ours, mut theirs) = (Costs::new(scale.quiet_time), Costs::new(scale.quiet_time));
    let mut node = nodes::filled(folder, data);
    let likes = node.metric("likewise_likes", "");
    let valkey = Competitors::find_valkey();
    let mut primary =
        valkey.as_ref().map(|(_, program)| valkey::Primary::filled(program, folder, data, &node));
    // The servers take turns, because the speed of the machine changes from minute to minute.
    for run in 0..scale.long_runs {
        nodes::measure(&mut node, folder, data, run as u32, &mut ours);
        primary = primary.map(|primary| primary.measure(&mut theirs));
    }
    drop(primary);
    let name = valkey.map_or_else(|| "Valkey".to_owned(), |(name, _)| name);
    print_head(
        &format!("Recovery with {} likes", grouped(likes)),
        &["", "CPU time", "takes", &format!("{name}: CPU time"), "takes"],
    );
    for (row, their_row) in ROWS {
        let cost = ours.median(row).expect("each step was measured");
        let cells = [Some(cost), theirs.median(their_row)]
            .map(|cost| cost.map(|cost| [cost.cpu, cost.wall].map(seconds)).unwrap_or_default());
        print_row(row, cells.as_flattened());
    }
}

fn seconds(time: f64) -> String {
    format!("{time:.1} s")
}
