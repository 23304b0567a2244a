//! The place of a continuous backup: a folder, or a prefix in S3. It has folders with files, which appear atomically.

use std::fmt;
use std::fs::DirBuilder;
use std::io::{self, ErrorKind};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::error::{ArchiveError, Log};
use crate::file::{PendingFile, sync_folder};
use crate::s3::{S3, is_denied, is_hiccup};

/// The system's error code for a disk that can't read a sector.
const EIO: i32 = 5;

/// Only the owner may look into a folder of backups.
const MODE: u32 = 0o700;

/// A folder, or a prefix in S3.
#[derive(Clone)]
pub struct Target {
    place: Place,
    /// Whether a write creates the folder of the target if that is missing.
    is_created: bool,
    log: Log,
    /// The same prefix with a short time for retries, if a piece that keeps failing counts as lost.
    impatient: Option<Box<S3>>,
}

/// The result of a read that the store has answered.
pub(crate) enum Fetched {
    Bytes(Vec<u8>),
    Missing,
    /// The store works, but can't read this file.
    Unreadable(String),
}

#[derive(Clone)]
enum Place {
    Folder(PathBuf),
    S3(Box<S3>),
}

impl Target {
    /// The target at a path or an `s3://` address. This creates nothing, and sends no request.
    pub fn at(path: &Path, retry_timeout: Duration, log: Log) -> Result<Self, ArchiveError> {
        let place = match S3::of(path, retry_timeout, log)? {
            Some(s3) => Place::S3(Box::new(s3)),
            None => Place::Folder(path.to_owned()),
        };
        Ok(Self { place, is_created: false, log, impatient: None })
    }

    /// The target at an address that is already open.
    #[must_use]
    pub fn in_s3(s3: S3, log: Log) -> Self {
        Self { place: Place::S3(Box::new(s3)), is_created: false, log, impatient: None }
    }

    /// The same target, whose reads and lists are repeated after a hiccup for as long as `repeat` says so. That function gets
    /// the error and the time of the first attempt, and waits before it returns.
    #[must_use]
    pub fn repeating(
        &self,
        repeat: impl Fn(&ArchiveError, Instant) -> bool + Send + 'static,
    ) -> Self {
        let mut target = self.clone();
        if let Place::S3(s3) = &mut target.place {
            s3.repeat = Some(Arc::new(Mutex::new(repeat)));
        }
        target
    }

    /// The same target, in which a piece counts as lost if its reads keep failing while the store answers other requests.
    /// `impatient` is the same prefix with a short time for retries.
    #[must_use]
    pub fn giving_up_on_pieces(self, impatient: S3) -> Self {
        Self { impatient: Some(Box::new(impatient)), ..self }
    }

    /// How many requests have met a hiccup so far.
    #[must_use]
    pub fn hiccups(&self) -> u64 {
        match &self.place {
            Place::Folder(_) => 0,
            Place::S3(s3) => s3.hiccups(),
        }
    }

    /// Whether the target is a folder that does not exist.
    #[must_use]
    pub fn lacks_folder(&self) -> bool {
        matches!(&self.place, Place::Folder(root) if !root.is_dir())
    }

    /// Whether the target is a missing folder that no write creates. That is an outage, and says nothing about the files.
    pub(crate) fn is_unmounted(&self) -> bool {
        !self.is_created && self.lacks_folder()
    }

    /// Creates the folder of the target, now and whenever a write finds it missing. A bucket is never created.
    pub fn create(&mut self) -> Result<(), ArchiveError> {
        self.is_created = true;
        match &self.place {
            Place::Folder(root) => create_folder(root, true),
            Place::S3(_) => Ok(()),
        }
    }

    /// Tells the operator something about this target.
    pub(crate) fn log(&self, line: impl fmt::Display) {
        (self.log)(&line.to_string());
    }

    /// The names in `folder`, or with `""` in the target itself. A folder that does not exist has none.
    pub(crate) fn list(&self, folder: &str) -> Result<Vec<String>, ArchiveError> {
        let path = match &self.place {
            Place::Folder(root) => root.join(folder),
            Place::S3(s3) => return s3.list(folder),
        };
        let names = std::fs::read_dir(&path).and_then(|entries| {
            entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
        });
        let names = optional(names).map_err(ArchiveError::file(format!("list {}", path.display())));
        Ok(names?.unwrap_or_default())
    }

    /// The content of a file beside the folders, if it exists. `silence_max` shortens the wait for an answer of S3.
    pub fn read_top(
        &self,
        name: &str,
        silence_max: Option<Duration>,
    ) -> Result<Option<Vec<u8>>, ArchiveError> {
        let Place::S3(s3) = &self.place else { return self.read("", name) };
        let read = s3.read(name, silence_max);
        // Under a policy for one prefix, Ceph denies the read of an object that does not exist.
        if read.as_ref().is_err_and(is_denied)
            && s3.list("").is_ok_and(|names| names.iter().all(|listed| listed != name))
        {
            return Ok(None);
        }
        read
    }

    /// Writes a file beside the folders. After an error, the file may have been written, or may still be.
    pub fn write_top(
        &self,
        name: &str,
        bytes: Vec<u8>,
        silence_max: Option<Duration>,
    ) -> Result<(), ArchiveError> {
        match &self.place {
            Place::Folder(_) => self.write("", name, bytes),
            Place::S3(s3) => s3.write(name, bytes, silence_max),
        }
    }

    /// Deletes a file beside the folders.
    pub(crate) fn delete_top(&self, name: &str) -> Result<(), ArchiveError> {
        match &self.place {
            Place::Folder(root) => std::fs::remove_file(root.join(name))
                .map_err(ArchiveError::file(format!("delete {self}/{name}"))),
            Place::S3(s3) => s3.delete("", &[name.to_owned()]),
        }
    }

    /// Whether a file exists. `silence_max` shortens the wait for an answer of S3.
    pub(crate) fn has(
        &self,
        folder: &str,
        name: &str,
        silence_max: Duration,
    ) -> Result<bool, ArchiveError> {
        match &self.place {
            Place::Folder(root) => {
                let path = root.join(folder).join(name);
                path.try_exists().map_err(ArchiveError::file(format!("look up {}", path.display())))
            }
            Place::S3(s3) => s3.has(&format!("{folder}/{name}"), silence_max),
        }
    }

    /// The content of a file, if it exists.
    pub(crate) fn read(&self, folder: &str, name: &str) -> Result<Option<Vec<u8>>, ArchiveError> {
        match &self.place {
            Place::Folder(root) => {
                let path = root.join(folder).join(name);
                optional(std::fs::read(&path))
                    .map_err(ArchiveError::file(format!("read {}", path.display())))
            }
            Place::S3(s3) => s3.read(&format!("{folder}/{name}"), None),
        }
    }

    /// Like [`Self::read`], but tells a file that is lost from a store that fails.
    pub(crate) fn read_piece(&self, folder: &str, name: &str) -> Result<Fetched, ArchiveError> {
        let found = |bytes: Option<Vec<u8>>| bytes.map_or(Fetched::Missing, Fetched::Bytes);
        if let Some(impatient) = &self.impatient {
            let read = || impatient.read(&format!("{folder}/{name}"), None);
            let mut result = read();
            if result.as_ref().is_err_and(is_hiccup) {
                // This request waits for the end of an outage.
                self.list("")?;
                result = read();
            }
            if !result.as_ref().is_err_and(is_hiccup) {
                return result.map(found);
            }
            if impatient.list("").is_ok() {
                return Ok(Fetched::Unreadable("the store fails each request for it".to_owned()));
            }
        }
        match self.read(folder, name) {
            Err(ArchiveError::File { source, .. }) if source.raw_os_error() == Some(EIO) => {
                Ok(Fetched::Unreadable(source.to_string()))
            }
            result => result.map(found),
        }
    }

    /// Writes a file, and returns when it is durable.
    pub(crate) fn write(
        &self,
        folder: &str,
        name: &str,
        bytes: Vec<u8>,
    ) -> Result<(), ArchiveError> {
        let folder = match &self.place {
            Place::Folder(root) => root.join(folder),
            Place::S3(s3) => return s3.write(&format!("{folder}/{name}"), bytes, None),
        };
        if self.is_unmounted() {
            return Err(ArchiveError::NoFolder { target: self.to_string() });
        }
        create_folder(&folder, self.is_created)?;
        let mut pending = PendingFile::begin(&folder.join(name), true)?;
        pending.write(&bytes)?;
        pending.publish()
    }

    /// Deletes files in this order, and then their folder unless it has others. Files that are gone already are no error.
    pub(crate) fn delete(&self, folder: &str, names: &[String]) -> Result<(), ArchiveError> {
        let folder = match &self.place {
            Place::Folder(root) => root.join(folder),
            Place::S3(s3) => return s3.delete(folder, names),
        };
        let failed = || ArchiveError::file(format!("delete {}", folder.display()));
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
        match &self.place {
            Place::Folder(root) => root.components().as_path().display().fmt(f),
            Place::S3(s3) => s3.address.fmt(f),
        }
    }
}

/// Creates a folder durably, and `with_parents` also its parents.
fn create_folder(path: &Path, with_parents: bool) -> Result<(), ArchiveError> {
    let is_missing = |folder: &&Path| !folder.as_os_str().is_empty() && !folder.is_dir();
    let missing: Vec<&Path> = path.ancestors().take_while(is_missing).collect();
    if missing.is_empty() {
        return Ok(());
    }
    let created = DirBuilder::new().recursive(with_parents).mode(MODE).create(path);
    let synced = created.and_then(|()| missing.into_iter().try_for_each(sync_folder));
    synced.map_err(ArchiveError::file(format!("create the folder {}", path.display())))
}

fn optional<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}
