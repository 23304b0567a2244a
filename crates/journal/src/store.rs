//! The file `store`: the id of the store and the name of its node. It is written once, as text, so that an operator can
//! read it. See `small_file.rs` for its format.

use std::fmt;
use std::io;

use crate::disk::Disk;
use crate::error::{Corruption, JournalError, START_EMPTY};
use crate::limits::{NODE_BYTES_MAX, STORE_BYTES_MAX};
use crate::small_file::SmallFile;

/// The name of the file.
pub const STORE_NAME: &str = "store";

/// Version 2 has the same fields as version 1. It tells that the folder was created with journal version 3 or later.
const FILE: SmallFile =
    SmallFile { name: STORE_NAME, format: 2, bytes_max: STORE_BYTES_MAX, remedy: START_EMPTY };

/// Identifies a store: 128 random bits that are part of each of its files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StoreId(pub [u8; 16]);

impl fmt::Display for StoreId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", u128::from_be_bytes(self.0))
    }
}

/// Rejects names that the file can't hold.
pub(crate) fn check_node(node: &str) -> Result<(), JournalError> {
    let fits = !node.is_empty() && node.len() <= NODE_BYTES_MAX && !node.contains(['\n', '\r']);
    if fits { Ok(()) } else { Err(JournalError::InvalidNodeName { node: node.to_owned() }) }
}

pub(crate) fn create<D: Disk>(disk: &D, id: StoreId, node: &str) -> Result<(), JournalError> {
    FILE.replace(disk, [("id", &id.to_string()), ("node", node)])
}

/// The content of the file.
pub(crate) struct StoreFile {
    pub(crate) id: StoreId,
    pub(crate) node: String,
}

pub(crate) fn read<D: Disk>(disk: &D) -> Result<StoreFile, JournalError> {
    let missing = || JournalError::failed("read", STORE_NAME, io::ErrorKind::NotFound.into());
    let bytes = FILE.read(disk)?.ok_or_else(missing)?;
    let (_, [id, node]) = FILE.decode(&bytes, ["id", "node"])?;
    let id = u128::from_str_radix(id, 16).map_err(|_| FILE.corrupt(Corruption::Field("id")))?;
    Ok(StoreFile { id: StoreId(id.to_be_bytes()), node: node.to_owned() })
}
