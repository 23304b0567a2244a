//! Writes a file atomically: it gets its name only once it is complete, and replaces an existing file only on request.
//!
//! The data is written to `FILE.partial`, which is locked against other processes. A leftover from
//! a killed process is overwritten.

use std::fs::{File, OpenOptions, Permissions, TryLockError};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use rustix::fs::OFlags;

use crate::error::ArchiveError;

/// Only the owner may read a backup or an export, because such a file shows who likes what.
const MODE: u32 = 0o600;

/// A file that is being written. Dropping it before [`Self::publish`] deletes it.
pub struct PendingFile {
    file: File,
    partial: PathBuf,
    path: PathBuf,
    replaces: bool,
    is_published: bool,
}

impl PendingFile {
    /// Starts writing a file for `path`.
    pub fn begin(path: &Path, replaces: bool) -> Result<Self, ArchiveError> {
        let partial = partial_name(path);
        refuse_to_replace(path, replaces)?;
        let failed = ArchiveError::file(format!("write {}", partial.display()));
        let file = lock(&partial).map_err(failed)?;
        Ok(Self { file, partial, path: path.to_owned(), replaces, is_published: false })
    }

    /// Appends bytes.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), ArchiveError> {
        self.file.write_all(bytes).map_err(self.failed())
    }

    /// Syncs the file to disk and opens it for reading.
    pub fn written(&self) -> Result<File, ArchiveError> {
        self.file.sync_all().map_err(self.failed())?;
        File::open(&self.partial).map_err(self.failed())
    }

    /// Syncs the file to disk, and gives the file its final name.
    pub fn publish(mut self) -> Result<(), ArchiveError> {
        self.file.sync_all().map_err(self.failed())?;
        refuse_to_replace(&self.path, self.replaces)?;
        let failed = || ArchiveError::file(format!("write {}", self.path.display()));
        std::fs::rename(&self.partial, &self.path).map_err(failed())?;
        self.is_published = true;
        sync_folder(&self.path).map_err(failed())
    }

    fn failed(&self) -> impl FnOnce(io::Error) -> ArchiveError + use<> {
        ArchiveError::file(format!("write {}", self.partial.display()))
    }
}

impl Drop for PendingFile {
    fn drop(&mut self) {
        if !self.is_published {
            // The caller reports the original error.
            let _ = std::fs::remove_file(&self.partial);
        }
    }
}

/// Replaces a file by the bytes that `fill` writes.
pub fn replace<E: From<ArchiveError>>(
    path: &Path,
    fill: impl FnOnce(&mut PendingFile) -> Result<(), E>,
) -> Result<(), E> {
    let mut pending = PendingFile::begin(path, true)?;
    fill(&mut pending)?;
    Ok(pending.publish()?)
}

/// The name under which a file is written until it is complete.
fn partial_name(path: &Path) -> PathBuf {
    let mut partial = path.as_os_str().to_owned();
    partial.push(".partial");
    partial.into()
}

/// Syncs the folder of a file that was renamed: its new name is durable only after that.
pub(crate) fn sync_folder(file: &Path) -> io::Result<()> {
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty());
    File::open(folder.unwrap_or_else(|| Path::new(".")))?.sync_all()
}

fn refuse_to_replace(path: &Path, replaces: bool) -> Result<(), ArchiveError> {
    let exists = path.symlink_metadata().is_ok();
    if exists && !replaces { Err(ArchiveError::Exists { file: path.to_owned() }) } else { Ok(()) }
}

/// Opens the file, locks it and truncates it.
fn lock(partial: &Path) -> io::Result<File> {
    let busy = || io::Error::other("another process is writing this file; wait for it to finish");
    let mut options = OpenOptions::new();
    let options = options.create(true).truncate(false).write(true).mode(MODE);
    // `likewise init` writes as root into a folder of the service, where a link could lead anywhere.
    let file = options.custom_flags(OFlags::NOFOLLOW.bits().cast_signed()).open(partial)?;
    match file.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => return Err(busy()),
        Err(TryLockError::Error(error)) => return Err(error),
    }
    // The previous holder of the lock may have renamed the file in the meantime. Then it must not be overwritten.
    let (held, named) = (file.metadata()?, partial.symlink_metadata());
    if !named.is_ok_and(|named| (named.dev(), named.ino()) == (held.dev(), held.ino())) {
        return Err(busy());
    }
    file.set_len(0)?;
    // A leftover file may have been readable by others.
    file.set_permissions(Permissions::from_mode(MODE))?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn names(folder: &Path) -> Vec<String> {
        let entries = std::fs::read_dir(folder).unwrap();
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
    }

    #[test]
    fn a_link_in_place_of_the_partial_file_is_not_followed() {
        let folder = tempfile::tempdir().unwrap();
        std::os::unix::fs::symlink("elsewhere", folder.path().join("f.partial")).unwrap();
        assert!(PendingFile::begin(&folder.path().join("f"), true).is_err());
        assert_eq!(names(folder.path()), ["f.partial"]);
    }

    #[test]
    fn a_file_appears_complete_or_not_at_all() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("f");
        let mut abandoned = PendingFile::begin(&path, false).unwrap();
        abandoned.write(b"half").unwrap();
        assert_eq!(names(folder.path()), ["f.partial"]);
        drop(abandoned);
        assert_eq!(names(folder.path()), [""; 0]);
        // A leftover from a killed process.
        std::fs::write(folder.path().join("f.partial"), "much more than what follows").unwrap();
        let mut pending = PendingFile::begin(&path, false).unwrap();
        pending.write(b"whole").unwrap();
        pending.publish().unwrap();
        assert_eq!(names(folder.path()), ["f"]);
        assert_eq!(std::fs::read(&path).unwrap(), b"whole");
        assert_eq!(path.metadata().unwrap().mode() & 0o777, MODE);
    }

    #[test]
    fn an_existing_file_is_replaced_only_on_request() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("f");
        let late = PendingFile::begin(&path, false).unwrap();
        std::fs::write(&path, "old").unwrap();
        assert_matches!(late.publish(), Err(ArchiveError::Exists { .. }));
        assert_matches!(PendingFile::begin(&path, false).err(), Some(ArchiveError::Exists { .. }));
        assert_eq!(std::fs::read(&path).unwrap(), b"old");
        PendingFile::begin(&path, true).unwrap().publish().unwrap();
        assert_eq!(std::fs::read(&path).unwrap(), b"");
    }

    #[test]
    fn two_processes_cannot_write_the_same_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("f");
        let mut first = PendingFile::begin(&path, false).unwrap();
        first.write(b"first").unwrap();
        let second = PendingFile::begin(&path, false).err().unwrap().to_string();
        assert!(second.contains("another process is writing this file"), "{second}");
        first.publish().unwrap();
        assert_eq!(std::fs::read(&path).unwrap(), b"first");
    }
}
