//! What grows faster than the data: the memory, the start, the backup, the restore and the join of a node with `--backup`.
//!
//! Two nodes have data of the same shape, and one has ten times the likes of the other. They take turns in each step, and
//! only one of them runs at a time. A figure of the small node is the median of several runs, and one of the large node is
//! from a single run. The nodes and the benchmark share all cores.
//!
//! The large node has a hundred times `LIKEWISE_BENCH_LIKES`, so `LIKEWISE_BENCH_LIKES=500000` compares 5 with 50 million likes.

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
const STEPS: [Step; 6] =
    [Site::back_up, Site::restart, Site::read_back, Site::restore, Site::click, Site::join];

pub(crate) fn run(folder: &Path, scale: Scale) {
    let sizes = [scale.growth_likes / FACTOR, scale.growth_likes];
    let table = Table::begin(sizes, scale.long_runs, &data::describe_ids());
    let [mut small, mut large] =
        sizes.map(|likes| Site::new(&folder.join(likes.to_string()), Data::new(likes), scale));
    table.print_rows(&[small.fill()], &large.fill());
    for step in STEPS {
        let runs = Vec::from_iter((0..scale.long_runs).map(|_| step(&mut small)));
        table.print_rows(&runs, &step(&mut large));
    }
}
