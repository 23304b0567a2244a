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
pub(super) struct Cost {
    pub(super) cpu: f64,
    pub(super) wall: f64,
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

    /// The wall time ends with `work`. The CPU time ends once the servers are quiet.
    pub(super) fn measure<T>(&mut self, step: &'static str, work: impl FnOnce() -> T) -> T {
        wait_until_quiet(self.quiet_time / 3);
        let (cpu_before, began) = (children_cpu_seconds(), Instant::now());
        let result = work();
        let wall = began.elapsed().as_secs_f64();
        wait_until_quiet(self.quiet_time);
        let cpu = children_cpu_seconds() - cpu_before;
        self.steps.entry(step).or_default().push(Cost { cpu, wall });
        result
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
