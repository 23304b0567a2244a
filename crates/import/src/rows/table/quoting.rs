//! Notices the quotes and backslashes that may be text, or may protect text. Only `--quoting` can tell.
//!
//! | writer | `a\b` | `"a"` | a line break |
//! |---|---|---|---|
//! | CSV with any separator: pandas, DuckDB, spreadsheets | `a\b` | `"""a"""` | in quotes |
//! | PostgreSQL's `COPY`, `mysql --batch` | `a\\b` | `"a"` | `\n` |
//! | MySQL's `INTO OUTFILE` | `"a\\b"` | `"\"a\""` | in quotes |
//! | `sqlite3`, `psql -A` | `a\b` | `"a"` | as it is, which breaks the row |
//!
//! A table is read as CSV. The output of `sqlite3` and `psql -A` is misread if all its quotes are just as CSV has them.

use crate::cells::row::{Form, Row};
use crate::doubt::{Doubt, excerpt};
use crate::rows::table::Table;

/// What a table shows of its quoting.
#[derive(Debug, Default)]
pub(crate) struct Marks {
    columns: Vec<ColumnMarks>,
    /// A quote that a writer of CSV would not have left like that.
    has_loose_quote: bool,
    /// A field in quotes that a writer of CSV would have put in quotes.
    has_needed_quote: bool,
    /// `\N` as a field, or `\"` where it breaks the rules of CSV.
    has_escape: bool,
}

#[derive(Clone, Debug, Default)]
struct ColumnMarks {
    has_bare: bool,
    /// The line and the text of the first field in quotes, and of the first field with a backslash.
    quoted: Option<(u64, String)>,
    backslash: Option<(u64, String)>,
}

impl Marks {
    /// Adds a row, which the file has as `written`.
    pub(super) fn add(&mut self, table: &Table, row: &Row, written: &str) {
        let has_backslash = || memchr::memchr(b'\\', written.as_bytes()).is_some();
        if table.is_quoting_given || (table.is_csv() && !has_backslash()) {
            return;
        }
        self.columns.resize_with(table.names.len(), Default::default);
        let is_special = memchr::memchr2(b'"', b'\\', written.as_bytes()).is_some();
        for (marks, cell) in self.columns.iter_mut().zip(row.cells()) {
            marks.has_bare = marks.has_bare || (cell.form == Form::Bare && cell.value().is_some());
            if !is_special {
                continue;
            }
            match (cell.form, cell.text) {
                (Form::Bare, "\\N") => self.has_escape = true,
                (_, text) if text.contains('\\') => {
                    marks.backslash.get_or_insert_with(|| (row.number, excerpt(text)));
                    self.has_escape |= cell.form == Form::Broken;
                }
                _ => {}
            }
            if matches!(cell.form, Form::Quoted | Form::Broken) {
                marks.quoted.get_or_insert_with(|| (row.number, excerpt(cell.text)));
            }
            // Excel adds quotes for a comma, and DuckDB for a number sign.
            let needs_quotes = ['"', ',', '#', '\n', '\r', table.dialect.separator];
            match cell.form {
                Form::Quoted => self.has_needed_quote |= cell.text.contains(needs_quotes),
                _ => self.has_loose_quote |= cell.text.contains('"'),
            }
        }
    }

    /// The doubt about a column of ids or kinds.
    pub(crate) fn doubt(&self, table: &Table, column: usize) -> Option<Doubt> {
        let marks = self.columns.get(column)?;
        let has_plain_quotes = !self.has_loose_quote && (self.has_needed_quote || !marks.has_bare);
        let is_csv = table.is_csv() || (self.has_needed_quote && !self.has_loose_quote);
        let backslash = marks.backslash.as_ref().filter(|_| self.has_escape || !is_csv);
        let quoted = marks.quoted.as_ref().filter(|_| !has_plain_quotes && !is_csv);
        let what = if backslash.is_some() { "backslash" } else { "quotes" };
        let (line, text) = backslash.or(quoted)?;
        let quoting = |how: &str| [("--quoting", how.to_owned())];
        let problem = format!(
            "the meaning of the {what} of {text} in line {line} depends on which program wrote the table"
        );
        let doubt = Doubt::new(problem)
            .remedy("sqlite3 or psql -A", quoting("none"))
            .remedy("mysql or COPY", quoting("backslashes"));
        Some(doubt.remedy("a writer of CSV", quoting("quotes")))
    }
}
