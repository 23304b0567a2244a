//! The file `seats` of a voter: what the protocol must remember about voters across restarts. Its content is opaque
//! to the journal, and stored as hexadecimal digits. See `small_file.rs` for its format.
//!
//! The file is rarely written: when this voter starts, and when it learns that another one has started.

use crate::disk::Disk;
use crate::error::{Corruption, JournalError};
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
    let digits: String = state.iter().map(|byte| format!("{byte:02x}")).collect();
    FILE.replace(disk, [("store", &store.to_string()), ("kept", &digits)])
}

/// The state that was last written, or `None` if there is none.
pub(crate) fn read<D: Disk>(disk: &D, store: StoreId) -> Result<Option<Vec<u8>>, JournalError> {
    let Some(bytes) = FILE.read(disk)? else { return Ok(None) };
    let (_, [of_store, digits]) = FILE.decode(&bytes, ["store", "kept"])?;
    if of_store != store.to_string() {
        return Err(FILE.corrupt(Corruption::Field("store")));
    }
    let byte = |at: usize| u8::from_str_radix(digits.get(at..at + 2)?, 16).ok();
    let state: Option<Vec<u8>> = (0..digits.len()).step_by(2).map(byte).collect();
    state.map(Some).ok_or_else(|| FILE.corrupt(Corruption::Field("kept")))
}
