//! A click without `seen` at a node that has not heard of the user's previous click.

use std::collections::BTreeSet;

use likewise_harness::client::{agent, get, send};
use likewise_harness::growing::Growing;
use likewise_harness::node::{FAULTS, Node};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};

use super::{USER, cut, like_path, liked_kinds, redis, redis_address, start_cluster};
use crate::events::Events;

/// The node that takes the earlier clicks of each story.
const FIRST: usize = 0;

/// The node without a link to the first one. Only a later repair brings it the clicks of that node.
const LAGGING: usize = 2;

#[derive(Clone, Copy, Debug)]
enum Click {
    /// A request with this kind.
    Put(&'static str),
    Delete(&'static str),
    /// A bulk write of one line, with a kind and `liked`.
    Bulk(&'static str, bool),
    /// A Redis command, and its arguments between the post and the user.
    Redis(&'static str, &'static str),
}

use Click::{Bulk, Delete, Put, Redis};

const LIKE: Click = Put("like");
const UNLIKE: Click = Delete("like");

impl Click {
    /// Sends the click once, and returns the answer. Fails if the node says to try again.
    fn send(self, node: &Node, post: &str) -> Result<Value, String> {
        let (method, path, body) = match self {
            Put(kind) => ("PUT", like_path(post, kind), String::new()),
            Delete(kind) => ("DELETE", like_path(post, kind), String::new()),
            Bulk(kind, liked) => {
                let line = json!({ "post": post, "user": USER, "kind": kind, "liked": liked });
                ("POST", "/v1/likes".to_owned(), line.to_string())
            }
            Redis(name, arguments) => {
                let command = format!("{name} {post} {arguments} {USER}");
                let reply = redis(redis_address(node), &command, TIMEOUT).unwrap();
                let is_refused = reply.starts_with("-TRYAGAIN") || reply.starts_with("-MISCONF");
                check(!is_refused, || reply.clone())?;
                return Ok(json!(reply));
            }
        };
        let url = format!("{}{path}", node.url);
        let (status, body) = send(&agent(TIMEOUT), method, &url, &body).unwrap();
        check(status != 503, || body.clone())?;
        assert_eq!(status, 200, "{self:?}: {body}");
        Ok(serde_json::from_str(&body).unwrap())
    }
}

/// A cluster with a lagging node, and the stories that it has acknowledged.
struct Lag {
    cluster: Growing,
    /// The node that gets the last click of each story.
    last: usize,
    /// The number of posts in use.
    posts: usize,
    /// The post of each story, and the kind that must be liked at the end.
    wishes: Vec<(String, Option<&'static str>)>,
}

impl Lag {
    fn start() -> Self {
        Self::of(start_cluster(), LAGGING)
    }

    fn of(mut cluster: Growing, last: usize) -> Self {
        cut(&mut cluster.nodes, LAGGING, &[FIRST]);
        Self { cluster, last, posts: 0, wishes: Vec::new() }
    }

    /// Sends the `earlier` clicks to the first node, and returns the answer to the `last` click at the lagging node.
    ///
    /// A node refuses a click if the machine stalls for half a second, and a repair may end the lag at any time. The whole
    /// story is then repeated with a new post, because a repeat of the click alone would find a node that no longer lags.
    fn story(&mut self, earlier: &[Click], last: Click, wish: Option<&'static str>) -> Value {
        let (first, lagging) = (&self.cluster.nodes[FIRST], &self.cluster.nodes[self.last]);
        let (post, answer) = wait_until("a lagging node takes the click", TIMEOUT, || {
            self.posts += 1;
            let post = format!("post-{}", self.posts);
            for click in earlier {
                click.send(first, &post)?;
            }
            for kind in ["like", "vote:up"] {
                let known = get(&format!("{}{}", lagging.url, like_path(&post, kind)))?;
                check(known["version"] == 0, || format!("the node does not lag: {known}"))?;
            }
            last.send(lagging, &post).map(|answer| (post, answer))
        });
        self.wishes.push((post, wish));
        answer
    }

    /// Heals the link, and asserts that each story has ended as its last click says.
    fn assert_last_clicks_stand(&mut self) {
        cut(&mut self.cluster.nodes, LAGGING, &[]);
        self.cluster.wait_until_equal();
        let kinds = liked_kinds(&self.cluster.nodes[FIRST]);
        let ends =
            self.wishes.iter().map(|(post, _)| (post.clone(), kinds.get(post).map(String::as_str)));
        assert_eq!(Vec::from_iter(ends), self.wishes);
    }
}

#[test]
fn an_unlike_stands() {
    let mut lag = Lag::start();
    let answer = lag.story(&[LIKE], UNLIKE, None);
    lag.assert_last_clicks_stand();
    let fields = ["liked", "changed", "version", "likes"].map(|name| &answer[name]);
    assert_eq!(json!(fields), json!([false, true, 2, 0]), "{answer}");
}

#[test]
fn a_like_after_an_unlike_stands() {
    let mut lag = Lag::start();
    let answer = lag.story(&[LIKE, UNLIKE], LIKE, Some("like"));
    lag.assert_last_clicks_stand();
    let fields = ["liked", "changed", "version", "likes"].map(|name| &answer[name]);
    assert_eq!(json!(fields), json!([true, true, 3, 1]), "{answer}");
    assert!(answer["at"].is_string(), "{answer}");
}

/// Two first votes have the same version, so one of the two directions wins even without a redo.
#[test]
fn a_switch_stands() {
    let mut lag = Lag::start();
    lag.story(&[Put("vote:up")], Put("vote:down"), Some("vote:down"));
    lag.story(&[Put("vote:down")], Put("vote:up"), Some("vote:up"));
    let answer = lag.story(&[Put("vote:up"), Put("vote:down")], Put("vote:up"), Some("vote:up"));
    lag.assert_last_clicks_stand();
    assert_eq!(answer["replaced"], "vote:down", "{answer}");
}

#[test]
fn the_unlike_of_a_group_stands() {
    let mut lag = Lag::start();
    let answer = lag.story(&[Put("vote:up")], Delete("vote:"), None);
    lag.assert_last_clicks_stand();
    assert_eq!(answer["replaced"], "vote:up", "{answer}");
}

#[test]
fn bulk_lines_stand() {
    let mut lag = Lag::start();
    let answers = [
        lag.story(&[LIKE], Bulk("like", false), None),
        lag.story(&[LIKE, UNLIKE], Bulk("like", true), Some("like")),
        lag.story(&[Put("vote:up"), Put("vote:down")], Bulk("vote:up", true), Some("vote:up")),
    ];
    lag.assert_last_clicks_stand();
    for answer in answers {
        assert!(answer["accepted"] == 1 && answer["changed"] == 1, "{answer}");
    }
}

#[test]
fn redis_commands_stand() {
    let mut lag = Lag::start();
    let replies = [
        lag.story(&[LIKE], Redis("SREM", ""), None),
        lag.story(&[LIKE, UNLIKE], Redis("SADD", ""), Some("like")),
        lag.story(&[LIKE, UNLIKE], Redis("ZADD", "1700000000"), Some("like")),
    ];
    lag.assert_last_clicks_stand();
    assert_eq!(replies, [":1"; 3]);
}

/// The node of shard `b` forwards each request to the node in its own zone, which is the lagging one. A post of shard `b`
/// shows no lag, so the story goes on to a post of shard `a`.
#[test]
fn a_click_through_another_shard_stands() {
    let mut cluster = Growing::temporary();
    cluster.add_in_zones("a", 3, &[FAULTS, "--shards", "a,b"]);
    cluster.add("b", 1, &["--shards", "a,b", "--zone", "zone-3"]);
    let mut lag = Lag::of(cluster, 3);
    lag.story(&[LIKE], UNLIKE, None);
    lag.story(&[Put("vote:up"), Put("vote:down")], Put("vote:up"), Some("vote:up"));
    lag.assert_last_clicks_stand();
}

/// The clicks arrive right after the cut, while the node still counts on its peers.
#[test]
fn a_node_that_no_peer_hears_does_not_confirm_an_unlike() {
    let mut cluster = start_cluster();
    cut(&mut cluster.nodes, LAGGING, &[0, 1]);
    wait_until("the other nodes take a like", TIMEOUT, || LIKE.send(&cluster.nodes[FIRST], "post"));
    let alone = &cluster.nodes[LAGGING];
    let answers = std::thread::scope(|scope| {
        let clicks = [UNLIKE, Delete("vote:"), Bulk("like", false), Redis("SREM", "")];
        let threads = clicks.map(|click| scope.spawn(move || click.send(alone, "post")));
        threads.map(|thread| thread.join().unwrap())
    });
    assert!(answers.iter().all(Result::is_err), "{answers:#?}");
}

#[test]
fn a_stream_shows_no_version_twice_after_a_redo() {
    let mut lag = Lag::start();
    let events = Events::at(&format!("{}/v1/events?kind=*", lag.cluster.nodes[LAGGING].url));
    lag.story(&[LIKE], UNLIKE, None);
    lag.story(&[LIKE, UNLIKE], LIKE, Some("like"));
    lag.story(&[Put("vote:up"), Put("vote:down")], Put("vote:up"), Some("vote:up"));
    lag.assert_last_clicks_stand();
    wait_until("the node takes a like", TIMEOUT, || LIKE.send(&lag.cluster.nodes[LAGGING], "end"));
    let changes = wait_until("the stream shows that like", TIMEOUT, || {
        let changes = events.named("change");
        let has_ended = changes.iter().any(|change| change["post"] == "end");
        check(has_ended, || format!("{changes:?}")).map(|()| changes)
    });
    let mut versions = BTreeSet::new();
    for change in &changes {
        let version = json!([change["post"], change["kind"], change["version"]]);
        assert!(versions.insert(version.to_string()), "{version} is twice in {changes:?}");
    }
    for (post, wish) in &lag.wishes {
        let kind = wish.unwrap_or("like");
        let last = changes.iter().rfind(|change| {
            change["post"] == *post && change["kind"].as_str().unwrap_or("like") == kind
        });
        assert_eq!(last.unwrap()["liked"], wish.is_some(), "{post} in {changes:?}");
    }
}
