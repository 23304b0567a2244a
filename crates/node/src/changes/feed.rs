//! The log in place of a journal, for the change feed of a node that keeps everything in memory.

use std::sync::atomic::Ordering;
use std::time::Instant;

use likewise_changes::log::{Bookmark, Excerpt, Log, Position, Size, TailError};

use super::Changes;

/// A position counts changes, and the number of the log stands for the run.
impl Log for Changes {
    /// Also starts the recording, which goes on as if a subscriber had just left.
    fn end(&self) -> Bookmark {
        let mut log = self.log();
        self.recording.store(true, Ordering::Release);
        log.idle_since = Instant::now();
        let position = Position { record: log.changes, ..Position::default() };
        Bookmark { run: log.number.into(), seen: log.changes, position }
    }

    fn read(&self, from: Bookmark, size: Size) -> Result<Excerpt, TailError> {
        let mut excerpt = Excerpt { next: from.position, ..Excerpt::default() };
        while !excerpt.is_full(size) {
            let (log, offset) = (self.log(), excerpt.next.record);
            if from.run != u64::from(log.number) || offset > log.changes {
                return Err(TailError::Diverged);
            }
            if offset < log.oldest().max(log.exact_from) {
                return Err(TailError::Expired);
            }
            let Some(batch) = log.batches.get(log.index_of(offset)).cloned() else { break };
            drop(log);
            let skipped = (offset - batch.offset) as usize;
            excerpt.next.record += excerpt.add(&batch.delta, &batch.removals, skipped, size) as u64;
        }
        Ok(excerpt)
    }
}
