//! The rows of a file, whatever its format, one at a time.

use crate::cells::row::Row;
use crate::fault::Fault;
use crate::rows::json::Objects;
use crate::rows::layout::Layout;
use crate::rows::table::TableRows;
use crate::rows::table::quoting::Marks;
use crate::source::{Source, Text};

pub(crate) mod table;
pub(crate) mod json;
pub(crate) mod layout;
pub(crate) mod pipeline;

/// One pass over the rows of a file. Each pass numbers the columns in the same way.
pub(crate) enum Rows<'a> {
    Table(Box<TableRows<'a>>),
    Lines(Objects, Text),
    Values(Objects, Text),
}

impl<'a> Rows<'a> {
    pub(crate) fn new(source: &Source, layout: &'a Layout) -> Result<Self, Fault> {
        Ok(match layout {
            Layout::Table(table) => Self::Table(Box::new(table.rows(source)?)),
            Layout::Lines => Self::Lines(Objects::default(), source.text()?),
            Layout::Values => Self::Values(Objects::default(), source.text()?),
        })
    }

    /// Fills a row with the next one of the file. Returns `false` if the file has ended.
    pub(crate) fn read(&mut self, row: &mut Row) -> Result<bool, Fault> {
        match self {
            Self::Table(rows) => rows.read(row),
            Self::Lines(objects, text) => objects.read_line(text, row),
            Self::Values(objects, text) => objects.read_value(text, row),
        }
    }

    /// About how many rows a file of this size has, judging by its first lines. `None` if they don't tell.
    pub(crate) fn estimate(&self, bytes: u64) -> Option<u64> {
        let Text { head, is_compressed, .. } = match self {
            Self::Table(rows) => rows.text(),
            Self::Lines(_, text) => text,
            Self::Values(..) => return None,
        };
        let row_bytes = head.len() / head.split(|&byte| byte == b'\n').count();
        bytes.checked_div(row_bytes as u64).filter(|_| !is_compressed)
    }

    /// Ends the pass. Returns the names of the columns, the lines that belong to no row, and the marks of a table.
    pub(crate) fn finish(self) -> (Vec<String>, u64, Marks) {
        match self {
            Self::Table(rows) => (rows.table.names.clone(), rows.skipped_lines(), rows.marks),
            Self::Lines(objects, _) | Self::Values(objects, _) => {
                (objects.names, objects.blank_lines, Marks::default())
            }
        }
    }
}
