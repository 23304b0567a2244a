//! What commands print. Standard output gets only the result, and standard error gets everything else.
//!
//! Visitors choose ids, and an id may contain codes that control a terminal. So a terminal gets each such character as an
//! escape like `\u001b`, which also keeps the meaning of JSON. Pipes and files get all bytes as they are.

use std::borrow::Cow;
use std::io::{self, IsTerminal, Write};

use jiff::Timestamp;
use likewise_api::wording::is_hidden;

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
    let _ = io::stderr().write_all(&safe_for(&io::stderr(), lines.as_bytes()));
}

/// Like [`note`], with the time, for a command that keeps running.
pub(crate) fn log(line: &str) {
    note(&format!("{:.3} {line}", Timestamp::now()));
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
    let text = safe_for(&output, text);
    match output.write_all(&text).and_then(|()| output.flush()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
        result => result.map(|()| true).map_err(ClientError::file("write to standard output")),
    }
}

/// Joins lines for standard output. At a terminal, an id with a line break must not look like two lines.
pub(crate) fn joined_lines(lines: impl IntoIterator<Item = String>) -> String {
    let is_terminal = io::stdout().is_terminal();
    let shown = |line: String| if is_terminal { escaped(&line) } else { line };
    lines.into_iter().map(|line| shown(line) + "\n").collect()
}

/// Like [`joined_lines`], for one line. Use it for each line that has an id.
pub(crate) fn one_line(line: String) -> String {
    joined_lines([line])
}

/// The bytes to write to an output. The text must not end within a character.
pub(crate) fn safe_for<'a>(output: &impl IsTerminal, text: &'a [u8]) -> Cow<'a, [u8]> {
    if !output.is_terminal() {
        return Cow::Borrowed(text);
    }
    let lines: Vec<String> = String::from_utf8_lossy(text).split('\n').map(escaped).collect();
    Cow::Owned(lines.join("\n").into_bytes())
}

/// A text as a terminal gets it, in one line.
#[must_use]
pub fn escaped(line: &str) -> String {
    let mut shown = String::with_capacity(line.len());
    for character in line.chars() {
        if is_hidden(character) && character != '\t' {
            shown += &format!("\\u{:04x}", u32::from(character));
        } else {
            shown.push(character);
        }
    }
    shown
}

/// The maximum width of a column, in characters. A longer cell is printed in full and shifts the rest of its row, so
/// that one very long name does not widen all rows.
const COLUMN_CHARS_MAX: usize = 64;

/// Formats rows of the same length, with each column as wide as its widest cell.
pub(crate) fn table(rows: &[Vec<String>]) -> String {
    let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).max();
    let width = |column| width(column).unwrap_or_default().min(COLUMN_CHARS_MAX);
    let widths: Vec<usize> = (0..rows.first().map_or(0, Vec::len)).map(width).collect();
    let line = |row: &Vec<String>| {
        let cells = row.iter().zip(&widths).map(|(cell, &width)| format!("{cell:width$}  "));
        format!("{}\n", cells.collect::<String>().trim_end())
    };
    rows.iter().map(line).collect()
}
