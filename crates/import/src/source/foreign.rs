//! Names the files of other programs, which an import can't read.

/// What to do with text that databases write for themselves.
pub(crate) fn foreign_text(text: &[u8]) -> Option<&'static str> {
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
