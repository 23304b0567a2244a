//! Lists that queries return. They come page by page, and the reply begins after the last one: it can't be
//! taken back if the shard is gone before the end.

use std::collections::VecDeque;

use likewise_state::id::{Kind, PostId};
use likewise_state::listing::Combination;
use likewise_state::query::scans::ScanLikers;

use crate::redis::limits::{FETCHED_BYTES_MAX, LIST_PIECE};
use crate::redis::lists::memory::ListMemory;
use crate::redis::protocol::reply::Replies;
use crate::redis::session::{CommandError, Session};

/// The members of a list, encoded for the reply.
pub(crate) struct Fetched {
    len: usize,
    pages: VecDeque<Replies>,
    /// The memory that the command needs for them.
    bytes: usize,
    memory: ListMemory,
}

impl Fetched {
    pub(crate) fn new(session: &Session) -> Self {
        Self { len: 0, pages: VecDeque::new(), bytes: 0, memory: ListMemory::new(session) }
    }

    /// The number of members.
    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    /// Adds some members, which `write` encodes.
    pub(crate) fn add<T>(
        &mut self,
        session: &Session,
        members: &[T],
        write: impl Fn(&mut Replies, &T),
    ) -> Result<(), CommandError> {
        let mut page = Replies::default();
        page.protocol = session.replies.protocol;
        members.iter().for_each(|member| write(&mut page, member));
        self.len += members.len();
        self.grow(page.queued().len())?;
        self.pages.push_back(page);
        Ok(())
    }

    /// Counts memory that the command needs. Returns an error if it is too much.
    pub(crate) fn grow(&mut self, bytes: usize) -> Result<(), CommandError> {
        self.bytes += bytes;
        if self.bytes > FETCHED_BYTES_MAX {
            return Err(format!(
                "ERR the list is larger than {} MiB, the limit for posts of other shards; read it in parts with SSCAN or \
                 ZRANGE",
                FETCHED_BYTES_MAX >> 20
            )
            .into());
        }
        // One piece is written at once, and then counts as a reply.
        if self.len > LIST_PIECE { self.memory.resize(self.bytes) } else { Ok(()) }
    }

    /// Writes the next page. Returns whether there was one.
    pub(crate) fn write_page(&mut self, replies: &mut Replies) -> bool {
        let page = self.pages.pop_front();
        page.iter().for_each(|page| replies.append(page));
        page.is_some()
    }
}

/// The users who like some posts of one shard, page by page.
pub(crate) struct Likers<'a> {
    /// For the next page, if there is one.
    query: Option<ScanLikers<'a>>,
}

impl<'a> Likers<'a> {
    pub(crate) const fn new(posts: Vec<PostId<'a>>, combination: Combination) -> Self {
        let (kind, limit) = (Kind::LIKE, usize::MAX);
        Self { query: Some(ScanLikers { posts, kind, combination, cursor: 0, limit }) }
    }

    /// The next page, or `None` at the end.
    pub(crate) async fn next(
        &mut self,
        session: &Session,
    ) -> Result<Option<Vec<String>>, CommandError> {
        let Some(query) = &mut self.query else { return Ok(None) };
        let page = session.read(query).await?;
        let (users, next) =
            page.ok_or("TRYAGAIN the node that was listing the users has gone; retry in a moment")?;
        query.cursor = next;
        if next == 0 {
            self.query = None;
        }
        Ok(Some(users))
    }
}
