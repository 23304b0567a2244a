//! How the text of a file is arranged: as a table, as JSON, or in a way that an import can only name.

use serde::de::IgnoredAny;

use crate::Fault;
use crate::reading::Reading;
use crate::source::Source;
use crate::table::Table;

/// The arrangement of a file.
#[derive(Debug)]
pub(crate) enum Layout {
    /// A header and rows, such as CSV.
    Table(Table),
    /// One JSON object a line.
    Lines,
    /// JSON objects in an array or over several lines.
    Values,
}

impl Layout {
    /// Judges a text.
    pub(crate) fn of(source: &Source, reading: &Reading) -> Result<Self, Fault> {
        let head = source.text()?.head;
        let text = head.trim_ascii_start();
        if text.is_empty() {
            return Err("it is empty".into());
        }
        let is_object = |line: &[u8]| {
            let line = line.trim_ascii();
            let line = line.strip_suffix(b",").unwrap_or(line);
            line.starts_with(b"{") && serde_json::from_slice::<IgnoredAny>(line).is_ok()
        };
        match text {
            [b'[', rest @ ..] if matches!(rest.trim_ascii_start().first(), Some(b'{' | b']')) => {
                return Ok(Self::Values);
            }
            [b'{', ..] => {
                let line = text.split(|&byte| byte == b'\n').next().unwrap_or_default();
                let parsed = serde_json::from_slice::<IgnoredAny>(line);
                // An object that ends on a later line.
                let goes_on = parsed.is_err_and(|error| error.is_eof()) && line.len() < text.len();
                let has_lines = text.split(|&byte| byte == b'\n').skip(1).any(is_object);
                return Ok(if goes_on && !has_lines { Self::Values } else { Self::Lines });
            }
            // A line that is no object does not affect the others.
            [b'[', ..] => return Ok(Self::Lines),
            _ => {}
        }
        let table = match foreign_text(text) {
            Some(problem) => Err(problem.into()),
            None => Table::of(source, reading),
        };
        match table {
            Err(_) if text.split(|&byte| byte == b'\n').any(is_object) => Ok(Self::Lines),
            table => table.map(Self::Table),
        }
    }

    /// What the numbers of rows count.
    pub(crate) const fn unit(&self) -> &'static str {
        if matches!(self, Self::Values) { "item" } else { "line" }
    }
}

/// What to do with text that databases write for themselves.
fn foreign_text(text: &[u8]) -> Option<&'static str> {
    let line = text.split(|&byte| byte == b'\n').next().unwrap_or_default().to_ascii_uppercase();
    let is_sql = ["--", "/*", "INSERT INTO ", "CREATE TABLE ", "COPY ", "SET ", "PRAGMA ", "BEGIN"];
    if is_sql.iter().any(|start| line.starts_with(start.as_bytes())) {
        return Some(
            "it is an SQL dump; load it into a database, and export the table of likes as CSV",
        );
    }
    if text.starts_with(b"*") && line.ends_with(b"\r") && text.contains(&b'$') {
        return Some(REDIS);
    }
    text.starts_with(b"<").then_some("it is HTML or XML; export the likes as CSV or JSON")
}

const EXCEL: &str = "it is an Excel workbook; save the sheet as CSV, and import that";

const UTF_32: &str = "it is in UTF-32; convert it with iconv -f utf-32 -t utf-8";

const REDIS: &str = "it is a Redis dump; start redis-server with it, and export the likes with redis-cli as docs/building/migration.md shows";

/// What to do with a binary file of another program.
pub(crate) fn foreign_file(head: &[u8]) -> Option<&'static str> {
    let has = |part: &[u8]| head.windows(part.len()).any(|found| found == part);
    if head.starts_with(b"PK\x03\x04") {
        return Some(if has(b"[Content_Types].xml") || has(b"xl/") {
            EXCEL
        } else if has(b"vnd.oasis.opendocument") {
            "it is an OpenDocument spreadsheet; save the sheet as CSV, and import that"
        } else {
            "it is a zip archive; unpack it, and import the file inside"
        });
    }
    let known: [(&[u8], &str); 12] = [
        (b"\xff\xfe\0\0", UTF_32),
        (b"\0\0\xfe\xff", UTF_32),
        (b"\xd0\xcf\x11\xe0", EXCEL),
        (b"REDIS0", REDIS),
        (
            b"PGDMP",
            "it is a PostgreSQL archive; load it with pg_restore, and export the table of likes with psql --csv",
        ),
        (
            b"SQLite format 3",
            "it is an SQLite database; export the likes with sqlite3 -header -csv",
        ),
        (b"LIKEWISE BACKUP\n", "it is a backup; use likewise restore"),
        (b"PAR1", "it is a Parquet file; convert it to CSV or JSON lines"),
        (b"\x28\xb5\x2f\xfd", "it is compressed by zstd; unpack it with zstd -d"),
        (b"BZh", "it is compressed by bzip2; unpack it with bunzip2"),
        (b"\xfd7zXZ", "it is compressed by xz; unpack it with unxz"),
        (b"\x1f\x8b", "it is compressed twice; unpack it with gunzip"),
    ];
    known.iter().find(|(start, _)| head.starts_with(start)).map(|(_, problem)| *problem)
}
