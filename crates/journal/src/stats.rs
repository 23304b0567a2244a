//! Statistics of the journal, for metrics.

use std::time::Duration;

use crate::sync::{Arc, Mutex, PoisonError};

/// Counters since the start of the process, and gauges.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stats {
    /// Records written.
    pub commits: u64,
    /// Bytes of records written, including headers and padding.
    pub committed_bytes: u64,
    /// Entries of deltas written.
    pub entries: u64,
    /// Syncs of segments, without those of snapshots and spare files.
    pub syncs: u64,
    /// The duration of the last group commit, including its sync. Only the writer measures it.
    pub commit_last: Duration,
    /// The duration of all group commits. Only the writer measures it.
    pub commit_total: Duration,
    /// Gauge: bytes of records since the start of the newest snapshot.
    pub journal_bytes: u64,
    /// Gauge: bytes of the newest snapshot, or 0.
    pub snapshot_bytes: u64,
    /// Snapshots written.
    pub snapshots: u64,
    /// Damaged snapshots that were set aside at the start.
    pub damaged_snapshots: u64,
    /// Gauge: a recovery needs no file from before the snapshot with this number. 0 until there are two snapshots.
    pub oldest_snapshot: u64,
    /// Gauge: no file at all is left from before the snapshot with this number.
    pub oldest_file: u64,
    /// Gauge: segments on the disk.
    pub segments: u64,
    /// Gauge: bytes of those that only the change feed needs.
    pub retained_bytes: u64,
}

/// The statistics of a writer, which can be read from any thread and after the writer has ended.
#[derive(Clone, Debug, Default)]
pub struct SharedStats(Arc<Mutex<Stats>>);

impl SharedStats {
    /// The current statistics, at most one group commit old.
    #[must_use]
    pub fn read(&self) -> Stats {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn write(&self, stats: Stats) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = stats;
    }
}
