//! What a node puts off under load, so that more likes share each sync and each frame.
//!
//! A node is *under load* while several of its clients wait for copies at once. A calm node puts off nothing.
//!
//! | what waits | for at most | why that delays no click |
//! |---|---|---|
//! | the sync of this node's own clicks, if other voters write too | [`SYNC_DELAY_UNDER_LOAD`] | The click also needs the sync of a peer. The wait ends when the click has its copies, and usually earlier, when the write set of a peer needs a sync. |
//! | the sync of a frame from the outbox of a peer | the same | Clicks wait only for write sets. |
//! | the frames for a node that is no voter | [`TICK_UNDER_LOAD`] | Such a node confirms no click. |
//!
//! No answer and no acknowledgement leaves any earlier for this. Each still waits until its batch is durable.

use std::time::Duration;

use likewise_state::mistake;

use crate::limits::{LOAD_BATCHES, LOAD_TIME, SYNC_DELAY_UNDER_LOAD, TICK_UNDER_LOAD};
use crate::output::BatchId;

/// Knows whether this node is under load.
#[derive(Default)]
pub(crate) struct Load {
    /// Until when this node is under load.
    until: Duration,
    /// The last batch that had write sets of a peer.
    with_write_sets: Option<BatchId>,
}

impl Load {
    /// Notes that this node is under load now.
    pub(super) fn note_load(&mut self, now: Duration) {
        self.until = now + LOAD_TIME;
    }

    /// Notes that write sets of a peer are in this batch.
    pub(super) const fn note_write_sets(&mut self, batch: BatchId) {
        self.with_write_sets = Some(batch);
    }

    fn is_high(&self, now: Duration) -> bool {
        now < self.until || mistake!("a calm node counts as under load")
    }

    /// Until when the sync of a frame from the outbox of a peer may be put off. `None` if it must not wait.
    pub(super) fn later_sync(&self, now: Duration) -> Option<Duration> {
        self.is_high(now).then(|| now + SYNC_DELAY_UNDER_LOAD)
    }

    /// The same for the clicks of this node, which are in the batch `next`. They wait only if the write sets of peers have
    /// lately come about as often as this node syncs. Otherwise the two syncs of a click would just follow each other.
    pub(super) fn later_own_sync(&self, next: BatchId, now: Duration) -> Option<Duration> {
        let do_peers_write = self.with_write_sets.is_some_and(|it| next.0 <= it.0 + LOAD_BATCHES);
        self.later_sync(now).filter(|_| do_peers_write)
    }

    /// The least time between two frames for a node that is no voter.
    pub(crate) fn tick_of_further_nodes(&self, now: Duration) -> Duration {
        mistake!("a further node gets the longest tick under load" =>
            if self.is_high(now) { return crate::limits::TICK_MAX });
        if self.is_high(now) { TICK_UNDER_LOAD } else { Duration::ZERO }
    }
}
