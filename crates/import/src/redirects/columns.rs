//! Reads a list of redirects that is a table with a header, as plugins and shops export it.

use crate::Fault;
use crate::address::begins_address;
use crate::names::Names;
use crate::pairs::{self, PairsReading};
use crate::redirects::line::without_ending;
use crate::redirects::rule::{Redirect, Skip, check_unquoted};
use crate::redirects::setting::Setting;
use crate::row::{Form, Row};
use crate::source::Source;
use crate::table::Table;
use crate::words::simplified;

/// The names of the two columns, besides those that a file of ids can have.
const HEADERS: &[[&str; 2]] = &[
    ["source", "destination"],
    ["source_url", "target_url"],
    ["origin", "target"],
    ["redirect_from", "redirect_to"],
    ["old_path", "new_path"],
];

/// The table and its columns of the old and the new address, if the file has a header.
///
/// A header is no comment, has no address, and stands above all addresses.
pub(super) fn find(
    source: &Source,
    reading: &PairsReading,
) -> Result<Option<(Table, [usize; 2])>, Fault> {
    let has_address =
        |row: &Row| row.cells().flat_map(|cell| cell.text.split_whitespace()).any(begins_address);
    let choose = |rows: &[&Row]| {
        let mut above_addresses =
            rows.iter().take_while(|row| is_comment(row) || !has_address(row));
        above_addresses.position(|row| {
            !is_comment(row) && address_columns(row.cells().map(|cell| cell.text)).is_some()
        })
    };
    let Some(table) = Table::with_chosen_header(source, &reading.into(), choose)? else {
        return Ok(None);
    };
    let columns = address_columns(table.names.iter().map(String::as_str));
    columns.map(|columns| pairs::without_doubts(table, columns)).transpose()
}

fn address_columns<'a>(names: impl Iterator<Item = &'a str>) -> Option<[usize; 2]> {
    let names = Vec::from_iter(names.map(simplified));
    let column = |wanted: &str| names.iter().position(|name| *name == simplified(wanted));
    pairs::HEADERS.iter().chain(HEADERS).find_map(|[old, new]| Some([column(old)?, column(new)?]))
}

/// Passes the number of each row and its redirect to `visit`. Returns the names of the columns whose values were not read.
pub(super) fn read(
    source: &Source,
    table: &Table,
    addresses: [usize; 2],
    mut visit: impl FnMut(u64, Result<Redirect<'_>, String>),
) -> Result<Vec<String>, Fault> {
    let names = Names::new(&table.names);
    let (mut settings, mut unread) = (Vec::new(), Vec::new());
    for column in (0..table.names.len()).filter(|column| !addresses.contains(column)) {
        match Setting::named(&names.plain[column]) {
            Some(setting) => settings.push((column, setting)),
            None => unread.push((column, false)),
        }
    }
    let mut text = source.text()?;
    let mut row = Row::default();
    while table.read(&mut text, &mut row)? {
        if is_comment(&row) {
            continue;
        }
        for (column, has_values) in &mut unread {
            *has_values |= row.cell(*column).value().is_some();
        }
        let against =
            settings.iter().find(|(column, setting)| !setting.allows(field(&row, *column)));
        let skip = against.map(|(column, _)| Skip::Setting(table.names[*column].clone()));
        visit(row.number, redirect_in(&row, addresses, skip));
    }
    unread.retain(|(_, has_values)| *has_values);
    Ok(unread.into_iter().map(|(column, _)| names.typed(column)).collect())
}

fn redirect_in(
    row: &Row,
    addresses: [usize; 2],
    skip: Option<Skip>,
) -> Result<Redirect<'_>, String> {
    if let Some(problem) = &row.problem {
        return Err(problem.clone());
    }
    let [old, new] = addresses.map(|column| field(row, column));
    if let Some(skip) = skip {
        return Ok(Redirect::skipped(old, skip));
    }
    let redirect = Redirect::of(old, new);
    for column in addresses {
        match row.cell(column).form {
            Form::Broken => return Err("an address has a stray quote or backslash".to_owned()),
            Form::Bare if redirect.skip.is_none() => check_unquoted(field(row, column))?,
            _ => {}
        }
    }
    Ok(redirect)
}

fn is_comment(row: &Row) -> bool {
    let first = row.cell(0);
    first.form == Form::Bare
        && first.text.trim_start_matches([' ', '\t', '\u{feff}']).starts_with('#')
}

fn field(row: &Row, column: usize) -> &str {
    let cell = row.cell(column);
    if cell.form == Form::Bare { without_ending(cell.text) } else { cell.text.trim_ascii() }
}
