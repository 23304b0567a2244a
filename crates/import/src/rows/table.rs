//! Tables: CSV, and the same with tabs, semicolons or vertical bars. This file tells their data from their other lines.

use crate::Fault;
use crate::cells::row::{Cell, Form, Row};
use crate::cells::words::{TOTALS, is_any, is_digits};
use crate::doubt::Doubt;
use crate::reading::{Ids, Reading};
use crate::rows::table::fields::{Dialect, End};
use crate::source::{Source, Text};

mod fields;
mod header;
mod title;
mod quoting;

pub(crate) use header::SEPARATORS;

/// What some exports write in a row below the header.
const TYPES: &[&str] =
    &["int", "integer", "bigint", "text", "varchar", "string", "uuid", "timestamp", "datetime"];

/// The form of a table.
#[derive(Debug)]
pub(crate) struct Table {
    pub(crate) dialect: Dialect,
    /// Without a header, columns are named by their numbers.
    pub(crate) names: Vec<String>,
    /// The lines up to the end of the header; 0 if there is none.
    pub(crate) header_lines: u64,
    /// The rows above the header, such as titles.
    pub(crate) above: Vec<Row>,
    /// Whether the table is taken to have no header, although its first row may have names of columns.
    pub(crate) may_start_with_names: bool,
    /// Whether the header has spaces around its names, so that those around values mean nothing either.
    pub(crate) is_padded: bool,
    has_quoted_header: bool,
    /// Whether the user says that no row is a comment or a total.
    pub(crate) has_only_data: bool,
    /// The columns that can be read in two ways. That only matters for those that are used.
    pub(crate) doubts: Vec<(usize, Doubt)>,
}

impl Table {
    /// Judges a whole text.
    pub(crate) fn of(source: &Source, reading: &Reading) -> Result<Self, Fault> {
        let mut table = header::find(source, reading)?;
        table.has_only_data = reading.ids == Some(Ids::Exact);
        quoting::decide(&mut table, source, reading.quoting)?;
        Ok(table)
    }

    /// Like [`Self::of`], but `choose` gives the index of the header among the first rows. `None` if it finds no header.
    pub(crate) fn with_chosen_header(
        source: &Source,
        reading: &Reading,
        choose: impl Fn(&[&Row]) -> Option<usize>,
    ) -> Result<Option<Self>, Fault> {
        let Some(mut table) = header::chosen(source, reading, choose)? else { return Ok(None) };
        quoting::decide(&mut table, source, reading.quoting)?;
        Ok(Some(table))
    }

    fn without_header(dialect: Dialect, columns: usize) -> Self {
        Self {
            dialect,
            names: (1..=columns).map(|number| number.to_string()).collect(),
            header_lines: 0,
            above: Vec::new(),
            may_start_with_names: false,
            is_padded: false,
            has_quoted_header: false,
            has_only_data: false,
            doubts: Vec::new(),
        }
    }

    fn with_header(dialect: Dialect, header: &Row, header_lines: u64) -> Self {
        let is_padded = |cell: Cell<'_>| cell.form == Form::Bare && cell.text != name(cell);
        Self {
            names: header.cells().map(|cell| name(cell).to_owned()).collect(),
            header_lines,
            is_padded: header.cells().any(is_padded),
            has_quoted_header: header.cells().any(|cell| cell.form == Form::Quoted),
            ..Self::without_header(dialect, 0)
        }
    }

    /// Reads the next row of data. Returns `false` at the end of the text.
    pub(crate) fn read(&self, text: &mut Text, row: &mut Row) -> Result<bool, Fault> {
        while let Some(end) = self.read_fields(text, row)? {
            if self.is_plainly_data(row) {
                return Ok(true);
            }
            if is_filler(row) || self.repeats_header(row) {
                text.skipped += 1 + text.number - row.number;
                continue;
            }
            row.problem = self.problem(row, end, text)?;
            for column in row.len()..self.names.len() {
                row.finish(column, Form::Null);
            }
            return Ok(true);
        }
        Ok(false)
    }

    /// Joined exports repeat their header. A spreadsheet may have added empty fields to one of them.
    fn repeats_header(&self, row: &Row) -> bool {
        let is_same = |column: usize| {
            let known = self.names.get(column).map_or("", String::as_str);
            name(row.cell(column)).eq_ignore_ascii_case(known)
        };
        self.header_lines > 0 && (0..row.len().max(self.names.len())).all(is_same)
    }

    /// A shortcut for the usual row, which has all fields and begins with a digit. No filler or remark does that, and a
    /// header does it only with the name of a column.
    fn is_plainly_data(&self, row: &Row) -> bool {
        let first = row.cell(0).text.trim_ascii_end();
        row.len() == self.names.len()
            && first.starts_with(|c: char| c.is_ascii_digit())
            && self.names.iter().all(|name| name != first)
    }

    /// Reads the next row after the header, whatever it holds.
    fn read_fields(&self, text: &mut Text, row: &mut Row) -> Result<Option<End>, Fault> {
        while text.number < self.header_lines && text.line()?.is_some() {
            text.skipped += 1;
        }
        let end = self.dialect.read(text, row)?;
        if text.number > row.number && self.has_swallowed_rows(row) {
            return Err(Fault(format!(
                "a quote in line {} is not closed before line {}, and takes the rows in between; close or remove it",
                row.number, text.number
            )));
        }
        Ok(end)
    }

    /// Whether a row of several lines is really several rows, of which the first one has a stray quote.
    fn has_swallowed_rows(&self, row: &Row) -> bool {
        let columns = self.names.len();
        let shape = |text: &str| {
            (is_digits(text), text.contains(' '), text.contains(|c: char| c.is_ascii_digit()))
        };
        let looks_like_rows = |(column, cell): (usize, Cell<'_>)| {
            let Some((first, rest)) = cell.text.split_once('\n') else { return false };
            let (second, is_last) =
                rest.split_once('\n').map_or((rest, true), |(line, _)| (line, false));
            let texts = || row.cells().map(|cell| cell.text);
            let fields = |line| str::split(line, self.dialect.separator).take(columns + 1);
            let first: Vec<_> = texts().take(column).chain(fields(first)).collect();
            let after = texts().skip(column + 1).filter(|_| is_last);
            let second: Vec<_> = fields(second).chain(after).collect();
            let is_alike = |at: usize| at == column || shape(first[at]) == shape(second[at]);
            let have_all_fields = [first.len(), second.len()] == [columns; 2];
            cell.form == Form::Broken || (have_all_fields && (0..columns).all(is_alike))
        };
        row.len() > columns || row.cells().enumerate().any(looks_like_rows)
    }

    /// Why a row is no like.
    fn problem(&self, row: &Row, end: End, text: &mut Text) -> Result<Option<String>, Fault> {
        let fields = row.len();
        let columns = self.names.len();
        let other = if self.header_lines > 0 { "header" } else { "first line" };
        // Spreadsheets add empty fields, but never with vertical bars.
        let is_extra = |cell: Cell<'_>| self.dialect.separator == "|" || !name(cell).is_empty();
        if row.cells().skip(columns).any(is_extra) {
            return Ok(Some(format!(
                "it has {fields} fields, and the {other} {columns}; put fields with a separator inside into quotes"
            )));
        }
        let is_named = |name: &String| !name.is_empty();
        if end == End::File && self.names.iter().skip(fields).any(is_named) {
            return Ok(Some(format!(
                "it has {fields} of {columns} fields and no line end, so the file is cut off; export it again"
            )));
        }
        // Names that are numbers can be ids too.
        if has_only(row, |text| !is_digits(text) && self.names.iter().any(|name| name == text)) {
            return Err(Fault(format!(
                "line {} is another header, so the columns change there; import each part by itself",
                row.number
            )));
        }
        let remark = if self.has_only_data {
            None
        } else if self.above.iter().any(|title| repeats_title(title, row)) {
            Some("begins like a title above the header")
        } else {
            remark(row, text)?
        };
        Ok(remark.map(|what| format!("it {what}; if it is a like, add --ids exact")))
    }
}

/// What a row is that reports add to their data.
fn remark(row: &Row, text: &mut Text) -> Result<Option<&'static str>, Fault> {
    let first = texts(row).next().unwrap_or_default();
    Ok(if has_only(row, |text| is_any(text, TYPES)) {
        Some("has the types of the columns")
    } else if first.starts_with("# ") && row.cell(0).form == Form::Bare {
        Some("is a comment")
    } else if is_any(first.trim_end_matches(':'), TOTALS) && text.has_ended()? {
        Some("is a total")
    } else {
        None
    })
}

/// Whether a row repeats a title, or its label such as `Exported by:`. Each of several joined reports has its titles.
///
/// Beginning with the same words is not enough, because a title can be the name of the post or the user.
fn repeats_title(title: &Row, row: &Row) -> bool {
    let label = name(title.cell(0));
    let is_repeat = label.contains(' ') && texts(title).eq(texts(row));
    is_repeat || (label.ends_with(':') && label == name(row.cell(0)))
}

/// The fields that are not empty.
fn texts(row: &Row) -> impl Iterator<Item = &str> {
    row.cells().map(name).filter(|text| !text.is_empty())
}

/// Whether a row has several fields that are not empty, and all pass a test.
fn has_only(row: &Row, test: impl Fn(&str) -> bool) -> bool {
    texts(row).all(test) && texts(row).count() > 1
}

/// A cell as the name of a column.
fn name(cell: Cell<'_>) -> &str {
    cell.text.trim_ascii()
}

/// Whether a row has no values, or is one of those with which psql, mysql and sqlcmd draw a table.
fn is_filler(row: &Row) -> bool {
    let text = row.text().trim_ascii();
    let is_line = |byte| matches!(byte, b'-' | b'+' | b':' | b' ');
    // The footer is in the user's language: `(2 rows)`, `(2 rows affected)`, `(2 Zeilen)`.
    let footer = name(row.cell(0)).strip_prefix('(').filter(|rest| rest.len() + 1 == text.len());
    let count = footer.and_then(|rest| rest.strip_suffix(')')?.split_once(' '));
    text.is_empty()
        || (text.bytes().all(is_line) && text.contains("---"))
        || count.is_some_and(|(number, _)| is_digits(number))
}
