//! Ids that a tool has changed, and ids that only look like that.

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
fn the_whole_table_decides_whether_backslashes_are_escapes() {
    assert_users("\t", &[r"App\\Models", "ann"], "", &[r"App\Models", "ann"]);
    assert_users("\t", &[r"a\tb", r"\N"], "", &["a\tb", "line 3: it has no user"]);
    assert_users("\t", &[r"CORP\tester", r"CORP\ann"], "", &[r"CORP\tester", r"CORP\ann"]);
    assert_users("\t", &[r"CORP\bob"], "", &[r"CORP\bob"]);
    assert_eq!(
        as_advised(&table("\t", &[r"\\host\backup"]), "", "depends on"),
        [r"p<\\host\backup"]
    );
    assert_eq!(likes("post\tuser\tdeleted\nApp\\\\Post\t7\t\\0\n", ""), [r"App\Post<7"]);
    assert_users("|", &[r"CORP\tester"], "", &[r"CORP\tester"]);
    assert_users("|", &[r"a\|b", r"c\\d"], "", &["a|b", r"c\d"]);
    assert_users(",", &[r"a\\b", r#""a\""b""#], "", &[r"a\\b", r#"a\"b"#]);
    assert_users(",", &[r#""a \"b\"""#, r#""c\\d""#], "", &["a \"b\"", r"c\d"]);
    let of_mysql = table(",", &[r"a\\b", r"\N"]);
    assert_eq!(as_advised(&of_mysql, "", "depends on which program")[0], r"p<a\b");
    let unclear = table("\t", &[r"CORP\tester"]);
    assert_eq!(as_advised(&unclear, "", "in line 2 depends on which program"), [r"p<CORP\tester"]);
    assert_eq!(likes(unclear, "--quoting backslashes"), ["p<CORP\tester"]);
    assert_eq!(likes("post\tuser\tnote\np\t7\ttwo\\nlines\n", ""), ["p<7"]);
}

#[test]
fn the_whole_table_decides_whether_quotes_are_text() {
    assert_users("\t", &["\"ann\"", "\"bob\""], "", &["ann", "bob"]);
    assert_users("\t", &["\"sea\"", "bob"], "", &["\"sea\"", "bob"]);
    assert_users("\t", &["\"sea\" side", "\"open"], "", &["\"sea\" side", "\"open"]);
    refused(table("\t", &["\"a, b\"", "5\" disk"]), "", "depends on which program");
    let mut late = vec!["ann"; 20_000];
    late.push("\"say \"\"hi\"\"\"");
    assert_eq!(likes(table("\t", &late), "")[20_000], "p<say \"hi\"");
}
