//! Which files the journal removes, and when.
//!
//! ```text
//! segments    3     4     5     6     7     8
//!                         ^ older snapshot  ^ newest snapshot
//!             └ retained ┘└─ needed for a recovery ─┘
//! ```
//!
//! *Retained* segments stay only for [readers](crate::tail). They go, the oldest first, when they were closed more than
//! [`Options::keep_changes`](super::Options::keep_changes) ago, when they exceed [`RETAINED_BYTES_MAX`], and when the disk
//! gets short of space.

use likewise_state::mistake;

use super::Journal;
use crate::disk::Disk;
use crate::error::JournalError;
use crate::limits::{FREE_SEGMENTS_MIN, FREE_SNAPSHOTS_MIN, RETAINED_BYTES_MAX, SNAPSHOTS_KEPT};
use crate::segment::{self, Segment};
use crate::snapshot;

impl<D: Disk> Journal<D> {
    /// Tells the journal the time, in seconds since 1970. A segment that is closed from now on gets this time.
    pub const fn set_time(&mut self, now: u32) {
        self.options.now = now;
    }

    /// Whether there are segments that only readers need.
    #[must_use]
    pub const fn has_retained(&self) -> bool {
        self.stats.retained_bytes > 0
    }

    /// Removes the retained segments that are due.
    ///
    /// # Errors
    /// [`JournalError::Io`] if one can't be removed. This is harmless, and the next call tries again.
    pub fn expire(&mut self) -> Result<(), JournalError> {
        let retained = self.retained();
        let now = self.options.now;
        let keep = u32::try_from(self.options.keep_changes.as_secs()).unwrap_or(u32::MAX);
        // A segment that was closed in the future counts as expired. A wrong clock must not keep an erased id on the disk.
        let is_expired =
            |segment: &Segment| now.checked_sub(segment.closed).is_none_or(|age| age >= keep);
        let expired = retained.iter().rposition(is_expired).map_or(0, |last| last + 1);
        let bytes: u64 = retained.iter().map(|segment| segment.bytes).sum();
        let mut surplus = bytes.saturating_sub(RETAINED_BYTES_MAX).max(self.missing_space());
        let makes_room = |segment: &&Segment| {
            let is_needed = surplus > 0;
            surplus = surplus.saturating_sub(segment.bytes);
            is_needed
        };
        let count = retained.iter().take_while(makes_room).count().max(expired);
        self.remove_segments(&retained[..count])
    }

    /// Removes all retained segments, because the disk is full. Returns whether there were any.
    pub(crate) fn make_room(&mut self) -> bool {
        let retained = self.retained();
        !retained.is_empty() && self.remove_segments(&retained).is_ok()
    }

    /// Removes the files that the kept snapshots have replaced. Old snapshots go before old segments, so that a crash of the
    /// process leaves no snapshot without its segments.
    pub(crate) fn remove_surplus(&mut self) -> Result<(), JournalError> {
        let mut extent = self.extent.lock();
        // Each segment notes the last snapshot that began before it. From that, an erasure learns whether the segment may
        // still have the id of its user.
        for snapshot in &self.snapshots {
            let is_later = |segment: &&mut Segment| segment.number >= snapshot.first_segment;
            let later = extent.segments.iter_mut().filter(is_later);
            later.for_each(|segment| segment.snapshot = snapshot.number);
        }
        let first_listed = extent.segments[0].number;
        drop(extent);
        if self.snapshots.len() < SNAPSHOTS_KEPT {
            // Should the only snapshot be damaged, all records are needed.
            self.count_files();
            return self.remove_segments_before_adoption();
        }
        let oldest = self.snapshots[0].number;
        let names = self.disk.list().map_err(not_removed)?;
        let is_old =
            |name: &&String| snapshot::number_of_any(name).is_some_and(|number| number < oldest);
        // Segments before a missing or damaged one are of no use to readers.
        let first_useful = first_listed.min(self.snapshots[0].first_segment);
        let is_useless =
            |name: &&String| segment::number(name).is_some_and(|number| number < first_useful);
        self.remove_files(names.iter().filter(is_old).chain(names.iter().filter(is_useless)))?;
        self.stats.oldest_snapshot = oldest;
        self.expire()
    }

    /// The segments that no snapshot needs, the oldest first.
    ///
    /// The older of the two snapshots decides, because recovery falls back on it if the newest one is damaged. No segment is
    /// retained before that snapshot is the oldest one on the disk, which `remove_surplus` notes in the statistics.
    fn retained(&self) -> Vec<Segment> {
        let oldest =
            self.snapshots.first().filter(|first| first.number == self.stats.oldest_snapshot);
        mistake!("only the newest snapshot keeps its segments" => let oldest = oldest.and_then(|_| self.snapshots.last()));
        let first_needed = oldest.map_or(0, |snapshot| snapshot.first_segment);
        let extent = self.extent.lock();
        extent
            .segments
            .iter()
            .take_while(|segment| segment.number < first_needed)
            .copied()
            .collect()
    }

    /// How many more bytes of the disk should be free.
    fn missing_space(&self) -> u64 {
        let snapshot = self.snapshots.last().map_or(0, |snapshot| snapshot.bytes);
        let wanted = FREE_SNAPSHOTS_MIN * snapshot + FREE_SEGMENTS_MIN * self.options.segment_bytes;
        self.disk.free_bytes().map_or(0, |free| wanted.saturating_sub(free))
    }

    pub(super) fn remove_segments(&mut self, oldest: &[Segment]) -> Result<(), JournalError> {
        // Without a snapshot, recovery needs all segments.
        let first_needed = self.snapshots.first().map_or(0, |snapshot| snapshot.first_segment);
        let is_unneeded = oldest.last().is_none_or(|segment| segment.number < first_needed);
        assert!(is_unneeded, "a segment is removed only if no kept snapshot needs it");
        let names = Vec::from_iter(oldest.iter().map(|segment| segment::name(segment.number)));
        let removed = self.remove_files(names.iter());
        if removed.is_ok() {
            self.extent.lock().segments.drain(..oldest.len());
        }
        self.count_files();
        removed
    }

    fn remove_files<'a>(
        &self,
        names: impl Iterator<Item = &'a String>,
    ) -> Result<(), JournalError> {
        let mut names = names.peekable();
        if names.peek().is_none() {
            return Ok(());
        }
        for name in names {
            match self.disk.remove(name) {
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
                removed => removed.map_err(not_removed)?,
            }
        }
        self.disk.sync_folder().map_err(not_removed)
    }

    fn count_files(&mut self) {
        let retained = self.retained();
        let oldest = retained.first().map_or(u64::MAX, |segment| segment.snapshot);
        mistake!("retained segments don't count as files" => let oldest = u64::MAX);
        self.stats.oldest_file = oldest.min(self.stats.oldest_snapshot);
        self.stats.retained_bytes = retained.iter().map(|segment| segment.bytes).sum();
        self.stats.segments = self.extent.lock().segments.len() as u64;
    }
}

fn not_removed(error: std::io::Error) -> JournalError {
    JournalError::failed("remove old files from", "the data folder", error)
}
