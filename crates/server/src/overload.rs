//! Notices that the node gets more work than it can finish, and tells the operator.
//!
//! The remedies are where the work arrives, and none of them depends on this module's verdict:
//!
//! | work | when the workers fall behind |
//! |---|---|
//! | new connections | They wait in a short queue of the system: see [`crate::listener`]. |
//! | requests of HTTP/1 and of the Redis port | Nothing more is needed, because a connection runs one at a time. |
//! | requests of HTTP/2 | Those that have waited too long are refused, and new connections allow fewer. |
//! | live counts | They slow down. |
//! | gossip | It has a thread of its own. |
//! | probes | Those on the monitoring port don't wait for the workers. |

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use prometheus_client::metrics::gauge::Gauge;
use tokio::task::yield_now;
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// The time between two checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// A node is behind if clients queue for a connection, or if a task waits this long for a worker.
const DELAY_BEHIND: Duration = Duration::from_millis(200);

/// A node is overloaded after it was behind at this many checks in a row. A short burst is no overload.
const CHECKS_TO_BEGIN: u32 = 3;

/// The overload has ended after this many calm checks in a row.
const CHECKS_TO_END: u32 = 10;

/// How long the node counts as behind after a request of HTTP/2 was late.
const LATE_TIME: Duration = Duration::from_secs(10);

/// How long a new task waits for a worker. Call this from outside the workers, whose own tasks skip the shared queue.
pub(crate) async fn worker_delay() -> Duration {
    let began = Instant::now();
    // The task passes the shared queue and, by yielding, the queue of a worker.
    let _ = tokio::spawn(yield_now()).await;
    began.elapsed()
}

/// The signs of overload.
#[derive(Default)]
pub(crate) struct Overload {
    has_queue: AtomicBool,
    late_at: Mutex<Option<Instant>>,
}

impl Overload {
    /// Notes that clients queue for a connection.
    pub(crate) fn note_queue(&self) {
        self.has_queue.store(true, Ordering::Relaxed);
    }

    /// Notes that a request of HTTP/2 has waited too long for a worker.
    pub(crate) fn note_late_request(&self) {
        *self.late_at.lock() = Some(Instant::now());
    }

    /// Whether a request was late in the last [`LATE_TIME`].
    pub(crate) fn has_late_requests(&self) -> bool {
        self.late_until().is_some()
    }

    pub(crate) async fn until_no_request_is_late(&self) {
        while let Some(end) = self.late_until() {
            sleep_until(end).await;
        }
    }

    fn late_until(&self) -> Option<Instant> {
        self.late_at.lock().map(|at| at + LATE_TIME).filter(|&end| Instant::now() < end)
    }

    /// Keeps the gauge up to date, and logs one line when an overload begins and one when it ends.
    pub(crate) async fn report(&self, overloaded: &Gauge) -> ! {
        let mut verdict = Verdict::default();
        loop {
            sleep(CHECK_INTERVAL).await;
            // The check does not wait for the end of a long delay, which would put off the verdict.
            let is_slow =
                timeout(DELAY_BEHIND, worker_delay()).await.ok().is_none_or(|it| it > DELAY_BEHIND);
            let has_queue = self.has_queue.swap(false, Ordering::Relaxed);
            let is_behind = is_slow || has_queue || self.has_late_requests();
            let Some(is_overloaded) = verdict.check(is_behind) else { continue };
            overloaded.set(is_overloaded.into());
            if is_overloaded {
                tracing::warn!(
                    "this node is overloaded: it serves as many clients as it can, and the others wait or time out; \
                     give the node more CPU, or add nodes for reads and shards for writes"
                );
            } else {
                tracing::info!("the overload has ended");
            }
        }
    }
}

#[derive(Default)]
struct Verdict {
    is_overloaded: bool,
    /// How many checks in a row have contradicted the verdict.
    contradictions: u32,
}

impl Verdict {
    /// Takes the result of a check, and returns the verdict if it has changed.
    fn check(&mut self, is_behind: bool) -> Option<bool> {
        self.contradictions =
            if is_behind == self.is_overloaded { 0 } else { self.contradictions + 1 };
        let needed = if is_behind { CHECKS_TO_BEGIN } else { CHECKS_TO_END };
        (self.contradictions == needed).then(|| {
            *self = Self { is_overloaded: is_behind, contradictions: 0 };
            is_behind
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neither_a_burst_nor_a_lull_changes_the_verdict() {
        let mut verdict = Verdict::default();
        let checks = "##.###.........#...........".chars().enumerate();
        let changes = checks.filter_map(|(at, check)| Some((at, verdict.check(check == '#')?)));
        assert_eq!(changes.collect::<Vec<_>>(), [(5, true), (25, false)]);
    }
}
