//! The proxy between the user of a story and a node. The proxy gives up on a click that takes too long.

use std::time::Duration;

use likewise_replica::request::write::Writes;

use crate::rng::Rng;

/// The proxy of one step.
pub(super) struct Proxy {
    timeout: Duration,
    since: Duration,
}

impl Proxy {
    /// A proxy that sends its request now.
    pub(super) fn draw(rng: &mut Rng, now: Duration) -> Self {
        let millis = Duration::from_millis;
        Self { timeout: rng.duration(millis(700)..millis(2_500)), since: now }
    }

    /// The writes as the node gets them from this proxy.
    pub(super) const fn send(&self, writes: Writes) -> Writes {
        writes
    }

    /// Begins the timeout again.
    pub(super) const fn restart(&mut self, now: Duration) {
        self.since = now;
    }

    /// Whether the proxy gives up now.
    pub(super) fn gives_up(&self, now: Duration) -> bool {
        now >= self.since + self.timeout
    }
}
