//! Runs all SQL of docs/building/mirror.md.

use likewise_harness::manual::blocks;
use serde_json::{Value, json};

use crate::site::{Site, run_once};

const MANUAL: &str = include_str!("../../../docs/building/mirror.md");

/// The blocks of SQL, in the order of the page.
pub(crate) fn statements() -> [&'static str; 10] {
    Vec::from_iter(blocks(MANUAL, "sql")).try_into().unwrap()
}

#[test]
fn the_statements_of_the_manual_do_what_it_says() {
    let [table, sort, .., of_user, trigger, copy, lag, replay] = statements();
    let site = Site::start();
    site.postgres.query(table);
    site.postgres
        .query("INSERT INTO posts VALUES (1, 'one', 'a'), (2, 'two', 'a'), (3, 'three', 'a')");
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

/// The upvotes and downvotes of the users 0, 1 and so on.
fn votes_on(post: &str, up: u32, down: u32) -> impl Iterator<Item = Value> {
    let kind = move |user| if user < up { "vote:up" } else { "vote:down" };
    (0..up + down).map(move |user| json!({ "post": post, "user": user, "kind": kind(user) }))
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
        site.write(votes_on(post, up, down));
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

/// A row of `posts` with its votes.
struct Post {
    title: &'static str,
    up: u32,
    down: u32,
    /// The days between 1970 and the post's creation.
    day: u32,
}

impl Post {
    fn hot(&self) -> f64 {
        let score = f64::from(self.up) - f64::from(self.down);
        f64::from(self.day) + (score.abs() + 1.0).log10().copysign(score)
    }

    /// The lower bound of the Wilson interval for two standard deviations, in the form that textbooks give.
    fn best(&self) -> f64 {
        if self.up == 0 {
            return 0.0;
        }
        let votes = f64::from(self.up + self.down);
        let share = f64::from(self.up) / votes;
        let margin = 2.0 * (share * (1.0 - share) / votes + 1.0 / (votes * votes)).sqrt();
        (share + 2.0 / votes - margin) / (1.0 + 4.0 / votes)
    }
}

/// Runs a query for `title|hot|best`, compares the numbers with those of the posts, and returns the titles.
fn checked_titles(site: &Site, query: &str, posts: &[Post]) -> String {
    let mut titles = Vec::new();
    for row in site.postgres.query(query) {
        let [title, hot, best] = Vec::from_iter(row.split('|')).try_into().unwrap();
        let post = posts.iter().find(|post| post.title == title).unwrap();
        for (found, expected) in [(hot, post.hot()), (best, post.best())] {
            let found: f64 = found.parse().unwrap();
            assert!((found - expected).abs() < 1e-9, "{row} should have {expected}");
        }
        titles.push(post.title);
    }
    titles.join(", ")
}

#[test]
fn the_orders_hot_and_best_follow_their_formulas() {
    let [table, _, _, by_hot, ..] = statements();
    let posts = [
        ("only down", 0, 3, 20_000),
        ("no votes", 0, 0, 20_000),
        ("disputed", 60, 50, 20_000),
        ("clear", 9, 0, 20_000),
        ("twin", 9, 0, 20_000),
        ("single", 1, 0, 20_000),
        ("split", 2, 2, 20_000),
        ("old hit", 120, 0, 19_999),
        ("old", 90, 0, 19_999),
        ("scheduled", 0, 0, 90_000),
    ]
    .map(|(title, up, down, day)| Post { title, up, down, day });
    let site = Site::start();
    site.postgres.query(table);
    for (id, Post { title, up, down, day }) in posts.iter().enumerate() {
        let row = format!("{id}, '{title}', 'ann', to_timestamp({day} * 86400.0)");
        site.postgres.query(&format!("INSERT INTO posts VALUES ({row})"));
        // A plain like is not a vote.
        let like = json!({ "post": id, "user": "ann" });
        site.write(votes_on(&id.to_string(), *up, *down).chain([like]));
    }
    site.write(votes_on("it's not a number", 200, 0));
    site.catch_up(&[]);

    assert_eq!(
        checked_titles(&site, by_hot, &posts),
        "scheduled, old hit, disputed, clear, twin, old, single, no votes, split, only down"
    );
    let by_best = by_hot.replace("ORDER BY hot DESC", "ORDER BY best DESC");
    assert_eq!(
        checked_titles(&site, &by_best, &posts),
        "old hit, old, clear, twin, disputed, single, split, no votes, scheduled, only down"
    );
}

#[test]
fn an_author_has_the_likes_of_all_their_posts() {
    let [table, _, _, _, authors, ..] = statements();
    let site = Site::start();
    site.postgres.query(table);
    let posts = [("ann", 3), ("o'ben", 5), ("ann", 3), ("cid", 5), ("ann", 0), ("no likes", 0)];
    let likes =
        |post: Value, count| (0..count).map(move |user| json!({ "post": post, "user": user }));
    for (id, (author, count)) in posts.into_iter().enumerate() {
        site.postgres.query(&format!("INSERT INTO posts VALUES ({id}, 'title', $${author}$$)"));
        // A vote is not a like.
        site.write(likes(id.into(), count).chain(votes_on(&id.to_string(), 1, 1)));
    }
    site.write(likes("invented".into(), 9));
    site.catch_up(&[]);
    assert_eq!(site.postgres.query(authors), ["ann|6", "cid|5", "o'ben|5"]);
}
