//! State copies: a voter that is not active yet gets what other voters hold.
//!
//! ```text
//! syncing voter ── CopyState {digests} ──> voter     sends each slot that differs as a whole
//! syncing voter <── StateCopied ────────── voter     once all of it has been acknowledged
//! ```

use std::collections::BTreeMap;

use likewise_state::digest::Digest;
use likewise_state::slot::SLOTS;
use likewise_state::state::State;

use crate::cluster::member::{LinkId, NodeId};
use crate::message::Message;
use crate::quorum::Quorum;
use crate::replication::Replication;
use crate::replication::peers::view::View;

/// A voter that copies the state of this node.
pub(super) struct StateCopy {
    node: NodeId,
    /// The link that the slots are sent on.
    sent_on: LinkId,
    /// The generation of the copying voter's identity.
    generation: u64,
    /// Whether this node was active when it was asked.
    is_active: bool,
    /// The last frame of the copy, once all of it has been sent.
    last_frame: Option<u64>,
}

/// The digest by which voters compare a slot: without the times, on which no reply depends.
fn compared(state: &State, slot: usize) -> Digest {
    state.slot_digest_without_times(slot)
}

impl Quorum {
    /// Asks the voters that know of this node's identity for a copy of their state.
    ///
    /// This node asks an active voter only after normal repair has brought the likes of a peer, and a new node only
    /// after it has got those of that voter. Few slots differ by then.
    pub(super) fn request_copies(&mut self, replication: &mut Replication) {
        let Some(local) = &mut self.local else { return };
        let (identity, peers, known) = (local.identity, &replication.peers, &self.known);
        let able = self.remote.iter().filter(|&(&link, remote)| {
            remote.knows == identity
                && known.of(remote.number) == remote.identity
                && peers.is_sending_on(link)
                && (replication.health.has_little_to_copy(link, peers) || !remote.is_active)
        });
        let links: BTreeMap<usize, LinkId> =
            able.clone().map(|(&link, remote)| (remote.number, link)).collect();
        let able = able.map(|(_, remote)| (remote.number, remote.identity, remote.is_active));
        let chosen = local.request_copies(able, replication.now());
        if chosen.is_empty() {
            return;
        }
        let mut digests = Box::new([Digest::default(); SLOTS]);
        let slots = (0..).zip(digests.iter_mut());
        slots.for_each(|(slot, digest)| *digest = compared(&replication.state, slot));
        let (voters_hash, generation) = (self.voters_hash, identity.generation);
        let message = Message::CopyState { voters_hash, generation, digests };
        for voter in chosen {
            self.send(links[&voter], &message, replication);
        }
    }

    /// Another voter wants to copy what this node holds.
    pub(super) fn copy_requested(
        &mut self,
        link: LinkId,
        generation: u64,
        theirs: &[Digest; SLOTS],
        replication: &mut Replication,
    ) {
        let Some(known) = replication.peers.links.get(&link) else { return };
        let (node, is_active) = (known.peer.node, self.is_active());
        // A copy is safe only if this node has already told the coordinators of the asker's new identity: see `local_voter`.
        if !self.has_told_of(node, &known.peer.name, generation) {
            return;
        }
        let numbered = (0u16..).zip(theirs);
        let differing =
            numbered.filter(|&(slot, &theirs)| compared(&replication.state, slot.into()) != theirs);
        let slots: Vec<u16> = differing.map(|(slot, _)| slot).collect();
        if slots.is_empty() {
            let copied =
                Message::StateCopied { voters_hash: self.voters_hash, generation, is_active };
            return self.send(link, &copied, replication);
        }
        // Entries travel only on a link that this node has opened. Without one, the copying voter asks again later.
        let Some(receiver) = replication.peers.receivers.get(&node) else { return };
        let sent_on = receiver.link;
        let is_under_way =
            |copy: &StateCopy| (copy.generation, copy.sent_on) == (generation, sent_on);
        if self.copies.get(&link).is_some_and(is_under_way) {
            return;
        }
        let copy = StateCopy { node, sent_on, generation, is_active, last_frame: None };
        self.copies.insert(link, copy);
        replication.peers.receivers.transfer_slots(node, &View::ALL, &slots, &replication.runtime);
    }

    /// Whether this node, as a voter, has told that another voter is this node in this generation.
    fn has_told_of(&self, node: NodeId, name: &str, generation: u64) -> bool {
        self.local.as_ref().zip(self.voters.number(name)).is_some_and(|(local, number)| {
            let identity = local.durable.identities.of(number);
            (identity.node, identity.generation) == (node, generation)
        })
    }

    /// Tells copying voters that they have everything, once they have acknowledged it.
    pub(super) fn advance_copies(&mut self, replication: &mut Replication) {
        let mut done = Vec::new();
        for (&link, copy) in &mut self.copies {
            let receiver = replication.peers.receivers.get(&copy.node);
            let Some(receiver) = receiver.filter(|receiver| receiver.link == copy.sent_on) else {
                // What was on its way is lost: the voter asks again.
                done.push((link, false));
                continue;
            };
            if receiver.outbox.is_transferring() {
                continue;
            }
            let last = *copy.last_frame.get_or_insert_with(|| receiver.outbox.last_frame());
            if receiver.outbox.has_acknowledged(last) {
                done.push((link, true));
            }
        }
        for (link, is_complete) in done {
            let copy = self.copies.remove(&link).filter(|_| is_complete);
            if let Some(StateCopy { generation, is_active, .. }) = copy {
                let copied =
                    Message::StateCopied { voters_hash: self.voters_hash, generation, is_active };
                self.send(link, &copied, replication);
            }
        }
    }

    /// This node has copied everything that a voter held when it was asked.
    pub(super) fn state_copied(
        &mut self,
        link: LinkId,
        generation: u64,
        is_active: bool,
        replication: &mut Replication,
    ) {
        let (Some(remote), Some(local)) = (self.remote.get(&link), &mut self.local) else { return };
        // A copy for an earlier identity says nothing about this one.
        if generation == local.identity.generation {
            local.copied(remote.number, remote.identity, is_active);
            self.advance_voter(replication);
        }
    }
}
