//! The file `runs`: which process has written which records.
//!
//! Record numbers repeat after a power cut has lost the end of the journal, and in a data folder that was restored from
//! a copy. So each start draws a random id, and lists it with its first record before it writes that. A reader that
//! remembers the run and how far it had come can tell whether the journal still has the same records.
//!
//! ```text
//! 0     checksum    u32, CRC32C of the store id and the rest of the file
//! 4     count       u32
//! 8     run*        u64 id, u64 number of its first record; the oldest first
//!       zeros to 4,096 bytes
//! ```
//!
//! The file is overwritten in place, so that a node can start on a full disk. If it is missing or damaged, earlier runs
//! are forgotten. That costs readers a replay, and loses nothing.

use std::io;

use likewise_state::mistake;

use crate::disk::{Disk, DiskFile};
use crate::error::{JournalError, is_no_space};
use crate::header::{u32_at, u64_at};
use crate::limits::RUNS_MAX;
use crate::store::StoreId;

const NAME: &str = "runs";
const HEAD_BYTES: usize = 8;
const RUN_BYTES: usize = 16;
const FILE_BYTES: usize = 4 << 10;

/// The latest runs, the oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Runs(Vec<Run>);

#[derive(Clone, Copy, Debug)]
struct Run {
    id: u64,
    first: u64,
}

impl Runs {
    /// The runs in the file.
    pub(crate) fn read<D: Disk>(disk: &D, store: StoreId) -> Self {
        let mut bytes = [0; FILE_BYTES];
        let is_read = disk.open(NAME).and_then(|file| file.read_at(0, &mut bytes)).is_ok();
        if !is_read || u32_at(&bytes, 0) != checksum(store, &bytes) {
            return Self::default();
        }
        let (all, _) = bytes[HEAD_BYTES..].as_chunks::<RUN_BYTES>();
        let runs = all.iter().take(u32_at(&bytes, 4) as usize);
        Self(runs.map(|run| Run { id: u64_at(run, 0), first: u64_at(run, 8) }).collect())
    }

    /// Begins a run, and makes the list durable.
    pub(crate) fn begin<D: Disk>(
        mut self,
        disk: &D,
        store: StoreId,
        id: u64,
        first: u64,
    ) -> Result<Self, JournalError> {
        mistake!("runs are counted" => let id = self.0.len() as u64);
        self.0.push(Run { id, first });
        self.0.drain(..self.0.len().saturating_sub(RUNS_MAX));
        let written = match self.write(disk, store) {
            // If the old file stayed, its last run would seem to include the records of this run. No file is better.
            Err(error) if is_no_space(&error) => remove(disk),
            written => written,
        };
        written.map(|()| self).map_err(|error| JournalError::failed("write", NAME, error))
    }

    /// The id of the present run.
    pub(crate) fn current(&self) -> u64 {
        self.0.last().map_or(0, |run| run.id)
    }

    /// The number of the first record after a run. `end` is that of the whole journal.
    pub(crate) fn end_of(&self, id: u64, end: u64) -> Option<u64> {
        let index = self.0.iter().position(|run| run.id == id)?;
        Some(self.0.get(index + 1).map_or(end, |next| next.first))
    }

    fn write<D: Disk>(&self, disk: &D, store: StoreId) -> io::Result<()> {
        const { assert!(HEAD_BYTES + RUNS_MAX * RUN_BYTES <= FILE_BYTES) };
        let mut bytes = [[0; 4], (self.0.len() as u32).to_le_bytes()].concat();
        bytes.extend(self.0.iter().flat_map(|run| [run.id, run.first]).flat_map(u64::to_le_bytes));
        bytes.resize(FILE_BYTES, 0);
        let sum = checksum(store, &bytes);
        bytes[..4].copy_from_slice(&sum.to_le_bytes());
        let (mut file, is_new) = match disk.open(NAME) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => (disk.create(NAME)?, true),
            opened => (opened?, false),
        };
        file.write_at(0, &bytes)?;
        file.sync()?;
        if is_new { disk.sync_folder() } else { Ok(()) }
    }
}

fn remove<D: Disk>(disk: &D) -> io::Result<()> {
    match disk.remove(NAME) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.and_then(|()| disk.sync_folder()),
    }
}

fn checksum(store: StoreId, file: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(&store.0), &file[4..])
}
