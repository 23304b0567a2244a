//! The requests of a connection that wait for a worker.
//!
//! A few connections can carry more requests than an overloaded node finishes in time, and their clients never close them.
//! Three rules keep such a node useful:
//!
//! 1. All connections together give the workers only a few requests at a time, so that peers and probes don't wait long.
//! 2. A request that has waited too long is refused, and its connection takes no further requests.
//! 3. The connections that replace it are *narrow*: they allow few requests at a time, so the others wait at the client.
//!    h2 can't lower the limit of an open connection.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::time::Instant;

/// Requests that wait in the queues of the workers, for each worker. Each connection can add one more.
const STARTING_MAX: usize = 64;

/// How long a read and a write may wait.
const READ_WAIT_MAX: Duration = Duration::from_millis(300);
const WRITE_WAIT_MAX: Duration = Duration::from_secs(1);

/// Counts the requests of all connections that have a task which has not run yet. Each such task holds a clone.
#[derive(Clone, Default)]
pub(crate) struct Starting(Arc<()>);

impl Starting {
    /// How many requests a connection may start now.
    pub(super) fn room(&self) -> usize {
        let max = STARTING_MAX * Handle::current().metrics().num_workers();
        max.saturating_sub(Arc::strong_count(&self.0) - 1).max(1)
    }
}

/// Requests in the order of their arrival, each with the time until which it may wait.
pub(super) struct Waiting<T>(VecDeque<(Instant, T)>);

impl<T> Waiting<T> {
    pub(super) const fn new() -> Self {
        Self(VecDeque::new())
    }

    pub(super) fn push(&mut self, request: T, is_read: bool) {
        let wait_max = if is_read { READ_WAIT_MAX } else { WRITE_WAIT_MAX };
        self.0.push_back((Instant::now() + wait_max, request));
    }

    /// Takes the oldest request. Also returns whether it has waited too long.
    pub(super) fn pop(&mut self) -> Option<(T, bool)> {
        let (latest_start, request) = self.0.pop_front()?;
        if self.0.is_empty() {
            // An idle connection keeps no memory from a burst.
            self.0.shrink_to(1);
        }
        Some((request, Instant::now() > latest_start))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
