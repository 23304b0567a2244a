//! What operators see of peers and repair.

use std::collections::BTreeSet;
use std::time::Duration;

use super::Peers;
use super::receivers::Receiver;
use crate::cluster::health::CatchUp;
use crate::cluster::member::{NodeId, Peer};

/// A peer as this node sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerStatus {
    /// The peer's id, name and addresses.
    pub peer: Peer,
    /// Whether there is a link that this node has opened to send its changes.
    pub outgoing: bool,
    /// Whether there is a link that the peer has opened.
    pub incoming: bool,
    /// Entries that wait to be sent.
    pub outbox: usize,
    /// Entries that the peer has not acknowledged, including those that wait to be sent.
    pub unacknowledged: usize,
    /// How long the oldest unacknowledged entry has been waiting.
    pub lag: Duration,
    /// How often the outbox was emptied because it was full.
    pub overflows: u64,
    /// Whether the last digest that the peer has told equals the digest here. `None` for a peer of another shard.
    pub equal: Option<bool>,
    /// Whether the peer is in sync: this node is in touch with the peer, and the peer's state is equal or differs
    /// only by changes of the last moments. Under load, states are hardly ever equal.
    pub in_sync: Option<bool>,
    /// Whether the peer may lack entries that are not in its outbox: repair has not ruled that out yet.
    pub repair_pending: bool,
    /// Whether the memory or the disk of the peer takes no changes of peers.
    pub is_stalled: bool,
    /// Whether the peer has said that it is not current. Only a peer of another shard says so.
    pub is_unsure: bool,
    /// Whether the peer is a learner, if it has sent a heartbeat.
    pub is_learner: Option<bool>,
    /// Whether other nodes can catch up with the peer: the peer has caught up itself, or was started with data.
    pub bootstrapped: Option<bool>,
    /// The progress that the peer has reported, if the peer is in a long repair.
    pub catch_up: Option<CatchUp>,
}

/// The changes that clients have made at this node since its start, and whether other nodes have them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OwnChanges {
    /// How many there are.
    pub made: u64,
    /// At most how many of them are at no other node. It is 0 if no one expects copies, because the shard has never had
    /// another node.
    pub unshared: u64,
    /// Whether the shard has other members that have not left.
    pub has_peers: bool,
    /// Whether a node of its shard has confirmed all that this node had at its start. If not, changes from before the start
    /// may be at no other node either.
    pub has_shared_older: bool,
}

/// What repair has done so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RepairMetrics {
    /// Repairs begun here that found the states equal.
    pub equal: u64,
    /// Repairs begun here that found differences.
    pub repaired: u64,
    /// Repairs begun here that the peer was too busy for.
    pub busy: u64,
    /// Repairs begun here that failed: the link broke, or no reply came.
    pub failed: u64,
    /// Bytes sent to find differences, without the entries.
    pub bytes_sent: u64,
    /// Entries that repair put into an outbox.
    pub entries_sent: u64,
    /// Slots that were sent as a whole.
    pub transferred_slots: u64,
    /// Outboxes that were emptied because they were full.
    pub overflows: u64,
    /// Entries from peers that were new here.
    pub merged: u64,
}

impl PeerStatus {
    /// A peer without links.
    #[must_use]
    pub const fn new(peer: Peer) -> Self {
        Self {
            peer,
            outgoing: false,
            incoming: false,
            outbox: 0,
            unacknowledged: 0,
            lag: Duration::ZERO,
            overflows: 0,
            equal: None,
            in_sync: None,
            repair_pending: false,
            is_stalled: false,
            is_unsure: false,
            is_learner: None,
            bootstrapped: None,
            catch_up: None,
        }
    }

    /// The id of the peer, if its heartbeats say that it is no learner.
    #[must_use]
    pub fn id_if_promoted(&self) -> Option<NodeId> {
        (self.is_learner == Some(false)).then_some(self.peer.node)
    }
}

impl Peers {
    pub(crate) fn set_members(&mut self, members: BTreeSet<NodeId>) {
        self.receivers.progress.set_members(&members);
        self.members = members;
    }

    /// `has_peers` says whether the shard has other members that have not left.
    pub(crate) fn own_changes(&self, has_peers: bool) -> OwnChanges {
        let has_reached_peer = self.receivers.progress.has_had_peer()
            || self.receivers.of_this_shard().next().is_some();
        let linked = self.receivers.by_node.values().filter(|peer| peer.is_same_shard);
        let unshared =
            linked.filter_map(Receiver::lacking).fold(self.receivers.progress.unshared(), u64::min);
        OwnChanges {
            made: self.receivers.progress.of_clients(),
            unshared: if has_peers || has_reached_peer { unshared } else { 0 },
            has_peers,
            has_shared_older: self.receivers.progress.has_delivered(),
        }
    }
}
