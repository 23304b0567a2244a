//! The thread that becomes the owner of a target, and then writes to it.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::Receiver;
use std::time::Instant;

use likewise_archive::catalog::Catalog;
use likewise_archive::follow::End;
use likewise_changes::log::Log;
use likewise_check::facts::BackupTrouble;

use crate::decisions::{Claim, HistoryFacts, LockFacts};
use crate::lock::{Claimant, Sighting};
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
        let is_refused =
            seen.record.as_ref().is_some_and(|lock| self.note.is_refused(lock.history));
        if is_refused && self.serves_own_likes() {
            return Err(Trouble::Rival);
        }
        if self.lock_facts(&seen).is_proven() {
            start.let_serve();
            // Listing the target would only slow the rest of the start down.
            self.wait_for_node()?;
        }
        let seen = self.wait_for_silence(seen)?;
        start.tell(format!("listing the backup {}", follower.target), 0, settings.step_time_max());
        let catalog = Catalog::read(&follower.target)?;
        let record = seen.record.as_ref();
        let history = History::latest(&catalog, record.map(|record| record.history))?;
        let id = self.claim(history.as_ref(), &seen)?;
        follower.metrics.resume(history.as_ref().and_then(History::complete));

        let mut merged = None;
        if let Some(history) = history {
            let is_announced = record.is_some_and(|record| record.covers(history.end()));
            let has_all = is_announced && self.lock_facts(&seen).is_proven();
            if !has_all && start.is_waiting() {
                merged = Some(self.merge(&history)?);
            } else if !has_all {
                self.compare(&history, &seen)?;
            }
        }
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

    fn lock_facts(&self, seen: &Sighting) -> LockFacts {
        let Some(record) = &seen.record else { return LockFacts::default() };
        let passes_proof = match (record.proof, self.journal.as_deref()) {
            (Some(proof), Some(journal)) => store::passes(proof, self.id, journal),
            _ => false,
        };
        LockFacts {
            is_held: !record.is_released,
            is_own_process: record.process == self.claimant.process,
            is_own_folder: record.folder_identity.is_some()
                && record.folder_identity == self.claimant.folder_identity,
            has_owned_history: self.owned == Some(record.history),
            passes_proof,
        }
    }

    fn wait_for_node(&mut self) -> Result<Running, Trouble> {
        if self.running.is_none() {
            self.running = self.runs.recv().ok();
        }
        self.running.clone().ok_or(Trouble::Late)
    }

    /// The id of the history that this node continues or begins. Fails if the node must keep out of the target.
    fn claim(&mut self, history: Option<&History<'_>>, seen: &Sighting) -> Result<u64, Trouble> {
        // A copy of a data folder has the id of the node too, so a new history must not take that id.
        let id = history.map_or_else(random_id, History::id);
        if self.owned == Some(id) && self.lock_facts(seen).was_replaced() {
            self.note.refuse(id);
        }
        let facts = HistoryFacts {
            exists: history.is_some(),
            is_complete: history.and_then(History::complete).is_some(),
            was_complete: seen.record.as_ref().is_some_and(|record| record.has_stored),
            is_own: self.note.is_own(id) || history.is_some_and(|found| found.names_node(self.id)),
            is_refused: self.note.is_refused(id),
        };
        match facts.claim(self.serves_own_likes()) {
            Claim::Begin | Claim::Continue => Ok(id),
            Claim::Emptied => Err(Trouble::Emptied),
            Claim::Foreign => Err(Trouble::Foreign),
            Claim::Rival => Err(Trouble::Rival),
        }
    }
}
