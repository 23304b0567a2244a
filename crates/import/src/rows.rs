//! The rows of a file, whatever its format, one at a time.

use crate::Fault;
use crate::cells::row::Row;
use crate::rows::json::Objects;
use crate::rows::layout::Layout;
use crate::source::{Source, Text};

pub(crate) mod table;
pub(crate) mod json;
pub(crate) mod layout;
pub(crate) mod pipeline;

/// One pass over the rows of a file. Each pass numbers the columns in the same way.
pub(crate) struct Rows<'a> {
    layout: &'a Layout,
    /// Reads the layouts of JSON.
    objects: Objects,
    text: Text,
}

impl<'a> Rows<'a> {
    pub(crate) fn new(source: &Source, layout: &'a Layout) -> Result<Self, Fault> {
        Ok(Self { layout, objects: Objects::default(), text: source.text()? })
    }

    /// Fills a row with the next one of the file. Returns `false` if the file has ended.
    pub(crate) fn read(&mut self, row: &mut Row) -> Result<bool, Fault> {
        let Self { layout, objects, text } = self;
        match *layout {
            Layout::Table(table) => table.read(text, row),
            Layout::Lines => objects.read_line(text, row),
            Layout::Values => objects.read_value(text, row),
        }
    }

    /// About how many rows a file of this size has, judging by its first lines. `None` if they don't tell.
    pub(crate) fn estimate(&self, bytes: u64) -> Option<u64> {
        let Text { head, is_compressed, .. } = &self.text;
        let row_bytes = head.len() / head.split(|&byte| byte == b'\n').count();
        let has_lines = !is_compressed && !matches!(self.layout, Layout::Values);
        bytes.checked_div(row_bytes as u64).filter(|_| has_lines)
    }

    /// The lines so far that belong to no row.
    pub(crate) const fn skipped_lines(&self) -> u64 {
        self.text.skipped
    }

    /// The names of the columns so far.
    pub(crate) fn names(&self) -> &[String] {
        match self.layout {
            Layout::Table(table) => &table.names,
            Layout::Lines | Layout::Values => &self.objects.names,
        }
    }
}
