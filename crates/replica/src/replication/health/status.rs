//! What operators see of each peer.

use std::collections::BTreeMap;

use super::HealthMonitor;
use crate::cluster::health::Standing;
use crate::cluster::member::{Direction, NodeId};
use crate::limits::{LAG_IN_SYNC_MAX, SETTLING_TIME};
use crate::message::Heartbeat;
use crate::replication::peers::{PeerStatus, Peers, root_digests};
use crate::replication::runtime::Runtime;

impl HealthMonitor {
    /// The peers that there is a link with.
    pub(crate) fn statuses(&self, peers: &Peers, runtime: &Runtime) -> Vec<PeerStatus> {
        let mut root = root_digests(&runtime.state);
        let mut statuses: BTreeMap<NodeId, PeerStatus> = BTreeMap::new();
        for link in peers.links.values() {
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
        for (node, receiver) in &peers.receivers.by_node {
            let Some(status) = statuses.get_mut(node) else { continue };
            status.outgoing = true;
            status.outbox = receiver.outbox.waiting();
            status.unacknowledged = receiver.outbox.entries();
            status.lag = receiver.outbox.lag(runtime.now);
            status.overflows = receiver.overflows;
            status.repair_pending = receiver.pending_rounds > 0;
            status.bootstrapped = self.can_catch_up_with(*node, peers, runtime.now);
        }
        let is_settling = peers.receivers.quiet_time(runtime.now) < SETTLING_TIME;
        for status in statuses.values_mut().filter(|status| status.in_sync.is_none()) {
            let follows = !status.repair_pending && status.lag < LAG_IN_SYNC_MAX;
            status.in_sync = status.equal.map(|is_equal| is_equal || is_settling && follows);
        }
        statuses.into_values().collect()
    }
}
