//! The heartbeat that a node sends each peer once a second, and what the peer learns from it.

use std::collections::BTreeSet;
use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;

use super::HealthMonitor;
use super::catching_up::Rounds;
use crate::cluster::health::{Health, Standing};
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::{BACKLOG_TIMEOUT, CONTACT_TIMEOUT, MEMBER_LINK_TIMEOUT, SETTLING_TIME};
use crate::message::{Heartbeat, Message};
use crate::replication::peers::receivers::Delivery;
use crate::replication::peers::view::View;
use crate::replication::peers::{Peers, root_digests};
use crate::replication::runtime::Runtime;

impl HealthMonitor {
    /// Sends all peers a heartbeat.
    pub(super) fn send_heartbeats(&mut self, peers: &mut Peers, runtime: &mut Runtime) {
        let state = runtime.state.clone();
        let mut root = root_digests(&state);
        let nodes: Vec<_> = peers.receivers.by_node.keys().copied().collect();
        for node in nodes {
            self.send_heartbeat_with(node, &mut root, peers, runtime);
        }
    }

    /// Sends a heartbeat to each peer whose outbox has dropped entries. The heartbeat must leave before the next frame,
    /// because the peer may take the entries of that frame for the dropped ones: see [`super::catching_up`].
    #[inline]
    pub(crate) fn tell_gaps(&mut self, peers: &mut Peers, runtime: &mut Runtime) {
        while let Some(node) = peers.receivers.new_gaps.pop_first() {
            self.send_heartbeat(node, peers, runtime);
        }
    }

    /// Sends one peer a heartbeat.
    pub(super) fn send_heartbeat(
        &mut self,
        node: NodeId,
        peers: &mut Peers,
        runtime: &mut Runtime,
    ) {
        let state = runtime.state.clone();
        self.send_heartbeat_with(node, |view| view.root_digest(&state), peers, runtime);
    }

    /// Sends one peer a heartbeat. `root` computes the digest of the slots that both nodes serve.
    fn send_heartbeat_with(
        &mut self,
        node: NodeId,
        root: impl FnOnce(View) -> Digest,
        peers: &mut Peers,
        runtime: &mut Runtime,
    ) {
        let Some(receiver) = peers.receivers.get(&node) else { return };
        if self.withholds_heartbeat(node, peers, runtime) {
            return;
        }
        let state = if runtime.is_stalled() {
            Heartbeat::Stalled
        } else if !self.has_caught_up() {
            Heartbeat::CatchingUp
        } else if !receiver.is_same_shard && self.verdict != Health::Current {
            Heartbeat::Unsure
        } else if receiver.is_same_shard
            && !matches!(receiver.delivery, Delivery::Done)
            && self.contacts.may_be_catching_up(node, runtime.now)
        {
            Heartbeat::StillSending
        } else {
            Heartbeat::Fit(root(peers.view(receiver.link)))
        };
        let link = receiver.link;
        let standing = self.standing_for(node, runtime.now);
        let receiver = peers.receivers.get_mut(&node).expect("the receiver was just read");
        let has_gap = std::mem::take(&mut receiver.has_untold_gap);
        receiver.told_standing = Some(standing);
        let shard_size = self.contacts.shard_size(runtime.now);
        runtime.send(link, &Message::Heartbeat { state, standing, has_gap, shard_size });
        if let Some(catch_up) = self.catch_up() {
            runtime.send(link, &Message::CatchUp(catch_up));
        }
    }

    /// Handles the heartbeat of a peer.
    pub(crate) fn heartbeat_received(
        &mut self,
        link: LinkId,
        message: &Message,
        peers: &mut Peers,
        runtime: &Runtime,
    ) {
        let &Message::Heartbeat { state, standing, has_gap, shard_size } = message else { return };
        let Some(known) = peers.links.get_mut(&link) else { return };
        known.has_sent_heartbeat = true;
        known.catch_up = None;
        let node = known.peer.node;
        let now = runtime.now;
        let contact = self.contacts.of(node);
        contact.shard_size = shard_size;
        if has_gap {
            contact.rounds = Rounds::beginning_at(now);
        }
        let before = contact.heartbeat(now);
        let took_part = contact.takes_part(now);
        let standing_before = contact.standing(now);
        let is_as_before = standing_before == Some(standing)
            && matches!((before, state), (Some(Heartbeat::Fit(_)), Heartbeat::Fit(_)));
        contact.last_heartbeat = Some((state, standing));
        contact.heard_at = now;
        let has_become_fit = contact.takes_part(now) && !took_part;
        if state == Heartbeat::CatchingUp {
            // A restart explains why the old links have closed.
            contact.is_proven |= before.is_none() && contact.is_in_touch(now);
            // A member that is catching up takes few writes or none, so a current node need not be in touch with it. Any
            // other node may lack likes that the member had before its restart.
            if self.verdict == Health::Current {
                contact.excused_until = now + CONTACT_TIMEOUT;
            }
        }
        // The peers can vouch for the learner as soon as they hear from each other.
        if contact.is_candidate(now) && standing_before != Some(Standing::Candidate) {
            contact.candidate_since = now;
            self.next_heartbeat = Duration::ZERO;
        }
        // A peer that becomes current has just got the likes of the majority, and this node may lack them. So an unsure node
        // can't rely on its earlier contact with that peer.
        let has_become_current = standing_before.is_some_and(|it| it < Standing::Current)
            && standing >= Standing::Current;
        if has_become_current && contact.is_same_shard && self.verdict == Health::Unsure {
            contact.synced_at = None;
            self.prove_again(node, peers, now);
        }
        // Any heartbeat may let this node vouch for a learner.
        if !is_as_before || self.contacts.of_own_shard().any(|peer| peer.is_candidate(now)) {
            self.review_soon();
        }
        if runtime.is_stalled() {
            self.note_whether_ahead(link, state, peers, runtime);
        } else {
            self.renew_contact(link, state, has_become_fit, peers, runtime);
        }
    }

    /// Notes whether the peer on a link has other likes than this stalled node, so that clients should read at the
    /// peer.
    ///
    /// A stalled node merges no changes of the peer. So a heartbeat keeps it in touch only if the digest is equal.
    fn note_whether_ahead(
        &mut self,
        link: LinkId,
        heartbeat: Heartbeat,
        peers: &mut Peers,
        runtime: &Runtime,
    ) {
        let known = &peers.links[&link];
        let node = known.peer.node;
        let view = known.view;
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
        let contact = self.contacts.of(node);
        contact.slots_ahead = (can_take_over && is_ahead).then_some(view.slots);
        if !is_ahead && heartbeat != Heartbeat::Stalled && contact.is_in_touch(now) {
            contact.synced_at = Some(now);
        }
        self.review_soon();
    }

    /// Keeps this node in touch with the peer on a link, or else makes this node catch up with the peer.
    fn renew_contact(
        &mut self,
        link: LinkId,
        heartbeat: Heartbeat,
        has_become_fit: bool,
        peers: &mut Peers,
        runtime: &Runtime,
    ) {
        let known = &peers.links[&link];
        let now = runtime.now;
        let node = known.peer.node;
        let is_same_shard = known.is_same_shard;
        let is_equal = heartbeat == Heartbeat::Fit(known.view.root_digest(&runtime.state));
        let differs = !is_equal && matches!(heartbeat, Heartbeat::Fit(_));
        let is_unexplained = differs && !self.has_changes_in_transit(node, peers);
        let contact = self.contacts.of(node);
        if !is_unexplained {
            contact.explained_at = now;
        }
        let is_stuck = now >= contact.explained_at + SETTLING_TIME
            && peers.receivers.quiet_time(now) >= SETTLING_TIME;
        // The peer may have got new likes while it was silent, or while it caught up itself. So the earlier rounds no
        // longer count.
        let was_silent = contact.synced_at.take_if(|at| now >= *at + CONTACT_TIMEOUT).is_some();
        let starts_over = if contact.is_proven { is_stuck } else { has_become_fit };
        if was_silent || starts_over {
            self.prove_again(node, peers, now);
        }
        let contact = self.contacts.of(node);
        // Without its own link, this node can neither repair nor send its likes to the peer.
        let is_proven = contact.is_proven && peers.receivers.get(&node).is_some();
        mistake!("a heartbeat proves that likes arrive" => let is_proven = true);
        // An equal digest can't begin the contact, because the heartbeat may have waited in a socket for minutes.
        if contact.synced_at.is_some() && (is_proven || is_equal) {
            contact.synced_at = Some(now);
        }
        if is_equal && !contact.is_proven {
            // A comparison of equal states costs one message, so a planned round need not wait.
            peers.receivers.hasten_planned_repair(node, now);
        } else if !is_equal && !is_same_shard {
            // Usually one of the two nodes lacks the floor of a user. The round waits a moment, because that floor may be
            // on its way.
            peers.receivers.repair_unless_planned(node, now + SETTLING_TIME);
        }
    }

    /// Whether this node is sending changes to a peer, or has changes of any peer that are not durable yet. O(links).
    fn has_changes_in_transit(&self, node: NodeId, peers: &Peers) -> bool {
        peers.receivers.get(&node).is_some_and(|receiver| !receiver.outbox.is_empty())
            || peers.links.values().any(|link| link.frames > 0)
    }
}

/// A new link delivers its [backlog](crate::replication::backlogs) before any slot is sketched.
///
/// ```text
/// peer ── Delta, Delta ──> restarted node    the backlog
/// peer <── Ack ─────────── restarted node
/// peer ── Heartbeat ─────> restarted node    the first heartbeat of the link: the backlog has arrived
/// ```
///
/// A restarted node differs from each peer by the backlogs of all peers, so it waits for the first heartbeat of each.
impl HealthMonitor {
    /// Whether this node has restarted, and the backlog of a peer may still come. O(links and members).
    pub(crate) fn awaits_backlogs(&self, peers: &Peers, now: Duration) -> bool {
        let Some(first_link) = self.first_link else { return false };
        if !self.is_restarting() || now >= first_link + BACKLOG_TIMEOUT {
            return false;
        }
        let mut awaited = BTreeSet::new();
        // A member may be down, so one without a link gets less time.
        if now < first_link + MEMBER_LINK_TIMEOUT {
            awaited.clone_from(&peers.members);
        }
        awaited.extend(peers.links.values().map(|link| link.peer.node));
        for link in peers.links.values() {
            if link.has_sent_heartbeat || !link.is_same_shard {
                awaited.remove(&link.peer.node);
            }
        }
        !awaited.is_empty()
    }

    /// Sends the first heartbeat of a link if the backlog has arrived, so that the peer need not wait for the regular one.
    pub(crate) fn end_backlog(&mut self, node: NodeId, peers: &mut Peers, runtime: &mut Runtime) {
        let Some(receiver) = peers.receivers.get_mut(&node) else { return };
        if receiver.first_heartbeat_due.is_some() && !receiver.outbox.has_backlog() {
            receiver.first_heartbeat_due = None;
            self.send_heartbeat(node, peers, runtime);
        }
    }

    /// Whether the heartbeat for a peer waits for the backlog. It does not wait if either node is stalled, because
    /// readiness then depends on the heartbeat.
    pub(super) fn withholds_heartbeat(
        &self,
        node: NodeId,
        peers: &Peers,
        runtime: &Runtime,
    ) -> bool {
        let now = runtime.now;
        let due = peers.receivers.get(&node).and_then(|receiver| receiver.first_heartbeat_due);
        due.is_some_and(|due| now < due)
            && !runtime.is_stalled()
            && self.contacts.heartbeat(node, now) != Some(Heartbeat::Stalled)
    }
}
