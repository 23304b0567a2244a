//! Tests of the simulator: runs are deterministic, reach every kind of fault, find planted mistakes, and succeed
//! without them.
#![expect(clippy::unwrap_used, reason = "a test may panic")]

use likewise_sim::run::{RunSpec, run};
use likewise_sim::trace::Trace;

mod determinism;
mod mistakes;
mod scaling;
mod seeds;
mod sweeps;
