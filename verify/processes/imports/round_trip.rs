//! Random likes with awkward ids, written by real programs, come back equal or are refused with the cause.

use std::collections::{BTreeMap, BTreeSet};

use likewise_harness::node::Node;
use likewise_harness::random::Random;
use serde_json::{Value, json};

use crate::site::{Like, Site, likes};

/// The seeds of a run unless the variable has another number.
const SEEDS: u64 = 24;
const SEEDS_VARIABLE: &str = "LIKEWISE_IMPORT_SEEDS";

const ROWS: usize = 30;

/// What ids are made of. Each table has three of these, so that no oddity hides behind all others.
const AWKWARD: &[&str] = &[
    "\"", "\"\"", "'", ",", ";", "|", "::", "\t", "\n", "\r\n", " ", "\\", "\\t", "\\N", "\\\"",
    "é", "👍", "#", "NULL", "NA", "null", "7.0", "007", "1e+05", "1.2E+17", "{}", "---", "=1+1",
    "total",
];

/// What a format can hold.
#[derive(Clone, Copy, PartialEq)]
enum Holds {
    /// Any id. With flags that leave no doubt, an import must find it.
    All,
    /// Ids that a reader can tell from separators and escapes.
    Some,
}

/// Shell commands that write the table `likes`.
const COMMANDS: &[(&str, Holds)] = &[
    ("psql --csv -c 'TABLE likes'", Holds::All),
    (r"psql -c '\copy likes TO STDOUT (FORMAT csv, HEADER)'", Holds::All),
    (r"psql -c '\copy likes TO STDOUT (FORMAT csv, HEADER, FORCE_QUOTE *)'", Holds::All),
    (r#"psql -c "\copy likes TO STDOUT (FORMAT csv, HEADER, DELIMITER E'\t')""#, Holds::All),
    (r"psql -c '\copy likes TO STDOUT (HEADER)'", Holds::Some),
    ("psql -Atc 'SELECT row_to_json(likes) FROM likes'", Holds::All),
    ("psql -Atc 'SELECT json_agg(likes) FROM likes'", Holds::All),
    ("psql -A -c 'TABLE likes'", Holds::Some),
    ("sqlite3 -header -csv likes.db 'SELECT * FROM likes'", Holds::All),
    ("sqlite3 -header -quote likes.db 'SELECT * FROM likes'", Holds::All),
    ("sqlite3 -json likes.db 'SELECT * FROM likes'", Holds::All),
    ("sqlite3 -header likes.db 'SELECT * FROM likes'", Holds::Some),
    ("sqlite3 -header -tabs likes.db 'SELECT * FROM likes'", Holds::Some),
];

/// The files of `write_tables.py`.
const FILES: &[&str] = &[
    "pandas-csv",
    "pandas-tsv",
    "pandas-excel",
    "pandas-quoted",
    "pandas-lines",
    "pandas-array",
    "duckdb-csv",
    "duckdb-tsv",
    "duckdb-bars",
    "duckdb-quoted",
    "duckdb-lines",
    "duckdb-array",
];

/// Post, user and time. Ids are all integers or all texts, and a user can be missing.
type Row = (Value, Value, String);

fn table(seed: u64) -> Vec<Row> {
    let mut random = Random::new(seed);
    let parts = [(); 3].map(|()| AWKWARD[random.below(AWKWARD.len())]);
    let id = |random: &mut Random| match seed % 6 {
        0 => json!(random.below(1_000_000)),
        1 => json!((1 << 60) + random.next() % (1 << 58)),
        _ => {
            let word = |_| [parts[0], parts[1], parts[2], "ann", "b", "42"][random.below(6)];
            let words = Vec::from_iter((0..3).map(word));
            json!(words[..1 + random.below(3)].concat())
        }
    };
    let mut rows = BTreeMap::new();
    while rows.len() < ROWS {
        let (post, user) = (id(&mut random), id(&mut random));
        let user = if rows.len() == 7 && seed % 12 < 6 { Value::Null } else { user };
        let time = format!("2024-03-{:02} 08:15:{:02}", 1 + random.below(28), random.below(60));
        rows.insert(
            format!("{:x} {post} {user}", post.to_string().len() * 7 % 16),
            (post, user, time),
        );
    }
    rows.into_values().collect()
}

/// Puts the rows into PostgreSQL and SQLite.
fn load(site: &Site, rows: &[Row]) {
    let kind = if rows[0].0.is_string() { "text" } else { "bigint" };
    let script = |time: &str, text: fn(String) -> String| {
        let value = |id: &Value| match id.as_str() {
            Some(id) => text(id.bytes().map(|byte| format!("{byte:02x}")).collect()),
            None => id.to_string(),
        };
        let row = |(post, user, at): &Row| format!("({}, {}, '{at}')", value(post), value(user));
        let rows = Vec::from_iter(rows.iter().map(row)).join(", ");
        format!(
            "DROP TABLE IF EXISTS likes; CREATE TABLE likes (post_id {kind}, user_id {kind}, created_at {time}); \
             INSERT INTO likes VALUES {rows}"
        )
    };
    site.postgres.query(&script("timestamp", |hex| format!("convert_from('\\x{hex}', 'UTF8')")));
    site.run(
        None,
        &format!(
            "sqlite3 likes.db \"{}\"",
            script("text", |hex| format!("CAST(x'{hex}' AS text)"))
        ),
    );
}

/// Imports what a command prints into an empty node. Returns whether all likes are there.
fn is_complete(
    site: &Site,
    command: &str,
    flags: &str,
    expected: &BTreeSet<Like>,
) -> Result<bool, String> {
    let node = Node::in_memory();
    let output =
        site.shell(Some(&node), &format!("{command} > table && likewise import table {flags}"));
    let (found, errors) = (likes(&node), String::from_utf8_lossy(&output.stderr));
    let names_cause =
        ["\nline ", "\nitem ", "error: can't import table: "].iter().any(|it| errors.contains(it));
    let problem = match (output.status.code(), found == *expected) {
        _ if !found.is_subset(expected) => {
            format!("wrong likes {:?}", Vec::from_iter(found.difference(expected)))
        }
        (Some(0 | 1), true) => return Ok(true),
        (Some(1), false) if names_cause => return Ok(false),
        (code, _) => format!("likes are missing, with the exit code {code:?}"),
    };
    Err(format!("{command} {flags}: {problem}\n{errors}"))
}

#[test]
fn likes_come_back_equal_or_are_refused_with_the_cause() {
    let seeds = std::env::var(SEEDS_VARIABLE).map_or(SEEDS, |seeds| seeds.parse().unwrap());
    let site = Site::start();
    for seed in 0..seeds {
        std::fs::write(site.path().join(format!("{seed}.json")), json!(table(seed)).to_string())
            .unwrap();
    }
    site.run(
        None,
        &format!("python3 {}/imports/write_tables.py *.json", env!("CARGO_MANIFEST_DIR")),
    );
    let (mut equal, mut with_flag, mut refused, mut failures) = (0, 0, 0, Vec::new());
    for seed in 0..seeds {
        let rows = table(seed);
        load(&site, &rows);
        let text = |id: &Value| id.as_str().map_or_else(|| id.to_string(), str::to_owned);
        let like = |(post, user, at): &Row| {
            [text(post), text(user), "like".into(), at.replace(' ', "T") + "Z"]
        };
        let expected = rows.iter().filter(|row| !row.1.is_null()).map(like).collect();
        let files = FILES.iter().map(|file| (format!("cat {seed}.json.{file}"), Holds::All));
        for (command, holds) in
            COMMANDS.iter().map(|&(command, holds)| (command.to_owned(), holds)).chain(files)
        {
            let import = |flags| is_complete(&site, &command, flags, &expected);
            // Floats have lost the digits of long integers.
            let is_exact = holds == Holds::All && rows[0].0.is_string();
            match import("") {
                Ok(true) => equal += 1,
                Ok(false) if !is_exact => refused += 1,
                Ok(false) => match import("--ids exact --quoting quotes") {
                    Ok(true) => with_flag += 1,
                    Ok(false) => failures.push(format!("seed {seed}: {command}: no flag helps")),
                    Err(failure) => failures.push(format!("seed {seed}: {failure}")),
                },
                Err(failure) => failures.push(format!("seed {seed}: {failure}")),
            }
        }
    }
    println!("{equal} files came back equal, {with_flag} with flags, and {refused} were refused");
    assert!(failures.is_empty(), "{} failures:\n{}", failures.len(), failures.join("\n"));
    assert!(equal > with_flag + refused, "an import that refuses everything would pass");
}
