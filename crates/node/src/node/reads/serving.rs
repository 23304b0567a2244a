//! Answers what other nodes ask, unless the replica has done so: it answers short queries itself.
//!
//! The replica also checks that the slots stay here until it has the answer. Otherwise it replies that they have moved.

use likewise_replica::input::Input;
use likewise_replica::request::id::RequestId;
use likewise_replica::shards::query::node_request::NodeRequest;
use likewise_replica::shards::query::{self, encode_answer};
use likewise_state::slot::Slots;

use crate::node::{Event, Node};

impl Node {
    /// Answers a long query or a [`NodeRequest`] in a task of its own, and gives the answer to the replica.
    pub(in crate::node) fn read_for_other_shard(
        &self,
        request: RequestId,
        query: Vec<u8>,
        slots: Slots,
    ) {
        let node = self.clone();
        // Only nodes with links get such queries, and links are tasks.
        let runtime = self.0.runtime.as_ref().expect("a node with links has a runtime");
        runtime.spawn(async move {
            // The replica has checked the bytes, so they are a query unless they are a request to the node.
            let answer = match NodeRequest::decode(&query) {
                Ok(asked) => node.answer_request(asked, slots).await,
                Err(_) => node.answer_long_query(query, slots).await,
            };
            node.0.turns.events.send(Event::Input(Input::Read { request, answer }));
        });
    }

    async fn answer_request(&self, request: NodeRequest<'_>, slots: Slots) -> Vec<u8> {
        match request {
            NodeRequest::NextRound(next) => encode_answer(&self.answer_round(&next, slots).await),
            NodeRequest::Changes(question) => {
                encode_answer(&self.answer_for_feed(question, slots).await)
            }
            NodeRequest::Census => encode_answer(&self.report()),
            NodeRequest::Inventory => encode_answer(&self.inventory().await),
        }
    }

    async fn answer_long_query(&self, query: Vec<u8>, slots: Slots) -> Vec<u8> {
        let work = query::work(&query, self.state(), &slots);
        let answer = self.scan(work, move |state| query::answer(&query, state, &slots, true)).await;
        answer.ok().flatten().expect("the replica has checked the query")
    }
}
