//! The clock of a machine, which runs slightly fast or slow, and can jump.

use std::time::Duration;

use likewise_state::sketch::salted;
use likewise_state::value::Time;

/// A monotonic clock.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    /// The time and the reading when the clock was set last.
    set: (Duration, Duration),
    rate: f64,
}

impl Clock {
    /// A clock that reads 0 at `now`, and runs `rate` times as fast as the simulation.
    #[must_use]
    pub const fn new(now: Duration, rate: f64) -> Self {
        Self { set: (now, Duration::ZERO), rate }
    }

    /// The reading.
    #[must_use]
    pub fn shows(&self, now: Duration) -> Duration {
        let (at, shown) = self.set;
        shown + now.saturating_sub(at).mul_f64(self.rate)
    }

    /// The time at which the clock has this reading; never before `now`.
    #[must_use]
    pub fn when(&self, shows: Duration, now: Duration) -> Duration {
        let (at, shown) = self.set;
        // Rounded up, or a timer would fire again and again just before its deadline.
        let wait = shows.saturating_sub(shown).div_f64(self.rate) + Duration::from_nanos(2);
        (at + wait).max(now)
    }

    /// Takes back the time since `from`, in which the clock has stood still.
    pub fn stood_still(&mut self, from: Duration, now: Duration) {
        self.set = (now, self.shows(from));
    }

    /// Jumps forward.
    pub fn jump(&mut self, now: Duration, by: Duration) {
        self.set = (now, self.shows(now) + by);
    }
}

/// What the wall clock of a machine shows, from which likes and clears get their times. The clocks are up to twelve hours
/// apart, and each jumps forward or back every few seconds.
#[must_use]
pub fn wall_clock(seed: u64, machine: usize, now: Duration) -> Option<Time> {
    let jumps = now.as_secs() / (5 + machine as u64);
    let ahead = salted(salted(seed, machine as u64), jumps) % (12 * 3_600);
    Time::new((1_000_000_000 + now.as_secs() + ahead) as u32)
}
