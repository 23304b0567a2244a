//! The budgets of visitors: what one user of a JWT can take, and that other clients go on.

use std::io::{BufRead, Write};
use std::time::SystemTime;

use likewise_harness::cluster::wait_until_formed;
use likewise_harness::jwt::{JWKS, claims, signed};
use likewise_harness::node::Node;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::access::{line, token};
use super::client::{Answer, Client};
use crate::sharded;

mod new_posts;
mod pools;

/// For tests of other budgets: timed reads cost more on a busy machine.
pub(crate) const ANY_WORK: &str = "--visitor-work-per-minute=1h";

/// Starts nodes with JWTs and an admin token.
fn start_with<T>(more: &[&str], start: impl FnOnce(&TempDir, &[&str]) -> T) -> (T, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let file = |flag: &str, text: &str| {
        let path = folder.path().join(flag);
        std::fs::write(&path, text).unwrap();
        format!("--{flag}={}", path.display())
    };
    let tokens = file("tokens-file", &line("admin", &token("admin")));
    let keys = file("jwks-file", JWKS);
    let flags = [&tokens, &keys, "--jwt-audience=likewise", "--redis=127.0.0.1:0"];
    (start(&folder, &[&flags, more].concat()), folder)
}

fn start(more: &[&str]) -> (Node, TempDir) {
    start_with(more, |folder, flags| Node::start(&folder.path().join("data"), flags))
}

fn start_two_shards(more: &[&str]) -> (Vec<Node>, [TempDir; 2]) {
    let ((nodes, data), folder) = start_with(more, |_, flags| sharded::start(&["a1", "b1"], flags));
    for node in &nodes {
        wait_until("both shards answer", TIMEOUT, || {
            let answer = connect(node, "admin").send("GET /v1/top", "");
            check(answer.status == 200, || answer.text().to_owned())
        });
    }
    (nodes, [data, folder])
}

/// A connection of a visitor, or of "admin".
struct Caller {
    client: Client,
    bearer: String,
}

fn connect(node: &Node, user: &str) -> Caller {
    let token = if user == "admin" { token("admin") } else { signed(&claims(user)) };
    let client = Client::connect(sharded::address(node)).without_delay();
    Caller { client, bearer: format!("Bearer {token}") }
}

impl Caller {
    /// Sends a request such as `GET /path`.
    fn send(&mut self, request: &str, body: &str) -> Answer {
        let (method, path) = request.split_once(' ').unwrap();
        self.client.request(method, path, &[("authorization", &self.bearer)], body.as_bytes())
    }

    fn bulk(&mut self, lines: impl IntoIterator<Item = Value>) -> Answer {
        let body: String = lines.into_iter().map(|line| format!("{line}\n")).collect();
        self.send("POST /v1/likes", &body)
    }

    fn kinds(&mut self, post: &str) -> usize {
        let reactions = self.send(&format!("GET /v1/posts/{post}/reactions"), "").json();
        reactions["kinds"].as_object().unwrap().len()
    }
}

#[track_caller]
fn assert_refused(answer: &Answer, status: u16, remedy: &str) {
    assert_eq!(answer.status, status, "{}", answer.text());
    assert!(answer.text().contains(remedy), "{}", answer.text());
    assert_eq!(answer.header("retry-after").is_some(), status != 409);
}

fn new_posts(user: &str, count: usize) -> impl Iterator<Item = Value> {
    (0..count).map(move |post| json!({"post": post, "user": user}))
}

fn new_kinds(post: &str, prefix: usize) -> impl Iterator<Item = Value> {
    (0..20)
        .map(move |kind| json!({"post": post, "user": "ann", "kind": format!("k{prefix}-{kind}")}))
}

#[test]
fn the_defaults_allow_real_clients_and_end_an_endless_write() {
    let (node, _folder) = start(&[]);
    let mut ann = connect(&node, "ann");
    assert_eq!(ann.bulk(new_posts("ann", 10_000)).json()["accepted"], 10_000);
    let kinds = (0..10).flat_map(|prefix| new_kinds("p", prefix));
    assert_eq!(ann.bulk(kinds).json()["accepted"], 100);
    assert_refused(&ann.bulk(new_posts("ann", 10_000)), 429, "--visitor-changes-per-day");
    assert_eq!(connect(&node, "bob").bulk(new_posts("bob", 100)).json()["accepted"], 100);
}

#[test]
fn every_write_counts_towards_the_changes_of_its_user() {
    let (node, _folder) = start(&["--visitor-changes-per-day=6", "--voters=tested", ANY_WORK]);
    let like = r#"{"post":"p","user":"ann"}"#;
    let writes = [
        ("DELETE /v1/users/ann/likes", ""),
        ("PUT /v1/posts/p/likes/ann", ""),
        ("DELETE /v1/posts/p/likes/ann", ""),
        ("PUT /v1/posts/p/likes/ann?consistency=quorum&timeout=30s", ""),
        ("POST /like", like),
        ("POST /v1/likes", like),
    ];
    for (request, body) in writes {
        assert_eq!(connect(&node, "ann").send(request, body).status, 200, "{request}");
    }
    for (request, body) in writes {
        let answer = connect(&node, "ann").send(request, body);
        assert_refused(&answer, 429, "/problems/over-budget");
        assert!(answer.header("retry-after").unwrap().parse::<u32>().unwrap() > 3_600);
        assert_eq!(connect(&node, "admin").send(request, body).status, 200, "{request}");
    }
    let metrics = connect(&node, "admin").send("GET /metrics", "");
    assert!(metrics.text().contains("likewise_budget_refusals_total{budget=\"changes\"} 6\n"));
}

#[test]
fn the_redis_port_has_the_same_budget_of_changes_and_no_future() {
    let (node, _folder) = start(&["--visitor-changes-per-day=102", ANY_WORK]);
    let mut ann = connect(&node, "ann");
    ann.send("PUT /v1/posts/p/likes/ann", "").json();
    let (_, address) = node.redis.as_ref().unwrap().split_once("://").unwrap();
    let mut redis = Client::connect(address.parse().unwrap());
    let auth = format!("AUTH {}", signed(&claims("ann")));
    let many = format!("SADD q{}", " ann".repeat(100));
    let refused = "-TRYAGAIN one user can make 102 changes";
    let conversation = [
        (&*auth, "+OK"),
        (&many, ":1"),
        ("SREM q ann ann", refused),
        ("ZADD r 4102444800 ann", ":1"),
        ("ZADD s 1 ann", refused),
        ("EXISTS q r s", ":2"),
    ];
    for (command, _) in conversation {
        redis.send(format!("{command}\r\n").as_bytes());
    }
    let mut replies = redis.into_stream().lines();
    for (command, expected) in conversation {
        let reply = replies.next().unwrap().unwrap();
        assert!(reply.starts_with(expected), "{command}: {reply}");
    }
    // `untimed_json` checks that the time is now.
    assert_eq!(ann.send("GET /v1/posts/r/likes/ann", "").untimed_json()["liked"], true);
    assert_refused(&ann.send("PUT /v1/posts/s/likes/ann", ""), 429, "102 changes");
}

#[test]
fn neither_races_unlikes_nor_restarts_give_more_kinds() {
    let (mut node, _folder) = start(&["--visitor-kinds-max=3", "--voters=tested", ANY_WORK]);
    std::thread::scope(|scope| {
        for prefix in 0..8 {
            let mut ann = connect(&node, "ann");
            scope.spawn(move || ann.bulk(new_kinds("p", prefix)));
        }
    });
    assert_eq!(connect(&node, "bob").kinds("p"), 3);
    let assert_full = |node: &Node| {
        for more in ["", "&consistency=quorum"] {
            let request = format!("PUT /v1/posts/p/likes/ann?kind=new{more}");
            assert_refused(&connect(node, "ann").send(&request, ""), 409, "too-many-kinds");
        }
        for more in ["", "&seen=1"] {
            let request = format!("DELETE /v1/posts/p/likes/ann?kind=new{more}");
            assert_eq!(connect(node, "ann").send(&request, "").json()["version"], 0);
        }
    };
    assert_full(&node);
    let unlikes = (0..8).flat_map(|prefix| new_kinds("p", prefix)).map(|mut line| {
        line["liked"] = false.into();
        line
    });
    assert_eq!(connect(&node, "ann").bulk(unlikes).json()["changed"], 3);
    node.stop();
    node.restart();
    assert_full(&node);
    for (user, kind) in [("ann", "like"), ("bob", "new"), ("ann", "new")] {
        connect(&node, user).send(&format!("PUT /v1/posts/p/likes/{user}?kind={kind}"), "").json();
    }
    // Clearing frees the kinds that no other user has, and only those.
    connect(&node, "ann").send("DELETE /v1/users/ann/likes", "").json();
    assert_eq!(connect(&node, "ann").bulk(new_kinds("p", 9)).json()["accepted"], 3);
    assert_eq!(connect(&node, "bob").kinds("p"), 4);
}

#[test]
fn kinds_are_counted_in_the_shard_that_holds_the_post() {
    let (nodes, _folders) = start_two_shards(&["--visitor-kinds-max=3", ANY_WORK]);
    for (first, post) in [(0, "p"), (1, "q"), (0, "r"), (1, "s")] {
        assert_eq!(connect(&nodes[first], "ann").bulk(new_kinds(post, 0)).json()["accepted"], 3);
        for node in &nodes {
            let mut ann = connect(node, "ann");
            assert!(ann.bulk(new_kinds(post, 1)).text().contains("--visitor-kinds-max"));
            assert_eq!(ann.kinds(post), 3);
        }
    }
}

#[test]
fn costly_reads_are_refused_beyond_the_budget_of_work_and_clicks_go_on() {
    let (node, _folder) = start(&["--visitor-work-per-minute=1ms", "--voters=tested"]);
    let users: Vec<String> = (0..300).map(|user| format!("{user:0200}")).collect();
    let mut admin = connect(&node, "admin");
    admin
        .bulk(
            users
                .iter()
                .map(|user| json!({"post": "p", "user": user, "at": "2020-01-01T00:00:00Z"})),
        )
        .json();
    let query = json!({"posts": vec!["p"; 1_000], "among": users}).to_string();
    let feed = connect(&node, "ann").send("POST /v1/query", &query).json();
    assert_eq!(feed["posts"][999]["among"], json!({"likes": 300, "users": users[..10]}));
    // The node keeps this page from now on.
    admin.send("GET /v1/posts/p/likes?limit=5", "").json();
    let costly = [
        ("GET /v1/posts/p/likes?limit=5", ""),
        ("POST /v1/query", &*query),
        ("POST /v1/query", r#"{"posts":["p"],"among":["bob"]}"#),
        ("POST /v1/query?consistency=linearizable&timeout=30s", r#"{"posts":["p"]}"#),
        ("POST /v1/likes", &"\n".repeat(10_000)),
        ("GET /v1/posts/p/likes", ""),
        ("GET /v1/posts/p/history", ""),
        ("GET /v1/history?prefix=blog/", ""),
        ("GET /likes?post=p&detail=true", ""),
        ("GET /v1/users/ann", ""),
        ("GET /v1/users/ann/likes", ""),
    ];
    std::thread::scope(|scope| {
        for (request, body) in costly {
            let mut ann = connect(&node, "ann");
            scope.spawn(move || {
                assert_refused(&ann.send(request, body), 429, "--visitor-work-per-minute")
            });
            assert_eq!(admin.send(request, body).status, 200, "{request}");
        }
    });
    let mut ann = connect(&node, "ann");
    ann.send("PUT /v1/posts/p/likes/ann", "").json();
    ann.bulk(new_posts("ann", 2)).json();
    assert_eq!(ann.send("POST /v1/query", r#"{"posts":["p"]}"#).json()["posts"][0]["likes"], 301);
    connect(&node, "bob").send("GET /v1/posts/p/likes", "").json();
}

#[test]
fn only_a_token_can_date_a_like() {
    let (node, _folder) = start(&[]);
    let stored = |user: &str, at: &str| {
        let mut caller = connect(&node, user);
        caller.bulk([json!({"post": "p", "user": user, "at": at})]).json();
        let like = caller.send(&format!("GET /v1/posts/p/likes/{user}"), "").json();
        like["at"].as_str().unwrap().to_owned()
    };
    let (past, future) = ("2020-01-01T00:00:00Z", "2100-01-01T00:00:00Z");
    for at in [future, past] {
        assert_eq!(stored("admin", at), at);
        assert!(humantime::parse_rfc3339(&stored("ann", at)).unwrap().elapsed().unwrap() < TIMEOUT);
    }
}

#[test]
fn no_future_like_counts_in_a_window_of_any_shard() {
    let (nodes, _folder) = sharded::start(sharded::PAIRS, &[]);
    wait_until_formed(&nodes.iter().collect::<Vec<_>>());
    let soon = humantime::format_rfc3339(SystemTime::now() + 10 * TIMEOUT).to_string();
    let lines =
        [json!({"post": "p", "user": "ann"}), json!({"post": "p", "user": "bob", "at": soon})];
    connect(&nodes[0], "admin").bulk(lines).json();
    for node in &nodes {
        let get = |path: &str| connect(node, "admin").send(&format!("GET /v1/{path}"), "").json();
        assert_eq!(get("top")["posts"][0]["likes"], 2);
        assert_eq!(get("top?since=1h")["posts"][0]["likes"], 1);
        assert_eq!(get("top?since=100y")["posts"][0]["likes"], 1);
        assert_eq!(get("posts/p/history?step=100y")["steps"][0]["likes"], 1);
    }
}
