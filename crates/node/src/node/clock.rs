//! The clocks of a node: the wall clock, from which likes and floors get their times, and the clock of the replica.
//!
//! The node follows the wall clock in both directions, because it can't tell a correction from a mistake. Only a date at which no node ran is replaced by
//! the last valid time: some machines start in 1970, and are right a few seconds later.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use rustix::time::{ClockId, clock_gettime};

/// A monotonic clock that goes on while the machine sleeps. The clock of [`Instant`] does not.
#[cfg(target_os = "linux")]
const COUNTS_SLEEP: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const COUNTS_SLEEP: ClockId = ClockId::Monotonic;

/// 2005-01-01, in microseconds since 1970. No node ran before.
const EARLIEST: u64 = 1_104_537_600_000_000;

/// If the wall clock and the monotonic clock differ by more than this, the wall clock was set.
const STEP_MIN: Duration = Duration::from_secs(2);

/// The clock of the replica: the time since the node has started, including the time that its machine has slept. The peers
/// take likes during that time, so it must count as time without contact.
#[derive(Clone, Copy)]
pub(super) struct Uptime {
    start: Duration,
}

impl Uptime {
    pub(super) fn start() -> Self {
        Self { start: since_boot() }
    }

    #[inline]
    pub(super) fn now(self) -> Duration {
        since_boot().saturating_sub(self.start)
    }
}

#[inline]
fn since_boot() -> Duration {
    clock_gettime(COUNTS_SLEEP).try_into().unwrap_or_default()
}

/// The wall clock of a node.
pub(super) struct Clock {
    last: AtomicU64,
    is_wrong: AtomicBool,
}

impl Clock {
    /// The clock of a node that starts now.
    pub(super) const fn start() -> Self {
        Self { last: AtomicU64::new(0), is_wrong: AtomicBool::new(false) }
    }

    /// Microseconds since 1970. 0 if the clock has been wrong since the start.
    pub(super) fn now(&self) -> u64 {
        self.check(read())
    }

    fn check(&self, now: u64) -> u64 {
        let is_wrong = now < EARLIEST;
        if is_wrong != self.is_wrong.load(Ordering::Relaxed) {
            self.is_wrong.store(is_wrong, Ordering::Relaxed);
            if is_wrong {
                tracing::warn!(
                    clock = now / 1_000_000,
                    "the clock is before 2005; new likes get the last valid time until it is set"
                );
            }
        }
        if !is_wrong {
            self.last.store(now, Ordering::Relaxed);
            return now;
        }
        self.last.load(Ordering::Relaxed)
    }
}

/// The date of a moment that is `elapsed` ago, at which the clock showed `then`. It is `then` unless the clock was set.
pub(crate) fn corrected(then: SystemTime, elapsed: Duration) -> SystemTime {
    let by_now = (SystemTime::now() - elapsed).max(UNIX_EPOCH);
    let step = by_now.duration_since(then).unwrap_or_else(|back| back.duration());
    if step > STEP_MIN { by_now } else { then }
}

/// The monotonic time since the first call. The replica times the steps of a move with it.
pub(super) fn stopwatch() -> Duration {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    START.elapsed()
}

/// The wall clock as it is, without the check of a [`Clock`]. Zero if it shows an earlier year.
#[inline]
pub(crate) fn since_1970() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// Microseconds since 1970. 0 before that, and after 2106.
fn read() -> u64 {
    let since = since_1970();
    if since.as_secs() > u64::from(u32::MAX) { 0 } else { since.as_micros() as u64 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_that_is_plainly_wrong_gives_the_last_valid_time() {
        let clock = Clock::start();
        assert_eq!(clock.check(31), 0);
        assert_eq!(clock.check(EARLIEST + 200), EARLIEST + 200);
        assert_eq!(clock.check(7), EARLIEST + 200);
        assert_eq!(clock.check(EARLIEST + 205), EARLIEST + 205);
    }

    #[test]
    fn a_clock_that_is_set_back_to_before_the_start_is_followed() {
        for ahead in [2 * 3_600, 365 * 86_400] {
            let clock = Clock::start();
            let corrected = clock.now() - ahead * 1_000_000;
            assert_eq!(clock.check(corrected), corrected);
            assert_eq!(Clock::start().check(corrected), corrected);
        }
    }

    #[test]
    fn a_past_moment_moves_only_when_the_clock_is_set() {
        let hour = Duration::from_hours(1);
        let right = SystemTime::now() - hour;
        assert_eq!(corrected(right, hour), right);
        for wrong in [right + 2 * hour, right - 2 * hour] {
            assert!((right..right + hour).contains(&corrected(wrong, hour)));
        }
    }
}
