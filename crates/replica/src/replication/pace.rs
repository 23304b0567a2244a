//! How fast slots move to another shard. A node sends, merges and drops them in short steps, and rests after each step in
//! proportion to the time that the step took. So a faster machine moves faster, and a busy machine leaves more time to likes.
//!
//! ```text
//! source, for each destination:  make a chunk, rest, make a chunk, rest, ...   until too many frames are unacknowledged
//! destination:                   merge a chunk, rest, merge a chunk, rest, ...
//! source, at the end:            drop some posts, rest, drop some posts, rest, ...
//! ```

use std::time::Duration;

use crate::limits::{MOVE_REST_MAX, MOVE_REST_PERCENT, UNTIMED_STEP_INTERVAL};

/// Times the steps of a move.
#[derive(Clone, Copy, Default)]
pub(crate) struct Pace {
    /// Returns the time since a fixed moment. `None` where time is simulated, and so stands still during a step.
    pub(crate) stopwatch: Option<fn() -> Duration>,
}

impl Pace {
    /// Does a step that begins at `now`. Returns the result of the step, and the time at which the next step may begin.
    pub(crate) fn step<T>(self, now: Duration, work: impl FnOnce() -> T) -> (T, Duration) {
        let Some(stopwatch) = self.stopwatch else { return (work(), now + UNTIMED_STEP_INTERVAL) };
        let began = stopwatch();
        let result = work();
        let took = stopwatch().saturating_sub(began);
        let rest = (took * MOVE_REST_PERCENT / 100).min(MOVE_REST_MAX);
        (result, now + took + rest)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    const NOW: Duration = Duration::from_secs(7);

    thread_local! {
        static CLOCK: Cell<Duration> = const { Cell::new(Duration::from_secs(100)) };
    }

    /// The rest after a step that takes this long on a fake clock.
    fn rest_after(took: Duration) -> Duration {
        let pace = Pace { stopwatch: Some(|| CLOCK.get()) };
        let ((), next) = pace.step(NOW, || CLOCK.set(CLOCK.get() + took));
        next - NOW - took
    }

    #[test]
    fn the_rest_is_in_proportion_to_the_step() {
        let rest = rest_after(Duration::from_micros(100));
        assert_eq!(rest, Duration::from_micros(MOVE_REST_PERCENT.into()));
        assert_eq!(rest_after(Duration::from_millis(1)), 10 * rest);
    }

    #[test]
    fn a_step_that_was_suspended_gets_a_bounded_rest() {
        assert_eq!(rest_after(Duration::from_secs(60)), MOVE_REST_MAX);
    }

    #[test]
    fn steps_without_a_stopwatch_are_a_fixed_time_apart() {
        assert_eq!(Pace::default().step(NOW, || 5), (5, NOW + UNTIMED_STEP_INTERVAL));
    }
}
