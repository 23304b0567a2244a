//! The rows of a file, whatever its format, one at a time.

use crate::Fault;
use crate::json::Objects;
use crate::layout::Layout;
use crate::row::Row;
use crate::source::{Source, Text};
use crate::table::Table;

/// One pass over the rows of a file. Each pass numbers the columns in the same way.
pub(crate) struct Rows<'a> {
    reader: Reader<'a>,
    text: Text,
    row: Row,
}

enum Reader<'a> {
    Table(&'a Table),
    Lines(Objects),
    Values(Objects),
}

impl<'a> Rows<'a> {
    pub(crate) fn new(source: &Source, layout: &'a Layout) -> Result<Self, Fault> {
        let reader = match layout {
            Layout::Table(table) => Reader::Table(table),
            Layout::Lines => Reader::Lines(Objects::default()),
            Layout::Values => Reader::Values(Objects::default()),
        };
        Ok(Self { reader, text: source.text()?, row: Row::default() })
    }

    /// The next row, unless the file has ended.
    pub(crate) fn next(&mut self) -> Result<Option<&Row>, Fault> {
        let Self { reader, text, row } = self;
        let has_row = match reader {
            Reader::Table(table) => table.read(text, row)?,
            Reader::Lines(objects) => objects.read_line(text, row)?,
            Reader::Values(objects) => objects.read_value(text, row)?,
        };
        Ok(has_row.then_some(row))
    }

    /// The names of the columns so far.
    pub(crate) fn names(&self) -> &[String] {
        match &self.reader {
            Reader::Table(table) => &table.names,
            Reader::Lines(objects) | Reader::Values(objects) => &objects.names,
        }
    }
}
