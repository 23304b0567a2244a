//! The role of a node decides which state machines run beside replication.

use likewise_state::slot::Slots;

use crate::shards::forwarding::Forwarding;
use crate::shards::moving::Moving;

/// False in the lab. The compiler then drops the code of shards and queries, which makes the lab's page smaller.
const HAS_SHARDS: bool = cfg!(feature = "shards");

/// What a node does besides replication.
#[derive(Default)]
pub(super) struct Role {
    /// A cluster begins as one shard, so only the lab and tests have nodes without these two.
    pub(super) shard: Option<Box<(Moving, Forwarding)>>,
}

impl Role {
    /// The slots for which this node takes requests now.
    pub(super) fn answered(&self) -> Slots {
        self.moving().map_or(Slots::ALL, |moving| moving.placement.answered())
    }

    /// The slots in which this node may redo a click. A handover waits for the clicks that have begun.
    pub(super) fn open_for_redos(&self) -> Slots {
        self.moving().map_or(Slots::ALL, |moving| moving.placement.serving)
    }

    #[inline]
    pub(super) fn forwarding(&self) -> Option<&Forwarding> {
        self.shard.as_deref().filter(|_| HAS_SHARDS).map(|(_, forwarding)| forwarding)
    }

    #[inline]
    pub(super) fn forwarding_mut(&mut self) -> Option<&mut Forwarding> {
        self.shard_mut().map(|(_, forwarding)| forwarding)
    }

    #[inline]
    pub(super) fn moving(&self) -> Option<&Moving> {
        self.shard.as_deref().filter(|_| HAS_SHARDS).map(|(moving, _)| moving)
    }

    #[inline]
    pub(super) fn moving_mut(&mut self) -> Option<&mut Moving> {
        self.shard_mut().map(|(moving, _)| moving)
    }

    /// Both state machines of a node in a shard.
    #[inline]
    pub(super) fn shard_mut(&mut self) -> Option<&mut (Moving, Forwarding)> {
        self.shard.as_deref_mut().filter(|_| HAS_SHARDS)
    }
}
