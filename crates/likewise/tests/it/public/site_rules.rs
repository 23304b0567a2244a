//! `--jwt-posts`: a JWT likes and reads only the posts of its claim `posts`.

use likewise_harness::jwt::{but, claims, signed};
use serde_json::{Value, json};

use super::{ANY_WORK, COUNTS, Caller, LIKERS, events, start};

fn ann_with(posts: Value) -> Caller {
    let token = signed(&but(claims("ann"), "posts", posts));
    Caller { token: Some(token), ..Caller::with_jwt("ann") }
}

#[test]
fn no_route_adds_a_like_to_another_post() {
    let (node, _folder) = start(&["--jwt-posts", ANY_WORK]);
    let claims = [json!(["blog/q"]), json!(["blog/", "blog/*", "*"]), json!("blog/p"), json!(null)];
    for ann in claims.map(ann_with).into_iter().chain([Caller::with_jwt("ann")]) {
        let clicks = [
            "PUT /v1/posts/blog%2Fp/likes/ann",
            "PUT /v1/posts/blog%2Fp/likes/ann?kind=vote:up",
            "PUT /v1/posts/blog%2Fp/likes/ann?seen=0",
            r#"POST /like {"post":"blog/p","user":"ann"}"#,
        ];
        ann.expect(&node, 403, &clicks);
        ann.expect(&node, 400, &[r#"POST /v1/likes {"post":"blog/p","user":"ann"}"#]);
        for command in ["SADD blog/p ann", "ZADD blog/p 1 ann"] {
            assert!(ann.redis(&node, command).starts_with("-NOPERM"), "{command}");
        }
    }
    let count = || Caller::admin().send(&node, "GET /v1/posts/blog%2Fp?kind=*").json();
    assert_eq!(count()["likes"], 0);
    ann_with(json!(["blog/p"])).expect(&node, 200, &["PUT /v1/posts/blog%2Fp/likes/ann"]);
    ann_with(json!([42])).expect(&node, 200, &["PUT /v1/posts/42/likes/ann"]);
    assert_eq!(count()["likes"], 1);
}

#[test]
fn no_read_shows_more_of_another_post_than_everyone_sees() {
    for public in [None, Some("--public=counts")] {
        let flags = Vec::from_iter(["--jwt-posts", ANY_WORK].into_iter().chain(public));
        let (node, _folder) = start(&flags);
        Caller::admin().expect(&node, 200, &["PUT /v1/posts/blog%2Fp/likes/bob"]);
        let (with, without) = (ann_with(json!(["blog/p"])), ann_with(json!(["blog/q"])));
        let shows = |caller: &Caller, request: &str| {
            let answer = caller.send(&node, &request.replace("KIND", "like"));
            // A query leaves the post out, and every other route refuses.
            answer.status == 200 && !answer.text().contains(r#""posts":[]"#)
        };
        for request in LIKERS {
            assert!(shows(&with, request) && !shows(&without, request), "{request}");
        }
        for request in COUNTS {
            assert_eq!(shows(&without, request), public.is_some(), "{request}");
        }
        assert_eq!(with.redis(&node, "SISMEMBER blog/p bob"), ":1");
        for command in ["SISMEMBER blog/p bob", "SMEMBERS blog/p", "ZSCORE blog/p bob"] {
            assert!(without.redis(&node, command).starts_with("-NOPERM"), "{command}");
        }
        assert_eq!(without.redis(&node, "SCARD blog/p") == ":1", public.is_some());
    }
}

#[test]
fn a_stream_leaves_out_the_other_posts() {
    let (node, _folder) = start(&["--jwt-posts", ANY_WORK]);
    let (_, stream) = ann_with(json!(["open"])).begin(&node, "GET /v1/events?post=draft&post=open");
    Caller::admin().expect(&node, 200, &["PUT /v1/posts/draft/likes/bob"]);
    Caller::admin().expect(&node, 200, &["PUT /v1/posts/open/likes/eve"]);
    let mut before = events(stream).take_while(|event| event["user"] != "eve");
    assert!(before.all(|event| event["post"] != "draft"));
}

#[test]
fn a_user_sees_and_removes_an_own_like_of_any_post_without_learning_its_count() {
    let (node, _folder) = start(&["--jwt-posts", ANY_WORK]);
    Caller::admin().expect(&node, 200, &["PUT /v1/posts/p/likes/ann", "PUT /v1/posts/p/likes/bob"]);
    let ann = ann_with(json!([]));
    assert_eq!(ann.send(&node, "GET /v1/posts/p/likes/ann").json()["liked"], true);
    assert_eq!(ann.send(&node, "GET /v1/users/ann/likes").json()["likes"][0]["post"], "p");
    let removed = ann.send(&node, "DELETE /v1/posts/p/likes/ann").json();
    assert_eq!([&removed["liked"], &removed["likes"]], [&json!(false), &Value::Null]);
}

#[test]
fn the_check_finds_guests_who_can_like_every_post() {
    for (prefixes, is_found) in [(None, true), (Some("--visitor-prefixes=blog/"), false)] {
        let flags = Vec::from_iter(["--jwt-posts", "--anonymous"].into_iter().chain(prefixes));
        let (node, _folder) = start(&flags);
        let check = Caller::admin().send(&node, "GET /v1/cluster/check").text().to_owned();
        assert_eq!(check.contains("guests-unlimited"), is_found, "{check}");
    }
}
