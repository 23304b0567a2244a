//! How long jobs give way to clicks.
//!
//! Each job works in short steps, and the clicks that have arrived meanwhile go before the next step. Some jobs also rest
//! after each step, in proportion to the time that the step took. So a faster machine finishes sooner, and a busy machine
//! leaves more time to clicks.
//!
//! A *click* is a client's request that writes one like. Only the node that has the client can see that, because several clicks
//! share a frame or a forwarded bundle. So that node tells all its peers, whatever their shard: they must merge its changes, and
//! answer what it forwards.
//!
//! | job | a step | rests |
//! |---|---|---|
//! | a move | makes, merges or drops a small part of a slot | always |
//! | the sweep after a deletion or an erasure | removes some likes | while users click |
//! | an import or a restore, which the node paces | writes a chunk | while users click |
//! | an image for a new node, which the node paces too | writes a part | while users click |
//! | a sketch of repair | hashes or looks up some entries | while users click, unless a node is catching up |
//! | replication | sends a frame to each peer, and merges a frame | never |

use std::time::Duration;

use crate::limits::{
    CLICKING_TIME, CLICKS_MESSAGE_INTERVAL, REST_MAX, REST_PERCENT, UNTIMED_STEP_INTERVAL,
};

/// How long a job rests after a step that has taken this time.
#[must_use]
pub fn rest_after(step: Duration) -> Duration {
    (step * REST_PERCENT / 100).min(REST_MAX)
}

/// Times the steps of jobs, and knows whether users click.
#[derive(Clone, Copy, Default)]
pub(crate) struct Pace {
    /// Returns the time since a fixed moment. `None` where time is simulated, and so stands still during a step.
    pub(crate) stopwatch: Option<fn() -> Duration>,
    /// Until when users count as clicking.
    pub(crate) clicks_until: Duration,
    /// From when on another click is told to the peers.
    next_message_at: Duration,
}

impl Pace {
    /// Notes that a user has clicked, at this node or at a peer.
    pub(crate) fn note_click(&mut self, now: Duration) {
        self.clicks_until = now + CLICKING_TIME;
    }

    /// Whether it is time to tell the peers of a click. If so, the peers count as told.
    pub(crate) fn take_due_message(&mut self, now: Duration) -> bool {
        if now < self.next_message_at {
            return false;
        }
        self.next_message_at = now + CLICKS_MESSAGE_INTERVAL;
        true
    }

    pub(crate) fn has_clicks(self, now: Duration) -> bool {
        now < self.clicks_until
    }

    /// Does a step that begins at `now`. Returns the result of the step, and the time at which the next step may begin.
    pub(crate) fn step<T>(self, now: Duration, work: impl FnOnce() -> T) -> (T, Duration) {
        let Some(stopwatch) = self.stopwatch else { return (work(), now + UNTIMED_STEP_INTERVAL) };
        let began = stopwatch();
        let result = work();
        let took = stopwatch().saturating_sub(began);
        (result, now + took + rest_after(took))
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
        let pace = Pace { stopwatch: Some(|| CLOCK.get()), ..Pace::default() };
        let ((), next) = pace.step(NOW, || CLOCK.set(CLOCK.get() + took));
        next - NOW - took
    }

    #[test]
    fn the_rest_is_in_proportion_to_the_step() {
        let rest = rest_after(Duration::from_micros(100));
        assert_eq!(rest, Duration::from_micros(REST_PERCENT.into()));
        assert_eq!(rest_after(Duration::from_millis(1)), 10 * rest);
    }

    #[test]
    fn a_step_that_was_suspended_gets_a_bounded_rest() {
        assert_eq!(rest_after(Duration::from_secs(60)), REST_MAX);
    }

    #[test]
    fn steps_without_a_stopwatch_are_a_fixed_time_apart() {
        assert_eq!(Pace::default().step(NOW, || 5), (5, NOW + UNTIMED_STEP_INTERVAL));
    }
}
