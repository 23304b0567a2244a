//! A visitor learns nothing of another user's unlikes, and can't choose the time of a like.

use likewise_harness::node::Node;
use serde_json::Value;

use super::{ANY_WORK, Caller, events, start};

/// Everything that a visitor can read about Bob and one post, without the id of that post.
fn reads(visitor: &Caller, node: &Node, post: &str) -> Vec<String> {
    let requests = [
        "GET /v1/posts/<ID>/likes/bob",
        "GET /v1/posts/<ID>/likes/bob?seen=1",
        "GET /v1/posts/<ID>/likes/bob?kind=vote:",
        "GET /v1/posts/<ID>?kind=*",
        r#"POST /v1/query {"posts":["<ID>"],"user":"bob"}"#,
        r#"POST /v1/query {"posts":["<ID>"],"user":"bob","kind":"*"}"#,
        r#"POST /v1/query {"posts":["<ID>"],"user":"bob","kind":"vote:"}"#,
    ];
    let read = |request: &str| {
        let answer = visitor.send(node, &request.replace("<ID>", post));
        assert_eq!(answer.status, 200, "{request}: {}", answer.text());
        answer.text().replace(post, "")
    };
    let (_, stream) =
        visitor.begin(node, &format!("GET /v1/events?post={post}&user=bob&changes=false"));
    let version = events(stream).next().unwrap()["version"].to_string();
    requests.into_iter().map(read).chain([version]).collect()
}

#[test]
fn the_unlike_of_another_user_looks_like_an_untouched_like() {
    let (node, _folder) = start(&["--public=likers", "--anonymous", ANY_WORK]);
    let bob = Caller::with_jwt("bob");
    for kind in ["like", "vote:up"] {
        for method in ["PUT", "DELETE"] {
            bob.expect(
                &node,
                200,
                &[&format!("{method} /v1/posts/regretted/likes/bob?kind={kind}")],
            );
        }
    }
    for visitor in [Caller::with_jwt("ann"), Caller::anonymous(&node), Caller::without_token()] {
        assert_eq!(reads(&visitor, &node, "regretted"), reads(&visitor, &node, "untouched"));
    }
    for caller in [bob, Caller::admin()] {
        assert_eq!(caller.send(&node, "GET /v1/posts/regretted/likes/bob").json()["version"], 2);
    }
}

#[test]
fn the_like_of_a_visitor_has_the_time_of_the_node() {
    let (node, _folder) = start(&["--anonymous", ANY_WORK]);
    let dated = r#"POST /v1/likes {"post":"bulk","user":"<ME>","at":"2020-01-01T00:00:00Z"}"#;
    let is_recent = |post: &str, user: &str| {
        let list = Caller::admin()
            .send(&node, &format!("GET /v1/posts/{post}/likes?since=1h&order=newest"))
            .json();
        list["likes"].as_array().unwrap().iter().any(|like: &Value| like["user"] == user)
    };
    for visitor in [Caller::with_jwt("ann"), Caller::anonymous(&node)] {
        visitor.expect(&node, 200, &[dated, "PUT /v1/posts/odd/likes/<ME>?seen=1"]);
        assert_eq!(visitor.redis(&node, "ZADD redis 1577836800 <ME>"), ":1");
        // An earlier time would replace a later one.
        visitor.expect(&node, 200, &[dated]);
        for post in ["bulk", "odd", "redis"] {
            assert!(is_recent(post, &visitor.user), "{post} of {}", visitor.user);
        }
    }
    Caller::admin().expect(&node, 200, &[&dated.replace("<ME>", "bob")]);
    assert!(!is_recent("bulk", "bob"), "the back end can't date a like");
}

#[test]
fn a_read_tells_that_a_post_is_deleted() {
    let (node, _folder) = start(&["--public=counts", ANY_WORK]);
    let read = || {
        let count = Caller::without_token().send(&node, "GET /v1/posts/p");
        let query =
            Caller::with_jwt("ann").send(&node, r#"POST /v1/query {"posts":["p"],"user":"ann"}"#);
        [count.json()["deleted"] == true, query.json()["posts"][0]["deleted"] == true]
    };
    for (request, is_deleted) in [
        ("PUT /v1/posts/p/likes/bob", false),
        ("DELETE /v1/posts/p/likes", false),
        ("DELETE /v1/posts/p", true),
        ("PUT /v1/posts/p", false),
        ("DELETE /v1/users/ann", false),
    ] {
        Caller::admin().expect(&node, 200, &[request]);
        assert_eq!(read(), [is_deleted; 2], "after {request}");
    }
}
