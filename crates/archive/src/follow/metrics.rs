//! The metrics of a follower.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use parking_lot::Mutex;

use crate::piece::{Piece, is_future};
use crate::series::{Series, SeriesName};

/// What a follower has achieved.
pub struct Metrics {
    /// The value of the label `target`, escaped.
    pub target: String,
    values: Mutex<Values>,
    /// For each task that is failing, since when, and its last error.
    failing: Mutex<BTreeMap<&'static str, (Instant, String)>>,
}

/// A time is that of 1970 until there is another one.
#[derive(Clone, Copy, Default)]
struct Values {
    point: Timestamp,
    /// Like `point`, but a restore point from a node that is not current counts too.
    stored: Timestamp,
    full: Timestamp,
    /// The last series that this process has read back without finding damage, and when.
    read_back: Option<(SeriesName, Timestamp)>,
    is_lacking: bool,
    deletion_of_other_cluster: Option<Timestamp>,
    failures: u64,
    bytes: u64,
}

impl Metrics {
    pub(super) fn new(target: &str) -> Self {
        let target = target.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
        Self { target, values: Mutex::default(), failing: Mutex::default() }
    }

    /// Takes the times from the target, so that a restart does not hide an old backup. A series that has lost pieces has no
    /// times, because it can't be restored.
    pub fn resume(&self, latest: Option<&Series<'_>>) {
        let latest = latest.filter(|series| series.is_whole(None));
        let mut values = self.values.lock();
        let points = || latest.into_iter().flat_map(Series::points).filter(|&at| !is_future(at));
        values.full = points().next().unwrap_or_default();
        values.point = points().next_back().unwrap_or_default();
        values.stored = values.point;
    }

    /// A piece is stored. If it `is_stale`, it can be restored, but it is no success: recent likes may be missing.
    pub(super) fn count_piece(&self, piece: &Piece, bytes: usize, is_stale: bool) {
        let mut values = self.values.lock();
        values.bytes += bytes as u64;
        if piece.is_point {
            values.stored = piece.time.min(Timestamp::now());
        }
        if piece.is_point && !is_stale {
            // A time of the future would hide later failures.
            let time = values.point.max(piece.time);
            values.point = if is_future(time) { Timestamp::now() } else { time };
        }
    }

    pub(super) fn complete_full_backup(&self, now: Timestamp) {
        self.values.lock().full = now;
    }

    /// Notes that the pieces of a series have been read, and are undamaged.
    pub fn note_read_back(&self, series: SeriesName) {
        self.values.lock().read_back = Some((series, Timestamp::now()));
    }

    pub(super) fn has_read_back(&self, series: SeriesName) -> bool {
        self.values.lock().read_back.is_some_and(|(name, _)| name == series)
    }

    /// When this process has last read a series back without finding damage.
    pub fn read_back(&self) -> Option<Timestamp> {
        self.values.lock().read_back.map(|(_, time)| time)
    }

    /// Notes whether the cluster lacks likes of the backup.
    pub fn set_lacking(&self, is_lacking: bool) {
        self.values.lock().is_lacking = is_lacking;
    }

    pub(super) fn set_deletion_of_other_cluster(&self, time: Option<Timestamp>) {
        self.values.lock().deletion_of_other_cluster = time;
    }

    pub(super) fn will_delete_other_cluster(&self) -> bool {
        self.values.lock().deletion_of_other_cluster.is_some()
    }

    /// Counts a failed attempt at a task.
    pub fn fail(&self, task: &'static str, error: String) {
        self.values.lock().failures += 1;
        let mut failing = self.failing.lock();
        let since = failing.get(task).map_or_else(Instant::now, |&(since, _)| since);
        failing.insert(task, (since, error));
    }

    /// Notes that a task works.
    pub fn succeed(&self, task: &'static str) {
        self.failing.lock().remove(task);
    }

    pub(super) fn forget_failures(&self) {
        self.failing.lock().clear();
    }

    /// The tasks that have been failing for at least this long, each with its last error.
    pub fn failing_for(&self, time: Duration) -> BTreeMap<&'static str, String> {
        let failing = self.failing.lock();
        let lasting = failing.iter().filter(|(_, (since, _))| since.elapsed() >= time);
        lasting.map(|(task, (_, error))| (*task, error.clone())).collect()
    }

    /// The time of the latest restore point that was stored, if there is one.
    pub fn stored(&self) -> Option<Timestamp> {
        Some(self.values.lock().stored).filter(|&time| time != Timestamp::UNIX_EPOCH)
    }

    /// The name of each metric without the prefix `likewise_backup_`, its value, and its help.
    pub fn all(&self) -> [(&'static str, f64, &'static str); 6] {
        let Values { point, full, is_lacking, deletion_of_other_cluster, failures, bytes, .. } =
            *self.values.lock();
        let seconds = |time: Timestamp| time.as_duration().as_secs_f64();
        [
            (
                "last_success_timestamp_seconds",
                seconds(point),
                "Time of the latest restore point from a current node",
            ),
            (
                "last_full_timestamp_seconds",
                seconds(full),
                "When the latest full backup was complete",
            ),
            (
                "cluster_lacks_likes",
                f64::from(is_lacking),
                "Whether the cluster lacks likes of the backup",
            ),
            (
                "other_cluster_deletion_timestamp_seconds",
                seconds(deletion_of_other_cluster.unwrap_or_default()),
                "When the follower will begin to delete the backups of another cluster, or 0",
            ),
            ("failures_total", failures as f64, "Attempts that failed and are retried"),
            ("written_bytes_total", bytes as f64, "Bytes of the pieces written"),
        ]
    }

    /// The metrics in the text format of Prometheus.
    pub fn text(&self) -> String {
        let lines = self.all().map(|(name, value, help)| {
            let kind = if name.ends_with("_total") { "counter" } else { "gauge" };
            let (name, target) = (format!("likewise_backup_{name}"), &self.target);
            format!("# HELP {name} {help}.\n# TYPE {name} {kind}\n{name}{{target=\"{target}\"}} {value}\n")
        });
        lines.concat()
    }
}
