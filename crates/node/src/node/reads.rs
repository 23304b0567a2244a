//! Reads: handlers ask the node, which answers from its own state or asks the shard that holds the posts.

use std::collections::BTreeMap;
use std::sync::Arc;

use likewise_replica::cluster::shard::Shard;
use likewise_replica::shards::forwarding::Question;
use likewise_replica::shards::query::feed::{AMONG_POSTS_MAX, Feed};
use likewise_replica::shards::query::{self, GlobalQuery, PostQuery, SHORT_WORK_MAX, Tagged};
use likewise_state::slot::Slots;
use likewise_state::state::State;
use tokio::sync::Semaphore;

use super::shards::Asked;
use super::{Node, RequestError};

/// The most [work](query::Query::work) of the reads in each lane: about 3 ms, 50 ms, and any. A read waits only for those in its lane.
const LANES: [u64; 3] = [30_000, 500_000, u64::MAX];

/// Long reads in one lane at the same time. Any more wait.
const LANE_READS_MAX: usize = 4;

/// The permits of long reads.
pub(super) struct Lanes([Arc<Semaphore>; LANES.len()]);

impl Default for Lanes {
    fn default() -> Self {
        Self(LANES.map(|_| Arc::new(Semaphore::new(LANE_READS_MAX))))
    }
}

/// The answer to a short query about one post.
pub enum ShortAnswer<A> {
    /// This node answers for the post.
    Here(A),
    /// Another node does, and was asked.
    Asked(Asked<A>),
}

impl<A: Send + 'static> ShortAnswer<A> {
    /// Waits for the answer if another node was asked.
    ///
    /// # Errors
    /// If the shard does not answer.
    pub async fn receive(self) -> Result<A, RequestError> {
        match self {
            Self::Here(answer) => Ok(answer),
            Self::Asked(asked) => Ok(asked.receive().await?.1),
        }
    }
}

impl Node {
    /// Answers a query that is never [long](SHORT_WORK_MAX). If another shard holds the post, the caller can ask more
    /// before it waits for the answer.
    pub fn read_short<Q: PostQuery + Tagged>(&self, query: &Q) -> ShortAnswer<Q::Answer> {
        if let Some(ticket) = self.ticket_for([query.post()]) {
            let answer = query.answer(self.state());
            if self.is_valid(ticket) {
                return ShortAnswer::Here(answer);
            }
        }
        ShortAnswer::Asked(self.send_query(query, self.slots_of([query.post()])))
    }

    /// Answers a query about one post, or about a few that one node holds.
    ///
    /// # Errors
    /// If the shard that holds the post does not answer.
    pub async fn read<Q: PostQuery + Tagged>(&self, query: &Q) -> Result<Q::Answer, RequestError> {
        let posts = || [query.post()].into_iter().chain(query.other_posts().iter().copied());
        if let Some(ticket) = self.ticket_for(posts()) {
            let answer = self.read_here(query).await;
            if self.is_valid(ticket) {
                return Ok(answer);
            }
        }
        self.read_at(self.slots_of(posts()), query).await
    }

    /// Answers a query from the posts in some slots, which one node must hold.
    ///
    /// # Errors
    /// If no node answers for all of them.
    pub async fn read_at<Q: Tagged>(
        &self,
        slots: Slots,
        query: &Q,
    ) -> Result<Q::Answer, RequestError> {
        match self.send_read::<Q>(Question::read(query, slots).whole()).receive().await? {
            (answered, answer) if answered == slots => Ok(answer),
            (answered, _) => Err(RequestError::ShardUnreachable(self.shard_name(slots - answered))),
        }
    }

    /// Answers a query about all posts.
    ///
    /// # Errors
    /// If any shard does not answer: a part of the posts would look like all.
    pub async fn read_all<Q: GlobalQuery + Tagged>(
        &self,
        query: &Q,
    ) -> Result<Q::Answer, RequestError> {
        if let Some(answer) = self.read_if_all_here(query).await {
            return Ok(answer);
        }
        let layout = self.layout();
        let sent =
            Vec::from_iter(layout.shards.iter().map(|(_, slots)| self.send_query(query, slots)));
        let mut answers = Vec::new();
        for asked in sent {
            answers.extend(asked.receive_all().await?.into_iter().map(|(_, answer)| answer));
        }
        Ok(query.combine(answers))
    }

    /// Returns the likes of each post of a feed, in order.
    ///
    /// # Errors
    /// If a shard that holds some of the posts does not answer.
    pub async fn read_feed<'a, K: Copy, Item: Clone + Default + Send + 'static>(
        &self,
        feed: &Feed<'a, K>,
    ) -> Result<Vec<Item>, RequestError>
    where
        Feed<'a, K>: Tagged<Answer = Vec<Item>>,
    {
        if let Some(items) = self.read_if_all_here(feed).await {
            return Ok(items);
        }
        let (layout, slots) =
            (self.layout(), Vec::from_iter(feed.posts.iter().map(|&it| self.state().slot(it))));
        let mut by_shard: BTreeMap<&Shard, Vec<usize>> = BTreeMap::new();
        for (number, &slot) in slots.iter().enumerate() {
            by_shard.entry(layout.shards.holder(slot)).or_default().push(number);
        }
        let posts_max = if feed.among.is_some() { AMONG_POSTS_MAX } else { usize::MAX };
        let parts = by_shard.values().flat_map(|numbers| numbers.chunks(posts_max));
        let sent = Vec::from_iter(parts.map(|numbers| {
            let part =
                Feed { posts: numbers.iter().map(|&it| feed.posts[it]).collect(), ..feed.clone() };
            (self.send_query(&part, numbers.iter().map(|&it| slots[it]).collect()), numbers)
        }));
        let mut items = vec![Item::default(); feed.posts.len()];
        for (asked, numbers) in sent {
            for (answered, answer) in asked.receive_all().await? {
                let found = numbers.iter().zip(answer).filter(|it| answered.contains(slots[*it.0]));
                found.for_each(|(&number, item)| items[number] = item);
            }
        }
        Ok(items)
    }

    /// The answer, if this node answers for all slots.
    async fn read_if_all_here<Q: Tagged>(&self, query: &Q) -> Option<Q::Answer> {
        let ticket = self.ticket_for_all()?;
        Some(self.read_here(query).await).filter(|_| self.is_valid(ticket))
    }

    /// Reads the answer from the state of this node. Queries are short or long: a long one is answered on a blocking
    /// thread, which gets the query as bytes.
    async fn read_here<Q: Tagged>(&self, query: &Q) -> Q::Answer {
        let work = query.work(self.state());
        if work <= SHORT_WORK_MAX {
            return query.answer(self.state());
        }
        let bytes = query::encode(query);
        self.scan(work, move |state| Q::answer_encoded(&bytes, state, &Slots::ALL)).await
    }

    /// Runs a read of this node's state with so much work: at once if it is short, and else on a blocking thread.
    pub async fn scan<T: Send + 'static>(
        &self,
        work: u64,
        scan: impl FnOnce(&State) -> T + Send + 'static,
    ) -> T {
        if work <= SHORT_WORK_MAX {
            return scan(self.state());
        }
        let lane = &self.0.long_reads.0[LANES.partition_point(|&work_max| work_max < work)];
        let permit = lane.clone().acquire_owned().await.expect("it is never closed");
        let state = self.state().clone();
        let scanned = tokio::task::spawn_blocking(move || {
            // The read goes on when the client disconnects, so it must keep the permit.
            let _permit = permit;
            scan(&state)
        });
        scanned.await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))
    }
}
