//! Reads: a handler gives the node a query, and need not know which shard holds the posts.
//!
//! | method | for a query about |
//! |---|---|
//! | [`Node::read`] | one post, or a few posts that one node holds |
//! | [`Node::read_at`] | some slots that one node holds |
//! | [`Node::read_all`] | all posts: each shard answers, and the query combines the answers |
//! | [`Node::read_post_batch`] | many posts: each shard gets its own posts |
//!
//! Each method first tries the common case: the query is short, and this node holds its posts. The calling thread then
//! reads the state at once. Any other query is encoded, and [`asking`] takes it to another node or to a blocking thread.
//! Small reads of many clients share a question: see [`bundling`].
//! [`local`] has what all reads of this node's state need.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use likewise_replica::cluster::shard::Shard;
use likewise_replica::input::Input;
use likewise_replica::request::id::RequestId;
use likewise_replica::shards::forwarding::Question;
use likewise_replica::shards::query;
use likewise_replica::shards::query::node_request::NodeRequest;
use likewise_replica::shards::query::{Tagged, bundle, encode_answer};
use likewise_state::query::post_batch::{AMONG_POSTS_MAX, PostBatch};
use likewise_state::query::{GlobalQuery, PostQuery, Query, SHORT_WORK_MAX};
use likewise_state::slot::{SLOTS, Slots};
use serde::de::DeserializeOwned;

use self::bundling::Bundled;
use super::{Node, RequestError};
use crate::node::Event;

pub(super) mod local;
pub(super) mod asking;
pub(super) mod bundling;

/// A read that has begun. Await it for the answer.
///
/// A question to another shard leaves before anyone awaits the answer. So a caller can begin several reads, and then
/// waits for one round trip.
#[must_use]
pub struct Reading<A>(Progress<A>);

enum Progress<A> {
    /// The answer is there. `None` once it was returned.
    Answered(Option<A>),
    /// The read is part of a bundle.
    Bundled(Bundled<A>),
    /// Another node or another thread has yet to answer.
    Waiting(Pin<Box<dyn Future<Output = Result<A, RequestError>> + Send + Sync>>),
}

/// The answer is only moved out, and never pinned.
impl<A> Unpin for Reading<A> {}

impl<A: DeserializeOwned + Send + Sync + 'static> Future for Reading<A> {
    type Output = Result<A, RequestError>;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        match &mut self.0 {
            Progress::Answered(answer) => {
                Poll::Ready(Ok(answer.take().expect("it is awaited once")))
            }
            Progress::Bundled(bundled) => {
                self.0 = ready!(bundled.poll(context))?;
                self.poll(context)
            }
            Progress::Waiting(answer) => answer.as_mut().poll(context),
        }
    }
}

impl Node {
    /// Answers a query about one post, or about a few that one node holds. It fails if that shard does not answer.
    #[inline]
    pub fn read<Q: PostQuery + Tagged>(&self, query: &Q) -> Reading<Q::Answer> {
        let posts = [query.post()].into_iter().chain(query.other_posts().iter().copied());
        let slots = posts.map(|post| self.state().slot(post));
        match self.read_at_once(query, slots.clone()) {
            Some(answer) => Reading(Progress::Answered(Some(answer))),
            None if bundle::TAGS.contains(&Q::TAG) => {
                self.read_in_bundle(self.state().slot(query.post()), query)
            }
            None => self.read_at(slots.collect(), query),
        }
    }

    /// Answers a query from the posts in some slots. It fails unless one node answers for all of these slots.
    pub fn read_at<Q: Tagged>(&self, slots: Slots, query: &Q) -> Reading<Q::Answer> {
        let asked = self.ask::<Q>(Question::read(query, slots).whole());
        Reading(Progress::Waiting(Box::pin(asked.whole_answer())))
    }

    /// Answers a query about all posts.
    ///
    /// # Errors
    /// If any shard does not answer: a part of the posts would look like all.
    pub async fn read_all<Q: GlobalQuery + Tagged>(
        &self,
        query: &Q,
    ) -> Result<Q::Answer, RequestError> {
        if let Some(answer) = self.read_at_once(query, 0..SLOTS) {
            return Ok(answer);
        }
        // All questions leave before the first answer is awaited.
        let ask = |(_, slots)| self.ask::<Q>(Question::read(query, slots));
        let sent = Vec::from_iter(self.layout().shards.iter().map(ask));
        let mut answers = Vec::new();
        for asked in sent {
            answers.extend(asked.all_answers().await?.into_iter().map(|(_, answer)| answer));
        }
        Ok(query.combine(answers))
    }

    /// Returns the likes of each post of a batch, in order.
    ///
    /// # Errors
    /// If a shard that holds some of the posts does not answer.
    pub async fn read_post_batch<'a, K: Copy, Item>(
        &self,
        batch: &PostBatch<'a, K>,
    ) -> Result<Vec<Item>, RequestError>
    where
        PostBatch<'a, K>: Tagged<Answer = Vec<Item>>,
        Item: Clone + Default + DeserializeOwned + Send + 'static,
    {
        match self.read_at_once(batch, 0..SLOTS) {
            Some(items) => Ok(items),
            // The box keeps the future of a feed small, which is copied for each request.
            None => Box::pin(self.ask_for_post_batch(batch)).await,
        }
    }

    /// Asks each shard for its own posts of a batch.
    async fn ask_for_post_batch<'a, K: Copy, Item>(
        &self,
        batch: &PostBatch<'a, K>,
    ) -> Result<Vec<Item>, RequestError>
    where
        PostBatch<'a, K>: Tagged<Answer = Vec<Item>>,
        Item: Clone + Default + DeserializeOwned + Send + 'static,
    {
        let layout = self.layout();
        let slots = Vec::from_iter(batch.posts.iter().map(|&post| self.state().slot(post)));
        let mut by_shard: BTreeMap<&Shard, Vec<usize>> = BTreeMap::new();
        for (index, &slot) in slots.iter().enumerate() {
            by_shard.entry(layout.shards.owner(slot)).or_default().push(index);
        }
        // The answer of another node must fit a frame, and the names of friends make it long.
        let is_limited = batch.among.is_some() && !self.has_all_slots();
        let posts_max = if is_limited { AMONG_POSTS_MAX } else { usize::MAX };
        let mut sent = Vec::new();
        for indexes in by_shard.values().flat_map(|indexes| indexes.chunks(posts_max)) {
            let posts = indexes.iter().map(|&index| batch.posts[index]).collect();
            let part_slots = indexes.iter().map(|&index| slots[index]).collect();
            let question = Question::read(&PostBatch { posts, ..batch.clone() }, part_slots);
            sent.push((indexes, self.ask::<PostBatch<'a, K>>(question)));
        }
        let mut items = vec![Item::default(); batch.posts.len()];
        for (indexes, asked) in sent {
            // After a move, several nodes answer the same question, and each knows only the posts in its own slots.
            for (answered, answer) in asked.all_answers().await? {
                for (&index, item) in indexes.iter().zip(answer) {
                    if answered.contains(slots[index]) {
                        items[index] = item;
                    }
                }
            }
        }
        Ok(items)
    }

    /// The answer, if the query is short and this node answers for these slots.
    #[inline]
    fn read_at_once<Q: Query>(
        &self,
        query: &Q,
        slots: impl Iterator<Item = usize>,
    ) -> Option<Q::Answer> {
        let read = self.begin_read(slots)?;
        if query.work(self.state()) > SHORT_WORK_MAX {
            return None;
        }
        read.finish(query.answer(self.state()))
    }
}

/// Answers what other nodes ask, unless the replica has done so: it answers short queries itself.
///
/// If the slots move away before the answer is ready, the replica tells the asking node that the slots have moved.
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
            NodeRequest::Census => encode_answer(&Some(self.report())),
            NodeRequest::Inventory => encode_answer(&self.inventory().await),
        }
    }

    async fn answer_long_query(&self, query: Vec<u8>, slots: Slots) -> Vec<u8> {
        let work = query::work(&query, self.state(), &slots);
        let answer = self.scan(work, move |state| query::answer(&query, state, &slots, true)).await;
        answer.ok().flatten().expect("the replica has checked the query")
    }
}
