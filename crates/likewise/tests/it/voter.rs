//! The only voter of a cluster: restarts, crashes, an invalid voter file, and shutdown.

use std::path::Path;
use std::time::Instant;

use likewise_harness::client::fetch;
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::TIMEOUT;
use serde_json::Value;

const LEVEL: &str = "consistency=linearizable";

fn voter(data: &Path) -> Node {
    Node::start(data, &["--voters", "tested", "--consistency", "linearizable"])
}

fn request(node: &Node, method: &str, path: &str) -> Value {
    // The default timeout is too short for a busy disk.
    let separator = if path.contains('?') { '&' } else { '?' };
    let url = format!("{}{path}{separator}timeout=30s", node.url);
    let answer = match method {
        "PUT" => ureq::put(&url).send_empty(),
        "DELETE" => ureq::delete(&url).call(),
        _ => ureq::get(&url).call(),
    };
    let text = answer.unwrap().body_mut().read_to_string().unwrap();
    serde_json::from_str(&text).unwrap()
}

#[test]
fn a_single_voter_serves_quorum_requests_after_a_restart_and_a_crash() {
    let folder = tempfile::tempdir().unwrap();
    for (start, is_clean) in [(1, true), (2, false), (3, true)] {
        let mut node = voter(folder.path());
        let written = request(&node, "PUT", &format!("/v1/posts/p/likes/user-{start}"));
        assert_eq!(written["version"], 1, "{written}");
        let count = request(&node, "GET", &format!("/v1/posts/p?{LEVEL}"));
        assert_eq!(count["likes"], start, "{count}");
        if is_clean {
            assert!(node.stop().success());
        } else {
            node.kill();
        }
    }
    // Without its voter file, a voter copies the state from the others. A single voter has no others, and continues.
    std::fs::remove_file(folder.path().join("seats")).unwrap();
    assert_eq!(request(&voter(folder.path()), "GET", "/v1/posts/p")["likes"], 3);
}

#[test]
fn deletions_wait_for_the_voters_too() {
    let folder = tempfile::tempdir().unwrap();
    let node = voter(folder.path());
    request(&node, "PUT", "/v1/posts/p/likes/ann");
    request(&node, "PUT", "/v1/posts/q/likes/ann");
    assert_eq!(request(&node, "DELETE", "/v1/posts/p")["changed"], true);
    let path = format!("/v1/users/ann?{LEVEL}");
    assert_eq!(request(&node, "DELETE", &path)["removed"], 1);
    assert_eq!(request(&node, "DELETE", &path)["changed"], false);
    assert_eq!(request(&node, "GET", "/v1/posts/q")["likes"], 0);
}

#[test]
fn the_error_for_an_invalid_voter_file_says_what_to_do() {
    let folder = tempfile::tempdir().unwrap();
    assert!(voter(folder.path()).stop().success());
    let file = folder.path().join("seats");
    let text = std::fs::read_to_string(&file).unwrap();
    // The checksum is correct, but the version of the content is unknown.
    let body = text.split("crc32c ").next().unwrap().replace("kept 01", "kept 7f");
    let sum = crc32c::crc32c(body.as_bytes());
    std::fs::write(&file, format!("{body}crc32c {sum:08x}\n")).unwrap();
    let output = Setup::single(folder.path()).with(&["--voters", "tested"]).command().output();
    let output = output.unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let error = String::from_utf8(output.stderr).unwrap();
    assert!(error.contains(&*file.to_string_lossy()), "{error}");
    assert!(
        error.contains("remove the file") && error.contains("copies from the other"),
        "{error}"
    );
    std::fs::remove_file(&file).unwrap();
    assert_eq!(request(&voter(folder.path()), "GET", "/v1/posts/p")["likes"], 0);
}

/// Such a request must not delay the shutdown until its timeout.
#[test]
fn a_node_stops_while_a_request_waits_for_voters() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ["--voters", "tested,zoe", "--cluster", "127.0.0.1:0", "--min-copies", "1"];
    let mut node = Node::start(folder.path(), &cluster);
    let url = format!("{}/v1/posts/p?consistency=linearizable&timeout=30s", node.url);
    let began = Instant::now();
    let waiting = std::thread::spawn(move || ureq::get(&url).call().is_err());
    let metrics = format!("{}/metrics", node.url);
    let deadline = Instant::now() + TIMEOUT;
    let is_waiting = || {
        let text = ureq::get(&metrics).call().unwrap().body_mut().read_to_string().unwrap();
        text.lines().any(|line| line == "likewise_votes_waiting_requests 1")
    };
    while !is_waiting() {
        assert!(Instant::now() < deadline, "the request is not waiting");
    }
    assert!(node.stop().success());
    let took = began.elapsed();
    assert!(took.as_secs() < 30, "the node has waited for the timeout of the request: {took:?}");
    assert!(waiting.join().unwrap());
}

#[test]
fn the_probe_for_likes_fails_while_a_like_needs_missing_voters() {
    for (consistency, expected) in [("local", 200), ("quorum", 503)] {
        let folder = tempfile::tempdir().unwrap();
        // With one copy, only the level of consistency makes a like wait for voters.
        let voters =
            ["--voters", "tested,second,third", "--min-copies", "1", "--consistency", consistency];
        let node = Setup::new("tested", folder.path()).with(&voters).start();
        node.wait_until_ready();
        let (status, body) = fetch(&format!("{}/readyz/likes", node.url)).unwrap();
        assert_eq!(status, expected, "{body}");
        assert_eq!(body.contains("too few voters"), expected == 503, "{body}");
    }
}
