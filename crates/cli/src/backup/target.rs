//! The place of a continuous backup: a folder, or a prefix in S3. It has folders with files, which appear atomically.

use std::fmt;
use std::fs::DirBuilder;
use std::io::{self, ErrorKind};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::backup::keep::PendingFile;
use crate::backup::s3::S3;
use crate::error::ClientError;
use crate::transfer::sync_folder;

/// Only the owner may look into a folder of backups.
const MODE: u32 = 0o700;

pub(super) enum Target {
    Folder(PathBuf),
    S3(Box<S3>),
}

impl Target {
    /// The target at a path or an `s3://` address. A folder is created if it does not exist.
    pub(super) fn create(path: &Path, retry_timeout: Duration) -> Result<Self, ClientError> {
        if let Some(s3) = S3::of(path, retry_timeout)? {
            return Ok(Self::S3(Box::new(s3)));
        }
        create_folder(path)?;
        Ok(Self::Folder(path.to_owned()))
    }

    /// The names in `folder`, or with `""` in the target itself. A folder that does not exist has none.
    pub(super) fn list(&self, folder: &str) -> Result<Vec<String>, ClientError> {
        let path = match self {
            Self::Folder(root) => root.join(folder),
            Self::S3(s3) => return s3.list(folder),
        };
        let names = std::fs::read_dir(&path).and_then(|entries| {
            entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
        });
        let names = optional(names).map_err(ClientError::file(format!("list {}", path.display())));
        Ok(names?.unwrap_or_default())
    }

    /// The content of a file, if it exists.
    pub(super) fn read(&self, folder: &str, name: &str) -> Result<Option<Vec<u8>>, ClientError> {
        match self {
            Self::Folder(root) => optional(std::fs::read(root.join(folder).join(name)))
                .map_err(ClientError::file(format!("read {self}/{folder}/{name}"))),
            Self::S3(s3) => s3.read(&format!("{folder}/{name}")),
        }
    }

    /// Writes a file, and returns when it is durable.
    pub(super) fn write(
        &self,
        folder: &str,
        name: &str,
        bytes: Vec<u8>,
    ) -> Result<(), ClientError> {
        let folder = match self {
            Self::Folder(root) => root.join(folder),
            Self::S3(s3) => return s3.write(&format!("{folder}/{name}"), bytes),
        };
        create_folder(&folder)?;
        let mut pending = PendingFile::begin(&folder.join(name), true)?;
        pending.write(&bytes)?;
        pending.written()?;
        pending.publish()
    }

    /// Deletes files in this order, and then their folder unless it has others. Files that are gone already are no error.
    pub(super) fn delete(&self, folder: &str, names: &[String]) -> Result<(), ClientError> {
        let folder = match self {
            Self::Folder(root) => root.join(folder),
            Self::S3(s3) => return s3.delete(folder, names),
        };
        let failed = || ClientError::file(format!("delete {}", folder.display()));
        for name in names {
            optional(std::fs::remove_file(folder.join(name))).map_err(failed())?;
        }
        match optional(std::fs::remove_dir(&folder)) {
            Err(error) if error.kind() != ErrorKind::DirectoryNotEmpty => Err(failed()(error)),
            _ => Ok(()),
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Folder(root) => root.components().as_path().display().fmt(f),
            Self::S3(s3) => s3.address.fmt(f),
        }
    }
}

/// Creates a folder and its parents durably.
fn create_folder(path: &Path) -> Result<(), ClientError> {
    let is_missing = |folder: &&Path| !folder.as_os_str().is_empty() && !folder.is_dir();
    let missing: Vec<&Path> = path.ancestors().take_while(is_missing).collect();
    let created = DirBuilder::new().recursive(true).mode(MODE).create(path);
    let synced = created.and_then(|()| missing.into_iter().try_for_each(sync_folder));
    synced.map_err(ClientError::file(format!("create the folder {}", path.display())))
}

fn optional<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}
