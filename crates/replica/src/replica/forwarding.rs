//! How the replica takes part in [forwarding](crate::shards::forwarding): it asks other shards for its clients, and answers what
//! theirs ask.

use std::collections::BTreeMap;
use std::sync::Arc;

use likewise_state::codec::{DecodeCause, DecodeError};
use likewise_state::mistake;
use likewise_state::slot::Slots;

use crate::cluster::directory::Directory;
use crate::cluster::member::{Direction, LinkId, NodeId, Peer};
use crate::cluster::shard::Shard;
use crate::message::{Message, Numbered};
use crate::output::Output;
use crate::replica::Replica;
use crate::request::id::RequestId;
use crate::shards::forwarding::asking::Asking;
use crate::shards::forwarding::serving::Serving;
use crate::shards::forwarding::{Question, Received, Reply, ShardStatus};
use crate::shards::query::{self, QueryError};

/// Both sides of forwarding.
pub(super) struct Forwarding {
    pub(super) asking: Asking,
    pub(super) serving: Serving,
}

impl Forwarding {
    pub(super) fn new(me: NodeId, directory: Arc<Directory>, open_max: usize) -> Self {
        Self { asking: Asking::new(me, directory, open_max), serving: Serving::default() }
    }
}

impl Replica {
    /// Sends a request of a client, or a part of one, to another node.
    pub(super) fn ask(&mut self, request: RequestId, question: Question) {
        if let Some(forwarding) = self.forwarding.as_mut().filter(|_| cfg!(feature = "shards")) {
            forwarding.asking.ask(request, question, self.replication.now());
        }
    }

    /// A request of another shard has its reply. A long read is void if slots have left meanwhile.
    pub(super) fn forwarded(&mut self, request: RequestId, reply: Reply) {
        let departures = self.departures();
        if let Some(forwarding) = &mut self.forwarding {
            forwarding.serving.answered(request, reply, departures);
        }
    }

    fn departures(&self) -> u64 {
        self.moving.as_ref().map_or(0, |moving| moving.placement.departures)
    }

    /// This node is about to leave.
    pub(super) fn leave(&mut self) {
        self.replication.peers.compare_with_all();
        if let Some(forwarding) = &mut self.forwarding {
            forwarding.serving.is_leaving = true;
        }
    }

    pub(super) fn route_opened(&mut self, link: LinkId, peer: &Peer, direction: Direction) {
        if let Some(forwarding) = &mut self.forwarding
            && direction == Direction::Outgoing
        {
            forwarding.asking.routes.opened(link, peer);
        }
    }

    pub(super) fn route_closed(&mut self, link: LinkId) {
        if let Some(forwarding) = self.forwarding.as_mut().filter(|_| cfg!(feature = "shards")) {
            forwarding.asking.closed(link, self.replication.now());
            forwarding.serving.closed(link);
        }
    }

    /// A node of another shard has sent questions, or replies.
    pub(super) fn shard_message(&mut self, link: LinkId, message: &Message) {
        let Some(known) = self.replication.peers.links.get(&link) else { return };
        let now = self.replication.now();
        let is_expected = cfg!(feature = "shards") && message.may_come_in(known.direction);
        let is_valid = match (message, &mut self.forwarding) {
            (Message::Forwarded { replies }, Some(forwarding)) if is_expected => {
                forwarding.asking.replied(link, replies, now)
            }
            (Message::Forward { questions }, Some(_)) if is_expected => self.serve(link, questions),
            _ => false,
        };
        if !is_valid {
            self.replication.peers.close(link, format!("invalid message: {}", message.name()));
        }
    }

    /// Answers questions of another shard. False if one is invalid, or if there are too many.
    fn serve(&mut self, link: LinkId, questions: &Numbered) -> bool {
        let questions_max = self.replication.bounds().forwarded;
        let is_leaving = self.forwarding.as_ref().is_some_and(|it| it.serving.is_leaving);
        let is_ready = self.has_caught_up() && !self.is_behind() && !is_leaving;
        questions.iter().all(|&(number, ref question)| {
            let reply = match Received::decode_within(question) {
                // A question about no slot is about the node.
                Ok((slots, _)) if !is_ready && slots != Some(Slots::NONE) => {
                    Ok(Some(Reply::NotReady))
                }
                Ok((slots, received)) => self.answer_question((link, number), slots, received),
                Err(DecodeError { cause: DecodeCause::UnknownVersion { .. }, .. }) => {
                    Ok(Some(Reply::Unanswerable))
                }
                Err(_) => return false,
            };
            let serving = &mut self.forwarding.as_mut().expect("the caller has checked it").serving;
            match reply {
                Ok(reply) => reply.into_iter().for_each(|reply| serving.reply(link, number, reply)),
                Err(QueryError::Unknown(_)) => serving.reply(link, number, Reply::Unanswerable),
                Err(QueryError::Invalid(_)) => return false,
            }
            serving.open_on(link) <= questions_max
        })
    }

    /// The reply to a question, or `None` if that takes a while.
    fn answer_question(
        &mut self,
        asker: (LinkId, u64),
        named: Option<Slots>,
        received: Received<'_>,
    ) -> Result<Option<Reply>, QueryError> {
        let (state, departures) = (self.replication.state.clone(), self.departures());
        let answered = self.moving.as_ref().map_or(Slots::ALL, |it| it.placement.answered());
        let slots = named.unwrap_or(answered);
        let needed = match &received {
            Received::Read(_) => slots,
            Received::Write(writes) => writes.slots(&state, &slots),
        };
        if !answered.includes(&needed)
            && !mistake!("a node answers for a slot that it has stopped serving")
        {
            return Ok(Some(Reply::Moved));
        }
        let serving = &mut self.forwarding.as_mut().expect("the caller has checked it").serving;
        match received {
            Received::Read(query) => {
                if let Some(answer) = query::answer(query, &state, &slots, false)? {
                    return Ok(Some(Reply::Read(answer)));
                }
                let (request, slots) = (serving.begin(asker, departures), Box::new(slots));
                serving.reads.push_back(Output::Read { request, query: query.to_vec(), slots });
            }
            Received::Write(writes) => {
                self.replication.write_or_wait(serving.begin(asker, departures), writes);
            }
        }
        Ok(None)
    }

    /// The next long read for another shard, or message to one.
    #[inline]
    pub(super) fn poll_forwarding(&mut self) -> Option<Output> {
        let Forwarding { asking, serving, .. } = &mut **self.forwarding.as_mut()?;
        if let Some(read) = serving.reads.pop_front() {
            return Some(read);
        }
        let (link, message) = asking.poll_message().or_else(|| serving.poll_message())?;
        self.replication.peers.send(link, &message);
        self.replication.poll()
    }

    /// The other node that gets the questions for a slot at present.
    #[must_use]
    pub fn asked_node(&self, slot: usize) -> Option<NodeId> {
        self.forwarding.as_ref()?.asking.routes.chosen_node(slot)
    }

    /// The other shards that this node has a link to, or has asked. O(links).
    #[must_use]
    pub fn other_shards(&self) -> BTreeMap<Shard, ShardStatus> {
        let asking = self.forwarding.as_ref().map(|forwarding| &forwarding.asking);
        asking.map(|asking| asking.shards(self.replication.now())).unwrap_or_default()
    }
}
