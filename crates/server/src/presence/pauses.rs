//! Notices that the whole process has stood still, for example in a virtual machine that was suspended.
//!
//! A thread looks at the clock a few times a second. It serves no request, so it is on time even when the node is
//! overloaded: a long queue is no pause. The thread reads the wall clock, because the monotonic clock of Linux stops while a
//! machine sleeps. A clock that is set forward therefore looks like a pause too.
//!
//! ARCHITECTURE.md compares this thread with the two other mechanisms that notice a frozen process.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use crate::timestamp::now_millis;

/// The time between two looks at the clock.
const LOOK_INTERVAL: Duration = Duration::from_millis(250);

/// If the last look is older than this, in milliseconds, the process has stood still.
const PAUSE_MILLIS: u64 = 1_000;

/// How many looks after a pause the node counts as waking. In these two seconds it reads the requests that have waited.
const WAKING_LOOKS: u32 = 8;

/// Tells whether the process has just woken from a pause. Dropping it ends the thread.
pub(crate) struct Pauses {
    /// The time until which no pause can have happened, in milliseconds since 1970.
    calm_until: Arc<AtomicU64>,
}

impl Pauses {
    /// Starts the thread, which calls `when_calm` after each look unless the node is waking.
    pub(crate) fn watch(mut when_calm: impl FnMut() + Send + 'static) -> Self {
        let mut watch = Watch { last_look: now_millis(), waking_looks: 0 };
        let calm_until = Arc::new(AtomicU64::new(watch.look(now_millis())));
        let shared = Arc::downgrade(&calm_until);
        let run = move || {
            while let Some(calm_until) = shared.upgrade() {
                calm_until.store(watch.look(now_millis()), Ordering::Relaxed);
                drop(calm_until);
                if watch.waking_looks == 0 {
                    when_calm();
                }
                thread::sleep(LOOK_INTERVAL);
            }
        };
        let thread = thread::Builder::new().name("pauses".to_owned()).spawn(run);
        thread.expect("the system starts a thread");
        Self { calm_until }
    }

    /// Whether requests that arrive now may have waited for the end of a pause. That is also so before the thread has
    /// noticed the pause, because its last look is too old then.
    pub(crate) fn is_waking(&self) -> bool {
        now_millis() > self.calm_until.load(Ordering::Relaxed)
    }
}

/// What the thread remembers.
struct Watch {
    last_look: u64,
    /// The looks that are left until the node no longer counts as waking.
    waking_looks: u32,
}

impl Watch {
    /// Takes a look at the clock, and returns the next value of [`Pauses::calm_until`].
    const fn look(&mut self, now: u64) -> u64 {
        self.waking_looks = if now > self.last_look + PAUSE_MILLIS {
            WAKING_LOOKS
        } else {
            self.waking_looks.saturating_sub(1)
        };
        self.last_look = now;
        if self.waking_looks > 0 { 0 } else { now + PAUSE_MILLIS }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_waking_for_two_seconds_after_a_gap_of_over_a_second() {
        let mut watch = Watch { last_look: 5_000, waking_looks: 0 };
        assert_eq!(watch.look(6_000), 7_000);
        let looks = (7_001..).step_by(250).map(|now| (now, watch.look(now)));
        let first_calm = looks.take(20).find(|&(now, calm_until)| now <= calm_until);
        assert_eq!(first_calm, Some((9_001, 10_001)));
    }

    #[test]
    fn a_clock_that_is_set_back_is_no_pause() {
        let mut watch = Watch { last_look: 5_000, waking_looks: 0 };
        assert_eq!(watch.look(100), 1_100);
    }
}
