//! How the replica takes part in [moving](crate::shards::moving): requests follow the slots.

use std::sync::Arc;

use crate::cluster::directory::Directory;
use crate::cluster::member::NodeId;
use crate::cluster::shard::OwnShard;
use crate::replica::Replica;
use crate::replication::Replication;
use crate::shards::moving::Moving;
use crate::shards::moving::placement::Saved;
use crate::shards::moving::status::MoveStatus;

impl Replica {
    /// The same for a node of a shard, with the placement that it has saved last. Such a cluster has no voters.
    #[must_use]
    pub fn with_shard(mut self, me: NodeId, own: &OwnShard, saved: Option<Saved>) -> Self {
        self.replication.peers.set_shard(own.shard.clone());
        self.moving = Some(Box::new(Moving::new(own, saved)));
        self = self.with_forwarding(me);
        self.advance_moving();
        self
    }

    /// Tells the threads of clients where posts are.
    #[must_use]
    pub fn directory(&self) -> Arc<Directory> {
        self.directory.clone()
    }

    /// The shard map, and what is moving here. `None` where there are voters. O(links).
    #[must_use]
    pub fn move_status(&self) -> Option<MoveStatus> {
        Some(self.moving.as_ref()?.status(&self.replication))
    }

    /// Whether it has yet to hear who serves which slots, because they may have moved.
    #[must_use]
    pub fn is_starting(&self) -> bool {
        self.moving.as_ref().is_some_and(|moving| !moving.has_started())
    }

    /// A number that grows whenever the map changes or is saved, or the slots that this node serves.
    #[must_use]
    pub fn moves(&self) -> u64 {
        self.moving.as_ref().map_or(0, |moving| moving.placement.changes)
    }

    #[inline]
    pub(super) fn with_moving(&mut self, tell: impl FnOnce(&mut Moving, &mut Replication)) {
        if let Some(moving) = self.moving.as_mut().filter(|_| cfg!(feature = "shards")) {
            tell(moving, &mut self.replication);
        }
    }

    /// Does what is due. Whenever slots have come or gone, requests follow before the next step.
    #[inline]
    pub(super) fn advance_moving(&mut self) {
        let (Some(moving), Some(forwarding)) = (&mut self.moving, &mut self.forwarding) else {
            return;
        };
        while cfg!(feature = "shards") && moving.advance(&mut self.replication) {
            let before = self.directory.here();
            forwarding.asking.follow(moving, self.replication.now());
            if !self.directory.here().includes(&before) {
                self.replication.state.wait_for_writers();
            }
        }
    }
}
