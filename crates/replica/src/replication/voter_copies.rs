//! State copies: a voter that is not active yet gets what other voters hold. The [table of voters](crate::voters) decides who
//! asks whom, and which copies are enough.
//!
//! ```text
//! syncing voter ── CopyState {digests} ──> voter     sends each slot that differs as a whole
//! syncing voter <── StateCopied ────────── voter     once all of it has been acknowledged
//! ```

use likewise_state::digest::Digest;
use likewise_state::mistake;
use likewise_state::slot::SLOTS;

use super::Replication;
use super::peers::view::View;
use crate::cluster::member::{LinkId, NodeId};
use crate::message::Message;

/// A voter that copies the state of this node.
pub(super) struct StateCopy {
    node: NodeId,
    /// The link that the slots are sent on.
    sent_on: LinkId,
    /// The message `StateCopied`, which ends the copy.
    reply: Message,
    /// The last frame of the copy, once all of it has been sent.
    last_frame: Option<u64>,
}

impl Replication {
    /// The digests by which voters compare their slots: without the times, on which no confirmation depends.
    fn digests_without_times(&self) -> Box<[Digest; SLOTS]> {
        Box::new(std::array::from_fn(|slot| self.state.slot_digest_without_times(slot)))
    }

    /// Asks other voters for a copy of their state.
    pub(super) fn request_copies(&mut self) {
        for (&node, receiver) in &self.peers.receivers.by_node {
            let (voters, has_brought) = (&mut self.peers.voters, self.health.has_most_of(node));
            if voters.asks_for_copy(receiver.link, has_brought, self.runtime.now)
                && let Some((own, me)) = voters.own().zip(voters.local())
            {
                let (voters_hash, generation) = (own.voters_hash, me.identity.generation);
                let digests = self.digests_without_times();
                let request = Message::CopyState { voters_hash, generation, digests };
                self.runtime.send(receiver.link, &request);
            }
        }
    }

    /// Another voter wants to copy what this node holds.
    pub(super) fn copy_requested(
        &mut self,
        link: LinkId,
        generation: u64,
        theirs: &[Digest; SLOTS],
    ) {
        let voters = &self.peers.voters;
        let Some(own) = voters.own().filter(|_| voters.may_give_copy(link, generation)) else {
            return;
        };
        if self.health.objection(&self.peers).is_some()
            && !mistake!("a voter that objects gives copies")
        {
            return;
        }
        let (voters_hash, is_active) = (own.voters_hash, voters.is_active());
        let reply = Message::StateCopied { voters_hash, generation, is_active };
        let ours = self.digests_without_times();
        let differing = (0..SLOTS).filter(|&slot| ours[slot] != theirs[slot]);
        let slots = Vec::from_iter(differing.map(|slot| slot as u16));
        if slots.is_empty() {
            return self.runtime.send(link, &reply);
        }
        // Entries travel only on a link that this node has opened. Without one, the copying voter asks again later.
        let node = self.peers.links[&link].peer.node;
        let Some(sent_on) = self.peers.receivers.get(&node).map(|it| it.link) else { return };
        let is_under_way = |copy: &StateCopy| (&copy.reply, copy.sent_on) == (&reply, sent_on);
        if !self.voter_copies.get(&link).is_some_and(is_under_way) {
            self.voter_copies.insert(link, StateCopy { node, sent_on, reply, last_frame: None });
            self.peers.receivers.transfer_slots(node, &View::ALL, &slots, &self.runtime);
        }
    }

    /// Tells copying voters that they have everything, once they have acknowledged it.
    #[inline]
    pub(crate) fn advance_copies(&mut self) {
        self.voter_copies.retain(|&link, copy| {
            // If the link has broken, what was on its way is lost, and the voter asks again.
            let receiver =
                self.peers.receivers.get(&copy.node).filter(|it| it.link == copy.sent_on);
            let Some(outbox) = receiver.map(|receiver| &receiver.outbox) else { return false };
            let is_done = !outbox.is_transferring()
                && outbox
                    .has_acknowledged(*copy.last_frame.get_or_insert_with(|| outbox.last_frame()));
            if is_done {
                self.runtime.send(link, &copy.reply);
            }
            !is_done
        });
    }
}
