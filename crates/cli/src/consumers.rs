//! The commands that read the change feed: `likewise changes` and `likewise mirror`.

use std::io::{self, Write};

pub mod args;
pub mod error;
mod retries;
mod feed;
pub(crate) mod changes;
pub(crate) mod mirror;

/// Writes a line to standard error. If that is closed, the command goes on.
pub(crate) fn note(text: &str) {
    let _ = io::stderr().write_all(format!("{text}\n").as_bytes());
}
