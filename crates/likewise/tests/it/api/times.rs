//! The time of a like: in answers, bulk writes and exports, and as the order of a list.

use serde_json::{Value, json};

use super::client::{Client, Served};

/// Writes likes of the post `p` at given times, and returns the answer.
fn write_at(client: &mut Client, likes: &[(&str, &str)]) -> Value {
    let line =
        |(user, at): &(&str, &str)| format!("{}\n", json!({"post": "p", "user": user, "at": at}));
    let body: String = likes.iter().map(line).collect();
    client.request("POST", "/v1/likes", &[], body.as_bytes()).json()
}

#[test]
fn a_bulk_write_says_when_users_liked_a_post_and_can_correct_it() {
    let served = Served::start();
    let mut client = served.client();
    let at = |client: &mut Client| client.get("/v1/posts/p/likes/ann").json()["at"].clone();
    for (time, expected, changed) in [
        ("2026-03-01T09:15:00+01:00", "2026-03-01T08:15:00Z", 1),
        ("2026-03-01T08:15:00Z", "2026-03-01T08:15:00Z", 0),
        ("2025-01-01T00:00:00Z", "2025-01-01T00:00:00Z", 1),
        ("2026-01-01T00:00:00.5Z", "2026-01-01T00:00:00Z", 1),
    ] {
        let answer = write_at(&mut client, &[("ann", time)]);
        assert_eq!((&answer["accepted"], &answer["changed"]), (&json!(1), &json!(changed)));
        assert_eq!(at(&mut client), expected, "{time}");
    }
    let line = r#"{"post":"p","user":"bob","at":"yesterday"}"#;
    let detail = client.post("/v1/likes", line).problem(400, "nothing-accepted");
    assert!(detail.contains("\"yesterday\" is not a time; write it like 2026"), "{detail}");
    // A like is not moved by a second click.
    client.put("/v1/posts/p/likes/ann");
    assert_eq!(at(&mut client), "2026-01-01T00:00:00Z");
}

#[test]
fn the_newest_likes_come_first_and_each_is_on_one_page() {
    let served = Served::start();
    let mut client = served.client();
    let day = |n: usize| format!("2026-01-{:02}T00:00:00Z", 1 + n % 28);
    let users: Vec<(String, String)> = (0..2_500).map(|n| (format!("u{n}"), day(n))).collect();
    let likes: Vec<(&str, &str)> = users.iter().map(|(user, at)| (&**user, &**at)).collect();
    assert_eq!(write_at(&mut client, &likes)["accepted"], 2_500);
    // An import of likes from before times were kept.
    client.put("/v1/posts/p/likes/old?seen=1");
    let mut expected = users.clone();
    expected.sort_by(|(one, at), (other, then)| then.cmp(at).then_with(|| one.cmp(other)));
    let mut read: Vec<(String, String)> = Vec::new();
    let mut path = "/v1/posts/p/likes?order=newest&limit=333".to_owned();
    loop {
        let page = client.get(&path).json();
        for like in page["likes"].as_array().unwrap() {
            let text = |name: &str| like[name].as_str().unwrap_or("unknown").to_owned();
            read.push((text("user"), text("at")));
        }
        let Some(next) = page["next"].as_str() else { break };
        path = format!("/v1/posts/p/likes?order=newest&limit=333&cursor={next}");
    }
    assert_eq!(read.pop(), Some(("old".to_owned(), "unknown".to_owned())));
    assert_eq!(read, expected);
}

#[test]
fn an_order_or_a_cursor_that_does_not_fit_is_refused() {
    let served = Served::start();
    let mut client = served.client();
    for (query, expected) in [
        ("order=best", "\"order\" is \"best\"; use newest or oldest"),
        ("order=newest&cursor=616e6e", "use `next` from an earlier response to the same request"),
        ("cursor=1-616e6e", "use `next` from an earlier response to the same request"),
    ] {
        let path = format!("/v1/posts/p/likes?{query}");
        let refused = client.get(&path).problem(400, "invalid-parameter");
        assert!(refused.contains(expected), "{query}: {refused}");
    }
}

/// An export of release 0.1.0 has no times. Its likes were not given during the import.
#[test]
fn an_import_keeps_the_times_of_an_export_and_invents_none() {
    let (from, to) = (Served::start(), Served::start());
    write_at(&mut from.client(), &[("ann", "2025-05-05T05:05:05Z")]);
    from.client().put("/v1/posts/p/likes/old?seen=1");
    from.client().delete("/v1/posts/p/likes/gone?seen=1");
    let export = from.client().get("/v1/export").text().to_owned();
    let imported = to.client().request("POST", "/v1/likes", &[], export.as_bytes()).json();
    assert_eq!(imported["changed"], 3, "{export}");
    let mut lines: Vec<String> =
        to.client().get("/v1/export").text().lines().map(str::to_owned).collect();
    lines.sort();
    assert_eq!(
        lines,
        [
            r#"{"post":"p","user":"ann","liked":true,"seen":1,"at":"2025-05-05T05:05:05Z"}"#,
            r#"{"post":"p","user":"gone","liked":false,"seen":2}"#,
            r#"{"post":"p","user":"old","liked":true,"seen":1}"#,
        ]
    );
}

#[test]
fn a_user_has_a_page_of_liked_posts_with_the_newest_first() {
    let served = Served::start();
    let mut client = served.client();
    let line = |n: u32| {
        let at = format!("2026-01-{:02}T00:00:00Z", 1 + n * 7 % 28);
        format!("{}\n", json!({"post": format!("p{n}"), "user": "ann", "at": at}))
    };
    let body: String = (0..30).map(line).collect();
    assert_eq!(client.request("POST", "/v1/likes", &[], body.as_bytes()).json()["changed"], 30);
    client.put("/v1/posts/heart/likes/ann?kind=heart");
    client.delete("/v1/posts/p3/likes/ann");
    let mut read = Vec::new();
    let mut path = "/v1/users/ann/likes?limit=7".to_owned();
    loop {
        let page = client.get(&path).json();
        let likes = page["likes"].as_array().unwrap().iter();
        read.extend(likes.map(|like| (like["at"].to_string(), like["post"].to_string())));
        let Some(next) = page["next"].as_str() else { break };
        path = format!("/v1/users/ann/likes?limit=7&cursor={next}");
    }
    assert_eq!(read.len(), 29);
    assert!(read.is_sorted_by(|(at, post), (then, other)| at > then || at == then && post < other));
    assert_eq!(client.get("/v1/users/ann").json(), json!({"user": "ann", "likes": 29}));
    let hearts = client.get("/v1/users/ann?kind=heart").json();
    assert_eq!(hearts, json!({"user": "ann", "kind": "heart", "likes": 1}));
    assert_eq!(client.get("/v1/users/bob/likes").json(), json!({"likes": [], "next": null}));
}

#[test]
fn the_most_liked_posts_since_a_time_and_the_history_of_a_post_count_the_same_likes() {
    let served = Served::start();
    let mut client = served.client();
    write_at(&mut client, &[("ann", "2026-01-01T00:00:00Z"), ("bob", "2026-01-01T23:59:59Z")]);
    client.put("/v1/posts/p/likes/carl");
    client.put("/v1/posts/q/likes/carl");
    client.put("/v1/posts/q/likes/dora");
    let top = |client: &mut Client, since: &str| {
        let answer = client.get(&format!("/v1/top?since={since}")).json();
        let posts = answer["posts"].as_array().unwrap().iter();
        posts.map(|post| format!("{} {}", post["post"], post["likes"])).collect::<Vec<_>>()
    };
    assert_eq!(top(&mut client, "1h"), [r#""q" 2"#, r#""p" 1"#]);
    assert_eq!(top(&mut client, "2026-01-01T12:00:00Z"), [r#""p" 2"#, r#""q" 2"#]);
    assert_eq!(top(&mut client, "100y"), [r#""p" 3"#, r#""q" 2"#]);
    let history = client.get("/v1/posts/p/history?since=2026-01-01T12:00:00Z&step=1d").json();
    let steps = history["steps"].as_array().unwrap();
    assert_eq!(steps[0], json!({"at": "2026-01-01T00:00:00Z", "likes": 2}));
    assert_eq!(steps.last().unwrap()["likes"], 1);
    let sum: u64 = steps.iter().map(|step| step["likes"].as_u64().unwrap()).sum();
    assert_eq!(sum, 3);
    let refused =
        client.get("/v1/posts/p/history?since=30d&step=1m").problem(400, "invalid-parameter");
    assert!(refused.contains("there can be 1000; use a longer one"), "{refused}");
    for query in ["since=soon", "step=0s", "step=1.5"] {
        client.get(&format!("/v1/posts/p/history?{query}")).problem(400, "invalid-parameter");
    }
}

#[test]
fn the_history_of_a_scope_adds_up_its_posts() {
    let served = Served::start();
    let mut client = served.client();
    for (post, kind, at) in [
        ("blog/a", "like", "2026-01-01T10:00:00Z"),
        ("blog/2026/b", "like", "2026-01-01T23:30:00Z"),
        ("blog/a", "vote:up", "2026-01-02T10:00:00Z"),
        ("blog/old", "like", "2025-01-01T10:00:00Z"),
        ("blogger", "like", "2026-01-01T10:00:00Z"),
    ] {
        let line = json!({"post": post, "user": "ann", "kind": kind, "at": at}).to_string();
        let headers = [("content-type", "application/x-ndjson")];
        assert_eq!(client.request("POST", "/v1/likes", &headers, line.as_bytes()).status, 200);
    }
    for (query, prefix, days) in [
        ("", "", [3, 0]),
        ("&prefix=blog/", "blog/", [2, 0]),
        ("&prefix=blog/&kind=*", "blog/", [2, 1]),
        ("&prefix=blog/&tz=Europe/Berlin", "blog/", [1, 1]),
        ("&prefix=none/", "none/", [0, 0]),
    ] {
        let history = client.get(&format!("/v1/history?since=2026-01-01T12:00:00Z{query}")).json();
        assert_eq!(history["prefix"], prefix);
        assert_eq!([0, 1].map(|day| history["steps"][day]["likes"].clone()), days, "{query}");
    }
    for query in ["prefix=blog", "step=1m", "tz=Nowhere"] {
        client.get(&format!("/v1/history?{query}")).problem(400, "invalid-parameter");
    }
}

#[test]
fn a_feed_says_who_of_some_friends_likes_each_post() {
    let served = Served::start();
    let mut client = served.client();
    let day = |n: usize| format!("2026-01-{:02}T00:00:00Z", n + 1);
    let users: Vec<(String, String)> = (0..20).map(|n| (format!("u{n}"), day(n))).collect();
    let likes: Vec<(&str, &str)> = users.iter().map(|(user, at)| (&**user, &**at)).collect();
    write_at(&mut client, &likes);
    let among: Vec<String> = (0..30).step_by(2).map(|n| format!("u{n}")).collect();
    let query = json!({"posts": ["p", "none"], "user": "u3", "among": among}).to_string();
    let answer = client.post("/v1/query", &query).json();
    let users = ["u18", "u16", "u14", "u12", "u10", "u8", "u6", "u4", "u2", "u0"];
    assert_eq!(
        answer["posts"],
        json!([
            {"post": "p", "likes": 20, "liked": true, "version": 1, "among": {"likes": 10, "users": users}},
            {"post": "none", "likes": 0, "liked": false, "version": 0, "among": {"likes": 0, "users": []}},
        ])
    );
    let many = json!({"posts": ["p"], "among": vec!["u"; 5_001]}).to_string();
    let refused = client.post("/v1/query", &many).problem(400, "invalid-body");
    assert!(refused.contains("names 5001 users; name at most 5000"), "{refused}");
}

/// No time can be 0, so the first step of a history from 1970 begins a second late. The other steps must not.
#[test]
fn a_like_at_the_start_of_a_step_counts_for_that_step_in_a_history_from_1970() {
    let served = Served::start();
    let mut client = served.client();
    // This is 680 times 30 days after the start of 1970.
    let start = "2025-11-08T00:00:00Z";
    write_at(&mut client, &[("ann", start)]);
    for kind in ["like", "*"] {
        let path = format!("/v1/posts/p/history?since=100y&step=30d&kind={kind}");
        let history = client.get(&path).json();
        let steps = history["steps"].as_array().unwrap().iter();
        let liked = Vec::from_iter(steps.filter(|step| step["likes"] != 0));
        assert_eq!(liked, [&json!({"at": start, "likes": 1})], "kind={kind}");
    }
}
