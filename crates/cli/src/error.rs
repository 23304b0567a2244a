//! The errors of commands, each with its remedy and its exit code.

use std::io;
use std::time::Duration;

use likewise_api::wording::counted;
use likewise_archive::error::ArchiveError;
use likewise_backup::error::BackupError;
use thiserror::Error;
use ureq::http::StatusCode;

use crate::error::consumer::ConsumerError;

pub mod consumer;

/// Why a command failed.
#[derive(Debug, Error)]
pub enum ClientError {
    /// An argument, a variable or a file that they name is invalid. The text says what to use instead.
    #[error("{0}")]
    Usage(String),
    /// A consumer of the change feed failed.
    #[error(transparent)]
    Consumer(#[from] ConsumerError),
    /// The connection could not be opened, or was lost.
    #[error("can't reach {url}: {source}; {}", connection_remedy(url, source))]
    Unreachable {
        /// The URL of the node.
        url: String,
        /// What happened.
        source: ureq::Error,
    },
    /// The node refused the request.
    #[error("{detail} (status {}){}", status.as_u16(), refusal_remedy(*status))]
    Refused {
        /// The status.
        status: StatusCode,
        /// The reason that the node gave.
        detail: String,
        /// The type of the problem. It is empty if the answer was no problem document.
        problem: String,
        /// How long to wait before the next attempt, if the node is only busy.
        retry_after: Option<Duration>,
    },
    /// The answer is not one that a node gives.
    #[error(
        "unexpected answer from {url}: {:?}; check that --url is a Likewise node",
        excerpt(answer)
    )]
    Answer {
        /// The URL.
        url: String,
        /// The answer.
        answer: String,
    },
    /// A check has so many findings that the operator has not accepted.
    #[error("{}; follow each remedy, or live with a finding by --accept NAME", counted(*.0, "finding"))]
    Findings(u64),
    /// The node does not know the route of the check.
    #[error("{url} has no route /v1/cluster/check; set --url to the --http address of a node")]
    NoCheck {
        /// The URL of the node.
        url: String,
    },
    /// A node leaves with likes that no peer is known to have. The text is the node's.
    #[error("{0}")]
    OnlyCopy(String),
    /// A command for many likes stopped before its end.
    #[error("{cause}; {after}, and it is safe to start again")]
    Interrupted {
        /// The progress until then.
        after: String,
        /// What stopped it.
        #[source]
        cause: Box<Self>,
    },
    /// A post does not have the expected number of likes.
    #[error(
        "expected {} of {post:?} at {url}, found {found}; run `likewise members` to see whether all nodes are in sync",
        counted(*expected, "like")
    )]
    Unexpected {
        /// The URL of the node.
        url: String,
        /// The post.
        post: String,
        /// The expected number of likes.
        expected: u64,
        /// The actual number.
        found: u64,
    },
    /// A shard that is to be removed is still needed.
    #[error(
        "shard {0} is still in use; run `likewise shard close {0} --wait` before you remove its nodes"
    )]
    ShardInUse(String),
    /// It is unknown what a member holds.
    #[error(
        "{0} does not answer, and may have likes to hand over; start it, or run `likewise forget {0}` if its disk is lost"
    )]
    MemberSilent(String),
    /// Some lines of an import were rejected.
    #[error("rejected {}, and imported all others; nothing is left to do for a post or a user that was deleted on purpose; otherwise remove the cause, and import the file again", counted(*lines, "line"))]
    Rejected {
        /// How many.
        lines: u64,
    },
    /// The command doubts that the user wants its effect, and has written nothing. The text says what to do.
    #[error("{0}")]
    Refusal(String),
    /// A merge was refused before any change.
    #[error("nothing was merged: {0}")]
    NotMerged(String),
    /// The new ids of a merge have not taken all likes.
    #[error("{} could not be moved: {cause}; the old ids keep such likes until you run the command again", counted(*likes, "like"))]
    PartlyMerged {
        /// How many likes.
        likes: u64,
        /// Why one of these likes was not taken.
        cause: String,
    },
    /// A file and the cluster don't have the same likes.
    #[error(
        "found {} and {}; while users write, compare a fresh file and look at what stays",
        counted(*differences, "difference"),
        counted(*rejected, "rejected line")
    )]
    Different {
        /// The likes that only one of them has.
        differences: u64,
        /// The lines of the file that are no likes.
        rejected: u64,
    },
    /// A file has nothing to import, or not in a form that can be read.
    #[error("can't import {file}: {problem}")]
    Unusable {
        /// The file.
        file: String,
        /// What is wrong with it, and what to do.
        problem: String,
    },
    /// A restore can't do what was asked for.
    #[error("nothing was restored: {0}")]
    NotRestored(String),
    /// The backup does not cover the period of an undo.
    #[error("nothing was undone: {0}")]
    NotUndone(String),
    /// The node has rejected some writes of an undo.
    #[error("the undo has changed {}, but the node rejected {rejected} more ({reason}); run the command again with {period}", counted(*changed, "like"))]
    PartlyUndone {
        /// The writes that have changed a like.
        changed: u64,
        /// The writes that were rejected.
        rejected: u64,
        /// Why the first write was rejected.
        reason: String,
        /// The flags for the same period.
        period: String,
    },
    /// The backup that a node sent is incomplete or damaged.
    #[error("invalid backup from {url}: {error}; try again")]
    Incomplete {
        /// The URL of the node.
        url: String,
        /// What is wrong with it.
        #[source]
        error: BackupError,
    },
    /// A file, a folder or a bucket can't be used.
    #[error(transparent)]
    Archive(#[from] ArchiveError),
}

impl ClientError {
    /// The exit code of the process.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::Interrupted { cause, .. } => cause.exit_code(),
            Self::Consumer(error) => error.exit_code(),
            Self::Usage(_) | Self::Archive(ArchiveError::Usage(_)) => 2,
            Self::Unreachable { .. } => 3,
            _ => 1,
        }
    }

    /// Whether the same request can succeed later, or at another node.
    #[must_use]
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Unreachable { .. } => true,
            Self::Refused { status, .. } => {
                status.is_server_error() || *status == StatusCode::TOO_MANY_REQUESTS
            }
            _ => false,
        }
    }

    /// The error for a URL that can't be that of a node.
    pub(crate) fn url(url: &str, remedy: &str) -> Self {
        Self::Usage(format!("invalid URL {url:?}: {remedy}"))
    }

    /// Adds how far a command for many likes had come before this error.
    pub(crate) fn after(self, progress: String) -> Self {
        Self::Interrupted { after: progress, cause: Box::new(self) }
    }

    /// Adds to a system error what was tried, as in "read FILE".
    pub fn file(what: impl Into<String>) -> impl FnOnce(io::Error) -> Self {
        |source| ArchiveError::file(what)(source).into()
    }

    /// The error for a temporary file that can't be created, written or read.
    pub(crate) fn temporary_file(source: io::Error) -> Self {
        let folder = std::env::temp_dir();
        let what =
            format!("use a temporary file in {} (TMPDIR names another folder)", folder.display());
        Self::file(what)(source)
    }
}

fn connection_remedy(url: &str, error: &ureq::Error) -> &'static str {
    if matches!(error, ureq::Error::Io(error) if error.kind() == io::ErrorKind::UnexpectedEof) {
        "check that the node and its shards are running, and try again"
    } else if error.to_string().contains("CaUsedAsEndEntity") {
        // rustls passes this cause on without a type of its own.
        "the node's certificate is marked as that of a CA, as a plain self-signed certificate is; create it again with \
         `openssl req -x509 -addext basicConstraints=critical,CA:FALSE …`, and give the new file to the node and to --ca-file"
    } else if url.starts_with("https://") {
        "check --url, which must begin with http:// if the node has no TLS; add --ca-file if the node has a \
         certificate of a private CA"
    } else if matches!(error, ureq::Error::Protocol(_)) {
        "this port does not answer in HTTP; set --url to the node's --http address, with https:// if the node has TLS"
    } else {
        "if the node is starting, try again in a moment; otherwise start a node with `likewise serve`, or set its URL with --url"
    }
}

/// The remedy on the command line, where the node's own remedy is for clients of the HTTP API.
fn refusal_remedy(status: StatusCode) -> &'static str {
    match status {
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
            "; set a client token with --token-file or LIKEWISE_TOKEN"
        }
        StatusCode::GONE => {
            "; on the command line, run `likewise delete POST --reopen` or `likewise erase USER --reopen`"
        }
        _ => "",
    }
}

/// The beginning of an answer, for an error message.
pub(crate) fn excerpt(answer: &str) -> String {
    answer.trim().chars().take(200).collect()
}
