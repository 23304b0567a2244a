//! What the thread of the backup and the node share.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::mpsc::Sender;
use std::time::Instant;

use likewise_archive::follow::End;
use likewise_archive::follow::follower::Follower;
use likewise_check::facts::BackupTrouble;
use parking_lot::{Mutex, RwLock};
use tokio::runtime::Handle;

use crate::settings::Settings;
use crate::start::Start;

/// What the metrics and the check call all steps before the first piece.
pub(crate) const TASK: &str = "using the target";

/// The runtime of the node. The keeper removes the handle before the runtime ends, because the timers and threads of an
/// ended runtime must not be used.
pub(crate) type Runtime = Arc<RwLock<Option<Handle>>>;

pub(crate) struct Shared {
    pub(crate) settings: Settings,
    pub(crate) follower: Arc<Follower>,
    pub(crate) start: Start,
    pub(crate) runtime: Runtime,
    /// Whether the node had likes at its start.
    pub(crate) has_likes: bool,
    /// Why the thread writes nothing, if the cause will not go away by itself.
    pub(crate) trouble: Mutex<Option<BackupTrouble>>,
    /// When the lock of a process that has died can be taken.
    pub(crate) lock_due: Mutex<Option<Instant>>,
    pub(crate) is_stopping: AtomicBool,
    /// Wakes the thread when the node stops.
    pub(crate) end: Sender<End>,
}
