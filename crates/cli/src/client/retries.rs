//! When a command that keeps running tries again after a node or the database has failed.

use std::time::{Duration, Instant};

use crate::client::failover::Backoff;
use crate::error::ClientError;
use crate::output::note;

/// How long a command that is meant to end retries without any success. Then it fails.
pub(crate) const RETRY_TIME_MAX: Duration = Duration::from_secs(30);

/// The failures since the last success.
///
/// A command that follows the feed never gives up. Another one fails at once if it has never had a success, because the
/// address is then probably wrong.
pub(crate) struct Retries {
    follows: bool,
    has_succeeded: bool,
    failing_since: Option<Instant>,
    backoff: Backoff,
}

impl Retries {
    pub(crate) fn new(follows: bool) -> Self {
        Self { follows, has_succeeded: false, failing_since: None, backoff: Backoff::default() }
    }

    pub(crate) fn succeed(&mut self) {
        *self = Self { has_succeeded: true, ..Self::new(self.follows) };
    }

    /// Repeats a request after transient errors, until the request succeeds or the time is over.
    pub(crate) fn ask<T>(
        &mut self,
        request: impl Fn() -> Result<T, ClientError>,
    ) -> Result<T, ClientError> {
        loop {
            match request() {
                Err(error) if error.is_transient() => {
                    let wait = self.fail(&error.to_string());
                    std::thread::sleep(wait.ok_or(error)?);
                }
                result => return result.inspect(|_| self.succeed()),
            }
        }
    }

    /// Reports a failure, and returns how long to wait before the next attempt. `None` means to give up.
    pub(crate) fn fail(&mut self, problem: &str) -> Option<Duration> {
        let failing = self.failing_since.get_or_insert_with(Instant::now).elapsed();
        let goes_on = self.follows || (self.has_succeeded && failing < RETRY_TIME_MAX);
        let wait = goes_on.then(|| self.backoff.next_wait())?;
        note(&format!("{problem}; retrying in {wait:?}"));
        Some(wait)
    }
}
