//! What the two threads of a follower share, and how each of them outlasts failures.

use std::sync::Once;
use std::time::{Duration, Instant};

use super::metrics::Metrics;
use crate::error::ArchiveError;
use crate::target::Target;

/// The first wait after a failure. Each further wait is twice as long, up to [`WAIT_MAX`].
const WAIT_MIN: Duration = Duration::from_millis(100);
const WAIT_MAX: Duration = Duration::from_secs(5);

/// A failure that lasts is logged this often.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// How often a follower writes, and how long it keeps the series.
#[derive(Clone, Copy)]
pub struct Settings {
    /// The time between two pieces.
    pub interval: Duration,
    /// The time between two full backups.
    pub full_every: Duration,
    /// How far back a restore can go.
    pub keep: Duration,
    /// The longest time between two listings of the latest series, in which the follower looks for missing pieces. It then
    /// also looks for expired series.
    pub list_every: Duration,
    /// Whether a follower that is stopped first finishes a replay or its first full backup, and outlasts failures of the
    /// target for that. The caller limits that time.
    pub finishes: bool,
    /// How soon after its start the follower [reads the latest series back](super::read_back), if it does that at all.
    pub read_back_after: Option<Duration>,
}

/// The writer of a target.
pub struct Follower {
    /// Where the follower writes.
    pub target: Target,
    pub(super) settings: Settings,
    /// What the follower has achieved.
    pub metrics: Metrics,
    /// Logs the reminder of the secret of anonymous visitors.
    pub(super) reminder: Once,
}

impl Follower {
    /// A follower that does not [run](super::run) yet.
    #[must_use]
    pub fn new(target: Target, settings: Settings) -> Self {
        let metrics = Metrics::new(&target.to_string());
        Self { target, settings, metrics, reminder: Once::new() }
    }
}

/// The failures in a row of one task.
#[derive(Default)]
pub(super) struct Failures {
    wait: Duration,
    logged: Option<Instant>,
}

impl Failures {
    /// Returns how long to wait after an attempt, or an error that would not go away.
    pub(super) fn judge(
        &mut self,
        Follower { target, metrics, .. }: &Follower,
        task: &'static str,
        attempt: Result<Duration, ArchiveError>,
    ) -> Result<Duration, ArchiveError> {
        let error = match attempt {
            Ok(wait) => {
                metrics.succeed(task);
                if std::mem::take(self).logged.is_some() {
                    target.log(format!("{task} works again"));
                }
                return Ok(wait);
            }
            Err(error) => error,
        };
        if error.is_lasting() {
            return Err(error);
        }
        metrics.fail(task, error.to_string());
        if self.logged.is_none_or(|logged| logged.elapsed() >= LOG_INTERVAL) {
            target.log(format!("{task} failed, and is retried: {error}"));
            self.logged = Some(Instant::now());
        }
        self.wait = (self.wait * 2).clamp(WAIT_MIN, WAIT_MAX);
        Ok(self.wait)
    }
}
