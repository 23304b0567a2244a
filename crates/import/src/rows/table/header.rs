//! Finds the separator and the header. **The header is the first row that has a column for the post and one for the user.**
//!
//! Only a [query or a title](super::title) that names the columns is passed over. If the header looks like data, `plan/header.rs` says so.

use crate::Fault;
use crate::cells::names::{self, Names};
use crate::cells::row::{Cell, Form, Row};
use crate::cells::template::Template;
use crate::cells::words::{has_digit, is_digits};
use crate::reading::{Quoting, Reading};
use crate::rows::table::Table;
use crate::rows::table::fields::Dialect;
use crate::rows::table::title::{lines_of_query, may_be_like, quotes_header};
use crate::source::Source;

/// The separators of fields.
pub(crate) const SEPARATORS: [&str; 5] = ["\t", ";", ",", "|", "::"];

/// The rows in which a header is searched. Reports have a title or two above it.
const HEADER_ROWS_MAX: usize = 20;

const NO_SEPARATOR: &str =
    "its first lines have no separator; separate the fields by commas, tabs, semicolons, | or ::";
const NO_SEPARATOR_AT_TOP: &str = "its first line has no separator; if it is a title, remove it, or name the columns in \
    place of their numbers; otherwise separate the fields by commas, tabs, semicolons, | or ::";
const QUOTED_ROWS: &str =
    "each row is one field in quotes; import the file as it was before a spreadsheet saved it";

/// The table as its beginning shows it. Whether it really has quotes is not known yet.
pub(super) fn find(source: &Source, reading: &Reading) -> Result<Table, Fault> {
    let text = source.text()?;
    let first = first_line(&text.head);
    let quote = quote_of(first, reading);
    let by_number = names::are_numbers(reading);
    if !by_number
        && let Some(query_lines) = lines_of_query(&String::from_utf8_lossy(&text.head))
        && let Some(table) = directly_below(query_lines, source, reading)?
    {
        return Ok(table);
    }
    let mut closest = (0, String::new());
    let mut closest_rank = (false, 0);
    let mut faults = Vec::new();
    let mut found = Vec::new();
    for separator in SEPARATORS {
        let dialect = Dialect { separator, quote, has_escapes: false };
        let (rows, fault) = first_rows(source, dialect)?;
        faults.extend(fault);
        let candidates: Vec<Table> = match by_number {
            true => numbered(dialect, &rows, reading).into_iter().collect(),
            false => rows.iter().map(|(row, end)| Table::with_header(dialect, row, *end)).collect(),
        };
        let usual_width = usual_width(&rows);
        for (index, table) in candidates.into_iter().enumerate() {
            match Names::new(&table.names).find_ids(reading, &|_| false) {
                Ok(ids) if !by_number && begins_title(&rows[index..], &ids) => {}
                Ok(_) => {
                    let below = rows.get(index + 1).map(|(row, end)| (row.len(), *end));
                    let above = rows.into_iter().take(index).map(|(row, _)| row).collect();
                    found.push((Table { above, ..table }, below));
                    break;
                }
                Err(problem) => {
                    let rank = rank_as_header(&table.names, usual_width);
                    if rank > closest_rank {
                        closest_rank = rank;
                        closest = (table.names.len(), problem);
                    }
                }
            }
        }
    }
    let table = if by_number { found.into_iter().next() } else { first_header(found) };
    if let Some((table, _)) = table {
        return Ok(table);
    }
    let is_quoted_row = first.starts_with(b"\"") && first.iter().any(|b| b"\t;,|".contains(b));
    match (closest, faults.into_iter().next()) {
        ((0, _), Some(fault)) => Err(fault),
        ((1, _), _) if by_number && !is_quoted_row => Err(NO_SEPARATOR_AT_TOP.into()),
        ((0 | 1, _), _) => Err(if is_quoted_row { QUOTED_ROWS } else { NO_SEPARATOR }.into()),
        ((_, problem), _) if by_number => Err(Fault(problem)),
        ((_, problem), _) => Err(Fault(format!(
            "{problem}; without a header, give the numbers of the columns, as in --post 1 --user 2"
        ))),
    }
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

/// The table whose header `choose` finds among the first rows, with the first separator for which it finds one.
pub(super) fn chosen(
    source: &Source,
    reading: &Reading,
    choose: impl Fn(&[&Row]) -> Option<usize>,
) -> Result<Option<Table>, Fault> {
    let quote = quote_of(first_line(&source.text()?.head), reading);
    for separator in SEPARATORS {
        let dialect = Dialect { separator, quote, has_escapes: false };
        let (rows, _) = first_rows(source, dialect)?;
        if let Some(index) = choose(&Vec::from_iter(rows.iter().map(|(row, _)| row))) {
            let (header, end) = &rows[index];
            return Ok(Some(Table::with_header(dialect, header, *end)));
        }
    }
    Ok(None)
}

fn first_line(head: &[u8]) -> &[u8] {
    head.split(|&byte| byte == b'\n').next().unwrap_or_default().trim_ascii()
}

/// The quote of a table that has this first line.
fn quote_of(first: &[u8], reading: &Reading) -> Option<&'static str> {
    let has_single_quotes = first.starts_with(b"'") && reading.quoting != Some(Quoting::None);
    Some(if has_single_quotes && first.ends_with(b"'") { "'" } else { "\"" })
}

/// The table whose header is the first row below a query of this many lines, if that row is a header.
fn directly_below(lines: u64, source: &Source, reading: &Reading) -> Result<Option<Table>, Fault> {
    let mut found = None;
    for separator in SEPARATORS {
        let dialect = Dialect { separator, quote: Some("\""), has_escapes: false };
        let as_header = |(row, end): &Located| {
            let table = Table::with_header(dialect, row, *end);
            let ids = Names::new(&table.names).find_ids(reading, &|_| false).ok()?;
            Some((table, columns_of(&ids)))
        };
        let (rows, _) = first_rows(source, dialect)?;
        let (above, below): (Vec<_>, Vec<_>) = rows.into_iter().partition(|(_, end)| *end <= lines);
        // If a query lacks its semicolon, the supposed query may take in the table below its first line.
        let has_table = above.windows(2).skip(1).any(|pair| {
            as_header(&pair[0]).is_some_and(|(_, id_columns)| may_be_like(&pair[1].0, &id_columns))
        });
        if has_table {
            return Ok(None);
        }
        if found.is_none()
            && let Some((table, _)) = below.first().and_then(as_header)
        {
            let above = above.into_iter().map(|(row, _)| row).collect();
            found = Some(Table { above, ..table });
        }
    }
    Ok(found)
}

fn columns_of(ids: &[Template]) -> Vec<usize> {
    ids.iter().flat_map(Template::indexes).collect()
}

/// Whether the first of these rows, which has the columns of the `ids`, begins a title that quotes one of the later rows.
fn begins_title(rows: &[Located], ids: &[Template]) -> bool {
    let rows: Vec<&Row> = rows.iter().map(|(row, _)| row).collect();
    let id_columns = columns_of(ids);
    (1..rows.len()).any(|header| quotes_header(&rows[..header], &id_columns, rows[header]))
}

/// A table, with the number of fields and the last line of the row below its header.
type Candidate = (Table, Option<(usize, u64)>);

/// Chooses between separators that each give a header. Joined exports can have different ones, so the first header wins.
///
/// But a title, such as a query, can name the columns too. Below a title is a row without its separator, or the real header.
fn first_header(candidates: Vec<Candidate>) -> Option<Candidate> {
    let headers: Vec<_> = candidates.iter().map(|(table, _)| table.header_lines).collect();
    candidates.into_iter().min_by_key(|(table, below)| {
        let is_title = below.is_some_and(|(fields, line)| fields == 1 || headers.contains(&line));
        (is_title, table.header_lines)
    })
}

/// A row with the number of its last line.
type Located = (Row, u64);

/// The first rows that are not blank, and the fault that has ended them.
fn first_rows(source: &Source, dialect: Dialect) -> Result<(Vec<Located>, Option<Fault>), Fault> {
    let mut text = source.text()?;
    let mut rows = Vec::new();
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

/// The table for a user who gives columns by number. It may still have a header.
fn numbered(dialect: Dialect, rows: &[Located], reading: &Reading) -> Option<Table> {
    let (first, end) = rows.first()?;
    let second = rows.get(1).map(|(row, _)| row);
    let without_header = Table::without_header(dialect, first.len());
    let ids = Names::new(&without_header.names).find_ids(reading, &|_| false).unwrap_or_default();
    let mut id_cells = ids.iter().flat_map(Template::indexes).map(|column| first.cell(column));
    // pandas names columns that have no name 0, 1, 2 and so on.
    let is_counted = first.cells().zip(0..).all(|(cell, number)| cell.text.parse() == Ok(number));
    let has_number_as_id = id_cells.any(|cell| is_digits(cell.text));
    let is_header = is_counted || (!has_number_as_id && has_names(first, second));
    let may_start_with_names = first.cells().all(is_word) || has_numbered_names(first);
    Some(match is_header {
        true => Table::with_header(dialect, first, *end),
        false => Table { may_start_with_names, ..without_header },
    })
}

/// Whether the first row has a usual name of a column, or only words above a row with a number.
fn has_names(first: &Row, second: Option<&Row>) -> bool {
    // A column of types has a value such as `Post` in row after row.
    let is_value = |column: usize| {
        second.is_some_and(|second| {
            second.text() != first.text() && second.cell(column).text == first.cell(column).text
        })
    };
    let is_known = |column: usize| names::is_known(first.cell(column).text) && !is_value(column);
    let is_above_numbers = second.is_some_and(|row| row.cells().any(|cell| is_digits(cell.text)));
    (0..first.len()).any(is_known) || (first.cells().all(is_word) && is_above_numbers)
}

/// Whether a row has the names that programs make up for columns, such as `Column1,Column2`. The column of the row numbers
/// may come first, without a name.
fn has_numbered_names(row: &Row) -> bool {
    let has_index = row.cell(0).text.is_empty();
    let names = || row.cells().skip(usize::from(has_index)).map(|cell| cell.text);
    let stem = names().next().unwrap_or_default().trim_end_matches(['0', '1']);
    let count_from =
        |first: usize| names().zip(first..).all(|(name, number)| name == format!("{stem}{number}"));
    (has_index || !stem.is_empty()) && (count_from(0) || count_from(1))
}

fn is_word(cell: Cell<'_>) -> bool {
    cell.form != Form::Null && !has_digit(cell.text)
}
