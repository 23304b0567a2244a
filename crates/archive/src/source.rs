//! Where a follower gets the likes: from the HTTP API of a cluster, or from anything else with a change feed.

use jiff::Timestamp;
use likewise_access::tokens::TokenHash;
use likewise_backup::format::Header;
use likewise_state::delta::Delta;

use crate::error::ArchiveError;
use crate::piece::Piece;
use crate::series::Series;

/// The cursor that begins with a replay of everything.
pub const START: &str = "start";

/// The nodes that one thread of a follower reads from. Errors are of the kind [`ArchiveError::Source`].
pub trait Source: Send {
    /// The members of the cluster.
    fn members(&self) -> Result<Members, ArchiveError>;

    /// The hash of the token with which the source asks the nodes. The follower notes that token in the target.
    fn token(&self) -> Option<TokenHash> {
        None
    }

    /// The page of the change feed after a cursor. If the follower `is_storing` its pieces, the page counts as a backup.
    fn page(&self, cursor: &str, is_storing: bool) -> Result<Page, ArchiveError>;

    /// Tells the nodes that a restore point is stored. The next page reports a failure of the nodes.
    fn confirm(&self);

    /// Is called when a restore point is stored that has changes, or that completes the changes of earlier pieces.
    fn note_stored_changes(&self, _point: Timestamp) {}

    /// Is called with a cursor whose earlier changes were all stored before the last [permit](Self::permit).
    fn note_safe_cursor(&self, _cursor: &str) {}

    /// Is called when all changes up to the last page were stored, and the feed has no more. `has_all_pieces` lists the series,
    /// and says whether its pieces are still there.
    fn note_caught_up(&self, _has_all_pieces: &dyn Fn() -> bool) {}

    /// Fails with [`ArchiveError::Lacking`] if the cluster lacks something of a series. Unless the comparison
    /// `is_thorough`, a sample is enough.
    fn compare(&self, series: &Series<'_>, is_thorough: bool) -> Result<(), ArchiveError>;

    /// Is called before the follower writes a piece, or without a piece before it deletes a series. After an error, the
    /// follower leaves the target as it is.
    fn permit(&self, _piece: Option<&Piece>) -> Result<(), ArchiveError> {
        Ok(())
    }
}

/// The members that one node knows, including members that are down. A copy of a cluster may have the name, the key and the
/// likes of the original, but has other node ids.
pub struct Members {
    /// The URL of that node.
    pub url: String,
    /// The clock of that node, rounded down to a second.
    pub clock: Option<Timestamp>,
    /// The ids of the members.
    pub ids: Vec<u64>,
    /// The names of the members.
    pub names: Vec<String>,
    /// The id of the cluster in the target, if the caller has decided which series are its own.
    pub cluster: Option<u64>,
}

/// A page of the change feed.
pub struct Page {
    /// The URL of the node that has answered.
    pub url: String,
    /// Which node has answered, and when.
    pub header: Header,
    /// The entries.
    pub blocks: Vec<Delta>,
    /// Where the feed stands after the page.
    pub end: PageEnd,
}

/// Where the change feed stands after a page.
#[derive(Clone, Default)]
pub struct PageEnd {
    /// The cursor for the next page.
    pub cursor: String,
    /// Whether another page is ready.
    pub has_more: bool,
    /// Whether a replay has begun and has not ended.
    pub is_replaying: bool,
    /// The names of the shards that have not answered, or nothing.
    pub unavailable: String,
    /// The warning for the operator, if the node has said that the page may be old.
    pub stale: Option<String>,
}

impl PageEnd {
    /// Whether the feed has caught up.
    #[must_use]
    pub const fn has_caught_up(&self) -> bool {
        !self.has_more && !self.is_replaying && self.unavailable.is_empty()
    }
}
