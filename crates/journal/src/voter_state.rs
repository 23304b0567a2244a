//! The file `seats` of a voter: what the protocol must remember about voters across restarts. Its content is opaque
//! to the journal, and stored as hexadecimal digits. See `small_file.rs` for its format.
//!
//! The file is rarely written: when this voter starts, and when it learns that another one has started.

use crate::disk::Disk;
use crate::error::JournalError;
use crate::limits::VOTER_STATE_BYTES_MAX;
use crate::small_file::SmallFile;
use crate::store::StoreId;

/// The name of the file.
pub const VOTER_STATE_NAME: &str = "seats";

const FILE: SmallFile = SmallFile {
    name: VOTER_STATE_NAME,
    // Two digits for each byte, and as much again for the lines around them.
    format: 1,
    bytes_max: 4 * VOTER_STATE_BYTES_MAX as u64,
    remedy: "remove the file: the node copies from the other voters before it votes again",
};

pub(crate) fn write<D: Disk>(disk: &D, store: StoreId, state: &[u8]) -> Result<(), JournalError> {
    assert!(state.len() <= VOTER_STATE_BYTES_MAX, "a voter state of {} bytes", state.len());
    FILE.write_opaque(disk, store, state)
}

/// The state that was last written, or `None` if there is none.
pub(crate) fn read<D: Disk>(disk: &D, store: StoreId) -> Result<Option<Vec<u8>>, JournalError> {
    FILE.read_opaque(disk, store)
}
