//! Finds the separator and the header: with the right ones, there is a column for the post and one for the user.

use crate::Fault;
use crate::names::{self, Names};
use crate::reading::{Quoting, Reading};
use crate::row::{Cell, Form, Row};
use crate::source::Source;
use crate::table::Table;
use crate::table::fields::Dialect;
use crate::words::is_digits;

/// The separators of fields.
const SEPARATORS: [&str; 5] = ["\t", ";", ",", "|", "::"];

/// The rows in which a header is searched. Reports have a title or two above it.
const HEADER_ROWS_MAX: usize = 20;

const NO_SEPARATOR: &str =
    "its first lines have no separator; separate the fields by commas, tabs, semicolons, | or ::";
const QUOTED_ROWS: &str =
    "each row is one field in quotes; import the file as it was before a spreadsheet saved it";

/// The table as its beginning shows it. Whether it really has quotes is not known yet.
pub(super) fn find(source: &Source, reading: &Reading) -> Result<Table, Fault> {
    let text = source.text()?;
    let first = text.head.split(|&byte| byte == b'\n').next().unwrap_or_default().trim_ascii();
    let has_single_quotes = first.starts_with(b"'") && reading.quoting != Some(Quoting::None);
    let quote = Some(if has_single_quotes && first.ends_with(b"'") { "'" } else { "\"" });
    let by_number = names::are_numbers(reading);
    let (mut closest, mut faults) = ((0, String::new()), Vec::new());
    for separator in SEPARATORS {
        let dialect = Dialect { separator, quote, has_escapes: false };
        let (rows, fault) = first_rows(source, dialect)?;
        faults.extend(fault);
        let candidates = match by_number {
            true => Vec::from_iter(numbered(dialect, &rows)),
            false => possible_headers(&rows)
                .map(|(row, end)| Table::with_header(dialect, row, *end))
                .collect(),
        };
        for table in candidates {
            match Names::new(&table.names).find_ids(reading, &|_| false) {
                Ok(_) => return Ok(table),
                Err(problem) if table.names.len() > closest.0 => {
                    closest = (table.names.len(), problem);
                }
                Err(_) => {}
            }
        }
    }
    let is_quoted_row = first.starts_with(b"\"") && first.iter().any(|b| b"\t;,|".contains(b));
    match (closest, faults.into_iter().next()) {
        ((0, _), Some(fault)) => Err(fault),
        ((0 | 1, _), _) => Err(if is_quoted_row { QUOTED_ROWS } else { NO_SEPARATOR }.into()),
        ((_, problem), _) if by_number => Err(Fault(problem)),
        ((_, problem), _) => Err(Fault(format!(
            "{problem}; without a header, give the numbers of the columns, as in --post 1 --user 2"
        ))),
    }
}

/// A row with the number of its last line.
type Located = (Row, u64);

/// The first rows that are not blank, and the fault that has ended them.
fn first_rows(source: &Source, dialect: Dialect) -> Result<(Vec<Located>, Option<Fault>), Fault> {
    let (mut text, mut rows) = (source.text()?, Vec::new());
    while rows.len() < HEADER_ROWS_MAX {
        let mut row = Row::default();
        match dialect.read(&mut text, &mut row) {
            Ok(Some(_)) if super::is_filler(&row) => {}
            Ok(Some(_)) => rows.push((row, text.number)),
            Ok(None) => break,
            Err(fault) => return Ok((rows, Some(fault))),
        }
    }
    Ok((rows, None))
}

/// Leaves out the rows that are data, although values such as `Post` and `User` make them look like a header.
fn possible_headers(rows: &[Located]) -> impl Iterator<Item = &Located> {
    let is_data = |index: usize| {
        let (above, row, below) = (&rows[..index], &rows[index].0, &rows[index + 1..]);
        // A title above the header has fewer cells, or empty ones.
        let is_full = |(other, _): &Located| {
            other.len() == row.len() && other.cells().all(|cell| cell.value().is_some())
        };
        (row.cells().any(has_digit) && above.iter().any(is_full))
            || below.iter().any(|(other, _)| shares_names(row, other))
    };
    (0..rows.len()).filter(move |&index| !is_data(index)).map(|index| &rows[index])
}

/// Whether two different rows have the same two names of columns as values. Equal rows may be a repeated header.
fn shares_names(row: &Row, other: &Row) -> bool {
    let pairs = || row.cells().zip(other.cells()).map(|(cell, other)| (cell.text, other.text));
    let shared = pairs().filter(|(text, other)| text == other && names::is_known(text));
    row.len() == other.len() && shared.count() >= 2 && pairs().any(|(text, other)| text != other)
}

fn has_digit(cell: Cell<'_>) -> bool {
    cell.text.bytes().any(|byte| byte.is_ascii_digit())
}

/// The table for a user who gives columns by number. It may still have a header.
fn numbered(dialect: Dialect, rows: &[Located]) -> Option<Table> {
    let (first, end) = rows.first()?;
    let second = rows.get(1).map(|(row, _)| row);
    let is_name = |cell: Cell<'_>| cell.form != Form::Null && !has_digit(cell);
    let is_above_numbers = |second: &Row| second.cells().any(|cell| is_digits(cell.text));
    // pandas names columns that have no name 0, 1, 2 and so on.
    let is_counted = first.cells().zip(0..).all(|(cell, number)| cell.text.parse() == Ok(number));
    let is_header = is_counted
        || first.cells().any(|cell| names::is_known(cell.text))
        || (first.cells().all(is_name) && second.is_some_and(is_above_numbers));
    Some(match is_header {
        true => Table::with_header(dialect, first, *end),
        false => Table::without_header(dialect, first.len()),
    })
}
