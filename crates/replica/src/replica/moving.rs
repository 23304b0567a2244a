//! How the replica takes part in [moving](crate::shards::moving): requests follow the slots.

use crate::replica::Replica;
use crate::replication::Replication;
use crate::shards::moving::Moving;

impl Replica {
    /// Calls the state machine for moving. A cluster with voters has none, because its slots never move.
    #[inline]
    pub(super) fn with_moving(&mut self, call: impl FnOnce(&mut Moving, &mut Replication)) {
        if let Some(moving) = self.role.moving_mut() {
            call(moving, &mut self.replication);
        }
    }

    /// How often this node has stopped answering for slots.
    pub(super) fn departures(&self) -> u64 {
        self.role.moving().map_or(0, |moving| moving.placement.departures)
    }

    /// Does the steps of a move that are due. Whenever slots have come or gone, requests follow before the next step.
    #[inline]
    pub(super) fn advance_moving(&mut self) {
        let Some((moving, forwarding)) = self.role.shard_mut() else { return };
        while moving.advance(&mut self.replication) {
            let before = self.directory.here();
            forwarding.asking.follow(moving, self.replication.now());
            let here = self.directory.here();
            assert!(
                moving.placement.answered().includes(&here),
                "clients use a slot that this node does not answer for"
            );
            if !here.includes(&before) {
                // A request thread may have seen the old directory, and may still be writing to a slot that has
                // left. The handover must include that write, so the replica waits until the write is in the batch.
                self.replication.state.wait_for_writers();
            }
        }
    }
}
