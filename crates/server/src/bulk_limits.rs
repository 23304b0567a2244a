//! The limits that keep bulk requests from holding up clicks: the rests between their chunks, and their [`window`].

use std::time::Duration;

use likewise_replica::replication::pace::rest_after;
use tokio::time::Instant;

mod window;

use window::Window;

/// What all bulk requests share at a node whose writes wait for copies. The event loop of such a node merges all writes,
/// so the requests take turns. At any other node, each request merges on a thread of its own.
#[derive(Default)]
pub(crate) struct BulkLimits {
    pub(crate) window: Window,
    pub(crate) rests: Rests,
}

/// Keeps chunks apart.
#[derive(Default)]
pub(crate) struct Rests {
    next_chunk: Option<Instant>,
}

impl Rests {
    /// Reserves the time for a chunk that takes `work`, and for the rest after it. Returns when the chunk may begin.
    pub(crate) fn reserve(&mut self, work: Duration, now: Instant) -> Instant {
        let start = self.next_chunk.map_or(now, |next| next.max(now));
        self.next_chunk = Some(start + work + rest_after(work));
        start
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chunks_take_a_fifth_of_the_time_and_save_up_none() {
        let work = Duration::from_millis(1);
        let now = Instant::now();
        let mut rests = Rests::default();
        let starts = [0; 3].map(|_| rests.reserve(work, now));
        assert_eq!(starts, [now, now + 5 * work, now + 10 * work]);
        let later = now + 100 * work;
        assert_eq!([0; 2].map(|_| rests.reserve(work, later)), [later, later + 5 * work]);
    }
}
