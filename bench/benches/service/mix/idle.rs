//! The time of jobs on idle nodes. A job that gives way to clicks should not be slower when there are no clicks.

use std::path::Path;
use std::time::{Duration, Instant};

use likewise_harness::node::Setup;

use super::data::{Data, IDS};
use super::nodes::{self, Binary};
use crate::figures::{grouped, median, milliseconds, print_head, print_row};
use crate::service::Durability;
use crate::{cluster, http};

/// This table uses one in this many likes of the data.
const SHARE: u32 = 4;

const ROWS: [&str; 4] = [
    "import into one node",
    "backup",
    "an empty node joins",
    "import into three nodes with two copies",
];

pub(super) fn run(folder: &Path, binaries: &[Binary], data: Data, rounds: usize) {
    let likes = data.likes() / SHARE;
    let mut lines = Vec::new();
    for like in (0..likes).map(|number| data.like(number * SHARE)) {
        http::line(&mut lines, IDS.post(like.post), IDS.user(like.user), like.at, None);
    }
    let file = folder.join("likes.jsonl");
    std::fs::create_dir_all(folder).expect("the folder can be created");
    std::fs::write(&file, lines).expect("the folder has room");
    let mut times = vec![Vec::new(); binaries.len()];
    for _ in 0..rounds {
        for (binary, times) in binaries.iter().zip(&mut times) {
            times.push(measure(folder, binary, &file));
        }
    }
    let mut columns = vec![""];
    columns.extend(binaries.iter().map(|binary| binary.name));
    print_head(
        &format!("Jobs on idle nodes: {} likes, half of one post", grouped(likes)),
        &columns,
    );
    for (row, name) in ROWS.iter().enumerate() {
        let medians =
            times.iter().map(|rounds| median(rounds.iter().map(|round| round[row]).collect()));
        print_row(name, &Vec::from_iter(medians.map(milliseconds)));
    }
}

/// The time of each row.
fn measure(folder: &Path, binary: &Binary, file: &Path) -> [Duration; ROWS.len()] {
    let mut pair = vec![nodes::start(binary.setup("first", folder).sole_voter())];
    let import = time(|| binary.run(&pair[0], &["import"], file));
    // A stop takes the snapshot that would otherwise fall into the backup or the join.
    pair[0].stop();
    pair[0].child.restart();
    pair[0].child.wait_until_ready();
    let backup = time(|| binary.back_up(&pair[0], folder));
    let join = time(|| {
        let second = binary.setup("second", folder).voters("first");
        pair.push(nodes::start(second.join(&pair[0].child.address)));
        cluster::wait_until_equal(&pair);
    });
    pair.iter_mut().for_each(|node| node.child.wipe());

    let mut three = cluster::start_each(folder, 3, Durability::Always, |_, setup| Setup {
        binary: binary.path.clone(),
        ..setup
    });
    let import_into_three = time(|| {
        binary.run(&three[0], &["import"], file);
        cluster::wait_until_equal(&three);
    });
    three.iter_mut().for_each(|node| node.child.wipe());
    [import, backup, join, import_into_three]
}

fn time(work: impl FnOnce()) -> Duration {
    let start = Instant::now();
    work();
    start.elapsed()
}
