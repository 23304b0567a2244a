//! Files of pairs that are too large, or that never end.

use std::io::Write;
use std::process::Stdio;

use likewise_harness::binary;
use likewise_harness::command::{run, run_with_input};
use likewise_harness::node::Node;

/// The command refuses a file before it asks any node, so it never uses this URL.
const UNUSED_URL: &str = "http://127.0.0.1:1";

#[test]
fn an_endless_input_is_refused_after_a_few_megabytes() {
    for (text, cause) in [("a,b\n", "more than 5000000 lines"), ("a", "line 1 is longer than")] {
        let mut command = binary::command();
        command.args(["merge", "post", "--file", "-", "--url", UNUSED_URL]);
        let mut child = command.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let mut input = child.stdin.take().unwrap();
        let megabyte = text.repeat(1_000_000 / text.len());
        let has_stopped_reading = (0..30).any(|_| input.write_all(megabyte.as_bytes()).is_err());
        if !has_stopped_reading {
            child.kill().unwrap();
        }
        let ended = child.wait_with_output().unwrap();
        let error = String::from_utf8(ended.stderr).unwrap();
        assert!(ended.status.code() == Some(1) && error.contains(cause), "{text:?}: {error}");
    }
}

#[test]
fn a_huge_file_is_refused_before_it_is_parsed() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let path = file.path().to_str().unwrap();
    // Parsing would find the open quote first.
    std::fs::write(path, "\"".to_owned() + &"a,b\n".repeat(5_000_001)).unwrap();
    let ended = run(UNUSED_URL, &["merge", "post", "--file", path]);
    assert!(ended.code == Some(1) && ended.stderr.contains("raise --lines-max"), "{ended:?}");
}

#[test]
fn the_limit_of_lines_can_be_changed() {
    let node = Node::in_memory();
    for (lines_max, code) in [("1", 1), ("2", 0)] {
        let arguments = ["merge", "post", "--file", "-", "--lines-max", lines_max];
        let ended = run_with_input(&node.url, &arguments, "a,b\nc,d\n");
        assert_eq!(ended.code, Some(code), "{ended:?}");
    }
}
