//! Reads: handlers ask the node, which answers from its own state or asks the shard that holds the posts.

use std::collections::BTreeMap;
use std::sync::Arc;

use likewise_replica::query::feed::{AMONG_POSTS_MAX, Feed};
use likewise_replica::query::{self, GlobalQuery, PostQuery, SHORT_WORK_MAX, Tagged};
use likewise_replica::shards::Shard;
use likewise_state::id::PostId;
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
    /// This node holds the post.
    Here(A),
    /// Another shard holds it, and was asked.
    Asked(Asked<A>),
}

impl<A> ShortAnswer<A> {
    /// Waits for the answer if another shard was asked.
    ///
    /// # Errors
    /// If the shard does not answer.
    pub async fn receive(self) -> Result<A, RequestError> {
        match self {
            Self::Here(answer) => Ok(answer),
            Self::Asked(asked) => asked.receive().await,
        }
    }
}

impl Node {
    /// Answers a query that is never [long](SHORT_WORK_MAX). If another shard holds the post, the caller can ask more
    /// before it waits for the answer.
    pub fn read_short<Q: PostQuery + Tagged>(&self, query: &Q) -> ShortAnswer<Q::Answer> {
        let shard = self.shard_of(query.post());
        match self.own_shard() {
            Some(own) if own.shard != shard => ShortAnswer::Asked(self.send_query(shard, query)),
            _ => ShortAnswer::Here(query.answer(self.state())),
        }
    }

    /// Answers a query about one post.
    ///
    /// # Errors
    /// If the shard that holds the post does not answer.
    pub async fn read<Q: PostQuery + Tagged>(&self, query: &Q) -> Result<Q::Answer, RequestError> {
        self.read_at(self.shard_of(query.post()), query).await
    }

    /// Answers a query from the posts of one shard.
    ///
    /// # Errors
    /// If the shard does not answer.
    pub async fn read_at<Q: Tagged>(
        &self,
        shard: Shard,
        query: &Q,
    ) -> Result<Q::Answer, RequestError> {
        match self.own_shard() {
            Some(own) if own.shard != shard => self.send_query(shard, query).receive().await,
            _ => Ok(self.read_here(query).await),
        }
    }

    /// The shard that holds a post. Without a list, there is only one.
    #[must_use]
    pub fn shard_of(&self, post: PostId<'_>) -> Shard {
        self.own_shard().map_or(Shard(0), |own| own.list.holder(self.state().slot(post)))
    }

    /// Answers a query about all posts.
    ///
    /// # Errors
    /// If any shard does not answer: a part of the posts would look like all.
    pub async fn read_all<Q: GlobalQuery + Tagged>(
        &self,
        query: &Q,
    ) -> Result<Q::Answer, RequestError> {
        let Some(own) = self.own_shard() else { return Ok(self.read_here(query).await) };
        let others = own.list.all().filter(|&shard| shard != own.shard);
        let sent: Vec<_> = others.map(|shard| self.send_query(shard, query)).collect();
        let mut answers = vec![self.read_here(query).await];
        for asked in sent {
            answers.push(asked.receive().await?);
        }
        Ok(query.combine(answers))
    }

    /// Returns the likes of each post of a feed, in order.
    ///
    /// # Errors
    /// If a shard that holds some of the posts does not answer.
    pub async fn read_feed<'a, K: Copy, Item: Clone + Default>(
        &self,
        feed: &Feed<'a, K>,
    ) -> Result<Vec<Item>, RequestError>
    where
        Feed<'a, K>: Tagged<Answer = Vec<Item>>,
    {
        let Some(own) = self.own_shard() else { return Ok(self.read_here(feed).await) };
        let mut by_shard: BTreeMap<Shard, Vec<usize>> = BTreeMap::new();
        for (number, &post) in feed.posts.iter().enumerate() {
            by_shard.entry(self.shard_of(post)).or_default().push(number);
        }
        let part = |numbers: &[usize]| {
            let posts = numbers.iter().map(|&number| feed.posts[number]).collect();
            Feed { posts, ..feed.clone() }
        };
        let here = by_shard.remove(&own.shard).unwrap_or_default();
        let posts_max = if feed.among.is_some() { AMONG_POSTS_MAX } else { usize::MAX };
        let mut sent = Vec::new();
        for (&shard, numbers) in &by_shard {
            for numbers in numbers.chunks(posts_max) {
                sent.push((self.send_query(shard, &part(numbers)), numbers));
            }
        }
        let mut items = vec![Item::default(); feed.posts.len()];
        let mut fill = |numbers: &[usize], answer: Vec<Item>| {
            numbers.iter().zip(answer).for_each(|(&number, item)| items[number] = item);
        };
        if !here.is_empty() {
            fill(&here, self.read_here(&part(&here)).await);
        }
        for (asked, numbers) in sent {
            fill(numbers, asked.receive().await?);
        }
        Ok(items)
    }

    /// Reads the answer from the state of this node. Queries are short or long: a long one is answered on a blocking
    /// thread, which gets the query as bytes.
    async fn read_here<Q: Tagged>(&self, query: &Q) -> Q::Answer {
        let work = query.work(self.state());
        if work <= SHORT_WORK_MAX {
            return query.answer(self.state());
        }
        let bytes = query::encode(query);
        self.scan(work, move |state| Q::answer_encoded(&bytes, state)).await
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
