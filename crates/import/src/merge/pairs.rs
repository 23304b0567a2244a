//! Reads the table of old and new ids for `likewise merge`.
//!
//! A table of likes has two ids in each row too. So the old id takes the place of the post, and the new id that of the
//! user. Unlike an import, a merge refuses the whole file if one row is wrong.

use std::io::BufRead;

use encoding_rs::Encoding;

use crate::Fault;
use crate::cells::id::Evidence;
use crate::cells::names::Names;
use crate::cells::row::Row;
use crate::cells::words::words_of;
use crate::doubt::{Doubt, excerpt};
use crate::merge::pairs::slips::Slips;
use crate::merge::size::{LINES_MAX_DEFAULT, Size};
use crate::reading::{Ids, Quoting, Reading, encoding};
use crate::rows::table::Table;
use crate::source::Source;

mod slips;

/// The names of the two columns. Case and punctuation don't matter.
pub(crate) const HEADERS: &[[&str; 2]] = &[
    ["old", "new"],
    ["old_id", "new_id"],
    ["old_url", "new_url"],
    ["from", "to"],
    ["source", "target"],
];

const ADD_HEADER: &str = "add a header that names two columns `old` and `new`";

// What the user says about a file of pairs.
#[expect(missing_docs, reason = "clap would show the comment as the help of the command")]
#[derive(Debug, clap::Args)]
pub struct PairsReading {
    /// How to read the ids of the file, if the command can't detect that
    #[arg(long, value_name = "HOW")]
    pub ids: Option<Ids>,
    /// How the file escapes special characters, if the command can't detect that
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

/// Reads all pairs of a file.
///
/// # Errors
/// If the file is too large or has no pairs, a row is no pair, or an id can be read in two ways.
pub fn read(source: &Source, reading: &PairsReading) -> Result<Vec<Pair>, Fault> {
    check_text(source, reading)?;
    let header = find_header(source, reading)?;
    let header_lines = header.as_ref().map_or(0, |(table, _)| table.header_lines);
    let table = header.map_or_else(|| without_header(source, reading), Ok);
    match table.and_then(|(table, columns)| read_rows(source, reading, &table, columns)) {
        Ok(pairs) => Ok(pairs),
        Err(fault) => Err(Slips::of(source, header_lines)?.cause().unwrap_or(fault)),
    }
}

/// The warning about ids that may end with a comment, or with the semicolon of their line. They are valid ids, so they are
/// used as they are.
#[must_use]
pub fn warning(pairs: &[Pair], reading: &PairsReading) -> Option<String> {
    let has_comment = |pair: &&Pair| pair.new.contains(" # ") && !pair.old.contains('#');
    let has_semicolon = |pair: &Pair| pair.old.ends_with(';') != pair.new.ends_with(';');
    let (pair, problem) = if let Some(pair) = pairs.iter().find(has_comment) {
        let id = excerpt(&pair.new);
        (
            pair,
            format!(
                "the new id is all of {id}, because a file of ids has no comments; remove the comment"
            ),
        )
    } else {
        let pair = pairs.first().filter(|_| pairs.iter().all(has_semicolon))?;
        let id = excerpt(if pair.new.ends_with(';') { &pair.new } else { &pair.old });
        (
            pair,
            format!(
                "the lines end with a semicolon, which becomes part of the id {id}; remove the semicolons"
            ),
        )
    };
    let line = pair.line.filter(|_| reading.ids.is_none())?;
    Some(format!("warning: line {line}: {problem}, or add --ids exact if the id is right"))
}

fn read_rows(
    source: &Source,
    reading: &PairsReading,
    table: &Table,
    columns: [usize; 2],
) -> Result<Vec<Pair>, Fault> {
    let style_of = |column: usize| {
        let mut evidence = Evidence::default();
        for_each_row(source, table, |row| {
            evidence.add(row.cell(column));
            Ok(())
        })?;
        let style = evidence.style(&table.names[column], table.is_padded, reading.ids);
        style.map_err(|doubt| undecided(&doubt))
    };
    let [old_column, new_column] = columns;
    let old_style = style_of(old_column)?;
    let new_style = style_of(new_column)?;
    let mut pairs = Vec::new();
    for_each_row(source, table, |row| {
        if table.header_lines == 0 && (2..row.len()).any(|column| is_filled(row, column)) {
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
    if text.has_ended()? {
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
        let mut names = Names::new(&table.names);
        let columns = [names.given(old).map_err(Fault)?, names.given(new).map_err(Fault)?];
        let is_pair = |row: &&Row| columns.iter().all(|&column| is_filled(row, column));
        if let Some(row) = table.above.iter().find(is_pair) {
            return Err(Fault(format!(
                "line {} may be a pair, but is above the header in line {}; begin the file with the header `old,new`",
                row.number, table.header_lines
            )));
        }
        return without_doubts(table, columns).map(Some);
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
    without_doubts(table, [0, 1])
}

fn with_columns(source: &Source, reading: &PairsReading, names: [&str; 2]) -> Result<Table, Fault> {
    let [post, user] = names.map(|name| Some(name.to_owned()));
    Table::of(source, &Reading { post, user, ..reading.into() })
}

/// The table with its two columns, unless one of those columns can be read in two ways.
pub(crate) fn without_doubts(
    table: Table,
    columns: [usize; 2],
) -> Result<(Table, [usize; 2]), Fault> {
    match table.doubts.iter().find(|(column, _)| columns.contains(column)) {
        Some((_, doubt)) => Err(undecided(doubt)),
        None => Ok((table, columns)),
    }
}

/// Passes each row of data to `visit`, and adds the number of the line to a problem.
fn for_each_row(
    source: &Source,
    table: &Table,
    mut visit: impl FnMut(&Row) -> Result<(), String>,
) -> Result<(), Fault> {
    let mut text = source.text()?;
    let mut row = Row::default();
    while table.read(&mut text, &mut row)? {
        if let Some(problem) = row.problem.take().or_else(|| visit(&row).err()) {
            return Err(Fault(format!("line {}: {problem}", row.number)));
        }
    }
    Ok(())
}

/// Below a header such as `new_slug,old_slug`, the usual order of the columns would merge each pair backwards.
fn may_be_reversed_header(first: &str, second: &str) -> bool {
    let has_word = |name: &str, wanted: &str| words_of(name).iter().any(|word| word == wanted);
    has_word(first, "new") && has_word(second, "old")
}

fn is_filled(row: &Row, column: usize) -> bool {
    !row.cell(column).text.trim_ascii().is_empty()
}

fn undecided(doubt: &Doubt) -> Fault {
    doubt.text().trim_end().into()
}
