//! Errors of the client token.

use std::io;
use std::path::PathBuf;

use thiserror::Error;

/// Why there is no usable token. The messages never contain the text that was found.
#[derive(Debug, Error)]
pub enum TokenError {
    /// The file can't be read.
    #[error("can't read the token file {}: {source}; check --token-file or LIKEWISE_TOKEN_FILE", file.display())]
    Read {
        /// The file.
        file: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// The file does not contain a token.
    #[error("invalid token in {}: the file must contain a token from `likewise token` and nothing else", file.display())]
    File {
        /// The file.
        file: PathBuf,
    },
    /// The variable does not contain a token.
    #[error(
        "invalid token in LIKEWISE_TOKEN; set it to a token from `likewise token`, or unset it"
    )]
    Variable,
}
