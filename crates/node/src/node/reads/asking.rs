//! Takes an encoded question to the node that answers for its slots. If that is this node, a blocking thread answers.
//! Otherwise the replica [forwards](likewise_replica::shards::forwarding) the question.
//!
//! Slots can move at any moment, so each answer says which slots it is about. A query borrows its ids from the request of the
//! client, and a blocking thread can outlive that request. So such a thread gets the same bytes as another node would.

use std::collections::BTreeMap;
use std::sync::Arc;

use likewise_replica::limits::FORWARDED_MAX;
use likewise_replica::request::answer::Lookup;
use likewise_replica::shards::forwarding::Question;
use likewise_replica::shards::query::{self, Tagged};
use likewise_state::slot::Slots;
use likewise_state::state::State;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use tokio::sync::Semaphore;

use crate::node::requests::Pending;
use crate::node::turns::Queued;
use crate::node::{Event, Node, RequestError};

/// Requests of streams and of the change feed that one shard gets at the same time. Further ones wait. Their answers can take
/// seconds, so this is less than the bound for all questions, and other reads are not affected.
const WAITING_MAX: usize = FORWARDED_MAX / 2;

/// The permits for [`WAITING_MAX`], by the name of each shard that was asked.
#[derive(Default)]
pub(in crate::node) struct WaitingPermits(Mutex<BTreeMap<String, Arc<Semaphore>>>);

/// A question that the replica has got, or the reason why it could not take the question.
pub(in crate::node) struct Forwarded(Result<Pending<Lookup>, RequestError>);

impl Forwarded {
    /// Waits until the replica knows what became of the question.
    pub(in crate::node) async fn lookup(self) -> Result<Lookup, RequestError> {
        self.0?.await.map_err(|_| RequestError::ShuttingDown)?
    }
}

/// Who answers for the first slot of a question, as far as this node knows.
enum Holder {
    ThisNode,
    OtherNode(Forwarded),
}

/// A question that is on its way.
pub(super) struct Sent {
    question: Question,
    holder: Holder,
}

impl Sent {
    pub(super) fn typed<A>(self, node: Node, answer: AnswerHere<A>) -> Asked<A> {
        Asked { node, question: self.question, holder: self.holder, answer }
    }
}

/// A query whose answers are of type `A`.
#[must_use]
pub(in crate::node) struct Asked<A> {
    node: Node,
    question: Question,
    holder: Holder,
    answer: AnswerHere<A>,
}

/// Answers an encoded query from the state of this node.
pub(super) type AnswerHere<A> = fn(&[u8], &State, &Slots) -> A;

impl<A: DeserializeOwned + Send + 'static> Asked<A> {
    /// Waits for the answer of the node that has the first slot, and returns it with the slots that it is about.
    pub(in crate::node) async fn first_answer(&mut self) -> Result<(Slots, A), RequestError> {
        loop {
            let lookup = match std::mem::replace(&mut self.holder, Holder::ThisNode) {
                Holder::ThisNode => Lookup::ReadHere,
                Holder::OtherNode(forwarded) => forwarded.lookup().await?,
            };
            if let Lookup::Answered(read) = lookup {
                return Ok((read.slots, self.node.decode_answer(&read.answer, read.slots)?));
            }
            if let Some(answered) = self.answer_here().await {
                return Ok(answered);
            }
            // The slots of this node have changed, so the question starts again.
            self.holder = self.node.send_to_holder(&self.question);
        }
    }

    /// Waits for one answer about all slots of the question.
    pub(super) async fn whole_answer(mut self) -> Result<A, RequestError> {
        let (answered, answer) = self.first_answer().await?;
        self.node.require_all(self.question.slots(), answered)?;
        Ok(answer)
    }

    /// Asks again for the remaining slots until each slot has an answer.
    pub(super) async fn all_answers(mut self) -> Result<Vec<(Slots, A)>, RequestError> {
        let mut answers = Vec::new();
        loop {
            let (slots, answer) = self.first_answer().await?;
            answers.push((slots, answer));
            let rest = self.question.slots() - slots;
            if rest.is_empty() {
                return Ok(answers);
            }
            self.question = self.question.about(rest);
            self.holder = self.node.send_to_holder(&self.question);
        }
    }

    /// The answer for those slots of the question that this node has. `None` if it lacks the first one, or if slots move.
    async fn answer_here(&self) -> Option<(Slots, A)> {
        let (node, question, answer) = (&self.node, self.question.clone(), self.answer);
        let slots = node.part_here(question.slots())?;
        let read = node.begin_read(slots.iter())?;
        let work = query::work(question.query(), node.state(), &slots);
        let answer = node.scan(work, move |state| answer(question.query(), state, &slots)).await;
        read.finish((slots, answer))
    }
}

impl Node {
    /// Begins to ask a question that has a query of type `Q`. If another node has to answer, the question leaves at once.
    pub(in crate::node) fn ask<Q: Tagged>(&self, question: Question) -> Asked<Q::Answer> {
        let holder = self.send_to_holder(&question);
        Sent { question, holder }.typed(self.clone(), Q::answer_encoded)
    }

    /// Puts a question into the queue of the event loop. The caller must then run a turn, and so decides which questions
    /// share a frame. A turn for each of a thousand questions would overflow the queue of the link.
    pub(super) fn queue_question(&self, question: Question) -> Sent {
        if self.part_here(question.slots()).is_some() {
            return Sent { question, holder: Holder::ThisNode };
        }
        let forwarded = self.hand_to_replica(question.clone(), |event| self.0.turns.queue(event));
        Sent { question, holder: Holder::OtherNode(forwarded) }
    }

    /// Hands a question to the replica, which forwards it at once.
    pub(in crate::node) fn forward(&self, question: Question) -> Forwarded {
        self.hand_to_replica(question, |event| {
            self.0.turns.send(event).map(Queued::run_turns).is_some()
        })
    }

    /// `send` gives an event to the event loop, and returns false if the loop is over.
    fn hand_to_replica(&self, question: Question, send: impl FnOnce(Event) -> bool) -> Forwarded {
        Forwarded(self.admit().and_then(|(reply, pending)| {
            let is_sent = send(Event::Ask { question, reply });
            if is_sent { Ok(pending) } else { Err(RequestError::ShuttingDown) }
        }))
    }

    /// Forwards a request whose answer may wait for changes. Its slots can't be divided: the result is an error unless one
    /// node has all of them.
    pub(in crate::node) async fn forward_waiting(
        &self,
        question: Question,
    ) -> Result<Lookup, RequestError> {
        let slots = question.slots();
        let shard = self.shard_name(slots);
        let new = || Arc::new(Semaphore::new(WAITING_MAX));
        let permits = self.0.waiting_permits.0.lock().entry(shard).or_insert_with(new).clone();
        let permit = permits.acquire_owned().await.expect("it is never closed");
        let forwarded = self.forward(question.whole());
        // The question stays open when the client disconnects, so it must keep the permit.
        let lookup = tokio::spawn(async move {
            let _permit = permit;
            forwarded.lookup().await
        });
        let lookup =
            lookup.await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))?;
        match &lookup {
            Lookup::Answered(read) => self.require_all(slots, read.slots)?,
            Lookup::ReadHere => self.require_all(slots, self.0.directory.here())?,
        }
        Ok(lookup)
    }

    /// Reads the answer that the node of some slots has sent.
    pub(in crate::node) fn decode_answer<A: DeserializeOwned>(
        &self,
        answer: &[u8],
        slots: Slots,
    ) -> Result<A, RequestError> {
        query::decode_answer(answer).map_err(|_| RequestError::Unanswerable(self.shard_name(slots)))
    }

    fn send_to_holder(&self, question: &Question) -> Holder {
        match self.part_here(question.slots()) {
            Some(_) => Holder::ThisNode,
            None => Holder::OtherNode(self.forward(question.clone())),
        }
    }

    /// Those of these slots that this node answers for, if the first is among them.
    fn part_here(&self, slots: Slots) -> Option<Slots> {
        let here = self.0.directory.here() & slots;
        here.contains(slots.iter().next()?).then_some(here)
    }

    /// Fails if the node that was found lacks some of the wanted slots. That happens while they move.
    fn require_all(&self, wanted: Slots, found: Slots) -> Result<(), RequestError> {
        if found.includes(&wanted) {
            return Ok(());
        }
        Err(RequestError::ShardUnreachable(self.shard_name(wanted - found)))
    }
}
