//! Reads a list of redirects that is a table with a header, as plugins and shops export it.

use crate::Fault;
use crate::redirects::line::without_ending;
use crate::redirects::rule::{Redirect, Skip, is_permanent, no_status};
use crate::row::{Form, Row};
use crate::source::Source;
use crate::table::Table;
use crate::words::simplified;

/// The names of the two columns, besides those that a file of ids can have.
pub(super) const HEADERS: &[[&str; 2]] = &[
    ["source", "destination"],
    ["source_url", "target_url"],
    ["origin", "target"],
    ["redirect_from", "redirect_to"],
    ["old_path", "new_path"],
];

/// The simplified names of the columns that can have a status. All further columns are ignored.
const STATUS: [&str; 5] = ["status", "statuscode", "code", "type", "redirecttype"];

/// Passes the number of each row and its redirect to `visit`. A comment has no redirect.
pub(super) fn read(
    source: &Source,
    table: &Table,
    [old, new]: [usize; 2],
    mut visit: impl FnMut(u64, Result<Option<Redirect<'_>>, String>),
) -> Result<(), Fault> {
    let is_status = |&column: &usize| STATUS.contains(&&*simplified(&table.names[column]));
    let statuses = Vec::from_iter((0..table.names.len()).filter(is_status));
    let mut text = source.text()?;
    let mut row = Row::default();
    while table.read(&mut text, &mut row)? {
        let is_comment =
            row.cell(0).text.trim_ascii_start().starts_with('#') && row.cell(0).form == Form::Bare;
        let statuses = || statuses.iter().map(|&column| field(&row, column));
        let read = if is_comment {
            Ok(None)
        } else if let Some(problem) = &row.problem {
            Err(problem.clone())
        } else if let Some(status) = statuses().find(|status| is_garbled(status)) {
            Err(no_status(status))
        } else if statuses().any(|status| is_permanent(status) == Some(false)) {
            Ok(Some(Redirect::Skipped(Skip::NotPermanent)))
        } else if [old, new].iter().any(|&column| row.cell(column).form == Form::Broken) {
            Err("an address has a stray quote or backslash".to_owned())
        } else {
            Ok(Some(Redirect::of(field(&row, old), field(&row, new))))
        };
        visit(row.number, read);
    }
    Ok(())
}

/// Whether a field begins like a status code, but is none. These columns can also hold flags, and words such as `active`.
fn is_garbled(status: &str) -> bool {
    status.len() > 1 && status.starts_with(char::is_numeric) && is_permanent(status).is_none()
}

fn field(row: &Row, column: usize) -> &str {
    let cell = row.cell(column);
    if cell.form == Form::Bare { without_ending(cell.text) } else { cell.text.trim_ascii() }
}
