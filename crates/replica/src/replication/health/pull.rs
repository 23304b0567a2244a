//! A new node *pulls* the entries that repair does not bring.
//!
//! Repair leaves out two things, and either may have the only copy of a like:
//!
//! - A stalled peer takes no part in repair, because it has no room for sketches or for the entries of the other side.
//! - Repair compares only the slots that both nodes serve. But a peer that has missed a move can have entries in other slots.
//!
//! ```text
//! new node ── Pull {slots, digests} ──> peer
//! new node <── Chunk, Chunk ─────────── peer    some of the slots whose digests differ, as a whole
//! new node ── Ack ────────────────────> peer
//! new node <── Pulled {slots} ───────── peer    the new node then asks for the rest
//! ```
//!
//! The peer takes nothing in return, and does not use its disk. It needs memory for one packed slot and for the frames
//! of its window. So the peer answers even if its memory is exhausted or its disk hangs.

use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;
use likewise_state::slot::Slots;

use super::HealthMonitor;
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::PULLED_SLOTS_MAX;
use crate::message::{Heartbeat, Message, Pull, Pulled};
use crate::replication::outbox::Outbox;
use crate::replication::peers::Peers;
use crate::replication::peers::view::View;
use crate::replication::runtime::Runtime;

/// A pull that this node has not answered yet.
pub(crate) struct OpenPull {
    slots_to_send: Vec<u16>,
    has_other_floors: bool,
    /// The link whose outbox has the slots. If that link breaks, the next link sends the slots again.
    sent_on: Option<LinkId>,
    reply: Pulled,
}

/// The side of the new node.
impl HealthMonitor {
    /// Asks each peer of this shard for the slots that repair will not bring.
    pub(super) fn send_pulls(&mut self, peers: &mut Peers, runtime: &mut Runtime) {
        for node in Vec::from_iter(peers.receivers.of_this_shard()) {
            let Some(slots) = self.slots_to_pull(node, peers, runtime) else { continue };
            let link = peers.receivers.by_node[&node].link;
            let known = peers.links.get_mut(&link).expect("a receiver has a link");
            if known.is_pulling {
                continue;
            }
            known.is_pulling = true;
            let digests = slots.iter().map(|slot| runtime.state.posts_digest(slot)).collect();
            let is_first = self.contacts.by_node[&node].copied.is_none();
            let floors = is_first.then(|| runtime.state.user_floors_digest());
            runtime.send(link, &Message::Pull(Box::new(Pull { slots, digests, floors })));
        }
    }

    /// What to ask a linked peer for now. A shard without slots still needs the floors of users, so the set can be empty.
    fn slots_to_pull(&self, node: NodeId, peers: &Peers, runtime: &Runtime) -> Option<Slots> {
        if self.has_copied_from(node) || !self.can_take_from(node, peers, runtime) {
            return None;
        }
        let contact = &self.contacts.by_node[&node];
        let copied = contact.copied.map_or(Slots::NONE, |copied| copied.slots);
        let missing = self.serving.owned - copied;
        if contact.heartbeat(runtime.now)? == Heartbeat::Stalled {
            mistake!("a new node skips a full peer" => return None);
            return Some(missing);
        }
        let unserved = missing - peers.link_to(node)?.served_by_peer;
        mistake!("a new node skips the slots that its peer does not serve" => return None);
        (!unserved.is_empty()).then_some(unserved)
    }

    /// A peer has answered a pull.
    pub(crate) fn pulled(
        &mut self,
        link: LinkId,
        pulled: &Pulled,
        peers: &mut Peers,
        now: Duration,
    ) {
        let Some(known) = peers.links.get_mut(&link).filter(|known| known.is_pulling) else {
            return;
        };
        known.is_pulling = false;
        let node = known.peer.node;
        self.contacts.of(node).note_copy(pulled.slots, pulled.bootstrapped);
        peers.heard_bootstrapped(node, pulled.bootstrapped);
        peers.receivers.repair_unless_planned(node, now);
        self.review_soon();
    }
}

/// The side of the peer.
impl HealthMonitor {
    pub(crate) fn pull_received(
        &mut self,
        link: LinkId,
        pull: &Pull,
        peers: &mut Peers,
        runtime: &mut Runtime,
    ) {
        let state = &runtime.state;
        // The reply also names the empty slots that were not asked for. So the new node does not need this node again
        // if the shard gets more slots.
        let is_empty = |&slot: &usize| state.posts_digest(slot) == Digest::default();
        let mut slots: Slots = Slots::ALL.iter().filter(is_empty).collect();
        let mut slots_to_send = Vec::new();
        for (slot, &theirs) in pull.slots.iter().zip(&pull.digests) {
            if !slots.contains(slot) && state.posts_digest(slot) != theirs {
                if slots_to_send.len() == PULLED_SLOTS_MAX {
                    continue;
                }
                slots_to_send.push(slot as u16);
            }
            slots.insert(slot);
        }
        let open = OpenPull {
            slots_to_send,
            has_other_floors: pull
                .floors
                .is_some_and(|theirs| theirs != state.user_floors_digest()),
            sent_on: None,
            reply: Pulled { slots, bootstrapped: self.is_bootstrapped() },
        };
        self.pulls.insert(link, open);
        // A stalled node begins no rounds. So only the pull tells it that waiting for this peer's likes would be in vain.
        peers.heard_bootstrapped(peers.links[&link].peer.node, false);
        self.answer_pulls(peers, runtime);
    }

    /// Puts the slots of each open pull into the outbox, and replies once the new node has acknowledged them.
    #[inline]
    pub(crate) fn answer_pulls(&mut self, peers: &mut Peers, runtime: &mut Runtime) {
        if self.pulls.is_empty() {
            return;
        }
        self.pulls.retain(|link, open| {
            let node = peers.links[link].peer.node;
            let Some(receiver) = peers.receivers.get(&node) else { return true };
            if open.sent_on != Some(receiver.link) {
                open.sent_on = Some(receiver.link);
                if open.has_other_floors {
                    peers.receivers.with_outbox(node, Outbox::push_user_floors);
                }
                peers.receivers.transfer_slots(node, &View::ALL, &open.slots_to_send, runtime);
            }
            let is_done = peers.receivers.by_node[&node].outbox.has_delivered_slots();
            if is_done {
                runtime.send(*link, &Message::Pulled(Box::new(open.reply.clone())));
            }
            !is_done
        });
    }
}
