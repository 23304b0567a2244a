//! `SCARD`, `ZCARD`, `SISMEMBER` and `ZSCORE`. If a client has pipelined them, other shards are asked for all of their posts
//! at once: the pipeline waits for one round trip between nodes, and not for one each. Those of this node are
//! read together too, so that their cache misses overlap.

use std::collections::VecDeque;
use std::ops::Range;

use likewise_node::node::{Node, Reading, RequestError};
use likewise_state::id::{Kind, Like};
use likewise_state::query::posts::{Count, IsLiked, ValueOf};
use likewise_state::value::Value;

use crate::redis::arguments::{like, post, score};
use crate::redis::commands::Run;
use crate::redis::commands::sets::try_again;
use crate::redis::limits::{IDLE_BUFFER_BYTES_MAX, PENDING_READS_MAX};
use crate::redis::protocol::reply::Replies;
use crate::redis::protocol::request::Arguments;
use crate::redis::session::{CommandError, Next, Session};

/// Stands for the user of a count, so that counts can be prefetched like the other reads.
const NO_USER: &str = "-";

/// The reads whose replies are not written yet, in the order of the commands.
#[derive(Default)]
pub(crate) struct PendingReads {
    /// Each with its post and its user in `ids`. A count has [`NO_USER`].
    commands: Vec<(Run, [Range<usize>; 2])>,
    ids: String,
    begun: VecDeque<ShortRead>,
}

impl PendingReads {
    fn push(&mut self, run: Run, post: &str, user: &str) {
        let ranges = [post, user].map(|id| {
            self.ids.push_str(id);
            self.ids.len() - id.len()..self.ids.len()
        });
        self.commands.push((run, ranges));
    }

    /// Answers the commands, or asks the shards that hold their posts.
    fn begin(&mut self, node: &Node) {
        let likes = self.commands.drain(..).map(|(run, [post, user])| {
            let like = Like::new(&self.ids[post], Kind::LIKE.as_str(), &self.ids[user]);
            (like.expect("the ids were checked"), run)
        });
        self.begun.extend(node.state().prefetch(likes).map(|(like, run)| match run {
            Run::Sismember => ShortRead::IsLiked(node.read(&IsLiked(like))),
            Run::Zscore => ShortRead::Score(node.read(&ValueOf(like))),
            _ => ShortRead::Count(node.read(&Count { post: like.post, kind: like.kind })),
        }));
        self.ids.clear();
        self.ids.shrink_to(IDLE_BUFFER_BYTES_MAX);
    }
}

/// A read, by the form of its reply.
enum ShortRead {
    Count(Reading<u64>),
    IsLiked(Reading<bool>),
    Score(Reading<Value>),
}

impl ShortRead {
    /// Waits for the answer if another shard was asked, and writes the reply.
    async fn reply(self, replies: &mut Replies) -> Result<(), RequestError> {
        match self {
            Self::Count(count) => replies.count(count.await?),
            Self::IsLiked(is_liked) => replies.integer(is_liked.await?.into()),
            Self::Score(value) => score::write(replies, value.await?),
        }
        Ok(())
    }
}

impl Session {
    pub(crate) async fn read_short(
        &mut self,
        run: Run,
        arguments: Arguments<'_>,
    ) -> Result<Next, CommandError> {
        let (post, user) = match run {
            Run::Sismember | Run::Zscore => {
                like(arguments).map(|like| (like.post, like.user.as_str()))?
            }
            _ => post(arguments.at(1)).map(|post| (post, NO_USER))?,
        };
        self.reads.push(run, post.as_str(), user);
        if self.reads.commands.len() == PENDING_READS_MAX {
            self.flush_reads().await;
        }
        Ok(Next::Continue)
    }

    /// Waits for the answers to all pending reads, and writes the replies.
    pub(crate) async fn flush_reads(&mut self) {
        if !self.reads.commands.is_empty() {
            self.reads.begin(&self.api.node);
        }
        while let Some(read) = self.reads.begun.pop_front() {
            if let Err(error) = read.reply(&mut self.replies).await {
                self.api.metrics.redis.errors.inc();
                self.replies.error(&try_again(error));
            }
        }
    }
}
