//! Brings the likes of a history into a node that starts, or into one that already serves.

use std::sync::Arc;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use likewise_node::node::Node;
use likewise_state::delta::Delta;
use likewise_state::state::State;

use super::Owner;
use crate::decisions::AfterLack;
use crate::late;
use crate::reading::{History, Order};
use crate::refill::Refill;
use crate::settings::random_id;
use crate::shared::{Shared, TASK};
use crate::sighting::Sighting;
use crate::store::Store;
use crate::trouble::Trouble;

/// What a merge has left to do once the node has the lock.
pub(super) struct Merged {
    /// The state that an empty node has yet to save.
    fresh: Option<State>,
    /// Whether the latest series alone has all that was merged.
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
        let target = self.shared.repeating_target(settings.step_time_max());
        let late_names = late::names(&target, history.id())?;
        let merge_block = |block: &Delta, percent| {
            let doing = format!("restoring the backup {}, {percent}% done", follower.target);
            start.tell(doing, percent, settings.step_time_max());
            start.with_store(|store| match &fresh {
                Some(fresh) => store.merge_into(fresh, block),
                None => store.merge(block),
            })
        };
        // The owner reports a bad file once the node serves.
        let merge_late =
            |&name| late::for_each_block(&target, name, |it| merge_block(it, 99)).map(drop);
        let merged = history
            .for_each_block(Order::OldestFirst, self.pace, merge_block)
            .and_then(|()| late_names.iter().try_for_each(merge_late));
        // A node with likes serves even after a failure, and must not show the likes of a merged deletion then.
        let ended = if fresh.is_none() { start.with_store(Store::end_merge) } else { Ok(()) };
        merged.and(ended)?;
        let until = history.complete().and_then(|series| series.point(Timestamp::MAX));
        let is_one_series = history.is_one_series() && late_names.is_empty();
        Ok(Merged { fresh, is_one_series, until, began })
    }

    /// Merges what a node that already serves lacks of the history. The newest changes come first, so that a like never shows
    /// without its later deletion.
    pub(super) fn refill(&mut self, history: &History<'_>, seen: &Sighting) -> Result<(), Trouble> {
        let shared = Arc::clone(&self.shared);
        let Shared { follower, .. } = &*shared;
        let cluster = self.wait_for_node()?.cluster;
        let began = Instant::now();
        let mut refill = Refill::new(&shared, cluster.node());
        let merged = history.for_each_block(Order::NewestFirst, self.pace, |block, _| {
            follower.metrics.succeed(TASK);
            refill.merge(block, || self.begin_refill(history, seen, cluster.node()))
        });
        match merged {
            Ok(()) if refill.has_begun() => tracing::warn!(
                target = follower.target.to_string(),
                seconds = began.elapsed().as_secs_f64(),
                "merged the changes of the backup that this node had lost"
            ),
            Err(Trouble::Target(error)) if refill.has_begun() => {
                return Err(Trouble::Lacking(error.to_string()));
            }
            merged => merged?,
        }
        Ok(())
    }

    /// Fails if the changes that this node lacks are those of a rival.
    fn begin_refill(
        &mut self,
        history: &History<'_>,
        seen: &Sighting,
        node: &Node,
    ) -> Result<(), Trouble> {
        if self.lock_facts(seen).after_lack() == AfterLack::KeepOut {
            return Err(self.keep_out(history.id(), seen));
        }
        self.shared.follower.metrics.set_lacking(true);
        if !self.is_refilled {
            // This also voids the proof. After a crash in the middle of the refill, that proof could pass by mistake.
            node.restart_feed(random_id()).map_err(|error| Trouble::Lacking(error.to_string()))?;
            self.is_refilled = true;
        }
        Ok(())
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
        if self.shared.lacks_end() {
            start.with_store(Store::note_refilled)?;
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
