//! How the replica takes part in [forwarding](crate::shards::forwarding): it sends the questions of this node, and answers
//! the questions of other nodes.

use likewise_state::codec::{DecodeCause, DecodeError};
use likewise_state::mistake;
use likewise_state::slot::Slots;

use crate::cluster::member::LinkId;
use crate::message::{Message, Numbered};
use crate::output::Output;
use crate::replica::Replica;
use crate::request::id::{ForwardedId, Origin};
use crate::shards::forwarding::serving::{Asker, Serving};
use crate::shards::forwarding::{Question, Received, Reply};
use crate::shards::query::{self, QueryError};

/// A peer has sent something that no release sends, so its link is closed.
struct Invalid;

impl Replica {
    /// Sends a request of a client, or a part of one, to another node. The writes that wait in bundles go first.
    pub(super) fn ask(&mut self, origin: Origin, question: Question) {
        self.send_bundles();
        if let Some(forwarding) = self.role.forwarding_mut() {
            forwarding.asking.ask(origin, question, self.replication.now());
        }
    }

    /// Replies to a question of another node that had to wait, for the disk or for another thread.
    pub(super) fn reply(&mut self, id: ForwardedId, reply: Reply) {
        self.serving().answered(id, reply);
    }

    fn serving(&mut self) -> &mut Serving {
        &mut self.role.forwarding_mut().expect("only a node that forwards takes questions").serving
    }

    /// Another node has sent questions, or replies.
    pub(super) fn forwarding_message(&mut self, link: LinkId, message: &Message) {
        let Some(known) = self.replication.peers.links.get(&link) else { return };
        let is_expected = message.may_come_in(known.direction);
        let is_valid = match (message, self.role.forwarding_mut()) {
            (Message::Forwarded { replies }, Some(forwarding)) if is_expected => {
                forwarding.asking.replied(link, replies, self.replication.now())
            }
            (Message::Forward { questions }, Some(_)) if is_expected => {
                self.serve(link, questions).is_ok()
            }
            _ => false,
        };
        if !is_valid {
            self.replication.runtime.close(link, format!("invalid message: {}", message.name()));
        }
    }

    /// Answers the questions of another node, or begins to.
    fn serve(&mut self, link: LinkId, questions: &Numbered) -> Result<(), Invalid> {
        let is_ready = self.health().is_readable() && !self.serving().is_leaving;
        for &(number, ref question) in questions {
            let asker = Asker { link, number };
            match Received::decode_within(question) {
                // A question about no slot is about the node itself, which can answer it before it is ready.
                Ok((slots, _)) if !is_ready && slots != Some(Slots::NONE) => {
                    self.serving().reply(asker, Reply::NotReady);
                }
                Ok((slots, received)) => self.answer_question(asker, slots, received)?,
                // The peer runs a later release. The link must live through the update.
                Err(DecodeError { cause: DecodeCause::UnknownVersion { .. }, .. }) => {
                    self.serving().reply(asker, Reply::Unanswerable);
                }
                Err(_) => return Err(Invalid),
            }
            // The peer limits its open questions to one shard by the same number.
            if self.serving().open_on(link) > self.replication.bounds().forwarded {
                return Err(Invalid);
            }
        }
        Ok(())
    }

    /// Answers one question about the slots that it has `named`, or else about all slots that this node answers for.
    fn answer_question(
        &mut self,
        asker: Asker,
        named: Option<Slots>,
        received: Received<'_>,
    ) -> Result<(), Invalid> {
        let state = self.replication.state.clone();
        let answered = self.role.answered();
        let slots = named.unwrap_or(answered);
        let needed = match &received {
            Received::Read(_) => slots,
            Received::Write(writes) => writes.slots(&state, &slots),
        };
        if !answered.includes(&needed)
            && !mistake!("a node answers for a slot that it has stopped serving")
        {
            // A question is never passed on. This node has already told the asker what it serves, so the asker can
            // choose again.
            self.serving().reply(asker, Reply::Moved);
            return Ok(());
        }
        match received {
            Received::Read(query) => match query::answer(query, &state, &slots, false) {
                Ok(Some(answer)) => self.serving().reply(asker, Reply::Read(answer)),
                Ok(None) => {
                    let id = self.serving().begin(asker);
                    self.begin_long_read(Origin::Forwarded(id), query, slots);
                }
                Err(QueryError::Unknown(_)) => self.serving().reply(asker, Reply::Unanswerable),
                Err(QueryError::Invalid(_)) => return Err(Invalid),
            },
            Received::Write(writes) => {
                let id = self.serving().begin(asker);
                self.replication.write_or_wait(Origin::Forwarded(id), writes);
            }
        }
        Ok(())
    }

    /// The next long read, or the next message with questions or replies.
    #[inline]
    pub(super) fn poll_forwarding(&mut self) -> Option<Output> {
        let forwarding = self.role.forwarding_mut()?;
        if let Some(read) = self.long_reads.outputs.pop_front() {
            return Some(read);
        }
        let (link, message) = forwarding.poll_message()?;
        // The message joins the queue of the replication. So it stays behind a message that tells the peer which slots
        // this node serves now.
        self.replication.runtime.send(link, &message);
        self.replication.poll()
    }
}
