//! When a consumer tries again after a node or the database has failed.

use std::time::{Duration, Instant};

use crate::client::failover::Backoff;
use crate::output::note;

/// How long a command that is meant to end retries without any success. Then it fails.
pub(super) const RETRY_TIME_MAX: Duration = Duration::from_secs(30);

/// The failures since the last success.
///
/// A command that follows the feed never gives up. Another one fails at once if it has never had a success, because the
/// address is then probably wrong.
pub(super) struct Retries {
    follows: bool,
    has_succeeded: bool,
    failing_since: Option<Instant>,
    backoff: Backoff,
}

impl Retries {
    pub(super) fn new(follows: bool) -> Self {
        Self { follows, has_succeeded: false, failing_since: None, backoff: Backoff::default() }
    }

    pub(super) fn succeed(&mut self) {
        *self = Self { has_succeeded: true, ..Self::new(self.follows) };
    }

    /// Reports a failure, and returns how long to wait before the next attempt. `None` means to give up.
    pub(super) fn fail(&mut self, problem: &str) -> Option<Duration> {
        let failing = self.failing_since.get_or_insert_with(Instant::now).elapsed();
        let goes_on = self.follows || (self.has_succeeded && failing < RETRY_TIME_MAX);
        let wait = goes_on.then(|| self.backoff.next_wait())?;
        note(&format!("{problem}; retrying in {wait:?}"));
        Some(wait)
    }
}
