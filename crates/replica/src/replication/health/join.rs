//! When a new node has copied from enough peers. Once the node is ready, an operator may destroy any of those peers.
//!
//! The node has *copied from* a peer when it has had all of that peer's entries in the slots of their shard. Those entries come by
//! [repair](super::catching_up) or by a [pull](super::pull). The rule of the join is:
//!
//! **A new node that counts no [voters](super::voters) copies from as many peers as it expects. A peer that is new too counts only if the node has also copied from
//! every older member that it knows.**
//!
//! New peers must count at all, because the nodes of a new cluster have no other peers. A member that has left has given its
//! likes to its peers, so a copy from any old peer counts as a copy from that member. Otherwise a cluster that was scaled down
//! could not grow again.

use std::time::Duration;

use likewise_state::mistake;
use likewise_state::slot::Slots;

use super::HealthMonitor;
use super::contacts::Contact;
use super::stage::Stage;
use crate::cluster::health::Wait;
use crate::cluster::member::{CountedMembers, NodeId};
use crate::replication::peers::Peers;

/// What this node has copied from one peer.
#[derive(Clone, Copy)]
pub(super) struct Copied {
    /// The slots in which this node has at some time had all entries of the peer.
    pub(super) slots: Slots,
    /// Whether the peer was bootstrapped then. Otherwise it was new too.
    is_of_bootstrapped: bool,
}

impl Contact {
    /// Notes that this node has all entries that the peer has had in these slots.
    pub(super) fn note_copy(&mut self, slots: Slots, is_bootstrapped: bool) {
        // A peer that has finished its own join has more likes than before, so the copy begins anew.
        self.copied.take_if(|copied| is_bootstrapped && !copied.is_of_bootstrapped);
        let nothing = Copied { slots: Slots::NONE, is_of_bootstrapped: is_bootstrapped };
        self.copied.get_or_insert(nothing).slots |= slots;
    }
}

/// What another node is to the join.
enum Role {
    /// This node has copied from the peer, which was not new, and has heard how that peer stands.
    Source,
    /// This node has copied from the peer, but the peer was new too, or has sent no heartbeat yet.
    New,
    /// The peer is linked and of this shard, but this node does not have all of its entries yet.
    Unfinished,
    /// This node has not copied from the peer, and has no link to it in this shard.
    Absent,
}

impl HealthMonitor {
    /// Ends the steps of the start that depend on copies. Returns what the join waits for, if peers are missing.
    pub(super) fn review_join(&mut self, peers: &mut Peers, now: Duration) -> Option<Wait> {
        let mut sources = Vec::new();
        let mut new_peers = Vec::new();
        let mut unfinished = Vec::new();
        for &node in self.contacts.by_node.keys() {
            match self.role_of(node, peers) {
                Role::Source => sources.push(node),
                Role::New => new_peers.push(node),
                Role::Unfinished => unfinished.push(node),
                Role::Absent => {}
            }
        }
        mistake!("a new node skips a full peer" => if !sources.is_empty() {
            let stalled = Some(crate::message::Heartbeat::Stalled);
            sources.extend(unfinished.extract_if(.., |node| self.contacts.heartbeat(*node, now) == stalled));
        });

        // The likes of stalled peers are enough if no other peer has any to give.
        if !sources.is_empty() && unfinished.is_empty() {
            self.end_first_catch_up(peers);
        }
        // Only a new node with `--voters` or `--expect-nodes` needs more than the first catch-up.
        if !matches!(self.stage, Stage::Joining | Stage::Copying) {
            return None;
        }
        if peers.counts_voters() {
            return self.review_join_by_voters(&sources, &unfinished, peers, now);
        }

        let expected = self.expected_nodes;
        mistake!("a new node is ready with the likes of one peer" => let expected = 2);
        let skipped = self.skipped_member(&sources, &new_peers);
        mistake!("new nodes count each other" => let skipped = None);
        let found = 1 + sources.len() + new_peers.len();
        // A skipped member may have the only copy of a like, so new peers can't stand in for that member.
        let counted = if skipped.is_some() { 1 + sources.len() } else { found };
        if counted >= expected {
            // If all peers are new, only the membership can tell that there is no older peer to catch up with.
            if self.is_first_catch_up_over() {
                self.stage.step_to(Stage::Copied);
            }
            return None;
        }

        // A linked peer is named first, because its copy may be all that the join lacks.
        if let Some(&node) = unfinished.first() {
            return Some(self.wait_for_likes(node, now));
        }
        // The skipped member is named only if forgetting it would leave enough nodes.
        if let Some(node) = skipped
            && found >= expected
        {
            return Some(Wait::Absent(node));
        }
        Some(Wait::Nodes { expected, found })
    }

    /// The wait for a linked peer whose likes this node still lacks.
    pub(super) fn wait_for_likes(&self, node: NodeId, now: Duration) -> Wait {
        let is_silent = self.contacts.heartbeat(node, now).is_none();
        if is_silent { Wait::Silent(node) } else { Wait::Likes(node) }
    }

    /// The first older member whose likes this node may lack.
    fn skipped_member(&self, sources: &[NodeId], new_peers: &[NodeId]) -> Option<NodeId> {
        let CountedMembers { older, left, .. } = &self.contacts.members;
        // An old member restarts as a new node for as long as its shard has no likes.
        let has_old_likes = !sources.is_empty() || !self.is_learner;
        for member in older {
            let is_copied = sources.contains(member) || new_peers.contains(member);
            // A member that has left has given its likes to the old nodes.
            let is_handed_over = has_old_likes && left.contains(member);
            if !is_copied && !is_handed_over {
                return Some(*member);
            }
        }
        None
    }

    fn role_of(&self, node: NodeId, peers: &Peers) -> Role {
        if !self.has_copied_from(node) {
            let is_linked = peers.link_to(node).is_some_and(|link| link.is_same_shard);
            return if is_linked { Role::Unfinished } else { Role::Absent };
        }
        let contact = &self.contacts.by_node[&node];
        let was_bootstrapped = contact.copied.is_some_and(|copied| copied.is_of_bootstrapped);
        if was_bootstrapped && contact.last_heartbeat.is_some() { Role::Source } else { Role::New }
    }

    /// Whether this node has had all entries that a peer has in the slots of this shard.
    pub(super) fn has_copied_from(&self, node: NodeId) -> bool {
        let wanted = self.serving.owned;
        mistake!("a new node skips the slots that its peer does not serve" => let wanted = Slots::NONE);
        self.contacts.by_node[&node].copied.is_some_and(|copied| copied.slots.includes(&wanted))
    }
}
