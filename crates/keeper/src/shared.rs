//! What the thread of the backup and the node share.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::Sender;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use likewise_access::Access;
use likewise_archive::follow::End;
use likewise_archive::follow::follower::Follower;
use likewise_archive::target::Target;
use likewise_check::facts::BackupTrouble;
use likewise_state::digest::Digest;
use parking_lot::{Mutex, RwLock};
use tokio::runtime::Handle;
use tokio::sync::watch;

use crate::settings::Settings;
use crate::sighting::WriterFile;
use crate::start::Start;
use crate::trouble::remedy_for_target;

/// What the metrics and the check call all steps before the first piece.
pub(crate) const TASK: &str = "using the target";

pub(crate) struct Shared {
    pub(crate) settings: Settings,
    pub(crate) follower: Arc<Follower>,
    pub(crate) writer_file: WriterFile,
    /// Has the present tokens of the site.
    pub(crate) access: Access,
    pub(crate) start: Start,
    pub(crate) started: Instant,
    /// The last restore point that the start has found in the target.
    pub(crate) point_at_start: OnceLock<Option<Timestamp>>,
    /// The runtime of the node. The keeper removes the handle before the runtime ends, because the timers and threads of an
    /// ended runtime must not be used.
    pub(crate) runtime: RwLock<Option<Handle>>,
    /// Whether the node had likes at its start.
    pub(crate) has_likes: bool,
    /// Whether the journal had lost its end at the start.
    pub(crate) has_lost_end: bool,
    /// Whether the journal has lacked records that the node itself has backed up.
    pub(crate) has_old_disk: AtomicBool,
    /// Why the thread writes nothing, if the cause will not go away by itself.
    pub(crate) trouble: Mutex<Option<BackupTrouble>>,
    /// The digest of the latest state that the target is known to have completely, while the node's disk takes no writes.
    pub(crate) saved: Mutex<Option<Digest>>,
    /// Each later owner of the target has the changes before this cursor.
    pub(crate) safe_cursor: Mutex<String>,
    /// The target has all changes that were durable at this time.
    pub(crate) saved_until: Mutex<Option<Instant>>,
    /// Whether the node must end, because another node has replaced it.
    pub(crate) is_replaced: watch::Sender<bool>,
    /// When the lock of a process that has died can be taken.
    pub(crate) lock_due: Mutex<Option<Instant>>,
    pub(crate) is_stopping: AtomicBool,
    /// Wakes the thread when the node stops.
    pub(crate) end: Sender<End>,
}

impl Shared {
    /// Whether the node serves, or will serve, likes that are not from the target. The answer can change at any time.
    pub(crate) fn serves_own_likes(&self) -> bool {
        self.has_likes || (!self.start.is_waiting() && !self.has_given_up())
    }

    /// Whether the node still waits for the likes that its journal has lost. Such a node never serves without its backup.
    pub(crate) fn lacks_end(&self) -> bool {
        self.has_lost_end && !self.start.has_succeeded()
    }

    /// Whether the node was stopped before it has served.
    fn has_given_up(&self) -> bool {
        self.is_stopping.load(Ordering::Relaxed) && !self.start.has_succeeded()
    }

    /// Runs a future of the node on this thread. `None` once the node has stopped.
    pub(crate) fn wait_for<T>(&self, future: impl Future<Output = T>) -> Option<T> {
        Some(self.runtime.read().as_ref()?.block_on(future))
    }

    /// Whether the thread has nothing left to save: the node has given up its start, or has stopped waiting for the thread.
    pub(crate) fn is_abandoned(&self) -> bool {
        self.has_given_up() || self.runtime.read().is_none()
    }

    /// Reports a request that has failed, and waits until the request may be repeated. A node with likes serves from the
    /// `deadline` on. Returns whether a repetition is still of use.
    pub(crate) fn pause_after(&self, problem: &str, deadline: Instant) -> bool {
        self.follower.metrics.fail(TASK, problem.to_owned());
        let remedy = remedy_for_target(self.serves_own_likes());
        let reason = format!("{problem}; this node repeats the request; if that lasts, {remedy}");
        self.start.complain(&reason, deadline);
        std::thread::sleep(self.settings.poll());
        !self.is_abandoned()
    }

    /// The target, with reads that outlast hiccups. A node with likes waits for each read for `time_max`.
    pub(crate) fn repeating_target(self: &Arc<Self>, time_max: Duration) -> Target {
        let shared = Arc::clone(self);
        self.follower
            .target
            .repeating(move |error, began| shared.pause_after(&error.to_string(), began + time_max))
    }

    /// The time by the target, while this machine's clock may still be wrong. No series expires ahead of that time.
    pub(crate) fn second_clock(&self) -> Option<Timestamp> {
        let uptime = self.started.elapsed();
        if uptime >= self.settings.clock_doubt_time() {
            return None;
        }
        let point = self.point_at_start.get().copied().flatten()?;
        point.checked_add(uptime).ok()
    }
}
