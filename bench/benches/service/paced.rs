//! A load of likes at a given rate, sent as bulk requests every few milliseconds.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use crate::http::write_now;
use crate::likes::hash;
use crate::node::Node;

/// The time between two requests of a connection.
const INTERVAL: Duration = Duration::from_millis(10);

/// The number of connections. Below 10,000 likes per second there is only one.
const CONNECTIONS: u64 = 3;

/// The highest number of likes per request. If the node can't keep up, the load reports a lower rate.
const REQUEST_LIKES_MAX: u64 = 10_000;

/// The number of posts.
const POSTS: u64 = 100_000;

/// The number of users.
const USERS: u64 = 1_000_000;

/// The numbers of a post and a user.
type Like = (u64, u64);

/// A running load.
pub(crate) struct Load {
    started: Instant,
    shared: Arc<Shared>,
    threads: Vec<JoinHandle<()>>,
}

struct Shared {
    stopped: AtomicBool,
    /// Acknowledged likes.
    acknowledged: AtomicU64,
}

impl Load {
    /// Sends `rate` new likes per second to random posts, starting with like number `first`.
    pub(crate) fn start(node: &Node, rate: u32, first: u64) -> Self {
        Self::start_at(node, rate, first, |like| (hash(like) % POSTS, like % USERS))
    }

    /// Sends all likes to a single post, which no other load uses.
    pub(crate) fn start_at_one_post(node: &Node, rate: u32) -> Self {
        Self::start_at(node, rate, 0, |like| (POSTS, like % USERS))
    }

    /// Sends `rate` likes per second. `like` returns the like with a given number.
    pub(crate) fn start_at(
        node: &Node,
        rate: u32,
        first: u64,
        like: impl Fn(u64) -> Like + Copy + Send + 'static,
    ) -> Self {
        let started = Instant::now();
        let shared =
            Arc::new(Shared { stopped: AtomicBool::new(false), acknowledged: AtomicU64::new(0) });
        let connections = if rate < 10_000 { 1 } else { CONNECTIONS };
        let thread = |number| {
            let (mut connection, shared) = (node.connection(), shared.clone());
            let per_second = f64::from(rate) / connections as f64;
            std::thread::spawn(move || {
                // The connections send at different times.
                let mut next = started + INTERVAL * number as u32 / connections as u32;
                let mut sent = 0;
                while !shared.stopped.load(Ordering::Relaxed) {
                    std::thread::sleep(next.saturating_duration_since(Instant::now()));
                    next = Instant::now().max(next) + INTERVAL;
                    let due = (started.elapsed().as_secs_f64() * per_second) as u64;
                    let until = due.min(sent + REQUEST_LIKES_MAX);
                    let likes = (sent..until).map(|like| first + like * connections + number);
                    if until > sent {
                        connection.send(|to| write_now(to, likes.map(like)));
                    }
                    shared.acknowledged.fetch_add(until - sent, Ordering::Relaxed);
                    sent = until;
                }
            })
        };
        let threads = (0..connections).map(thread).collect();
        Self { started, shared, threads }
    }

    /// The number of likes acknowledged so far.
    pub(crate) fn acknowledged(&self) -> u64 {
        self.shared.acknowledged.load(Ordering::Relaxed)
    }

    /// Stops the load, and returns the rate of acknowledged likes.
    pub(crate) fn stop(self) -> f64 {
        let (acknowledged, time) = (self.acknowledged(), self.started.elapsed());
        self.shared.stopped.store(true, Ordering::Relaxed);
        self.threads.into_iter().for_each(|thread| thread.join().expect("all requests succeeded"));
        acknowledged as f64 / time.as_secs_f64()
    }
}
