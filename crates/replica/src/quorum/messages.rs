//! What travels over links: coordinators send requests, and voters send replies. Those of one turn share a message.

use crate::cluster::member::LinkId;
use crate::limits::{QUORUM_MESSAGE_BYTES, QUORUM_MESSAGE_ITEMS_MAX};
use crate::message::Message;
use crate::message::voter::{VoterReply, VoterRequest};
use crate::quorum::Quorum;
use crate::replication::Replication;

/// What is to be sent over a link at the end of the turn.
#[derive(Default)]
pub(super) struct Outgoing {
    pub(super) requests: Vec<VoterRequest>,
    pub(super) replies: Vec<VoterReply>,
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
                requests.into_iter().for_each(|it| self.execute(Some(link), it, replication));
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
            let requests = split(requests, VoterRequest::put).into_iter();
            let requests =
                requests.map(|requests| Message::VoterRequests { voters_hash, requests });
            let replies = split(replies, VoterReply::put).into_iter();
            let replies = replies.map(|replies| Message::VoterReplies { voters_hash, replies });
            for bytes in requests.chain(replies).map(|message| message.encode()) {
                self.metrics.bytes_sent += bytes.len() as u64;
                replication.runtime.send_bytes(link, bytes);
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
