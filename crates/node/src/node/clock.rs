//! The wall clock, from which likes get their times.
//!
//! Only what users see depends on it: the order of lists, and counts by time. The node follows the clock in
//! both directions, because it can't tell a correction from a mistake. Only a date at which no node ran is replaced by
//! the last valid time: some machines start in 1970, and are right a few seconds later.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use likewise_state::value::Time;

/// 2005-01-01, in seconds since 1970. No node ran before.
const EARLIEST: u32 = 1_104_537_600;

/// If the wall clock and the monotonic clock differ by more than this, the wall clock was set.
const STEP_MIN: Duration = Duration::from_secs(2);

/// The wall clock of a node.
pub(super) struct Clock {
    last: AtomicU32,
    is_wrong: AtomicBool,
}

impl Clock {
    /// The clock of a node that starts now.
    pub(super) const fn start() -> Self {
        Self { last: AtomicU32::new(0), is_wrong: AtomicBool::new(false) }
    }

    /// The present time. `None` if the clock has been wrong since the start.
    pub(super) fn now(&self) -> Option<Time> {
        self.check(read())
    }

    fn check(&self, now: u32) -> Option<Time> {
        let is_wrong = now < EARLIEST;
        if is_wrong != self.is_wrong.load(Ordering::Relaxed) {
            self.is_wrong.store(is_wrong, Ordering::Relaxed);
            if is_wrong {
                tracing::warn!(
                    clock = now,
                    "the clock is before 2005; new likes get the last valid time until it is set"
                );
            }
        }
        if !is_wrong {
            self.last.store(now, Ordering::Relaxed);
        }
        Time::new(self.last.load(Ordering::Relaxed))
    }
}

/// The date of a moment that is `elapsed` ago, at which the clock showed `then`. It is `then` unless the clock was set.
pub(crate) fn corrected(then: SystemTime, elapsed: Duration) -> SystemTime {
    let by_now = (SystemTime::now() - elapsed).max(UNIX_EPOCH);
    let step = by_now.duration_since(then).unwrap_or_else(|back| back.duration());
    if step > STEP_MIN { by_now } else { then }
}

/// Seconds since 1970. 0 before that, and after 2106.
fn read() -> u32 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u32::try_from(since.as_secs()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_that_is_plainly_wrong_gives_the_last_valid_time() {
        let time = |seconds| Time::new(EARLIEST + seconds);
        let clock = Clock::start();
        assert_eq!(clock.check(31), None);
        assert_eq!(clock.check(EARLIEST + 200), time(200));
        assert_eq!(clock.check(7), time(200));
        assert_eq!(clock.check(EARLIEST + 205), time(205));
    }

    #[test]
    fn a_clock_that_is_set_back_to_before_the_start_is_followed() {
        for ahead in [2 * 3_600, 365 * 86_400] {
            let clock = Clock::start();
            let corrected = clock.now().unwrap().seconds() - ahead;
            assert_eq!(clock.check(corrected), Time::new(corrected));
            assert_eq!(Clock::start().check(corrected), Time::new(corrected));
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
