//! The lock of a target, in its [file `writer`](likewise_archive::writer).
//!
//! The owner checks and rewrites the file in each tick and before each piece, and releases the lock at a clean stop. Nothing
//! but silence tells a crashed owner from a running one, so another node takes a lock that has stayed unchanged for four
//! ticks. If that guess was wrong, the old owner finds the new one before its next piece, and stops writing.
//!
//! One crash is certain: that of an owner whose data folder the new process has locked, on the same running system.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use likewise_archive::writer::{Proof, Record};
use likewise_journal::disk::file::LOCK_NAME;
use parking_lot::Mutex;

use crate::decisions::{Holding, holding};
use crate::shared::Shared;
use crate::sighting::Sighting;
use crate::trouble::Trouble;

/// What the metrics and the check call a sign of life.
const TASK: &str = "renewing the lock";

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

/// The lock of this process.
pub(crate) struct Lock {
    shared: Arc<Shared>,
    /// Held during each check and write, so that the threads of this process write in order.
    held: Mutex<Held>,
}

struct Held {
    record: Record,
    written: Instant,
    holding: Holding,
}

impl Lock {
    /// Takes the lock that has just been `seen`. The proof stays, because the pieces do.
    pub(crate) fn take(
        shared: &Arc<Shared>,
        seen: &Sighting,
        claimant: &Claimant,
        history: u64,
    ) -> Result<Arc<Self>, Trouble> {
        let previous = seen.record.clone().filter(|record| record.history == history);
        let record = Record {
            name: claimant.name.clone(),
            process: claimant.process,
            folder_identity: claimant.folder_identity.clone(),
            is_released: false,
            history,
            site: seen.record.as_ref().map(|record| record.site.clone()).unwrap_or_default(),
            ..previous.unwrap_or_default()
        };
        let held = Held { record, written: Instant::now(), holding: Holding::Held };
        let lock = Arc::new(Self { shared: Arc::clone(shared), held: Mutex::new(held) });
        lock.write(&mut lock.held.lock(), seen.time)?;
        let weak = Arc::downgrade(&lock);
        let tick = shared.settings.tick;
        std::thread::spawn(move || give_signs_of_life(&weak, tick));
        Ok(lock)
    }

    /// Checks that this process still has the lock. That works in a full target too.
    pub(crate) fn check(&self) -> Result<(), Trouble> {
        self.read(&mut self.held.lock()).map(drop)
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

    /// The next write says that a restore needs the restore point of this time.
    pub(crate) fn note_stored_changes(&self, point: Timestamp) {
        self.held.lock().record.stored = Some(point.as_millisecond());
    }

    /// Lets the next node begin at once. After a failure, that node waits for silence. Returns whether this process
    /// had the lock until then.
    pub(crate) fn release(&self) -> Holding {
        let _ = self.rewrite(|record| record.is_released = true);
        self.shared.follower.metrics.succeed(TASK);
        let held = &mut *self.held.lock();
        std::mem::replace(&mut held.holding, Holding::Lost)
    }

    pub(crate) fn is_lost(&self) -> bool {
        self.held.try_lock().is_some_and(|held| held.holding != Holding::Held)
    }

    fn rewrite(&self, change: impl FnOnce(&mut Record)) -> Result<(), Trouble> {
        let held = &mut *self.held.lock();
        if held.holding != Holding::Held || held.record.is_released {
            return Err(Trouble::Contested);
        }
        change(&mut held.record);
        let seen = self.read(held)?;
        self.write(held, seen.time)
    }

    /// Reads the file, and fails unless this process has the lock.
    fn read(&self, held: &mut Held) -> Result<Sighting, Trouble> {
        let Shared { follower, writer_file, .. } = &*self.shared;
        let seen = writer_file.read(&follower.target)?;
        if held.holding == Holding::Held {
            held.holding = holding(&held.record, seen.record.as_ref());
        }
        if held.holding == Holding::Held { Ok(seen) } else { Err(Trouble::Contested) }
    }

    /// Writes the file, after a read that `began` at this time has found that this process may do so.
    fn write(&self, held: &mut Held, began: Instant) -> Result<(), Trouble> {
        assert_eq!(held.holding, Holding::Held, "a lost lock is not written");
        let Shared { settings, follower, writer_file, access, .. } = &*self.shared;
        // After a longer time, another node may have taken the silence for a death, and have the lock by now.
        if began.elapsed() > settings.failure_time_max() {
            return Err(Trouble::Slow);
        }
        // A write that fails may arrive later, so it uses up its beat too.
        held.record.beat = held.record.beat.wrapping_add(1);
        held.record.site.add(&access.token_hashes());
        writer_file.write(&follower.target, &held.record)?;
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
        let metrics = &lock.shared.follower.metrics;
        // The next piece is due at about this time, and saves a write if it comes first.
        wait = (tick + tick / 10).saturating_sub(lock.held.lock().written.elapsed());
        if !wait.is_zero() {
            metrics.succeed(TASK);
            continue;
        }
        match lock.renew() {
            _ if lock.held.lock().holding != Holding::Held => return metrics.succeed(TASK),
            Ok(()) => metrics.succeed(TASK),
            Err(trouble) => metrics.fail(TASK, trouble.to_string()),
        }
        wait = tick / 5;
    }
}
