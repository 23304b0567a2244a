//! What the two threads of a follower share, and how each of them outlasts failures.

use std::sync::{Arc, Once};
use std::time::{Duration, Instant};

use likewise_args::NodeArgs;
use likewise_args::backup::FollowArgs;

use super::log::log;
use super::metrics::Metrics;
use crate::backup::target::Target;
use crate::client::failover::Backoff;
use crate::error::ClientError;

/// A failure that lasts is logged this often.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// The process of `likewise backup --follow`.
pub(super) struct Follower {
    pub(super) target: Target,
    pub(super) settings: FollowArgs,
    pub(super) node: NodeArgs,
    pub(super) metrics: Arc<Metrics>,
    /// Logs the reminder of the secret of anonymous visitors.
    pub(super) reminder: Once,
}

/// The failures in a row of one task.
#[derive(Default)]
pub(super) struct Failures {
    backoff: Backoff,
    logged: Option<Instant>,
}

impl Failures {
    /// Returns how long to wait after an attempt, or an error that would not go away.
    pub(super) fn judge(
        &mut self,
        metrics: &Metrics,
        task: &str,
        attempt: Result<Duration, ClientError>,
    ) -> Result<Duration, ClientError> {
        let error = match attempt {
            Ok(wait) => {
                if std::mem::take(self).logged.is_some() {
                    log(format!("{task} works again"));
                }
                return Ok(wait);
            }
            Err(error) => error,
        };
        if matches!(error, ClientError::Refused { .. }) && !error.is_transient() {
            return Err(error);
        }
        metrics.count_failure();
        if self.logged.is_none_or(|logged| logged.elapsed() >= LOG_INTERVAL) {
            log(format!("{task} failed, and is retried: {error}"));
            self.logged = Some(Instant::now());
        }
        Ok(self.backoff.next_wait())
    }
}
