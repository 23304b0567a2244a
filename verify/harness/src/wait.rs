//! Waits until a condition holds, instead of sleeping for a fixed time.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// The default timeout.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// The timeout for nodes to mark a dead peer as down. It is generous, for busy machines.
pub const DETECTION_TIMEOUT: Duration = Duration::from_secs(20);

/// The shortest and the longest interval between two attempts. The interval grows with the elapsed time.
const INTERVALS: [Duration; 2] = [Duration::from_millis(1), Duration::from_millis(20)];

/// The interval is at most this part of the elapsed time. So benchmarks can measure the elapsed time.
const INTERVAL_DIVISOR: u32 = 32;

/// Waits until `condition` succeeds, and returns its value.
///
/// # Panics
/// After `timeout`, with the last error of `condition`.
pub fn wait_until<T>(
    what: &str,
    timeout: Duration,
    mut condition: impl FnMut() -> Result<T, String>,
) -> T {
    let start = Instant::now();
    let [shortest, longest] = INTERVALS;
    loop {
        // The time is read before the attempt. So the last attempt begins after the timeout, even on a machine that stalls.
        let attempted = start.elapsed();
        match condition() {
            Ok(found) => return found,
            Err(why) if attempted > timeout => panic!("{what}: not after {timeout:?}: {why}"),
            Err(_) => std::thread::sleep((attempted / INTERVAL_DIVISOR).clamp(shortest, longest)),
        }
    }
}

/// Returns `Ok` if `holds` is true, or else the reason.
///
/// # Errors
/// The reason, if `holds` is false.
pub fn check(holds: bool, why: impl FnOnce() -> String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(why()) }
}

/// Waits until `time` has passed since `start`. This is only for tests in which that time is itself the condition.
pub fn wait_until_elapsed(start: Instant, time: Duration) {
    std::thread::sleep(time.saturating_sub(start.elapsed()));
}

/// Sets a flag when it is dropped. Threads that run until the flag is set then end even if the test panics.
#[derive(Debug)]
pub struct SetOnDrop<'a>(pub &'a AtomicBool);

impl Drop for SetOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}
