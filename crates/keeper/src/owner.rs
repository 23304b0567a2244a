//! The thread that becomes the owner of a target, and then writes to it.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::Receiver;
use std::time::Instant;

use jiff::Timestamp;
use likewise_archive::catalog::{self, Catalog};
use likewise_archive::follow::End;
use likewise_archive::target::Target;
use likewise_changes::log::{Log, TailError};
use likewise_check::facts::BackupTrouble;

use crate::decisions::{Claim, HistoryFacts, Holding, LockFacts, SiteFacts, is_claimed};
use crate::lock::Claimant;
use crate::note::Note;
use crate::reading::{History, Pace};
use crate::settings::{random_id, today};
use crate::shared::{Shared, TASK};
use crate::sighting::Sighting;
use crate::start::Running;
use crate::store;
use crate::trouble::Trouble;

mod leaving;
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
    /// Whether the node has `--cluster`.
    pub(crate) has_peers: bool,
    /// How many pieces the node can read at once.
    pub(crate) pace: Pace,
    pub(crate) has_read_lock: bool,
    /// See [`LockFacts::may_have_gone_back`].
    pub(crate) may_have_gone_back: bool,
    /// Whether the node has been refilled since it last had the lock.
    pub(crate) is_refilled: bool,
}

impl Owner {
    /// Runs until the node stops, or until only a restart can help.
    pub(crate) fn run(mut self) {
        let shared = Arc::clone(&self.shared);
        let Shared { settings, follower, start, .. } = &*shared;
        // The time of the start counts as the beginning of a first failure.
        let deadline = Instant::now() + settings.failure_time_max();
        while !shared.is_abandoned() {
            let was_stopping = shared.is_stopping.load(Ordering::Relaxed);
            let Err(trouble) = self.attempt() else { return };
            let problem = trouble.to_string();
            let remedy = trouble.remedy(self.shared.serves_own_likes());
            let is_settled =
                trouble.is_final() || trouble.is_lasting() || trouble.is_wrong_target();
            follower.metrics.fail(TASK, problem.clone());
            start.complain(
                &format!("{problem}; {remedy}"),
                if is_settled { Instant::now() } else { deadline },
            );
            *shared.trouble.lock() = is_settled.then_some(BackupTrouble { problem, remedy });
            if matches!(trouble, Trouble::Replaced) {
                return self.leave();
            }
            if trouble.is_final() || was_stopping {
                return;
            }
            // The end of the node cuts this pause short, for a last attempt.
            let _ = self.ended.recv_timeout(if trouble.is_lasting() {
                settings.long_pause()
            } else if is_settled {
                settings.tick
            } else {
                settings.poll()
            });
        }
    }

    /// Goes all the way from the first read to the last piece.
    fn attempt(&mut self) -> Result<(), Trouble> {
        let shared = Arc::clone(&self.shared);
        let Shared { settings, follower, start, .. } = &*shared;
        let target = shared.repeating_target(settings.step_time_max());
        let seen = self.read_lock(&target)?;
        self.report_old_disk(&seen)?;
        let is_refused =
            seen.record.as_ref().is_some_and(|lock| self.note.is_refused(lock.history));
        if is_refused && self.shared.serves_own_likes() {
            return Err(Trouble::Rival);
        }
        if self.lock_facts(&seen).is_proven() {
            start.let_serve();
            // Listing the target would only slow the rest of the start down.
            self.wait_for_node()?;
        }
        self.check_site(&seen)?;
        let seen = self.wait_for_silence(seen, &target)?;
        // The writer of a long wait may have got its first tokens meanwhile.
        self.check_site(&seen)?;
        start.tell(format!("listing the backup {}", follower.target), 0, settings.step_time_max());
        let catalog = Catalog::read(&target)?;
        let record = seen.record.as_ref();
        let history = History::latest(&catalog, record.map(|record| record.history))?;
        let id = self.claim(history.as_ref(), &seen, &catalog)?;
        let complete = history.as_ref().and_then(History::complete);
        follower.metrics.resume(complete);
        shared.point_at_start.get_or_init(|| complete?.point(Timestamp::MAX));

        let mut merged = None;
        if let Some(history) = &history {
            let is_announced = record.is_some_and(|record| record.covers(history.end()));
            let has_all = is_announced && self.lock_facts(&seen).is_proven();
            if !has_all && start.is_waiting() {
                merged = Some(self.merge(history)?);
            } else if !has_all {
                self.refill(history, &seen)?;
            }
            if let Some(complete) = complete.filter(|_| !has_all) {
                follower.metrics.note_read_back(complete.name);
            }
        }
        // The lock comes after the merge. So a target that can only be read is still merged, and a node that fails in the
        // merge keeps no other node out.
        let lock = self.take_lock(&seen, id, complete)?;
        drop(history);
        let result = self.own(&lock, id, merged, catalog);
        *shared.saved.lock() = None;
        match lock.release() {
            Holding::Held => {}
            // The last piece may have arrived after the takeover.
            Holding::Lost => self.save_late_if_stopping()?,
            Holding::GoneBack => self.may_have_gone_back = true,
        }
        result
    }

    /// Until the target has answered once, its address may be wrong, and a node with likes must not wait long for it.
    fn read_lock(&mut self, repeating: &Target) -> Result<Sighting, Trouble> {
        let Shared { follower, writer_file, .. } = &*self.shared;
        if self.has_read_lock {
            return Ok(writer_file.read(repeating)?);
        }
        let seen = writer_file.read_first(&follower.target)?;
        self.has_read_lock = true;
        Ok(seen)
    }

    /// What the journal says about the proof in the lock. `None` unless the lock has a proof of this node.
    fn check_proof(&self, seen: &Sighting) -> Option<Result<(), TailError>> {
        store::check_proof(seen.record.as_ref()?.proof?, self.id, self.journal.as_deref()?)
    }

    /// Tells the node once if its journal lacks records that the node itself has backed up. A merge of the backup does not make up
    /// for that, because a voter may have confirmed writes after the last piece.
    fn report_old_disk(&mut self, seen: &Sighting) -> Result<(), Trouble> {
        let is_old = matches!(self.check_proof(seen), Some(Err(TailError::Diverged)));
        let is_news = is_old && !self.shared.has_old_disk.swap(true, Ordering::SeqCst);
        // A node that has not started yet hears of the old disk in `Keeper::mark_beginning`.
        if is_news && !self.shared.start.is_waiting() {
            self.wait_for_node()?.cluster.node().distrust_data();
        }
        Ok(())
    }

    fn lock_facts(&self, seen: &Sighting) -> LockFacts {
        let Some(record) = &seen.record else { return LockFacts::default() };
        LockFacts {
            is_held: !record.is_released,
            is_own_process: record.process == self.claimant.process,
            is_own_folder: record.folder_identity.is_some()
                && record.folder_identity == self.claimant.folder_identity,
            has_owned_history: self.owned == Some(record.history),
            passes_proof: matches!(self.check_proof(seen), Some(Ok(()))),
            may_have_gone_back: self.may_have_gone_back,
        }
    }

    fn site_facts(&self, seen: &Sighting) -> SiteFacts {
        let Shared { settings, access, .. } = &*self.shared;
        let is_claimed = is_claimed(settings.claim, today());
        let Some(record) = &seen.record else {
            return SiteFacts { is_claimed, ..SiteFacts::default() };
        };
        SiteFacts {
            has_writer: true,
            has_other_tokens: !record.site.is_empty()
                && !record.site.has_any(&access.token_hashes()),
            was_continued: self.note.is_own(record.history),
            is_claimed,
        }
    }

    /// Fails if this empty node would get the likes of another site.
    fn check_site(&self, seen: &Sighting) -> Result<(), Trouble> {
        let must_wait = self.site_facts(seen).must_wait(self.shared.serves_own_likes());
        if must_wait { Err(Trouble::OtherTokens) } else { Ok(()) }
    }

    fn wait_for_node(&mut self) -> Result<Running, Trouble> {
        if self.running.is_none() {
            self.running = self.runs.recv().ok();
        }
        self.running.clone().ok_or(Trouble::Late)
    }

    /// The id of the history that this node continues or begins. Fails if the node must keep out of the target.
    fn claim(
        &self,
        history: Option<&History<'_>>,
        seen: &Sighting,
        catalog: &Catalog<'_>,
    ) -> Result<u64, Trouble> {
        // A copy of a data folder has the id of the node too, so a new history must not take that id.
        let id = history.map_or_else(random_id, History::id);
        let record = seen.record.clone().unwrap_or_default();
        let missing_point = record.missing_point(catalog);
        let has_own_likes = self.shared.serves_own_likes();
        let searches = history.is_none() && !has_own_likes;
        let below = searches.then(|| catalog::backup_below(&self.shared.follower.target)).flatten();
        let facts = HistoryFacts {
            exists: history.is_some(),
            is_complete: history.and_then(History::complete).is_some(),
            was_complete: record.has_stored,
            lacks_last_point: record.is_released && missing_point.is_some(),
            is_own: self.note.is_own(id) || history.is_some_and(|found| found.names_node(self.id)),
            is_refused: self.note.is_refused(id),
            node_lacks_end: self.shared.lacks_end(),
            has_backup_below: below.is_some(),
            site: self.site_facts(seen),
        };
        let is_unfinished = facts.exists && !facts.is_complete;
        let gap = match missing_point {
            Some(point) => Some(Trouble::MissingPoint(point)),
            None => is_unfinished.then_some(Trouble::Unfinished),
        };
        match facts.claim(has_own_likes, self.has_peers) {
            Claim::Begin | Claim::Continue => {
                if let Some(gap) = gap {
                    tracing::warn!(
                        target = self.shared.follower.target.to_string(),
                        "{gap}; if this node lacks likes, run `likewise restore` with a complete backup"
                    );
                }
                Ok(id)
            }
            Claim::Emptied => Err(Trouble::Emptied),
            Claim::MissingPoint => Err(gap.expect("only a missing point gives this claim")),
            Claim::Unfinished => Err(Trouble::Unfinished),
            Claim::Foreign => Err(Trouble::Foreign),
            Claim::Rival => Err(Trouble::Rival),
            Claim::TooDeep => Err(Trouble::TooDeep(below.unwrap_or_default())),
            Claim::NoRefill => Err(Trouble::NoRefill),
            Claim::Unclaimed => Err(Trouble::Unclaimed),
        }
    }
}
