//! What grows faster than the data: the memory, the start, the backup, the restore and the join of a node with `--backup`.
//!
//! Two nodes have data of the same shape, and one has ten times the likes of the other. They take turns in each step, and
//! only one of them runs at a time. The nodes and the benchmark share all cores.
//!
//! The small node has `LIKEWISE_BENCH_LIKES`, so `LIKEWISE_BENCH_LIKES=10000000` compares 10 with 100 million likes.

mod data;
mod table;
mod site;

use std::path::Path;

use crate::Scale;

use data::Data;
use site::Site;
use table::{Figure, Table};

/// The large node has this many times the likes of the small node.
const FACTOR: u32 = 10;

type Step = fn(&mut Site) -> Vec<Figure>;

/// The start and the restore need the target that the backup leaves. The clicks replace that target, so they come after those steps. The
/// join comes last, because only the join needs the memory for two nodes.
const STEPS: [Step; 5] = [Site::back_up, Site::restart, Site::restore, Site::click, Site::join];

pub(crate) fn run(folder: &Path, scale: Scale) {
    let sizes = [scale.likes, scale.likes * FACTOR];
    let table = Table::begin(sizes, scale.long_runs, &data::describe_ids());
    let [mut small, mut large] =
        sizes.map(|likes| Site::new(&folder.join(likes.to_string()), Data::new(likes), scale));
    table.print_rows([vec![small.fill()], vec![large.fill()]]);
    for step in STEPS {
        let runs = |site: &mut Site| Vec::from_iter((0..scale.long_runs).map(|_| step(site)));
        table.print_rows([runs(&mut small), runs(&mut large)]);
    }
}
