//! Reads the rows of a table with the crate `csv`.
//!
//! That crate does not tell whether a field was in quotes, and it drops a stray quote without a word. An import needs to
//! know both, because `NULL` is no user and `"NULL"` is one. So each field is compared with the text that it has come from.

use std::io::{self, Read};

use csv::{ReaderBuilder, StringRecord, Terminator};

use crate::cells::row::{COLUMNS_MAX, Form, Row};
use crate::cells::words::is_digits;
use crate::fault::Fault;
use crate::source::{Line, ROW_BYTES_MAX, Text};

/// The remedy for a quote that takes further rows.
pub(super) const OPEN_QUOTE: &str =
    "close or remove it; if the table protects no field by quotes, add --quoting none";

/// How a table separates and protects its fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Dialect {
    pub(super) separator: char,
    pub(super) quote: Option<char>,
    /// Whether a backslash begins an escape, such as `\t` or `\"`.
    pub(super) has_escapes: bool,
}

/// One pass over the lines of a table, whatever they hold.
pub(super) struct Records {
    dialect: Dialect,
    reader: csv::Reader<Lines>,
    record: StringRecord,
}

/// Gives the parser one line at a time, so that the lines of a row are known.
struct Lines {
    text: Text,
    /// The lines of the present row, how many of their bytes the parser has got, and the number of the first line.
    written: String,
    given: usize,
    first: u64,
    has_ended: bool,
}

impl Records {
    pub(super) fn new(dialect: Dialect, text: Text) -> Self {
        let mut builder = ReaderBuilder::new();
        builder.has_headers(false).flexible(true).terminator(Terminator::Any(b'\n'));
        builder.delimiter(dialect.separator as u8).quoting(dialect.quote.is_some());
        builder.quote(dialect.quote.unwrap_or_default() as u8);
        builder.escape(dialect.has_escapes.then_some(b'\\'));
        let lines = Lines { text, written: String::new(), given: 0, first: 0, has_ended: false };
        Self { dialect, reader: builder.from_reader(lines), record: StringRecord::new() }
    }

    pub(super) fn text(&self) -> &Text {
        &self.reader.get_ref().text
    }

    /// The last row as the file has it, with its line end.
    pub(super) fn written(&self) -> &str {
        &self.reader.get_ref().written
    }

    /// Reads the next row, which takes several lines if a field in quotes does. Returns `false` at the end of the text.
    pub(super) fn read(&mut self, row: &mut Row) -> Result<bool, Fault> {
        let lines = self.reader.get_mut();
        lines.written.clear();
        lines.given = 0;
        if !self.reader.read_record(&mut self.record).map_err(|error| Fault(error.to_string()))? {
            return Ok(false);
        }
        let Lines { written, first, has_ended, .. } = self.reader.get_ref();
        if *has_ended && written.ends_with('\n') {
            return Err(Fault(format!("a quote in line {first} is never closed; {OPEN_QUOTE}")));
        }
        if self.record.len() > COLUMNS_MAX {
            return Err(Fault(format!(
                "line {first} has more than {COLUMNS_MAX} fields; export fewer columns"
            )));
        }
        row.clear();
        row.number = *first;
        let mut rest = written.strip_suffix('\n').unwrap_or(written);
        for field in &self.record {
            let bytes = self.dialect.add(field, rest, row);
            rest = rest.get(bytes + 1..).unwrap_or_default();
        }
        Ok(true)
    }
}

impl Read for Lines {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.given == self.written.len() && !self.has_ended {
            self.add_line().map_err(|Fault(problem)| io::Error::other(problem))?;
        }
        let bytes = (&self.written.as_bytes()[self.given..]).read(buffer)?;
        self.given += bytes;
        Ok(bytes)
    }
}

impl Lines {
    fn add_line(&mut self) -> Result<(), Fault> {
        let begins_row = self.written.is_empty();
        if begins_row {
            self.first = self.text.number + 1;
        }
        match self.text.line()? {
            None => self.has_ended = true,
            // Each of several joined files can begin with a byte order mark.
            Some(Line::Whole(line)) if begins_row => match line.trim_start_matches('\u{feff}') {
                "\n" => {}
                line => self.written.push_str(line),
            },
            Some(Line::Whole(line)) if self.written.len() <= ROW_BYTES_MAX => {
                self.written.push_str(line);
            }
            Some(_) => {
                return Err(Fault(format!(
                    "the row in line {} is longer than {ROW_BYTES_MAX} bytes; close its quotes",
                    self.first
                )));
            }
        }
        Ok(())
    }
}

impl Dialect {
    /// Adds the field that the parser has made of the beginning of `rest`. Returns how many bytes the field has there.
    #[inline]
    fn add(self, field: &str, rest: &str, row: &mut Row) -> usize {
        let Some(quote) = self.quote.filter(|&quote| rest.bytes().next() == Some(quote as u8))
        else {
            let is_last = field.len() == rest.len();
            self.add_bare(if is_last { field.trim_end_matches('\r') } else { field }, row);
            return field.len();
        };
        // The parser drops only quotes and backslashes, so the first separator after the field's bytes ends the field.
        let mut bytes = rest.bytes();
        field.bytes().for_each(|wanted| _ = bytes.find(|&byte| byte == wanted));
        let length = rest.len() - bytes.skip_while(|&byte| byte != self.separator as u8).count();
        let written = rest[..length].trim_ascii_end();
        let inside = written[1..].strip_suffix(quote);
        let text = field.get(..field.len().saturating_sub(length - written.len()));
        match inside.zip(text) {
            Some((inside, _)) if self.has_escapes => add_escaped(Form::Quoted, inside, row),
            // Each quote of the text was written twice.
            Some((inside, text)) if inside.len() == text.len() + text.matches(quote).count() => {
                row.push(Form::Quoted, text);
            }
            _ => row.push(Form::Broken, written),
        }
        length
    }

    #[inline]
    fn add_bare(self, field: &str, row: &mut Row) {
        match (field.as_bytes(), self.quote) {
            // Only sqlite3 has single quotes, and puts each text into them.
            ([], _) | (b"NULL", Some('\'')) => row.push(Form::Null, ""),
            (b"\\N", _) if self.has_escapes => row.push(Form::Null, ""),
            _ if self.has_escapes => add_escaped(Form::Bare, field, row),
            // sqlite3 writes functions and blobs like that: `unistr('a\u000a')`, `X'00'`.
            (bytes, Some('\'')) if bytes.contains(&b'\'') => row.push(Form::Broken, field),
            // This formula keeps Excel from dropping zeros before a number.
            ([b'=', b'"', .., b'"'], Some(_)) if is_digits(&field[2..field.len() - 1]) => {
                row.push(Form::Quoted, &field[2..field.len() - 1]);
            }
            // The parser takes a quote after a space for text.
            ([b' ', ..], Some(quote)) if field.trim_ascii().starts_with(quote) => {
                match field.trim_ascii()[1..].split_once(quote) {
                    Some((inside, "")) => row.push(Form::Quoted, inside),
                    _ => row.push(Form::Broken, field),
                }
            }
            _ => row.push(Form::Bare, field),
        }
    }
}

/// Adds a field in which backslashes begin escapes, as mysql and PostgreSQL write them.
fn add_escaped(form: Form, field: &str, row: &mut Row) {
    let (mut text, mut letters) = (String::new(), field.chars());
    while let Some(letter) = letters.next() {
        text.push(match (letter == '\\').then(|| letters.next()) {
            None => letter,
            Some(Some('t')) => '\t',
            Some(Some('n')) => '\n',
            Some(Some('r')) => '\r',
            Some(Some('0')) => '\0',
            Some(Some(same @ ('\\' | '"' | '\'' | '\n'))) => same,
            Some(_) => return row.push(Form::Broken, field),
        });
    }
    row.push(form, &text);
}

impl std::fmt::Display for Dialect {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let protection = match (self.quote, self.has_escapes) {
            (Some(_), false) => "quotes",
            (Some(_), true) => "quotes and backslash escapes",
            (None, true) => "backslash escapes",
            (None, false) => "neither quotes nor escapes",
        };
        write!(f, "the separator {:?} and {protection}", self.separator.to_string())
    }
}
