//! The access log.

use likewise_harness::node::{Node, Setup};
use serde_json::Value;

use crate::api::client::Client;

fn node(folder: &std::path::Path, more: &[&str]) -> (Node, Client) {
    // The harness needs the human log format, which has a banner with the address.
    let node = Node::start(folder, more);
    let address = node.url.trim_start_matches("http://").parse().unwrap();
    (node, Client::connect(address))
}

#[test]
fn a_request_is_logged_with_its_path_and_never_its_query() {
    let folder = tempfile::tempdir().unwrap();
    let more = ["--access-log=true", "--trusted-proxies", "127.0.0.1", "--open"];
    let (mut node, mut client) = node(folder.path(), &more);
    let headers = [("x-request-id", "7f-3"), ("x-forwarded-for", "198.51.100.7")];
    let answer = client.request("PUT", "/v1/posts/p/likes/u?kind=secret", &headers, b"");
    assert_eq!(answer.header("x-request-id"), Some("7f-3"));
    let line = node.wait_for_log("likewise::access");
    for part in [
        "method=PUT",
        "path=\"/v1/posts/p/likes/u\"",
        "status=200",
        "microseconds=",
        &format!("bytes={}", answer.body.len()),
        "client=198.51.100.7",
        "node=\"tested\"",
        "request_id=\"7f-3\"",
    ] {
        assert!(line.contains(part), "{part} is missing from {line}");
    }
    assert!(!line.contains("secret"), "{line}");
    let answer = client.request("GET", "/nowhere", &[("x-request-id", "a b")], b"");
    assert_eq!(answer.header("x-request-id"), None);
    let line = node.wait_for_log("/nowhere");
    assert!(line.contains("status=404") && line.contains("client=127.0.0.1"), "{line}");
    assert!(!line.contains("request_id"), "{line}");
}

#[test]
fn there_is_no_access_log_by_default() {
    let folder = tempfile::tempdir().unwrap();
    let (mut node, mut client) = node(folder.path(), &[]);
    let answer = client.request("GET", "/v1/posts/p", &[("x-request-id", "7f-3")], b"");
    assert_eq!((answer.status, answer.header("x-request-id")), (200, None));
    node.reload();
    // The message about the signal comes after any message about the request.
    let lines = node.wait_for_logs("SIGHUP");
    assert!(
        !lines
            .iter()
            .any(|line| line.contains("/v1/posts/p ") || line.contains("likewise::access")),
        "{lines:?}"
    );
    assert_eq!(client.get("/livez").status, 200, "the node stopped");
}

#[test]
fn the_json_access_log_has_a_field_for_each_part() {
    let folder = tempfile::tempdir().unwrap();
    let more = ["--log-format", "json", "--access-log=true"];
    let mut command = Setup::single(folder.path()).with(&more).command();
    let mut child = command.spawn().unwrap();
    let lines = std::io::BufRead::lines(std::io::BufReader::new(child.stderr.take().unwrap()));
    let events = lines.map(|line| serde_json::from_str::<Value>(&line.unwrap()).unwrap());
    let mut is_sent = false;
    for event in events {
        if event["message"] == "ready" {
            let url = event["url"].as_str().unwrap();
            let address = url.trim_start_matches("http://").parse().unwrap();
            assert_eq!(Client::connect(address).get("/v1/posts/p").status, 200);
            is_sent = true;
        }
        if event["target"] == "likewise::access" {
            assert!(is_sent);
            assert_eq!(event["status"], 200);
            assert_eq!(event["path"], "/v1/posts/p");
            assert_eq!(event["client"], "127.0.0.1");
            assert!(event["microseconds"].is_u64() && event["bytes"].is_u64(), "{event}");
            break;
        }
    }
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(is_sent);
}
