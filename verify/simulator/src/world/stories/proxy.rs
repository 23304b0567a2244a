//! The proxy between the user of a story and a node. The proxy gives up on a click that takes too long.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use likewise_replica::request::client::Client;
use likewise_replica::request::write::Writes;

use crate::rng::Rng;

/// The proxy of one step.
pub(super) struct Proxy {
    timeout: Duration,
    since: Duration,
    /// `None` if the node can't see that the proxy gives up, for example because a second proxy stands between them.
    connection: Option<Arc<Connection>>,
}

/// The connection of a proxy to a node.
#[derive(Default)]
struct Connection {
    is_closed: AtomicBool,
}

impl Client for Connection {
    fn has_gone(&self) -> bool {
        self.is_closed.load(Ordering::Relaxed)
    }
}

impl Proxy {
    /// A proxy that sends its request now. Only a proxy that closes its connection may give up within half a second.
    pub(super) fn draw(rng: &mut Rng, now: Duration) -> Self {
        let millis = Duration::from_millis;
        let connection = rng.chance(0.6).then(Arc::default);
        let is_impatient = connection.is_some() && rng.chance(0.5);
        let timeout =
            if is_impatient { millis(1)..millis(100) } else { millis(600)..millis(1_200) };
        Self { timeout: rng.duration(timeout), since: now, connection }
    }

    /// The writes as the node gets them from this proxy.
    pub(super) fn send(&self, writes: Writes) -> Writes {
        match &self.connection {
            Some(connection) => writes.awaited_by(Arc::<Connection>::downgrade(connection)),
            None => writes,
        }
    }

    /// Begins the timeout again.
    pub(super) const fn restart(&mut self, now: Duration) {
        self.since = now;
    }

    /// Whether the proxy gives up now. It then closes its connection.
    pub(super) fn gives_up(&self, now: Duration) -> bool {
        let gives_up = now >= self.since + self.timeout;
        if let Some(connection) = &self.connection {
            connection.is_closed.store(gives_up, Ordering::Relaxed);
        }
        gives_up
    }
}
