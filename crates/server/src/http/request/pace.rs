//! The minimum speed of bulk bodies, because a slow client would block one of the few slots.

use std::time::Duration;

use tokio::time::{Instant, timeout};

use crate::http::limits::PACE_BYTES_MIN;

/// Tracks how fast a body arrives. Only time spent waiting for the client counts, not time that the
/// node needs to process what has arrived.
pub(crate) struct Pace {
    /// How long the client may take to send [`PACE_BYTES_MIN`].
    pub(super) time: Duration,
    waited: Duration,
    bytes: usize,
}

impl Pace {
    pub(crate) const fn new(time: Duration) -> Self {
        Self { time, waited: Duration::ZERO, bytes: 0 }
    }

    /// Waits for the next piece; `None` if the client is too slow.
    pub(crate) async fn wait_for<T>(&mut self, piece: impl Future<Output = T>) -> Option<T> {
        let began = Instant::now();
        let piece = timeout(self.time.saturating_sub(self.waited), piece).await.ok();
        self.waited += began.elapsed();
        piece
    }

    /// Records that this many bytes have arrived.
    pub(crate) const fn received(&mut self, bytes: usize) {
        self.bytes += bytes;
        if self.bytes >= PACE_BYTES_MIN {
            self.bytes = 0;
            self.waited = Duration::ZERO;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use tokio::time::sleep;

    use super::*;

    const TIME: Duration = Duration::from_secs(30);

    #[tokio::test(start_paused = true)]
    async fn a_byte_per_second_is_too_slow() {
        let mut pace = Pace::new(TIME);
        let mut received = 0;
        while pace.wait_for(sleep(Duration::from_secs(1))).await.is_some() {
            pace.received(1);
            received += 1;
            assert!(received < 60, "the client is never too slow");
        }
        assert!(received >= 29, "{received} bytes in time");
    }

    #[tokio::test(start_paused = true)]
    async fn only_time_spent_waiting_for_the_client_counts() {
        let mut pace = Pace::new(TIME);
        for _ in 0..100 {
            assert!(pace.wait_for(sleep(TIME / 2)).await.is_some());
            pace.received(PACE_BYTES_MIN);
            sleep(TIME * 2).await;
        }
        assert!(pace.wait_for(pending::<()>()).await.is_none());
    }
}
