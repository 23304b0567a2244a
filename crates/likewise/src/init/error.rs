//! Why `likewise init` has not set up a site.

use likewise_archive::error::ArchiveError;
use likewise_cli::error::ClientError;

/// Why `likewise init` has not set up a site.
#[derive(Debug, thiserror::Error)]
pub enum InitError {
    /// An argument is invalid. The text says what to use instead.
    #[error("{0}")]
    Usage(String),
    /// A check has failed. The text names the remedy.
    #[error("{0}")]
    Refused(String),
    /// A file or the target can't be used.
    #[error(transparent)]
    Archive(#[from] ArchiveError),
    /// A secret can't be made or kept, or the steps can't be printed.
    #[error(transparent)]
    Client(#[from] ClientError),
}

impl InitError {
    /// The exit code of the process.
    #[must_use]
    pub const fn exit_code(&self) -> u8 {
        match self {
            Self::Usage(_) | Self::Archive(ArchiveError::Usage(_)) => 2,
            _ => 1,
        }
    }
}
