//! The reason why a node can't serve can name its bucket, so only its operators get that reason.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;

use likewise_harness::jwt::{JWKS, claims, signed};
use likewise_harness::node::Setup;
use serde_json::Value;

use super::{STRANGER, ask, in_memory, reader, with_token};
use crate::api::access::token;

const LOCAL: &str = "host: localhost";

/// A part of the reason of a node that waits for its peers.
const REASON: &str = "waits for the voters";

/// The reply to `SCARD` after a login with this token.
fn count_on_redis_port(url: &str, token: &str) -> String {
    let mut stream = TcpStream::connect(url.trim_start_matches("redis://")).unwrap();
    write!(stream, "AUTH {token}\r\nSCARD p\r\n").unwrap();
    let mut replies = BufReader::new(stream).lines().map(Result::unwrap);
    assert_eq!(replies.next().unwrap(), "+OK");
    replies.next().unwrap()
}

#[test]
fn a_stranger_learns_that_a_node_cannot_serve_but_not_why() {
    let folder = tempfile::tempdir().unwrap();
    let keys = folder.path().join("jwks.json");
    std::fs::write(&keys, JWKS).unwrap();
    let node = Setup::new("lonely", folder.path())
        .voters("lonely,second,third")
        .with(&["--monitoring", "127.0.0.1:0", "--redis", "127.0.0.1:0"])
        .with(&["--tokens", &reader(), "--jwks-file", keys.to_str().unwrap()])
        .with(&["--jwt-audience", "likewise"])
        .start();
    let jwt = signed(&claims("ann"));
    for (lines, gets_reason) in [
        (LOCAL.to_owned(), true),
        (with_token(STRANGER, &token("read")), true),
        (STRANGER.to_owned(), false),
        (with_token(STRANGER, &token("unknown")), false),
        (with_token(STRANGER, &jwt), false),
    ] {
        for path in ["/readyz", "/readyz/reads", "/v1/posts/p"] {
            let answer = ask(&node.url, "GET", path, &lines);
            let problem: Value = serde_json::from_slice(&answer.body).unwrap();
            assert_eq!(answer.status, 503, "{path}");
            assert_eq!(problem["type"], "/problems/not-ready");
            assert_eq!(answer.header("retry-after"), Some("1"));
            assert_eq!(answer.text().contains(REASON), gets_reason, "{lines}: {problem}");
        }
    }
    let monitoring = node.monitoring.as_ref().unwrap();
    assert!(ask(monitoring, "GET", "/readyz", STRANGER).text().contains(REASON));

    for (token, gets_reason) in [(token("read"), true), (jwt, false)] {
        let reply = count_on_redis_port(node.redis.as_ref().unwrap(), &token);
        assert!(reply.starts_with("-LOADING "), "{reply}");
        assert_eq!(reply.contains(REASON), gets_reason, "{reply}");
    }
}

#[test]
fn a_ready_node_keeps_its_reason_from_strangers_too() {
    for node in [in_memory(&[]), in_memory(&["--tokens", &reader()])] {
        let told = ask(&node.url, "GET", "/readyz", LOCAL).json();
        let general = ask(&node.url, "GET", "/readyz", STRANGER).json();
        assert_eq!(general["ready"], true);
        assert_ne!(general["detail"], told["detail"]);
        assert!(general["detail"].as_str().unwrap().contains("`read` token"), "{general}");
    }
}
