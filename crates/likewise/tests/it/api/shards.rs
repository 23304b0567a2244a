//! Requests that concern the posts of several shards.

use std::collections::BTreeSet;
use std::fmt::Write;

use likewise_access::permission::RequiredPermission::{Read, ReadAsUser, ReadPosts};
use likewise_harness::cluster::wait_until_formed;
use likewise_replica::limits::FORWARDED_ANSWER_BYTES_MAX;
use likewise_server::http::endpoints;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use super::client::{Client, Served};
use crate::sharded;

/// Likes a post, or corrects the time of the like.
const TIMED_LIKE: &str =
    r#"POST /v1/likes {"post":"<post>","user":"<user>","kind":"<kind>","at":"<time>"}"#;

/// Method, path and body of each request about likes, and how often it is chosen. A read that is not listed here is
/// sent without parameters: see [`unlisted_reads`].
const REQUESTS: &[(&str, usize)] = &[
    (TIMED_LIKE, 20),
    (
        r#"POST /v1/likes {"post":"<post>","user":"<user>","kind":"<kind>","seen":0,"at":"<time>","replace":false}"#,
        3,
    ),
    ("PUT /v1/posts/<post>/likes/<user>?kind=<kind>", 8),
    (r#"POST /like?kind=<kind> {"post":"<post>","user":"<user>"}"#, 2),
    ("DELETE /v1/posts/<post>/likes/<user>?kind=<kind>", 3),
    ("DELETE /v1/posts/<post>/likes?kind=<kind>", 1),
    ("DELETE /v1/posts/<post>", 1),
    ("PUT /v1/posts/<post>", 6),
    ("DELETE /v1/users/<user>/likes", 1),
    ("DELETE /v1/users/<user>", 1),
    ("PUT /v1/users/<user>", 6),
    ("GET /v1/posts/<post>?kind=<kind>", 2),
    ("GET /v1/posts/<post>/likes/<user>?kind=<kind>", 2),
    ("GET /v1/posts/<post>/likes/<user>?kind=<kind>&seen=3", 2),
    ("GET /v1/posts/<post>/likes?kind=<kind>&limit=2", 2),
    ("GET /v1/posts/<post>/likes?kind=<kind>&limit=2&order=newest", 2),
    ("GET /v1/posts/<post>/reactions", 2),
    ("GET /v1/posts/<post>/history?kind=<kind>&since=<time>&step=3000d", 2),
    ("GET /v1/users/<user>?kind=<kind>", 2),
    ("GET /v1/users/<user>/likes?kind=<kind>&limit=2", 4),
    ("GET /v1/top?kind=<kind>&limit=3", 2),
    ("GET /v1/top?kind=<kind>&limit=3&since=<time>", 2),
    ("GET /v1/top?prefix=<post>", 2),
    ("GET /v1/posts/<post>?kind=*", 2),
    ("GET /v1/posts/<post>/likes/<user>?kind=vote:", 2),
    ("GET /v1/posts/<post>/likes?kind=*&limit=2&order=oldest&since=<time>", 2),
    ("GET /v1/posts/<post>/history?kind=*&since=<time>&step=1000w&tz=Asia/Tokyo", 2),
    ("GET /v1/users/<user>/likes?kind=*&limit=2&prefix=p&until=<time>", 2),
    ("GET /v1/top?kind=vote:&limit=3", 2),
    ("GET /v1/top?kind=vote:up&minus=vote:down&limit=2", 2),
    ("GET /v1/top?kind=*&minus=like&limit=2&since=<time>", 2),
    ("GET /v1/top?kind=*&minus=like&limit=2&until=2100-01-01T00:00:00Z", 2),
    ("GET /v1/total?kind=*", 2),
    ("GET /v1/history?kind=*&since=<time>&step=1000w", 2),
    ("GET /v1/likes?kind=*&limit=9", 2),
    (r#"POST /v1/query {"posts":["p3","<post>","p0"],"user":"<user>","kind":"*","newest":2}"#, 2),
    ("GET /likes?post=<post>&detail=true", 2),
    (
        r#"POST /v1/query {"posts":["p3","<post>","p0","p2","p1"],"user":"<user>","among":["u0","u1","u2"]}"#,
        4,
    ),
];

/// A request for each route that reads likes, unless [`REQUESTS`] has one.
fn unlisted_reads() -> Vec<String> {
    let reads = endpoints().into_iter().filter(|endpoint| {
        let is_page = matches!(endpoint.required, ReadPosts | ReadAsUser | Read);
        endpoint.method == "GET" && endpoint.serves_likes && is_page && !endpoint.is_stream
    });
    let requests =
        reads.map(|read| format!("GET {}", read.template.replace('{', "<").replace('}', ">")));
    let is_listed = |request: &str| {
        REQUESTS.iter().any(|(listed, _)| listed.split('?').next() == Some(request))
    };
    requests.filter(|request| !is_listed(request)).collect()
}

/// The status and body of each page of a response. The clients take turns.
fn pages(clients: &mut [Client], request: &str) -> Vec<(u16, Value)> {
    let mut words = request.split(' ');
    let [method, path, body] = [(); 3].map(|()| words.next().unwrap_or_default());
    let headers = [("content-type", "application/json"), ("accept", "application/json")];
    let (mut pages, mut cursor) = (Vec::new(), String::new());
    for _ in 0..100 {
        clients.rotate_left(1);
        let answer =
            clients[0].request(method, &format!("{path}{cursor}"), &headers, body.as_bytes());
        let mut page: Value = serde_json::from_slice(&answer.body).unwrap();
        remove_clock(&mut page);
        let next = page["next"].as_str().map(|next| format!("&cursor={next}"));
        pages.push((answer.status, page));
        let Some(next) = next else { return pages };
        cursor = next;
    }
    panic!("the pages of {request} have no end")
}

/// Removes what depends on the clock of a node: the times of new likes, and all but the parity of versions after a
/// deletion.
fn remove_clock(value: &mut Value) {
    if let Some(version) = value["version"].as_u64().filter(|&version| version > 1_000) {
        value["version"] = json!(1_000 + version % 2);
    }
    if value["changed"] == true && value["at"].is_string() {
        value["at"] = json!("now");
    }
    if let Some(Value::Object(kinds)) = value.get_mut("kinds") {
        kinds.values_mut().for_each(remove_clock);
    }
    if let Some(Value::Array(posts)) = value.get_mut("posts") {
        posts.iter_mut().for_each(remove_clock);
    }
}

/// Each post is at one node, so both nodes know each write at once.
#[test]
fn random_requests_have_the_responses_of_a_single_node() {
    let (nodes, _folder) = sharded::start(&["a1", "b1"], &["--in-memory"]);
    wait_until_formed(&nodes.iter().collect::<Vec<_>>());
    let mut clients =
        [0, 1].map(|node| Client::connect(sharded::address(&nodes[node])).without_delay());
    let single = Served::start();
    let mut whole = [single.client().without_delay()];
    let unlisted = unlisted_reads();
    let all = REQUESTS.iter().copied().chain(unlisted.iter().map(|request| (request.as_str(), 2)));
    let weighted = Vec::from_iter(all.flat_map(|(request, weight)| vec![request; weight]));
    let mut rng = SmallRng::seed_from_u64(1);
    let mut succeeded = BTreeSet::new();
    for round in 0..2_000 {
        let chosen = weighted[rng.random_range(0..weighted.len())];
        let [post, user, day] = [8, 6, 4].map(|count| rng.random_range(0..count));
        let kind =
            ["like", "like", "like", "heart", "vote:up", "vote:down"][rng.random_range(0..6)];
        // The order of lists must not depend on the second in which each node received a like.
        let is_untimed =
            ["PUT /v1/posts/<post>/likes/", "POST /like?"].iter().any(|it| chosen.starts_with(it));
        for template in [chosen].into_iter().chain(is_untimed.then_some(TIMED_LIKE)) {
            let request = template
                .replace("<post>", &format!("p{post}"))
                .replace("<user>", &format!("u{user}"))
                .replace("<kind>", kind)
                .replace("<time>", &format!("2024-03-1{day}T08:00:00Z"));
            let expected = pages(&mut whole, &request);
            assert_eq!(pages(&mut clients, &request), expected, "{round}: {request}");
            if expected[0].0 < 300 {
                succeeded.insert(template);
            }
        }
    }
    for (request, _) in REQUESTS {
        assert!(succeeded.contains(request), "{request} has never succeeded");
    }
}

/// One of the two nodes holds the post, and the other one forwards the writes.
#[test]
fn a_write_names_the_choice_that_it_has_replaced() {
    let (nodes, _folder) = sharded::start(sharded::PAIRS, &[]);
    wait_until_formed(&nodes.iter().collect::<Vec<_>>());
    for (number, user) in [(0_u64, "ann"), (1, "bob")] {
        let mut client = Client::connect(sharded::address(&nodes[number as usize]));
        let path = |kind: &str| format!("/v1/posts/p/likes/{user}?kind=vote:{kind}");
        let mut replaced = |kind| client.put(&path(kind)).json().get("replaced").cloned();
        assert_eq!(replaced("up"), None);
        assert_eq!(replaced("down"), Some(json!("vote:up")));
        assert_eq!(replaced("down"), None);
        assert_eq!(replaced("up&seen=0"), None, "a late retry");
        let removed = json!({
            "post": "p", "user": user, "kind": "vote:", "liked": false, "version": 4,
            "changed": true, "likes": number, "replaced": "vote:down",
        });
        assert_eq!(client.delete(&path("")).json(), removed);
        assert_eq!(client.delete(&path("")).json().get("replaced"), None);
        assert_eq!(client.put(&path("up")).json().get("replaced"), None, "it was removed before");
    }
}

/// The lines of a body take effect in their order, although the node sends them on in chunks.
#[test]
fn a_bulk_write_unlikes_what_it_has_liked_before() {
    let (nodes, _folder) = sharded::start(sharded::PAIRS, &[]);
    wait_until_formed(&nodes.iter().collect::<Vec<_>>());
    // A node closes a connection that has sent nothing for ten seconds, and a round can take that long on a busy machine.
    let connect = |node: usize| Client::connect(sharded::address(&nodes[node]));
    for round in 0..10 {
        let posts = [0, 1, 2, 3].map(|post| format!("post-{round}-{post}"));
        let likes = (0..2_000).map(|user| (&posts[user % 4], user));
        let mut body = String::new();
        for (post, user) in likes.clone() {
            writeln!(body, "{}", json!({"post": post, "user": user.to_string()})).unwrap();
        }
        for (post, user) in likes.rev() {
            let line = json!({"post": post, "user": user.to_string(), "liked": false});
            writeln!(body, "{line}").unwrap();
        }
        let written = connect(round % 2).post("/v1/likes", &body).json();
        assert_eq!((&written["accepted"], &written["changed"]), (&json!(4_000), &json!(4_000)));
        for post in &posts {
            assert_eq!(connect(0).get(&format!("/v1/posts/{post}")).json()["likes"], 0, "{round}");
        }
    }
}

#[test]
fn every_node_lists_reactions_that_exceed_a_message_between_nodes() {
    let (nodes, _folder) = sharded::start(sharded::PAIRS, &[]);
    wait_until_formed(&nodes.iter().collect::<Vec<_>>());
    let mut writer = Client::connect(sharded::address(&nodes[0]));
    let kinds = Vec::from_iter((0..15_000).map(|number| format!("{number:k>250}")));
    assert!(kinds.concat().len() > FORWARDED_ANSWER_BYTES_MAX);
    for kinds in kinds.chunks(3_000) {
        let line = |kind| format!("{}\n", json!({"post": "p", "user": "ann", "kind": kind}));
        let written = writer.post("/v1/likes", &String::from_iter(kinds.iter().map(line)));
        assert_eq!(written.json()["changed"], kinds.len());
    }
    let counts = Value::from_iter(kinds.iter().map(|kind| (kind.clone(), 1)));
    for node in &nodes {
        let answer = Client::connect(sharded::address(node)).get("/v1/posts/p/reactions");
        assert_eq!(answer.status, 200, "{}", answer.text());
        assert!(answer.json()["kinds"] == counts, "some kinds are missing");
    }
}
