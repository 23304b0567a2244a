//! What the start of a node and the thread of its backup tell each other.
//!
//! The start lends its [`Store`] to the thread, and takes it back when the thread says so. A node with likes also takes it
//! back when the target is late. The thread never waits for the target while it holds the store.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, Sender};
use std::time::{Duration, Instant};

use likewise_node::cluster::Cluster;
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::store::Store;
use crate::trouble::Trouble;

/// How far the start is.
#[derive(Clone)]
pub(crate) struct Progress {
    /// What the node does or waits for.
    pub(crate) doing: String,
    pub(crate) percent: u8,
    /// Whether the wait may need the operator.
    pub(crate) is_trouble: bool,
    /// When a node with likes stops waiting, unless the thread gets further before then.
    pub(crate) deadline: Instant,
    pub(crate) may_serve: bool,
    /// Whether the node has nothing but the backup, so that the series can go on with the node's next change.
    pub(crate) equals_backup: bool,
}

/// The node once it runs.
#[derive(Clone)]
pub(crate) struct Running {
    pub(crate) cluster: Cluster,
    /// The cursor before the first change of the node, if the node [equals the backup](Progress::equals_backup).
    pub(crate) first_cursor: Option<String>,
}

pub(crate) struct Start {
    store: Mutex<Option<Store>>,
    pub(crate) progress: watch::Sender<Progress>,
    /// Dropping the sender tells the thread that the node will not run.
    running: Mutex<Option<Sender<Running>>>,
    has_succeeded: AtomicBool,
}

impl Start {
    /// The receiver is for the thread.
    pub(crate) fn new(
        store: Store,
        doing: String,
        time_max: Duration,
    ) -> (Self, Receiver<Running>) {
        let deadline = Instant::now() + time_max;
        let progress = Progress {
            doing,
            percent: 0,
            is_trouble: false,
            deadline,
            may_serve: false,
            equals_backup: false,
        };
        let (running, runs) = mpsc::channel();
        let start = Self {
            store: Mutex::new(Some(store)),
            progress: watch::Sender::new(progress),
            running: Mutex::new(Some(running)),
            has_succeeded: AtomicBool::new(false),
        };
        (start, runs)
    }

    /// Whether the node has started, and so may have changes to save.
    pub(crate) fn has_succeeded(&self) -> bool {
        self.has_succeeded.load(Ordering::Relaxed)
    }

    /// Whether the node still waits.
    pub(crate) fn is_waiting(&self) -> bool {
        !self.progress.borrow().may_serve
    }

    /// Works on the store, unless the node has taken the store back.
    pub(crate) fn with_store<T>(
        &self,
        work: impl FnOnce(&mut Store) -> Result<T, Trouble>,
    ) -> Result<T, Trouble> {
        let mut store = self.store.lock();
        work(store.as_mut().filter(|_| self.is_waiting()).ok_or(Trouble::Late)?)
    }

    /// Says what the node does. The next step may take as long as `time_max`.
    pub(crate) fn tell(&self, doing: String, percent: u8, time_max: Duration) {
        let deadline = Instant::now() + time_max;
        self.progress.send_modify(|progress| {
            *progress = Progress { doing, percent, is_trouble: false, deadline, ..*progress };
        });
    }

    /// Says why the node waits. A node with likes does so until the `deadline`.
    pub(crate) fn complain(&self, reason: &str, deadline: Instant) {
        let doing = format!("waiting for the backup: {reason}");
        self.progress.send_modify(|progress| {
            *progress = Progress { doing, percent: 0, is_trouble: true, deadline, ..*progress };
        });
    }

    pub(crate) fn let_serve(&self) {
        self.progress.send_modify(|progress| progress.may_serve = true);
    }

    /// Takes the store back. This waits while the thread merges a block or saves a snapshot.
    pub(crate) fn take_store(&self) -> Store {
        self.let_serve();
        self.store.lock().take().expect("a node starts once")
    }

    /// Gives the thread the node, or with `None` says that there will be none.
    pub(crate) fn end(&self, running: Option<Running>) {
        self.let_serve();
        if let Some((sender, running)) = self.running.lock().take().zip(running) {
            self.has_succeeded.store(true, Ordering::Relaxed);
            // The thread of an outsider has ended already.
            let _ = sender.send(running);
        }
    }
}
