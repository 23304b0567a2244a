//! Finds the separator and the header. **The header is the first row that has a column for the post and one for the user.**
//!
//! If the header looks like data, or data like a header, `plan/header.rs` says so.

use crate::cells::names::{self, Names};
use crate::cells::row::{Form, Row};
use crate::fault::Fault;
use crate::reading::{Quoting, Reading};
use crate::rows::table::records::{Dialect, Records};
use crate::rows::table::{SEPARATORS, Table, is_filler};
use crate::source::Source;

/// The rows in which a header is searched. Reports have a title or two above it.
const HEADER_ROWS_MAX: usize = 20;

const NO_SEPARATOR: &str =
    "its first lines have no separator; separate the fields by commas, tabs, semicolons or |";
const NO_SEPARATOR_AT_TOP: &str = "its first line has no separator; if it is a title, remove it, or name the columns in \
    place of their numbers; otherwise separate the fields by commas, tabs, semicolons or |";
const QUOTED_ROWS: &str =
    "each row is one field in quotes; import the file as it was before a spreadsheet saved it";
pub(super) const RETURNS: &str = "has a carriage return within the row; if that ends a line, convert the file with \
    tr '\\r' '\\n', and otherwise with tr -d '\\r'";

/// A row with the number of its last line.
type Located = (Row, u64);

/// A table, with the number of fields and the last line of the row below its header.
type Candidate = (Table, Option<(usize, u64)>);

/// The table as its beginning shows it.
pub(super) fn find(source: &Source, reading: &Reading) -> Result<Table, Fault> {
    let head = source.text()?.head;
    let first = head.split(|&byte| byte == b'\n').next().unwrap_or_default().trim_ascii();
    let has_single_quotes =
        matches!(first, [b'\'', .., b'\'']) && reading.quoting != Some(Quoting::None);
    let quote = Some(if has_single_quotes { '\'' } else { '"' });
    let by_number = names::are_numbers(reading);
    let (mut closest, mut closest_rank) = ((0, String::new()), (false, 0));
    let (mut faults, mut found) = (Vec::new(), Vec::new());
    for separator in SEPARATORS {
        let dialect = Dialect { separator, quote, has_escapes: false };
        let (mut rows, fault) = first_rows(source, dialect)?;
        faults.extend(fault);
        let usual_width = usual_width(&rows);
        for index in 0..rows.len().min(if by_number { 1 } else { HEADER_ROWS_MAX }) {
            let (row, end) = &rows[index];
            // A query that was pasted above its result names the columns too.
            if row.cell(0).text.split(' ').any(|word| word.eq_ignore_ascii_case("select"))
                && !by_number
            {
                continue;
            }
            let table = match by_number && !has_known_name(&rows) {
                true => Table::without_header(dialect, row.len()),
                false => Table::with_header(dialect, row, *end),
            };
            if let Err(problem) = Names::new(&table.names).find_ids(reading, &|_| false) {
                let rank = rank_as_header(&table.names, usual_width);
                if rank > closest_rank {
                    (closest, closest_rank) = ((table.names.len(), problem), rank);
                }
                continue;
            }
            if has_return(row) {
                return Err(Fault(format!("line {} {RETURNS}", row.number)));
            }
            let below = rows.get(index + 1).map(|(row, end)| (row.len(), *end));
            let data = rows.split_off(index + usize::from(table.header_lines > 0));
            let first_row = data.into_iter().next().map(|(row, _)| row);
            let above = rows.into_iter().take(index).map(|(row, _)| row).collect();
            found.push((Table { above, first_row, ..table }, below));
            break;
        }
    }
    let table = if by_number { found.into_iter().next() } else { first_header(found) };
    if let Some((table, _)) = table {
        return Ok(table);
    }
    let is_quoted_row = first.starts_with(b"\"") && first.iter().any(|b| b"\t;,|".contains(b));
    Err(match (closest, faults.into_iter().next()) {
        _ if memchr::memmem::find(first, b"::").is_some() => NO_SEPARATOR.into(),
        _ if first.contains(&b'\r') => Fault(format!("line 1 {RETURNS}")),
        ((0, _), Some(fault)) => fault,
        ((0 | 1, _), _) if is_quoted_row => QUOTED_ROWS.into(),
        ((0 | 1, _), _) => if by_number { NO_SEPARATOR_AT_TOP } else { NO_SEPARATOR }.into(),
        ((_, problem), _) if by_number => Fault(problem),
        ((_, problem), _) => Fault(format!(
            "{problem}; without a header, give the numbers of the columns, as in --post 1 --user 2"
        )),
    })
}

/// Whether a row has a carriage return outside quotes, so that it may be several rows.
pub(super) fn has_return(row: &Row) -> bool {
    row.cells().any(|cell| cell.form != Form::Quoted && cell.text.contains('\r'))
}

/// The most frequent number of fields among the rows that have several.
fn usual_width(rows: &[Located]) -> usize {
    let widths = || rows.iter().map(|(row, _)| row.len()).filter(|&width| width > 1);
    let frequency = |width: usize| widths().filter(|&other| other == width).count();
    widths().max_by_key(|&width| (frequency(width), width)).unwrap_or(1)
}

/// If no row is a header, the error offers the columns of the first row with the highest rank. A title has fewer fields
/// than the header. A row of data can have more, because of a stray separator, so such fields don't count.
fn rank_as_header(names: &[String], usual_width: usize) -> (bool, usize) {
    let filled = names.iter().rposition(|name| !name.is_empty()).map_or(1, |last| last + 1);
    (names.len() > 1, filled.min(usual_width))
}

/// Chooses between separators that each give a header. Joined exports can have different ones, so the first header wins.
///
/// But a title can name the columns too. Below a title is a row without its separator, or the real header.
fn first_header(candidates: Vec<Candidate>) -> Option<Candidate> {
    let headers: Vec<_> = candidates.iter().map(|(table, _)| table.header_lines).collect();
    candidates.into_iter().min_by_key(|(table, below)| {
        let is_title = below.is_some_and(|(fields, line)| fields == 1 || headers.contains(&line));
        (is_title, table.header_lines)
    })
}

/// The first rows that are not blank, and the fault that has ended them.
fn first_rows(source: &Source, dialect: Dialect) -> Result<(Vec<Located>, Option<Fault>), Fault> {
    let mut records = Records::new(dialect, source.text()?);
    let mut rows = Vec::new();
    while rows.len() < HEADER_ROWS_MAX {
        let mut row = Row::default();
        match records.read(&mut row) {
            Ok(true) if is_filler(&row) => {}
            Ok(true) => rows.push((row, records.text().number)),
            Ok(false) => break,
            Err(fault) => return Ok((rows, Some(fault))),
        }
    }
    Ok((rows, None))
}

/// Whether a table whose columns the user gives by number has a header all the same.
fn has_known_name(rows: &[Located]) -> bool {
    let [(first, _), later @ ..] = rows else { return false };
    // A column of types has a value such as `Post` in one row, and digits beside it.
    let has_number = first.cells().any(|cell| cell.text.parse::<u64>().is_ok());
    let is_repeated = |column: usize| {
        later.first().is_some_and(|(second, _)| {
            second.text() != first.text() && second.cell(column).text == first.cell(column).text
        })
    };
    let is_name = |column: usize| names::is_known(first.cell(column).text) && !is_repeated(column);
    !has_number && (0..first.len()).any(is_name)
}
