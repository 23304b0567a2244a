//! A node that serves, and has found that its own backup has changes that it lacks.
//!
//! Such a node pauses the writes of its clients while it merges those changes. An unlike of a like that the node lacks would
//! change nothing, and the merge would then bring the like back. The pause ends by itself, because the merge can hang.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use likewise_journal::error::JournalError;
use likewise_replica::request::majority::Consistency;
use likewise_replica::request::write::Writes;
use likewise_state::delta::Delta;

use super::{Node, RequestError};

/// The end of the pause, in milliseconds of the replica's clock. 0 means that there is no pause.
#[derive(Default)]
pub(super) struct Pause(AtomicU64);

impl Node {
    /// Refuses the writes of clients and marks answers as stale, from now on for this time.
    pub fn pause_for_refill(&self, time: Duration) {
        let end = (self.uptime() + time).as_millis() as u64;
        self.0.pause.0.store(end, Ordering::SeqCst);
    }

    /// Ends the pause.
    pub fn end_refill(&self) {
        self.0.pause.0.store(0, Ordering::SeqCst);
    }

    /// Whether the writes of clients are paused.
    #[must_use]
    #[inline]
    pub fn is_refilling(&self) -> bool {
        let end = self.0.pause.0.load(Ordering::Relaxed);
        end != 0 && self.uptime() < Duration::from_millis(end)
    }

    /// Merges a block of a backup, also during the pause. Returns when the block and all earlier changes are durable.
    ///
    /// # Errors
    /// If the node has refused any entry, as it does if its memory is full.
    pub async fn refill(&self, block: &Delta) -> Result<(), RequestError> {
        let mut writes = Writes::default();
        block.entries().for_each(|(entry, value)| writes.push_entry(entry, value));
        let outcomes = self.write_despite_pause(writes, Consistency::Local).await?;
        outcomes.into_iter().find_map(Result::err).map_or(Ok(()), |refusal| Err(refusal.into()))
    }

    /// Gives each reader of the change feed a replay, because the node has lost changes. `id` must be random.
    ///
    /// # Errors
    /// If the disk does not take that.
    pub fn restart_feed(&self, id: u64) -> Result<(), JournalError> {
        self.0.log.forget_runs(id)
    }
}
