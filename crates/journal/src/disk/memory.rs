//! A simulated disk in memory that fails in the ways of a real one, for crash tests and for the simulator.
//!
//! Each file has a visible and a durable content. A write changes the visible content at once, and the durable
//! content at the next sync. A power cut applies a random part of the unsynced writes, sector by sector, and of the
//! name changes since the last sync of the folder. A failed sync loses the unsynced writes, and the next sync
//! succeeds without them. This is the behaviour of Linux.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rustix::io::Errno;

use crate::disk::{Disk, DiskFile};

const SECTOR_BYTES: usize = 512;

/// A disk in memory. Clones refer to the same disk.
#[derive(Clone, Debug, Default)]
pub struct MemoryDisk(Arc<Mutex<Contents>>);

/// An open file of a [`MemoryDisk`].
#[derive(Debug)]
pub struct MemoryFile {
    disk: Arc<Mutex<Contents>>,
    id: u64,
}

/// Injected faults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Faults {
    /// Each write fails after half of its bytes.
    pub write: bool,
    /// Each sync of a file fails, and loses the unsynced writes.
    pub sync: bool,
    /// Each sync of the folder fails.
    pub sync_folder: bool,
    /// Each read of the file with this name fails with this error number.
    pub read: Option<(&'static str, i32)>,
    /// The size of the disk in bytes. A write beyond it fails because the disk is full.
    pub bytes_max: Option<u64>,
    /// No file can be created, because too many files are open.
    pub descriptors: bool,
    /// The power fails after this many writes, syncs and name changes. All later ones are errors.
    pub changes_max: Option<u64>,
}

#[derive(Debug, Default)]
struct Contents {
    files: BTreeMap<u64, FileContent>,
    names: BTreeMap<String, u64>,
    durable_names: BTreeMap<String, u64>,
    name_changes: Vec<NameChange>,
    next_id: u64,
    faults: Faults,
    syncs: u64,
}

#[derive(Clone, Debug, Default)]
struct FileContent {
    visible: Vec<u8>,
    durable: Vec<u8>,
    unsynced: Vec<(usize, Vec<u8>)>,
}

#[derive(Clone, Debug)]
enum NameChange {
    Set(String, u64),
    Remove(String),
    Rename(String, String, u64),
}

impl MemoryDisk {
    /// Replaces the injected faults.
    pub fn set_faults(&self, faults: Faults) {
        self.disk().faults = faults;
    }

    /// The number of syncs of files, including failed ones.
    #[must_use]
    pub fn syncs(&self) -> u64 {
        self.disk().syncs
    }

    /// The visible content of a file, or `None` if it doesn't exist.
    #[must_use]
    pub fn bytes(&self, name: &str) -> Option<Vec<u8>> {
        let disk = self.disk();
        disk.names.get(name).map(|id| disk.files[id].visible.clone())
    }

    /// Creates or replaces a file, durably. For tests that damage or forge files.
    pub fn put(&self, name: &str, bytes: &[u8]) {
        let mut disk = self.disk();
        let id = disk.new_id();
        let content =
            FileContent { visible: bytes.into(), durable: bytes.into(), unsynced: Vec::new() };
        disk.files.insert(id, content);
        disk.names.insert(name.to_owned(), id);
        disk.durable_names.insert(name.to_owned(), id);
    }

    /// The disk after a power cut. `random(n)` must return a number below `n`. Open files still refer to the old disk.
    #[must_use]
    pub fn after_power_cut(&self, mut random: impl FnMut(usize) -> usize) -> Self {
        let disk = self.disk();
        let mut names = disk.durable_names.clone();
        for change in &disk.name_changes {
            if random(2) == 0 {
                change.apply(&mut names);
            }
        }
        let mut files = disk.files.clone();
        files.retain(|id, _| names.values().any(|kept| kept == id));
        for content in files.values_mut() {
            content.lose_power(&mut random);
        }
        let next_id = disk.next_id;
        let durable_names = names.clone();
        let survivor = Contents { files, names, durable_names, next_id, ..Contents::default() };
        Self(Arc::new(Mutex::new(survivor)))
    }

    /// A copy of the visible content of this disk, like a backup image. All of it is durable.
    #[must_use]
    pub fn image(&self) -> Self {
        let disk = self.disk();
        let mut files = disk.files.clone();
        files.retain(|id, _| disk.names.values().any(|named| named == id));
        for content in files.values_mut() {
            content.unsynced.clear();
            content.durable = content.visible.clone();
        }
        let (names, durable_names) = (disk.names.clone(), disk.names.clone());
        let next_id = disk.next_id;
        let image = Contents { files, names, durable_names, next_id, ..Contents::default() };
        Self(Arc::new(Mutex::new(image)))
    }

    fn disk(&self) -> MutexGuard<'_, Contents> {
        lock(&self.0)
    }
}

fn lock(disk: &Mutex<Contents>) -> MutexGuard<'_, Contents> {
    disk.lock().unwrap_or_else(PoisonError::into_inner)
}

impl NameChange {
    fn apply(&self, names: &mut BTreeMap<String, u64>) {
        match self {
            Self::Set(name, id) => {
                names.insert(name.clone(), *id);
            }
            Self::Remove(name) => {
                names.remove(name);
            }
            Self::Rename(from, to, id) => {
                names.remove(from);
                names.insert(to.clone(), *id);
            }
        }
    }
}

impl Contents {
    fn new_id(&mut self) -> u64 {
        self.next_id += 1;
        self.next_id
    }

    /// Counts a change. Fails if the power is off.
    fn change(&mut self) -> io::Result<()> {
        match &mut self.faults.changes_max {
            Some(0) => Err(io::Error::other("the power is off")),
            Some(left) => {
                *left -= 1;
                Ok(())
            }
            None => Ok(()),
        }
    }

    fn find(&self, name: &str) -> io::Result<u64> {
        self.names.get(name).copied().ok_or_else(|| io::Error::from(io::ErrorKind::NotFound))
    }

    fn rename(&mut self, change: NameChange) {
        change.apply(&mut self.names);
        self.name_changes.push(change);
    }

    fn content(&mut self, id: u64) -> &mut FileContent {
        self.files.get_mut(&id).expect("files are never dropped")
    }

    /// How many of `len` bytes at `offset` fit on the disk.
    fn room(&self, id: u64, offset: usize, len: usize) -> usize {
        let Some(growth_max) = self.free_bytes(Some(id)) else { return len };
        let end_max = self.files[&id].visible.len() + growth_max as usize;
        len.min(end_max.saturating_sub(offset))
    }

    /// The bytes that neither files with a name nor this open one take.
    fn free_bytes(&self, open: Option<u64>) -> Option<u64> {
        let bytes_max = self.faults.bytes_max?;
        let named = self.names.values().chain(&open).collect::<std::collections::BTreeSet<_>>();
        let used: u64 = named.into_iter().map(|id| self.files[id].visible.len() as u64).sum();
        Some(bytes_max.saturating_sub(used))
    }
}

impl FileContent {
    fn write(&mut self, offset: usize, bytes: &[u8]) {
        put(&mut self.visible, offset, bytes);
        self.unsynced.push((offset, bytes.to_vec()));
    }

    /// Makes a random part of the unsynced writes durable: of each sector nothing, all, or the first bytes.
    fn lose_power(&mut self, random: &mut impl FnMut(usize) -> usize) {
        for (offset, bytes) in std::mem::take(&mut self.unsynced) {
            let mut start = 0;
            while start < bytes.len() {
                let to_boundary = SECTOR_BYTES - (offset + start) % SECTOR_BYTES;
                let sector = &bytes[start..bytes.len().min(start + to_boundary)];
                let kept = match random(3) {
                    0 => 0,
                    1 => random(sector.len() + 1),
                    _ => sector.len(),
                };
                put(&mut self.durable, offset + start, &sector[..kept]);
                start += sector.len();
            }
        }
        self.visible = self.durable.clone();
    }
}

fn put(file: &mut Vec<u8>, offset: usize, bytes: &[u8]) {
    if bytes.is_empty() {
        return;
    }
    file.resize(file.len().max(offset + bytes.len()), 0);
    file[offset..offset + bytes.len()].copy_from_slice(bytes);
}

impl Disk for MemoryDisk {
    type File = MemoryFile;

    fn create(&self, name: &str) -> io::Result<MemoryFile> {
        let mut disk = self.disk();
        if disk.faults.descriptors {
            return Err(Errno::MFILE.into());
        }
        disk.change()?;
        // After a power cut, an existing file has its old content or none, while a real disk could leave a part of
        // it. This is sufficient, because the journal only creates files under new or temporary names.
        let id = disk.new_id();
        disk.files.insert(id, FileContent::default());
        disk.rename(NameChange::Set(name.to_owned(), id));
        Ok(MemoryFile { disk: self.0.clone(), id })
    }

    fn open(&self, name: &str) -> io::Result<MemoryFile> {
        let id = self.disk().find(name)?;
        Ok(MemoryFile { disk: self.0.clone(), id })
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let mut disk = self.disk();
        disk.change()?;
        let id = disk.find(from)?;
        disk.rename(NameChange::Rename(from.to_owned(), to.to_owned(), id));
        Ok(())
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        let mut disk = self.disk();
        disk.change()?;
        disk.find(name)?;
        disk.rename(NameChange::Remove(name.to_owned()));
        Ok(())
    }

    fn list(&self) -> io::Result<Vec<String>> {
        Ok(self.disk().names.keys().cloned().collect())
    }

    fn sync_folder(&self) -> io::Result<()> {
        let mut disk = self.disk();
        disk.change()?;
        if disk.faults.sync_folder {
            return Err(io::Error::other("injected: the sync of the folder failed"));
        }
        disk.durable_names = disk.names.clone();
        disk.name_changes.clear();
        Ok(())
    }

    fn free_bytes(&self) -> Option<u64> {
        self.disk().free_bytes(None)
    }
}

impl MemoryFile {
    fn disk(&self) -> MutexGuard<'_, Contents> {
        lock(&self.disk)
    }
}

impl DiskFile for MemoryFile {
    fn size(&self) -> io::Result<u64> {
        Ok(self.disk().content(self.id).visible.len() as u64)
    }

    fn read_at(&self, offset: u64, bytes: &mut [u8]) -> io::Result<()> {
        let mut disk = self.disk();
        if let Some((name, number)) = disk.faults.read
            && disk.names.get(name) == Some(&self.id)
        {
            return Err(io::Error::from_raw_os_error(number));
        }
        let visible = &disk.content(self.id).visible;
        let found = usize::try_from(offset)
            .ok()
            .and_then(|offset| visible.get(offset..offset.checked_add(bytes.len())?))
            .ok_or_else(|| io::Error::from(io::ErrorKind::UnexpectedEof))?;
        bytes.copy_from_slice(found);
        Ok(())
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let mut disk = self.disk();
        disk.change()?;
        let offset = usize::try_from(offset).map_err(io::Error::other)?;
        if disk.faults.write {
            disk.content(self.id).write(offset, &bytes[..bytes.len() / 2]);
            return Err(io::Error::other("injected: the write failed"));
        }
        let room = disk.room(self.id, offset, bytes.len());
        disk.content(self.id).write(offset, &bytes[..room]);
        if room < bytes.len() { Err(io::ErrorKind::StorageFull.into()) } else { Ok(()) }
    }

    fn sync(&self) -> io::Result<()> {
        let mut disk = self.disk();
        disk.change()?;
        disk.syncs += 1;
        let failed = disk.faults.sync;
        let content = disk.content(self.id);
        let unsynced = std::mem::take(&mut content.unsynced);
        if failed {
            return Err(io::Error::other("injected: the sync failed"));
        }
        for (offset, bytes) in unsynced {
            put(&mut content.durable, offset, &bytes);
        }
        Ok(())
    }
}
