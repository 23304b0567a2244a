//! Decides from the whole table whether its quotes and backslashes protect text or are text.
//!
//! | writer | `a\b` | `"a"` | a line break |
//! |---|---|---|---|
//! | CSV with any separator: pandas, DuckDB, spreadsheets | `a\b` | `"""a"""` | in quotes |
//! | PostgreSQL's `COPY`, `mysql --batch` | `a\\b` | `"a"` | `\n` |
//! | MySQL's `INTO OUTFILE` | `"a\\b"` | `"\"a\""` | in quotes |
//! | `sqlite3`, `psql -A` | `a\b` | `"a"` | as it is, which breaks the row |
//!
//! Each writer leaves marks that the others never leave. Where the marks don't decide, the column gets a doubt.
//!
//! The output of `sqlite3` and `psql -A` can still be misread: if all its backslashes come in pairs, or if all ids of a
//! column begin and end with a quote.

use crate::Fault;
use crate::cells::row::{Cell, Form, Row};
use crate::doubt::{Doubt, excerpt};
use crate::reading::Quoting;
use crate::rows::table::{Table, is_filler};
use crate::source::Source;

/// Sets the quoting of a table, and its doubts.
pub(super) fn decide(
    table: &mut Table,
    source: &Source,
    given: Option<Quoting>,
) -> Result<(), Fault> {
    let is_csv = matches!(table.dialect.separator, "," | ";") || table.has_quoted_header;
    if let Some(quoting) = given {
        let has_quotes = quoting == Quoting::Quotes || (quoting == Quoting::Backslashes && is_csv);
        table.dialect.quote = table.dialect.quote.filter(|_| has_quotes);
        table.dialect.has_escapes = quoting == Quoting::Backslashes;
        return Ok(());
    }
    // In CSV, only backslashes can change the decision. Searching for one is much faster than splitting the rows.
    if is_csv && source.text()?.lacks(b'\\') {
        return Ok(());
    }
    let mut marks = Marks::of(table, source)?;
    if is_csv {
        table.dialect.has_escapes = marks.has_escaped_quote && !marks.has_stray;
        if marks.has_null && marks.has_pair && !marks.has_stray && !marks.has_escaped_quote {
            table.doubts.extend(marks.doubts(|column| &column.pair, ["backslashes", "quotes"]));
        }
        return Ok(());
    }
    let mut needed = marks.columns.iter().filter(|column| column.needed.is_some());
    let is_forced = marks.columns.iter().any(|column| column.has_quoted && !column.has_bare);
    if !marks.has_loose_quote && (needed.next().is_some() || is_forced) {
        return Ok(());
    }
    table.dialect.quote = None;
    table.doubts.extend(marks.doubts(|column| &column.needed, ["none", "quotes"]));
    if marks.has_loose_quote || marks.columns.iter().any(|column| column.has_quoted) {
        marks = Marks::of(table, source)?;
    }
    table.dialect.has_escapes = !marks.has_stray && (marks.has_null || marks.has_pair);
    if !marks.has_stray && !marks.has_null {
        // An id hardly ever has a tab, so `CORP\tester` and `\\host\backup` may be as they stand.
        let choices = ["none", "backslashes"];
        if marks.has_pair && marks.has_rare {
            table.doubts.extend(marks.doubts(|column| &column.pair, choices));
        } else if marks.has_pair || (table.dialect.separator == "\t" && !marks.has_rare) {
            table.doubts.extend(marks.doubts(|column| &column.control, choices));
        }
    }
    match marks.broken_row {
        Some(line) if !table.dialect.has_escapes => Err(Fault(format!(
            "line {line} is part of a row, so a value may have a line break; export the table as CSV, \
             or add --quoting none to read each line as a row"
        ))),
        _ => Ok(()),
    }
}

/// What a table shows about its writer.
#[derive(Default)]
struct Marks {
    columns: Vec<ColumnMarks>,
    /// A quote that a writer of CSV would not have left like that.
    has_loose_quote: bool,
    /// `\"` where it breaks the rules of CSV.
    has_escaped_quote: bool,
    /// `\N` as a field, or `\0`, as mysql writes a BIT that is not set.
    has_null: bool,
    /// `\\`.
    has_pair: bool,
    /// An escape such as `\b`, which is more likely the beginning of a name in a path.
    has_rare: bool,
    /// A backslash that begins no escape.
    has_stray: bool,
    /// The first line that looks like a part of a row.
    broken_row: Option<u64>,
}

/// The line and the text of a field.
type Example = Option<(u64, String)>;

#[derive(Clone, Default)]
struct ColumnMarks {
    has_quoted: bool,
    has_bare: bool,
    /// A field in quotes that a writer of CSV would have put in quotes.
    needed: Example,
    /// A field with `\t`, `\n` or `\r`.
    control: Example,
    /// A field with `\\`.
    pair: Example,
}

impl Marks {
    fn of(table: &Table, source: &Source) -> Result<Self, Fault> {
        let columns = table.names.len();
        let mut marks = Self { columns: vec![ColumnMarks::default(); columns], ..Self::default() };
        let (mut text, mut row, mut before) = (source.text()?, Row::default(), columns);
        loop {
            match table.read_fields(&mut text, &mut row) {
                Ok(Some(_)) if is_filler(&row) => continue,
                Ok(Some(_)) => {}
                Ok(None) => return Ok(marks),
                Err(fault) if table.dialect.quote.is_none() => return Err(fault),
                // If the table has quotes after all, the next pass finds the fault again.
                Err(_) => {
                    marks.has_loose_quote = true;
                    marks.has_escaped_quote |= row.text().contains("\\\"");
                    return Ok(marks);
                }
            }
            let is_special = row.text().bytes().any(|byte| matches!(byte, b'"' | b'\\'));
            for (column, cell) in row.cells().enumerate().take(columns) {
                marks.add_form(column, cell, row.number, table.dialect.separator);
                if is_special {
                    marks.add_text(column, cell, &row, table);
                }
            }
            let ends_with_time = || row.cell(row.len() - 1).text.contains(':');
            let is_rest = before < columns && before + row.len() - 1 == columns && ends_with_time();
            if is_rest || (row.len() == 1 && columns > 1 && !text.has_ended()?) {
                marks.broken_row.get_or_insert(row.number);
            }
            before = row.len();
        }
    }

    fn add_form(&mut self, column: usize, cell: Cell<'_>, line: u64, separator: &str) {
        let marks = &mut self.columns[column];
        marks.has_bare |= cell.form == Form::Bare && cell.value().is_some();
        self.has_loose_quote |= cell.form == Form::Broken;
        if cell.form == Form::Quoted {
            marks.has_quoted = true;
            // Excel adds quotes for a comma, and DuckDB for a number sign.
            let needs_quotes =
                |text: &str| text.contains(['"', ',', '#', '\n', '\r']) || text.contains(separator);
            if marks.needed.is_none() && needs_quotes(cell.text) {
                marks.needed = Some((line, format!("\"{}\"", cell.text.replace('"', "\"\""))));
            }
        }
    }

    fn add_text(&mut self, column: usize, cell: Cell<'_>, row: &Row, table: &Table) {
        if cell.form == Form::Bare && matches!(cell.text, "\\N" | "\\0") {
            self.has_null = true;
            return;
        }
        self.has_loose_quote |= cell.form == Form::Bare && cell.text.contains('"');
        self.has_escaped_quote |= cell.form == Form::Broken && cell.text.contains("\\\"");
        let example = || (row.number, cell.text.to_owned());
        let mut bytes = cell.text.bytes();
        while bytes.any(|byte| byte == b'\\') {
            match bytes.next() {
                Some(b'\\') => {
                    self.has_pair = true;
                    self.columns[column].pair.get_or_insert_with(example);
                }
                Some(b't' | b'n' | b'r') => {
                    self.columns[column].control.get_or_insert_with(example);
                }
                Some(b'b' | b'f' | b'v' | b'0') => self.has_rare = true,
                Some(b'"' | b'\'') if table.dialect.quote.is_some() => {}
                // The backslash may protect a separator, which is why the row has too many fields.
                None if row.len() > table.names.len() => self.has_pair = true,
                _ => self.has_stray = true,
            }
        }
    }

    /// A doubt for each column that has such an example, with two values of `--quoting`.
    fn doubts(
        &self,
        example: fn(&ColumnMarks) -> &Example,
        choices: [&str; 2],
    ) -> Vec<(usize, Doubt)> {
        let doubt = |(line, text): &(u64, String)| {
            let problem = format!(
                "{} in line {line} depends on which program wrote the table",
                excerpt(text)
            );
            choices.iter().fold(Doubt::new(problem), |doubt, &choice| {
                let writer = match choice {
                    "none" => "sqlite3 or psql -A",
                    "quotes" => "a writer of CSV",
                    _ => "mysql or COPY",
                };
                doubt.remedy(writer, [("--quoting", choice.to_owned())])
            })
        };
        let examples = self.columns.iter().map(example).enumerate();
        examples.filter_map(|(column, example)| Some((column, doubt(example.as_ref()?)))).collect()
    }
}
