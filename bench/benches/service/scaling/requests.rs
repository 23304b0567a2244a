//! The requests of the scaling benchmark, and the like that comes before each of them.

use serde_json::json;

use super::data::{
    GIANT, GROWING_SCOPE, HEAVY_USER, RARE_KIND, SMALL_SCOPE, doomed_post, like_path, popular_post,
    scoped_post, tail_post, user,
};
use crate::likes::{END, YEAR};

/// A request.
pub(super) enum Ask {
    Get(String),
    Put(String),
    /// A path and a body.
    Post(&'static str, String),
    Unlike(String),
    /// A deletion, which the node may finish in the background.
    Delete(String),
    /// A command for the Redis port, with spaces between its words.
    Command(String),
}

/// A row of the table. Both functions take the number of the request.
pub(super) struct Row {
    pub(super) name: &'static str,
    /// The path of the like before the request. The text is an id that the node has not seen.
    pub(super) like: fn(u32, &str) -> String,
    pub(super) request: fn(u32) -> Ask,
}

const fn row(name: &'static str, like: fn(u32, &str) -> String, request: fn(u32) -> Ask) -> Row {
    Row { name, like, request }
}

pub(super) const ROWS: &[Row] = &[
    row("count of a post: the least that a request costs", of_giant, |_| {
        Ask::Get(format!("/v1/posts/{GIANT}"))
    }),
    row("is it liked?", of_giant, |number| Ask::Get(like_path(GIANT, &user(number)))),
    row("feed of 50 posts", of_tail, |number| feed(number, "like")),
    row("feed of all kinds", of_tail, |number| feed(number, "*")),
    row("reactions of a post", of_giant, |_| Ask::Get(format!("/v1/posts/{GIANT}/reactions"))),
    row("history of 30 days of a post", of_giant, |_| {
        Ask::Get(format!("/v1/posts/{GIANT}/history?since=30d"))
    }),
    row("`top` with `since`, as many recent likes", of_tail, |_| top("&since=24h")),
    row("`top`", of_popular, |_| top("")),
    row("`top` with `prefix`, the same posts", of_small_scope, |_| {
        top(&format!("&prefix={SMALL_SCOPE}"))
    }),
    row("`top` with `prefix`, a tenth of all posts", of_tail, |_| {
        top(&format!("&prefix={GROWING_SCOPE}"))
    }),
    row("`top` of a rare kind", of_rare_kind, |_| top(&format!("&kind={RARE_KIND}"))),
    row("`top` of all kinds", of_popular, |_| top("&kind=*")),
    row("`top` by score", of_popular, |_| top(&format!("&minus={RARE_KIND}"))),
    row("`top` of a past month", of_popular, |_| top("&since=60d&until=30d")),
    row("total of a prefix with a tenth of all posts", of_tail, |_| {
        Ask::Get(format!("/v1/total?kind=*&prefix={GROWING_SCOPE}"))
    }),
    row("newest 50 likes of that prefix", of_tail, |_| {
        Ask::Get(format!("/v1/likes?kind=*&limit=50&prefix={GROWING_SCOPE}"))
    }),
    row("history of 30 days of that prefix", of_tail, |_| {
        Ask::Get(format!("/v1/history?kind=*&since=30d&prefix={GROWING_SCOPE}"))
    }),
    row("history of 30 days of the site", of_tail, |_| {
        Ask::Get("/v1/history?since=30d".to_owned())
    }),
    row("history of 300 days of the site, all kinds", of_popular, |_| {
        Ask::Get("/v1/history?kind=*&since=300d".to_owned())
    }),
    row("a later page of the site's likes", of_tail, |number| later_page(number, "until", "")),
    row("a later page of the site's likes, the oldest first", of_popular, |number| {
        later_page(number, "since", "&order=oldest")
    }),
    row("a later page of a prefix with a tenth of all posts", of_tail, |number| {
        later_page(number, "until", &format!("&kind=*&prefix={GROWING_SCOPE}"))
    }),
    row("a page of a user's likes of all kinds, with a prefix", by_heavy_user, |_| {
        Ask::Get(format!("/v1/users/{HEAVY_USER}/likes?kind=*&limit=10&prefix={GROWING_SCOPE}"))
    }),
    row("a user's count", by_heavy_user, |_| Ask::Get(format!("/v1/users/{HEAVY_USER}"))),
    row("a page of a user's likes", by_heavy_user, |_| {
        Ask::Get(format!("/v1/users/{HEAVY_USER}/likes?limit=50"))
    }),
    row("first page of likers by id, 20 popular posts in turn", of_popular, |number| {
        likers(number, "")
    }),
    row("first page of likers by time, 20 popular posts in turn", of_popular, |number| {
        likers(number, "&order=newest")
    }),
    row("`ZCARD`", of_giant, |_| Ask::Command(format!("ZCARD {GIANT}"))),
    row("`ZSCORE`", of_giant, |number| Ask::Command(format!("ZSCORE {GIANT} {}", user(number)))),
    row("`ZREVRANGE 0 9`", of_giant, |_| Ask::Command(format!("ZREVRANGE {GIANT} 0 9"))),
    row("`ZRANK`", of_giant, |number| Ask::Command(format!("ZRANK {GIANT} {}", user(number)))),
    row("`ZCOUNT` of half a year", of_giant, |number| {
        let from = *END - YEAR / 4 * 3 + number;
        Ask::Command(format!("ZCOUNT {GIANT} {from} {}", from + YEAR / 2))
    }),
    row("`DBSIZE`", of_new_post, |_| Ask::Command("DBSIZE".to_owned())),
    row("`INFO`", of_new_post, |_| Ask::Command("INFO".to_owned())),
    row("`/metrics`", of_new_post, |_| Ask::Get("/metrics".to_owned())),
    row("`ZADD`", of_tail, |number| {
        Ask::Command(format!("ZADD {GIANT} NX {} guest-{number}", *END))
    }),
    row("`ZREM`", of_tail, |number| Ask::Command(format!("ZREM {GIANT} guest-{number}"))),
    row("like of a popular post, after these reads", of_tail, |number| {
        Ask::Put(like_path(&popular_post(number), &format!("newcomer-{number}")))
    }),
    row("unlike of a popular post", of_tail, |number| {
        Ask::Unlike(like_path(&popular_post(number), &format!("newcomer-{number}")))
    }),
    row("vote that replaces the user's other vote", voted_down, |number| {
        Ask::Put(format!("{}?kind=vote:up", like_path(GIANT, &user(number))))
    }),
    row("100 likes in bulk", of_tail, bulk),
    row("erasing a user with one like", by_leaver, |number| {
        Ask::Delete(format!("/v1/users/leaver-{number}"))
    }),
    row("deleting a post with 100 likers, whose histories grow", of_tail, |number| {
        Ask::Delete(format!("/v1/posts/{}", doomed_post(number)))
    }),
];

fn feed(number: u32, kind: &str) -> Ask {
    let posts = Vec::from_iter((0..50).map(|place| tail_post(number * 10 + place)));
    Ask::Post(
        "/v1/query",
        json!({ "posts": posts, "kind": kind, "user": user(number) }).to_string(),
    )
}

fn bulk(number: u32) -> Ask {
    let line = |place| json!({ "post": tail_post(place), "user": format!("importer-{number}") });
    Ask::Post("/v1/likes", (0..100).map(|place| line(place).to_string() + "\n").collect())
}

fn top(parameters: &str) -> Ask {
    Ask::Get(format!("/v1/top?limit=10{parameters}"))
}

/// Fifty likes that begin at another day for each request. `edge` is the parameter at which the list begins.
fn later_page(number: u32, edge: &str, parameters: &str) -> Ask {
    Ask::Get(format!("/v1/likes?limit=50&{edge}={}d{parameters}", 300 - number % 200))
}

fn likers(number: u32, parameters: &str) -> Ask {
    Ask::Get(format!("/v1/posts/{}/likes?limit=50{parameters}", popular_post(number)))
}

/// A like of a post in the growing scope.
fn of_tail(number: u32, new: &str) -> String {
    like_path(&tail_post(number * 10), new)
}

fn of_popular(number: u32, new: &str) -> String {
    like_path(&popular_post(number), new)
}

fn of_giant(_: u32, new: &str) -> String {
    like_path(GIANT, new)
}

fn of_small_scope(number: u32, new: &str) -> String {
    like_path(&scoped_post(number), new)
}

fn of_rare_kind(number: u32, new: &str) -> String {
    format!("{}?kind={RARE_KIND}", like_path(&tail_post(number), new))
}

fn of_new_post(number: u32, new: &str) -> String {
    like_path(new, &user(number))
}

fn voted_down(number: u32, _: &str) -> String {
    format!("{}?kind=vote:down", like_path(GIANT, &user(number)))
}

fn by_leaver(number: u32, _: &str) -> String {
    like_path(GIANT, &format!("leaver-{number}"))
}

fn by_heavy_user(_: u32, new: &str) -> String {
    like_path(new, HEAVY_USER)
}
