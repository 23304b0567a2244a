//! `likewise import`, run against a real node with files as databases and people export them.

use std::path::Path;
use std::process::Stdio;

use likewise_harness::binary;
use likewise_harness::command::{output, run, run_with_input};
use likewise_harness::manual::blocks;
use likewise_harness::node::Node;
use serde_json::{Value, json};

mod harder;
mod verify;

/// The likes on a node: post, user, version and time.
fn likes(url: &str) -> Vec<(String, String, u64, String)> {
    let export = output(url, &["export", "-"]);
    let mut likes: Vec<_> = export
        .lines()
        .map(|line| {
            let like: Value = serde_json::from_str(line).unwrap();
            let text = |field: &str| like[field].as_str().unwrap_or_default().to_owned();
            (text("post"), text("user"), like["seen"].as_u64().unwrap(), text("at"))
        })
        .collect();
    likes.sort();
    likes
}

#[test]
fn every_sample_gives_the_same_likes_also_when_imported_twice() {
    let sea = "summer, sun & \"sea\"";
    let expected = [
        ("42", "7", "2024-03-01T08:15:00Z"),
        ("42", "8", "2024-03-02T21:04:09Z"),
        (sea, "7", "2024-03-03T00:00:00Z"),
        (sea, "josé", "2024-03-02T21:05:00Z"),
    ];
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../import/tests/imports");
    for (name, ignored) in [
        ("array.json", ""),
        ("excel-semicolon-bom.csv", ""),
        ("lines-bom.ndjson", ""),
        ("lines-numeric.ndjson", ""),
        ("lines-other-names.ndjson", "id, ip"),
        ("lines.ndjson.gz", ""),
        ("postgres.csv", ""),
        ("postgres.tsv", ""),
        ("utf16.csv", ""),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let node = Node::start(folder.path(), &["--in-memory"]);
        let sample = samples.join(name);
        let sample = sample.to_str().unwrap();
        let ended = run(&node.url, &["import", sample]);
        let named = ended.stderr.lines().find_map(|line| line.strip_prefix("  ignored columns: "));
        assert_eq!(
            (ended.code, named.unwrap_or_default()),
            (Some(0), ignored),
            "{name}: {ended:?}"
        );
        assert_eq!(ended.stdout, "imported 4 lines: 4 changes, 0 rejected\n", "{name}");
        let found = likes(&node.url);
        for ((post, user, version, at), expected) in found.iter().zip(expected) {
            let time = match name {
                // Without times.
                "lines-bom.ndjson" => String::new(),
                // To the minute.
                "excel-semicolon-bom.csv" => expected.2.replace(":09Z", ":00Z"),
                _ => expected.2.to_owned(),
            };
            let found = (&**post, &**user, *version, &**at);
            assert_eq!(found, (expected.0, expected.1, 1, &*time), "{name}");
        }
        assert_eq!(found.len(), 4, "{name}");
        // Likes that were removed since the first import stay removed.
        output(&node.url, &["unlike", "42", "7"]);
        let again = run(&node.url, &["import", sample]);
        assert_eq!(again.stdout, "imported 4 lines: 0 changes, 0 rejected\n", "{name}");
        assert_eq!(output(&node.url, &["users", "42"]), "8\n", "{name}");
    }
}

#[test]
fn a_file_without_likes_writes_nothing_and_fails() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--in-memory"]);
    for (input, expected) in [
        ("", "it is empty"),
        ("post,user\n", "it has no likes"),
        (
            "[\"ann\",\"hello-post\"]\n",
            "it has no valid like; line 1: expected a JSON object, found an array",
        ),
        (
            "id,article_id,member_id\n1,42,7\n",
            "no column is named like the post and the user; choose from id, article_id, member_id with --post COLUMN and --user COLUMN; without a header, give the numbers of the columns, as in --post 1 --user 2",
        ),
    ] {
        let ended = run_with_input(&node.url, &["import", "-"], input);
        assert_eq!((ended.code, ended.stdout.as_str()), (Some(1), ""), "{ended:?}");
        assert_eq!(ended.stderr, format!("error: can't import standard input: {expected}\n"));
    }
    assert_eq!(output(&node.url, &["export", "-"]), "");
    let table = "id,article_id,member_id\n1,42,7\n";
    let options = ["import", "-", "--post", "article_id", "--user", "member_id"];
    let ended = run_with_input(&node.url, &options, table);
    assert!(ended.code == Some(0) && ended.stderr.contains("ignored columns: id\n"), "{ended:?}");
    assert_eq!(output(&node.url, &["users", "42"]), "7\n");
}

#[test]
fn a_closed_pipe_does_not_hide_that_lines_were_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--in-memory"]);
    let file = folder.path().join("likes.csv");
    for (table, code) in [("post,user\np,ann\n", 0), ("post,user\np,ann\np,\n", 1)] {
        std::fs::write(&file, table).unwrap();
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let mut command = binary::command();
        command.arg("import").arg(&file).env("LIKEWISE_URL", &node.url).stdin(Stdio::null());
        let output = command.stdout(writer).stderr(Stdio::piped()).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
}

#[test]
fn a_file_of_only_rejected_likes_names_each_of_them() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--in-memory"]);
    output(&node.url, &["delete", "p"]);
    for table in ["post,user\np,ann\n\np,bob\n", "post,user\r\np,ann\r\n\r\np,bob"] {
        let ended = run_with_input(&node.url, &["import", "-", "--json"], table);
        assert_eq!(ended.code, Some(1), "{ended:?}");
        let report: Value = serde_json::from_str(&ended.stdout).unwrap();
        let lines = report["errors"].as_array().unwrap().iter().map(|error| &error["line"]);
        assert!(lines.eq([&json!(2), &json!(4)]), "{report}");
    }
}

#[test]
fn a_dry_run_prints_the_plan_of_the_manual_and_needs_no_node() {
    let manual = include_str!("../../../../docs/building/import.md");
    let plan = blocks(manual, "text").next().unwrap();
    let table = include_str!("../../../import/tests/imports/harder/votes-score.csv");
    let flags = ["import", "-", "--dry-run", "--user", "person_id", "--kind", "score", "--map"];
    let dry_run =
        |more: &[&str]| run_with_input("http://127.0.0.1:1", &[&flags, more].concat(), table);
    let ended = dry_run(&["1=vote:up,-1=vote:down"]);
    assert_eq!((ended.code, ended.stdout), (Some(0), plan.replace("votes.csv", "standard input")));
    let ended = dry_run(&["-1=vote:down", "--json"]);
    let report: Value = serde_json::from_str(&ended.stdout).unwrap();
    assert_eq!((ended.code, &report["kinds"]), (Some(1), &json!({ "vote:down": 1 })));
    assert_eq!(report["errors"], json!([{ "line": 2, "detail": "--map has no kind for \"1\"" }]));
}

#[test]
fn a_fault_after_the_first_request_still_writes_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--in-memory"]);
    let rows = format!("{},7\n", "p".repeat(500)).repeat(17_000);
    let ended = run_with_input(&node.url, &["import", "-"], &format!("post,user\n{rows}\"p,8\n"));
    assert!(
        ended.code == Some(1) && ended.stderr.contains("line 17002 is never closed"),
        "{ended:?}"
    );
    assert_eq!(output(&node.url, &["export", "-"]), "");
}

#[test]
fn settings_and_tokens_can_be_in_utf_16() {
    let folder = tempfile::tempdir().unwrap();
    let save = |name: &str, text: &str| {
        let file = folder.path().join(name);
        let text = format!("\u{feff}{text}\r\n");
        std::fs::write(&file, Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes)))
            .unwrap();
        file.to_str().unwrap().to_owned()
    };
    let made = binary::run(&["token", "write"]);
    let token = save("token", str::from_utf8(&made.stdout).unwrap().trim());
    let tokens = save("tokens", str::from_utf8(&made.stderr).unwrap());
    let settings = save("likewise.toml", &format!("tokens-file = {tokens:?}"));
    let node = Node::start(&folder.path().join("data"), &["--config", &settings]);
    assert_eq!(run(&node.url, &["like", "p", "ann"]).code, Some(1));
    output(&node.url, &["like", "p", "ann", "--token-file", &token]);
}
