//! Waits until no other process has the lock, and takes the lock.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use likewise_archive::follow::expiry::Expiry;
use likewise_archive::follow::read_back;
use likewise_archive::series::Series;
use likewise_archive::target::Target;

use super::Owner;
use crate::decisions::{AfterFailedWrite, Waiting, Watch};
use crate::lock::Lock;
use crate::settings::SILENT_POLLS;
use crate::shared::{Shared, TASK};
use crate::sighting::Sighting;
use crate::trouble::Trouble;

impl Owner {
    /// Waits until no other process has the lock. Only a node without likes waits for a process that runs.
    pub(super) fn wait_for_silence(
        &mut self,
        mut seen: Sighting,
        target: &Target,
    ) -> Result<Sighting, Trouble> {
        let shared = Arc::clone(&self.shared);
        let Shared { settings, follower, start, writer_file, .. } = &*shared;
        let mut watch = Watch::default();
        while let Some(record) = &seen.record {
            let name = &record.name;
            let facts = self.lock_facts(&seen);
            if facts.is_replaced(self.has_peers) {
                self.save_late_if_stopping()?;
            }
            match watch.decide(facts, shared.serves_own_likes()) {
                Waiting::Over => break,
                Waiting::Checking => {
                    let doing = format!(
                        "waiting for the backup: checking for up to 30 seconds whether the node {name:?} still writes to {target}"
                    );
                    start.tell(doing, 0, settings.step_time_max());
                }
                Waiting::UntilItStops => {
                    let reason = format!(
                        "another node, {name:?}, writes to {target}; this node takes over when that node stops; unless this \
                         node replaces that one, set --backup to a new target"
                    );
                    start.complain(&reason, Instant::now());
                }
                Waiting::KeepOut => return Err(self.keep_out(record.history, &seen)),
            }
            follower.metrics.succeed(TASK);
            *shared.lock_due.lock() = Some(Instant::now() + settings.poll() * watch.polls_left());
            std::thread::sleep(settings.poll());
            if shared.is_abandoned() {
                return Err(Trouble::Late);
            }
            let present = writer_file.read(target)?;
            watch.count_poll(!present.is_same_as(&seen));
            seen = present;
        }
        Ok(seen)
    }

    /// Takes the lock, unless the lock has changed since it was `seen`. Repeats a failed request, so that an outage does not
    /// repeat the merge. `complete` is the latest series, if the node has all of that series.
    pub(super) fn take_lock(
        &self,
        seen: &Sighting,
        history: u64,
        complete: Option<&Series<'_>>,
    ) -> Result<Arc<Lock>, Trouble> {
        let Shared { settings, follower, start, writer_file, .. } = &*self.shared;
        let time_max = settings.failure_time_max();
        let deadline = Instant::now() + time_max;
        start.tell(format!("taking the lock of the backup {}", follower.target), 99, time_max);
        let mut next_expiry = Instant::now();
        loop {
            let present = match writer_file.read(&follower.target) {
                Ok(present) => present,
                Err(error) => {
                    self.outlast(error.into(), deadline)?;
                    continue;
                }
            };
            let facts = self.lock_facts(&present);
            // An earlier attempt of this process may have written the file although it has failed.
            if !present.is_same_as(seen) && !facts.is_own_process {
                return Err(Trouble::Contested);
            }
            let trouble = match Lock::take(&self.shared, &present, &self.claimant, history) {
                Ok(lock) => return Ok(lock),
                Err(trouble) => trouble,
            };
            let has_write_failed = matches!(trouble, Trouble::Target(_));
            self.outlast(trouble, deadline)?;
            if !has_write_failed {
                continue;
            }
            match facts.after_failed_write(self.shared.serves_own_likes()) {
                AfterFailedWrite::WatchAgain => self.watch_again(&present)?,
                AfterFailedWrite::DeleteExpired if Instant::now() >= next_expiry => {
                    self.delete_expired(&present, complete);
                    next_expiry = Instant::now() + settings.long_pause();
                }
                AfterFailedWrite::DeleteExpired | AfterFailedWrite::Nothing => {}
            }
        }
    }

    /// Waits until a failed request may be repeated. A node that stops repeats a request only after a hiccup.
    pub(super) fn outlast(&self, trouble: Trouble, deadline: Instant) -> Result<(), Trouble> {
        if self.shared.is_stopping.load(Ordering::Relaxed) && !trouble.is_hiccup() {
            return Err(trouble);
        }
        if self.shared.pause_after(&trouble.to_string(), deadline) { Ok(()) } else { Err(trouble) }
    }

    /// Returns when the lock has changed, or has been silent once more. Meanwhile the node still names the failed write.
    fn watch_again(&self, seen: &Sighting) -> Result<(), Trouble> {
        let Shared { settings, writer_file, .. } = &*self.shared;
        let target = self.shared.repeating_target(settings.step_time_max());
        for _ in 0..SILENT_POLLS {
            std::thread::sleep(settings.poll());
            if self.shared.is_abandoned() {
                return Err(Trouble::Late);
            }
            if !writer_file.read(&target)?.is_same_as(seen) {
                break;
            }
        }
        Ok(())
    }

    /// Makes room in a target that may be too full for the lock. The lock must stay as it was `seen`.
    fn delete_expired(&self, seen: &Sighting, complete: Option<&Series<'_>>) {
        let Shared { follower, writer_file, .. } = &*self.shared;
        let Some(complete) = complete else { return };
        let expiry = Expiry { follower, complete, next: None };
        let permit = || {
            let is_unchanged = writer_file.read(&follower.target)?.is_same_as(seen);
            if is_unchanged { Ok(()) } else { Err(Trouble::Contested.ending_follower()) }
        };
        let deleted = read_back::at_once(follower, complete)
            .and_then(|()| expiry.delete(|| Ok(self.shared.second_clock()), permit));
        if let Err(error) = deleted {
            tracing::warn!("backup: can't delete old backups to make room: {error}");
        }
    }
}
