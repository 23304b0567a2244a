//! The heartbeat that a node sends each peer once a second, and what the peer learns from it.
//!
//! On the wire, a heartbeat is the message [`Status`](Message::Status), which has only a digest. A node that has
//! something else to say sends one of four reserved digests.

use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;

use super::catching_up::{Delivery, Rounds};
use super::view::View;
use super::{Peers, root_digests};
use crate::cluster::health::Health;
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::{CONTACT_TIMEOUT, SETTLING_TIME};
use crate::message::Message;
use crate::replication::runtime::Runtime;

/// What a node says about itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Heartbeat {
    /// The disk or the memory of the node takes no changes of peers.
    Stalled,
    /// The node has not caught up since its start.
    CatchingUp,
    /// The node is not current. Only nodes of other shards get this heartbeat.
    ///
    /// A heartbeat has room for either a state or a digest, and the peers of the node's own shard need the digest.
    Unsure,
    /// The node is fit, but the receiver is catching up, and may still lack some entries of the node: see [`Delivery`].
    StillSending,
    /// The node has caught up and takes changes. The digest is that of the slots that both nodes serve.
    Fit(Digest),
}

/// The heartbeats with a reserved digest, each with the byte that fills its digest.
const RESERVED: [(Heartbeat, u8); 4] = [
    (Heartbeat::Stalled, 0xff),
    (Heartbeat::CatchingUp, 0xfe),
    (Heartbeat::Unsure, 0xfd),
    (Heartbeat::StillSending, 0xfc),
];

impl Heartbeat {
    fn decode(digest: Digest) -> Self {
        let reserved = RESERVED.iter().find(|(_, byte)| digest.to_bytes() == [*byte; 16]);
        reserved.map_or(Self::Fit(digest), |&(heartbeat, _)| heartbeat)
    }

    fn encode(self) -> Digest {
        if let Self::Fit(digest) = self {
            return digest;
        }
        let reserved = RESERVED.iter().find(|(heartbeat, _)| *heartbeat == self);
        let (_, byte) = reserved.expect("every other heartbeat has a reserved digest");
        Digest::from_bytes([*byte; 16])
    }
}

impl Peers {
    /// The last heartbeat of a peer, unless it is too old to rely on.
    pub(super) fn heartbeat_of(&self, node: NodeId, now: Duration) -> Option<Heartbeat> {
        self.contacts.get(&node)?.heartbeat(now)
    }

    /// Whether a peer has recently said that it has caught up and is not stalled.
    ///
    /// A fit peer of another shard is also current, because it would send `Unsure` otherwise. A fit peer of this shard
    /// may be unsure.
    pub(crate) fn is_peer_fit(&self, node: NodeId, now: Duration) -> bool {
        self.contacts.get(&node).is_some_and(|contact| contact.is_fit(now))
    }

    /// Sends all peers a heartbeat.
    pub(super) fn send_heartbeats(&mut self, runtime: &mut Runtime) {
        let state = runtime.state.clone();
        let mut root = root_digests(&state);
        for node in Vec::from_iter(self.receivers.by_node.keys().copied()) {
            self.send_heartbeat_with(node, &mut root, runtime);
        }
    }

    /// Sends one peer a heartbeat.
    pub(super) fn send_heartbeat_to(&mut self, node: NodeId, runtime: &mut Runtime) {
        let state = runtime.state.clone();
        self.send_heartbeat_with(node, |view| view.root_digest(&state), runtime);
    }

    /// Sends one peer a heartbeat. `root` computes the digest of the slots that both nodes serve.
    fn send_heartbeat_with(
        &mut self,
        node: NodeId,
        root: impl FnOnce(View) -> Digest,
        runtime: &mut Runtime,
    ) {
        let Some(receiver) = self.receivers.get(&node) else { return };
        if self.withholds_heartbeat(node, runtime.now) {
            return;
        }
        let heartbeat = if self.readiness.is_stalled() {
            Heartbeat::Stalled
        } else if !self.readiness.has_caught_up() {
            Heartbeat::CatchingUp
        } else if !receiver.is_same_shard && self.readiness.health() != Health::Current {
            Heartbeat::Unsure
        } else if receiver.is_same_shard
            && !matches!(receiver.delivery, Delivery::Done)
            && self.may_be_catching_up(node, runtime.now)
        {
            Heartbeat::StillSending
        } else {
            Heartbeat::Fit(root(self.view(receiver.link)))
        };
        let link = receiver.link;
        runtime.send(link, &Message::Status { root: heartbeat.encode() });
        if let Some(catch_up) = self.readiness.catch_up {
            runtime.send(link, &Message::CatchUp(catch_up));
        }
    }

    /// Handles the heartbeat of a peer.
    pub(super) fn heartbeat_received(&mut self, link: LinkId, root: Digest, runtime: &Runtime) {
        let Some(known) = self.links.get_mut(&link) else { return };
        (known.has_sent_heartbeat, known.catch_up) = (true, None);
        let (node, is_same_shard) = (known.peer.node, known.is_same_shard);
        let (heartbeat, now) = (Heartbeat::decode(root), runtime.now);
        let before = self.heartbeat_of(node, runtime.now);
        let contact = self.contact(node);
        (contact.last_heartbeat, contact.heard_at) = (Some(heartbeat), now);
        if !matches!((before, heartbeat), (Some(Heartbeat::Fit(_)), Heartbeat::Fit(_))) {
            self.readiness.review_soon();
        }
        if self.readiness.is_stalled() {
            self.note_whether_ahead(link, heartbeat, runtime);
        } else if is_same_shard {
            self.renew_contact(link, before, heartbeat, runtime);
        }
        if is_same_shard && heartbeat == Heartbeat::CatchingUp {
            self.leave_out_of_majority(node, runtime.now);
        }
        // Usually one of two nodes of different shards lacks the floor of a user if their digests differ. The round waits a
        // moment, because that floor may be on its way.
        if !is_same_shard && root != self.view(link).root_digest(&runtime.state) {
            self.receivers.repair_unless_planned(node, now + SETTLING_TIME);
        }
    }

    /// Notes whether the peer on a link has other likes than this stalled node, so that clients should read at the
    /// peer.
    ///
    /// A stalled node merges no changes of the peer. So a heartbeat keeps it in touch only if the digest is equal.
    fn note_whether_ahead(&mut self, link: LinkId, heartbeat: Heartbeat, runtime: &Runtime) {
        let known = &self.links[&link];
        let (node, view) = (known.peer.node, known.view);
        // During a move, a peer of another shard may serve the same slots.
        let can_take_over = !view.slots.is_empty();
        mistake!("a stalled node looks only at its own shard" => let can_take_over = known.is_same_shard);
        let is_ahead = match heartbeat {
            // If all nodes are stalled, none is behind, and reads go on.
            Heartbeat::Stalled => false,
            Heartbeat::Fit(root) => root != view.root_digest(&runtime.state),
            // These heartbeats have no digest, so the last finding stays. A peer that was ahead and has restarted is
            // still ahead.
            Heartbeat::CatchingUp | Heartbeat::Unsure | Heartbeat::StillSending => return,
        };
        let now = runtime.now;
        let contact = self.contact(node);
        contact.slots_ahead = (can_take_over && is_ahead).then_some(view.slots);
        if !is_ahead && heartbeat != Heartbeat::Stalled && contact.is_in_touch(now) {
            contact.synced_at = Some(now);
        }
        self.readiness.review_soon();
    }

    /// Keeps this node in touch with the peer on a link, or else makes this node catch up with the peer.
    fn renew_contact(
        &mut self,
        link: LinkId,
        before: Option<Heartbeat>,
        heartbeat: Heartbeat,
        runtime: &Runtime,
    ) {
        let (known, now) = (&self.links[&link], runtime.now);
        let (node, view) = (known.peer.node, known.view);
        let contact = self.contact(node);
        if contact.is_in_touch(now) {
            contact.synced_at = Some(now);
            return;
        }
        // The peer may have got new likes while it was silent, or while it caught up itself. So the earlier rounds no
        // longer count.
        let was_silent = contact.synced_at.take().is_some();
        let has_become_fit = contact.is_fit(now)
            && !matches!(before, Some(Heartbeat::Fit(_) | Heartbeat::StillSending));
        if was_silent || has_become_fit {
            contact.rounds = Rounds::default();
            self.receivers.repair_unless_planned(node, runtime.now);
        }
        // A comparison of equal states costs one message, so a planned round need not wait.
        if heartbeat == Heartbeat::Fit(view.root_digest(&runtime.state)) {
            self.receivers.hasten_planned_repair(node, runtime.now);
        }
    }

    /// Leaves a member that is catching up out of the count of the majority.
    ///
    /// Such a member takes few writes or none, so this node need not be in touch with it to stay current. But if this
    /// node is not current, it may lack likes that the member had before its restart. Then the member is left out only
    /// if it started empty.
    fn leave_out_of_majority(&mut self, node: NodeId, now: Duration) {
        let is_empty =
            self.receivers.get(&node).is_some_and(|peer| peer.bootstrapped == Some(false));
        if is_empty || self.readiness.health() == Health::Current {
            self.contact(node).uncounted_until = now + CONTACT_TIMEOUT;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_heartbeat_has_its_own_digest() {
        let fit = [Digest::default(), Digest::from_bytes([7; 16])].map(Heartbeat::Fit);
        for heartbeat in RESERVED.map(|(heartbeat, _)| heartbeat).into_iter().chain(fit) {
            assert_eq!(Heartbeat::decode(heartbeat.encode()), heartbeat);
        }
    }
}
