//! What the tables hold: after each sort of change, with any id, and after an operator has interfered.

use likewise_harness::node::Node;
use serde_json::json;

use crate::contents::Contents;
use crate::site::{Site, run_once};

#[test]
fn each_sort_of_change_reaches_the_tables() {
    let site = Site::start();
    for post in ["p", "q", "r"] {
        site.write(["ann", "bob", "carl"].map(|user| json!({ "post": post, "user": user })));
    }
    site.put("posts/p/likes/bob?kind=vote:up");
    site.catch_up(&["--rows"]);
    assert_eq!(site.counts(), ["p|like|3", "p|vote:up|1", "q|like|3", "r|like|3"]);
    let steps: [(&dyn Fn(), &[&str]); 7] = [
        (&|| site.delete("posts/r"), &["p|like|3", "p|vote:up|1", "q|like|3"]),
        (
            &|| site.put("posts/p/likes/bob?kind=vote:down"),
            &["p|like|3", "p|vote:down|1", "q|like|3"],
        ),
        (&|| site.delete("posts/p/likes/ann"), &["p|like|2", "p|vote:down|1", "q|like|3"]),
        (&|| site.delete("users/bob"), &["p|like|1", "q|like|2"]),
        (&|| site.delete("users/carl/likes"), &["q|like|1"]),
        (
            &|| ["posts/r", "posts/r/likes/ann"].iter().for_each(|path| site.put(path)),
            &["q|like|1", "r|like|1"],
        ),
        (&|| site.delete("posts/q/likes"), &["r|like|1"]),
    ];
    for (step, counts) in steps {
        step();
        assert!(!site.catch_up(&["--rows"]).contains("replaying"));
        assert_eq!(site.counts(), counts);
        site.compare().unwrap();
    }
}

#[test]
fn any_id_is_stored_in_any_encoding_and_under_any_name() {
    let site = Site::start();
    // Text that PostgreSQL can't compress much, for the limit of an index.
    let long = |bytes| {
        String::from_iter((0..200u32).map(|n| format!("{:x}", n.wrapping_mul(2_654_435_761))))
            [..bytes]
            .to_owned()
    };
    let (longest, kind) = (long(511) + "\0", long(251) + "👍");
    let ids = [
        "a",
        "a\0",
        "likewise-hex:6100",
        "é",
        "€👍",
        "'); DROP TABLE x;--",
        "{\"\\,}\n",
        "NULL",
        &longest,
    ];
    for post in ids {
        site.write(ids.map(|user| json!({ "post": post, "user": user, "kind": kind })));
    }
    let (schema, prefix) = ("My \"app\"; --", "a.b' ");
    let pattern = r#""My ""app""; --"."a.b' {}""#;
    let encodings = [("UTF8", "3"), ("SQL_ASCII", "3"), ("LATIN1", "4"), ("EUC_JP", "5")];
    let mirror = |database: &str| {
        let mut command = site.command();
        command.args([
            &site.postgres.url(database),
            "--rows",
            "--schema",
            schema,
            "--prefix",
            prefix,
        ]);
        let (code, log) = run_once(&mut command);
        assert_eq!(code, 0, "{log}");
        let tables = Contents::of_tables(&site.postgres, database, pattern).unwrap();
        tables.compare(&Contents::of_export(&site.node.url).unwrap()).unwrap();
        tables.likes.len()
    };
    for (encoding, encoded) in encodings {
        site.postgres.query(&format!(
            "CREATE DATABASE \"{encoding}\" ENCODING {encoding} TEMPLATE template0"
        ));
        assert_eq!(mirror(encoding), 81);
        let query = format!(
            "SELECT count(*) FROM {} WHERE post LIKE 'likewise-hex:%'",
            pattern.replace("{}", "counts")
        );
        assert_eq!(site.postgres.try_query(encoding, &query).unwrap(), [encoded], "{encoding}");
    }
    site.delete("posts/a%00");
    site.delete("users/%C3%A9");
    assert_eq!(encodings.map(|(encoding, _)| mirror(encoding)), [64; 4]);
}

#[test]
fn rows_can_be_added_later_but_are_never_left_to_go_stale() {
    let site = Site::start();
    site.put("posts/p/likes/ann");
    site.catch_up(&[]);
    assert_eq!(site.postgres.query("SELECT to_regclass('likewise_likes') IS NULL"), ["t"]);
    site.catch_up(&["--rows"]);
    site.compare().unwrap();
    site.put("posts/p/likes/bob");
    let error = site.error(&[]);
    site.postgres.query(error.split('`').nth(1).expect(&error));
    site.catch_up(&[]);
    assert_eq!(site.counts(), ["p|like|2"]);
    site.catch_up(&["--rows"]);
    site.compare().unwrap();
}

#[test]
fn a_truncated_or_dropped_table_is_filled_again() {
    let site = Site::start();
    site.put("posts/p/likes/ann");
    let statements = [
        "TRUNCATE likewise_counts",
        "TRUNCATE likewise_likes",
        "DROP TABLE likewise_counts",
        "DROP TABLE likewise_likes",
        "UPDATE likewise_counts SET post = post || '?'; DROP TABLE likewise_cursor",
        "DELETE FROM likewise_likes; DELETE FROM likewise_cursor",
    ];
    site.catch_up(&["--rows"]);
    for statement in statements {
        site.postgres.query(statement);
        site.catch_up(&["--rows"]);
        site.compare().unwrap();
    }
    let _mirror = site.follow_until_caught_up(&["--rows"]);
    for (number, statement) in statements.into_iter().enumerate() {
        // In the order of the mirror, which avoids a deadlock.
        site.postgres.query(&format!("LOCK TABLE likewise_cursor; {statement}"));
        site.put(&format!("posts/{number}/likes/ann"));
        site.wait_until_equal();
    }
}

#[test]
fn the_tables_follow_another_cluster_only_on_request() {
    let mut site = Site::start();
    site.put("posts/p/likes/ann");
    site.catch_up(&["--rows"]);
    site.node = Node::start(&site.folder.path().join("other"), &["--cluster-name", "other"]);
    site.put("posts/q/likes/bob");
    let error = site.error(&["--rows"]);
    assert_eq!(site.counts(), ["p|like|1"]);
    site.postgres.query(error.split('`').rev().nth(1).expect(&error));
    site.catch_up(&["--rows"]);
    assert_eq!(site.counts(), ["q|like|1"]);
    site.compare().unwrap();
}

#[test]
fn the_tables_follow_a_cluster_that_was_rebuilt_under_its_name() {
    let mut site = Site::start();
    site.put("posts/p/likes/ann");
    site.catch_up(&["--rows"]);
    site.node = Node::start(&site.folder.path().join("rebuilt"), &[]);
    site.put("posts/q/likes/bob");
    assert!(site.catch_up(&["--rows"]).contains("replaying"));
    assert_eq!(site.counts(), ["q|like|1"]);
    site.compare().unwrap();
}

#[test]
fn a_table_of_the_application_is_left_alone() {
    let site = Site::start();
    site.postgres
        .query("CREATE TABLE post_likes (source text); INSERT INTO post_likes VALUES ('app')");
    assert!(site.error(&["--rows", "--prefix", "post_"]).contains("another --prefix"));
    site.catch_up(&["--prefix", "post_"]);
    assert_eq!(site.postgres.query("TABLE post_likes"), ["app"]);
}

#[test]
fn a_page_that_fails_leaves_no_trace_and_is_applied_later() {
    let site = Site::start();
    site.catch_up(&["--rows"]);
    site.postgres.query("ALTER TABLE likewise_counts ADD CONSTRAINT few CHECK (likes < 2)");
    site.write(["ann", "bob"].map(|user| json!({ "post": "p", "user": user })));
    assert!(site.error(&["--rows"]).contains("constraint \"few\""));
    assert_eq!(site.postgres.query("SELECT count(*) FROM likewise_likes"), ["0"]);
    site.postgres.query("ALTER TABLE likewise_counts DROP CONSTRAINT few");
    assert!(!site.catch_up(&["--rows"]).contains("replaying"));
    site.compare().unwrap();
}

#[test]
fn a_replay_that_empties_the_tables_gets_a_warning() {
    let mut site = Site::start();
    site.put("posts/p/likes/ann");
    assert!(!site.catch_up(&[]).contains("warning"));
    site.node.wipe();
    site.node.restart();
    let log = site.catch_up(&["--patience", "1ms"]);
    assert!(
        log.contains("has removed all of its 1 row") && log.contains("likewise restore"),
        "{log}"
    );
    assert!(site.counts().is_empty());
}
