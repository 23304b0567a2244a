//! Writes to a target whose lock this process has.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use likewise_archive::catalog::Catalog;
use likewise_archive::follow;
use likewise_archive::source::{START, Source};

use super::Owner;
use super::merging::Merged;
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
        if !self.serves_own_likes() {
            std::thread::sleep(settings.read_back_delay());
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
}
