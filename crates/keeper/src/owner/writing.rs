//! Writes to a target whose lock this process has.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use likewise_archive::catalog::Catalog;
use likewise_archive::follow;
use likewise_archive::source::{START, Source};

use super::Owner;
use super::merging::Merged;
use crate::late;
use crate::lock::Lock;
use crate::shared::{Shared, TASK};
use crate::source::OwnNode;
use crate::start::Running;
use crate::trouble::Trouble;

impl Owner {
    /// Lets the node serve, and writes pieces until the node stops or the lock is lost.
    pub(super) fn own(
        &mut self,
        lock: &Arc<Lock>,
        history: u64,
        merged: Option<Merged>,
        catalog: Catalog<'_>,
    ) -> Result<(), Trouble> {
        let shared = Arc::clone(&self.shared);
        let Shared { settings, follower, start, end, .. } = &*shared;
        if !shared.serves_own_likes() {
            std::thread::sleep(settings.lock_check_delay());
            while let Err(trouble) = lock.renew() {
                if !trouble.is_hiccup() {
                    return Err(trouble);
                }
                self.outlast(trouble, Instant::now())?;
            }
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
        let has_lost_records = self.may_have_gone_back || self.is_refilled;
        (self.may_have_gone_back, self.is_refilled) = (false, false);
        let cursor = if has_lost_records {
            // The cursor of the series may count records that the journal has lost, and would skip their successors.
            Some(START.to_owned())
        } else if has_merged {
            // A node that had likes before the merge may have more than the series, and so it replays them.
            Some(first_cursor.unwrap_or_else(|| START.to_owned()))
        } else {
            None
        };
        START.clone_into(&mut shared.safe_cursor.lock());
        let source = OwnNode {
            cluster,
            id: self.id,
            history,
            lock: Arc::clone(lock),
            shared: Arc::clone(&shared),
            before_page: Cell::new(None),
        };
        let _watching = late::watch(source.clone());
        let sources: [Box<dyn Source>; 2] = [Box::new(source.clone()), Box::new(source)];
        // The follower of a lost lock may have left its error here.
        self.ended.try_iter().for_each(drop);
        if shared.is_stopping.load(Ordering::Relaxed) {
            // The first message may be gone.
            let _ = end.send(Ok(()));
        }
        Ok(follow::run(follower, catalog, cursor, sources, (end.clone(), &self.ended))?)
    }
}
