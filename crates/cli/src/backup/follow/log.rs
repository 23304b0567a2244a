//! The log of a follower: lines with a time on standard error.

use std::fmt::Display;
use std::io::{self, Write};

use jiff::Timestamp;

pub(super) fn log(line: impl Display) {
    // Backups go on without a reader of the log.
    let _ = writeln!(io::stderr(), "{:.3} {line}", Timestamp::now());
}
