//! The thread that becomes the owner of a target, and then writes to it.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::Receiver;
use std::time::Instant;

use likewise_archive::catalog::Catalog;
use likewise_archive::follow::End;
use likewise_changes::log::Log;
use likewise_check::facts::BackupTrouble;

use crate::lock::{Claimant, Record, Sighting};
use crate::note::Note;
use crate::reading::History;
use crate::settings::random_id;
use crate::shared::{Shared, TASK};
use crate::start::Running;
use crate::store;
use crate::trouble::Trouble;

mod waiting;
mod merging;
mod writing;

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

impl Owner {
    /// Runs until the node stops, or until only a restart can help.
    pub(crate) fn run(mut self) {
        let shared = Arc::clone(&self.shared);
        let Shared { settings, follower, start, .. } = &*shared;
        // The time of the start counts as the beginning of a first failure.
        let deadline = Instant::now() + settings.failure_time_max();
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
        let is_predecessor = record.folder_identity.is_some()
            && record.folder_identity == self.claimant.folder_identity
            && self.is_proven(record);
        !record.is_released && record.process != self.claimant.process && !is_predecessor
    }

    fn wait_for_node(&mut self) -> Result<Running, Trouble> {
        if self.running.is_none() {
            self.running = self.runs.recv().ok();
        }
        self.running.clone().ok_or(Trouble::Late)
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
        let Some(history) = history else { return Ok(random_id()) };
        if !self.serves_own_likes() {
            return Ok(history.id());
        }
        if !self.note.is_own(history.id()) && !history.names_node(self.id) {
            return Err(Trouble::Foreign);
        }
        // Another node has had the lock and has written pieces, while this one was cut off or stood still.
        let was_replaced =
            |record: &Record| record.history == history.id() && !self.is_proven(record);
        if self.owned == Some(history.id()) && record.is_some_and(was_replaced) {
            self.note.refuse(history.id());
        }
        if self.note.is_refused(history.id()) { Err(Trouble::Rival) } else { Ok(history.id()) }
    }
}
