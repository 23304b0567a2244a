//! A linearizable read at a further node answers from the voters alone.

use likewise_harness::client::{agent, send};
use likewise_harness::node::Node;
use likewise_harness::wait::TIMEOUT;
use serde_json::{Value, json};

use super::{insist, split, start};
use crate::voters::LINEARIZABLE;

/// The field `deleted` of a post in its count, in a feed, or in the feed of a user.
fn is_deleted(node: &Node, read: &str, post: &str, kind: &str) -> bool {
    let (method, path, body, field) = match read {
        "count" => ("GET", format!("posts/{post}"), String::new(), "/deleted"),
        "feed" => {
            ("POST", "query".into(), json!({"posts": [post]}).to_string(), "/posts/0/deleted")
        }
        user => {
            let body = json!({"posts": [post], "user": user}).to_string();
            ("POST", "query".into(), body, "/posts/0/deleted")
        }
    };
    let url = format!("{}/v1/{path}?kind={kind}&{LINEARIZABLE}", node.url);
    let (status, answer) = send(&agent(TIMEOUT), method, &url, &body).unwrap();
    assert_eq!(status, 200, "{answer}");
    serde_json::from_str::<Value>(&answer).unwrap().pointer(field) == Some(&json!(true))
}

#[test]
fn a_node_that_has_missed_a_deletion_or_a_reopening_reports_it() {
    let mut cluster = start(5);
    split(&mut cluster, &[3], &[4]);
    let (writer, reader) = (&cluster.nodes[3], &cluster.nodes[4]);
    insist(writer, "DELETE", "/v1/users/erased");
    insist(writer, "DELETE", "/v1/users/returned");
    insist(writer, "PUT", "/v1/users/returned");
    for read in ["count", "feed", "ann", "erased", "returned"] {
        for kind in ["like", "heart", "vote:up", "vote:"] {
            let post = format!("{read}-{kind}");
            for (method, path, expected) in [
                ("DELETE", "/likes?kind=heart", false),
                ("DELETE", "", true),
                ("PUT", "", false),
                ("DELETE", "/likes?kind=vote:", false),
                ("DELETE", "", true),
            ] {
                insist(writer, method, &format!("/v1/posts/{post}{path}"));
                let found = is_deleted(reader, read, &post, kind);
                assert_eq!(found, expected, "{post} after {method} {path}");
            }
        }
    }
}
