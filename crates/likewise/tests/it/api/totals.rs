//! `GET /v1/total` with a period, against a model and against the sum of `GET /v1/top`.

use std::time::{Duration, SystemTime};

use likewise_harness::cluster::wait_until_formed;
use serde_json::{Value, json};

use super::client::{Client, Served};
use crate::sharded;

/// The scopes, and their numbers of posts. A node counts a scope of more than 256 posts with an index.
const SCOPES: [(&str, usize); 2] = [("few/", 20), ("many/", 300)];
const KINDS: [&str; 3] = ["like", "vote:up", "vote:down"];

/// The time of a second in a minute of the past.
fn time(second: usize) -> String {
    format!("2024-03-01T00:00:{second:02}Z")
}

/// Gives likes in ten seconds, takes some back, and adds likes without a time. Returns the present likes that have a time.
fn fill(client: &mut Client) -> Vec<Value> {
    let (mut lines, mut present) = (Vec::new(), Vec::new());
    for (prefix, posts) in SCOPES {
        for number in 0..posts * 4 {
            let post = format!("{prefix}{}", number % posts);
            let user = format!("u{number}");
            let kind = KINDS[number % 3];
            let like = json!({"post": post, "user": user, "kind": kind, "at": time(number % 10)});
            lines.push(like.clone());
            if number % 7 == 0 {
                lines.push(json!({"post": post, "user": user, "kind": kind, "liked": false}));
            } else {
                present.push(like);
            }
        }
        lines.push(json!({"post": format!("{prefix}0"), "user": "undated", "seen": 1}));
    }
    assert_eq!(client.post("/v1/likes", &json!(lines).to_string()).json()["changed"], lines.len());
    present
}

/// Returns the total, after comparing it with the sum of the ranking.
fn total(client: &mut Client, query: &str) -> u64 {
    let top = client.get(&format!("/v1/top?{query}&limit=1000")).json();
    let ranked = top["posts"].as_array().unwrap().iter();
    let sum: u64 = ranked.map(|post| post["likes"].as_u64().unwrap()).sum();
    let total = client.get(&format!("/v1/total?{query}")).json();
    assert_eq!(total["likes"], sum, "{query}");
    assert!(total.get("posts").is_none() && total.get("kinds").is_none(), "{query}: {total}");
    sum
}

fn check_periods(client: &mut Client) {
    let present = fill(client);
    let periods = [
        (format!("since={}&until={}", time(3), time(7)), 3..7),
        (format!("since={}&until={}", time(9), time(10)), 9..10),
        (format!("since={}", time(4)), 4..10),
        (format!("until={}", time(4)), 0..4),
        ("until=2100-01-01T00:00:00Z".to_owned(), 0..10),
        (format!("since={}&until={}", time(5), time(5)), 0..0),
        ("since=2099-01-01T00:00:00Z".to_owned(), 0..0),
        ("until=1970-01-01T00:00:01Z".to_owned(), 0..0),
    ];
    for (period, seconds) in periods {
        let times = Vec::from_iter(seconds.map(|second| json!(time(second))));
        for prefix in ["few/", "many/", "", "none/"] {
            for kind in ["like", "vote:up", "vote:", "*"] {
                let expected = present.iter().filter(|like| {
                    like["post"].as_str().unwrap().starts_with(prefix)
                        && like["kind"].as_str().unwrap().starts_with(kind.trim_matches('*'))
                        && times.contains(&like["at"])
                });
                let query = format!("prefix={prefix}&kind={kind}&{period}");
                assert_eq!(total(client, &query), expected.count() as u64, "{query}");
            }
        }
    }
}

#[test]
fn the_total_of_a_period_is_the_sum_of_its_ranking() {
    check_periods(&mut Served::start().client());
}

#[test]
fn the_total_of_a_period_is_the_sum_of_its_ranking_with_shards() {
    let (nodes, _folder) = sharded::start(&["a1", "b1"], &["--in-memory"]);
    wait_until_formed(&nodes.iter().collect::<Vec<_>>());
    check_periods(&mut Client::connect(sharded::address(&nodes[0])));
}

#[test]
fn a_new_like_is_unread_unless_its_time_is_old_or_in_the_future() {
    let served = Served::start();
    let mut client = served.client();
    let soon = humantime::format_rfc3339_seconds(SystemTime::now() + Duration::from_secs(50));
    let likes = json!([
        {"post": "ann/1", "user": "new"},
        {"post": "ann/1", "user": "late", "at": time(0)},
        {"post": "ann/1", "user": "early", "at": soon.to_string()},
    ]);
    assert_eq!(client.post("/v1/likes", &likes.to_string()).json()["changed"], 3);
    assert_eq!(total(&mut client, "prefix=ann/&since=1h"), 1);
    assert_eq!(total(&mut client, "prefix=ann/&since=1h&until=2100-01-01T00:00:00Z"), 1);
    let detail = client.get("/v1/total?since=1d&until=2d").problem(400, "invalid-parameter");
    assert!(detail.contains("before `since`"), "{detail}");
}
