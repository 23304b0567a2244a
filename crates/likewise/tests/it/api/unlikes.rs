//! An unlike that finds no like: when the node stores it, and what the client is told.

use likewise_harness::cluster::Cluster;
use likewise_harness::node::Node;
use serde_json::{Value, json};

use super::client::{Client, Served};
use crate::sharded;

/// The version that an unlike has left, after checking that the unlike has reported no change.
fn version_after_unlike(client: &mut Client, path: &str) -> Value {
    let answer = client.delete(path).json();
    assert_eq!([&answer["liked"], &answer["changed"]], [false, false], "{path}: {answer}");
    answer["version"].clone()
}

#[test]
fn it_is_stored_unless_it_names_the_version_0_or_a_choice() {
    let served = Served::start();
    let mut client = served.client();
    for (user, query, version) in [
        ("plain", "", 2),
        ("heart", "kind=heart", 2),
        ("guess", "seen=1", 2),
        ("zero", "seen=0", 0),
        ("choice", "kind=vote:up", 0),
        ("group", "kind=vote:", 0),
    ] {
        let path = format!("/v1/posts/p/likes/{user}?{query}");
        for _ in 0..2 {
            assert_eq!(version_after_unlike(&mut client, &path), version, "{user}");
        }
    }
    let line = json!({"post": "p", "user": "line", "liked": false}).to_string();
    assert_eq!(client.post("/v1/likes", &line).json()["changed"], 0);
    assert_eq!(client.get("/v1/posts/p/likes/line").json()["version"], 2);
    assert_eq!(client.put("/v1/posts/p/likes/plain").json()["version"], 3);
}

#[test]
fn it_stores_nothing_where_a_like_would_be_refused() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--kinds", "like"]);
    let mut client = Client::connect(sharded::address(&node));
    client.delete("/v1/posts/gone").json();
    client.delete("/v1/users/erased").json();
    for like in
        ["p/likes/ann?kind=unlisted", "gone/likes/ann?kind=like", "p/likes/erased?kind=like"]
    {
        for seen in ["", "&seen=1"] {
            version_after_unlike(&mut client, &format!("/v1/posts/{like}{seen}"));
        }
    }
    assert_eq!(likewise_harness::command::output(&node.url, &["export", "-"]), "");
}

#[test]
fn voters_store_it_and_a_cluster_with_one_copy_does_not() {
    for (flags, version) in [(&[][..], 2), (&["--min-copies", "1"], 0)] {
        let cluster = Cluster::start_with(2, flags);
        let mut client = Client::connect(sharded::address(&cluster.nodes[0]));
        assert_eq!(version_after_unlike(&mut client, "/v1/posts/p/likes/ann"), version);
    }
}
