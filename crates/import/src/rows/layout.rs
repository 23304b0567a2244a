//! How the text of a file is arranged: as a table, as JSON, or in a way that an import can only name.

use serde::de::IgnoredAny;

use crate::fault::Fault;
use crate::reading::Reading;
use crate::rows::table::Table;
use crate::source::Source;
use crate::source::foreign::foreign_text;

/// The arrangement of a file.
#[derive(Debug)]
pub(crate) enum Layout {
    /// A header and rows, such as CSV.
    Table(Table),
    /// One JSON object a line.
    Lines,
    /// JSON objects in an array or over several lines.
    Values,
}

impl Layout {
    /// Judges a text.
    pub(crate) fn of(source: &Source, reading: &Reading) -> Result<Self, Fault> {
        let head = source.text()?.head;
        let text = head.trim_ascii_start();
        if text.is_empty() {
            return Err("it is empty".into());
        }
        let is_object = |line: &[u8]| {
            let line = line.trim_ascii();
            let line = line.strip_suffix(b",").unwrap_or(line);
            line.starts_with(b"{") && serde_json::from_slice::<IgnoredAny>(line).is_ok()
        };
        match text {
            [b'[', rest @ ..] if matches!(rest.trim_ascii_start().first(), Some(b'{' | b']')) => {
                return Ok(Self::Values);
            }
            [b'{', ..] => {
                let line = text.split(|&byte| byte == b'\n').next().unwrap_or_default();
                let parsed = serde_json::from_slice::<IgnoredAny>(line);
                // An object that ends on a later line.
                let goes_on = parsed.is_err_and(|error| error.is_eof()) && line.len() < text.len();
                let has_lines = text.split(|&byte| byte == b'\n').skip(1).any(is_object);
                return Ok(if goes_on && !has_lines { Self::Values } else { Self::Lines });
            }
            // A line that is no object does not affect the others.
            [b'[', ..] => return Ok(Self::Lines),
            _ => {}
        }
        let table = match foreign_text(text) {
            Some(problem) => Err(problem.into()),
            None => Table::of(source, reading),
        };
        match table {
            Err(_) if text.split(|&byte| byte == b'\n').any(is_object) => Ok(Self::Lines),
            table => table.map(Self::Table),
        }
    }

    /// What the numbers of rows count.
    pub(crate) const fn unit(&self) -> &'static str {
        if matches!(self, Self::Values) { "item" } else { "line" }
    }
}
