//! Snapshots that remove the ids of erased users from the disk, within [`Options::erase_within`].
//!
//! A start can't know how much of that time is left, because the clock may have jumped. So it takes the snapshots for
//! earlier erasures at once, in the background. If the previous process ended before it had done so, the start takes them
//! before the node serves: no frequency of restarts keeps an id on the disk.

use super::{Core, Event};
use crate::disk::Disk;
#[cfg(doc)]
use crate::journal::Options;
use crate::limits::ERASE_STEPS;
use crate::sync::Instant;

/// An empty file that exists while a process removes, in the background, the ids that it has found at its start. Errors
/// with this file are ignored: without it, the next start tries in the background again.
const MARKER_NAME: &str = "erasing";

impl<D: Disk, F: FnMut(Event) + Send + 'static> Core<D, F> {
    /// Resumes the erasures of earlier processes.
    pub(super) fn resume_erasures(&mut self) {
        let clean = self.state.clean_snapshot();
        if clean == 0 {
            return;
        }
        // The marker goes first, so that a snapshot which kills the process can't prevent every start.
        let was_interrupted = self.journal.disk.remove(MARKER_NAME).is_ok();
        while was_interrupted && self.has_files_before(clean) {
            if self.take_snapshot().is_err() {
                // The attempt in the background reports the error.
                break;
            }
        }
        if self.has_files_before(clean) {
            self.resumed_erasures = Some(clean);
            let disk = &self.journal.disk;
            let _ = disk.create(MARKER_NAME).and_then(|_| disk.sync_folder());
        }
    }

    /// Removes the marker if the erasures of earlier processes are complete.
    pub(super) fn end_resumed_erasures(&mut self) {
        if self.resumed_erasures.is_some_and(|clean| !self.has_files_before(clean)) {
            self.resumed_erasures = None;
            let _ = self.journal.disk.remove(MARKER_NAME);
        }
    }

    /// When erasures need the next snapshot.
    pub(super) fn next_erasing_snapshot(&self) -> Option<Instant> {
        if self.resumed_erasures.is_some() {
            return Some(self.snapshot_began);
        }
        let is_needed = self.has_files_before(self.state.clean_snapshot());
        is_needed.then(|| self.snapshot_began + self.journal.options.erase_within / ERASE_STEPS)
    }

    const fn has_files_before(&self, snapshot: u64) -> bool {
        self.journal.stats.oldest_snapshot < snapshot
    }
}
