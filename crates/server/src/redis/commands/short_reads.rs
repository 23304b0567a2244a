//! `SCARD`, `ZCARD`, `SISMEMBER` and `ZSCORE`. If a client has pipelined them, other shards are asked for all of their posts
//! at once: the pipeline waits for one round trip between nodes, and not for one each.

use std::collections::VecDeque;

use likewise_node::node::{RequestError, ShortAnswer};
use likewise_replica::query::posts::{Count, IsLiked, ValueOf};
use likewise_state::id::Kind;
use likewise_state::value::Value;

use crate::redis::arguments::{like, post, score};
use crate::redis::commands::Run;
use crate::redis::commands::sets::try_again;
use crate::redis::limits::PENDING_READS_MAX;
use crate::redis::protocol::reply::Replies;
use crate::redis::protocol::request::Arguments;
use crate::redis::session::{CommandError, Next, Session};

/// The reads whose replies are not written yet, in the order of the commands.
pub(crate) type PendingReads = VecDeque<ShortRead>;

/// A read, by the form of its reply.
pub(crate) enum ShortRead {
    Count(ShortAnswer<u64>),
    IsLiked(ShortAnswer<bool>),
    Score(ShortAnswer<Value>),
}

impl ShortRead {
    /// Waits for the answer if another shard was asked, and writes the reply.
    async fn reply(self, replies: &mut Replies) -> Result<(), RequestError> {
        match self {
            Self::Count(count) => replies.count(count.receive().await?),
            Self::IsLiked(is_liked) => replies.integer(is_liked.receive().await?.into()),
            Self::Score(value) => score::write(replies, value.receive().await?),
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
        let node = &self.api.node;
        let read = match run {
            Run::Sismember => ShortRead::IsLiked(node.read_short(&IsLiked(like(arguments)?))),
            Run::Zscore => ShortRead::Score(node.read_short(&ValueOf(like(arguments)?))),
            _ => {
                let (post, kind) = (post(arguments.at(1))?, Kind::LIKE);
                ShortRead::Count(node.read_short(&Count { post, kind }))
            }
        };
        self.reads.push_back(read);
        if self.api.node.own_shard().is_none() || self.reads.len() == PENDING_READS_MAX {
            self.flush_reads().await;
        }
        Ok(Next::Continue)
    }

    /// Waits for the answers to all pending reads, and writes the replies.
    pub(crate) async fn flush_reads(&mut self) {
        while let Some(read) = self.reads.pop_front() {
            if let Err(error) = read.reply(&mut self.replies).await {
                self.api.metrics.redis.errors.inc();
                self.replies.error(&try_again(error));
            }
        }
    }
}
