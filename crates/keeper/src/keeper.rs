//! The node's side of its backup: it waits at the start, reports, and waits at the stop.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, mpsc};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use likewise_access::Access;
use likewise_archive::error::ArchiveError;
use likewise_archive::follow::follower::{self, Follower};
use likewise_archive::follow::{expiry, read_back};
use likewise_archive::source::START;
use likewise_archive::target::Target;
use likewise_changes::log::Log;
use likewise_check::facts::{BackupTrouble, OwnBackup};
use likewise_node::cluster::Cluster;
use likewise_node::node::Node;
use likewise_state::state::State;
use parking_lot::{Mutex, RwLock};
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::timeout_at;

use crate::lock::{self, Claimant};
use crate::note::Note;
use crate::owner::Owner;
use crate::reading::Pace;
use crate::settings::{Settings, random_id};
use crate::shared::{Shared, TASK};
use crate::sighting::WriterFile;
use crate::start::{Progress, Running, Start};
use crate::store::Store;
use crate::trouble::{Trouble, remedy_for_target};

/// The time between two lines of the log about a start that waits, and about one that gets on.
const TROUBLE_LOG_INTERVAL: Duration = Duration::from_secs(60);
const PROGRESS_LOG_INTERVAL: Duration = Duration::from_secs(5);

/// How often a node that stops looks whether the thread has ended.
const STOP_POLL_INTERVAL: Duration = Duration::from_millis(2);

/// How long a node that does not start lets the thread release its lock, or end a read of the node.
const ABANDON_TIME: Duration = Duration::from_secs(1);

/// The backup of one node. Dropping it ends the backup without waiting for the last changes.
pub struct Keeper {
    report: Report,
    thread: JoinHandle<()>,
    first_cursor: Option<String>,
}

/// Tells how the backup is doing. Cheap to clone.
#[derive(Clone)]
pub struct Report(Arc<Shared>);

/// The node has ended, because another node has taken its target over.
#[derive(Debug, thiserror::Error)]
#[error(
    "another node has taken the backup {target} over, so this node has stopped; {}; run only one node for each target",
    if *.is_saved {
        "the other node will merge the last changes of this node"
    } else {
        "the last changes of this node could not be saved, so keep its data folder"
    }
)]
pub struct Replaced {
    target: String,
    is_saved: bool,
}

/// A target whose address is valid.
pub struct Opened {
    settings: Settings,
    access: Access,
    follower: Arc<Follower>,
}

impl Opened {
    /// Checks the address and the variables for S3. This sends no request. The tokens in `access` name the site.
    ///
    /// # Errors
    /// If one of them is invalid.
    pub fn new(settings: &Settings, access: &Access) -> Result<Self, ArchiveError> {
        // The keeper repeats a failed step by itself, and must be able to say why it does so.
        let target = Target::at(&settings.target, settings.poll(), log)?;
        let of_follower = follower::Settings {
            interval: settings.tick,
            full_every: settings.full_every(),
            keep: settings.keep,
            list_every: settings.list_every(),
            finishes: true,
            read_back_after: Some(settings.read_back_delay()),
        };
        Ok(Self {
            settings: settings.clone(),
            access: access.clone(),
            follower: Arc::new(Follower::new(target, of_follower)),
        })
    }

    /// The writer of the target, for its metrics.
    #[must_use]
    pub fn follower(&self) -> Arc<Follower> {
        Arc::clone(&self.follower)
    }
}

impl Keeper {
    /// Begins to look at the target, for the node with this id and name. A node `has_peers` if it has `--cluster`.
    /// [`Self::store`] gives the store back.
    ///
    /// # Panics
    /// Outside of a runtime, or if the system can't start a thread.
    #[must_use]
    pub fn start(
        Opened { settings, access, follower }: Opened,
        id: u64,
        name: &str,
        has_peers: bool,
        store: Store,
    ) -> Self {
        let note = Note::read(store.folder.as_deref());
        let folder_identity = store.folder.as_deref().and_then(lock::folder_identity);
        let journal =
            store.journal.as_ref().map(|journal| Box::new(journal.tail()) as Box<dyn Log>);
        let (has_likes, has_lost_end) = (store.has_likes(), store.has_lost_end());
        let pace = Pace::new(store.memory_max());
        let doing = format!("waiting for the backup: {} has not answered yet", follower.target);
        let (start, runs) = Start::new(store, doing, settings.failure_time_max());
        let (end, ended) = mpsc::channel();
        let shared = Arc::new(Shared {
            writer_file: WriterFile::new(settings.tick),
            settings,
            follower,
            access,
            start,
            started: Instant::now(),
            point_at_start: OnceLock::new(),
            runtime: RwLock::new(Some(Handle::current())),
            has_likes,
            has_lost_end,
            has_old_disk: AtomicBool::new(false),
            trouble: Mutex::new(None),
            saved: Mutex::new(None),
            safe_cursor: Mutex::new(START.to_owned()),
            saved_until: Mutex::new(None),
            is_replaced: watch::Sender::new(false),
            lock_due: Mutex::new(None),
            is_stopping: AtomicBool::new(false),
            end,
        });
        let owner = Owner {
            shared: Arc::clone(&shared),
            ended,
            runs,
            running: None,
            note,
            id,
            claimant: Claimant { name: name.to_owned(), process: random_id(), folder_identity },
            journal,
            owned: None,
            has_peers,
            pace,
            has_read_lock: false,
            may_have_gone_back: false,
            is_refilled: false,
        };
        let thread =
            std::thread::Builder::new().name("backup".to_owned()).spawn(move || owner.run());
        Self {
            report: Report(shared),
            thread: thread.expect("the system starts a thread"),
            first_cursor: None,
        }
    }

    /// Returns when the node may serve. Meanwhile `tell` gets what the node does, and a percentage. The call can be
    /// cancelled and repeated.
    pub async fn wait(&self, mut tell: impl FnMut(String, u8)) {
        let Shared { start, follower, has_likes, has_lost_end, .. } = &*self.report.0;
        let has_deadline = *has_likes && !has_lost_end;
        let mut receiver = start.progress.subscribe();
        let mut logged = (false, Instant::now());
        loop {
            let Progress { doing, percent, is_trouble, deadline, may_serve, .. } =
                receiver.borrow_and_update().clone();
            if may_serve {
                return;
            }
            if has_deadline && Instant::now() >= deadline {
                tracing::warn!(
                    "serving the likes of the data folder without the backup, after {doing}"
                );
                if !is_trouble {
                    follower.metrics.fail(TASK, Trouble::Late.to_string());
                }
                return;
            }
            let (was_trouble, logged_at) = logged;
            if is_trouble && (!was_trouble || logged_at.elapsed() >= TROUBLE_LOG_INTERVAL) {
                tracing::warn!("{doing}");
                logged = (true, Instant::now());
            } else if !is_trouble && logged_at.elapsed() >= PROGRESS_LOG_INTERVAL {
                tracing::info!("{doing}");
                logged = (false, Instant::now());
            }
            tell(doing, percent);
            let next_line = Instant::now() + PROGRESS_LOG_INTERVAL;
            let wake = if has_deadline { deadline.min(next_line) } else { next_line };
            let _ = timeout_at(wake.into(), receiver.changed()).await;
        }
    }

    /// The store, with the likes of the backup. Call this after [`Self::wait`].
    #[must_use]
    pub fn store(&self) -> Store {
        self.report.0.start.take_store()
    }

    /// Notes where the changes of the node begin, and tells the node if its disk is old. Call this before the node has a link
    /// or a client.
    pub async fn mark_beginning(&mut self, node: &Node) {
        if self.report.0.has_old_disk.load(Ordering::SeqCst) {
            node.distrust_data();
        }
        if self.report.0.start.progress.borrow().equals_backup {
            // Without this cursor, the node replays its likes.
            let page = node.read_own_page("now").await.ok();
            self.first_cursor = page.map(|page| page.cursor.seal(node.state()));
        }
    }

    /// Lets the backup follow the node.
    pub fn follow(&mut self, cluster: Cluster) {
        self.report.0.start.end(Some(Running { cluster, first_cursor: self.first_cursor.take() }));
    }

    /// A handle for the check.
    #[must_use]
    pub fn report(&self) -> Report {
        self.report.clone()
    }

    /// Stores the last changes and releases the lock, within a time limit. The node must still run, and have no clients.
    ///
    /// # Errors
    /// If another node has replaced this one.
    pub async fn stop(self) -> Result<(), Replaced> {
        let Shared { settings, follower, lock_due, is_replaced, .. } = &*self.report.0;
        let began = Instant::now();
        self.signal_stop();
        while !self.thread.is_finished() {
            // Right after a reboot, the node must first see that the lock stays unchanged.
            let (last, latest_lock) = (began + settings.stop_time(), began + settings.tick * 4);
            let after_lock = lock_due
                .lock()
                .map_or(last, |due| due.min(latest_lock) + settings.failure_time_max());
            if Instant::now() >= last.max(after_lock) {
                break;
            }
            tokio::time::sleep(STOP_POLL_INTERVAL).await;
        }
        let is_failing = follower.metrics.failing_for(Duration::ZERO).contains_key(TASK);
        let is_saved = !is_failing && self.thread.is_finished();
        if *is_replaced.borrow() {
            return Err(Replaced { target: follower.target.to_string(), is_saved });
        }
        if !is_saved {
            tracing::warn!(
                "the backup may lack the last changes; keep the data folder of this node"
            );
        }
        Ok(())
    }

    fn signal_stop(&self) {
        let shared = &self.report.0;
        shared.is_stopping.store(true, Ordering::Relaxed);
        shared.start.end(None);
        // The thread of an outsider has ended already.
        let _ = shared.end.send(Ok(()));
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        let shared = &self.report.0;
        if !shared.is_stopping.load(Ordering::Relaxed) {
            self.signal_stop();
            let began = Instant::now();
            while !self.thread.is_finished() && began.elapsed() < ABANDON_TIME {
                std::thread::sleep(STOP_POLL_INTERVAL);
            }
        }
        if let Some(mut runtime) = shared.runtime.try_write_for(ABANDON_TIME) {
            *runtime = None;
        }
    }
}

impl Report {
    /// Returns when the node must stop, because another node has replaced it.
    pub async fn replaced(&self) {
        // This handle keeps the sender, so the wait can't fail.
        let _ = self.0.is_replaced.subscribe().wait_for(|&is_replaced| is_replaced).await;
    }

    /// What the check knows about the backup of the node with this state.
    #[must_use]
    pub fn facts(&self, state: &State, is_on_data_disk: bool) -> OwnBackup {
        let Shared { settings, follower, trouble, saved, .. } = &*self.0;
        // A single failure is no finding.
        let mut failures = follower.metrics.failing_for(settings.failure_time_max());
        let expiry_error = failures.remove(expiry::TASK);
        let read_back_error = failures.remove(read_back::TASK);
        let failure = failures.pop_first().map(|(task, error)| BackupTrouble {
            problem: format!("{task} fails: {error}"),
            remedy: remedy_for_target(true).to_owned(),
        });
        let mut recent_failures = follower.metrics.failing_for(Duration::ZERO);
        recent_failures.remove(expiry::TASK);
        let stored = follower.metrics.stored();
        // A series that has lost pieces has no restore point, whatever it had before.
        let saved = saved.lock().filter(|_| stored.is_some());
        OwnBackup {
            target: follower.target.to_string(),
            stored: stored.map(|time| time.as_second()),
            is_on_data_disk,
            trouble: trouble.lock().clone().or(failure),
            has_all: recent_failures.is_empty() && saved == Some(state.root_digest()),
            expiry_error,
            read_back: follower.metrics.read_back().map(|time| time.as_second()),
            read_back_error,
        }
    }
}

/// Passes a line of the follower to the log of the node.
fn log(line: &str) {
    match line.strip_prefix("warning: ") {
        Some(warning) => tracing::warn!("backup: {warning}"),
        None => tracing::info!("backup: {line}"),
    }
}
