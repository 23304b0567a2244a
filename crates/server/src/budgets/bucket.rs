//! A token bucket that can be overdrawn, because the cost of a read is known only afterwards.
//!
//! As in the generic cell rate algorithm, the only state is the time at which the bucket will be full again. An amount is
//! measured as the time that the bucket needs to regain it, so taking an amount moves that time forward. The bucket is
//! empty if the time is one period away, and overdrawn by any time beyond that.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

pub(super) struct Bucket {
    /// How long an empty bucket takes to fill.
    period: Duration,
    full_at: Mutex<Instant>,
}

impl Bucket {
    /// A full bucket.
    pub(super) fn new(period: Duration) -> Self {
        Self { period, full_at: Mutex::new(Instant::now()) }
    }

    /// Takes an amount, and returns how long the bucket is overdrawn then. If this debt would be longer than
    /// `debt_max`, nothing is taken, and the error has the debt.
    pub(super) fn take(&self, amount: Duration, debt_max: Duration) -> Result<Duration, Duration> {
        let now = Instant::now();
        let mut full_at = self.full_at.lock();
        let missing = full_at.saturating_duration_since(now) + amount;
        let debt = missing.saturating_sub(self.period);
        if debt > debt_max {
            return Err(debt);
        }
        *full_at = now + missing;
        Ok(debt)
    }

    /// Takes an amount, however far that overdraws the bucket, and returns how long it is overdrawn.
    pub(super) fn overdraw(&self, amount: Duration) -> Duration {
        self.take(amount, Duration::MAX).expect("no debt is longer")
    }

    /// How long the bucket is still overdrawn.
    pub(super) fn debt(&self) -> Duration {
        self.full_at().saturating_duration_since(Instant::now() + self.period)
    }

    pub(super) fn full_at(&self) -> Instant {
        *self.full_at.lock()
    }
}
