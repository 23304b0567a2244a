//! Damaged files in the data folder: flipped bytes and truncated files, at random offsets in every kind of file.
//!
//! A node must start with every acknowledged like, or refuse to start and report the damaged file, the offset and a
//! remedy. One case is ambiguous: a damaged last record of the journal looks like one that was not written completely.
//! The node drops only that record, and logs the file and the offset.

use std::fs;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use likewise_harness::bulk::Ballast;
use likewise_harness::cluster::{Cluster, form, wait_until_founded};
use likewise_harness::load::Load;
use likewise_harness::node::{Node, Setup};
use likewise_harness::random::Random;
use likewise_harness::record::Record;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::Drill;
use super::tally::Tally;

pub(crate) const FILES: Drill = Drill {
    name: "damaged-files",
    fault: "after `kill -9`, random bytes flipped or the end truncated in each kind of file (segment, store, incarnation, peers, members), then a start",
    waits: false,
    run: files,
};

pub(crate) const SNAPSHOTS: Drill = Drill {
    name: "damaged-snapshots",
    fault: "random bytes flipped or the end truncated in snapshots and segments, then a start",
    waits: false,
    run: snapshots,
};

pub(crate) const REJOIN: Drill = Drill {
    name: "damage-rejoin",
    fault: "one of three voters refuses to start with a damaged segment; the suggested remedy applied (folder emptied, rejoined)",
    waits: false,
    run: rejoin,
};

/// The highest number of bytes to flip at once.
const FLIPS_MAX: usize = 8;

const WRITES: usize = 300;

/// The number of ballast writes, half a megabyte each, that trigger a snapshot.
const SNAPSHOT_GROWTHS: usize = 132;

/// A damaged file, with its original bytes.
struct Damage {
    file: PathBuf,
    bytes: Vec<u8>,
    what: String,
}

impl Damage {
    /// Damages `file` at random offsets before its trailing zeros.
    fn make(file: &Path, random: &mut Random) -> Self {
        let bytes = fs::read(file).unwrap();
        let used = bytes.iter().rposition(|&byte| byte != 0).map_or(1, |last| last + 1);
        let disk = fs::File::options().write(true).open(file).unwrap();
        let what = if random.below(3) == 0 {
            let length = random.below(used);
            disk.set_len(length as u64).unwrap();
            format!("truncated to {length} of {} bytes", bytes.len())
        } else {
            let offsets: Vec<usize> =
                (0..=random.below(FLIPS_MAX)).map(|_| random.below(used)).collect();
            for &offset in &offsets {
                let flipped = bytes[offset] ^ (1 + random.below(255) as u8);
                disk.write_all_at(&[flipped], offset as u64).unwrap();
            }
            format!("flipped at {offsets:?} of {used} bytes in use")
        };
        Self { file: file.to_owned(), bytes, what: format!("{}: {what}", file.display()) }
    }

    /// Restores the file. This also undoes changes by a start, which is safe because no client wrote in between.
    fn undo(self) {
        fs::write(&self.file, &self.bytes).unwrap();
    }

    fn name(&self) -> &str {
        self.file.file_name().and_then(|name| name.to_str()).unwrap()
    }
}

/// Starts the node with a damaged file. If it starts, audits and kills it, and returns true.
fn try_start(node: &mut Node, tally: &mut Tally, record: &Record, damage: &Damage) -> bool {
    tally.rounds += 1;
    let warnings = torn_warnings(node, damage);
    if let Err(log) = node.try_start() {
        assert!(
            log.contains(damage.name()),
            "{}: the error does not name the file: {log}",
            damage.what
        );
        assert!(
            log.contains("is damaged at byte") || log.contains("has format version"),
            "{}: the error has no offset: {log}",
            damage.what
        );
        let remedies = ["restore", "remove the file", "run the release"];
        let has_remedy = remedies.iter().any(|remedy| log.contains(remedy));
        assert!(has_remedy, "{}: the error has no remedy: {log}", damage.what);
        tally.count("starts refused with file, offset and remedy", 1);
        return false;
    }
    let lost_before = tally.lost.len();
    tally.audit(&node.url, record, || record.clone());
    let lost = tally.lost.len() - lost_before;
    if lost == 0 {
        tally.count("starts without a missing like", 1);
    } else {
        // The node may drop only the newest record, and must log it.
        let has_warned = torn_warnings(node, damage) > warnings;
        assert!(has_warned, "{}: {lost} likes are missing without a warning", damage.what);
        assert!(lost <= LAST_RECORD_MAX, "{}: {lost} likes are missing", damage.what);
        tally.lost.truncate(lost_before);
        tally.count("starts with the last record dropped, with a warning", 1);
    }
    node.kill();
    true
}

/// The number of warnings in the log that the last record of the file was dropped.
fn torn_warnings(node: &Node, damage: &Damage) -> usize {
    node.count_log(|line| line.contains("was incomplete") && line.contains(damage.name()))
}

/// The highest number of likes in the last record of a journal: one per client.
const LAST_RECORD_MAX: usize = 16;

/// The files in a folder with this prefix, sorted by name.
fn files_with_prefix(folder: &Path, prefix: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<PathBuf> = entries
        .filter(|file| {
            let name = file.file_name().unwrap().to_str().unwrap();
            name.starts_with(prefix) && !name.ends_with(".tmp")
        })
        .collect();
    files.sort();
    files
}

fn files(tally: &mut Tally) -> Result<(), String> {
    let folder = tempfile::tempdir().unwrap();
    let setups = ["other", "damaged"].map(|name| Setup::new(name, folder.path()));
    let [other, mut node] = form(setups).try_into().unwrap();
    let load = Load::start(vec![node.url.clone()], 0);
    load.wait_for_writes(WRITES);
    let record = tally.stop(load);
    tally.audit_all(&[&node, &other], &record);
    // Without a peer, repair can't restore missing likes.
    drop(other);
    node.kill();
    for _ in 0..tally.rounds_wanted {
        for kind in ["journal-", "journal-", "store", "incarnation", "peers", "members"] {
            let files = files_with_prefix(&node.setup.data, kind);
            let file = files.last().unwrap_or_else(|| panic!("no file {kind}*"));
            let damage = Damage::make(file, &mut tally.random);
            try_start(&mut node, tally, &record, &damage);
            damage.undo();
        }
    }
    node.try_start().unwrap();
    tally.audit(&node.url, &record, || record.clone());
    Ok(())
}

fn snapshots(tally: &mut Tally) -> Result<(), String> {
    let folder = tempfile::tempdir().unwrap();
    // These writes need not survive a kill, so they don't wait for the disk.
    let mut node = Node::start(folder.path(), &["--durability", "never"]);
    let load = Load::start(vec![node.url.clone()], 0);
    load.wait_for_writes(WRITES);
    let mut ballast = Ballast::default();
    for wanted in 1..=2 {
        for _ in 0..SNAPSHOT_GROWTHS {
            ballast.grow(&node.url).unwrap();
        }
        wait_until("a snapshot is written", TIMEOUT, || {
            let snapshots = files_with_prefix(&node.setup.data, "snapshot-").len();
            check(snapshots >= wanted, || format!("{snapshots} snapshots"))
        });
    }
    assert!(node.stop().success(), "the node did not exit cleanly");
    node.setup.more.clear();
    node.restart();
    load.wait_for_writes(WRITES);
    let record = tally.stop(load);
    tally.count_ballast(&ballast);
    node.kill();
    for _ in 0..tally.rounds_wanted.div_ceil(2) {
        let snapshots = files_with_prefix(&node.setup.data, "snapshot-");
        let [older, newest] = &snapshots[..] else { panic!("not two snapshots: {snapshots:?}") };
        let segments = files_with_prefix(&node.setup.data, "journal-");
        let segment = &segments[tally.random.below(segments.len())];
        for file in [newest, older, segment] {
            let damage = Damage::make(file, &mut tally.random);
            try_start(&mut node, tally, &record, &damage);
            if file == newest {
                // The node has set the file aside, because the older snapshot and the later segments contain everything.
                fs::remove_file(newest.with_extension("damaged")).unwrap();
                node.expect_log("was set aside");
                node.try_start().unwrap();
                tally.audit_ballast(&node.url, &ballast);
                node.kill();
                tally.count("recovered from the previous snapshot", 1);
            }
            damage.undo();
        }
    }
    node.try_start().unwrap();
    tally.audit(&node.url, &record, || record.clone());
    tally.audit_ballast(&node.url, &ballast);
    Ok(())
}

fn rejoin(tally: &mut Tally) -> Result<(), String> {
    let mut cluster = Cluster::start(3);
    let mut record = Record::default();
    for round in 0..tally.rounds_wanted {
        let load = Load::start(cluster.urls(), round * 100_000);
        load.wait_for_writes(WRITES);
        let others = [0, 2].map(|number: usize| cluster.nodes[number].url.clone());
        load.set_targets(others.to_vec());
        cluster.nodes[1].kill();
        let node = &mut cluster.nodes[1];
        let segment = files_with_prefix(&node.setup.data, "journal-").pop().unwrap();
        // The first record has durable successors, so the node can't treat it as incomplete.
        let file = fs::File::options().write(true).open(segment).unwrap();
        file.write_all_at(&[0xff; 4], 64 + 24 + tally.random.below(16) as u64).unwrap();
        let log = node.try_start().expect_err("the node started with a damaged record");
        assert!(log.contains("let the peers fill it"), "the error has no remedy: {log}");
        fs::remove_dir_all(&node.setup.data).unwrap();
        load.wait_for_writes(WRITES);
        cluster.nodes[1].restart();
        wait_until_founded(&Vec::from_iter(cluster.running()));
        load.continue_at(cluster.urls(), WRITES);
        record.merge(&tally.stop(load));
        tally.audit_all(&cluster.running().collect::<Vec<&Node>>(), &record);
        tally.rounds += 1;
    }
    Ok(())
}
