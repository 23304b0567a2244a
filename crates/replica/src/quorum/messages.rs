//! What travels over links: coordinators send requests, and voters send replies. Those of one turn share a message.

use crate::cluster::member::LinkId;
use crate::limits::{QUORUM_MESSAGE_BYTES, QUORUM_MESSAGE_ITEMS_MAX};
use crate::message::Message;
use crate::quorum::Quorum;
use crate::replication::Replication;

/// What is to be sent over a link at the end of the turn.
#[derive(Default)]
pub(super) struct Outgoing {
    pub(super) requests: Items,
    pub(super) replies: Items,
}

/// Encoded requests or replies, divided into messages. Each message has the number of its items, and their bytes.
#[derive(Default)]
pub(super) struct Items(Vec<(usize, Vec<u8>)>);

impl Items {
    /// The bytes to which the next item is appended. A message ends at [`QUORUM_MESSAGE_ITEMS_MAX`] items, or with the item
    /// that reaches [`QUORUM_MESSAGE_BYTES`].
    pub(super) fn next_item(&mut self) -> &mut Vec<u8> {
        let open = self.0.pop_if(|(items, bytes)| {
            *items < QUORUM_MESSAGE_ITEMS_MAX && bytes.len() < QUORUM_MESSAGE_BYTES
        });
        let (items, bytes) = open.unwrap_or_default();
        &mut self.0.push_mut((items + 1, bytes)).1
    }
}

impl Quorum {
    /// A message between voters has come in. The replication takes those that are no requests or replies.
    pub(crate) fn received(
        &mut self,
        link: LinkId,
        message: Message,
        replication: &mut Replication,
    ) {
        let Some(known) = replication.peers.links.get(&link) else { return };
        let voters = &replication.peers.voters;
        let is_accepted = voters.accepts(link, &message);
        match message {
            _ if !message.may_come_in(known.direction) => {
                replication
                    .runtime
                    .close(link, format!("{} in the wrong direction", message.name()));
            }
            Message::VoterRequests { requests, .. } if is_accepted && voters.is_active() => {
                requests.iter().for_each(|it| self.execute(Some(link), it, replication));
            }
            Message::VoterReplies { replies, .. } if is_accepted => {
                let Some(voter) = voters.voter_on(link) else { return };
                for reply in replies {
                    self.reported((voter.number, voter.identity), reply, replication);
                }
            }
            Message::VoterRequests { .. } | Message::VoterReplies { .. } => {}
            other => {
                replication.voter_message(link, other);
                self.join_rounds(link, replication);
            }
        }
    }

    /// Forgets what was to be sent on a link that is gone.
    pub(crate) fn link_closed(&mut self, link: LinkId) {
        self.outgoing.remove(&link);
    }

    /// Sends the requests and replies that wait for each link.
    #[inline]
    pub(crate) fn poll(&mut self, replication: &mut Replication) {
        let Some(voters_hash) = replication.peers.voters.own().map(|own| own.voters_hash) else {
            return;
        };
        for (link, Outgoing { requests, replies }) in std::mem::take(&mut self.outgoing) {
            // The items follow the bytes of a message without items.
            for (empty, items) in [
                (Message::VoterRequests { voters_hash, requests: Vec::new() }, requests),
                (Message::VoterReplies { voters_hash, replies: Vec::new() }, replies),
            ] {
                for (_, items) in items.0 {
                    let bytes = [empty.encode(), items].concat();
                    self.metrics.bytes_sent += bytes.len() as u64;
                    replication.runtime.send_bytes(link, bytes);
                }
            }
        }
    }
}
