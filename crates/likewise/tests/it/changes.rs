//! The change feed over HTTP, at real processes. The simulator has the faults that take luck.

use std::collections::BTreeMap;

use likewise_backup::reader::{Content, Reader};
use likewise_harness::cluster::{Cluster, wait_until_founded};
use likewise_harness::node::{Node, ONE_COPY};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};

use crate::api::client::{Answer, Client, Served};
use crate::api::clock::stoppable_runtime;
use crate::sharded::{self, address};

/// A consumer as docs/building/changes.md describes it.
#[derive(Default)]
struct Consumer {
    after: Option<String>,
    /// More parameters for each request.
    query: &'static str,
    rows: BTreeMap<String, Value>,
    counts: BTreeMap<String, Value>,
    sweeps: usize,
}

impl Consumer {
    fn with(query: &'static str) -> Self {
        Self { query, ..Self::default() }
    }

    /// Reads and applies one page.
    fn page(&mut self, node: &Node) -> Value {
        let after = self.after.as_deref().unwrap_or("start");
        let answer = client(node).get(&format!("/v1/changes?after={after}{}", self.query));
        assert_eq!(answer.status, 200, "{}", answer.text());
        let page = answer.json();
        page["changes"].as_array().unwrap().iter().for_each(|item| self.apply(item));
        self.after = Some(text(&page["next"]));
        page
    }

    fn apply(&mut self, item: &Value) {
        match item["type"].as_str().unwrap() {
            "like" if item["liked"] == true => {
                drop(self.rows.insert(text(&item["id"]), item.clone()))
            }
            "like" => drop(self.rows.remove(&text(&item["id"]))),
            "count" => drop(self.counts.insert(name(item, &["post", "kind"]), item.clone())),
            "removed" => self.rows.retain(|_, row| {
                let is_named = item["id"].is_null() || item["id"] == row["id"];
                let is_under = row["version"].as_u64() <= item["version"].as_u64();
                !(is_named
                    && is_under
                    && name(row, &["post", "kind"]) == name(item, &["post", "kind"]))
            }),
            other => {
                assert_eq!(other, "sweep");
                let is_kept =
                    |row: &Value| item["keep"].as_array().unwrap().contains(&row["source"]);
                self.rows.retain(|_, row| is_kept(row));
                self.counts.retain(|_, row| is_kept(row));
                self.sweeps += 1;
            }
        }
    }

    /// Reads until it has caught up, and returns the items.
    fn catch_up(&mut self, node: &Node) -> Vec<Value> {
        let mut items = Vec::new();
        wait_until("the consumer catches up", TIMEOUT, || {
            loop {
                let page = self.page(node);
                items.extend(page["changes"].as_array().unwrap().iter().cloned());
                if page["more"] == false {
                    let is_done = page["replaying"] == false && page["unavailable"] == json!([]);
                    return check(is_done, || page.to_string());
                }
            }
        });
        items
    }

    fn likes(&self) -> Vec<String> {
        let mut likes: Vec<_> =
            self.rows.values().map(|row| name(row, &["post", "kind", "user"])).collect();
        likes.sort();
        likes
    }

    fn counts(&self) -> Vec<String> {
        let liked = self.counts.iter().filter(|(_, count)| count["likes"] != 0);
        liked.map(|(name, count)| format!("{name} {}", count["likes"])).collect()
    }
}

fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}

fn name(item: &Value, fields: &[&str]) -> String {
    fields.iter().map(|&field| text(&item[field])).collect::<Vec<_>>().join(" ")
}

fn client(node: &Node) -> Client {
    Client::connect(address(node))
}

/// Sends requests such as `PUT posts/p/likes/ann`.
fn write(node: &Node, requests: &[&str]) {
    for request in requests {
        let (method, path) = request.split_once(' ').unwrap();
        let mut client = client(node);
        let path = format!("/v1/{path}");
        let answer = if method == "PUT" { client.put(&path) } else { client.delete(&path) };
        assert_eq!(answer.status, 200, "{request}: {}", answer.text());
    }
}

fn write_many(node: &Node, likes: usize) {
    let line = |number| {
        format!("{}\n", json!({"post": format!("p{}", number % 100), "user": format!("u{number}")}))
    };
    let lines: String = (0..likes).map(line).collect();
    let headers = [("content-type", "application/x-ndjson")];
    assert_eq!(client(node).request("POST", "/v1/likes", &headers, lines.as_bytes()).status, 200);
}

#[test]
fn every_sort_of_change_reaches_a_consumer_with_and_without_a_journal() {
    for settings in [&[][..], &["--in-memory"]] {
        let folder = tempfile::tempdir().unwrap();
        let node = Node::start(folder.path(), settings);
        write(
            &node,
            &["PUT posts/old/likes/ann", "PUT posts/p/likes/carl", "PUT posts/q/likes/bob"],
        );
        let mut all = Consumer::with("&limit=2");
        let mut counts = Consumer::with("&only=counts");
        let replayed = all.catch_up(&node);
        assert!(replayed.iter().all(|item| item["type"] != "like" || item["replay"] == true));
        assert_eq!(replayed.last().unwrap()["type"], "sweep");
        counts.catch_up(&node);
        write(
            &node,
            &["PUT posts/p/likes/bob?kind=vote:up", "PUT posts/q/likes/ann?kind=%F0%9F%8E%89"],
        );
        assert_eq!(all.catch_up(&node)[0]["replay"], false);
        write(&node, &["PUT posts/p/likes/bob?kind=vote:down", "DELETE posts/old/likes/ann"]);
        write(&node, &["PUT posts/r/likes/carl", "DELETE users/carl", "DELETE posts/q"]);
        let items = json!(all.catch_up(&node)).to_string();
        assert!(!items.contains("carl"), "{items}");
        assert_eq!(all.likes(), ["p vote:down bob"]);
        assert!(counts.catch_up(&node).iter().all(|item| item["type"] == "count"));
        for consumer in [all, counts] {
            assert_eq!((consumer.counts(), consumer.sweeps), (vec!["p vote:down 1".to_owned()], 1));
        }
    }
}

#[test]
fn a_bulk_write_arrives_whole_after_a_killed_process_without_a_replay() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Node::start(folder.path(), &[]);
    let mut consumer = Consumer { after: Some("now".into()), ..Consumer::with("&limit=3000") };
    write(&node, &["PUT posts/before/likes/ann"]);
    assert!(consumer.catch_up(&node).is_empty());
    write_many(&node, 20_000);
    write(&node, &["DELETE users/u7"]);
    consumer.page(&node);
    node.kill();
    node.restart();
    consumer.catch_up(&node);
    assert_eq!((consumer.rows.len(), consumer.sweeps), (19_999, 0));
    assert!(consumer.counts().contains(&"p7 like 199".to_owned()));
}

#[test]
fn a_consumer_keeps_its_node_while_it_asks_others_until_that_node_is_lost() {
    // Only with one copy can an acknowledged like be lost with its node.
    let mut cluster = Cluster::start_with(3, &[ONE_COPY]);
    cluster.nodes.iter().for_each(Node::wait_until_ready);
    let mut consumer = Consumer::default();
    consumer.catch_up(&cluster.nodes[0]);
    write(&cluster.nodes[0], &["PUT posts/p/likes/ann"]);
    consumer.catch_up(&cluster.nodes[1]);
    cluster.nodes[0].wait_until_replicated();
    // The consumer gets a like that no other node has.
    cluster.nodes[1..].iter_mut().for_each(Node::kill);
    write(&cluster.nodes[0], &["PUT posts/p/likes/lost"]);
    consumer.catch_up(&cluster.nodes[0]);
    assert_eq!((consumer.likes().len(), consumer.sweeps), (2, 1));
    cluster.nodes[0].kill();
    cluster.nodes[1..].iter_mut().for_each(Node::restart);
    cluster.nodes[1].wait_until_ready();
    let page = consumer.page(&cluster.nodes[1]);
    assert_eq!((&page["unavailable"], &page["replaying"]), (&json!(["0"]), &json!(false)));
    // An empty node with its name ends the patience at once.
    cluster.nodes[0].wipe();
    cluster.nodes[0].restart();
    consumer.catch_up(&cluster.nodes[1]);
    assert_eq!(
        (consumer.likes(), consumer.counts()),
        (vec!["p like ann".into()], vec!["p like 1".into()])
    );
}

#[test]
fn one_shard_goes_on_while_another_is_waited_for_and_then_replayed() {
    let (mut nodes, _folder) = sharded::start(&["a1", "b1", "b2", "b3", "a2"], &[]);
    wait_until_founded(&Vec::from_iter(&nodes));
    let mut consumer = Consumer::default();
    consumer.catch_up(&nodes[1]);
    write_many(&nodes[1], 500);
    consumer.catch_up(&nodes[0]);
    assert_eq!((consumer.rows.len(), consumer.sweeps), (500, 1));
    nodes[1].wait_until_replicated();
    nodes[1].kill();
    wait_until("another node of the shard is asked", TIMEOUT, || {
        let answer = client(&nodes[0]).delete("/v1/users/u0");
        check(answer.status == 200, || answer.text().to_owned())
    });
    write_many_kinds(&nodes[0]);
    let page = consumer.page(&nodes[0]);
    assert_eq!(page["unavailable"], json!(["b"]));
    assert!((1..20).contains(&consumer.likes().iter().filter(|like| like.contains("🎉")).count()));
    consumer.query = "&patience=0s";
    consumer.catch_up(&nodes[0]);
    assert_eq!((consumer.rows.len(), consumer.sweeps), (519, 2));
}

fn write_many_kinds(node: &Node) {
    (0..20)
        .for_each(|post| write(node, &[&format!("PUT posts/p{post}/likes/ann?kind=%F0%9F%8E%89")]));
}

#[test]
fn a_request_waits_for_a_change_in_any_shard() {
    let (nodes, _folder) = sharded::start(sharded::PAIRS, &[]);
    nodes.iter().for_each(Node::wait_until_ready);
    let mut consumer = Consumer::default();
    consumer.catch_up(&nodes[0]);
    let idle = consumer.after.clone();
    consumer.query = "&wait=300ms";
    assert_eq!(consumer.page(&nodes[0])["changes"], json!([]));
    assert_eq!(consumer.after, idle, "a consumer need not save anything while nothing happens");
    consumer.query = "&wait=30s";
    for post in 0..6 {
        std::thread::scope(|scope| {
            let page = scope.spawn(|| consumer.page(&nodes[0]));
            write(&nodes[1], &[&format!("PUT posts/p{post}/likes/ann")]);
            assert_eq!(page.join().unwrap()["changes"][0]["post"], format!("p{post}"));
        });
    }
}

#[test]
fn consumers_that_have_gone_keep_no_other_one_from_the_feed() {
    let served = Served::start_on(stoppable_runtime(), crate::api::client::config_for_tests());
    // A waiting request looks for changes now and then, and counts as a reading one for that moment. After a stall of
    // the machine, all of them would look at once.
    let _clock = served.stop_clock();
    let cursor = text(&served.client().get("/v1/changes?after=now").json()["next"]);
    let poll =
        format!("GET /v1/changes?after={cursor}&wait=30s HTTP/1.1\r\nhost: localhost\r\n\r\n");
    for _ in 0..100 {
        served.client().send(poll.as_bytes());
        assert_eq!(served.client().get("/v1/changes?after=now").status, 200);
    }
}

#[test]
fn retained_changes_outlast_snapshots_but_not_an_erasure() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--erase-within", "4s"]);
    let mut consumer = Consumer::default();
    write(&node, &["PUT posts/p/likes/carl.smith"]);
    consumer.catch_up(&node);
    write(
        &node,
        &["PUT posts/q/likes/carl.smith", "PUT posts/q/likes/ann", "DELETE users/carl.smith"],
    );
    wait_until("the id leaves the disk", TIMEOUT, || {
        let user = client(&node).get("/v1/users/carl.smith").json();
        check(user["on_disk"] == false, || user.to_string())
    });
    for file in std::fs::read_dir(&node.setup.data).unwrap() {
        let bytes = std::fs::read(file.unwrap().path()).unwrap_or_default();
        assert!(!String::from_utf8_lossy(&bytes).contains("carl.smith"));
    }
    consumer.catch_up(&node);
    assert_eq!((consumer.likes(), consumer.sweeps), (vec!["q like ann".to_owned()], 2));
    node.expect_log("raise --keep-changes");
}

#[test]
fn the_audit_log_has_only_the_first_request_of_a_consumer() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &[]);
    assert!(Consumer::default().catch_up(&node).len() == 1, "the sweep is on the second page");
    assert_eq!(client(&node).get("/v1/changes?after=%73tart").status, 200);
    write(&node, &["DELETE posts/last"]);
    node.expect_log("/v1/posts/last");
    assert_eq!(node.count_log(|line| line.contains("/v1/changes")), 2);
}

#[test]
fn wrong_parameters_and_cursors_are_refused_with_the_reason() {
    let (one, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let node = Node::start(one.path(), &[]);
    let foreign = Node::start(other.path(), &["--cluster-name", "other"]);
    let [own, foreign] =
        [&node, &foreign].map(|node| text(&Consumer::default().page(node)["next"]));
    let of_backup = client(&node).get("/v1/backup?after=start");
    let of_backup = of_backup.header("likewise-next").unwrap();
    for (path, problem, reason) in [
        ("changes?after=x!".to_owned(), "invalid-cursor", "is not a cursor"),
        (
            format!("changes?after={}", &own[..own.len() / 4 * 4 - 4]),
            "invalid-cursor",
            "is damaged",
        ),
        (format!("changes?after={foreign}"), "invalid-cursor", "another name or key"),
        (format!("changes?after={own}&only=counts"), "invalid-cursor", "without only=counts"),
        (format!("changes?after={of_backup}"), "invalid-cursor", "of /v1/backup"),
        (format!("backup?after={own}"), "invalid-cursor", "of /v1/changes"),
        ("changes?limit=10001".to_owned(), "invalid-parameter", "from 1 to 10000"),
        ("changes?wait=31s".to_owned(), "invalid-parameter", "at most 30s"),
        ("changes?patience=long".to_owned(), "invalid-parameter", "such as 30s or 5m"),
        ("changes?only=likes".to_owned(), "invalid-parameter", "counts"),
        ("backup?wait=1s".to_owned(), "invalid-parameter", "add after=start"),
    ] {
        let answer = client(&node).get(&format!("/v1/{path}"));
        let body: Value = serde_json::from_slice(&answer.body).unwrap();
        assert_eq!((answer.status, text(&body["type"])), (400, format!("/problems/{problem}")));
        assert!(text(&body["detail"]).contains(reason), "{path}: {body}");
    }
}

#[test]
fn the_pages_of_a_backup_restore_likes_unlikes_and_deletions() {
    let (one, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let node = Node::start(one.path(), &[]);
    let copy = Node::start(other.path(), &[]);
    let mut after = "start".to_owned();
    let mut follow = || loop {
        let page = client(&node).get(&format!("/v1/backup?after={after}&limit=3"));
        restore(&copy, &page);
        after = page.header("likewise-next").unwrap().to_owned();
        if page.header("likewise-more") == Some("false") {
            return assert_eq!(page.header("likewise-replaying"), Some("false"));
        }
    };
    write(&node, &["PUT posts/p/likes/ann", "DELETE posts/p/likes/ann", "DELETE posts/gone"]);
    write(&node, &["PUT posts/p/likes/bob?kind=vote:up", "PUT posts/q/likes/dora"]);
    write(&node, &["DELETE users/u1", "DELETE users/u2", "DELETE users/u3", "DELETE users/u4"]);
    follow();
    write(&node, &["PUT posts/p/likes/bob?kind=vote:down", "DELETE users/dora", "PUT posts/gone"]);
    write(&node, &["PUT posts/gone/likes/ann"]);
    follow();
    let digest = |node| client(node).get("/v1/cluster").json()["digest"].clone();
    assert!(digest(&node).is_string());
    assert_eq!(digest(&node), digest(&copy));
}

fn restore(node: &Node, page: &Answer) {
    let mut reader = Reader::default();
    reader.push(&page.body);
    while let Some(part) = reader.next_part().unwrap() {
        assert!(!matches!(part.content, Content::Block(entries) if entries.len() > 3));
    }
    reader.finish().unwrap();
    let headers = [("content-type", "application/vnd.likewise.backup")];
    assert_eq!(client(node).request("POST", "/v1/restore", &headers, &page.body).status, 200);
}
