//! Reads the table of old and new ids for `likewise merge`.
//!
//! A table of likes has two ids in each row too. So the old id takes the place of the post, and the new id that of the
//! user. Unlike an import, a merge refuses the whole file if one row is wrong.

use std::io::BufRead;

use encoding_rs::Encoding;

use crate::cells::id::Evidence;
use crate::cells::names::Names;
use crate::cells::row::Row;
use crate::cells::words::words_of;
use crate::doubt::Doubt;
use crate::fault::Fault;
use crate::merge::size::{LINES_MAX_DEFAULT, Size};
use crate::reading::{Ids, Quoting, Reading, encoding};
use crate::rows::table::Table;
use crate::rows::table::quoting::Marks;
use crate::source::Source;

/// The names of the two columns. Case and punctuation don't matter.
const HEADERS: &[[&str; 2]] = &[
    ["old", "new"],
    ["old_id", "new_id"],
    ["old_url", "new_url"],
    ["from", "to"],
    ["source", "target"],
    ["source", "destination"],
    ["source_url", "target_url"],
    ["origin", "target"],
    ["redirect_from", "redirect_to"],
    ["old_path", "new_path"],
];

const ADD_HEADER: &str = "add a header that names two columns `old` and `new`";

// What the user says about a file of pairs.
#[expect(missing_docs, reason = "clap would show the comment as the help of the command")]
#[derive(Debug, clap::Args)]
pub struct PairsReading {
    /// How to read the ids of the file, if the command can't detect that
    #[arg(long, value_name = "HOW")]
    pub ids: Option<Ids>,
    /// How the file protects special characters, if its quotes or backslashes leave a doubt
    #[arg(long, value_name = "HOW")]
    pub quoting: Option<Quoting>,
    /// Encoding of the file, such as windows-1252, if it is neither UTF-8 nor UTF-16
    #[arg(long, value_name = "NAME", value_parser = encoding)]
    pub encoding: Option<&'static Encoding>,
    /// Refuse a file with more lines than this, because each pair takes about 400 bytes of memory
    #[arg(long, value_name = "COUNT", default_value_t = LINES_MAX_DEFAULT)]
    pub lines_max: u64,
}

impl From<&PairsReading> for Reading {
    fn from(&PairsReading { ids, quoting, encoding, .. }: &PairsReading) -> Self {
        Self { ids, quoting, encoding, ..Self::default() }
    }
}

/// An id, and the id that gets its likes.
#[derive(Debug)]
pub struct Pair {
    /// The id that gives up its likes.
    pub old: String,
    /// The id that gets the likes.
    pub new: String,
    /// The line of the file, unless the pair is from the command line.
    pub line: Option<u64>,
}

/// Whether a file may have more columns than those of the two ids.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Further {
    BelowHeader,
    Never,
}

/// Reads all pairs of a file.
///
/// # Errors
/// If the file is too large or has no pairs, a row is no pair, or an id can be read in two ways.
pub fn read(source: &Source, reading: &PairsReading) -> Result<Vec<Pair>, Fault> {
    check_text(source, reading)?;
    let pairs = of_table(source, reading, Further::BelowHeader)?;
    match reading.ids {
        None => check_ends(&pairs).map(|()| pairs),
        Some(_) => Ok(pairs),
    }
}

pub(crate) fn of_table(
    source: &Source,
    reading: &PairsReading,
    further: Further,
) -> Result<Vec<Pair>, Fault> {
    let (table, columns) =
        find_header(source, reading)?.map_or_else(|| without_header(source, reading), Ok)?;
    read_rows(source, reading, &table, columns, further)
}

/// Refuses ids that may end with a comment, or with the semicolon of their line.
fn check_ends(pairs: &[Pair]) -> Result<(), Fault> {
    let has_comment = |pair: &&Pair| pair.new.contains(" # ") && !pair.old.contains('#');
    let has_semicolon = |pair: &Pair| pair.old.ends_with(';') != pair.new.ends_with(';');
    let (pair, what) = match (pairs.iter().find(has_comment), pairs.first()) {
        (Some(pair), _) => (pair, "a comment"),
        (_, Some(pair)) if pairs.iter().all(has_semicolon) => (pair, "a semicolon"),
        _ => return Ok(()),
    };
    Err(Fault(format!(
        "line {} ends with {what}, which would become part of an id; remove it, or add --ids exact if the id is right",
        pair.line.unwrap_or_default()
    )))
}

fn read_rows(
    source: &Source,
    reading: &PairsReading,
    table: &Table,
    columns: [usize; 2],
    further: Further,
) -> Result<Vec<Pair>, Fault> {
    let style_of = |column: usize| {
        let mut evidence = Evidence::default();
        let marks = for_each_row(source, table, |row| {
            evidence.add(row.cell(column));
            Ok(())
        })?;
        if let Some(doubt) = marks.doubt(table, column) {
            return Err(undecided(&doubt));
        }
        let style = evidence.style(&table.names[column], table.is_padded, reading.ids);
        style.map_err(|doubt| undecided(&doubt))
    };
    let [old_column, new_column] = columns;
    let old_style = style_of(old_column)?;
    let new_style = style_of(new_column)?;
    let mut pairs = Vec::new();
    for_each_row(source, table, |row| {
        let has_further = (0..row.len()).any(|at| !columns.contains(&at) && is_filled(row, at));
        if has_further && further == Further::Never {
            return Err("it has more than two fields".to_owned());
        }
        if has_further && table.header_lines == 0 {
            return Err(format!("it has more than two fields; {ADD_HEADER}"));
        }
        if table.header_lines == 0 && !is_filled(row, new_column) {
            return Err(format!(
                "it has no new id; if the line is a title, {ADD_HEADER} below the title"
            ));
        }
        let old = old_style.read("old id", row.cell(old_column))?.into_owned();
        let new = new_style.read("new id", row.cell(new_column))?.into_owned();
        if table.header_lines == 0 && pairs.is_empty() && may_be_reversed_header(&old, &new) {
            return Err(format!(
                "it may be a header that has the new id first; if so, change it to `new,old`; if it is a pair, {ADD_HEADER}"
            ));
        }
        pairs.push(Pair { old, new, line: Some(row.number) });
        Ok(())
    })?;
    if pairs.is_empty() { Err("it has a header, but no pairs".into()) } else { Ok(pairs) }
}

/// Measures the text, which can be far larger than a compressed file.
fn check_size(source: &Source, lines_max: u64) -> Result<(), Fault> {
    let mut size = Size::new(lines_max);
    let mut input = source.text()?.input;
    loop {
        let block = input.fill_buf()?;
        if block.is_empty() {
            return Ok(());
        }
        size.add(block)?;
        let bytes = block.len();
        input.consume(bytes);
    }
}

/// Finds the faults that have nothing to do with columns, such as a wrong encoding.
pub(crate) fn check_text(source: &Source, reading: &PairsReading) -> Result<(), Fault> {
    check_size(source, reading.lines_max)?;
    let mut text = source.text()?;
    if text.head.trim_ascii().is_empty() {
        return Err("it is empty".into());
    }
    while text.line()?.is_some() {}
    Ok(())
}

/// The form of the table, and the columns of the old and the new id, if the table has one of the [`HEADERS`].
fn find_header(
    source: &Source,
    reading: &PairsReading,
) -> Result<Option<(Table, [usize; 2])>, Fault> {
    for &[old, new] in HEADERS {
        let Ok(table) = with_columns(source, reading, [old, new]) else { continue };
        // Names are compared without their punctuation, so the addresses `/old,/new` would pass for a header.
        if table.names.iter().any(|name| name.starts_with('/')) {
            continue;
        }
        let mut names = Names::new(&table.names);
        let columns = [names.given(old).map_err(Fault)?, names.given(new).map_err(Fault)?];
        let is_pair = |row: &&Row| columns.iter().all(|&column| is_filled(row, column));
        if let Some(row) = table.above.iter().find(is_pair) {
            return Err(Fault(format!(
                "line {} may be a pair, but is above the header in line {}; begin the file with the header `old,new`",
                row.number, table.header_lines
            )));
        }
        return Ok(Some((table, columns)));
    }
    Ok(None)
}

/// The import guesses whether the first row is a header. Here a wrong guess would leave out a pair, while an unknown header
/// only adds an old id without likes.
fn without_header(source: &Source, reading: &PairsReading) -> Result<(Table, [usize; 2]), Fault> {
    let mut table = with_columns(source, reading, ["1", "2"])?;
    table.header_lines = 0;
    table.is_padded = false;
    table.names = (1..=table.names.len()).map(|number| number.to_string()).collect();
    Ok((table, [0, 1]))
}

fn with_columns(source: &Source, reading: &PairsReading, names: [&str; 2]) -> Result<Table, Fault> {
    let [post, user] = names.map(|name| Some(name.to_owned()));
    Table::of(source, &Reading { post, user, ..reading.into() })
}

/// Passes each row of data to `visit`, and adds the number of the line to a problem.
fn for_each_row(
    source: &Source,
    table: &Table,
    mut visit: impl FnMut(&Row) -> Result<(), String>,
) -> Result<Marks, Fault> {
    let mut rows = table.rows(source)?;
    let mut row = Row::default();
    while rows.read(&mut row)? {
        if let Some(problem) = row.problem.take().or_else(|| visit(&row).err()) {
            return Err(Fault(format!("line {}: {problem}", row.number)));
        }
    }
    Ok(rows.marks)
}

/// Below a header such as `new_slug,old_slug`, the usual order of the columns would merge each pair backwards.
fn may_be_reversed_header(first: &str, second: &str) -> bool {
    let has_word = |name: &str, wanted: &str| words_of(name).iter().any(|word| word == wanted);
    !first.starts_with('/') && has_word(first, "new") && has_word(second, "old")
}

fn is_filled(row: &Row, column: usize) -> bool {
    !row.cell(column).text.trim_ascii().is_empty()
}

fn undecided(doubt: &Doubt) -> Fault {
    doubt.text().trim_end().into()
}
