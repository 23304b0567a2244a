//! Tables: CSV, and the same with tabs, semicolons or vertical bars. This file tells their data from their other lines.

use crate::cells::row::{Cell, Form, Row};
use crate::cells::words::{has_digit, is_any, is_digits, may_be_total};
use crate::fault::Fault;
use crate::reading::{Ids, Quoting, Reading};
use crate::rows::table::header::{RETURNS, has_return};
use crate::rows::table::quoting::Marks;
use crate::rows::table::records::{Dialect, OPEN_QUOTE, Records};
use crate::source::{Source, Text};

mod records;
mod header;
pub(crate) mod quoting;

/// The separators of fields.
pub(crate) const SEPARATORS: [char; 4] = ['\t', ';', ',', '|'];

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
    /// The first row of data.
    pub(crate) first_row: Option<Row>,
    /// Whether the header has spaces around its names, so that those around values mean nothing either.
    pub(crate) is_padded: bool,
    has_quoted_header: bool,
    /// Whether the user says that no row is a header, a comment or a total.
    pub(crate) has_only_data: bool,
    is_quoting_given: bool,
}

/// One pass over the rows of data.
pub(crate) struct TableRows<'a> {
    pub(super) table: &'a Table,
    records: Records,
    pub(crate) marks: Marks,
    /// The lines of the rows so far.
    lines: u64,
    /// The fields of the previous row.
    previous_fields: usize,
}

impl Table {
    /// Judges a text by its beginning.
    pub(crate) fn of(source: &Source, reading: &Reading) -> Result<Self, Fault> {
        let mut table = header::find(source, reading)?;
        table.has_only_data = reading.ids == Some(Ids::Exact);
        table.is_quoting_given = reading.quoting.is_some();
        table.dialect.has_escapes = reading.quoting == Some(Quoting::Backslashes);
        if reading.quoting == Some(Quoting::None) || (table.dialect.has_escapes && !table.is_csv())
        {
            table.dialect.quote = None;
        }
        Ok(table)
    }

    fn without_header(dialect: Dialect, columns: usize) -> Self {
        Self {
            dialect,
            names: (1..=columns).map(|number| number.to_string()).collect(),
            header_lines: 0,
            above: Vec::new(),
            first_row: None,
            is_padded: false,
            has_quoted_header: false,
            has_only_data: false,
            is_quoting_given: false,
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

    /// Whether only a writer of CSV makes such a table. Other programs separate fields by tabs or vertical bars.
    const fn is_csv(&self) -> bool {
        matches!(self.dialect.separator, ',' | ';') || self.has_quoted_header
    }

    /// Begins a pass.
    pub(crate) fn rows(&self, source: &Source) -> Result<TableRows<'_>, Fault> {
        let mut text = source.text()?;
        while text.number < self.header_lines && text.line()?.is_some() {}
        let (records, marks) = (Records::new(self.dialect, text), Marks::default());
        Ok(TableRows { table: self, records, marks, lines: 0, previous_fields: self.names.len() })
    }

    /// Joined exports repeat their header. A spreadsheet may have added empty fields to one of them.
    fn repeats_header(&self, row: &Row) -> bool {
        let is_same = |column: usize| {
            let known = self.names.get(column).map_or("", String::as_str);
            name(row.cell(column)).eq_ignore_ascii_case(known)
        };
        self.header_lines > 0 && (0..row.len().max(self.names.len())).all(is_same)
    }

    /// A shortcut for the usual row, which has all fields, and begins with a digit or with one word that has a digit. No
    /// filler or remark does that, and a header does it only with the name of a column.
    fn is_plainly_data(&self, row: &Row) -> bool {
        let first = row.cell(0).text.trim_ascii_end();
        let is_id =
            || has_digit(first) && !first.ends_with(':') && first.bytes().all(|byte| byte != b' ');
        row.len() == self.names.len()
            && (first.starts_with(|c: char| c.is_ascii_digit()) || is_id())
            && !self.names.iter().any(|name| name.eq_ignore_ascii_case(first))
    }

    /// Whether a row of several lines is really several rows, of which the first one has a stray quote.
    fn has_swallowed_rows(&self, row: &Row) -> bool {
        let columns = self.names.len();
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
    fn problem(&self, row: &Row, has_line_end: bool) -> Result<Option<String>, Fault> {
        let fields = row.len();
        let columns = self.names.len();
        let other = if self.header_lines > 0 { "header" } else { "first line" };
        // Spreadsheets add empty fields, but never with vertical bars.
        let is_extra = |cell: Cell<'_>| self.dialect.separator == '|' || !name(cell).is_empty();
        if row.cells().skip(columns).any(is_extra) {
            return Ok(Some(match has_return(row) {
                true => format!("it {RETURNS}"),
                false => format!(
                    "it has {fields} fields, and the {other} {columns}; put fields with a separator inside into quotes, \
                     with no space before the first quote"
                ),
            }));
        }
        let is_named = |name: &String| !name.is_empty();
        if !has_line_end && self.names.iter().skip(fields).any(is_named) {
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
        let remark = self.remark(row).filter(|_| !self.has_only_data);
        Ok(remark.map(|what| {
            format!("it {what}; remove it, or add --ids exact if it is a like to import")
        }))
    }

    /// What a row is that reports add to their data.
    fn remark(&self, row: &Row) -> Option<&'static str> {
        let first = texts(row).next()?;
        // A longer number may be the time of a like.
        let is_sum = |text: &str| text.len() < 9 && text.replace(',', ".").parse::<f64>().is_ok();
        if self.above.iter().any(|title| repeats_title(title, row)) {
            Some("begins like a title above the header")
        } else if has_only(row, |text| is_any(text, TYPES)) {
            Some("has the types of the columns")
        } else if first.starts_with("# ") && row.cell(0).form == Form::Bare {
            Some("is a comment")
        } else {
            (may_be_total(first) && texts(row).skip(1).all(is_sum)).then_some("is a total")
        }
    }
}

impl TableRows<'_> {
    /// Reads the next row of data. Returns `false` at the end of the text.
    pub(crate) fn read(&mut self, row: &mut Row) -> Result<bool, Fault> {
        let table = self.table;
        while self.records.read(row)? {
            let last_line = self.text().number;
            if last_line > row.number && table.has_swallowed_rows(row) {
                return Err(Fault(format!(
                    "a quote in line {} is not closed before line {last_line}, and takes the rows in between; {OPEN_QUOTE}",
                    row.number
                )));
            }
            let is_plain = table.is_plainly_data(row);
            if !is_plain && (is_filler(row) || table.repeats_header(row)) {
                continue;
            }
            self.marks.add(table, row, self.records.written());
            if !is_plain {
                row.problem = table.problem(row, self.records.written().ends_with('\n'))?;
                self.check_line_breaks(row)?;
            }
            self.previous_fields = row.len();
            self.lines += 1 + last_line - row.number;
            for _ in row.len()..table.names.len() {
                row.push(Form::Null, "");
            }
            return Ok(true);
        }
        Ok(false)
    }

    pub(super) fn text(&self) -> &Text {
        self.records.text()
    }

    /// The lines so far that belong to no row of data, such as headers and blank lines.
    pub(super) fn skipped_lines(&self) -> u64 {
        self.text().number - self.lines
    }

    /// Programs that don't write CSV leave a line break in a value as it is. Both parts of the row could pass for likes.
    fn check_line_breaks(&self, row: &Row) -> Result<(), Fault> {
        let columns = self.table.names.len();
        let is_rest = self.previous_fields + row.len() - 1 == columns;
        let may_be_part = row.len() < columns && (is_rest || row.len() == 1);
        if may_be_part && !self.table.is_csv() && !self.table.is_quoting_given {
            return Err(Fault(format!(
                "line {} may be part of a row, if a value has a line break; export the table as CSV, \
                 or add --quoting none to read each line as a row",
                row.number
            )));
        }
        Ok(())
    }
}

/// What the values of one column usually have in common.
fn shape(text: &str) -> [bool; 3] {
    [is_digits(text), text.contains(' '), has_digit(text)]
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
