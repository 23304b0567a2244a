//! The errors of the journal.

use std::io;
use std::sync::Arc;

use likewise_state::codec::DecodeError;
use rustix::io::Errno;

use crate::limits::NODE_BYTES_MAX;
use crate::store::StoreId;

/// What an operator can do about a folder that can't be recovered. An older copy of its files is no remedy: a voter
/// would vote without writes that it has acknowledged.
pub(crate) const START_EMPTY: &str = "move this folder away and keep it, because it may have the only copy of some likes; \
     then start with an empty data folder and let the peers fill it; without peers, first \
     make a backup of this folder with `likewise data salvage FOLDER FILE`, and run `likewise restore FILE` afterwards";

/// Why an operation of the journal failed. Each message names the file and says what to do.
#[derive(Clone, Debug, thiserror::Error)]
pub enum JournalError {
    /// A file operation failed while the journal was opened, or in a job that doesn't affect its commits.
    #[error(
        "can't {action} {file}: {source}: check the disk and the permissions of the data folder"
    )]
    Io {
        /// The operation.
        action: &'static str,
        /// The file.
        file: String,
        /// The error of the system.
        source: Arc<io::Error>,
    },
    /// Another process uses the folder.
    #[error(
        "data folder {folder} is in use by another process: stop it, or give this node a data folder of its own"
    )]
    Locked {
        /// The folder.
        folder: String,
    },
    /// The disk is full. Nothing has changed, and the same commit can be retried.
    #[error("no space for {file}: {source}; free space on the disk of the data folder")]
    NoSpace {
        /// The file that needs space.
        file: String,
        /// The error of the system.
        source: Arc<io::Error>,
    },
    /// The process or the system has too many open files. Nothing has changed, and the same commit can be retried.
    #[error(
        "can't open {file}: {source}: raise the limit of open files (ulimit -n), or allow fewer connections \
         (--connections-max)"
    )]
    TooManyOpenFiles {
        /// The file to be opened.
        file: String,
        /// The error of the system.
        source: Arc<io::Error>,
    },
    /// A write or a sync failed. It is unknown which data has reached the disk, so the journal rejects all further
    /// commits until it is opened again.
    #[error(
        "can't {action} {file}: {source}; the last writes may not be on disk: check the disk, and save the likes \
         before you restart the node (see docs/operating/alerts.md)"
    )]
    Poisoned {
        /// The operation.
        action: &'static str,
        /// The file.
        file: String,
        /// The error of the system.
        source: Arc<io::Error>,
    },
    /// Another program has destroyed the segment that takes new records, so no start would find them.
    #[error(
        "{file} was deleted, replaced or emptied; the last writes may not be on disk: unless `likewise check` says \
         that a restart is safe, leave the node running, and save the likes in its memory by downloading \
         /v1/backup?rescue=true (see docs/operating/alerts.md)"
    )]
    Destroyed {
        /// The file.
        file: String,
    },
    /// A file is damaged.
    #[error("{file} is damaged at byte {offset}: {found}: {remedy}")]
    Corrupt {
        /// The file.
        file: String,
        /// The offset of the damage in bytes.
        offset: u64,
        /// What is wrong there.
        found: Corruption,
        /// What an operator can do.
        remedy: &'static str,
    },
    /// A segment that is still needed doesn't exist.
    #[error("{file} is missing{other_cause}: {START_EMPTY}")]
    MissingSegment {
        /// The file.
        file: String,
        /// What else may be lost instead, as a part of the message. Usually empty.
        other_cause: &'static str,
    },
    /// A file belongs to another store.
    #[error(
        "{file} belongs to store {found}, but this folder is store {expected}; move it back to its own folder"
    )]
    StoreMismatch {
        /// The file.
        file: String,
        /// The store in the file.
        found: StoreId,
        /// The store of this folder.
        expected: StoreId,
    },
    /// A newer release has written the file.
    #[error(
        "{file} has format version {found}, this release reads up to {known}; run the release that wrote it, or a \
         newer one; if no such release has used the folder, run `likewise data check FOLDER`"
    )]
    NewerFormat {
        /// The file.
        file: String,
        /// Its format version.
        found: u32,
        /// The newest version that this release reads.
        known: u32,
    },
    /// The store belongs to a node with another name.
    #[error(
        "the data folder belongs to node {found:?}, but this node is {expected:?}; use that name, or another data \
         folder"
    )]
    NodeMismatch {
        /// The name in the store.
        found: String,
        /// The name of this node.
        expected: String,
    },
    /// The name of the node is empty, too long, or has a line break.
    #[error("invalid node name {node:?}; use 1 to {NODE_BYTES_MAX} bytes without a line break")]
    InvalidNodeName {
        /// The name.
        node: String,
    },
    /// There are journal files, but no file `store`.
    #[error("there is {file}, but no file `store`: {START_EMPTY}")]
    StoreMissing {
        /// One of the journal files.
        file: String,
    },
    /// An earlier start has found the newest segments missing, and has not refilled the journal.
    #[error(
        "the journal has lost its newest file; start the node with its --backup, or else {START_EMPTY}"
    )]
    EndLost,
    /// A delta is too large for one record.
    #[error(
        "a record of {bytes} bytes is too large: split the delta into several of at most {bytes_max} bytes"
    )]
    RecordTooLarge {
        /// The size of the record in bytes.
        bytes: usize,
        /// The largest size in bytes.
        bytes_max: usize,
    },
    /// The node was shut down while it wrote a snapshot, or its journal took no more records.
    #[error(
        "{file} was interrupted, because the journal has stopped: the node writes it again later"
    )]
    Interrupted {
        /// The file.
        file: String,
    },
}

/// What is wrong with a damaged file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Corruption {
    /// The file or the record doesn't begin with its magic bytes.
    #[error("bad magic bytes")]
    Magic,
    /// The checksum doesn't match the content.
    #[error("checksum mismatch")]
    Checksum,
    /// A length is beyond the end of the file or above its limit.
    #[error("invalid length of {0} bytes")]
    Length(u64),
    /// The file is shorter or longer than when it was written.
    #[error("the file has {found} bytes, expected {expected}")]
    Size {
        /// The size in bytes.
        found: u64,
        /// The size that it should have.
        expected: u64,
    },
    /// The number of a file, a record or a chunk is wrong.
    #[error("the {what} is {found}, expected {expected}")]
    Number {
        /// What the number counts.
        what: &'static str,
        /// The number in the file.
        found: u64,
        /// The number that it should be.
        expected: u64,
    },
    /// A number is larger than any valid one.
    #[error("the number {0} is out of range")]
    TooLarge(u64),
    /// The checksum matches, but the content is invalid.
    #[error("invalid content: {0}")]
    Content(DecodeError),
    /// A field of a text file is missing or invalid.
    #[error("missing or invalid field `{0}`")]
    Field(&'static str),
}

impl JournalError {
    /// The error of a failed operation. A full disk and too many open files have errors of their own, because the
    /// operation can be retried.
    pub fn failed(action: &'static str, file: &str, error: io::Error) -> Self {
        let file = file.to_owned();
        let source = Arc::new(error);
        if is_no_space(&source) {
            Self::NoSpace { file, source }
        } else if is_too_many_open_files(&source) {
            Self::TooManyOpenFiles { file, source }
        } else {
            Self::Io { action, file, source }
        }
    }

    pub(crate) fn corrupt(
        file: &str,
        offset: u64,
        found: Corruption,
        remedy: &'static str,
    ) -> Self {
        Self::Corrupt { file: file.to_owned(), offset, found, remedy }
    }

    /// Whether the same call can succeed once there is free space.
    #[must_use]
    pub const fn is_no_space(&self) -> bool {
        matches!(self, Self::NoSpace { .. })
    }

    /// Whether the same call can succeed later without a restart.
    #[must_use]
    pub const fn is_transient(&self) -> bool {
        matches!(self, Self::NoSpace { .. } | Self::TooManyOpenFiles { .. })
    }
}

/// Whether the disk (ENOSPC) or the quota (EDQUOT) is full.
pub(crate) fn is_no_space(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

/// Whether the process (EMFILE) or the system (ENFILE) has too many open files.
fn is_too_many_open_files(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::MFILE | Errno::NFILE))
}

/// Whether the disk has a bad sector, or the file system has found a wrong checksum or a damaged structure. An error that an
/// operator can mend, such as a missing permission, is no damage.
pub(crate) fn is_unreadable(error: &io::Error) -> bool {
    match Errno::from_io_error(error) {
        Some(Errno::IO | Errno::BADMSG | Errno::ILSEQ) => true,
        #[cfg(target_os = "linux")]
        Some(Errno::NODATA | Errno::UCLEAN) => true,
        _ => false,
    }
}
