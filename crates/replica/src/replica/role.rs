//! The role of a node decides which state machines run beside replication.

use likewise_state::slot::Slots;

use crate::quorum::Quorum;
use crate::shards::forwarding::Forwarding;
use crate::shards::moving::Moving;

/// False in the lab. The compiler then drops the code of shards and queries, which makes the lab's page smaller.
const HAS_SHARDS: bool = cfg!(feature = "shards");

/// What a node does besides replication. Voters and shards exclude each other, because each shard would need voters of
/// its own.
pub(super) enum Role {
    /// Nothing. Only the lab and tests have such nodes.
    Plain,
    /// The node is in a cluster with voters, and may be a voter itself. Every node holds all posts, so only the change
    /// feed forwards questions.
    WithVoters { quorum: Box<Quorum>, forwarding: Box<Forwarding> },
    /// The node belongs to a shard. A cluster without voters begins as one shard, so this is the usual role.
    InShard { moving: Box<Moving>, forwarding: Box<Forwarding> },
}

impl Role {
    /// The slots for which this node takes requests now.
    pub(super) fn answered(&self) -> Slots {
        self.moving().map_or(Slots::ALL, |moving| moving.placement.answered())
    }

    #[inline]
    pub(super) fn quorum(&self) -> Option<&Quorum> {
        match self {
            Self::WithVoters { quorum, .. } => Some(quorum),
            _ => None,
        }
    }

    #[inline]
    pub(super) fn quorum_mut(&mut self) -> Option<&mut Quorum> {
        match self {
            Self::WithVoters { quorum, .. } => Some(quorum),
            _ => None,
        }
    }

    #[inline]
    pub(super) fn forwarding(&self) -> Option<&Forwarding> {
        match self {
            Self::WithVoters { forwarding, .. } | Self::InShard { forwarding, .. }
                if HAS_SHARDS =>
            {
                Some(forwarding)
            }
            _ => None,
        }
    }

    #[inline]
    pub(super) fn forwarding_mut(&mut self) -> Option<&mut Forwarding> {
        match self {
            Self::WithVoters { forwarding, .. } | Self::InShard { forwarding, .. }
                if HAS_SHARDS =>
            {
                Some(forwarding)
            }
            _ => None,
        }
    }

    #[inline]
    pub(super) fn moving(&self) -> Option<&Moving> {
        match self {
            Self::InShard { moving, .. } if HAS_SHARDS => Some(moving),
            _ => None,
        }
    }

    #[inline]
    pub(super) fn moving_mut(&mut self) -> Option<&mut Moving> {
        self.shard_mut().map(|(moving, _)| moving)
    }

    /// Both state machines of a node in a shard.
    #[inline]
    pub(super) fn shard_mut(&mut self) -> Option<(&mut Moving, &mut Forwarding)> {
        match self {
            Self::InShard { moving, forwarding } if HAS_SHARDS => Some((moving, forwarding)),
            _ => None,
        }
    }
}
