//! The settings of a node's own backup, and all its times.

use std::hash::{BuildHasher, RandomState};
use std::path::PathBuf;
use std::time::Duration;

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;

/// The time between two pieces, and between two signs of life in the target.
pub const TICK: Duration = Duration::from_secs(5);

/// Where a node keeps its backup, and for how long.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// A folder, or an address in S3.
    pub target: PathBuf,
    /// How far back a restore can go.
    pub keep: Duration,
    /// On this day and the next, the node may begin the target, or continue it with other tokens.
    pub claim: Option<Date>,
    /// This is [`TICK`]. There is no setting for it: only tests shorten it.
    pub tick: Duration,
}

/// How often a lock must be found unchanged before its owner counts as dead. That takes four ticks. The reads are counted,
/// and not the time, so that neither an outage nor a pause of the reader passes for silence.
pub(crate) const SILENT_POLLS: u32 = 20;

impl Settings {
    /// The time between two full backups. Erased ids leave the target with their series, so a short `keep` shortens it.
    pub(crate) fn full_every(&self) -> Duration {
        self.keep.min(Duration::from_hours(24))
    }

    /// The time between two searches for missing pieces and for expired series.
    pub(crate) fn list_every(&self) -> Duration {
        self.tick * 120
    }

    /// The time between two reads of the lock of another process.
    pub(crate) fn poll(&self) -> Duration {
        self.tick / 5
    }

    /// The time between writing a new lock and reading it back. Of two nodes that write at once, one then finds the other.
    pub(crate) fn lock_check_delay(&self) -> Duration {
        self.tick / 10
    }

    /// How long a node with likes waits for a target that fails or does not answer, at its start.
    pub(crate) fn failure_time_max(&self) -> Duration {
        self.tick * 2
    }

    /// How soon after its start a node reads its backup back. The start itself and the first clients have priority.
    pub(crate) fn read_back_delay(&self) -> Duration {
        self.tick * 6
    }

    /// How long the writes of clients stay paused if a refill makes no progress.
    pub(crate) fn pause_time_max(&self) -> Duration {
        self.tick * 5
    }

    /// How long a node that stops tries to store its last changes. A piece takes three requests, and waits for up to five
    /// that are under way.
    pub(crate) fn stop_time(&self) -> Duration {
        self.tick * 5
    }

    /// How long a node with likes waits for one read or for the list of all pieces, once the target has answered. That node
    /// lacks a proof, and so knows that it may be behind.
    pub(crate) fn step_time_max(&self) -> Duration {
        (self.tick * 24).max(Duration::from_secs(60))
    }

    /// How long the clock may still be wrong after a start, because the machine has just booted.
    pub(crate) fn clock_doubt_time(&self) -> Duration {
        self.tick * 720
    }

    /// The pause after a failed attempt that may have read the whole backup, and the longest one between two searches for late
    /// files.
    pub(crate) fn long_pause(&self) -> Duration {
        self.tick * 12
    }
}

/// The date in UTC, so that all machines agree on it.
pub(crate) fn today() -> Date {
    Timestamp::now().to_zoned_datetime(TimeZone::UTC).date()
}

/// A number that no other process or history has.
pub(crate) fn random_id() -> u64 {
    RandomState::new().hash_one(()).max(1)
}
