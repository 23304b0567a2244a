//! Runs all SQL of docs/building/mirror.md.

use serde_json::{Value, json};

use crate::site::{Site, run_once};

const MANUAL: &str = include_str!("../../../docs/building/mirror.md");

/// The blocks of SQL, in the order of the page.
pub(crate) fn statements() -> [&'static str; 8] {
    let blocks = MANUAL.split("```sql\n").skip(1).map(|rest| rest.split_once("```").unwrap().0);
    Vec::from_iter(blocks).try_into().unwrap()
}

#[test]
fn the_statements_of_the_manual_do_what_it_says() {
    let [table, sort, _, of_user, trigger, copy, lag, replay] = statements();
    let site = Site::start();
    site.postgres.query(table);
    site.postgres.query("INSERT INTO posts VALUES (1, 'one'), (2, 'two'), (3, 'three')");
    let likes = [("2", "ann"), ("2", "bob"), ("3", "ann"), ("not a number", "ann")];
    site.write(likes.map(|(post, user)| json!({ "post": post, "user": user })));
    let mirror = site.follow_until_caught_up(&["--rows"]);
    assert_eq!(site.postgres.query(sort), ["two|2", "three|1", "one|0"]);
    let mut liked = site.postgres.query(of_user);
    liked.sort();
    assert_eq!(liked, ["three", "two"]);
    assert!(site.postgres.query(lag)[0].starts_with("00:0"));

    let counters = "SELECT like_count FROM posts ORDER BY id";
    site.postgres.query(trigger);
    site.postgres.query(copy);
    assert_eq!(site.postgres.query(counters), ["0", "2", "1"]);
    site.put("posts/2/likes/ann?kind=vote:up");
    site.put("posts/text/likes/bob");
    site.put("posts/1/likes/bob");
    site.wait_for_rows(counters, &["1", "2", "1"]);
    site.delete("users/ann");
    site.wait_for_rows(counters, &["1", "1", "0"]);

    drop(mirror);
    site.postgres.query("INSERT INTO likewise_counts VALUES ('3', 'like', 7, 'edited')");
    site.postgres.query(replay);
    site.catch_up(&["--rows"]);
    assert_eq!(site.postgres.query(counters), ["1", "1", "0"]);
}

/// The node's ranking by score, as rows of `post|score`.
fn scores_of_node(site: &Site) -> Vec<String> {
    let url = format!("{}/v1/top?kind=vote:up&minus=vote:down&limit=20", site.node.url);
    let body = ureq::get(url).call().unwrap().body_mut().read_to_string().unwrap();
    let top: Value = serde_json::from_str(&body).unwrap();
    let row = |post: &Value| format!("{}|{}", post["post"].as_str().unwrap(), post["score"]);
    top["posts"].as_array().unwrap().iter().map(row).collect()
}

#[test]
fn the_ranking_by_score_equals_that_of_the_node() {
    let [_, _, by_score, ..] = statements();
    let site = Site::start();
    let votes = [
        ("hated", 4, 6),
        ("best", 3, 0),
        ("split", 2, 2),
        ("only down", 0, 1),
        ("withdrawn", 1, 0),
        // These posts have the same score, and English sorts them differently than their bytes do.
        ("apple", 3, 2),
        ("Zoo", 1, 0),
        ("éclair", 2, 1),
        ("fig", 1, 0),
    ];
    for (post, up, down) in votes {
        let kind = |user| if user < up { "vote:up" } else { "vote:down" };
        let vote = |user| json!({ "post": post, "user": user, "kind": kind(user) });
        site.write((0..up + down).map(vote));
    }
    site.delete("posts/withdrawn/likes/0?kind=vote:up");
    site.put("posts/split/likes/ann");

    site.postgres
        .query("CREATE DATABASE english TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'en'");
    let (code, log) = run_once(site.command().arg(site.postgres.url("english")));
    assert_eq!(code, 0, "{log}");

    let rows = site.postgres.try_query("english", by_score).unwrap();
    assert_eq!(rows, ["best|3", "Zoo|1", "apple|1", "fig|1", "éclair|1", "split|0", "hated|-2"]);
    assert_eq!(rows, scores_of_node(&site));
}
