//! Clients that like and unlike while a test breaks or changes the nodes.
//!
//! The [`Options`] say what the clients send. In every load, the clients check each response, and write down each
//! request and its acknowledgement in a [`Record`]. The test then compares the nodes with that record.

mod client;
mod likes;
mod outcomes;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, RwLock};
use std::thread::JoinHandle;
use std::time::Duration;

use crate::node::Node;
use crate::record::{Ids, Record};
use crate::stock::Stock;
use crate::wait::{TIMEOUT, check, wait_until};

use client::Client;
use likes::Likes;
pub use outcomes::Outcomes;

/// Which requests the clients send.
#[derive(Clone, Copy, Debug)]
pub enum Pattern {
    /// The requests of many users are shuffled, and each request is sent twice.
    Shuffled {
        /// The number of the first user.
        first: usize,
    },
    /// A client sends the requests of one user after the other.
    InOrder {
        /// The number of the first user.
        first: usize,
    },
    /// A client toggles a like of the stock, or a new one, a few times. Then it leaves the like alone, so that no later
    /// click can hide a lost one. It also likes and reads posts whose counts can only rise.
    Toggles(Stock),
}

/// What the clients send, and how.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// The requests.
    pub pattern: Pattern,
    /// The number of clients that choose a random target for each request.
    pub clients: usize,
    /// Whether a failed request is sent once more, to another target.
    pub retries: bool,
    /// Whether every fourth user of [`Pattern::InOrder`] is linearizable, and reads the like back. The cluster then needs
    /// voters.
    pub linearizable: bool,
    /// How long a client waits for a response.
    pub timeout: Duration,
    /// The pause of a client after each turn, so that a test does not depend on the speed of the machine.
    pub pause: Duration,
}

impl Options {
    /// The load during failures. A paused node never responds, so the timeout is short, and there are enough clients to
    /// keep the other nodes busy while most clients wait.
    pub const fn shuffled(first: usize) -> Self {
        Self {
            pattern: Pattern::Shuffled { first },
            clients: 16,
            retries: false,
            linearizable: false,
            timeout: Duration::from_millis(500),
            pause: Duration::from_millis(8),
        }
    }

    /// The load during a rolling update, in which one retry must be enough. The timeout is longer than that of a node.
    pub const fn retrying(first: usize) -> Self {
        Self {
            pattern: Pattern::InOrder { first },
            clients: 8,
            retries: true,
            linearizable: true,
            timeout: Duration::from_secs(10),
            pause: Duration::from_millis(4),
        }
    }

    /// The load during a move. Its clients come from [`Load::add`]. The nodes must have the whole stock by then.
    pub const fn toggling(stock: Stock) -> Self {
        Self {
            pattern: Pattern::Toggles(stock),
            clients: 0,
            retries: false,
            linearizable: false,
            timeout: TIMEOUT,
            pause: Duration::from_millis(15),
        }
    }
}

/// The shared state of the clients.
#[derive(Debug)]
struct Shared {
    options: Options,
    /// The URLs of the target nodes. A client holds the lock while it waits for a response.
    targets: RwLock<Vec<String>>,
    likes: Mutex<Likes>,
    outcomes: Mutex<Outcomes>,
    stopped: AtomicBool,
}

impl Shared {
    fn outcomes(&self) -> MutexGuard<'_, Outcomes> {
        self.outcomes.lock().unwrap()
    }
}

/// Running clients.
#[derive(Debug)]
pub struct Load {
    shared: Arc<Shared>,
    clients: Vec<JoinHandle<()>>,
}

impl Load {
    /// Starts a [shuffled](Options::shuffled) load on these URLs. The first user has the number `first`.
    pub fn start(targets: Vec<String>, first: usize) -> Self {
        Self::start_with(targets, Options::shuffled(first))
    }

    /// Starts a load on these URLs.
    pub fn start_with(targets: Vec<String>, options: Options) -> Self {
        assert!(!options.retries || targets.len() > 1, "a retry needs another node");
        let (ids, first) = match options.pattern {
            Pattern::Shuffled { first } | Pattern::InOrder { first } => (Ids::Short, first),
            Pattern::Toggles(stock) => (Ids::Stock(stock), 0),
        };
        let shared = Shared {
            options,
            targets: RwLock::new(targets),
            likes: Mutex::new(Likes::new(first)),
            outcomes: Mutex::new(Outcomes { record: Record::new(ids), ..Outcomes::default() }),
            stopped: AtomicBool::new(false),
        };
        let mut load = Self { shared: Arc::new(shared), clients: Vec::new() };
        for _ in 0..options.clients {
            load.start_client(None, true);
        }
        load
    }

    /// Starts a [toggling](Options::toggling) load with clients at each of these nodes.
    pub fn toggle<'a>(stock: Stock, nodes: impl IntoIterator<Item = &'a Node>) -> Self {
        let mut load = Self::start_with(Vec::new(), Options::toggling(stock));
        load.add(nodes);
        load
    }

    /// Starts two clients that stay at each of these nodes: one sends `seen`, and the other does not.
    pub fn add<'a>(&mut self, nodes: impl IntoIterator<Item = &'a Node>) {
        for node in nodes {
            self.start_client(Some(node.url.clone()), true);
            self.start_client(Some(node.url.clone()), false);
        }
    }

    fn start_client(&mut self, home: Option<String>, sends_seen: bool) {
        let client = Client::new(Arc::clone(&self.shared), self.clients.len(), home, sends_seen);
        self.clients.push(std::thread::spawn(move || client.run()));
    }

    /// Changes the target nodes. When this returns, no client waits for a response of another node.
    pub fn set_targets(&self, targets: Vec<String>) {
        *self.shared.targets.write().unwrap() = targets;
    }

    /// Changes the target nodes, and waits until they have acknowledged `count` writes.
    pub fn continue_at(&self, targets: Vec<String>, count: usize) {
        self.set_targets(targets);
        self.wait_for_writes(count);
    }

    /// Waits until nodes have acknowledged `count` more writes.
    pub fn wait_for_writes(&self, count: usize) {
        let before = self.acknowledgements();
        wait_until(&format!("{count} more acknowledgements"), TIMEOUT, || {
            let more = self.acknowledgements() - before;
            check(more >= count, || format!("{more} acknowledgements"))
        });
    }

    /// The number of acknowledged writes so far.
    pub fn acknowledgements(&self) -> usize {
        let has_failed = self.clients.iter().any(JoinHandle::is_finished);
        assert!(!has_failed, "a client received an invalid response");
        self.shared.outcomes().clicks
    }

    /// The record of all clients so far.
    pub fn record(&self) -> Record {
        self.shared.outcomes().record.clone()
    }

    /// Stops all clients, and returns their record.
    pub fn stop(self) -> Record {
        self.finish().record
    }

    /// Stops all clients, and returns all that they have done and seen.
    pub fn finish(mut self) -> Outcomes {
        self.shared.stopped.store(true, Ordering::Relaxed);
        for client in self.clients.drain(..) {
            client.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        }
        std::mem::take(&mut self.shared.outcomes())
    }
}

impl Drop for Load {
    fn drop(&mut self) {
        self.shared.stopped.store(true, Ordering::Relaxed);
    }
}
