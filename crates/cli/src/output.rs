//! What commands print. Standard output gets only the result, and standard error gets everything else.

use std::io::{self, IsTerminal, Write};

use crate::error::ClientError;

/// Writes to standard output. If the reader has stopped, as `head` does, the process ends with success.
///
/// # Errors
/// If standard output can't be written for another reason.
pub fn print(text: impl AsRef<[u8]>) -> Result<(), ClientError> {
    if !is_printed(text.as_ref())? {
        std::process::exit(0);
    }
    Ok(())
}

/// Writes to standard output before the outcome of a command is known. If the reader has stopped, the command goes on,
/// because its exit code still matters.
pub fn print_and_go_on(text: impl AsRef<[u8]>) -> Result<(), ClientError> {
    is_printed(text.as_ref()).map(|_| ())
}

/// Writes lines to standard error. If that is closed, the command goes on.
pub fn note(text: &str) {
    let lines: String = text.split_terminator('\n').flat_map(|line| [line, "\n"]).collect();
    let _ = io::stderr().write_all(lines.as_bytes());
}

/// Whether to explain the result of a command that has gone well. Only a person at a terminal reads such a remark: cron
/// would mail it, and a program that reads JSON would fail on it.
#[must_use]
pub fn wants_remarks(json: bool) -> bool {
    !json && io::stderr().is_terminal()
}

/// Writes to standard output. `false` if its reader has stopped.
fn is_printed(text: &[u8]) -> Result<bool, ClientError> {
    let mut output = io::stdout().lock();
    match output.write_all(text).and_then(|()| output.flush()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
        result => result.map(|()| true).map_err(ClientError::file("write to standard output")),
    }
}
