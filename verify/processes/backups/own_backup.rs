//! `likewise serve --backup`, in disasters that the operator meets by starting the nodes again.
//!
//! The tests of the crate `likewise` have the most common cases, and the target `s3` has those with a real server.

use std::path::Path;
use std::time::Duration;

use likewise_harness::command::run;
use likewise_harness::site::{Site, TICK, set_flag, target};
use likewise_harness::writes::{Write, likes, monday, wednesday};

mod in_bucket;
mod disks;
mod targets;
mod staging;
mod clusters;
mod commands;
mod replacing;
mod seeded;
mod throttling;
mod lock;
mod gaps;
mod expiry;
mod late;
mod read_back;
mod cleanup;
mod refilling;
mod hiccups;
#[cfg(feature = "update")]
mod update;

/// How long a node is watched that must not serve. A node with likes would serve after two ticks.
const WATCH_TIME: Duration = TICK.saturating_mul(4);

/// Nodes whose targets have Monday's writes.
fn site_on_monday(size: usize) -> Site {
    let mut site = Site::start(size);
    site.save(monday());
    site
}

/// Starts the nodes, which must have every acknowledged write. Then clients go on, and the backups must do so too.
#[track_caller]
fn assert_recovers(site: &mut Site) {
    site.boot();
    site.assert_whole();
    site.save(wednesday());
    // A restore would undo clicks whose versions were counted from too low a number.
    let restore = run(&site.node().url, &["restore", &target(site.node())]);
    assert_eq!(restore.code, Some(0), "{restore:?}");
    site.assert_whole();
}

/// Gives a node an empty target, for its next start.
fn use_new_target(site: &mut Site, number: usize) {
    let folder = site.new_folder();
    set_flag(&mut site.nodes[number], "--backup", folder.to_str());
}

/// A single node with this target, which has not started yet.
fn other_site_with(target: &str) -> Site {
    let mut other = Site::new(1);
    set_flag(other.node_mut(), "--backup", Some(target));
    other
}

/// What testers do at a staging site.
fn trials() -> Vec<Write> {
    [likes("trial", 90..92), vec![Write::Delete("photo".into()), Write::Erase("u1".into())]]
        .concat()
}

/// Inverts a byte of a piece. A second call mends the piece.
fn flip_byte(piece: &Path) {
    let mut bytes = std::fs::read(piece).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] = !bytes[middle];
    std::fs::write(piece, bytes).unwrap();
}

/// The time in the name of a piece.
fn time_of(piece: &Path) -> &str {
    piece.file_name().unwrap().to_str().unwrap().split('_').nth(1).unwrap()
}
