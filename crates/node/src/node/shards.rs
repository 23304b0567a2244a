//! Reads that concern other shards: the node asks the replica, which [forwards](likewise_replica::forwarding) them.

use likewise_replica::forwarding::Question;
use likewise_replica::input::Input;
use likewise_replica::query::changes::Changes;
use likewise_replica::query::streams::NextRound;
use likewise_replica::query::{self, QueryError, Tagged};
use likewise_replica::shards::{ONLY_SHARD, OwnShard, Shard};
use likewise_replica::write::RequestId;

use super::requests::Pending;
use super::{Event, Node, RequestError};

/// The answer to a query that was sent to another shard.
#[must_use]
pub struct Asked<A> {
    shard: String,
    pending: Result<Pending<Vec<u8>>, RequestError>,
    decode: fn(&[u8]) -> Result<A, QueryError>,
}

impl<A> Asked<A> {
    /// Waits for the answer.
    ///
    /// # Errors
    /// If the shard does not answer.
    pub async fn receive(self) -> Result<A, RequestError> {
        let Self { shard, pending, decode } = self;
        let answer = pending?.await.map_err(|_| RequestError::ShuttingDown)??;
        decode(&answer).map_err(|_| RequestError::Unanswerable(shard))
    }
}

impl Node {
    /// The shard of this node, if there are several.
    #[must_use]
    pub fn own_shard(&self) -> Option<&OwnShard> {
        self.0.own_shard.as_ref()
    }

    /// Sends a query to another shard.
    pub(super) fn send_query<Q: Tagged>(&self, shard: Shard, query: &Q) -> Asked<Q::Answer> {
        self.send_question::<Q>(shard, Question::read(query))
    }

    /// Sends a query that was encoded before.
    pub(super) fn send_question<Q: Tagged>(
        &self,
        shard: Shard,
        question: Question,
    ) -> Asked<Q::Answer> {
        let enqueued = self.enqueue(|reply| Event::Ask { shard, question, reply });
        let pending = enqueued.map(|(queued, pending)| {
            queued.run_turns();
            pending
        });
        let shard = self.own_shard().map_or(ONLY_SHARD, |own| own.list.name(shard)).to_owned();
        Asked { shard, pending, decode: query::decode_answer::<Q> }
    }

    /// Answers a long query of another node: on a blocking thread, unless it needs more than the state.
    pub(super) fn read_for_other_shard(&self, request: RequestId, query: Vec<u8>) {
        let node = self.clone();
        let read = async move {
            let answer = if NextRound::is(&query) {
                query::encode_answer::<NextRound<'_>>(&node.write_round(query).await)
            } else if Changes::is(&query) {
                let Changes(question) = query::decode(&query).expect("the replica has read it");
                query::encode_answer::<Changes<'_>>(&node.answer_for_feed(question).await)
            } else {
                let work = query::work(&query, node.state());
                let answer = node.scan(work, move |state| query::answer(&query, state, true)).await;
                answer.ok().flatten().expect("the replica has read the query before")
            };
            node.0.turns.events.send(Event::Input(Input::Read { request, answer }));
        };
        // Only nodes with links get such queries, and links are tasks.
        let runtime = self.0.runtime.as_ref().expect("a node with links has a runtime");
        runtime.spawn(read);
    }
}
