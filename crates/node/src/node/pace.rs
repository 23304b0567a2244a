//! What the jobs on other threads need from the event loop, so that they [give way to clicks](likewise_replica::replication::pace).

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use super::Node;

/// A request with fewer writes is not timed. The time of such a request says little about that of a bulk request.
const TIMED_WRITES_MIN: usize = 32;

/// Whether users click, and how fast this node merges.
#[derive(Default)]
pub(super) struct SharedPace {
    /// The uptime until which users count as clicking.
    clicks_until_millis: AtomicU64,
    /// What a write of the last large request has taken.
    write_nanos: AtomicU64,
}

impl SharedPace {
    pub(super) fn set_clicks_until(&self, uptime: Duration) {
        self.clicks_until_millis.store(uptime.as_millis() as u64, Ordering::Relaxed);
    }

    /// Calls `merge`, which merges this many writes, and keeps its time.
    #[inline]
    pub(super) fn timed<T>(&self, writes: usize, merge: impl FnOnce() -> T) -> T {
        let began = (writes >= TIMED_WRITES_MIN).then(Instant::now);
        let result = merge();
        if let Some(began) = began {
            let nanos = began.elapsed().as_nanos() as u64;
            self.write_nanos.store(nanos / writes as u64, Ordering::Relaxed);
        }
        result
    }
}

impl Node {
    /// Whether a user has just clicked, at this node or at a peer.
    #[must_use]
    pub fn has_clicks(&self) -> bool {
        let until = Duration::from_millis(self.0.pace.clicks_until_millis.load(Ordering::Relaxed));
        self.0.readiness.uptime.now() < until
    }

    /// About how long this node takes at present to merge a request with this many writes.
    #[must_use]
    pub fn time_to_merge(&self, writes: usize) -> Duration {
        Duration::from_nanos(self.0.pace.write_nanos.load(Ordering::Relaxed) * writes as u64)
    }
}
