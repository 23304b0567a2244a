//! A node's own backup next to that of the binary in `LIKEWISE_BENCH_BASELINE`.
//!
//! Without that variable, the binary is compared with itself, which shows the noise.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant, SystemTime};

use likewise_harness::binary;
use likewise_harness::bucket::{Bucket, Objects};
use likewise_harness::node::Setup;
use likewise_harness::site::today;

use super::Scale;
use super::cost::Costs;
use super::data::Data;
use super::own_backup::{
    PIECE_INTERVAL, add_week_of_pieces, baseline, compact, last_piece, start, text,
    wait_for_restore_point,
};
use crate::figures::{grouped, median, print_head, print_row};
use crate::ids::Ids;
use crate::load::write_all;
use crate::node::Node;
use crate::service::Durability;

const FULL_BACKUP: &str = "CPU time of a restart with a new target, and its full backup";
const RESTORE: &str = "CPU time of a restore, on an empty folder";

/// How long the bucket takes for each answer.
const DELAY: Duration = Duration::from_millis(50);

/// The likes of a small piece.
const PIECE_LIKES: u32 = 3;

/// The restarts in each run. A restart is short, so its time varies more than the other times.
const RESTARTS: usize = 3;

/// A binary, and its figures so far.
struct Contender {
    binary: PathBuf,
    costs: Costs,
    restarts: Vec<Duration>,
}

pub(crate) fn run(folder: &Path, scale: crate::Scale) {
    let scale = scale.recovery;
    let mut contenders = [baseline(), binary::path()].map(|binary| Contender {
        binary,
        costs: Costs::new(scale.quiet_time),
        restarts: Vec::new(),
    });
    // The baseline writes the data, because it may be unable to read the files of a later release.
    let mut filled = start(contenders[0].setup(&folder.join("filled")), Durability::Always);
    Data::new(scale.likes).fill(filled.http());
    let likes = filled.metric("likewise_likes", "");
    filled.stop();
    for run in 0..scale.runs {
        for which in [run % 2, 1 - run % 2] {
            contenders[which].measure(&folder.join("turn"), &filled.child.setup, likes, scale);
        }
    }

    let title = format!("A node's own backup with {} likes, next to the baseline", grouped(likes));
    print_head(&title, &["", "baseline", "this binary", "ratio"]);
    for step in [FULL_BACKUP, RESTORE] {
        let cpu = |of: &Contender| of.costs.median(step).expect("each step was measured").cpu;
        print_seconds(step, contenders.each_ref().map(cpu));
    }
    let restarts = contenders.each_ref().map(|of| median(of.restarts.clone()).as_secs_f64());
    print_seconds("time of a restart, with a week of pieces in the target", restarts);
    // This takes minutes, so the other figures are printed first.
    let from_pieces = measure_small_pieces(&contenders, folder, scale);
    let (pieces, delay) = (grouped(scale.pieces_a_day), DELAY.as_millis());
    let name = format!("time until ready, from {pieces} small pieces at a store {delay} ms away");
    print_seconds(&name, from_pieces.map(|times| median(times).as_secs_f64()));
}

fn print_seconds(name: &str, [baseline, tested]: [f64; 2]) {
    let ratio = format!("{:.2}", tested / baseline);
    print_row(name, &[format!("{baseline:.2} s"), format!("{tested:.2} s"), ratio]);
}

impl Contender {
    fn setup(&self, data: &Path) -> Setup {
        Setup { binary: self.binary.clone(), ..Setup::single(data) }
    }

    /// Backs up a copy of the filled node, restarts that copy, and restores its backup.
    fn measure(&mut self, folder: &Path, filled: &Setup, likes: f64, scale: Scale) {
        let target = folder.join("target");
        fs::create_dir_all(&target).expect("the folder can be created");
        let [copy, mut empty] = ["copy", "empty"]
            .map(|name| self.setup(&folder.join(name)).with(&["--backup", text(&target)]));
        // A baseline may not know the flag, but it ignores the variable.
        empty.under = vec!["env".to_owned(), format!("LIKEWISE_BACKUP_CLAIM={}", today())];
        filled.copy_data(&copy.data);
        let mut node = self.costs.measure(FULL_BACKUP, || {
            let node = Node::start(copy, Durability::Always);
            wait_for_restore_point(&node);
            node
        });
        node.stop();
        add_week_of_pieces(&target, scale.pieces_a_day);
        for _ in 0..RESTARTS {
            let began = Instant::now();
            // This returns when the node has printed that it is ready.
            node.child.restart();
            self.restarts.push(began.elapsed());
            node.stop();
        }
        let mut restored = self.costs.measure(RESTORE, || start(empty, Durability::Always));
        assert_eq!(restored.metric("likewise_likes", ""), likes);
        restored.child.kill();
        fs::remove_dir_all(folder).expect("the folder can be removed");
    }

    /// The time until an empty node is ready, with a bucket of its own.
    fn start_from(&self, pieces: &Objects, data: &Path) -> Duration {
        let reads = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&reads);
        let bucket = Bucket::start(move |request| {
            let is_read = request.method == "GET" && request.objects().contains_key(&request.key);
            counted.fetch_add(is_read.into(), Ordering::Relaxed);
            std::thread::sleep(DELAY);
            None
        });
        bucket.objects().clone_from(pieces);
        // The node gets none of the caller's variables, which may name a real store.
        let endpoint = format!("AWS_ENDPOINT_URL={}", bucket.endpoint);
        let command =
            ["env", "-i", &endpoint, "AWS_ACCESS_KEY_ID=dummy", "AWS_SECRET_ACCESS_KEY=dummy"];
        let setup = self.setup(data).under(&command).with(&["--backup", "s3://b"]);
        let began = Instant::now();
        let mut node = start(setup, Durability::Always);
        let time = began.elapsed();
        assert_eq!(node.metric("likewise_likes", ""), f64::from(PIECE_LIKES));
        assert!(reads.load(Ordering::Relaxed) >= pieces.len(), "the node has skipped pieces");
        node.child.wipe();
        time
    }
}

/// The times of each binary until an empty node is ready. The baseline makes all its runs at once, because it may wait for
/// the bucket for minutes, and needs little CPU time meanwhile.
fn measure_small_pieces(
    [baseline, tested]: &[Contender; 2],
    folder: &Path,
    scale: Scale,
) -> [Vec<Duration>; 2] {
    let pieces = &small_pieces(baseline, folder, scale);
    let folders = Vec::from_iter((0..scale.runs).map(|run| folder.join(format!("empty-{run}"))));
    let of_baseline = std::thread::scope(|scope| {
        let runs =
            folders.iter().map(|data| scope.spawn(move || baseline.start_from(pieces, data)));
        let runs = Vec::from_iter(runs);
        runs.into_iter().map(|run| run.join().expect("the run has succeeded")).collect()
    });
    [of_baseline, folders.iter().map(|data| tested.start_from(pieces, data)).collect()]
}

/// A series that ends now. Each of its pieces is a copy of the full backup of a node with a few likes.
fn small_pieces(writer: &Contender, folder: &Path, scale: Scale) -> Objects {
    let mut node = start(writer.setup(&folder.join("small")), Durability::Always);
    let data = Data::new(scale.likes);
    write_all(node.http(), Ids::Short, 0..PIECE_LIKES, move |number| data.later(0, number.into()));
    node.stop();
    let target = folder.join("small-target");
    fs::create_dir(&target).expect("the folder can be created");
    node.child.setup.more.extend(["--backup", text(&target)].map(str::to_owned));
    node.child.restart();
    wait_for_restore_point(&node);
    node.stop();

    let (piece, count, id) = last_piece(&target);
    let bytes = fs::read(piece).expect("the piece can be read");
    let begun = SystemTime::now() - PIECE_INTERVAL * scale.pieces_a_day;
    let key = |number: u32| {
        let (series, time) = (compact(begun), compact(begun + PIECE_INTERVAL * (number + 1)));
        format!("{series}_00000001/{number:09}_{time}_{count}_{id}_{id}.point")
    };
    (0..scale.pieces_a_day).map(|number| (key(number), bytes.clone())).collect()
}
