//! How the replica takes part in [forwarding](crate::forwarding): it asks other shards for its clients, and answers what
//! theirs ask.

use std::collections::BTreeMap;

use likewise_state::codec::{DecodeCause, DecodeError};

use crate::forwarding::asking::Asking;
use crate::forwarding::serving::Serving;
use crate::forwarding::{Question, Received, Reply, ShardStatus};
use crate::member::{Direction, LinkId, NodeId, Peer};
use crate::message::{Message, Numbered};
use crate::output::Output;
use crate::query::{self, QueryError};
use crate::replica::Replica;
use crate::shards::{OwnShard, Shard};
use crate::write::RequestId;

/// Both sides of forwarding.
pub(super) struct Forwarding {
    pub(super) asking: Asking,
    pub(super) serving: Serving,
    /// `None` in a cluster without shards.
    pub(super) own: Option<OwnShard>,
}

impl Forwarding {
    pub(super) fn new(me: NodeId, own: Option<OwnShard>, open_max: usize) -> Self {
        let asking = Asking::new(me, own.clone(), open_max);
        Self { asking, serving: Serving::default(), own }
    }
}

impl Replica {
    /// Sends a request of a client, or a part of one, to another shard.
    pub(super) fn ask(&mut self, request: RequestId, part: usize, to: Shard, question: Question) {
        let forwarding = self.forwarding.as_mut().expect("only a node with forwarding asks");
        forwarding.asking.ask(request, part, to, question, self.replication.now());
    }

    /// A request of another shard has its reply.
    pub(super) fn forwarded(&mut self, request: RequestId, reply: Reply) {
        if let Some(forwarding) = &mut self.forwarding {
            forwarding.serving.answered(request, reply);
        }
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
            forwarding.asking.opened(link, peer.node, peer.shard);
        }
    }

    pub(super) fn route_closed(&mut self, link: LinkId) {
        if let Some(forwarding) = &mut self.forwarding {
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
        let state = self.replication.state.clone();
        let is_current = self.has_caught_up() && !self.is_behind();
        questions.iter().all(|(number, question)| {
            let serving = &mut self.forwarding.as_mut().expect("the caller has checked it").serving;
            if serving.is_leaving || !is_current {
                serving.reply(link, *number, Reply::NotReady);
                return true;
            }
            match Received::decode(question) {
                Ok(Received::Read(query)) => match query::answer(query, &state, false) {
                    Ok(Some(answer)) => serving.reply(link, *number, Reply::Read(answer)),
                    Ok(None) => {
                        let request = serving.begin(link, *number);
                        serving.reads.push_back(Output::Read { request, query: query.to_vec() });
                    }
                    Err(QueryError::Unknown(_)) => {
                        serving.reply(link, *number, Reply::Unanswerable);
                    }
                    Err(QueryError::Invalid(_)) => return false,
                },
                Ok(Received::Write(writes)) => {
                    let request = serving.begin(link, *number);
                    self.replication.write_or_wait(request, writes);
                }
                Err(DecodeError { cause: DecodeCause::UnknownVersion { .. }, .. }) => {
                    serving.reply(link, *number, Reply::Unanswerable);
                }
                Err(_) => return false,
            }
            self.forwarding.as_ref().is_some_and(|it| it.serving.open_on(link) <= questions_max)
        })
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

    /// The node that gets the questions for a shard at present.
    #[must_use]
    pub fn asked_node(&self, shard: Shard) -> Option<NodeId> {
        self.forwarding.as_ref()?.asking.chosen_node(shard)
    }

    /// The other shards that this node has a link to, or has asked. O(links).
    #[must_use]
    pub fn other_shards(&self) -> BTreeMap<Shard, ShardStatus> {
        let asking = self.forwarding.as_ref().map(|forwarding| &forwarding.asking);
        asking.map(|asking| asking.shards(self.replication.now())).unwrap_or_default()
    }
}
