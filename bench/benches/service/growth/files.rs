//! The files of the node: the size of the data folder, a snapshot under load, and a backup.

use std::fs::{self, DirEntry};
use std::io::Write;
use std::path::Path;
use std::process::Stdio;
use std::thread::sleep;
use std::time::{Duration, Instant};

use likewise_harness::binary;
use likewise_harness::log::Log;
use likewise_harness::process::Process;
use likewise_harness::wait::{check, wait_until};

use super::PHASE_TIMEOUT;
use super::data::{Data, Series};
use super::table::{Table, seconds};
use crate::figures::{megabytes, milliseconds, quantile};
use crate::http;
use crate::ids::Ids;
use crate::load::Connection;
use crate::node::Node;
use crate::protocol::Request;
use crate::service::Service;

/// The time between two likes during a snapshot.
const LIKE_INTERVAL: Duration = Duration::from_millis(1);

/// The memory and the folder are checked once in this many likes.
const LIKES_PER_CHECK: u32 = 20;

/// The length of the longest id.
const ID_BYTES_MAX: usize = 512;

pub(super) fn measure_size(data_folder: &Path, table: &mut Table) {
    let size = |file: DirEntry| file.metadata().expect("the file exists").len() as f64;
    let snapshot = fs::metadata(data_folder.join(newest_snapshot(data_folder)));
    // A node with very few likes stops without a snapshot.
    let snapshot = snapshot.ok().filter(fs::Metadata::is_file).map_or(0, |file| file.len());
    let sizes = [files(data_folder).map(size).sum(), snapshot as f64];
    table.add("size on disk: folder / one snapshot", sizes.map(megabytes).join(" / "));
}

/// Sends likes at a steady rate for as long as a snapshot takes.
pub(super) fn measure_snapshot(node: &Node, data: Data, table: &mut Table) {
    let data_folder = &node.child.setup.data;
    let mut peak_bytes = node.memory_bytes();
    begin_snapshot(node);
    let mut connection = Connection::with_timeout(node.http(), PHASE_TIMEOUT);
    let mut times = Vec::new();
    let started = Instant::now();
    for number in 0.. {
        let due = started + number * LIKE_INTERVAL;
        let early = due.saturating_duration_since(Instant::now());
        sleep(early);
        // A like that has to wait for an earlier response counts that time too.
        let sent = if early.is_zero() { due } else { Instant::now() };
        let like = Request::Like(data.random_like(Series::DuringSnapshot, number));
        connection.send(|to| http::append(to, Ids::Short, &like));
        times.push(sent.elapsed());
        if number.is_multiple_of(LIKES_PER_CHECK) {
            peak_bytes = peak_bytes.max(node.memory_bytes());
            if !is_writing_snapshot(data_folder) {
                break;
            }
            assert!(started.elapsed() < PHASE_TIMEOUT, "the snapshot does not end");
        }
    }
    table.add("snapshot, with 1,000 likes a second", seconds(started.elapsed()));
    times.sort_unstable();
    let latencies = [0.5, 0.99, 1.0].map(|share| milliseconds(quantile(&times, share)));
    table.add("likes during the snapshot: p50 / p99 / highest", latencies.join(" / "));
    table.add("peak memory during the snapshot", megabytes(peak_bytes));
}

/// Makes the node begin a snapshot, which is due when the journal has grown by an eighth of the last snapshot.
///
/// Likes and unlikes of the same few long ids fill the journal within seconds, and take no memory.
fn begin_snapshot(node: &Node) {
    let data_folder = &node.child.setup.data;
    wait_until("an earlier snapshot ends", PHASE_TIMEOUT, || {
        check(!is_writing_snapshot(data_folder), || "it is running".to_owned())
    });
    let [first, second] = ["a", "b"].map(|letter| letter.repeat(ID_BYTES_MAX));
    let mut lines = Vec::new();
    for liked in [true, false].repeat(250) {
        // The posts alternate, because the journal leaves out a post that repeats.
        for post in [&first, &second] {
            let written =
                writeln!(lines, r#"{{"post":"{post}","user":"{first}","liked":{liked}}}"#);
            written.expect("writing to a vector can't fail");
        }
    }
    let mut connection = Connection::with_timeout(node.http(), PHASE_TIMEOUT);
    let (before, started) = (newest_snapshot(data_folder), Instant::now());
    while newest_snapshot(data_folder) == before {
        assert!(started.elapsed() < PHASE_TIMEOUT, "no snapshot begins");
        connection.send(|to| http::bulk(to, &lines));
    }
}

pub(super) fn measure_backup(node: &Node, folder: &Path, table: &mut Table) {
    let file = folder.join("likes.backup");
    let mut command = binary::command();
    command.arg("backup").arg(&file).args(["--force", "--url", &node.child.url]);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let (log, started) = (Log::default(), Instant::now());
    let mut process = Process::start(&mut command, &log).expect("the command starts");
    let status = wait_until("the backup ends", PHASE_TIMEOUT, || {
        process.exit_status().ok_or_else(|| "it is running".to_owned())
    });
    let took = seconds(started.elapsed());
    assert!(status.success(), "the backup has failed: {:?}", log.from(0));
    let bytes = fs::metadata(&file).expect("the backup exists").len();
    table.add("backup to a local file", format!("{took}, {}", megabytes(bytes as f64)));
    fs::remove_file(&file).expect("the backup can be removed");
}

fn is_writing_snapshot(data_folder: &Path) -> bool {
    newest_snapshot(data_folder).ends_with(".tmp")
}

/// The name of the newest snapshot, which may be incomplete. The name is empty if there is no snapshot.
fn newest_snapshot(data_folder: &Path) -> String {
    let names = files(data_folder).filter_map(|file| file.file_name().into_string().ok());
    names.filter(|name| name.starts_with("snapshot-")).max().unwrap_or_default()
}

fn files(folder: &Path) -> impl Iterator<Item = DirEntry> + use<> {
    fs::read_dir(folder).expect("the folder exists").filter_map(Result::ok)
}
