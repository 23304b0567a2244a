//! The requests of a connection that wait for a worker.
//!
//! A few connections can carry more requests than an overloaded node finishes in time, and their clients never close them.
//! Three rules keep such a node useful:
//!
//! 1. All connections together give the workers only a few requests at a time, so that peers and probes don't wait long.
//! 2. A request that has waited too long is refused, and its connection takes no further requests.
//! 3. The connections that replace it are *narrow*: they allow few requests at a time, so the others wait at the client.
//!    They are replaced again when their requests no longer wait. h2 can't change the limit of an open connection.
//!
//! A long wait alone is no overload, because one client may ask for many slow reads at once. So the second rule begins to
//! apply only when more requests wait than one connection can carry.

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

/// While requests of narrow connections wait this long, the overload has not ended.
const NARROW_WAIT_MAX: Duration = Duration::from_millis(50);

/// Counts the requests of all connections that no worker has begun yet.
#[derive(Default)]
pub(crate) struct Queues {
    /// The requests that wait at their connections.
    pub(super) waiting: Count,
    /// The requests that have a task which has not run yet.
    pub(super) starting: Count,
}

impl Queues {
    /// How many requests a connection may start now.
    pub(super) fn room(&self) -> usize {
        let max = STARTING_MAX * Handle::current().metrics().num_workers();
        max.saturating_sub(self.starting.get()).max(1)
    }
}

/// A number of requests. Each of these requests holds a clone.
#[derive(Clone, Default)]
pub(super) struct Count(Arc<()>);

impl Count {
    pub(super) fn get(&self) -> usize {
        Arc::strong_count(&self.0) - 1
    }
}

/// Requests in the order of their arrival, each with the time after which it is late.
pub(super) struct Waiting<T> {
    requests: VecDeque<(Instant, T)>,
    pub(super) is_narrow: bool,
}

impl<T> Waiting<T> {
    pub(super) const fn new(is_narrow: bool) -> Self {
        Self { requests: VecDeque::new(), is_narrow }
    }

    pub(super) fn push(&mut self, request: T, is_read: bool) {
        let wait_max = match (self.is_narrow, is_read) {
            (true, _) => NARROW_WAIT_MAX,
            (false, true) => READ_WAIT_MAX,
            (false, false) => WRITE_WAIT_MAX,
        };
        self.requests.push_back((Instant::now() + wait_max, request));
    }

    /// Takes the oldest request. Also returns whether it is late.
    pub(super) fn pop(&mut self) -> Option<(T, bool)> {
        let (latest_start, request) = self.requests.pop_front()?;
        if self.requests.is_empty() {
            // An idle connection keeps no memory from a burst.
            self.requests.shrink_to(1);
        }
        Some((request, Instant::now() > latest_start))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.requests.is_empty()
    }
}
