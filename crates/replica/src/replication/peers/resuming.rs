//! A new link delivers its [backlog](crate::replication::backlogs) before any slot is sketched.
//!
//! ```text
//! peer ── Delta, Delta ──> restarted node    the backlog
//! peer <── Ack ─────────── restarted node
//! peer ── Status ────────> restarted node    the first heartbeat of the link: the backlog has arrived
//! ```
//!
//! A restarted node differs from each peer by the backlogs of all peers, so it waits for the first heartbeat of each.

use std::collections::BTreeSet;
use std::time::Duration;

use super::Peers;
use super::heartbeat::Heartbeat;
use crate::cluster::member::NodeId;
use crate::limits::{BACKLOG_TIMEOUT, MEMBER_LINK_TIMEOUT};
use crate::replication::runtime::Runtime;

impl Peers {
    /// Whether this node has restarted, and the backlog of a peer may still come. O(links and members).
    pub(crate) fn awaits_backlogs(&self, now: Duration) -> bool {
        let Some(first_link) = self.first_link else { return false };
        if !self.readiness.is_restarting() || now >= first_link + BACKLOG_TIMEOUT {
            return false;
        }
        let mut awaited = BTreeSet::new();
        // A member may be down, so one without a link gets less time.
        if now < first_link + MEMBER_LINK_TIMEOUT {
            awaited.clone_from(&self.members);
        }
        awaited.extend(self.links.values().map(|link| link.peer.node));
        for link in self.links.values() {
            if link.has_sent_heartbeat || !link.is_same_shard {
                awaited.remove(&link.peer.node);
            }
        }
        !awaited.is_empty()
    }

    /// Sends the first heartbeat of a link if the backlog has arrived, so that the peer need not wait for the regular one.
    pub(super) fn end_backlog(&mut self, node: NodeId, runtime: &mut Runtime) {
        let Some(receiver) = self.receivers.get_mut(&node) else { return };
        if receiver.first_heartbeat_due.is_some() && !receiver.outbox.has_backlog() {
            receiver.first_heartbeat_due = None;
            self.send_heartbeat_to(node, runtime);
        }
    }

    /// Whether the heartbeat for a peer waits for the backlog. It does not wait if either node is stalled, because
    /// readiness then depends on the heartbeat.
    pub(super) fn withholds_heartbeat(&self, node: NodeId, now: Duration) -> bool {
        let due = self.receivers.get(&node).and_then(|receiver| receiver.first_heartbeat_due);
        due.is_some_and(|due| now < due)
            && !self.readiness.is_stalled()
            && self.contacts.heartbeat(node, now) != Some(Heartbeat::Stalled)
    }
}
