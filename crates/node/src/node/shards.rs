//! Reads where there are shards: the node answers for its own slots, and the replica [forwards](likewise_replica::shards::forwarding)
//! the others. Slots can move at any moment, so each answer says which slots it is about.

use std::sync::Arc;

use likewise_replica::cluster::directory::{Layout, Ticket};
use likewise_replica::cluster::shard::OwnShard;
use likewise_replica::input::Input;
use likewise_replica::request::answer::Lookup;
use likewise_replica::request::error::RequestError;
use likewise_replica::request::id::RequestId;
use likewise_replica::shards::forwarding::Question;
use likewise_replica::shards::query::census::Census;
use likewise_replica::shards::query::changes::Changes;
use likewise_replica::shards::query::streams::NextRound;
use likewise_replica::shards::query::{self, QueryError, Tagged};
use likewise_state::id::PostId;
use likewise_state::slot::Slots;
use likewise_state::state::State;

use super::requests::Pending;
use super::{Event, Node};

/// The answer to a query that another node may have to give.
#[must_use]
pub struct Asked<A> {
    node: Node,
    question: Question,
    /// `None` if this node answers, as far as is known.
    pending: Option<Result<Pending<Lookup>, RequestError>>,
    answer: fn(&[u8], &State, &Slots) -> A,
    decode: fn(&[u8]) -> Result<A, QueryError>,
}

impl<A: Send + 'static> Asked<A> {
    /// Waits for the answer of the node that has the first slot, and returns it with the slots that this node has.
    ///
    /// # Errors
    /// If the shard does not answer.
    pub async fn receive(mut self) -> Result<(Slots, A), RequestError> {
        self.next().await
    }

    /// The same until each slot has an answer.
    pub(super) async fn receive_all(mut self) -> Result<Vec<(Slots, A)>, RequestError> {
        let mut answers = Vec::new();
        loop {
            let (slots, answer) = self.next().await?;
            answers.push((slots, answer));
            let rest = self.question.slots() - slots;
            if rest.is_empty() {
                return Ok(answers);
            }
            self.question = self.question.about(rest);
            self.pending = self.node.send_if_elsewhere(&self.question);
        }
    }

    async fn next(&mut self) -> Result<(Slots, A), RequestError> {
        let (node, answer) = (&self.node, self.answer);
        loop {
            if let Some(pending) = self.pending.take()
                && let Lookup::Answered(read) =
                    pending?.await.map_err(|_| RequestError::ShuttingDown)??
            {
                let invalid = |_| RequestError::Unanswerable(node.shard_name(read.slots));
                return Ok((read.slots, (self.decode)(&read.answer).map_err(invalid)?));
            }
            let ticket = node.0.directory.ticket();
            if let Some(slots) = node.part_here(self.question.slots()) {
                let question = self.question.clone();
                let work = query::work(question.query(), node.state(), &slots);
                let answer =
                    node.scan(work, move |state| answer(question.query(), state, &slots)).await;
                if node.is_valid(ticket) {
                    return Ok((slots, answer));
                }
            }
            self.pending = node.send_if_elsewhere(&self.question);
        }
    }
}

impl Node {
    /// What the settings of this node say about shards.
    #[must_use]
    pub fn own_shard(&self) -> &OwnShard {
        &self.0.own_shard
    }

    /// The shards that answer for the slots at present.
    #[must_use]
    pub fn layout(&self) -> Arc<Layout> {
        self.0.directory.layout()
    }

    /// Whether the shards still answer for the slots as in this layout.
    #[must_use]
    pub fn has_layout(&self, layout: &Arc<Layout>) -> bool {
        Arc::ptr_eq(layout, &self.layout())
    }

    /// A ticket, if this node answers for all these posts. What it reads of them counts if that [is valid](Self::is_valid) afterwards.
    #[must_use]
    pub fn ticket_for<'a>(&self, posts: impl IntoIterator<Item = PostId<'a>>) -> Option<Ticket> {
        let (directory, ticket) = (&self.0.directory, self.0.directory.ticket());
        let is_here = |post| directory.has(self.state().slot(post));
        (ticket.is_for_all() || posts.into_iter().all(is_here)).then_some(ticket)
    }

    /// A ticket, if this node answers for all posts.
    #[must_use]
    pub fn ticket_for_all(&self) -> Option<Ticket> {
        Some(self.0.directory.ticket()).filter(|ticket| ticket.is_for_all())
    }

    /// Whether this node has answered for the same slots since it gave out a ticket.
    #[must_use]
    #[inline]
    pub fn is_valid(&self, ticket: Ticket) -> bool {
        self.0.directory.ticket() == ticket
    }

    pub(super) fn slots_of<'a>(&self, posts: impl IntoIterator<Item = PostId<'a>>) -> Slots {
        posts.into_iter().map(|post| self.state().slot(post)).collect()
    }

    /// Those of these slots that this node answers for, if the first is among them.
    fn part_here(&self, slots: Slots) -> Option<Slots> {
        let here = self.0.directory.here() & slots;
        here.contains(slots.iter().next()?).then_some(here)
    }

    /// The name of the shard that answers for the first of these slots.
    pub(super) fn shard_name(&self, slots: Slots) -> String {
        self.layout().shards.holder(slots.iter().next().unwrap_or(0)).to_string()
    }

    /// Asks a query about some slots.
    pub(super) fn send_query<Q: Tagged>(&self, query: &Q, slots: Slots) -> Asked<Q::Answer> {
        self.send_read::<Q>(Question::read(query, slots))
    }

    /// The same for a question that has the query.
    pub(super) fn send_read<Q: Tagged>(&self, question: Question) -> Asked<Q::Answer> {
        let (node, pending) = (self.clone(), self.send_if_elsewhere(&question));
        Asked {
            node,
            question,
            pending,
            answer: Q::answer_encoded,
            decode: query::decode_answer::<Q>,
        }
    }

    fn send_if_elsewhere(
        &self,
        question: &Question,
    ) -> Option<Result<Pending<Lookup>, RequestError>> {
        self.part_here(question.slots()).is_none().then(|| self.send_question(question.clone()))
    }

    /// Hands a question to the replica.
    pub(super) fn send_question(
        &self,
        question: Question,
    ) -> Result<Pending<Lookup>, RequestError> {
        let (queued, pending) = self.enqueue(|reply| Event::Ask { question, reply })?;
        queued.run_turns();
        Ok(pending)
    }

    /// Answers a long query of another node: on a blocking thread, unless it needs more than the state.
    pub(super) fn read_for_other_shard(&self, request: RequestId, query: Vec<u8>, slots: Slots) {
        let node = self.clone();
        let read = async move {
            let answer = if NextRound::is(&query) {
                query::encode_answer::<NextRound<'_>>(&node.write_round(&query, slots).await)
            } else if Changes::is(&query) {
                let Changes(question) = query::decode(&query).expect("the replica has read it");
                query::encode_answer::<Changes<'_>>(&node.answer_for_feed(question, slots).await)
            } else if Census::is(&query) {
                query::encode_answer::<Census>(&node.report())
            } else {
                let work = query::work(&query, node.state(), &slots);
                let answer =
                    node.scan(work, move |state| query::answer(&query, state, &slots, true)).await;
                answer.ok().flatten().expect("the replica has read the query before")
            };
            node.0.turns.events.send(Event::Input(Input::Read { request, answer }));
        };
        // Only nodes with links get such queries, and links are tasks.
        let runtime = self.0.runtime.as_ref().expect("a node with links has a runtime");
        runtime.spawn(read);
    }
}
