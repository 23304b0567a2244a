//! A row of any format: its cells as text, each with the way in which the file has written it.

use crate::cells::words;

/// The columns that are read. PostgreSQL allows 1,600. JSON may have more keys, which are ignored; a table is refused.
pub(crate) const COLUMNS_MAX: usize = 2_000;

/// How a cell is written. That decides whether `NULL`, `7.0` and spaces are part of an id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Form {
    /// The object does not have the key.
    #[default]
    Absent,
    /// Empty, or the format's own way to write no value.
    Null,
    /// A field of a table without quotes.
    Bare,
    /// A field in quotes, or a string of JSON.
    Quoted,
    /// A number of JSON.
    Number,
    /// `true` or `false` of JSON.
    Flag,
    /// An array of JSON.
    List,
    /// A field whose quotes or backslashes follow no rule.
    Broken,
}

/// A value in a row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Cell<'a> {
    pub(crate) form: Form,
    pub(crate) text: &'a str,
}

/// A row. Readers fill the same one again and again, so that a row takes no allocation.
#[derive(Debug, Default)]
pub(crate) struct Row {
    /// The row's first line in the file, or its position in a JSON array, starting at 1.
    pub(crate) number: u64,
    /// Why the row is no like, whatever its columns mean.
    pub(crate) problem: Option<String>,
    text: String,
    /// The form, start and end of each cell.
    cells: Vec<(Form, usize, usize)>,
    /// Where the cell begins that is being written.
    start: usize,
}

impl<'a> Cell<'a> {
    /// The cell as a flag, a time or a value to look up: without spaces around it, and `1.0` as `1`. `None` for any
    /// word for no value.
    pub(crate) fn value(self) -> Option<&'a str> {
        let text = self.text.trim_ascii();
        if matches!(self.form, Form::Absent | Form::Null) || words::is_null(text) {
            return None;
        }
        Some(text.strip_suffix(".0").filter(|whole| words::is_integer(whole)).unwrap_or(text))
    }
}

impl Row {
    pub(crate) fn clear(&mut self) {
        self.text.clear();
        self.cells.clear();
        (self.start, self.problem) = (0, None);
    }

    /// Adds text to the cell that is being written.
    pub(crate) fn append(&mut self, text: &str) {
        self.text.push_str(text);
    }

    /// Makes the appended text the cell of a column.
    pub(crate) fn finish(&mut self, column: usize, form: Form) {
        if self.cells.len() <= column {
            self.cells.resize(column + 1, Default::default());
        }
        self.cells[column] = (form, self.start, self.text.len());
        self.start = self.text.len();
    }

    /// Adds a whole cell after the last one.
    #[inline]
    pub(crate) fn push(&mut self, form: Form, text: &str) {
        self.append(text);
        self.cells.push((form, self.start, self.text.len()));
        self.start = self.text.len();
    }

    /// The number of cells.
    pub(crate) const fn len(&self) -> usize {
        self.cells.len()
    }

    /// The memory that the row takes, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        let cells = self.cells.capacity() * size_of::<(Form, usize, usize)>();
        let problem = self.problem.as_ref().map_or(0, String::capacity);
        size_of::<Self>() + self.text.capacity() + cells + problem
    }

    /// The text of all cells.
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    pub(crate) fn cell(&self, column: usize) -> Cell<'_> {
        let cell = |&(form, start, end): &(_, _, _)| Cell { form, text: &self.text[start..end] };
        self.cells.get(column).map_or_else(Cell::default, cell)
    }

    pub(crate) fn cells(&self) -> impl Iterator<Item = Cell<'_>> + Clone {
        (0..self.len()).map(|column| self.cell(column))
    }
}
