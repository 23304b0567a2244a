//! What a node with `--backup` needs for a start on an empty folder, and for an ordinary restart.
//!
//! `likewise restore` is that of the binary in `LIKEWISE_BENCH_BASELINE`, if the variable is set.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, SystemTime};

use likewise_harness::node::Setup;
use likewise_harness::wait::{check, wait_until};
use likewise_harness::{binary, command};

use super::cost::Costs;
use super::data::Data;
use super::{nodes, seconds, valkey};
use crate::competitors::Competitors;
use crate::figures::{grouped, print_head, print_row};
use crate::node::Node;
use crate::service::{Durability, START_TIMEOUT};

const RESTORE: &str = "`likewise restore` of a file, command and node";
const REPLACEMENT: &str = "from an empty folder until ready";
const MERGE: &str = "the merge alone: `--in-memory`, and one series";
const RESTART: &str = "restart without `--backup`";
const RESTART_WITH_TARGET: &str = "restart with a week of pieces in the target";
const FIRST_BACKUP: &str = "restart with a new target, until its full backup is complete";
const VALKEY: &str = "Valkey loads its file";

/// A node stores a piece this often.
pub(super) const PIECE_INTERVAL: Duration = Duration::from_secs(5);

pub(crate) fn run(folder: &Path, scale: crate::Scale) {
    let scale = scale.recovery;
    let data = Data::new(scale.likes);
    let mut costs = Costs::new(scale.quiet_time);
    let mut node = start(Setup::single(&folder.join("first")), Durability::Always);
    data.fill(node.http());
    let likes = node.metric("likewise_likes", "");
    let file = folder.join("likes.backup");
    command::output(&node.child.url, &["backup", text(&file)]);
    let valkey = Competitors::find_valkey();
    let mut primary =
        valkey.map(|(_, program)| valkey::Primary::filled(program, folder, data, &node).saved());
    let plain = node.child.setup.more.clone();
    node.stop();
    for run in 0..scale.runs {
        let target = folder.join(format!("target-{run}"));
        fs::create_dir(&target).expect("the folder can be created");
        let with_target =
            [plain.clone(), vec!["--backup".to_owned(), text(&target).to_owned()]].concat();
        let mut restart = |costs: &mut Costs, step, flags: &[String]| {
            node.child.setup.more = flags.to_vec();
            costs.measure(step, || {
                // This returns when the node has printed that it is ready.
                node.child.restart();
                if step == FIRST_BACKUP {
                    wait_for_restore_point(&node);
                }
            });
            node.stop();
        };
        restart(&mut costs, FIRST_BACKUP, &with_target);
        let week = add_week_of_pieces(&target, scale.pieces_a_day);
        restart(&mut costs, RESTART, &plain);
        restart(&mut costs, RESTART_WITH_TARGET, &with_target);
        let mut replace = |step, durability| {
            let setup = Setup::single(&folder.join("replacement")).with_first_backup(text(&target));
            let mut replacement = costs.measure(step, || start(setup, durability));
            assert_eq!(replacement.metric("likewise_likes", ""), likes);
            replacement.stop();
            let _ = fs::remove_dir_all(&replacement.child.setup.data);
        };
        replace(REPLACEMENT, Durability::Always);
        // Listing the older series is no part of the merge.
        week.iter().for_each(|series| fs::remove_dir_all(series).expect("it can be removed"));
        replace(MERGE, Durability::InMemory);
        measure_restore(folder, &file, likes, &mut costs);
        primary = primary.map(|primary| primary.measure_start(VALKEY, &mut costs));
        fs::remove_dir_all(target).expect("the folder can be removed");
    }
    print_head(
        &format!("A node's own backup with {} likes", grouped(likes)),
        &["", "CPU time", "takes"],
    );
    for step in [REPLACEMENT, RESTORE, MERGE, VALKEY, RESTART_WITH_TARGET, RESTART, FIRST_BACKUP] {
        if let Some(cost) = costs.median(step) {
            print_row(step, &[seconds(cost.cpu), format!("{:.2} s", costs.median_wall(step))]);
        }
    }
}

pub(super) fn start(setup: Setup, durability: Durability) -> Node {
    let node = Node::start(setup, durability);
    nodes::wait_until_ready(&node);
    node
}

/// The binary in `LIKEWISE_BENCH_BASELINE`, or else the tested one.
pub(super) fn baseline() -> PathBuf {
    std::env::var_os("LIKEWISE_BENCH_BASELINE").map_or_else(binary::path, PathBuf::from)
}

fn measure_restore(folder: &Path, file: &Path, likes: f64, costs: &mut Costs) {
    let binary = baseline();
    let setup = Setup { binary: binary.clone(), ..Setup::single(&folder.join("restored")) };
    let mut node = start(setup, Durability::Always);
    costs.measure(RESTORE, || {
        let restore =
            Command::new(binary).args(["restore", text(file), "--url", &node.child.url]).output();
        assert!(restore.as_ref().is_ok_and(|ended| ended.status.success()), "{restore:?}");
    });
    assert_eq!(node.metric("likewise_likes", ""), likes);
    node.child.wipe();
}

pub(crate) fn wait_for_restore_point(node: &Node) {
    wait_until("the full backup is complete", START_TIMEOUT, || {
        std::thread::sleep(Duration::from_millis(100));
        check(node.metric("likewise_backup_last_full_timestamp_seconds", "") > 0.0, String::new)
    });
}

/// Adds a series for each of the last seven days, and returns their folders. All their pieces are copies of the last piece of the one real series.
pub(super) fn add_week_of_pieces(target: &Path, pieces_a_day: u32) -> Vec<PathBuf> {
    let (last, count, id) = last_piece(target);
    let day = PIECE_INTERVAL * pieces_a_day;
    let mut week = Vec::new();
    for days_ago in 1..=7 {
        let begun = SystemTime::now() - day * days_ago - Duration::from_hours(1);
        let folder = target.join(format!("{}_{days_ago:08x}", compact(begun)));
        fs::create_dir(&folder).expect("the folder can be created");
        let piece = |number: u32| {
            let time = compact(begun + PIECE_INTERVAL * number);
            folder.join(format!("{number:09}_{time}_{count}_{id}_{id}.point"))
        };
        fs::copy(&last, piece(0)).expect("the piece can be copied");
        for number in 1..pieces_a_day {
            fs::hard_link(piece(0), piece(number)).expect("the piece can be linked");
        }
        week.push(folder);
    }
    week
}

/// The last piece in a target with one series: its path, the number of its entries, and its id.
pub(super) fn last_piece(target: &Path) -> (PathBuf, String, String) {
    let entries = |folder: &Path| {
        fs::read_dir(folder)
            .expect("it is a folder")
            .map(|entry| entry.expect("it is listed").path())
    };
    let series = entries(target).find(|path| path.is_dir()).expect("the target has a series");
    let last = entries(&series).max().expect("the series has a piece");
    let name = last.file_name().and_then(|name| name.to_str()).expect("the name is text");
    let [_, _, count, id, _] = *name.split('_').collect::<Vec<_>>() else {
        panic!("{name} is no piece")
    };
    (last.clone(), count.to_owned(), id.to_owned())
}

/// A time as the names of series and pieces have it.
pub(super) fn compact(time: SystemTime) -> String {
    humantime::format_rfc3339_millis(time).to_string().replace(['-', ':'], "")
}

pub(crate) fn text(path: &Path) -> &str {
    path.to_str().expect("the folder has a plain name")
}
