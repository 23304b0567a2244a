//! What the feed reads changes from: the journal, or a log in memory on a node without one.

use likewise_journal::disk::Disk;
use likewise_journal::error::JournalError;
use likewise_journal::tail::Tail;
pub use likewise_journal::tail::{Bookmark, Excerpt, Position, Size, TailError};

/// The changes of one node, in order.
pub trait Log: Send + Sync {
    /// The bookmark of a reader that has read everything.
    fn end(&self) -> Bookmark;

    /// Reads the changes after a bookmark, until the excerpt is full or the log ends.
    ///
    /// # Errors
    /// If the log can't be continued from there.
    fn read(&self, from: Bookmark, size: Size) -> Result<Excerpt, TailError>;

    /// Makes all bookmarks invalid, so that each reader gets a replay. `id` must be random.
    ///
    /// # Errors
    /// If the disk does not take that.
    fn forget_runs(&self, id: u64) -> Result<(), JournalError>;
}

impl<D: Disk> Log for Tail<D> {
    fn end(&self) -> Bookmark {
        Self::end(self)
    }

    fn read(&self, from: Bookmark, size: Size) -> Result<Excerpt, TailError> {
        Self::read(self, from, size)
    }

    fn forget_runs(&self, id: u64) -> Result<(), JournalError> {
        Self::forget_runs(self, id)
    }
}
