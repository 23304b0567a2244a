//! The thread that becomes the owner of a target, and then writes to it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use likewise_archive::catalog::Catalog;
use likewise_archive::follow::follower::Follower;
use likewise_archive::follow::{self, End};
use likewise_archive::source::{START, Source};
use likewise_changes::log::Log;
use likewise_check::facts::BackupTrouble;
use likewise_state::state::State;
use parking_lot::Mutex;

use crate::lock::{Claimant, Lock, Record, Sighting};
use crate::note::Note;
use crate::reading::{History, Order};
use crate::settings::{SILENT_POLLS, Settings, random_id};
use crate::source::{OwnNode, Runtime};
use crate::start::{Running, Start};
use crate::store::{self, Store};
use crate::trouble::Trouble;

/// What the metrics and the check call all steps before the first piece.
pub(crate) const TASK: &str = "using the target";

/// After so many changes of a lock, its owner is known to run. One change can be the last write of a process that has died.
const SIGNS_OF_LIFE_MIN: u32 = 2;

/// What the thread and the node share.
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

pub(crate) struct Owner {
    pub(crate) shared: Arc<Shared>,
    pub(crate) ended: Receiver<End>,
    pub(crate) runs: Receiver<Running>,
    pub(crate) running: Option<Running>,
    pub(crate) note: Note,
    pub(crate) id: u64,
    pub(crate) claimant: Claimant,
    pub(crate) journal: Option<Box<dyn Log>>,
    /// The history in which this process has had the lock last.
    pub(crate) owned: Option<u64>,
}

/// What a merge has left to do once the node has the lock.
struct Merged {
    /// The state that an empty node has yet to save.
    fresh: Option<State>,
    is_one_series: bool,
    /// The last restore point.
    until: Option<Timestamp>,
    began: Instant,
}

impl Owner {
    /// Runs until the node stops, or until only a restart can help.
    pub(crate) fn run(mut self) {
        let shared = Arc::clone(&self.shared);
        let Shared { settings, follower, start, .. } = &*shared;
        // The time of the start counts as the beginning of a first failure.
        let deadline = Instant::now() + settings.patience();
        loop {
            let was_stopping = shared.is_stopping.load(Ordering::Relaxed);
            let Err(trouble) = self.attempt() else { return };
            let problem = trouble.to_string();
            let remedy = trouble.remedy(self.serves_own_likes());
            let is_settled = trouble.is_final() || trouble.is_lasting();
            follower.metrics.fail(TASK, problem.clone());
            follower.metrics.set_lacking(matches!(trouble, Trouble::Lacking));
            start.complain(
                &format!("{problem}; {remedy}"),
                if is_settled { Instant::now() } else { deadline },
            );
            *shared.trouble.lock() =
                is_settled.then(|| BackupTrouble { problem, remedy: remedy.to_owned() });
            if trouble.is_final() || was_stopping {
                return;
            }
            // The end of the node cuts this pause short, for a last attempt.
            let _ = self.ended.recv_timeout(if is_settled {
                settings.long_pause()
            } else {
                settings.poll()
            });
        }
    }

    /// Goes all the way from the first read to the last piece.
    fn attempt(&mut self) -> Result<(), Trouble> {
        let shared = Arc::clone(&self.shared);
        let Shared { settings, follower, start, .. } = &*shared;
        let seen = Sighting::of(&follower.target)?;
        if let Some(record) = &seen.record {
            if self.serves_own_likes() && self.note.is_refused(record.history) {
                return Err(Trouble::Rival);
            }
            if self.is_proven(record) {
                start.let_serve();
                // Listing the target would only slow the rest of the start down.
                self.wait_for_node()?;
            }
        }
        let seen = self.wait_for_silence(seen)?;
        start.tell(format!("listing the backup {}", follower.target), 0, settings.step_time_max());
        let catalog = Catalog::read(&follower.target)?;
        let record = seen.record.as_ref();
        let history = History::latest(&catalog, record.map(|record| record.history))?;
        let id = self.claim(history.as_ref(), record)?;
        follower.metrics.resume(history.as_ref().and_then(History::complete));

        let unproven = history.filter(|history| {
            !record.is_some_and(|record| self.is_proven(record) && record.covers(history.end()))
        });
        let mut merged = None;
        if let Some(history) = &unproven {
            if start.is_waiting() {
                merged = Some(self.merge(history)?);
            } else {
                self.compare(history, &seen, id)?;
            }
        }
        drop(unproven);
        // The lock comes after the merge. So a target that can only be read is still merged, and a node that fails in the
        // merge keeps no other node out.
        let lock = self.take_lock(&seen, id)?;
        let result = self.own(&lock, id, merged, catalog);
        lock.release();
        result
    }

    /// Whether the node serves, or will serve, likes that are not from the target.
    fn serves_own_likes(&self) -> bool {
        self.shared.has_likes || !self.shared.start.is_waiting()
    }

    /// Whether the node has all that the pieces of a lock's owners have.
    fn is_proven(&self, record: &Record) -> bool {
        let proof = record.proof.zip(self.journal.as_deref());
        self.owned == Some(record.history) && record.process == self.claimant.process
            || proof.is_some_and(|(proof, journal)| store::passes(proof, self.id, journal))
    }

    /// Whether the lock is that of another process, which is not known to have ended.
    fn may_be_running(&self, record: &Record) -> bool {
        // An empty folder can get the identity of a removed one, and must wait like any other.
        let is_predecessor =
            record.seat.is_some() && record.seat == self.claimant.seat && self.is_proven(record);
        !record.is_released && record.process != self.claimant.process && !is_predecessor
    }

    fn wait_for_node(&mut self) -> Result<Running, Trouble> {
        if self.running.is_none() {
            self.running = self.runs.recv().ok();
        }
        self.running.clone().ok_or(Trouble::Late)
    }

    /// Waits until no other process has the lock. Only a node without likes waits for a process that runs.
    fn wait_for_silence(&mut self, mut seen: Sighting) -> Result<Sighting, Trouble> {
        let shared = Arc::clone(&self.shared);
        let Shared { settings, follower, start, .. } = &*shared;
        let target = &follower.target;
        let mut silent_polls = 0;
        let mut signs_of_life = 0;
        while let Some(record) = seen.record.as_ref().filter(|record| self.may_be_running(record))
            && silent_polls < SILENT_POLLS
        {
            let name = &record.name;
            if signs_of_life < SIGNS_OF_LIFE_MIN {
                let doing = format!(
                    "waiting for the backup: checking for up to 30 seconds whether the node {name:?} still writes to {target}"
                );
                start.tell(doing, 0, settings.poll() + settings.patience());
            } else if self.serves_own_likes() {
                self.note.refuse(record.history);
                return Err(Trouble::Rival);
            } else {
                let reason = format!(
                    "another node, {name:?}, writes to {target}; this node takes over when that node stops; unless this \
                     node replaces that one, set --backup to a new target"
                );
                start.complain(&reason, Instant::now());
            }
            follower.metrics.succeed(TASK);
            *shared.lock_due.lock() =
                Some(Instant::now() + settings.poll() * (SILENT_POLLS - silent_polls));
            std::thread::sleep(settings.poll());
            // A node that has not started has nothing to save.
            if shared.is_stopping.load(Ordering::Relaxed) && self.wait_for_node().is_err() {
                return Err(Trouble::Late);
            }
            let present = Sighting::of(target)?;
            silent_polls = if present.is_same_as(&seen) { silent_polls + 1 } else { 0 };
            signs_of_life += u32::from(silent_polls == 0);
            seen = present;
        }
        Ok(seen)
    }

    /// The id of the history that this node continues or begins. Fails if the node must keep out of the target.
    fn claim(
        &mut self,
        history: Option<&History<'_>>,
        record: Option<&Record>,
    ) -> Result<u64, Trouble> {
        let has_complete = history.and_then(History::complete).is_some();
        if !has_complete
            && !self.serves_own_likes()
            && record.is_some_and(|record| record.has_stored)
        {
            return Err(Trouble::Emptied);
        }
        // A copy of a data folder has the id of the node too, so a new history must not take that id.
        let Some(History { cluster, .. }) = history else { return Ok(random_id()) };
        if !self.serves_own_likes() {
            return Ok(cluster.id);
        }
        if !self.note.is_own(cluster.id) && !cluster.has_any(&[self.id]) {
            return Err(Trouble::Foreign);
        }
        // Another node has had the lock and has written pieces, while this one was cut off or stood still.
        let was_replaced =
            |record: &Record| record.history == cluster.id && !self.is_proven(record);
        if self.owned == Some(cluster.id) && record.is_some_and(was_replaced) {
            self.note.refuse(cluster.id);
        }
        if self.note.is_refused(cluster.id) { Err(Trouble::Rival) } else { Ok(cluster.id) }
    }

    /// Merges the history into a node that has not started yet.
    fn merge(&self, history: &History<'_>) -> Result<Merged, Trouble> {
        let Shared { settings, follower, start, .. } = &*self.shared;
        let began = Instant::now();
        let fresh = start.with_store(|store| Ok(store.fresh_state()))?;
        let merged = history.for_each_block(Order::OldestFirst, |block, percent| {
            let doing = format!("restoring the backup {}, {percent}% done", follower.target);
            start.tell(doing, percent, settings.step_time_max());
            start.with_store(|store| match &fresh {
                Some(fresh) => store.merge_into(fresh, block),
                None => store.merge(block),
            })
        });
        // A node with likes serves even after a failure, and must not show the likes of a merged deletion then.
        let ended = if fresh.is_none() { start.with_store(Store::end_merge) } else { Ok(()) };
        merged.and(ended)?;
        let until = history.complete().and_then(|series| series.point(Timestamp::MAX));
        Ok(Merged { fresh, is_one_series: history.is_one_series(), until, began })
    }

    /// Fails if a node that already serves lacks something of the history. Merges happen only at a start.
    fn compare(&mut self, history: &History<'_>, seen: &Sighting, id: u64) -> Result<(), Trouble> {
        let cluster = self.wait_for_node()?.cluster;
        let compared = history.for_each_block(Order::NewestFirst, |block, _| {
            if cluster.node().state().lacking(block) == 0 { Ok(()) } else { Err(Trouble::Lacking) }
        });
        // A separate follower has written after the proof, so the next start would not merge.
        if matches!(compared, Err(Trouble::Lacking))
            && seen.record.as_ref().is_some_and(|record| self.is_proven(record))
        {
            let lock = self.take_lock(seen, id)?;
            lock.void_proof()?;
            lock.release();
        }
        compared
    }

    /// Repeats a failed write, so that an outage does not repeat the merge. Fails if another node was faster.
    fn take_lock(&self, seen: &Sighting, history: u64) -> Result<Arc<Lock>, Trouble> {
        let Shared { settings, follower, start, is_stopping, .. } = &*self.shared;
        let deadline = Instant::now() + settings.patience();
        start.tell(
            format!("taking the lock of the backup {}", follower.target),
            99,
            settings.patience(),
        );
        loop {
            match Lock::take(follower, settings, seen, &self.claimant, history) {
                Err(trouble @ Trouble::Target(_)) if !is_stopping.load(Ordering::Relaxed) => {
                    follower.metrics.fail(TASK, trouble.to_string());
                    let remedy = trouble.remedy(self.serves_own_likes());
                    start.complain(&format!("{trouble}; {remedy}"), deadline);
                    std::thread::sleep(settings.poll());
                }
                taken => return taken,
            }
        }
    }

    /// Lets the node serve, and writes pieces until the node stops or the lock is lost.
    fn own(
        &mut self,
        lock: &Arc<Lock>,
        history: u64,
        merged: Option<Merged>,
        catalog: Catalog<'_>,
    ) -> Result<(), Trouble> {
        let shared = Arc::clone(&self.shared);
        let Shared { settings, follower, start, end, .. } = &*shared;
        if !self.serves_own_likes() {
            std::thread::sleep(settings.settling());
            lock.renew()?;
        }
        // The note comes first, because a folder with likes and without the note would find the history foreign.
        self.note.adopt(history);
        let has_merged = merged.is_some();
        merged.map(|merged| self.save(merged)).transpose()?;
        self.owned = Some(history);
        follower.metrics.succeed(TASK);
        follower.metrics.set_lacking(false);
        *shared.trouble.lock() = None;
        start.let_serve();

        let Running { cluster, first_cursor } = self.wait_for_node()?;
        // A node that had likes before the merge may have more than the series, and so it replays them.
        let cursor = has_merged.then(|| first_cursor.unwrap_or_else(|| START.to_owned()));
        let source = OwnNode {
            cluster,
            id: self.id,
            history,
            lock: Arc::clone(lock),
            runtime: Arc::clone(&shared.runtime),
        };
        let sources: [Box<dyn Source>; 2] = [Box::new(source.clone()), Box::new(source)];
        if shared.is_stopping.load(Ordering::Relaxed) {
            // A pause may have taken the first message.
            let _ = end.send(Ok(()));
        }
        Ok(follow::run(follower, catalog, cursor, sources, (end.clone(), &self.ended))?)
    }

    fn save(&self, Merged { fresh, is_one_series, until, began }: Merged) -> Result<(), Trouble> {
        let Shared { follower, start, .. } = &*self.shared;
        if let Some(fresh) = fresh {
            start.tell(
                format!("saving the likes of the backup {}", follower.target),
                99,
                Duration::ZERO,
            );
            start.with_store(|store| store.adopt(fresh).map_err(Trouble::Disk))?;
            start.progress.send_modify(|progress| progress.equals_backup = is_one_series);
        }
        let seconds = began.elapsed().as_secs_f64();
        let target = follower.target.to_string();
        match until.map(|until| format!("{until:.3}")) {
            Some(until) => tracing::warn!(
                target,
                until,
                seconds,
                "restored the backup; if this node has lost data, repeat the deletions and erasures since that time"
            ),
            None => tracing::warn!(
                target,
                seconds,
                "restored the backup, which has only a part of the likes, because its first full backup was never finished"
            ),
        }
        Ok(())
    }
}
