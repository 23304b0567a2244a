//! The first snapshot of a node that has copied the image of a peer.
//!
//! All other snapshots repeat what the journal has. So a recovery without a snapshot replays the journal from segment 1,
//! and finds everything. No record has the likes of an image. Therefore this snapshot begins at segment 2, and segment 1 is
//! removed: a node that loses the snapshot then refuses to start, instead of starting without these likes.

use likewise_state::state::State;

use super::Journal;
use crate::disk::Disk;
use crate::error::JournalError;
use crate::segment;

impl<D: Disk> Journal<D> {
    /// Whether the store has never had a record or a snapshot.
    #[must_use]
    pub const fn is_unused(&self) -> bool {
        self.sequence == 1 && self.snapshot_number == 0
    }

    /// Makes a state durable that has not come through this journal. The journal must be [unused](Self::is_unused), and
    /// nothing may change the state meanwhile. After a power cut during the call, the store has all of the state or nothing.
    ///
    /// # Errors
    /// Those of [`Journal::commit`] and of a snapshot. After a [transient](JournalError::is_transient) one, the store is
    /// empty and can be used.
    ///
    /// # Panics
    /// If the journal was used.
    pub fn adopt(&mut self, state: &State) -> Result<(), JournalError> {
        assert!(self.is_unused(), "the snapshot would replace records");
        // A reader may have followed this node while it was empty. No record will tell that reader of the image, so its
        // bookmark must be refused from now on. The reader then gets a replay.
        self.forget_runs()?;
        // An earlier attempt may have begun segment 2.
        if self.active.number == 1 {
            self.rotate(0)?;
        }
        let job = self.begin_snapshot()?;
        state.begin_snapshot(job.number());
        self.snapshot_written(job.run(state, || true)?)
    }

    /// Removes the empty segments before an adopted snapshot. A start does this too, in case a crash came in between.
    pub(super) fn remove_segments_before_adoption(&mut self) -> Result<(), JournalError> {
        let Some(first) = self.snapshots.first().filter(|first| first.first_sequence == 1) else {
            return Ok(());
        };
        let is_earlier = |segment: &segment::Segment| segment.number < first.first_segment;
        let earlier =
            Vec::from_iter(self.extent.lock().segments.iter().copied().take_while(is_earlier));
        self.remove_segments(&earlier)
    }
}
