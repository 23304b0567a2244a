//! `GET /v1/top` with `minus` and `until`: the ranking by score, and the ranking of a past period.

use serde_json::{Value, json};

use super::client::{Client, Served};

/// Post, kind, how many users have given it, and the year.
const VOTES: [(&str, &str, u32, u32); 10] = [
    ("ann/good", "vote:up", 8, 2020),
    ("ann/bad", "vote:up", 1, 2024),
    ("ann/bad", "vote:down", 20, 2020),
    ("ann/even", "vote:up", 9, 2024),
    ("ann/even", "vote:down", 9, 2024),
    ("bob/bad", "vote:up", 2, 2020),
    ("bob/bad", "vote:down", 21, 2024),
    ("bob/only-down", "vote:down", 1, 2024),
    ("bob/liked", "like", 3, 2024),
    ("bob/liked", "vote:down", 1, 2024),
];

fn filled() -> (Served, Client) {
    let served = Served::start();
    let mut client = served.client();
    let mut lines = Vec::new();
    for (post, kind, users, year) in VOTES {
        let at = format!("{year}-03-01T00:00:00Z");
        let line =
            |user| json!({"post": post, "user": format!("{kind}{user}"), "kind": kind, "at": at});
        lines.extend((0..users).map(line));
    }
    assert_eq!(client.post("/v1/likes", &json!(lines).to_string()).json()["changed"], lines.len());
    (served, client)
}

/// Each post with its likes and its score. Each is read as a page of its own.
fn ranked(client: &mut Client, parameters: &str) -> Vec<String> {
    let (mut posts, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = client.get(&format!("/v1/top?{parameters}&limit=1{cursor}")).json();
        let one = &page["posts"][0];
        posts.push(format!("{} {} {}", one["post"].as_str().unwrap(), one["likes"], one["score"]));
        let Some(next) = page["next"].as_str() else { return posts };
        cursor = format!("&cursor={next}");
    }
}

#[test]
fn posts_are_ranked_by_the_difference_of_two_kinds() {
    let (_served, mut client) = filled();
    let votes = "kind=vote:up&minus=vote:down";
    let all = ["ann/good 8 8", "ann/even 9 0", "ann/bad 1 -19", "bob/bad 2 -19"];
    assert_eq!(ranked(&mut client, votes), all);
    assert_eq!(ranked(&mut client, "kind=vote:&minus=vote:down"), all);
    assert_eq!(ranked(&mut client, &format!("{votes}&prefix=ann/")), all[..3]);
    let recent = ranked(&mut client, &format!("{votes}&since=2024-01-01T00:00:00Z"));
    assert_eq!(recent, ["ann/bad 1 1", "ann/even 9 0"]);
    let of_bob = ranked(&mut client, "kind=*&minus=vote:down&prefix=bob/");
    assert_eq!(of_bob, ["bob/liked 3 2", "bob/bad 2 -19"]);
    assert_eq!(ranked(&mut client, "minus=vote:"), ["bob/liked 3 2"]);
}

#[test]
fn a_period_ends_just_before_until() {
    let (_served, mut client) = filled();
    let votes = "kind=vote:up&minus=vote:down";
    let early = ranked(&mut client, &format!("{votes}&until=2024-03-01T00:00:00Z"));
    assert_eq!(early, ["ann/good 8 8", "bob/bad 2 2"]);
    let one_second = "since=2024-03-01T00:00:00Z&until=2024-03-01T00:00:01Z";
    let late = ranked(&mut client, &format!("{votes}&{one_second}"));
    assert_eq!(late, ["ann/bad 1 1", "ann/even 9 0"]);
    let without_minus = ranked(&mut client, &format!("kind=*&prefix=bob/&{one_second}"));
    assert_eq!(without_minus, ["bob/bad 21 null", "bob/liked 4 null", "bob/only-down 1 null"]);
}

#[test]
fn a_future_until_means_now() {
    let (_served, mut client) = filled();
    let likes = json!([
        {"post": "new", "user": "ann", "kind": "heart"},
        {"post": "new", "user": "bob", "kind": "heart", "at": "2020-03-01T00:00:00Z"},
    ]);
    assert_eq!(client.post("/v1/likes", &likes.to_string()).json()["changed"], 2);
    let future = "kind=heart&until=2100-01-01T00:00:00Z";
    assert_eq!(ranked(&mut client, future), ["new 2 null"]);
    assert_eq!(ranked(&mut client, &format!("{future}&since=1h")), ["new 1 null"]);
}

#[test]
fn an_empty_period_has_no_posts_and_a_reversed_one_is_an_error() {
    let (_served, mut client) = filled();
    for period in [
        "since=2024-03-01T00:00:00Z&until=2024-03-01T00:00:00Z",
        "since=2099-01-01T00:00:00Z&until=2100-01-01T00:00:00Z",
        "until=1970-01-01T00:00:01Z",
        "until=100y",
    ] {
        let top = client.get(&format!("/v1/top?kind=*&{period}")).json();
        assert_eq!(top["posts"], json!([]), "{period}");
    }
    let detail = client.get("/v1/top?since=1d&until=2d").problem(400, "invalid-parameter");
    assert!(detail.contains("before `since`"), "{detail}");
}

#[test]
fn without_minus_a_post_has_no_score() {
    let (_served, mut client) = filled();
    let first: Value = client.get("/v1/top?kind=vote:up&limit=1").json()["posts"].take();
    assert_eq!(first, json!([{"post": "ann/even", "likes": 9}]));
}

#[test]
fn a_minus_that_leaves_nothing_to_rank_is_an_error() {
    let (_served, mut client) = filled();
    for parameters in ["minus=*", "minus=like", "kind=vote:up&minus=vote:", "kind=*&minus=*"] {
        let detail = client.get(&format!("/v1/top?{parameters}")).problem(400, "invalid-parameter");
        assert!(detail.contains("kind=vote:up&minus=vote:down"), "{parameters}: {detail}");
    }
    let detail = client.get("/v1/top?minus=").problem(400, "invalid-parameter");
    assert!(detail.contains("minus"), "{detail}");
}
