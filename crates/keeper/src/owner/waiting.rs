//! Waits until no other process has the lock, and takes the lock.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use super::Owner;
use crate::decisions::{Waiting, Watch};
use crate::lock::{Lock, Sighting};
use crate::shared::{Shared, TASK};
use crate::trouble::Trouble;

impl Owner {
    /// Waits until no other process has the lock. Only a node without likes waits for a process that runs.
    pub(super) fn wait_for_silence(&mut self, mut seen: Sighting) -> Result<Sighting, Trouble> {
        let shared = Arc::clone(&self.shared);
        let Shared { settings, follower, start, .. } = &*shared;
        let target = &follower.target;
        let mut watch = Watch::default();
        while let Some(record) = &seen.record {
            let name = &record.name;
            match watch.decide(self.lock_facts(&seen), self.serves_own_likes()) {
                Waiting::Over => break,
                Waiting::Checking => {
                    let doing = format!(
                        "waiting for the backup: checking for up to 30 seconds whether the node {name:?} still writes to {target}"
                    );
                    start.tell(doing, 0, settings.poll() + settings.failure_time_max());
                }
                Waiting::UntilItStops => {
                    let reason = format!(
                        "another node, {name:?}, writes to {target}; this node takes over when that node stops; unless this \
                         node replaces that one, set --backup to a new target"
                    );
                    start.complain(&reason, Instant::now());
                }
                Waiting::KeepOut => {
                    self.note.refuse(record.history);
                    return Err(Trouble::Rival);
                }
            }
            follower.metrics.succeed(TASK);
            *shared.lock_due.lock() = Some(Instant::now() + settings.poll() * watch.polls_left());
            std::thread::sleep(settings.poll());
            // A node that has not started has nothing to save.
            if shared.is_stopping.load(Ordering::Relaxed) && self.wait_for_node().is_err() {
                return Err(Trouble::Late);
            }
            let present = Sighting::of(target)?;
            watch.count_poll(!present.is_same_as(&seen));
            seen = present;
        }
        Ok(seen)
    }

    /// Repeats a failed write, so that an outage does not repeat the merge. Fails if another node was faster.
    pub(super) fn take_lock(&self, seen: &Sighting, history: u64) -> Result<Arc<Lock>, Trouble> {
        let Shared { settings, follower, start, is_stopping, .. } = &*self.shared;
        let deadline = Instant::now() + settings.failure_time_max();
        start.tell(
            format!("taking the lock of the backup {}", follower.target),
            99,
            settings.failure_time_max(),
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
}
