//! A command or a read that is probably a mistake fails, and changes nothing.

use std::fs;

use likewise_harness::command::{output, run, run_with_input};
use likewise_harness::node::Node;

#[test]
fn a_file_whose_name_promises_another_format_is_left_alone() {
    let node = Node::in_memory();
    let folder = tempfile::tempdir().unwrap();
    for (command, name, remedy) in [
        ("export", "likes.csv", Some("jq")),
        ("export", "LIKES.XLSX", Some("jq")),
        ("export", "likes.jsonl.gz", Some("gzip")),
        ("export", "likes.backup", Some("likes.jsonl")),
        ("backup", "copy.json", Some("`likewise export`")),
        ("backup", "copy.tar.gz", Some("likes.backup")),
        ("export", "likes.json", None),
        ("export", "csv", None),
        ("backup", "shop.db.backup", None),
    ] {
        let file = folder.path().join(name);
        if remedy.is_some() {
            fs::write(&file, "mine").unwrap();
        }
        let ended = run(&node.url, &[command, file.to_str().unwrap()]);
        assert_eq!(ended.code, Some(remedy.is_some().into()), "{ended:?}");
        assert!(ended.stderr.contains(remedy.unwrap_or_default()), "{ended:?}");
        assert_eq!(fs::read(file).unwrap() == b"mine", remedy.is_some(), "{name}");
    }
}

#[test]
fn a_bench_refuses_a_node_with_real_likes_even_among_many_made_up_ones() {
    let node = Node::in_memory();
    let made_up = (0..2_500)
        .map(|post| format!("bench-1700000000000-{post},a\nbench-1700000000000-{post},b\n"));
    let table = format!("post,user\n{}", String::from_iter(made_up));
    assert_eq!(run_with_input(&node.url, &["import", "-"], &table).code, Some(0));
    output(&node.url, &["like", "bench-2024-review", "ann", "--kind", "vote:up"]);
    let ended = run(&node.url, &["bench", "--seconds", "1", "--connections", "1"]);
    assert!(ended.code == Some(1) && ended.stderr.contains("\"bench-2024-review\""), "{ended:?}");
    assert!(output(&node.url, &["total", "--kind", "*"]).starts_with("5001 likes"));
}

#[test]
fn a_read_of_a_kind_that_is_neither_listed_nor_stored_fails() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Node::start(folder.path(), &[]);
    for kind in ["old", "poll:a"] {
        output(&node.url, &["like", "q", "ann", "--kind", kind]);
    }
    node.stop();
    let node = Node::start(folder.path(), &["--kinds", "up,vote:up,mood:"]);
    for command in ["count p", "users p", "likes ann", "received", "total", "history p", "top"] {
        let with =
            |kind| run(&node.url, &Vec::from_iter(command.split(' ').chain(["--kind", kind])));
        for kind in ["like", "*", "up", "vote:", "mood:glad", "old", "poll:", "poll:a"] {
            assert_eq!(with(kind).code, Some(0), "{command} {kind}");
        }
        for kind in ["upp", "vote:dwon", "poll:b", "moods:"] {
            let ended = with(kind);
            assert!(
                ended.code == Some(1) && ended.stderr.contains("is not listed"),
                "{command}: {ended:?}"
            );
        }
    }
    let ended = run(&node.url, &["top", "--kind", "old", "--minus", "dwon"]);
    assert!(ended.stderr.contains("\"dwon\" is not listed"), "{ended:?}");
}

#[test]
fn a_dry_run_rejects_the_kinds_that_the_import_rejects() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--in-memory", "--kinds", "like"]);
    let table = "post,user,kind\np,ann,like\np,bob,hug\n";
    for mode in [&["--dry-run"][..], &[], &["--verify"]] {
        let ended = run_with_input(&node.url, &[&["import", "-"], mode].concat(), table);
        let said = ended.stdout + &ended.stderr;
        assert_eq!(ended.code, Some(1), "{said}");
        assert!(said.contains(" 1 rejected") && said.contains("line 3: kind \"hug\""), "{said}");
    }
    assert_eq!(output(&node.url, &["export", "-"]).lines().count(), 1);
}
