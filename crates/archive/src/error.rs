//! Why a backup can't be stored or read.

use std::io;
use std::path::PathBuf;

use jiff::Timestamp;
use likewise_backup::error::BackupError;

/// Tells the operator a line about something that is no error, or an error that is retried.
pub type Log = fn(&str);

/// Why a file, a folder or a bucket can't be used for a backup or a restore.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// An address or a variable is invalid. The text says what to use instead.
    #[error("{0}")]
    Usage(String),
    /// A file can't be read or written.
    #[error("can't {what}: {source}")]
    File {
        /// What was tried, and on which file.
        what: String,
        /// The system's error.
        source: io::Error,
    },
    /// A backup would overwrite a file.
    #[error("{} already exists; choose another name, or overwrite it with --force", file.display())]
    Exists {
        /// The file.
        file: PathBuf,
    },
    /// A file is not a backup, or a damaged one.
    #[error("invalid backup {file}: {error}; use another copy of it or another backup")]
    Damaged {
        /// The file.
        file: String,
        /// What is wrong with it.
        #[source]
        error: BackupError,
    },
    /// The [source](crate::source) of a follower has failed.
    #[error("{0}")]
    Source(String, SourceFailure),
    /// A request to S3 has failed.
    #[error(
        "can't {what}: {source}; check that the bucket exists, and AWS_ENDPOINT_URL, AWS_REGION and the credentials"
    )]
    S3 {
        /// What was tried, and on which object.
        what: String,
        /// The library's error.
        source: Box<object_store::Error>,
    },
    /// The folder of a target does not exist.
    #[error(
        "the folder {target} does not exist; mount its disk, or create the folder for a first backup"
    )]
    NoFolder {
        /// The target.
        target: String,
    },
    /// No full backup in the target was finished.
    #[error(
        "{target} has no complete backup; check that this is exactly the target of --backup or --follow, and not a folder \
         inside that target, and that the first full backup has finished"
    )]
    Empty {
        /// The target.
        target: String,
    },
    /// The target has pieces, but no restore point.
    #[error(
        "{target} has no complete backup, only a part of one; `likewise restore` merges that part with `--skip-damaged`; \
         if a node or a follower is still writing the backup, wait for its end instead"
    )]
    Unfinished {
        /// The target.
        target: String,
    },
    /// The target does not reach back far enough.
    #[error("{target} has no state of {until:.3}; set --until to {earliest:.3} or later")]
    TooEarly {
        /// The target.
        target: String,
        /// The requested time.
        until: Timestamp,
        /// The time of the oldest state.
        earliest: Timestamp,
    },
    /// The target has series of clusters that ran at the same time, or none of the requested cluster.
    #[error("{target} has {problem}; choose one of these:{choices}")]
    WhichCluster {
        /// The target.
        target: String,
        /// Why the user must choose.
        problem: String,
        /// A line for each cluster.
        choices: String,
    },
    /// The nodes are not those that a series is from.
    #[error(
        "the node at {url} is not of the cluster that wrote the series {series}; check --url, or wait for a new full backup if you have replaced the cluster"
    )]
    OtherCluster {
        /// The URL of the node.
        url: String,
        /// The name of the series.
        series: String,
    },
    /// A piece is missing or damaged.
    #[error(
        "the piece {piece} is {problem}; unless you can put it back from a copy, `likewise restore` merges all other \
         pieces with `--skip-damaged`, or only the earlier pieces with `--until {before:.3} --skip-erasures`"
    )]
    Broken {
        /// Its address, with `*` for what is unknown of a missing one.
        piece: String,
        /// What is wrong with it.
        problem: String,
        /// The latest time whose state does not need the piece.
        before: Timestamp,
    },
    /// The cluster has lost likes, or is not the one that the target belongs to.
    #[error(
        "the cluster lacks {lacking} of {compared} likes that were compared with {series}, so no new full backup replaces \
         that one; restore it into the cluster, or back up to another target"
    )]
    Lacking {
        /// The address of the series.
        series: String,
        /// How many of the compared likes, unlikes and deletions the cluster lacks.
        lacking: u64,
        /// How many were compared. A comparison ends soon after the first difference.
        compared: u64,
    },
}

/// What a failure of its source means for a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SourceFailure {
    /// Another attempt may succeed.
    Passing,
    /// The source does not take the request, usually because of its cursor.
    Invalid,
    /// The source will refuse every attempt, as a node does after a wrong token.
    Lasting,
}

impl ArchiveError {
    /// Whether a follower must end, because its source would refuse every further attempt too.
    pub(crate) const fn is_lasting(&self) -> bool {
        matches!(self, Self::Source(_, SourceFailure::Invalid | SourceFailure::Lasting))
    }

    /// Whether S3 or the system has refused access, so that another attempt would fail too.
    #[must_use]
    pub fn is_denial(&self) -> bool {
        let of_store = match self {
            Self::S3 { source, .. } => Some(&**source),
            Self::File { source, .. } if source.kind() == io::ErrorKind::PermissionDenied => {
                return true;
            }
            // A download wraps the error of S3.
            Self::File { source, .. } => source.get_ref().and_then(|inner| inner.downcast_ref()),
            _ => None,
        };
        matches!(
            of_store,
            Some(
                object_store::Error::PermissionDenied { .. }
                    | object_store::Error::Unauthenticated { .. }
            )
        )
    }

    /// Whether a file is missing or damaged. An outage of the store is no damage.
    #[must_use]
    pub const fn is_damage(&self) -> bool {
        matches!(self, Self::Broken { .. } | Self::Damaged { .. })
    }

    /// Adds to a system error what was tried, as in "read FILE".
    pub fn file(what: impl Into<String>) -> impl FnOnce(io::Error) -> Self {
        |source| Self::File { what: what.into(), source }
    }
}
