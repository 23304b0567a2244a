//! The change feed for the backup that a node keeps of itself.
//!
//! This reader never follows a peer, and works while the node is not ready or its disk is full. It begins no replay by
//! itself: the backup begins a new series instead. Its cursors are those of `GET /v1/backup`.

use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use likewise_changes::answer::Draft;
use likewise_changes::cursor::Cursor;
use likewise_changes::limits::LIMIT_MAX;
use likewise_changes::log::Bookmark;
use likewise_changes::page::FeedPage;
use likewise_changes::question::WantedItems;
use likewise_changes::request::Request;
use likewise_journal::error::JournalError;
use likewise_state::slot::Slots;
use tokio::time::timeout;

use super::{Node, PAGE_WORK};

/// How long the journal may take to catch up with the memory. A backup goes on without a disk that hangs.
const BARRIER_TIMEOUT: Duration = Duration::from_secs(2);

/// Why a node gives its backup no page.
#[derive(Debug, thiserror::Error)]
pub enum OwnFeedError {
    /// The journal of this node does not continue the cursor.
    #[error("its changes can't be continued: {0}")]
    Interrupted(String),
    /// The journal can't be read at present.
    #[error(transparent)]
    Unreadable(#[from] JournalError),
    /// Another process has the id of this node.
    #[error("this node has gone silent")]
    Silent,
    /// The backup would lack the posts of other shards.
    #[error(
        "the cluster has shards; remove --backup from all nodes, and run `likewise backup --follow`"
    )]
    Shards,
}

impl Node {
    /// The entries after a cursor, which may be `start` or `now`. Their values may not be in the journal yet.
    ///
    /// # Errors
    /// If this node can't continue the cursor, or must not be backed up.
    pub async fn read_own_page(&self, after: &str) -> Result<FeedPage, OwnFeedError> {
        if self.why_silent().is_some() {
            return Err(OwnFeedError::Silent);
        }
        let shards = [self.own_shard().shard.name()];
        if self.layout().shards.names() != shards {
            return Err(OwnFeedError::Shards);
        }
        let cursor = match after {
            "start" => Cursor::start(WantedItems::Entries, &shards),
            "now" => Cursor::now(WantedItems::Entries, &shards),
            text => Cursor::open(text, &shards, self.state())
                .map_err(|error| OwnFeedError::Interrupted(format!("the cursor {error}")))?,
        };
        let random = RandomState::new().hash_one(());
        let request =
            Request { cursor, limit: LIMIT_MAX, patience: Duration::ZERO, now: 0, random };
        let (node_of_cursor, read) = request.question(0);
        if node_of_cursor.is_some_and(|node| node.id != self.0.me.id) {
            return Err(OwnFeedError::Interrupted("they are those of another node".to_owned()));
        }
        let log = self.0.log.clone();
        let draft = self
            .scan(PAGE_WORK, move |state| Draft::read(&read, &*log, state, &Slots::ALL))
            .await?;
        if let Some(reason) = &draft.lost {
            return Err(OwnFeedError::Interrupted(reason.to_string()));
        }
        Ok(request.finish(vec![Some(draft.finish(&*self.0.log, self.0.me))]))
    }

    /// The end of the journal, once the journal has all that the memory has now. `None` if the disk does not take that.
    pub async fn journal_end(&self) -> Option<Bookmark> {
        if self.0.journal.is_none() || self.read_only().is_some() {
            return None;
        }
        timeout(BARRIER_TIMEOUT, self.barrier()).await.ok()?.ok()?;
        Some(self.0.log.end())
    }
}
