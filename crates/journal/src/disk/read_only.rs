//! A folder of the file system that is only read. It works on a read-only mount, and can't change a damaged folder.

use std::fs::{File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use crate::disk::Disk;
use crate::disk::file::LOCK_NAME;

/// A folder in which every change fails.
#[derive(Clone, Debug)]
pub struct ReadOnlyDisk(PathBuf);

impl ReadOnlyDisk {
    /// The folder at `path`.
    #[must_use]
    pub fn new(path: &Path) -> Self {
        Self(path.to_owned())
    }

    /// Keeps nodes out of the folder until the result is dropped. `None` for a copy that lacks the lock file.
    ///
    /// # Errors
    /// [`TryLockError::WouldBlock`] if a node uses the folder.
    pub fn lock(&self) -> Result<Option<File>, TryLockError> {
        match self.open(LOCK_NAME) {
            Ok(file) => file.try_lock_shared().map(|()| Some(file)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(TryLockError::Error(error)),
        }
    }
}

impl Disk for ReadOnlyDisk {
    type File = File;

    fn create(&self, _: &str) -> io::Result<File> {
        Err(io::ErrorKind::ReadOnlyFilesystem.into())
    }

    fn open(&self, name: &str) -> io::Result<File> {
        File::open(self.0.join(name))
    }

    fn rename(&self, _: &str, _: &str) -> io::Result<()> {
        Err(io::ErrorKind::ReadOnlyFilesystem.into())
    }

    fn remove(&self, _: &str) -> io::Result<()> {
        Err(io::ErrorKind::ReadOnlyFilesystem.into())
    }

    fn list(&self) -> io::Result<Vec<String>> {
        super::file::list(&self.0)
    }

    fn sync_folder(&self) -> io::Result<()> {
        Ok(())
    }
}
