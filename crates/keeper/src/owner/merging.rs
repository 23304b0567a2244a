//! Brings the likes of a history into a node that starts, or compares them with those of a node that serves.

use std::time::{Duration, Instant};

use jiff::Timestamp;
use likewise_state::state::State;

use super::Owner;
use crate::decisions::AfterLack;
use crate::reading::{History, Order};
use crate::shared::{Shared, TASK};
use crate::sighting::Sighting;
use crate::store::Store;
use crate::trouble::Trouble;

/// What a merge has left to do once the node has the lock.
pub(super) struct Merged {
    /// The state that an empty node has yet to save.
    fresh: Option<State>,
    is_one_series: bool,
    /// The last restore point.
    until: Option<Timestamp>,
    began: Instant,
}

impl Owner {
    /// Merges the history into a node that has not started yet.
    pub(super) fn merge(&self, history: &History<'_>) -> Result<Merged, Trouble> {
        let Shared { settings, follower, start, .. } = &*self.shared;
        let began = Instant::now();
        let fresh = start.with_store(|store| Ok(store.fresh_state()))?;
        let merged = history.for_each_block(Order::OldestFirst, self.pace, |block, percent| {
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
    pub(super) fn compare(
        &mut self,
        history: &History<'_>,
        seen: &Sighting,
    ) -> Result<(), Trouble> {
        let cluster = self.wait_for_node()?.cluster;
        let compared = history.for_each_block(Order::NewestFirst, self.pace, |block, _| {
            self.shared.follower.metrics.succeed(TASK);
            if cluster.node().state().lacking(block) == 0 { Ok(()) } else { Err(Trouble::Lacking) }
        });
        if !matches!(compared, Err(Trouble::Lacking)) {
            return compared;
        }
        let has_proof = seen.record.as_ref().is_some_and(|record| record.proof.is_some());
        match self.lock_facts(seen).after_lack() {
            AfterLack::KeepOut => {
                self.note.refuse(history.id());
                return Err(Trouble::Rival);
            }
            AfterLack::VoidProof if has_proof => {
                let lock = self.take_lock(seen, history.id(), None)?;
                lock.void_proof()?;
                lock.release();
            }
            AfterLack::VoidProof | AfterLack::Report => {}
        }
        Err(Trouble::Lacking)
    }

    /// Makes the merged likes of an empty node durable, and tells the operator of the merge.
    pub(super) fn save(
        &self,
        Merged { fresh, is_one_series, until, began }: Merged,
    ) -> Result<(), Trouble> {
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
