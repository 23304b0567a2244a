//! About how many changes each peer is missing, also while there is no link to it.
//!
//! As long as no repair with a peer is pending, the peer is missing exactly what is in its outbox. When the link breaks or
//! the outbox overflows, that is no longer known. So a node remembers how many of its changes each peer had before.

use std::collections::BTreeMap;

use crate::cluster::member::NodeId;
use crate::limits::PROGRESS_PEERS_MAX;

/// How many changes of this node each peer has.
#[derive(Default)]
pub(crate) struct Progress {
    /// Changes of entries since this node started, by its clients and by peers.
    changes: u64,
    /// How many of them each peer had when that was last known.
    received: BTreeMap<NodeId, u64>,
}

impl Progress {
    /// So many entries have changed here.
    pub(crate) const fn changed(&mut self, entries: u64) {
        self.changes += entries;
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

    /// How many changes each peer has missed since then.
    pub(crate) fn missing(&self) -> BTreeMap<NodeId, u64> {
        self.received.iter().map(|(&node, received)| (node, self.changes - received)).collect()
    }
}
