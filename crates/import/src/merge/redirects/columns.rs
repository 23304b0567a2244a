//! Reads a list of redirects that is a table with a header, as plugins and shops export it.

use crate::Fault;
use crate::cells::names::Names;
use crate::cells::row::{Form, Row};
use crate::cells::words::{is_null, simplified};
use crate::merge::address::begins_address;
use crate::merge::pairs::{self, PairsReading};
use crate::merge::redirects::effect::Effect;
use crate::merge::redirects::line::without_ending;
use crate::merge::redirects::rule::{Redirect, Skip, check_unquoted};
use crate::merge::redirects::setting::Setting;
use crate::rows::table::Table;
use crate::source::Source;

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
/// A header is no comment, has no address, and stands above all addresses. But its first name may be `#`.
pub(super) fn find(
    source: &Source,
    reading: &PairsReading,
) -> Result<Option<(Table, [usize; 2])>, Fault> {
    let has_address =
        |row: &Row| row.cells().flat_map(|cell| cell.text.split_whitespace()).any(begins_address);
    let choose = |rows: &[&Row]| {
        let mut above_addresses =
            rows.iter().take_while(|row| begins_with_hash(row) || !has_address(row));
        above_addresses.position(|row| {
            let is_comment = begins_with_hash(row) && row.cell(0).text.trim_ascii() != "#";
            !is_comment && address_columns(row.cells().map(|cell| cell.text)).is_some()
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
    for (column, values) in survey(source, table)?.into_iter().enumerate() {
        if addresses.contains(&column) {
            continue;
        }
        let is_status = values.has_redirect_status && !values.has_other_text;
        match Setting::named(&names.all[column]).or_else(|| is_status.then_some(Setting::Sort)) {
            Some(setting) => settings.push((column, setting)),
            None if values.has_any => unread.push(names.typed(column)),
            None => {}
        }
    }
    let mut text = source.text()?;
    let mut row = Row::default();
    while table.read(&mut text, &mut row)? {
        if begins_with_hash(&row) {
            // Nothing tells a title such as `#1 tip` from a row that somebody has turned into a comment.
            if row.cells().any(|cell| begins_address(cell.text.trim_ascii())) {
                visit(row.number, Ok(Redirect::skipped(Skip::MayBeComment)));
            }
            continue;
        }
        let effects =
            settings.iter().map(|&(column, setting)| (setting.effect(field(&row, column)), column));
        let against = effects.max().filter(|(effect, _)| *effect != Effect::Permanent);
        let against = against.map(|(effect, column)| {
            let value = field(&row, column).to_owned();
            (effect, Skip::Setting { column: names.typed(column), value })
        });
        visit(row.number, redirect_in(&row, addresses, against));
    }
    Ok(unread)
}

/// Which sorts of values a column has.
#[derive(Clone, Copy, Default)]
struct Values {
    has_any: bool,
    /// Whether some value is a status such as 301 or 302.
    has_redirect_status: bool,
    /// Whether some value is no status at all.
    has_other_text: bool,
}

fn survey(source: &Source, table: &Table) -> Result<Vec<Values>, Fault> {
    let mut columns = vec![Values::default(); table.names.len()];
    let mut text = source.text()?;
    let mut row = Row::default();
    while table.read(&mut text, &mut row)? {
        if begins_with_hash(&row) {
            continue;
        }
        for (column, values) in columns.iter_mut().enumerate() {
            let value = field(&row, column);
            let status = Effect::of_status(value);
            values.has_any |= row.cell(column).value().is_some();
            values.has_redirect_status |= status.is_some_and(Effect::redirects);
            values.has_other_text |= status.is_none() && !is_null(value);
        }
    }
    Ok(columns)
}

/// `against` has the effect of a setting that keeps the row from moving likes, and the reason.
fn redirect_in(
    row: &Row,
    addresses: [usize; 2],
    against: Option<(Effect, Skip)>,
) -> Result<Redirect<'_>, String> {
    if let Some(problem) = &row.problem {
        return Err(problem.clone());
    }
    let [old, new] = addresses.map(|column| field(row, column));
    let redirect = Redirect::of(old, new);
    if let Some((effect, skip)) = against {
        return Ok(redirect.with_effect(effect, skip));
    }
    for column in addresses {
        match row.cell(column).form {
            Form::Broken => return Err("an address has a stray quote or backslash".to_owned()),
            Form::Bare if redirect.skip.is_none() => check_unquoted(field(row, column))?,
            _ => {}
        }
    }
    Ok(redirect)
}

fn begins_with_hash(row: &Row) -> bool {
    let first = row.cell(0);
    first.form == Form::Bare
        && first.text.trim_start_matches([' ', '\t', '\u{feff}']).starts_with('#')
}

fn field(row: &Row, column: usize) -> &str {
    let cell = row.cell(column);
    if cell.form == Form::Bare { without_ending(cell.text) } else { cell.text.trim_ascii() }
}
