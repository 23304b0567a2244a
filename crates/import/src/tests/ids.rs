//! Ids that a tool has changed, and ids that only look like that.

use csv::{QuoteStyle, Terminator, WriterBuilder};
use proptest::collection::vec;
use proptest::prelude::*;

use super::*;

/// A table with one post and these users.
fn table(separator: &str, users: &[&str]) -> String {
    String::from_iter(
        ["user"].iter().chain(users).enumerate().map(|(line, user)| {
            format!("{user}{separator}{}\n", if line == 0 { "post" } else { "p" })
        }),
    )
}

#[track_caller]
fn assert_users(separator: &str, written: &[&str], flags: &str, expected: &[&str]) {
    let found = likes(table(separator, written), flags);
    let matches = |(found, expected): (&String, &&str)| match found.strip_prefix("p<") {
        Some(user) => user == *expected,
        None => expected.starts_with("line") && found.starts_with(expected),
    };
    assert!(found.len() == expected.len() && found.iter().zip(expected).all(matches), "{found:?}");
}

#[test]
fn the_column_decides_whether_a_number_is_a_float() {
    assert_users(",", &["7.0", "80.0"], "", &["7", "80"]);
    assert_users(",", &["=\"007\"", "8"], "", &["007", "8"]);
    assert_users(",", &["99999", "1e+05"], "", &["99999", "100000"]);
    assert_users(",", &["1.0", "1.1", "007", "12e45"], "", &["1.0", "1.1", "007", "12e45"]);
    assert_users(",", &["7.0", "8.0"], "--ids exact", &["7.0", "8.0"]);
    assert_eq!(
        as_advised(&table(",", &["7", "8.0"]), "", "\"8.0\" in column user may be"),
        ["p<7", "p<8"]
    );
    let json = r#"{"post":18446744073709551616,"user":1e3}"#;
    assert_eq!(likes(json, ""), ["18446744073709551616<1000"]);
    refused(r#"{"post":4.5,"user":7}"#, "", "post 4.5 is not an integer");
}

#[test]
fn an_id_that_has_lost_digits_is_never_imported() {
    for lost in ["1.23457E+17", "1.2345678901234568e+17", "9007199254740994.0"] {
        assert_users(",", &["7.0", lost], "", &["7", "line 3: user"]);
    }
    let rounded = ["1763472389120458800", "1763472389120461300", "1763472399120450000"];
    refused(table(",", &rounded), "", "look rounded");
    let exact = [rounded[0], rounded[1], rounded[2], "1763472389120458753"];
    assert_users(",", &exact, "", &exact);
}

#[test]
fn the_column_decides_whether_a_word_is_null() {
    let none = "line 3: it has no user";
    for word in ["NULL", "NA", "null", "None", "nan", "\"NULL\"", "\\N", ""] {
        assert_users(",", &["7", word], "", &["7", none]);
    }
    assert_users(",", &["\"ann\"", "NA", "\"NA\""], "", &["ann", "NA", none]);
    assert_users(",", &["ann", "NULL", "nan", "\"NULL\""], "", &["ann", "nan", "NULL", none]);
    assert_users(",", &["ann", "NULL"], "--ids exact", &["ann", "NULL"]);
}

#[test]
fn spaces_belong_to_an_id_unless_the_table_shows_otherwise() {
    assert_users(",", &["\" u7 \"", "\"u7\""], "", &[" u7 ", "u7"]);
    assert_users(",", &["7 ", "8"], "", &["7", "8"]);
    assert_users(",", &["ann  ", "carl "], "", &["ann", "carl"]);
    refused(table(",", &["ann ", "ann"]), "", "\"ann \" in column user has spaces");
    assert_users(",", &["ann ", "ann"], "--ids exact", &["ann ", "ann"]);
}

#[test]
fn a_backslash_in_an_id_needs_a_flag_unless_the_table_is_csv() {
    for (separator, written, as_text, unescaped) in [
        ("\t", r"App\\Models", r"App\\Models", r"App\Models"),
        ("\t", r"CORP\tester", r"CORP\tester", "CORP\tester"),
        ("|", r"\\host\\a", r"\\host\\a", r"\host\a"),
    ] {
        let file = table(separator, &[written]);
        let with = |flag| as_chosen(&file, "", "in line 2 depends on which program", flag);
        assert_eq!(with("--quoting none"), [format!("p<{as_text}")]);
        assert_eq!(with("--quoting backslashes"), [format!("p<{unescaped}")]);
    }
    assert_users("\t", &["ann", r"\N"], "", &["ann", "line 3: it has no user"]);
    assert_users(
        "\t",
        &["ann", r"CORP\ann"],
        "--quoting backslashes",
        &["ann", "line 3: its user"],
    );
    assert_eq!(likes("post\tuser\tnote\np\t7\ttwo\\nlines\n", ""), ["p<7"]);
    assert_users(",", &[r"a\\b", r#""a\""b""#], "", &[r"a\\b", r#"a\"b"#]);
    for (written, expected) in
        [([r#""a \"b\"""#, r#""c\\d""#], "p<a \"b\""), ([r"a\\b", r"\N"], r"p<a\b")]
    {
        let of_mysql = table(",", &written);
        assert_eq!(as_chosen(&of_mysql, "", "depends on", "--quoting backslashes")[0], expected);
    }
}

#[test]
fn quotes_need_a_flag_unless_a_writer_of_csv_would_have_left_them() {
    assert_users("\t", &["\"ann\"", "\"bob\""], "", &["ann", "bob"]);
    for written in [["\"sea\"", "bob"], ["\"sea\" side", "bob"], ["\"a, b\"", "5\" disk"]] {
        let found = as_advised(&table("\t", &written), "", "depends on which program");
        assert_eq!(found, written.map(|user| format!("p<{user}")));
    }
    refused(table("\t", &["\"open"]), "", "--quoting none");
    assert_users("\t", &["\"open"], "--quoting none", &["\"open"]);
    let mut late = vec!["ann"; 20_000];
    late.push("\"say \"\"hi\"\"\"");
    assert_eq!(likes(table("\t", &late), "")[20_000], "p<say \"hi\"");
}

proptest! {
    #[test]
    fn each_id_that_the_crate_csv_writes_is_read_back(
        ids in vec(("[a-c,;\"' \t\r\n\\\\é]{1,6}", "[a-c,;\"' \t\r\n\\\\é]{1,6}"), 1..4),
        separator in prop::sample::select(b",;\t|".to_vec()),
        terminator in prop::sample::select(vec![Terminator::CRLF, Terminator::Any(b'\n')]),
        style in prop::sample::select(vec![QuoteStyle::Always, QuoteStyle::Necessary]),
    ) {
        let mut builder = WriterBuilder::new();
        let mut writer = builder.delimiter(separator).terminator(terminator).quote_style(style).from_writer(Vec::new());
        writer.write_record(["at", "post", "user"]).unwrap();
        let mut expected = Vec::new();
        for (post, user) in ids {
            writer.write_record(["2024-03-01", &format!("p{post}"), &format!("u{user}")]).unwrap();
            expected.push(format!("p{post}<u{user} 2024-03-01"));
        }
        prop_assert_eq!(likes(writer.into_inner().unwrap(), "--ids exact --quoting quotes"), expected);
    }
}

#[test]
fn null_among_the_quoted_texts_of_sqlite_is_never_an_id() {
    let found = likes("'post','user'\n'p','NULL'\n'q',NULL\n", "--ids exact");
    assert_eq!(found, ["p<NULL", "line 3: it has no user"]);
}
