//! Why a consumer of the feed failed. No message contains the password of a database.

use std::path::PathBuf;

use thiserror::Error;

use crate::error::ClientError;

/// Why `likewise changes` or `likewise mirror` failed.
#[derive(Debug, Error)]
pub enum ConsumerError {
    /// A node refused the saved cursor.
    #[error("the node refused the cursor in {place}: {detail}; check --url, or {remedy}")]
    Cursor {
        /// The file or the table.
        place: String,
        /// The reason that the node gave.
        detail: String,
        /// How to begin again.
        remedy: String,
    },
    /// The file has another content, or is not a regular file.
    #[error(
        "{} is not a cursor file; choose another --cursor-file, or delete it to begin again with all likes",
        .0.display()
    )]
    NoCursorFile(PathBuf),
    /// Another process uses the cursor file.
    #[error(
        "another `likewise changes` uses {}; wait for its end, or choose another --cursor-file",
        .0.display()
    )]
    CursorFileInUse(PathBuf),
    /// A command that should end when it has caught up can't catch up.
    #[error(
        "can't catch up, because no node answers for shard {shards}; run `likewise members`, and start again when a node of it is back"
    )]
    Unavailable {
        /// Their names.
        shards: String,
    },
    /// The address of the database, a variable or a file that they name is invalid.
    #[error("invalid settings for PostgreSQL: {0}")]
    Settings(String),
    /// PostgreSQL can't be reached, or refused a statement.
    #[error("PostgreSQL at {target}: {problem}; {remedy}")]
    Database {
        /// The host, the port and the name of the database.
        target: String,
        /// What happened.
        problem: String,
        /// What to do.
        remedy: &'static str,
        /// Whether another attempt can succeed.
        is_transient: bool,
    },
    /// A table of the application has the name of a table of the mirror.
    #[error(
        "the table {0} lacks columns that the mirror needs; choose another --prefix or --schema"
    )]
    ForeignTable(String),
    /// The table of likes would become stale, and keep erased users.
    #[error("the table {0} is only kept current with --rows; add that, or run `DROP TABLE {0}`")]
    StaleTable(String),
}

impl ConsumerError {
    /// The exit code of the process.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::Settings(_) => 2,
            Self::Unavailable { .. } => 3,
            _ => 1,
        }
    }
}

/// Adds to a node's refusal of a cursor where that is saved, and how to begin again.
pub(crate) fn of_saved_cursor(error: ClientError, place: &str, remedy: &str) -> ClientError {
    match error {
        ClientError::Refused { detail, problem, .. } if problem == "/problems/invalid-cursor" => {
            ConsumerError::Cursor { place: place.into(), detail, remedy: remedy.into() }.into()
        }
        error => error,
    }
}
