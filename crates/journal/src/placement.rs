//! The file `placement`: the shard map, and the slots that the node serves. It exists once a shard was opened or closed.
//! Its content is opaque to the journal. See `small_file.rs` for its format.

use crate::disk::Disk;
use crate::error::JournalError;
use crate::journal::Journal;
use crate::small_file::SmallFile;

/// The name of the file.
pub const PLACEMENT_NAME: &str = "placement";

pub(crate) const FILE: SmallFile = SmallFile {
    name: PLACEMENT_NAME,
    format: 1,
    // The largest map takes half of it.
    bytes_max: 2 << 20,
    remedy: "treat the data folder as damaged: see docs/operating/data.md",
};

/// A new content of the file.
#[derive(Clone, Debug)]
pub struct PlacementFile {
    /// The content.
    pub bytes: Vec<u8>,
    /// Whether the node has dropped much of its state. Without a snapshot, the next start would need memory for it.
    pub has_shrunk: bool,
    /// Whether the node waits for slots. Meanwhile the journal takes [fewer snapshots](crate::limits::SNAPSHOT_FILLING_FACTOR).
    pub is_filling: bool,
}

impl<D: Disk> Journal<D> {
    /// Syncs all commits, whatever the durability, and then replaces the file. The sync is needed because other nodes
    /// drop their copies of a slot once this node has confirmed the save.
    ///
    /// # Errors
    /// Those of [`Journal::commit`].
    pub fn write_placement(&mut self, placement: &PlacementFile) -> Result<(), JournalError> {
        self.sync()?;
        self.has_shrunk |= placement.has_shrunk;
        self.is_filling = placement.is_filling;
        let written = FILE.write_opaque(&self.disk, self.store, &placement.bytes);
        written.map_err(|error| self.poison_with(error))
    }
}
