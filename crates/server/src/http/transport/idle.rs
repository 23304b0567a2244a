//! Finds the connection that has been idle the longest, so that it can give way to a new one.
//!
//! A list that is always in order would cost every request something. So the connections are sorted only when one must give
//! way, and that order is used up before they are sorted again.

use std::cmp::Reverse;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// The shortest time between two sorts.
const SORT_INTERVAL: Duration = Duration::from_millis(100);

/// A connection that can be idle.
pub(super) trait MayIdle: Send + Sync {
    /// Since when the connection has had no request; `None` while it has one.
    fn idle_since(&self) -> Option<Instant>;

    /// Makes the connection close. If a request has arrived meanwhile, it is answered first.
    fn give_way(&self);
}

/// The connections of a port.
#[derive(Default)]
pub(super) struct IdleConnections(Mutex<Lists>);

#[derive(Default)]
struct Lists {
    /// All connections, among them some that have closed.
    all: Vec<Weak<dyn MayIdle>>,
    /// The connections that were idle at `sorted_at`. The last one has been idle the longest.
    idle: Vec<(Instant, Weak<dyn MayIdle>)>,
    sorted_at: Option<Instant>,
}

impl IdleConnections {
    /// Adds a connection, until it is dropped.
    pub(super) fn add(&self, connection: &Arc<impl MayIdle + 'static>) {
        let all = &mut self.0.lock().all;
        if all.len() == all.capacity() {
            all.retain(|connection| connection.strong_count() > 0);
            // With room for as many again, the search above costs each connection a constant time.
            all.shrink_to(2 * all.len());
            all.reserve(all.len());
        }
        all.push(Arc::<_>::downgrade(connection) as Weak<_>);
    }

    /// Frees the memory that closed connections still have in the lists.
    pub(super) fn forget_closed(&self) {
        let mut lists = self.0.lock();
        lists.idle = Vec::new();
        lists.all.retain(|connection| connection.strong_count() > 0);
    }

    /// Makes the connection that has been idle the longest give way, unless it has been idle for less than `idle_time`.
    /// Returns whether a connection gives way.
    pub(super) fn close_one(&self, idle_time: Duration) -> bool {
        let mut lists = self.0.lock();
        let longest = lists.longest_idle().or_else(|| {
            lists.sort();
            lists.longest_idle()
        });
        let Some((_, connection)) = longest.filter(|(since, _)| since.elapsed() >= idle_time)
        else {
            return false;
        };
        lists.idle.pop();
        connection.give_way();
        true
    }
}

impl Lists {
    /// The last connection of the order. Removes those that have closed or were used since the sort.
    fn longest_idle(&mut self) -> Option<(Instant, Arc<dyn MayIdle>)> {
        loop {
            let (since, connection) = self.idle.last()?;
            if let Some(connection) = connection.upgrade()
                && connection.idle_since() == Some(*since)
            {
                return Some((*since, connection));
            }
            self.idle.pop();
        }
    }

    fn sort(&mut self) {
        let now = Instant::now();
        if self.sorted_at.is_some_and(|at| now < at + SORT_INTERVAL) {
            return;
        }
        self.sorted_at = Some(now);
        let idle = self.all.iter().filter_map(|it| Some((it.upgrade()?.idle_since()?, it.clone())));
        self.idle = idle.collect();
        self.idle.sort_unstable_by_key(|&(since, _)| Reverse(since));
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    /// The time since which the connection is idle, and whether it has given way.
    struct Connection(Mutex<(Option<Instant>, bool)>);

    impl MayIdle for Connection {
        fn idle_since(&self) -> Option<Instant> {
            self.0.lock().0
        }

        fn give_way(&self) {
            *self.0.lock() = (None, true);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_longest_idle_connection_gives_way_unless_it_was_used_meanwhile() {
        let (idle, start) = (IdleConnections::default(), Instant::now());
        let connections = [Some(300), Some(100), None, Some(200), Some(950)].map(|since| {
            let since = since.map(|millis| start + Duration::from_millis(millis));
            Arc::new(Connection(Mutex::new((since, false))))
        });
        connections.iter().for_each(|connection| idle.add(connection));
        let closed = || connections.each_ref().map(|connection| connection.0.lock().1);
        advance(Duration::from_secs(1)).await;
        assert!(idle.close_one(Duration::from_millis(100)));
        assert_eq!(closed(), [false, true, false, false, false]);
        connections[3].0.lock().0 = Some(Instant::now());
        assert!(idle.close_one(Duration::from_millis(100)));
        assert!(!idle.close_one(Duration::from_millis(100)));
        assert_eq!(closed(), [true, true, false, false, false]);
    }

    #[test]
    fn closed_connections_leave_the_list() {
        let idle = IdleConnections::default();
        for _ in 0..1_000 {
            idle.add(&Arc::new(Connection(Mutex::new((None, false)))));
        }
        assert!(idle.0.lock().all.capacity() < 10);
    }
}
