//! Splits the lines of a table into fields.
//!
//! Libraries for CSV don't tell whether a field was in quotes, and they take a stray quote without a word. An import needs
//! both: `NULL` is no user and `"NULL"` is one, and a stray quote swallows rows.

use crate::Fault;
use crate::cells::row::{COLUMNS_MAX, Form, Row};
use crate::cells::words::is_digits;
use crate::source::{Line, ROW_BYTES_MAX, Text};

/// How a table separates and protects its fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Dialect {
    pub(super) separator: &'static str,
    pub(super) quote: Option<&'static str>,
    /// Whether a backslash begins an escape, such as `\t` or `\"`.
    pub(super) has_escapes: bool,
}

/// How a row ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    Line,
    /// The file ends without a line end.
    File,
}

impl Dialect {
    /// Reads the next row, which takes several lines if a field in quotes does. `None` at the end of the text.
    pub(super) fn read(self, text: &mut Text, row: &mut Row) -> Result<Option<End>, Fault> {
        row.clear();
        row.number = text.number + 1;
        let mut is_in_quotes = false;
        loop {
            let number = row.number;
            let line = match text.line()? {
                None if is_in_quotes => {
                    return Err(Fault(format!(
                        "a quote in line {number} is never closed; close or remove it"
                    )));
                }
                None => return Ok(None),
                Some(Line::Whole(line)) if row.text().len() <= ROW_BYTES_MAX => line,
                Some(_) => {
                    return Err(Fault(format!(
                        "the row in line {number} is longer than {ROW_BYTES_MAX} bytes; close its quotes"
                    )));
                }
            };
            // Each of several joined files can begin with a byte order mark.
            let line = if is_in_quotes { line } else { line.trim_start_matches('\u{feff}') };
            is_in_quotes = self.split(line, is_in_quotes, row);
            if row.len() > COLUMNS_MAX {
                return Err(Fault(format!(
                    "line {number} has more than {COLUMNS_MAX} fields; export fewer columns"
                )));
            }
            if !is_in_quotes {
                return Ok(Some(if line.ends_with('\n') { End::Line } else { End::File }));
            }
        }
    }

    /// Adds the fields of a line to a row. Returns whether the line ends within quotes.
    fn split(self, line: &str, mut is_in_quotes: bool, row: &mut Row) -> bool {
        let content = line.trim_end_matches(['\n', '\r']);
        if !is_in_quotes && self.split_plain(content, row) {
            return false;
        }
        let mut rest = Some(content);
        while let Some(text) = rest.filter(|_| row.len() <= COLUMNS_MAX) {
            let inside = |quote| match std::mem::take(&mut is_in_quotes) {
                true => Some((quote, text)),
                false => Some((quote, text.trim_start_matches(' ').strip_prefix(quote)?)),
            };
            let Some((quote, inside)) = self.quote.and_then(inside) else {
                let field;
                (field, rest) = self.until_separator(text);
                let form = self.add_bare(field, row);
                row.finish(row.len(), form);
                continue;
            };
            let Some(after) = self.add_quoted(inside, quote, row) else {
                row.append(&line[content.len()..]);
                return true;
            };
            let extra;
            (extra, rest) = self.until_separator(after);
            if extra.trim_ascii().is_empty() {
                row.finish(row.len(), Form::Quoted);
            } else {
                row.append(quote);
                row.append(extra);
                row.finish(row.len(), Form::Broken);
            }
        }
        false
    }

    /// A shortcut for the usual line, which has neither quotes nor backslashes. Returns `false` for any other line, and
    /// then adds nothing.
    fn split_plain(self, line: &str, row: &mut Row) -> bool {
        let &[separator] = self.separator.as_bytes() else { return false };
        // Without an early exit, the compiler compares many bytes at once.
        let is_special =
            line.bytes().fold(false, |any, byte| any | (byte == b'"') | (byte == b'\\'));
        if is_special || self.quote == Some("'") || line.len() > COLUMNS_MAX {
            return false;
        }
        let mut start = 0;
        for field in line.as_bytes().split(|&byte| byte == separator) {
            let form = if field.is_empty() { Form::Null } else { Form::Bare };
            row.push(form, &line[start..start + field.len()]);
            start += field.len() + 1;
        }
        true
    }

    /// The text before the next separator, and the text after it.
    fn until_separator(self, text: &str) -> (&str, Option<&str>) {
        let (bytes, separator) = (text.as_bytes(), self.separator.as_bytes());
        let mut at = 0;
        while let Some(&byte) = bytes.get(at) {
            if byte == separator[0] && bytes[at + 1..].starts_with(&separator[1..]) {
                return (&text[..at], Some(&text[at + separator.len()..]));
            }
            at += if byte == b'\\' && self.has_escapes { 2 } else { 1 };
        }
        (text, None)
    }

    fn add_bare(self, mut field: &str, row: &mut Row) -> Form {
        let null = if self.quote == Some("'") {
            "NULL"
        } else if self.has_escapes {
            "\\N"
        } else {
            ""
        };
        if field.is_empty() || field == null {
            return Form::Null;
        }
        // This formula keeps Excel from dropping zeros before a number.
        let guarded = field.strip_prefix("=\"").and_then(|rest| rest.strip_suffix('"'));
        if let Some(text) = guarded.filter(|text| self.quote.is_some() && is_digits(text)) {
            row.append(text);
            return Form::Quoted;
        }
        // sqlite3 writes functions and blobs like that: `unistr('a\u000a')`, `X'00'`.
        let mut is_broken = self.quote == Some("'") && field.contains('\'');
        while let Some((before, after)) = self.has_escapes.then(|| field.split_once('\\')).flatten()
        {
            row.append(before);
            is_broken |= after.is_empty();
            field = self.add_escaped(after, row);
        }
        row.append(field);
        if is_broken { Form::Broken } else { Form::Bare }
    }

    /// Adds the text up to the closing quote, and returns what follows that quote. `None` if the line ends before.
    fn add_quoted<'a>(self, mut text: &'a str, quote: &str, row: &mut Row) -> Option<&'a str> {
        let is_special = |byte| byte == quote.as_bytes()[0] || (byte == b'\\' && self.has_escapes);
        while let Some(at) = text.bytes().position(is_special) {
            row.append(&text[..at]);
            let after = &text[at + 1..];
            text = if text[at..].starts_with('\\') {
                self.add_escaped(after, row)
            } else if let Some(after) = after.strip_prefix(quote) {
                row.append(quote);
                after
            } else {
                return Some(after);
            };
        }
        row.append(text);
        None
    }

    /// Adds the character that the text after a backslash stands for, and returns the rest.
    fn add_escaped<'a>(self, text: &'a str, row: &mut Row) -> &'a str {
        let (first, rest) = text.split_at(text.chars().next().map_or(0, char::len_utf8));
        let plain = match first {
            "t" => "\t",
            "n" => "\n",
            "r" => "\r",
            "b" => "\u{8}",
            "f" => "\u{c}",
            "v" => "\u{b}",
            "0" => "\0",
            "" | "\\" | "\"" | "'" => first,
            _ if first == self.separator => first,
            _ => {
                row.append("\\");
                first
            }
        };
        row.append(plain);
        rest
    }
}

impl std::fmt::Display for Dialect {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let protection = match (self.quote, self.has_escapes) {
            (Some(_), false) => "quotes",
            (Some(_), true) => "quotes and backslash escapes",
            (None, true) => "backslash escapes",
            (None, false) => "neither quotes nor escapes",
        };
        write!(f, "the separator {:?} and {protection}", self.separator)
    }
}
