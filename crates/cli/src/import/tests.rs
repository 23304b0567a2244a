//! Files in all forms, and the likes that an import reads from them.

use std::path::Path;

use serde_json::{Value, json};

use super::*;

/// The likes of a file, or its error.
fn likes(file: &[u8]) -> Result<Vec<String>, String> {
    likes_with(file, Named::default(), None)
}

fn likes_with(file: &[u8], named: Named, order: Option<DateOrder>) -> Result<Vec<String>, String> {
    let read = || {
        let (source, text) = Source::of_bytes(file)?;
        let (mut import, text) = Import::new(source, text, named, order)?;
        let (mut found, mut imported) = (Vec::new(), Imported::default());
        import.all(text, &mut imported, |batch| {
            found.extend(String::from_utf8_lossy(&batch.lines).lines().map(str::to_owned));
            Ok(BulkAnswer::default())
        })?;
        found.extend(imported.errors.iter().map(|(number, error)| format!("{number}: {error}")));
        Ok::<_, ClientError>(found)
    };
    read().map_err(|error| error.to_string())
}

fn like(post: &str, user: &str) -> String {
    json!({ "post": post, "user": user }).to_string().replace('}', ",\"liked\":true,\"seen\":0}")
}

#[test]
fn every_sample_has_the_same_likes() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/imports");
    let mut samples = 0;
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let found = likes(&std::fs::read(&path).unwrap()).unwrap();
        let ids = found.iter().map(|line| {
            let like: Value = serde_json::from_str(line).unwrap();
            assert_eq!((&like["liked"], &like["seen"]), (&json!(true), &json!(0)));
            [&like["post"], &like["user"]].map(|id| id.as_str().unwrap().to_owned())
        });
        let sea = "summer, sun & \"sea\"";
        let expected = [["42", "7"], ["42", "8"], [sea, "josé"], [sea, "7"]];
        assert!(
            ids.eq(expected.map(|ids| ids.map(str::to_owned))),
            "{}: {found:?}",
            path.display()
        );
        samples += 1;
    }
    assert_eq!(samples, 9);
}

#[test]
fn tables_are_read_as_people_save_them() {
    let expected = [like("a, b", "7"), like("c", "8")];
    for table in [
        "post,user\n\"a, b\",7\nc,8",
        "post,user\r\"a, b\",7\rc,8\r",
        "post,user,\n\"a, b\",7,\n,,\nc,8,\n\n\n",
        "Likes of March\n\nPost ID , User ID\n\"a, b\" , 7\nc,8\n",
        "sep=;\r\npost;user\r\na, b;7\r\nc;8\r\n",
        "\"post\"\t\"user\"\n\"a, b\"\t\"7\"\n\"c\"\t\"8\"\n",
        "post|user\na, b|7\nc|8\n(2 rows)\n",
        " post | user \n------+------\n a, b | 7\n c    | 8\n(2 rows)\n\n",
        "+------+------+\n| post | user |\n+------+------+\n| a, b | 7    |\n| c    | 8    |\n+------+------+\n",
    ] {
        assert_eq!(likes(table.as_bytes()).unwrap(), expected, "{table}");
    }
}

#[test]
fn text_of_databases_keeps_its_quotes_and_loses_its_escapes() {
    let table = "post\tuser\n\"sea\" and\\tsun\tann\n\"sea\"\t\\N\nC:\\\\x\tbob\n";
    let found = likes(table.as_bytes()).unwrap();
    let expected = [like("\"sea\" and\tsun", "ann"), like("C:\\x", "bob")];
    assert_eq!(found[..2], expected);
    assert_eq!(found[2..], ["3: it has no user"]);
    // MySQL precedes a quote with a backslash.
    let table = "post,user\n\"a \\\"b\\\"\",7\n";
    assert_eq!(likes(table.as_bytes()).unwrap(), [like("a \"b\"", "7")]);
    let table = "post,user,note\np,7,\"two\nlines\"\nq,8,\n";
    assert_eq!(likes(table.as_bytes()).unwrap(), [like("p", "7"), like("q", "8")]);
}

#[test]
fn json_is_read_in_all_its_arrangements() {
    let expected = [like("1", "7"), like("2", "8")];
    for text in [
        "{\"post\":1,\"user\":7}\n\n{\"post\":\"2\",\"user\":8}",
        "{\"post\":1,\"user\":7},\n{\"post\":2,\"user\":8}\n",
        "{\n  \"post\": 1,\n  \"user\": 7\n}\n{\n  \"post\": 2,\n  \"user\": 8\n}\n",
        " [{\"post\":1,\"user\":7}, {\"user\":8,\"tags\":[{}],\"post\":2}] ",
    ] {
        assert_eq!(likes(text.as_bytes()).unwrap(), expected, "{text}");
    }
    let mixed = "[\"ann\",\"hello-post\"]\n{\"post\":1,\"user\":7}\n";
    let found = likes(mixed.as_bytes()).unwrap();
    assert_eq!(found, [&like("1", "7"), "1: expected a JSON object, found an array"]);
}

#[test]
fn an_export_is_read_as_it_was_written() {
    let lines = [
        r#"{"post":"p","user":"ann","liked":true,"seen":1}"#,
        r#"{"post":"p","user":"bob","kind":"heart","liked":false,"seen":2500}"#,
        r#"{"post":"p","user":"carl","liked":true,"seen":3,"at":"2026-03-01T08:15:00Z"}"#,
    ];
    assert_eq!(likes(lines.join("\n").as_bytes()).unwrap(), lines);
}

#[test]
fn removed_likes_of_a_table_are_left_out() {
    let table = "post,user,deleted_at\np,7,2024-03-01 08:15:00\np,8,\\N\np,9,0000-00-00 00:00:00\n";
    assert_eq!(likes(table.as_bytes()).unwrap(), [like("p", "8"), like("p", "9")]);
    let error = likes(b"post,user,deleted_at\np,7,2024-03-01\n").unwrap_err();
    assert_eq!(error, "can't import the text: all its likes were removed before the export");
}

#[test]
fn the_whole_file_decides_whether_dates_have_the_day_first() {
    let table = "post,user,date\np,7,03/04/2024 08:15\np,8,04/13/2024 08:15\n";
    let found = likes(table.as_bytes()).unwrap();
    assert!(found[0].contains("\"at\":\"2024-03-04T08:15:00Z\""), "{found:?}");
    let table = &table.as_bytes()[..table.len() - 21];
    let error = likes(table).unwrap_err();
    let remedy = "say which with --dates day-first or --dates month-first";
    let expected = "\"03/04/2024 08:15\" in line 2 can have the day or the month first, and so can all other dates";
    assert_eq!(error, format!("can't import the text: {expected}; {remedy}"));
    let found = likes_with(table, Named::default(), Some(DateOrder::DayFirst)).unwrap();
    assert!(found[0].contains("\"at\":\"2024-04-03T08:15:00Z\""), "{found:?}");
}

#[test]
fn a_file_without_likes_is_an_error_that_says_what_to_do() {
    let workbook = b"PK\x03\x04\x14\0\x06\0[Content_Types].xml";
    for (file, expected) in [
        (&b""[..], "it is empty"),
        (b" \n\n", "it is empty"),
        (b"post,user\n", "it has no likes"),
        (b"[]", "it has no likes"),
        (b"{}", "it has no valid like; line 1: it is empty"),
        (
            b"id,article,member\n1,2,3\n",
            "no column is named like the post and the user; choose from id, article, member with --post COLUMN and --user COLUMN; the first line must have the names of the columns",
        ),
        (workbook, "it is an Excel workbook; save the sheet as CSV, and import that"),
        (b"PK\x03\x04likes.csv", "it is a zip archive; unpack it, and import the file inside"),
        (
            b"-- MySQL dump 10.13\n",
            "it is an SQL dump; load it into a database, and export the table of likes as CSV",
        ),
        (
            b"REDIS0011\xfa",
            "it is a Redis dump; start redis-server with it, and export the likes with redis-cli as docs/migration.md shows",
        ),
        (b"<html>", "it is HTML or XML; export the likes as CSV or JSON"),
    ] {
        assert_eq!(likes(file).unwrap_err(), format!("can't import the text: {expected}"));
    }
}

#[test]
fn a_row_that_would_be_misread_is_rejected() {
    let table = "post,user,at\np,7,\nsummer, sun,7,2024-03-01\n1.23457E+17,7,\np,jos\u{e9},today\np,8,1.70928E+09\n";
    let found = likes(table.as_bytes()).unwrap();
    assert_eq!(
        found[1..],
        [
            "3: it has 4 fields, and the header 3; put fields with a separator inside into quotes",
            "4: post \"1.23457E+17\" is a number that a spreadsheet has rounded; export it from the database again",
            "5: \"today\" is not a time; write it like 2026-03-01T08:15:00Z",
            "6: time \"1.70928E+09\" is a number that a spreadsheet has rounded; export it from the database again",
        ]
    );
    let found = likes(b"post,user\np,7\np,jos\xe9\n").unwrap();
    assert_eq!(
        found[1],
        "3: \"jos\u{fffd}\" is not UTF-8; name the encoding of the file, as in --encoding windows-1252"
    );
}

#[test]
fn a_quote_that_is_never_closed_is_an_error_and_not_a_row() {
    let table = format!("post,user\np,7\n\"p,8\n{}", "p,9\n".repeat(2 << 20));
    let error = likes(table.as_bytes()).unwrap_err();
    assert!(error.contains("the row in line 3 is longer than 4194304 bytes"), "{error}");
}

#[test]
fn requests_are_bounded_and_have_every_like_once() {
    let lines = "{\"post\":\"p\",\"user\":\"u\"}\n".repeat(300_000);
    let requests = requests(lines.as_bytes()).unwrap();
    assert!(requests.len() > 1);
    assert!(requests.iter().all(|(_, bytes)| bytes.len() <= REQUEST_BYTES_MAX));
    assert_eq!(requests.iter().map(|(lines, _)| lines).sum::<usize>(), 300_000);
}
