//! Gives up a history that another node continues, and leaves the last changes for that node.

use std::sync::atomic::Ordering;
use std::time::Instant;

use likewise_archive::late;

use super::Owner;
use crate::shared::TASK;
use crate::sighting::Sighting;
use crate::source::read_page;
use crate::trouble::Trouble;

impl Owner {
    /// Notes that this node must keep out of a history, and returns the reason.
    pub(super) fn keep_out(&mut self, history: u64, seen: &Sighting) -> Trouble {
        self.note.refuse(history);
        let is_replaced = self.lock_facts(seen).is_replaced(self.has_peers);
        if is_replaced { Trouble::Replaced } else { Trouble::Rival }
    }

    /// Asks the node to stop, and saves its last changes once it has no clients.
    pub(super) fn leave(&self) {
        let shared = &self.shared;
        shared.is_replaced.send_replace(true);
        while !shared.is_stopping.load(Ordering::Relaxed) {
            // The keeper sends a message when the node stops.
            let _ = self.ended.recv();
        }
        match self.save_late_if_stopping() {
            Ok(()) => shared.follower.metrics.succeed(TASK),
            Err(trouble) => tracing::warn!("backup: can't save the last changes: {trouble}"),
        }
    }

    /// Writes a late file for the history whose lock this process has lost. A node that stops has no time to find out whether
    /// it gets the lock back, and a needless late file does no harm.
    pub(super) fn save_late_if_stopping(&self) -> Result<(), Trouble> {
        let shared = &self.shared;
        let (Some(history), Some(running)) = (self.owned, &self.running) else { return Ok(()) };
        if self.has_peers || !shared.is_stopping.load(Ordering::Relaxed) {
            return Ok(());
        }
        let mut cursor = shared.safe_cursor.lock().clone();
        let page = |cursor: &str| read_page(shared, &running.cluster, cursor);
        while let Err(error) = late::save(&shared.follower.target, history, &mut cursor, page) {
            self.outlast(error.into(), Instant::now())?;
        }
        *shared.safe_cursor.lock() = cursor;
        Ok(())
    }
}
