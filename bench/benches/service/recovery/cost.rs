//! Measures the CPU time of all child processes during a step.

use std::collections::BTreeMap;
use std::thread::sleep;
use std::time::{Duration, Instant};

use likewise_harness::process::children_cpu_seconds;

use crate::figures::median_by;
use crate::service::START_TIMEOUT;

/// The servers are quiet while they use less than this share of a core together.
const QUIET_SHARE: f64 = 0.03;

/// The seconds of a step. The wall time ends when the step is done for its user.
#[derive(Clone, Copy)]
pub(crate) struct Cost {
    pub(crate) cpu: f64,
    pub(crate) wall: f64,
}

/// Measures one step.
pub(crate) struct Stopwatch {
    cpu_before: f64,
    began: Instant,
}

impl Stopwatch {
    pub(crate) fn start() -> Self {
        Self { cpu_before: children_cpu_seconds(), began: Instant::now() }
    }

    /// The wall time ends now. The CPU time ends once the servers have been quiet for `quiet_time`.
    pub(crate) fn stop(self, quiet_time: Duration) -> Cost {
        let wall = self.began.elapsed().as_secs_f64();
        wait_until_quiet(quiet_time);
        Cost { cpu: children_cpu_seconds() - self.cpu_before, wall }
    }
}

/// The costs of each step in all runs.
pub(super) struct Costs {
    quiet_time: Duration,
    steps: BTreeMap<&'static str, Vec<Cost>>,
}

impl Costs {
    pub(super) const fn new(quiet_time: Duration) -> Self {
        Self { quiet_time, steps: BTreeMap::new() }
    }

    pub(super) fn measure<T>(&mut self, step: &'static str, work: impl FnOnce() -> T) -> T {
        wait_until_quiet(self.quiet_time / 3);
        let stopwatch = Stopwatch::start();
        let result = work();
        self.steps.entry(step).or_default().push(stopwatch.stop(self.quiet_time));
        result
    }

    /// The median of the wall times of a step that was measured.
    pub(super) fn median_wall(&self, step: &str) -> f64 {
        median_by(self.steps[step].clone(), |cost| cost.wall).wall
    }

    /// The run with the median CPU time.
    pub(super) fn median(&self, step: &str) -> Option<Cost> {
        Some(median_by(self.steps.get(step)?.clone(), |cost| cost.cpu))
    }
}

/// Waits until the servers have been quiet for some time.
fn wait_until_quiet(time: Duration) {
    let began = Instant::now();
    while !time.is_zero() {
        assert!(began.elapsed() < START_TIMEOUT, "the servers do not become quiet");
        let before = children_cpu_seconds();
        sleep(time);
        if children_cpu_seconds() - before <= QUIET_SHARE * time.as_secs_f64() {
            return;
        }
    }
}
