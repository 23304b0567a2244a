//! What travels over links: voters tell each other their identities, and coordinators send requests and get replies.
//!
//! Each node tells the voter identities that it knows when a link opens, and again whenever they have changed and the
//! change is on its disk. A coordinator that hears of a later identity drops the replies of the former one.

use likewise_state::lattice::{Changed, Lattice};

use crate::cluster::identities::{VoterIdentities, VoterIdentity};
use crate::cluster::member::{Direction, LinkId};
use crate::limits::{QUORUM_MESSAGE_BYTES, QUORUM_MESSAGE_ITEMS_MAX};
use crate::message::Message;
use crate::message::voter::{VoterReply, VoterRequest};
use crate::output::BatchId;
use crate::quorum::Quorum;
use crate::replication::Replication;
use crate::replication::peers::votes::Told;

/// What the voter at the other end of a link has last said of itself.
pub(super) struct RemoteVoter {
    pub(super) number: usize,
    /// Whether the voter has the same list of voters. If not, the fields below are empty.
    pub(super) has_same_list: bool,
    pub(super) identity: VoterIdentity,
    pub(super) is_active: bool,
    /// The identity of this node, as the other voter has it on its disk.
    pub(super) knows: VoterIdentity,
}

/// What is to be sent over a link at the end of the turn.
#[derive(Default)]
pub(super) struct Outgoing {
    pub(super) requests: Vec<VoterRequest>,
    pub(super) replies: Vec<VoterReply>,
}

impl Quorum {
    /// A quorum message has come in. `Err` says why the link has to be closed.
    pub(crate) fn received(
        &mut self,
        link: LinkId,
        message: Message,
        replication: &mut Replication,
    ) -> Result<(), String> {
        match message {
            Message::Identities { voters_hash, is_active, identities } => {
                if identities.is_empty() {
                    return Err("a list without voters".to_owned());
                }
                let told = Told { voters_hash, is_active, identities };
                if replication.peers.is_same_shard(link) {
                    self.identities_received(link, &told, replication)?;
                    replication.peers.set_own_status(self.own_status());
                }
                replication.peers.voter_told(link, told);
            }
            _ if !replication.peers.is_same_shard(link) => {}
            // Majorities of different lists need not share a voter, so a node ignores messages under another list.
            message if message.voters_hash() != Some(self.voters_hash) => {}
            Message::VoterRequests { requests, .. } => {
                self.execute_all(link, requests, replication)
            }
            Message::VoterReplies { replies, .. } => {
                let remote = self.remote.get(&link).filter(|remote| remote.is_active);
                if let Some(voter) = remote.map(|remote| (remote.number, remote.identity)) {
                    replies.into_iter().for_each(|reply| self.reported(voter, reply, replication));
                }
            }
            Message::CopyState { generation, digests, .. } => {
                self.copy_requested(link, generation, &digests, replication);
            }
            Message::StateCopied { generation, is_active, .. } => {
                self.state_copied(link, generation, is_active, replication);
            }
            other => unreachable!("{} is not a quorum message", other.name()),
        }
        Ok(())
    }

    /// A peer of this shard tells the voter identities that it knows.
    fn identities_received(
        &mut self,
        link: LinkId,
        told: &Told,
        replication: &mut Replication,
    ) -> Result<(), String> {
        let &Told { voters_hash, is_active, ref identities } = told;
        let Some(known) = replication.peers.links.get(&link) else { return Ok(()) };
        let has_same_list = voters_hash == self.voters_hash;
        let Some(number) = self.voters.number(&known.peer.name) else {
            // The peer is not a voter, and saves no identities. This node learns from the peer, but never relies on it to
            // remember an identity.
            if has_same_list && identities.len() == self.known.len() {
                self.merge_identities(identities);
                self.advance_voter(replication);
            }
            return Ok(());
        };
        if !has_same_list {
            let (identity, knows) = (VoterIdentity::NONE, VoterIdentity::NONE);
            let remote = RemoteVoter { number, has_same_list, identity, is_active: false, knows };
            self.remote.insert(link, remote);
            return Ok(());
        }
        if identities.len() != self.known.len() {
            return Err(format!("{} voter identities for another list", identities.len()));
        }
        // A voter that knows of a successor has no identity of its own any more.
        let identity = identities.of(number);
        let is_own = identity.node == known.peer.node && identity != VoterIdentity::NONE;
        let identity = if is_own { identity } else { VoterIdentity::NONE };
        let is_active = is_active && is_own;
        let me = self.local.as_ref().map(|local| local.number);
        let knows = me.map_or(VoterIdentity::NONE, |me| identities.of(me));
        let is_outgoing = known.direction == Direction::Outgoing;
        self.merge_identities(identities);
        let remote = RemoteVoter { number, has_same_list, identity, is_active, knows };
        self.remote.insert(link, remote);
        if is_outgoing && is_active && self.is_current(number, identity) {
            self.join_rounds(number, link);
        }
        self.correct(link, identities, replication);
        self.advance_voter(replication);
        Ok(())
    }

    /// If this node is not a voter, it sends a voter the identities that the voter has not `told`. This node may be the
    /// only one that has heard of some identity. It would then reject the voter's replies until the voter claims a later one.
    fn correct(&mut self, link: LinkId, told: &VoterIdentities, replication: &mut Replication) {
        if self.local.is_none() && self.known != *told {
            let (voters_hash, identities) = (self.voters_hash, self.known.clone());
            let message = Message::Identities { voters_hash, is_active: false, identities };
            self.send(link, &message, replication);
        }
    }

    fn merge_identities(&mut self, identities: &VoterIdentities) {
        if self.known.merge(identities) == Changed(true) {
            self.drop_outdated_replies();
            if let Some(local) = &mut self.local {
                local.identities_changed(&self.known);
            }
        }
    }

    /// Tells the other end of a link the voter identities that this node knows.
    pub(crate) fn send_identities(&mut self, link: LinkId, replication: &mut Replication) {
        let Some((known, local)) = replication.peers.links.get(&link).zip(self.local.as_ref())
        else {
            return;
        };
        let is_voter = known.is_same_shard && self.voters.number(&known.peer.name).is_some();
        let (voters_hash, is_active) = (self.voters_hash, self.is_active());
        let identities = local.identities_for(is_voter);
        self.send(link, &Message::Identities { voters_hash, is_active, identities }, replication);
    }

    /// Sends the identities on all links at once. Replies wait for the end of the turn, so no later reply can overtake them.
    fn send_identities_to_all(&mut self, replication: &mut Replication) {
        let links: Vec<LinkId> = replication.peers.links.keys().copied().collect();
        links.into_iter().for_each(|link| self.send_identities(link, replication));
    }

    /// A batch is durable. The identities that were saved with it can be told.
    pub(crate) fn persisted(&mut self, batch: BatchId, replication: &mut Replication) {
        if self.local.as_mut().is_some_and(|local| local.saved(batch)) {
            self.send_identities_to_all(replication);
            self.advance_voter(replication);
        }
    }

    /// Brings this node closer to being an active voter, if it is a voter and not active yet.
    pub(super) fn advance_voter(&mut self, replication: &mut Replication) {
        let Some(local) = &mut self.local else { return };
        if local.is_settled(&self.known) {
            return;
        }
        let may_found = replication.health.founding_wait(&replication.peers).is_none();
        if local.advance(&mut self.known, may_found, replication.now()) {
            self.drop_outdated_replies();
            self.send_identities_to_all(replication);
            replication.peers.set_own_status(self.own_status());
        }
        self.request_copies(replication);
    }

    pub(super) fn send(&mut self, link: LinkId, message: &Message, replication: &mut Replication) {
        let bytes = message.encode();
        self.metrics.bytes_sent += bytes.len() as u64;
        replication.runtime.send_bytes(link, bytes);
    }

    /// Sends the requests and replies that wait for each link.
    pub(super) fn send_outgoing(&mut self, replication: &mut Replication) {
        let voters_hash = self.voters_hash;
        for (link, Outgoing { requests, replies }) in std::mem::take(&mut self.outgoing) {
            for requests in split(requests, VoterRequest::put) {
                self.send(link, &Message::VoterRequests { voters_hash, requests }, replication);
            }
            for replies in split(replies, VoterReply::put) {
                self.send(link, &Message::VoterReplies { voters_hash, replies }, replication);
            }
        }
    }
}

/// Splits what is to be sent into messages of [`QUORUM_MESSAGE_BYTES`] or one item more, and of at most
/// [`QUORUM_MESSAGE_ITEMS_MAX`] items.
fn split<T>(items: Vec<T>, put: impl Fn(&T, &mut Vec<u8>)) -> Vec<Vec<T>> {
    let (mut messages, mut message, mut bytes) = (Vec::new(), Vec::new(), Vec::new());
    for item in items {
        put(&item, &mut bytes);
        message.push(item);
        if bytes.len() >= QUORUM_MESSAGE_BYTES || message.len() >= QUORUM_MESSAGE_ITEMS_MAX {
            bytes.clear();
            messages.push(std::mem::take(&mut message));
        }
    }
    messages.extend((!message.is_empty()).then_some(message));
    messages
}
