//! `likewise export` with `--user` and `--prefix`.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpListener;

use likewise_harness::command::{output, run, run_with_input};
use likewise_harness::node::Node;
use serde_json::{Value, json};

/// JSON escapes some of these ids, and some are a part of another one.
const IDS: [&str; 6] = ["ann", "anna", "ann/1", "a\"n\\n", "two\nlines", "zoë"];

#[test]
fn a_filter_keeps_the_matching_lines_unchanged_and_also_the_unlikes() {
    let node = Node::in_memory();
    let mut lines = String::new();
    for post in IDS {
        for user in IDS {
            let seen = if post == user { 2 } else { 1 };
            let line = json!({"post": post, "user": user, "liked": post != user, "seen": seen});
            lines += &format!("{line}\n");
        }
    }
    let imported = run_with_input(&node.url, &["import", "-"], &lines);
    assert_eq!(imported.code, Some(0), "{imported:?}");
    let all = output(&node.url, &["export", "-"]);
    let expected = |user: Option<&str>, prefix: &str| {
        String::from_iter(all.split_inclusive('\n').filter(|text| {
            let line: Value = serde_json::from_str(text).unwrap();
            user.is_none_or(|user| line["user"] == user)
                && line["post"].as_str().unwrap().starts_with(prefix)
        }))
    };
    let export = |flags: &[&str]| output(&node.url, &[&["export", "-"], flags].concat());
    for id in IDS {
        let of_user = export(&["--user", id]);
        assert_eq!(of_user, expected(Some(id), ""));
        assert_eq!((of_user.lines().count(), of_user.matches("false").count()), (IDS.len(), 1));
        assert_eq!(export(&["--prefix", id]), expected(None, id));
        assert_eq!(export(&["--user", id, "--prefix", "ann"]), expected(Some(id), "ann"));
    }

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("likes.jsonl");
    for user in ["ann", "nobody"] {
        output(&node.url, &["export", file.to_str().unwrap(), "--user", user]);
        assert_eq!(fs::read_to_string(&file).unwrap(), expected(Some(user), ""));
    }
}

#[test]
fn an_empty_filter_is_refused() {
    let node = Node::in_memory();
    for flag in ["--user", "--prefix"] {
        let ended = run(&node.url, &["export", "-", flag, ""]);
        assert!(ended.code == Some(2) && ended.stderr.contains(flag), "{ended:?}");
    }
}

#[test]
fn a_broken_export_fails_and_leaves_no_file_although_no_line_has_matched() {
    let without_end = "{\"post\":\"p\",\"user\":\"bob\",\"liked\":true,\"seen\":1}\n";
    for (body, problem) in [(without_end, "cut off"), ("<html>\n", "<html>")] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let server = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            let _ = stream.read(&mut [0; 4096]).unwrap();
            let response =
                format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len());
            stream.write_all(response.as_bytes()).unwrap();
        });
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("likes.jsonl");
        let ended = run(&url, &["export", file.to_str().unwrap(), "--user", "ann"]);
        server.join().unwrap();
        assert!(ended.code != Some(0) && ended.stderr.contains(problem), "{ended:?}");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
    }
}
