//! Tables of real applications, each with its right result in `expected.json`.

use std::path::Path;

use likewise_harness::command::{Ended, output, run, run_with_input};
use likewise_harness::node::Node;
use serde_json::{Value, json};

/// Whether an import has this result: likes, or "refuse, naming X".
fn has_result(result: &Value, case: &Value, ended: &Ended, likes: &[Value]) -> bool {
    let Some(expected) = result.as_array() else {
        let cause = result.as_str().and_then(|text| text.strip_prefix("refuse, naming "));
        return ended.code == Some(1)
            && likes.is_empty()
            && cause.is_some_and(|cause| ended.stderr.contains(cause));
    };
    let is_found = |like: &Value| {
        let is_equal = |found: &Value| (0..4).all(|at| like[at] == found[at] || like[at].is_null());
        likes.iter().any(is_equal)
    };
    let rejected = case["rejected_lines"].as_array().map_or(&[][..], Vec::as_slice);
    expected.len() == likes.len()
        && expected.iter().all(is_found)
        && ended.code == Some((!rejected.is_empty()).into())
        && rejected.iter().all(|line| ended.stderr.contains(&format!("\nline {line}: ")))
        && ended.stderr.contains(case["must_mention"].as_str().unwrap_or_default())
}

/// Checks all files of a folder, and returns those that have only their `also_right` result.
fn check(folder: &str, count: usize) -> Vec<String> {
    let files = Path::new(env!("CARGO_MANIFEST_DIR")).join("../import/tests/imports").join(folder);
    let cases: Value =
        serde_json::from_slice(&std::fs::read(files.join("expected.json")).unwrap()).unwrap();
    let mut only_refused = Vec::new();
    for (name, case) in cases.as_object().unwrap() {
        let folder = tempfile::tempdir().unwrap();
        let node = Node::start(folder.path(), &["--in-memory"]);
        let file = files.join(name);
        let flags = case["flags"].as_array().unwrap().iter().map(|flag| flag.as_str().unwrap());
        let ended = run(
            &node.url,
            &Vec::from_iter(["import", file.to_str().unwrap()].into_iter().chain(flags)),
        );
        let export = output(&node.url, &["export", "-"]);
        let lines = export.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        let like = |line: Value| {
            json!([line["post"], line["user"], line["kind"].as_str().unwrap_or("like"), line["at"]])
        };
        let likes = Vec::from_iter(lines.filter(|line| line["liked"] == true).map(like));
        if !has_result(&case["right"], case, &ended, &likes) {
            assert!(
                has_result(&case["also_right"], case, &ended, &likes),
                "{name}: {likes:?} {ended:?}"
            );
            only_refused.push(name.clone());
        }
    }
    assert_eq!(cases.as_object().unwrap().len(), count);
    only_refused.sort();
    only_refused
}

#[test]
fn every_file_is_imported_rightly_or_refused() {
    let only_refused =
        ["backslash-in-id.txt", "double-colon.dat", "likes-in-array.ndjson", "wrapped.json"];
    assert_eq!(check("harder", 28), only_refused);
}

#[test]
fn files_are_judged_by_their_values() {
    let only_refused = ["custom-emoji.csv", "rows-in-quotes.csv", "time-serial.csv"];
    assert_eq!(check("by-values", 11), only_refused);
}

#[test]
fn rare_emoji_and_rows_under_their_ids_get_a_remedy() {
    assert_eq!(check("shapes", 2), ["keyed-by-id.json"]);
}

#[test]
fn a_doubt_stops_each_mode_until_a_flag_settles_it() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--in-memory"]);
    let table = "post_id,user_id,created_at,device,emailed_at\n\
        7,ann,2024-03-01,web,\n7,bob,2024-03-01,web,2024-03-02\n7,ann,2024-03-02,ios,\n";
    let import = ["import", "-", "--post", "post_id", "--user", "user_id", "--at", "created_at"];
    for mode in [&["--dry-run"][..], &[], &["--verify"]] {
        let ended = run_with_input(&node.url, &[&import, mode].concat(), table);
        assert_eq!(ended.code, Some(1), "{ended:?}");
        for text in ["column emailed_at", "--deleted emailed_at", "--ignore device"] {
            assert!(ended.stderr.contains(text), "{text}: {ended:?}");
        }
    }
    assert_eq!(output(&node.url, &["export", "-"]), "");
    let settled = [&import[..], &["--ignore", "device,emailed_at"]].concat();
    assert_eq!(run_with_input(&node.url, &settled, table).code, Some(0));
    assert_eq!(output(&node.url, &["export", "-"]).lines().count(), 2);
}
