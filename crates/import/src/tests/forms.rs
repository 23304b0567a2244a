//! The same likes in different formats, and files that are damaged.

use super::*;
use crate::analysis::batch::REQUEST_BYTES_MAX;

#[test]
fn tables_are_read_as_people_save_them() {
    for table in [
        "post,user\n\"a, b\",7\nc,8",
        "post,user\r\"a, b\",7\rc,8\r",
        "post\tuser\tnote\na, b\t7\t1\r2\r3\r4\r5\nc\t8\t\n",
        "post,user\r\r\n\"a, b\",7\r\r\nc,8\r\r\n",
        "post,user,\n\"a, b\",7,\n,,\nc,8,\n\n\n",
        "Likes of March\n\nPost ID , User ID\n\"a, b\" , 7\nc,8\n",
        "user, post\n7,\"a, b\"\n8, \"c\"\n",
        "sep=;\r\npost;user\r\na, b;7\r\nc;8\r\n",
        "\u{feff}post,user\n\"a, b\",7\n\u{feff}post,user\nc,8\n",
        "\"post\"\t\"user\"\n\"a, b\"\t\"7\"\n\"c\"\t\"8\"\n",
        "post\tuser\n\"a, b\"\t7\nc\t8\n",
        "'post','user'\n'a, b',7\n'c',8\n",
        "post|user\na, b|7\nc|8\n(2 rows)\n",
        "post|user\n----|----\na, b|7\nc|8\n\n(2 Zeilen betroffen)\n",
        " post | user \n------+------\n a, b | 7\n c    | 8\n(2 rows)\n\n",
        "+------+------+\n| post | user |\n+------+------+\n| a, b | 7    |\n| c    | 8    |\n+------+------+\n",
        "post,user,note\n\"a, b\",7,\"two\nlines, with, commas\"\nc,8,\"nice\" one\n",
        "post,user,note\n\"a, b\",7,\"\n{}\n\"\nc,8,\n",
        "post,user,note\n\"a, b\",7\nc,8,5\" disk\n",
    ] {
        let flags = if table.contains("note") { "--ignore note" } else { "" };
        assert_eq!(likes(table, flags), ["a, b<7", "c<8"], "{table}");
    }
}

#[test]
fn json_is_read_in_all_its_arrangements() {
    for text in [
        "{\"post\":1,\"user\":7}\n\n{\"post_id\":\"2\",\"user\":8}",
        "{\"post\":1,\"user\":7},\n{\"post\":2,\"user\":8.0}\n",
        "{\n  \"post\": 1,\n  \"user\": 7\n}\n{\n  \"post\": 2,\n  \"user\": 8\n}\n",
        " [{\"post\":1,\"user\":7,\"tags\":[\"\\\"}\"]}, {\"user\":8,\"tags\":[{}],\"post\":2}] ",
        "[{\"post\":1,\"user\":7},\n]\n[{\"post\":{\"$numberLong\":\"2\"},\"user\":8}]",
        "{\"post\":{\"id\":1},\"user\":{\"id\":7}}\n{\"post\":{\"id\":2},\"user\":{\"id\":8}}",
    ] {
        assert_eq!(likes(text, ""), ["1<7", "2<8"], "{text}");
    }
    let mixed = "[\"ann\",\"hello-post\"]\n{\"post\":1,\"user\":7}\n";
    assert_eq!(likes(mixed, ""), ["1<7", "line 1: expected a JSON object, found an array"]);
    let deep = format!(
        "{{\"post\":1,\"user\":7,\"a\":{}1{}}}",
        "{\"$a\":".repeat(9_000),
        "}".repeat(9_000)
    );
    assert_eq!(likes(deep, ""), ["1<7"]);
}

#[test]
fn columns_are_given_by_name_number_path_or_template() {
    let json = r#"{"by":"7","subject":{"type":"note","uri":"1"}}"#;
    for (file, flags, expected) in [
        ("Article ID,who\n1,7\n", "--post article_id --user 2", &["1<7"][..]),
        ("1\t2\t5\n2\t1\t4\n", "--user 1 --post 2 --ignore 3", &["2<1", "1<2"]),
        ("ann,hello\nbob,world\n", "--user 1 --post 2 --ids exact", &["hello<ann", "world<bob"]),
        ("user,what\n7,1\n", "--user 1 --post 2", &["1<7"]),
        ("0,1\n7,1\n", "--user 0 --post 1", &["1<7"]),
        ("user\nann\n", "--post =hello --kind =star", &["hello<ann star"]),
        ("post,user,day,hour\n1,7,2024-03-02,00:15+01\n", "--at {day}T{hour}", &["1<7 2024-03-01"]),
        (json, "--user by --post {subject.type}/{subject.uri}", &["note/1<7"]),
    ] {
        assert_eq!(likes(file, flags), expected, "{file}");
    }
    refused(
        "post,post_id,user\n1,2,3\n",
        "",
        "the post can be any of the columns post, post_id; choose one with --post",
    );
    refused(
        "post,user,date,time\n1,7,2024-03-01,08:15\n",
        "",
        "the time can be any of the columns date, time",
    );
    refused(
        "post,user\n1,7\n",
        "--post item",
        "there is no column \"item\"; the columns are post, user",
    );
    refused("post,user\n1,7\n", "--map 1=a", "--map needs a column");
}

#[test]
fn an_export_is_never_reinterpreted() {
    let export = [
        r#"{"post":"7.0","user":"NULL","liked":true,"seen":1}"#,
        r#"{"post":"1.2E+17","user":" a ","kind":"NULL","liked":false,"seen":2500}"#,
        r#"{"post":"8.0","user":"7","kind":"unlike","liked":true,"seen":3,"at":"2099-03-01T08:15:00Z"}"#,
        r#"{"post":"8.0","user":"7","kind":"dislike","liked":true,"seen":1,"at":"1970-01-01T00:00:01Z"}"#,
    ];
    assert_eq!(lines(export.join("\n").as_bytes(), "").unwrap(), export);
    for line in export.iter().filter(|line| line.contains("true")) {
        assert_eq!(lines(line.as_bytes(), "").unwrap(), [*line]);
    }
}

#[test]
fn a_file_without_likes_is_an_error_that_says_what_to_do() {
    for (file, cause) in [
        (&b""[..], "it is empty"),
        (b" \n\n", "it is empty"),
        (b"post,user\n", "it has no likes"),
        (b"[]", "it has no likes"),
        (b"{}", "it has no valid like; line 1: it is empty"),
        (b"post,user,deleted_at\np,7,2024-03-01\n", "all its likes were removed before the export"),
        (
            b"id,article,member\n1,2,3\n",
            "choose from id, article, member with --post COLUMN and --user COLUMN",
        ),
        (b"post user\n1 7\n", "have no separator"),
        (b"post::user\na, b::7\n", "have no separator"),
        (br#"{"likes":[{"post":1,"user":7}]}"#, "jq -c"),
        (br#"{"post":{"0":1},"user":{"0":7}}"#, "orient=\"records\""),
        (
            b"PK\x03\x04\x14\0\x06\0[Content_Types].xml",
            "it is an Excel workbook; save the sheet as CSV",
        ),
        (b"PK\x03\x04likes.csv", "it is a zip archive; unpack it"),
        (b"-- MySQL dump 10.13\n", "it is an SQL dump"),
        (b"REDIS0011\xfa", "it is a Redis dump"),
        (b"\xff\xfe\0\0p\0\0\0", "it is in UTF-32"),
        (b"post,user\n1,7\nuser,post\n8,2\n", "line 3 is another header"),
        (b"<html>", "it is HTML or XML"),
    ] {
        refused(file, "", cause);
    }
}

#[test]
fn a_fault_anywhere_in_a_file_refuses_all_of_it() {
    let rows = "1,7,2024-03-01 08:15,fine\n".repeat(20_000);
    let table = |end: &[u8]| [b"post,user,at,note\n", rows.as_bytes(), end].concat();
    refused(
        table(b"1,jos\xe9,,\n"),
        "",
        "line 20002 is not UTF-8, near \"1,jos\u{fffd},,\"; name the encoding",
    );
    assert_eq!(likes(table(b"1,jos\xe9,,\n"), "--encoding latin1 --ignore note")[20_000], "1<josé");
    refused(table(b"1,jos\xe9,,\n"), "--encoding utf-8", "is not UTF-8");
    for end in ["", "3,9,2024-03-01 08:15,\"bad\n", "3,9,2024-03-01 08:15,a 5\"\n"] {
        let stray = format!("2,8,2024-03-01 08:15,\"good\n{rows}{end}");
        refused(table(stray.as_bytes()), "", "a quote in line 20002 is ");
    }
    refused(
        format!("post,user\n\"p,8\n{}", "p,9\n".repeat(2 << 20)),
        "",
        "line 2 is longer than 4194304 bytes",
    );
    refused("post|user|at\n1|a\nb|2024-03-01 08:15\n", "", "line 3 may be part of a row");
    refused("[{\"post\":1,\"user\":7}", "", "the file is incomplete");
    refused("[{\"post\":1,\"user\":7},2]", "", "item 2 is invalid: it is not an object");
    refused("[{\"a\" 1}]", "", "item 1 is invalid: expected `:` at line 1 column 6");
}

#[test]
fn a_row_that_is_not_data_or_would_be_misread_is_rejected() {
    for (row, cause) in [
        ("summer, sun,7,2024-03-01\n", "it has 4 fields, and the header 3"),
        ("2,81", "it has 2 of 3 fields and no line end, so the file is cut off"),
        ("Total,1,\n\n", "it is a total"),
        ("\"sea\" side,7,\n", "its post \"\"sea\" side\" has a stray quote"),
        ("# exported by us, v2\n", "it is a comment"),
        ("TEXT,INTEGER,TIMESTAMP\n", "it has the types"),
        ("p,u\0\0\0,\n", "its user has zero bytes"),
        ("p,8,today\n", "\"today\" is not a time"),
        ("p,8,2099-01-01\n", "its time \"2099-01-01\" is in the future"),
        ("p,8,1.70928E+09\n", "time \"1.70928E+09\" is a number that a spreadsheet has rounded"),
        (&format!("p,{},\n", "u".repeat(513)), "user has 513 bytes"),
    ] {
        let found = likes(format!("post,user,at\np,7,\n{row}"), "");
        assert!(found.len() == 2 && found[1].starts_with(&format!("line 3: {cause}")), "{found:?}");
    }
}

#[test]
fn requests_are_bounded_and_have_every_like_once() {
    let lines = "{\"post\":\"p\",\"user\":\"u\"}\n".repeat(200_000);
    let source = Source::of_bytes(lines.as_bytes(), None);
    let analysis = Analysis::of(&source, &Reading::default(), &KindList::default()).unwrap();
    let mut requests = Vec::new();
    let read = for_each_batch(&source, &analysis, false, 1, &mut |batch| {
        requests.push((batch.numbers.len(), batch.lines));
        true
    });
    read.unwrap();
    assert!(requests.len() > 1);
    assert!(requests.iter().all(|(_, bytes)| bytes.len() <= REQUEST_BYTES_MAX));
    assert_eq!(requests.iter().map(|(lines, _)| lines).sum::<usize>(), 200_000);
}

#[test]
fn a_table_with_two_kinds_of_line_ends_gives_all_likes_after_the_remedy() {
    for (table, flags) in [
        ("post,user\rp0,u0\rp1,u1\n", ""),
        ("post,user,note\rp0,u0,\"a, b\"\np1,u1,\"a, b\"\n", ""),
        ("note;post;user\r;p0;u0\r\n;p1;u1\r\n", ""),
        ("p0,u0,x\rp1,u1,x\n", "--post 1 --user 2"),
    ] {
        refused(table, flags, r"tr '\r' '\n'");
        assert_eq!(likes(table.replace('\r', "\n"), flags), ["p0<u0", "p1<u1"], "{table:?}");
    }
    let later = likes("post,user\np0,u0\np1,u1\rp2,u2\n", "");
    assert!(
        later.len() == 2 && later[1].starts_with("line 3: it has a carriage return"),
        "{later:?}"
    );
    let appended = "post,user\r,deleted\na,7\r,0\nb,8\r,1\n";
    refused(appended, "", r"tr -d '\r'");
    assert_eq!(likes(appended.replace('\r', ""), ""), ["a<7"]);
}

#[test]
fn an_object_may_be_longer_than_a_buffer() {
    let item = |user: usize| {
        format!(r#"{{"x":"{}","y":[-1.5e3],"post":1,"user":{user}}}"#, "é".repeat(user))
    };
    let users = Vec::from_iter((240..270).chain([300_000]));
    let array = format!("[{}]", Vec::from_iter(users.iter().copied().map(item)).join(","));
    assert_eq!(likes(array, ""), Vec::from_iter(users.iter().map(|user| format!("1<{user}"))));
}

#[test]
fn carriage_returns_within_quotes_are_no_line_ends() {
    assert_eq!(likes("\"a\rb\rc\",7\n", "--post 1 --user 2"), ["a\rb\rc<7"]);
}

#[test]
fn an_error_offers_the_columns_of_the_header_and_not_the_values_of_a_row() {
    for table in [
        "userid,dish,stars\n1,1,5\n2,3,4,\n2,4,5\n",
        "userid,dish,stars\n1,1,5,\n2,3,4,\n",
        "userid,dish,stars\n1,soup,5\n2,salt, pepper,4\n2,bread,5\n",
        "userid,dish,stars\n1,Post\n2,Post\n",
        "Likes, March\nuserid,dish,stars\n1,1,5\n",
        "Likes,,\nuserid,dish,stars\n1,1,5\n",
    ] {
        refused(table, "", "like the post; choose from userid, dish, stars with");
    }
}
