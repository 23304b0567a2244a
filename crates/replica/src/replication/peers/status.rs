//! What operators see of peers and repair.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::receivers::Receiver;
use super::{Peers, root_digests};
use crate::cluster::health::{CatchUp, Standing};
use crate::cluster::member::{Direction, NodeId, Peer};
use crate::limits::{LAG_IN_SYNC_MAX, SETTLING_TIME};
use crate::replication::health::heartbeat::Heartbeat;
use crate::replication::runtime::Runtime;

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
    /// The peers that there is a link with.
    pub(crate) fn statuses(&self, runtime: &Runtime) -> Vec<PeerStatus> {
        let mut root = root_digests(&runtime.state);
        let mut statuses: BTreeMap<NodeId, PeerStatus> = BTreeMap::new();
        for link in self.links.values() {
            let unknown = || PeerStatus::new(link.peer.clone());
            let status = statuses.entry(link.peer.node).or_insert_with(unknown);
            status.incoming |= link.direction == Direction::Incoming;
            let told = self
                .contacts
                .heartbeat(link.peer.node, runtime.now)
                .filter(|_| link.has_sent_heartbeat);
            let Some(told) = told else { continue };
            status.is_stalled = told == Heartbeat::Stalled;
            status.is_unsure = told == Heartbeat::Unsure;
            status.catch_up = link.catch_up;
            let contact = &self.contacts.by_node[&link.peer.node];
            status.is_learner = contact.standing(runtime.now).map(Standing::is_learner);
            if link.is_same_shard {
                status.equal = Some(told == Heartbeat::Fit(root(link.view)));
                if !contact.is_fit(runtime.now) || !contact.is_in_touch(runtime.now) {
                    status.in_sync = Some(false);
                }
            }
        }
        for (node, receiver) in &self.receivers.by_node {
            let Some(status) = statuses.get_mut(node) else { continue };
            status.outgoing = true;
            status.outbox = receiver.outbox.waiting();
            status.unacknowledged = receiver.outbox.entries();
            status.lag = receiver.outbox.lag(runtime.now);
            status.overflows = receiver.overflows;
            status.repair_pending = receiver.pending_rounds > 0;
            status.bootstrapped = self.can_catch_up_with(*node, runtime.now);
        }
        let is_settling = self.receivers.quiet_time(runtime.now) < SETTLING_TIME;
        for status in statuses.values_mut().filter(|status| status.in_sync.is_none()) {
            let follows = !status.repair_pending && status.lag < LAG_IN_SYNC_MAX;
            status.in_sync = status.equal.map(|is_equal| is_equal || is_settling && follows);
        }
        statuses.into_values().collect()
    }

    pub(crate) fn set_members(&mut self, members: BTreeSet<NodeId>) {
        self.receivers.progress.set_members(&members);
        self.members = members;
    }

    pub(crate) fn own_changes(&self) -> OwnChanges {
        let has_peers = self.contacts.members.has_peer;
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
