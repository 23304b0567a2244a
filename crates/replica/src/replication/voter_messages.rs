//! Passes messages between the links and the [table of voters](crate::voters), which has all the rules.

use super::Replication;
use crate::cluster::member::LinkId;
use crate::message::Message;
use crate::voters::table::Told;

impl Replication {
    /// A message about identities or copies has come in.
    pub(crate) fn voter_message(&mut self, link: LinkId, message: Message) {
        match message {
            Message::Identities { identities, .. } if identities.is_empty() => {
                self.runtime.close(link, "a list without voters".to_owned());
            }
            Message::Identities { voters_hash, is_active, identities } => {
                let told = Told { voters_hash, is_active, identities };
                let reply = self.peers.change_voters(|voters| voters.identities_told(link, told));
                reply.into_iter().for_each(|reply| self.runtime.send(link, &reply));
            }
            _ if !self.peers.voters.accepts(link, &message) => {}
            Message::CopyState { generation, digests, .. } => {
                self.copy_requested(link, generation, &digests);
            }
            Message::StateCopied { generation, is_active, .. } => {
                self.peers.voters.copied(link, generation, is_active);
            }
            other => unreachable!("{} is about neither identities nor copies", other.name()),
        }
    }

    /// Tells the peer on a link the voter identities that this node knows.
    pub(crate) fn tell_identities(&mut self, link: LinkId) {
        if let Some(identities) = self.peers.voters.identities_for(link) {
            self.runtime.send(link, &identities);
        }
    }

    /// Tells the identities on all links at once, so that no later confirmation or reply can overtake them.
    pub(crate) fn tell_identities_to_all(&mut self) {
        for link in Vec::from_iter(self.peers.links.keys().copied()) {
            self.tell_identities(link);
        }
    }

    /// The data of this node is an old copy. If the node is a voter, it confirms nothing until it has copied from the others.
    pub(crate) fn distrust_data(&mut self) {
        let now = self.now();
        self.peers.change_voters(|voters| voters.distrust_data(now));
        self.tell_identities_to_all();
    }

    /// Brings this node closer to being an active voter, if it is a voter and not active yet.
    #[inline]
    pub(crate) fn advance_voter(&mut self) {
        if !self.peers.voters.is_unsettled() {
            return;
        }
        let (may_found, now) = (self.health.founding_wait(&self.peers).is_none(), self.now());
        if self.peers.change_voters(|voters| voters.advance(may_found, now)) {
            self.tell_identities_to_all();
        }
        self.request_copies();
    }
}
