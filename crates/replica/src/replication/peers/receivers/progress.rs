//! About how many changes each peer is missing, also while there is no link to it.
//!
//! As long as no repair with a peer is pending, the peer is missing exactly what is in its outbox. When the link breaks or
//! the outbox overflows, that is no longer known. So a node remembers how many of its changes each peer had before.
//!
//! The changes of this node's own clients are also counted apart, because only these can be lost together with the node.

use std::collections::{BTreeMap, BTreeSet};

use crate::cluster::member::NodeId;
use crate::limits::PROGRESS_PEERS_MAX;

/// How many changes of this node each peer has.
#[derive(Default)]
pub(crate) struct PeerProgress {
    /// Changes of entries since this node started, by its clients and by peers.
    changes: u64,
    /// How many of these changes each peer had when that was last known.
    received: BTreeMap<NodeId, u64>,
    /// How many of the changes came from peers.
    of_peers: u64,
    /// How many changes of this node's clients each member of this shard is known to have.
    shared: BTreeMap<NodeId, u64>,
    /// The members of this shard that have acknowledged all that this node had at its start.
    delivered: BTreeSet<NodeId>,
    has_had_peer: bool,
}

impl PeerProgress {
    /// This many entries have changed here.
    pub(crate) const fn changed(&mut self, entries: u64) {
        self.changes += entries;
    }

    /// This many entries have changed here, because a peer has sent them.
    pub(crate) const fn merged(&mut self, entries: u64) {
        self.changes += entries;
        self.of_peers += entries;
    }

    /// A peer of this shard lacks at most the last changes of clients. `None` if it may lack all.
    pub(crate) fn shared_all_but(&mut self, node: NodeId, last: Option<u64>) {
        self.has_had_peer = true;
        if let Some(last) = last {
            let shared = self.shared.entry(node).or_default();
            *shared = (self.changes - self.of_peers).saturating_sub(last).max(*shared);
        }
    }

    /// What a node that is no longer a member has confirmed is lost with it.
    pub(crate) fn set_members(&mut self, members: &BTreeSet<NodeId>) {
        self.shared.retain(|node, _| members.contains(node));
        self.delivered.retain(|node| members.contains(node));
    }

    /// A peer of this shard has acknowledged all that this node had when their link opened.
    pub(crate) fn delivered_to(&mut self, node: NodeId) {
        self.delivered.insert(node);
    }

    /// Whether a member has all that this node had at its start.
    pub(crate) fn has_delivered(&self) -> bool {
        !self.delivered.is_empty()
    }

    /// Whether the progress of a peer of this shard has ever been noted.
    pub(crate) const fn has_had_peer(&self) -> bool {
        self.has_had_peer
    }

    /// How many changes the clients of this node have made.
    pub(crate) const fn of_clients(&self) -> u64 {
        self.changes - self.of_peers
    }

    /// How many changes of clients no peer is known to have.
    pub(crate) fn unshared(&self) -> u64 {
        self.of_clients() - self.shared.values().max().unwrap_or(&0)
    }

    /// A peer has all changes up to now, except for the last ones.
    pub(crate) fn received_all_but(&mut self, node: NodeId, last: u64) {
        self.received.insert(node, self.changes.saturating_sub(last));
        if self.received.len() > PROGRESS_PEERS_MAX {
            let furthest = self.received.iter().min_by_key(|&(_, received)| received);
            let node = furthest.map(|(&node, _)| node).expect("there are some");
            self.received.remove(&node);
        }
    }

    /// How many changes each peer has missed since its progress was last known.
    pub(crate) fn missing(&self) -> BTreeMap<NodeId, u64> {
        self.received.iter().map(|(&node, received)| (node, self.changes - received)).collect()
    }
}
