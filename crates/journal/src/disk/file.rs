//! A folder of the file system, which is locked while it is in use.

use std::fs::{self, DirBuilder, File, OpenOptions, TryLockError};
use std::io;
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;

use crate::disk::{Disk, DiskFile};
use crate::error::JournalError;
use crate::limits::{FREE_SNAPSHOTS_MIN, FREED_LATER_BYTES_MIN};

/// The file that is locked. It is never removed.
pub const LOCK_NAME: &str = "LOCK";

/// The modes of a new data folder and of its files. They show who likes what, so only the node's account may read them.
const FOLDER_MODE: u32 = 0o700;
pub(super) const FILE_MODE: u32 = 0o600;

/// The mode of a new folder above the data folder, which the umask then limits.
const PARENT_MODE: u32 = 0o777;

/// A folder that is locked until the last clone of this value is dropped. The system also releases the lock when the
/// process ends, even after a crash.
#[derive(Clone, Debug)]
pub struct FileDisk {
    folder: Arc<Folder>,
}

#[derive(Debug)]
struct Folder {
    path: PathBuf,
    /// To sync the folder.
    handle: File,
    /// Closing it releases the lock.
    _lock: File,
}

impl FileDisk {
    /// Locks the folder, and creates it if necessary.
    ///
    /// # Errors
    /// [`JournalError::Locked`] if this or another process has already locked the folder.
    pub fn open(path: &Path) -> Result<Self, JournalError> {
        let name = path.display().to_string();
        let failed = |action| {
            let name = name.clone();
            move |error| JournalError::failed(action, &name, error)
        };
        create_folder(path, FOLDER_MODE).map_err(failed("create folder"))?;
        let handle = File::open(path).map_err(failed("open folder"))?;
        let lock = OpenOptions::new()
            .create(true)
            .truncate(false)
            .write(true)
            .open(path.join(LOCK_NAME))
            .map_err(failed("open the lock file in"))?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Err(JournalError::Locked { folder: name }),
            Err(TryLockError::Error(error)) => return Err(failed("lock")(error)),
        }
        Ok(Self { folder: Arc::new(Folder { path: path.to_owned(), handle, _lock: lock }) })
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path.join(name)
    }

    /// Whether a file is large, and the journal does not need the space of the file at once.
    fn may_free_later(&self, file: &File) -> bool {
        let bytes = file.size().unwrap_or(0);
        let is_enough = |free| free / (FREE_SNAPSHOTS_MIN + 1) >= bytes;
        bytes >= FREED_LATER_BYTES_MIN && self.free_bytes().is_some_and(is_enough)
    }
}

/// Creates a folder and its parents, and makes their names durable.
fn create_folder(path: &Path, mode: u32) -> io::Result<()> {
    if path.as_os_str().is_empty() || path.is_dir() {
        return Ok(());
    }
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    if let Some(parent) = parent {
        create_folder(parent, PARENT_MODE)?;
    }
    match DirBuilder::new().mode(mode).create(path) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
        _ => {}
    }
    File::open(parent.unwrap_or_else(|| Path::new(".")))?.sync_all()
}

/// The names of the files in a folder, sorted.
pub(super) fn list(folder: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        // The journal's files have UTF-8 names. Folders such as `lost+found` are not part of it.
        if let (true, Ok(name)) = (entry.file_type()?.is_file(), entry.file_name().into_string()) {
            names.push(name);
        }
    }
    names.retain(|name| name != LOCK_NAME);
    names.sort();
    Ok(names)
}

impl Disk for FileDisk {
    type File = File;

    fn create(&self, name: &str) -> io::Result<File> {
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(true).mode(FILE_MODE);
        options.open(self.path(name))
    }

    fn open(&self, name: &str) -> io::Result<File> {
        OpenOptions::new().read(true).write(true).open(self.path(name))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.path(from), self.path(to))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        let path = self.path(name);
        // The system frees the space of a file when the file has no name and is closed. That takes about half a second for
        // each gigabyte, which the writer of the journal must not wait for.
        let open_file = File::open(&path).ok().filter(|file| self.may_free_later(file));
        fs::remove_file(path)?;
        if let Some(file) = open_file {
            // If no thread can be started, the file is closed here.
            let _ = thread::Builder::new().name("journal-remove".into()).spawn(|| drop(file));
        }
        Ok(())
    }

    fn list(&self) -> io::Result<Vec<String>> {
        list(&self.folder.path)
    }

    fn sync_folder(&self) -> io::Result<()> {
        self.folder.handle.sync_all()
    }

    fn free_bytes(&self) -> Option<u64> {
        let space = rustix::fs::fstatvfs(&self.folder.handle).ok()?;
        Some(space.f_bavail.saturating_mul(space.f_frsize))
    }

    fn folder_path(&self) -> Option<&Path> {
        Some(&self.folder.path)
    }
}

impl DiskFile for File {
    fn size(&self) -> io::Result<u64> {
        Ok(self.metadata()?.len())
    }

    fn read_at(&self, offset: u64, bytes: &mut [u8]) -> io::Result<()> {
        self.read_exact_at(bytes, offset)
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.write_all_at(bytes, offset)
    }

    fn sync(&self) -> io::Result<()> {
        self.sync_data()
    }

    fn second_handle(&self) -> Option<File> {
        self.try_clone().ok()
    }
}
