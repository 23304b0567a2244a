//! `--kinds`: what clients can write, and how an emoji is spelled.

use likewise_harness::cluster::form;
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};

use super::{ANY_WORK, Caller, events, start};
use crate::api::client::Client;
use crate::sharded;

const LIST: &str = "--kinds=❤️,👍,vote:up,mood:";

fn kinds(node: &Node) -> Value {
    Caller::admin().send(node, "GET /v1/posts/p/reactions").json()["kinds"].clone()
}

#[test]
fn no_way_of_writing_adds_an_unlisted_kind() {
    let (node, _folder) = start(&[LIST, "--voters=tested", ANY_WORK]);
    for caller in [Caller::admin(), Caller::with_jwt("ann")] {
        for request in [
            "PUT /v1/posts/p/likes/ann",
            "PUT /v1/posts/p/likes/ann?kind=vote:down",
            "PUT /v1/posts/p/likes/ann?kind=x&consistency=quorum",
            r#"POST /like?kind=x {"post":"p","user":"ann"}"#,
        ] {
            let answer = caller.send(&node, request);
            assert!(answer.status == 400 && answer.text().contains("/unlisted-kind"), "{answer:?}");
            assert!(answer.text().contains("👍"), "the error lists the kinds");
        }
        let lines = ["x", "mood:🙂", "vote:up"]
            .map(|kind| json!({"post": "p", "user": "ann", "kind": kind}));
        let answer = caller.send(&node, &format!("POST /v1/likes {}", json!(lines))).json();
        assert_eq!((&answer["accepted"], &answer["errors"][0]["line"]), (&json!(2), &json!(1)));
        for command in ["SADD p ann", "ZADD p 1 ann"] {
            assert!(caller.redis(&node, command).starts_with("-ERR kind \"like\" is not listed"));
        }
    }
    assert_eq!(kinds(&node), json!({"mood:🙂": 1, "vote:up": 1}));
}

#[test]
fn an_emoji_with_or_without_the_variation_selector_is_the_listed_one() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &[LIST]);
    let client = Caller::without_token();
    let (_, stream) = client.begin(&node, "GET /v1/posts/p/events?kind=❤");
    assert_eq!(client.send(&node, "PUT /v1/posts/p/likes/ann?kind=❤").json()["kind"], "❤️");
    assert_eq!(events(stream).find(|event| event["user"] == "ann").unwrap()["kind"], "❤️");
    client.expect(
        &node,
        200,
        &[
            r#"POST /like?kind=❤ {"post":"p","user":"bob"}"#,
            r#"POST /v1/likes {"post":"p","user":"eve","kind":"❤"}"#,
            "PUT /v1/posts/p/likes/ann?kind=👍\u{fe0f}",
        ],
    );
    assert_eq!(kinds(&node), json!({"❤️": 3, "👍": 1}));
    for (request, field, expected) in [
        ("GET /v1/posts/p?kind=❤", "/likes", json!(3)),
        ("GET /v1/posts/p/reactions?kind=❤", "/kinds/❤️", json!(3)),
        ("GET /v1/posts/p/history?kind=❤", "/kind", json!("❤️")),
        ("GET /v1/posts/p/likes?kind=❤", "/users/2", json!("eve")),
        ("GET /v1/posts/p/likes/ann?kind=❤", "/liked", json!(true)),
        ("GET /v1/users/ann?kind=❤", "/likes", json!(1)),
        ("GET /v1/users/ann/likes?kind=❤", "/likes/0/post", json!("p")),
        ("GET /v1/top?kind=❤", "/posts/0/likes", json!(3)),
        ("GET /v1/total?kind=❤", "/likes", json!(3)),
        ("GET /v1/likes?kind=❤", "/likes/2/post", json!("p")),
        (r#"POST /v1/query {"posts":["p"],"kind":"❤"}"#, "/posts/0/likes", json!(3)),
        ("DELETE /v1/posts/p/likes/ann?kind=❤", "/likes", json!(2)),
        ("DELETE /v1/posts/p/likes?kind=❤", "/removed", json!(2)),
    ] {
        assert_eq!(client.send(&node, request).json().pointer(field), Some(&expected), "{request}");
    }
}

#[test]
fn a_user_removes_likes_from_before_the_list_and_leaves_no_new_entry() {
    let (mut node, _folder) = start(&[]);
    let ann = Caller::with_jwt("ann");
    for kind in ["like", "single", "bulk", "❤"] {
        ann.expect(&node, 200, &[&format!("PUT /v1/posts/p/likes/ann?kind={kind}")]);
    }
    node.kill();
    node.setup.more.push(LIST.to_owned());
    node.restart();
    assert_eq!(ann.send(&node, "GET /v1/posts/p?kind=single").json()["likes"], 1);
    assert_eq!(ann.redis(&node, "SREM p ann"), ":1");
    ann.expect(&node, 200, &[
        "DELETE /v1/posts/p/likes/ann?kind=single&seen=1",
        "DELETE /v1/posts/p/likes/ann?kind=single&seen=1",
        "DELETE /v1/posts/p/likes/ann?kind=❤&seen=1",
        r#"POST /v1/likes {"post":"p","user":"ann","kind":"bulk","liked":false,"seen":1}"#,
        "DELETE /v1/posts/p/likes/ann?kind=new&seen=1",
        "DELETE /v1/posts/p/likes/ann?kind=vote:new&seen=1",
        r#"POST /v1/likes {"post":"p","user":"ann","kind":"new","liked":false,"seen":1}"#,
        r#"POST /v1/likes?anew=all {"post":"p","user":"ann","kind":"new","liked":false,"seen":1}"#,
    ]);
    assert_eq!(kinds(&node), json!({}));
    let feed = ann.send(&node, r#"POST /v1/query {"posts":["p"],"user":"ann","kind":"*"}"#).json();
    let entries = Vec::from_iter(feed["posts"][0]["kinds"].as_object().unwrap().keys());
    assert_eq!(entries, ["bulk", "like", "single", "❤"]);
}

#[test]
fn replication_and_restores_ignore_the_list() {
    let folder = tempfile::tempdir().unwrap();
    let setup = |name| Setup::new(name, folder.path());
    let [free, strict] = form([setup("a"), setup("b").with(&[LIST])]).try_into().unwrap();
    Caller::admin().expect(&free, 200, &["PUT /v1/posts/p/likes/ann?kind=x"]);
    wait_until("the like is replicated", TIMEOUT, || {
        check(kinds(&strict) == json!({"x": 1}), String::new)
    });
    let backup = Caller::admin().send(&free, "GET /v1/backup").body;
    let restored = Node::start(&folder.path().join("restored"), &[LIST]);
    Client::connect(sharded::address(&restored))
        .request("POST", "/v1/restore", &[], &backup)
        .json();
    assert_eq!(kinds(&restored), json!({"x": 1}));
}
