//! How long the journal takes for its batches.
//!
//! A disk that is slow or hangs returns no error, so this time is the only sign of it. Any thread can ask, also while the
//! event loop itself is stuck in a write to that disk.

use std::time::Duration;

use likewise_replica::limits::{COPIES_TIMEOUT, DISK_HANG_TIME};
use parking_lot::Mutex;

/// How long the disk counts as slow after a slow batch, unless a fast one follows. A node that is not ready may get no
/// further write that would show a fast disk.
const SLOW_TIME: Duration = Duration::from_secs(5);

/// The times of the batches, by the replica's clock. The journal has one batch at a time.
#[derive(Debug, Default)]
pub(super) struct Persisting(Mutex<Times>);

#[derive(Clone, Copy, Debug, Default)]
struct Times {
    /// When the journal got the batch that it is writing.
    since: Option<Duration>,
    /// When the last batch ended, if it took longer than a write waits for its copies.
    slow_ended: Option<Duration>,
}

impl Persisting {
    /// A batch was handed to the journal.
    pub(super) fn begin(&self, now: Duration) {
        self.0.lock().since = Some(now);
    }

    /// The batch is durable. Returns how long it took.
    pub(super) fn end(&self, now: Duration) -> Duration {
        let took = self.time(now);
        *self.0.lock() = Times { since: None, slow_ended: (took >= COPIES_TIMEOUT).then_some(now) };
        took
    }

    /// The batch was written at once, without the journal's thread.
    pub(super) fn end_at_once(&self) {
        *self.0.lock() = Times::default();
    }

    /// The age of the batch; zero if there is none.
    pub(super) fn time(&self, now: Duration) -> Duration {
        let since = self.0.lock().since;
        since.map_or(Duration::ZERO, |since| now.saturating_sub(since))
    }

    /// Says so if the disk hangs.
    pub(super) fn hang(&self, now: Duration) -> Option<String> {
        let time = self.time(now);
        (time >= DISK_HANG_TIME).then(|| {
            format!(
                "the disk of this node hangs: it has not finished a write for {} s",
                time.as_secs()
            )
        })
    }

    /// Says so if the disk is too slow for writes that wait for copies.
    pub(super) fn slowness(&self, now: Duration) -> Option<String> {
        self.is_slow(now).then(|| {
            format!(
                "the disk of this node is slow: it takes more than the {} s that a write waits for its copies",
                COPIES_TIMEOUT.as_secs()
            )
        })
    }

    fn is_slow(&self, now: Duration) -> bool {
        let slow_ended = self.0.lock().slow_ended;
        self.time(now) >= COPIES_TIMEOUT || slow_ended.is_some_and(|at| now < at + SLOW_TIME)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_batch_waits_from_its_beginning_to_its_end() {
        let at = Duration::from_secs;
        let persisting = Persisting::default();
        assert_eq!(persisting.time(at(9)), Duration::ZERO);
        persisting.begin(at(2));
        assert_eq!(persisting.time(at(5)), Duration::from_secs(3));
        persisting.end(at(5));
        assert_eq!(persisting.time(at(9)), Duration::ZERO);
    }

    #[test]
    fn a_disk_is_slow_until_a_fast_batch_or_a_rest() {
        let at = Duration::from_secs;
        let persisting = Persisting::default();
        persisting.begin(at(0));
        assert_eq!([1, 2].map(|second| persisting.is_slow(at(second))), [false, true]);
        persisting.end(at(3));
        assert_eq!([7, 8].map(|second| persisting.is_slow(at(second))), [true, false]);
        persisting.begin(at(3));
        persisting.end(at(4));
        assert!(!persisting.is_slow(at(4)));
    }
}
