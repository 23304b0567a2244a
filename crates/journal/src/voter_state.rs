//! The file `seats` of a voter: what the protocol must remember about voters across restarts. Its content is opaque
//! to the journal, and stored as hexadecimal digits. See `small_file.rs` for its format.
//!
//! The file is rarely written: when this voter starts, and when it learns that another one has started.

use crate::disk::Disk;
use crate::error::JournalError;
use crate::journal::Journal;
use crate::limits::VOTER_STATE_BYTES_MAX;
use crate::small_file::SmallFile;

/// The name of the file.
pub const VOTER_STATE_NAME: &str = "seats";

pub(crate) const FILE: SmallFile = SmallFile {
    name: VOTER_STATE_NAME,
    format: 1,
    // Two digits for each byte, and as much again for the lines around them.
    bytes_max: 4 * VOTER_STATE_BYTES_MAX as u64,
    remedy: "remove the file: the node copies from the other voters before it votes again",
};

impl<D: Disk> Journal<D> {
    /// Replaces the voter state and makes it durable. After a power cut during the call, the old or the new state
    /// exists. This doesn't sync earlier commits.
    ///
    /// # Errors
    /// Those of [`Journal::commit`].
    ///
    /// # Panics
    /// If the state is larger than [`VOTER_STATE_BYTES_MAX`].
    pub fn write_voter_state(&mut self, state: &[u8]) -> Result<(), JournalError> {
        self.check()?;
        assert!(state.len() <= VOTER_STATE_BYTES_MAX, "a voter state of {} bytes", state.len());
        FILE.write_opaque(&self.disk, self.store, state).map_err(|error| self.poison_with(error))
    }
}
