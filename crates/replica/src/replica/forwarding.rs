//! How the replica takes part in [forwarding](crate::forwarding): it asks other shards for its clients, and answers what
//! theirs ask.

use std::collections::BTreeMap;

use likewise_state::codec::{DecodeCause, DecodeError};

use crate::forwarding::asking::Asking;
use crate::forwarding::serving::Serving;
use crate::forwarding::{Question, Received, Reply, ShardStatus};
use crate::member::{Direction, LinkId, NodeId, Peer};
use crate::message::{Message, Numbered};
use crate::output::{Answer, Output};
use crate::query::{self, QueryError};
use crate::replica::Replica;
use crate::shards::Shard;
use crate::write::RequestId;

/// Both sides of forwarding.
pub(super) struct Forwarding {
    pub(super) asking: Asking,
    pub(super) serving: Serving,
    /// Always [`Replica::serve`]. Only [`Self::new`] names it, so a program without shards does not link the code of all
    /// queries. That code would add about 90 kB to the page of the lab.
    serve: fn(&mut Replica, LinkId, &Numbered) -> bool,
}

impl Forwarding {
    pub(super) fn new(me: NodeId, open_max: usize) -> Self {
        Self {
            asking: Asking::new(me, open_max),
            serving: Serving::default(),
            serve: Replica::serve,
        }
    }
}

impl Replica {
    /// A client wants something of another shard.
    pub(super) fn ask(&mut self, request: RequestId, shard: Shard, question: Question) {
        let now = self.replication.now();
        match &mut self.forwarding {
            Some(forwarding) => forwarding.asking.ask(request, shard, question, now),
            None => self.replication.answer(request, Answer::Unreachable),
        }
    }

    /// A request of another shard has its answer.
    pub(super) fn forwarded(&mut self, request: RequestId, answer: Answer) {
        if let Some(forwarding) = &mut self.forwarding {
            forwarding.serving.answered(request, answer);
        }
    }

    /// This node is about to leave.
    pub(super) fn leave(&mut self) {
        self.replication.peers.compare_with_all();
        if let Some(forwarding) = &mut self.forwarding {
            forwarding.serving.is_leaving = true;
        }
    }

    pub(super) fn link_to_shard_opened(&mut self, link: LinkId, peer: &Peer, direction: Direction) {
        let is_other = peer.shard != self.replication.peers.shard;
        if let Some(forwarding) = &mut self.forwarding
            && is_other
            && direction == Direction::Outgoing
        {
            forwarding.asking.opened(link, peer.node, peer.shard);
        }
    }

    pub(super) fn link_to_shard_closed(&mut self, link: LinkId) {
        if let Some(forwarding) = &mut self.forwarding {
            forwarding.asking.closed(link, self.replication.now());
            forwarding.serving.closed(link);
        }
    }

    /// A node of another shard has sent questions, or replies.
    pub(super) fn shard_message(&mut self, link: LinkId, message: &Message) {
        let Some(known) = self.replication.peers.links.get(&link) else { return };
        let now = self.replication.now();
        let is_expected = message.may_come_in(known.direction);
        let is_valid = match (message, &mut self.forwarding) {
            (Message::Forwarded { replies }, Some(forwarding)) if is_expected => {
                forwarding.asking.replied(link, replies, now)
            }
            (Message::Forward { questions }, Some(forwarding)) if is_expected => {
                (forwarding.serve)(self, link, questions)
            }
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

    /// The next output where there are shards. `output` is that of the replication, if it has one.
    pub(super) fn poll_forwarding(&mut self, mut output: Option<Output>) -> Option<Output> {
        loop {
            match output {
                Some(Output::Answer { request, answer }) if Serving::is_forwarded(request) => {
                    self.forwarded(request, answer);
                }
                Some(output) => return Some(output),
                None => {
                    let Forwarding { asking, serving, .. } = &mut **self.forwarding.as_mut()?;
                    if let Some((request, answer)) = asking.poll_answer() {
                        return Some(Output::Answer { request, answer });
                    }
                    if let Some(read) = serving.reads.pop_front() {
                        return Some(read);
                    }
                    let Some((link, message)) =
                        asking.poll_message().or_else(|| serving.poll_message())
                    else {
                        self.replication.commit.publish_pending(self.replication.peers.memory);
                        return None;
                    };
                    self.replication.peers.send(link, &message);
                }
            }
            output = self.replication.poll().or_else(|| self.next_batch());
        }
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
