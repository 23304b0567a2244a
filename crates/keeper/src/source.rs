//! The node itself as the source of a follower.
//!
//! The change feed of the API would not do. That feed refuses while the node is not ready or its disk is full, and may
//! follow a peer.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Instant;

use jiff::Timestamp;
use likewise_archive::error::{ArchiveError, SourceFailure};
use likewise_archive::piece::Piece;
use likewise_archive::series::Series;
use likewise_archive::source::{Members, Page, PageEnd, Source};
use likewise_archive::writer::Proof;
use likewise_backup::format::Header;
use likewise_node::cluster::Cluster;
use likewise_node::node::OwnFeedError;
use likewise_state::digest::Digest;

use crate::lock::Lock;
use crate::shared::Shared;
use crate::trouble::Trouble;

/// What messages call the node.
const URL: &str = "this node";

#[derive(Clone)]
pub(crate) struct OwnNode {
    pub(crate) cluster: Cluster,
    pub(crate) id: u64,
    pub(crate) history: u64,
    pub(crate) lock: Arc<Lock>,
    pub(crate) shared: Arc<Shared>,
    /// The time just before the last page, and the digest of the node's state then.
    pub(crate) before_page: Cell<Option<(Instant, Digest)>>,
}

impl OwnNode {
    /// `None` if the memory may be ahead of the journal, as it is while the disk is full.
    fn prove(&self) -> Option<Proof> {
        let end = self.shared.wait_for(self.cluster.node().journal_end())??;
        Some(Proof { node: self.id, run: end.run, seen: end.seen })
    }
}

impl Source for OwnNode {
    fn members(&self) -> Result<Members, ArchiveError> {
        Ok(Members {
            url: URL.to_owned(),
            clock: self.shared.second_clock(),
            ids: vec![self.id],
            names: Vec::new(),
            cluster: Some(self.history),
        })
    }

    fn page(&self, cursor: &str, _: bool) -> Result<Page, ArchiveError> {
        // An idle node writes a piece only once a minute, and must not wait that long to look at the target anew.
        if self.lock.is_lost() {
            return Err(Trouble::Contested.ending_follower());
        }
        self.before_page.set(Some((Instant::now(), self.cluster.node().state().root_digest())));
        read_page(&self.shared, &self.cluster, cursor)
    }

    fn confirm(&self) {
        self.lock.note_restore_point();
    }

    fn note_stored_changes(&self, point: Timestamp) {
        self.lock.note_stored_changes(point);
    }

    fn note_safe_cursor(&self, cursor: &str) {
        cursor.clone_into(&mut self.shared.safe_cursor.lock());
    }

    fn note_caught_up(&self, has_all_pieces: &dyn Fn() -> bool) {
        // Only a node whose disk has failed needs to know this, so only such a node pays for the list.
        let has_all = self.cluster.node().disk_problem().is_some() && has_all_pieces();
        let (time, digest) = self.before_page.get().unzip();
        *self.shared.saved.lock() = digest.filter(|_| has_all);
        *self.shared.saved_until.lock() = time;
    }

    /// A node follows only once it has all that the target has, and the lock shows if a running node loses anything.
    fn compare(&self, _: &Series<'_>, _: bool) -> Result<(), ArchiveError> {
        Ok(())
    }

    fn permit(&self, piece: Option<&Piece>) -> Result<(), ArchiveError> {
        let permitted = match piece {
            Some(piece) => self.lock.announce(piece.time, || self.prove()),
            None => self.lock.check(),
        };
        permitted.map_err(|trouble| match trouble {
            Trouble::Target(error) => error,
            // If the lock is lost, the next page ends the follower.
            other => ArchiveError::Source(other.to_string(), SourceFailure::Passing),
        })
    }
}

/// The page of the node's changes after a cursor.
pub(crate) fn read_page(
    shared: &Shared,
    cluster: &Cluster,
    cursor: &str,
) -> Result<Page, ArchiveError> {
    let node = cluster.node();
    let begun = Timestamp::now().as_millisecond().cast_unsigned();
    let was_current = node.health().is_readable() && !node.is_stale();
    let page = shared.wait_for(node.read_own_page(cursor));
    let page = page.ok_or_else(|| Trouble::Late.ending_follower())?.map_err(|error| {
        let is_invalid = matches!(error, OwnFeedError::Interrupted(_));
        let failure = if is_invalid { SourceFailure::Invalid } else { SourceFailure::Passing };
        ArchiveError::Source(error.to_string(), failure)
    })?;
    let end = PageEnd {
        cursor: page.cursor.seal(node.state()),
        has_more: page.more,
        is_replaying: page.is_replaying(),
        unavailable: String::new(),
        stale: (!was_current).then(|| {
            "the backup may lack recent likes of peers, because this node is not current".to_owned()
        }),
    };
    let cluster = cluster.name().to_owned();
    let header = Header { cluster, node: node.name().to_owned(), begun, ..Header::default() };
    Ok(Page { url: URL.to_owned(), header, blocks: page.into_entries(), end })
}
