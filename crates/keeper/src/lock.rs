//! The file `writer` in a target. It is the lock of the target, and it has the proof for the next start.
//!
//! The owner checks and rewrites the file in each tick and before each piece, and releases the lock at a clean stop. Nothing
//! but silence tells a crashed owner from a running one, so another node takes a lock that has stayed unchanged for four
//! ticks. If that guess was wrong, the old owner finds the new one before its next piece, and becomes an outsider.
//!
//! One crash is certain: that of an owner whose data folder the new process has locked, on the same running system.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use likewise_archive::error::ArchiveError;
use likewise_archive::follow::follower::Follower;
use likewise_archive::target::Target;
use likewise_journal::disk::file::LOCK_NAME;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::settings::Settings;
use crate::trouble::Trouble;

const NAME: &str = "writer";

/// What the metrics and the check call a sign of life.
const TASK: &str = "renewing the lock";

/// The file, as JSON. A later release may add fields. A file that can't be parsed has the defaults, which prove nothing.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Record {
    /// The name of the owner, only for messages.
    pub(crate) name: String,
    /// A random number of the owner's process.
    pub(crate) process: u64,
    /// The [`folder_identity`] of the owner's process.
    #[serde(rename = "seat")]
    pub(crate) folder_identity: Option<String>,
    /// Makes each write differ from the previous one.
    beat: u64,
    pub(crate) is_released: bool,
    /// The id of the history that the owner continues.
    pub(crate) history: u64,
    /// Whether that history has had a restore point.
    pub(crate) has_stored: bool,
    /// The time of the latest piece that an owner has announced, in milliseconds since 1970.
    announced: i64,
    pub(crate) proof: Option<Proof>,
}

/// A journal that has these records has all that the announced pieces have.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Proof {
    /// The id of the node, and so of its data folder.
    pub(crate) node: u64,
    /// The start of the node that has written the last of the records.
    pub(crate) run: u64,
    /// The number of the first record after them.
    pub(crate) seen: u64,
}

/// The process that wants a lock.
pub(crate) struct Claimant {
    /// The name of the node.
    pub(crate) name: String,
    /// A random number.
    pub(crate) process: u64,
    pub(crate) folder_identity: Option<String>,
}

/// A name that no two running nodes have at once, not even with copies of one disk. It consists of the present boot of
/// the system and the identity of the locked file in the data folder. `None` on systems other than Linux.
pub(crate) fn folder_identity(folder: &Path) -> Option<String> {
    let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    let locked = std::fs::metadata(folder.join(LOCK_NAME)).ok()?;
    Some(format!("{}/{}/{}", boot.trim(), locked.dev(), locked.ino()))
}

/// The file as it was at one moment.
pub(crate) struct Sighting {
    bytes: Option<Vec<u8>>,
    /// `None` if there was no file.
    pub(crate) record: Option<Record>,
}

impl Record {
    /// Whether the proof is about a piece of this time. A separate follower writes pieces without announcing them.
    pub(crate) fn covers(&self, piece: Timestamp) -> bool {
        piece.as_millisecond() <= self.announced
    }
}

impl Sighting {
    pub(crate) fn of(target: &Target) -> Result<Self, ArchiveError> {
        let bytes = target.read("", NAME)?;
        // A disk that is not mounted is an outage, and no empty target.
        if bytes.is_none() && target.lacks_folder() {
            return Err(ArchiveError::NoFolder { target: target.to_string() });
        }
        let record = bytes.as_ref().map(|bytes| serde_json::from_slice(bytes).unwrap_or_default());
        Ok(Self { bytes, record })
    }

    pub(crate) fn is_same_as(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

/// The lock of this process.
pub(crate) struct Lock {
    follower: Arc<Follower>,
    failure_time_max: Duration,
    /// Held during each check and write, so that the threads of this process write in order.
    held: Mutex<Held>,
}

struct Held {
    record: Record,
    written: Instant,
    /// Whether the file is gone, or is that of another process.
    is_lost: bool,
}

impl Lock {
    /// Takes the lock, unless the file has changed since it was `seen`. The proof stays, because the pieces do.
    pub(crate) fn take(
        follower: &Arc<Follower>,
        settings: &Settings,
        seen: &Sighting,
        claimant: &Claimant,
        history: u64,
    ) -> Result<Arc<Self>, Trouble> {
        let target = &follower.target;
        let previous = seen.record.clone().filter(|record| record.history == history);
        let process = claimant.process;
        let record = Record {
            name: claimant.name.clone(),
            process,
            folder_identity: claimant.folder_identity.clone(),
            is_released: false,
            history,
            ..previous.unwrap_or_default()
        };
        let held = Held { record, written: Instant::now(), is_lost: false };
        let lock = Arc::new(Self {
            follower: Arc::clone(follower),
            failure_time_max: settings.failure_time_max(),
            held: Mutex::new(held),
        });
        let began = Instant::now();
        let present = Sighting::of(target)?;
        // An earlier attempt of this process may have written the file although it has failed.
        let is_own = present.record.as_ref().is_some_and(|record| record.process == process);
        if !present.is_same_as(seen) && !is_own {
            return Err(Trouble::Contested);
        }
        lock.write(&mut lock.held.lock(), began)?;
        let weak = Arc::downgrade(&lock);
        let tick = settings.tick;
        std::thread::spawn(move || give_signs_of_life(&weak, tick));
        Ok(lock)
    }

    /// Checks that this process still has the lock, and rewrites the file.
    pub(crate) fn renew(&self) -> Result<(), Trouble> {
        self.rewrite(|_| {})
    }

    /// Says that a piece of this time follows. `prove` runs under the mutex, so no proof replaces a later one.
    pub(crate) fn announce(
        &self,
        piece: Timestamp,
        prove: impl FnOnce() -> Option<Proof>,
    ) -> Result<(), Trouble> {
        self.rewrite(|record| {
            record.announced = record.announced.max(piece.as_millisecond());
            record.proof = prove();
        })
    }

    /// The next write says that the history has a restore point.
    pub(crate) fn note_restore_point(&self) {
        self.held.lock().record.has_stored = true;
    }

    /// Makes the next start compare the backup, whatever the present proof says.
    pub(crate) fn void_proof(&self) -> Result<(), Trouble> {
        self.rewrite(|record| record.proof = None)
    }

    /// Lets the next node begin at once. After a failure, that node waits for silence.
    pub(crate) fn release(&self) {
        let _ = self.rewrite(|record| record.is_released = true);
        self.held.lock().is_lost = true;
        self.follower.metrics.succeed(TASK);
    }

    pub(crate) fn is_lost(&self) -> bool {
        self.held.try_lock().is_some_and(|held| held.is_lost)
    }

    fn rewrite(&self, change: impl FnOnce(&mut Record)) -> Result<(), Trouble> {
        let held = &mut *self.held.lock();
        if held.is_lost || held.record.is_released {
            return Err(Trouble::Contested);
        }
        change(&mut held.record);
        let began = Instant::now();
        let Record { process, history, .. } = held.record;
        let present = Sighting::of(&self.follower.target)?.record;
        held.is_lost =
            present.is_none_or(|present| present.process != process || present.history != history);
        if held.is_lost {
            return Err(Trouble::Contested);
        }
        self.write(held, began)
    }

    /// Writes the file, after a read that `began` at this time has found that this process may do so.
    fn write(&self, held: &mut Held, began: Instant) -> Result<(), Trouble> {
        // After a longer time, another node may have taken the silence for a death, and have the lock by now.
        if began.elapsed() > self.failure_time_max {
            return Err(Trouble::Contested);
        }
        held.record.beat = held.record.beat.wrapping_add(1);
        let bytes = serde_json::to_vec(&held.record).expect("texts and numbers fit JSON");
        self.follower.target.write("", NAME, bytes)?;
        held.written = began;
        Ok(())
    }
}

/// Renews the lock whenever no piece has done so for a tick, until the lock is lost, released or dropped.
fn give_signs_of_life(lock: &Weak<Lock>, tick: Duration) {
    let mut wait = tick;
    loop {
        std::thread::sleep(wait);
        let Some(lock) = lock.upgrade() else { return };
        let metrics = &lock.follower.metrics;
        // The next piece is due at about this time, and saves a write if it comes first.
        wait = (tick + tick / 10).saturating_sub(lock.held.lock().written.elapsed());
        if !wait.is_zero() {
            metrics.succeed(TASK);
            continue;
        }
        match lock.renew() {
            _ if lock.held.lock().is_lost => return metrics.succeed(TASK),
            Ok(()) => metrics.succeed(TASK),
            Err(trouble) => metrics.fail(TASK, trouble.to_string()),
        }
        wait = tick / 5;
    }
}
