//! `--jwt-posts`: a JWT likes and reads only the posts of its claims `posts` and `counts`.

use likewise_harness::jwt::{but, claims, signed};
use likewise_harness::node::Node;
use serde_json::{Value, json};

use super::{ANY_WORK, COUNTS, Caller, LIKERS, events, start};

fn ann_with(posts: Value) -> Caller {
    let token = signed(&but(claims("ann"), "posts", posts));
    Caller { token: Some(token), ..Caller::with_jwt("ann") }
}

/// The caller has no user if `user` is null.
fn with_open_and_closed(user: Value, open: &str, closed: &str) -> Caller {
    let claims = but(but(claims("ann"), "posts", json!([open])), "counts", json!([closed]));
    Caller { token: Some(signed(&but(claims, "sub", user))), ..Caller::with_jwt("ann") }
}

/// Whether a request of [`COUNTS`] or [`LIKERS`] gets an answer. A query leaves the post out, and every other route refuses.
fn shows(node: &Node, caller: &Caller, request: &str) -> bool {
    let answer = caller.send(node, &request.replace("KIND", "like"));
    answer.status == 200 && !answer.text().contains(r#""posts":[]"#)
}

/// Asserts that the caller sees the counts of `blog/p` or not, and in both cases neither its likers nor the totals of a prefix.
#[track_caller]
fn assert_sees_at_most_counts(node: &Node, caller: &Caller, sees_counts: bool) {
    for request in COUNTS {
        let expected = sees_counts && !request.contains("prefix=");
        assert_eq!(shows(node, caller, request), expected, "{request}");
    }
    assert_eq!(caller.redis(node, "SCARD blog/p") == ":1", sees_counts);
    for request in LIKERS {
        assert!(!shows(node, caller, request), "{request}");
    }
    assert!(caller.redis(node, "SMEMBERS blog/p").starts_with("-NOPERM"));
}

#[test]
fn a_guest_reads_only_the_counts_of_the_posts_in_the_jwt() {
    let (node, _folder) = start(&["--jwt-posts", ANY_WORK]);
    Caller::admin().expect(&node, 200, &["PUT /v1/posts/blog%2Fp/likes/bob"]);
    let cases = [("blog/p", "q", true), ("q", "blog/p", true), ("blog/q", "blog/", false)];
    for (open, closed, sees_counts) in cases {
        let guest = with_open_and_closed(Value::Null, open, closed);
        assert_sees_at_most_counts(&node, &guest, sees_counts);
        for request in [
            "PUT /v1/posts/blog%2Fp/likes/ann",
            "DELETE /v1/posts/blog%2Fp/likes/bob",
            "GET /v1/users/bob/likes",
        ] {
            let refusal = guest.send(&node, request);
            assert!(refusal.status == 403 && refusal.text().contains("names no user"), "{request}");
        }
        assert!(guest.redis(&node, "SADD blog/p ann").starts_with("-NOPERM"));
    }
}

#[test]
fn a_closed_post_shows_its_count_to_a_user_and_takes_no_like() {
    let (node, _folder) = start(&["--jwt-posts", ANY_WORK]);
    Caller::admin().expect(&node, 200, &["PUT /v1/posts/blog%2Fp/likes/bob"]);
    let ann = with_open_and_closed(json!("ann"), "blog/q", "blog/p");
    ann.expect(&node, 403, &["PUT /v1/posts/blog%2Fp/likes/ann"]);
    assert_sees_at_most_counts(&node, &ann, true);
    let feed = ann.send(&node, r#"POST /v1/query {"posts":["blog/p"],"user":"ann"}"#).json();
    assert_eq!(
        [&feed["posts"][0]["likes"], &feed["posts"][0]["liked"]],
        [&json!(1), &json!(false)]
    );
}

#[test]
fn an_anonymous_id_shows_no_count_outside_the_prefixes() {
    for (prefixes, sees_counts) in
        [("--visitor-prefixes=blog/", true), ("--visitor-prefixes=shop/", false)]
    {
        let (node, _folder) = start(&["--jwt-posts", "--anonymous", prefixes, ANY_WORK]);
        Caller::admin().expect(&node, 200, &["PUT /v1/posts/blog%2Fp/likes/bob"]);
        assert_sees_at_most_counts(&node, &Caller::anonymous(&node), sees_counts);
    }
}

#[test]
fn the_guests_of_one_address_share_its_budgets() {
    let flags = ["--jwt-posts", "--trusted-proxies=127.0.0.1", "--visitor-streams-max=1"];
    let (mut node, _folder) = start(&flags);
    let open_stream = |closed, address| {
        let guest = with_open_and_closed(Value::Null, "p", closed).at(address);
        guest.begin(&node, "GET /v1/events?post=p&changes=false")
    };
    let streams = [
        open_stream("a", "192.0.2.1"),
        open_stream("b", "192.0.2.1"),
        open_stream("a", "192.0.2.2"),
    ];
    assert_eq!(streams.each_ref().map(|(answer, _)| answer.status), [200, 429, 200]);
    node.wait_for_log("the address 192.0.2.1 has reached a limit");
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
        for request in LIKERS {
            assert!(shows(&node, &with, request) && !shows(&node, &without, request), "{request}");
        }
        for request in COUNTS {
            assert_eq!(shows(&node, &without, request), public.is_some(), "{request}");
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
