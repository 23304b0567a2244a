//! What a node puts off under load, so that more likes share each sync and each frame.
//!
//! A node is *under load* while several of its clients wait for copies at once. A calm node puts off nothing.
//!
//! | what waits | for at most | what a click loses |
//! |---|---|---|
//! | the sync of this node's own clicks, if other voters write too | [`SYNC_DELAY_UNDER_LOAD`] | Usually nothing, because the write set of a peer starts the sync before the click has its copies. Otherwise the sync begins when the click has them, and the click loses the time of that sync. |
//! | the sync of a frame from the outbox of a peer | the same | Nothing, because clicks wait only for write sets. |
//! | the outbox of a node that is no voter | [`TICK_UNDER_LOAD`] | Nothing, for the same reason. |
//!
//! No answer and no acknowledgement leaves any earlier for this. Each still waits until its batch is durable.

use std::time::Duration;

use likewise_state::mistake;

use crate::limits::{
    LOAD_TIME, PEER_WRITE_BATCHES, PEER_WRITE_TIME, SYNC_DELAY_UNDER_LOAD, TICK_UNDER_LOAD,
};
use crate::output::BatchId;

/// Knows whether this node is under load.
#[derive(Default)]
pub(crate) struct Load {
    /// Until when this node is under load.
    until: Duration,
    /// The batch and the time of the last write set of a peer.
    last_write_set: Option<(BatchId, Duration)>,
}

impl Load {
    /// Notes that this node is under load now.
    pub(super) fn note_load(&mut self, now: Duration) {
        self.until = now + LOAD_TIME;
    }

    /// Notes that write sets of a peer are in this batch.
    pub(super) const fn note_write_sets(&mut self, batch: BatchId, now: Duration) {
        self.last_write_set = Some((batch, now));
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
        let (batch, at) = self.last_write_set?;
        let do_peers_write = next.0 <= batch.0 + PEER_WRITE_BATCHES && now < at + PEER_WRITE_TIME;
        self.later_sync(now).filter(|_| do_peers_write)
    }

    /// The least time between two frames for a node that is no voter.
    pub(crate) fn tick_of_further_nodes(&self, now: Duration) -> Duration {
        mistake!("a further node gets the longest tick under load" =>
            if self.is_high(now) { return crate::limits::TICK_MAX });
        if self.is_high(now) { TICK_UNDER_LOAD } else { Duration::ZERO }
    }
}
