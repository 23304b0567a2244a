//! Nodes, and the links between them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use crate::cluster::copies::CopySettings;
use crate::cluster::shard::Shard;
use crate::cluster::voters::Voters;

/// The newest version of the protocol between nodes. Version 4 has cheaper sketches, images, the unlike of a group as one
/// write, and the message [`CatchUp`](crate::message::Message::CatchUp).
pub const PROTOCOL: u8 = 4;

/// The id of a node's data. It stays the same when the node is restarted or moves to another address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(pub u64);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// The number that this node has given to an open link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LinkId(pub u64);

/// Which side has opened a link. That side sends changes and requests, the other one replies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// This node.
    Outgoing,
    /// The peer.
    Incoming,
}

/// The node at the other end of a link, as it has introduced itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Peer {
    /// Its id.
    pub node: NodeId,
    /// Its name.
    pub name: String,
    /// The address of its HTTP server.
    pub http: String,
    /// Its incarnation: grows with each start.
    pub incarnation: u64,
    /// Whether it takes the [trace contexts](crate::request::trace) of writes.
    pub takes_contexts: bool,
    /// Its shard.
    pub shard: Shard,
    /// Its list of voters, if its settings name any.
    pub voters: Option<Voters>,
    /// Whether it had no entries when it started.
    pub started_empty: bool,
    /// Whether it was a [learner](crate::cluster::health::Standing) when the link opened.
    pub is_learner: bool,
    /// Its zone, and how it stores writes.
    pub copies: CopySettings,
    /// The shortest round trip of the handshake. Only the node that opens a link measures that, and the other node has 0.
    pub round_trip: Duration,
}

/// The other members that count for a majority: those that have not left, and are no learners.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CountedMembers {
    /// Those of this node's shard.
    pub of_own_shard: BTreeSet<NodeId>,
    /// Those of each other shard.
    pub of_other_shards: BTreeMap<Shard, BTreeSet<NodeId>>,
    /// The members of this node's shard that are no learners, even those that don't count. Each may have the only copy of a like.
    pub older: BTreeSet<NodeId>,
    /// The members that have left. Each has given its likes to the peers that it could reach then.
    pub left: BTreeSet<NodeId>,
    /// Whether this node's shard has another member that has not left, even if that member is a learner.
    pub has_peer: bool,
    /// A member of this shard that is gone, and that a node of another shard has named to this empty node.
    pub absent_shard_peer: Option<NodeId>,
    /// Whether a running member has had no link with this node, so that its shard and its list of voters are unknown.
    pub has_stranger: bool,
    /// The list of voters that each member of this shard has shown last, however long the member has been gone.
    pub lists: BTreeMap<NodeId, Voters>,
}

impl CountedMembers {
    /// Whether a node counts in some shard.
    pub(crate) fn counts(&self, node: NodeId) -> bool {
        self.of_own_shard.contains(&node)
            || self.of_other_shards.values().any(|members| members.contains(&node))
    }

    /// The members of all shards.
    pub(crate) fn all(&self) -> impl Iterator<Item = NodeId> {
        self.of_own_shard.iter().chain(self.of_other_shards.values().flatten()).copied()
    }
}

impl Peer {
    /// A node in its first incarnation, without an HTTP address, trace contexts or shards: for simulations and tests.
    #[must_use]
    pub fn named(node: NodeId, name: impl Into<String>) -> Self {
        let http = String::new();
        Self {
            node,
            name: name.into(),
            http,
            incarnation: 1,
            takes_contexts: false,
            shard: Shard::default(),
            voters: None,
            started_empty: false,
            is_learner: false,
            copies: CopySettings::default(),
            round_trip: Duration::ZERO,
        }
    }
}
