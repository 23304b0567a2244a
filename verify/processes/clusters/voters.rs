//! Quorum requests to a cluster of three voters, with voters that are killed, restarted or wiped.

use std::time::{Duration, Instant};

use likewise_harness::binary::run;
use likewise_harness::client::{agent, metric, send};
use likewise_harness::cluster::Cluster;
use likewise_harness::node::{Node, ONE_COPY};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};

/// The parameters of a linearizable request. The timeout is long, for a busy machine.
pub(crate) const LINEARIZABLE: &str = "consistency=linearizable&timeout=30s";

/// Sends a request, and returns status and JSON of the response.
pub(crate) fn request(method: &str, node: &Node, path: &str) -> (u16, Value) {
    let url = format!("{}{path}", node.url);
    let answer = send(&agent(TIMEOUT), method, &url, "");
    let (status, body) = answer.unwrap_or_else(|error| panic!("{method} {url}: {error}"));
    (status, serde_json::from_str(&body).unwrap())
}

/// The count of a post and the users who like it, read linearizably.
pub(crate) fn linearizable(node: &Node, post: &str) -> (u64, Value) {
    let (status, count) = request("GET", node, &format!("/v1/posts/{post}?{LINEARIZABLE}"));
    assert_eq!(status, 200, "{count}");
    let (status, list) = request("GET", node, &format!("/v1/posts/{post}/likes?{LINEARIZABLE}"));
    assert_eq!(status, 200, "{list}");
    (count["likes"].as_u64().unwrap(), list["users"].clone())
}

fn like(node: &Node, user: &str) -> (u16, Value) {
    request("PUT", node, &format!("/v1/posts/p/likes/{user}?{LINEARIZABLE}"))
}

/// Waits until a node reports this number of voters as online.
fn wait_until_voters_online(node: &Node, voters: u64) {
    node.wait_for_metric("likewise_votes_voters_askable", TIMEOUT, |online| {
        online as u64 == voters
    });
}

/// A cluster of three voters with links between all of them.
pub(crate) fn cluster() -> Cluster {
    cluster_with(&[])
}

fn cluster_with(more: &[&str]) -> Cluster {
    let cluster = Cluster::start_with(3, more);
    cluster.running().for_each(|node| wait_until_voters_online(node, 3));
    cluster
}

#[test]
fn a_linearizable_write_is_visible_at_every_node_at_once() {
    let cluster = cluster();
    for number in 0..20 {
        let (writer, reader) = (&cluster.nodes[number % 3], &cluster.nodes[(number + 1) % 3]);
        let (status, written) = like(writer, &format!("user-{number:02}"));
        assert_eq!((status, &written["version"]), (200, &json!(1)), "{written}");
        let (likes, users) = linearizable(reader, "p");
        assert_eq!(likes, number as u64 + 1);
        assert_eq!(users.as_array().unwrap().len() as u64, likes);
    }
    let path = format!("/v1/posts/p/likes/user-00?{LINEARIZABLE}");
    assert_eq!(request("DELETE", &cluster.nodes[1], &path).1["version"], 2);
    let (_, read) = request("GET", &cluster.nodes[2], &path);
    assert_eq!((&read["liked"], &read["version"]), (&json!(false), &json!(2)));
    let quorum = path.replace("linearizable", "quorum");
    assert_eq!(request("PUT", &cluster.nodes[2], &quorum).1["version"], 3);
    assert_eq!(request("GET", &cluster.nodes[0], &quorum).1["liked"], true);
    for node in cluster.running() {
        // The quorum metrics may be up to 250 ms old.
        node.wait_for_metric("likewise_votes_agreements_total", TIMEOUT, |count| count > 0.0);
    }
    let shown = run(&["members", "--url", &cluster.nodes[0].url]);
    let shown = String::from_utf8(shown.stdout).unwrap();
    let line = "voters: a active, b active, c active; majority: 2; this node is active";
    assert!(shown.lines().any(|found| found == line), "{shown}");
}

#[test]
fn one_voter_may_fail_and_the_error_names_the_missing_voters_if_two_fail() {
    // With two copies, a node that reaches too few voters refuses each write at once.
    let mut cluster = cluster_with(&["--voters=a,b,c", ONE_COPY]);
    like(&cluster.nodes[0], "ann");
    cluster.nodes[2].kill();
    // The request succeeds before and after the others mark the node as down.
    assert_eq!(like(&cluster.nodes[1], "bob").0, 200);
    assert_eq!(linearizable(&cluster.nodes[0], "p"), (2, json!(["ann", "bob"])));
    cluster.nodes[1].kill();
    let began = Instant::now();
    let path = "/v1/posts/p/likes/cid?consistency=linearizable&timeout=900ms&seen=0";
    let (status, problem) = request("PUT", &cluster.nodes[0], path);
    let took = began.elapsed();
    assert!(took >= Duration::from_millis(900), "{took:?}");
    assert_eq!((status, &problem["type"]), (503, &json!("/problems/no-majority")), "{problem}");
    let counts = (&problem["voters_needed"], &problem["voters_answered"]);
    assert_eq!(counts, (&json!(2), &json!(1)), "{problem}");
    assert_eq!(problem["voters"]["a"], "answered");
    for missing in ["b", "c"] {
        let status = problem["voters"][missing].as_str().unwrap();
        assert!(["not reached", "did not answer"].contains(&status), "{problem}");
    }
    let detail = problem["detail"].as_str().unwrap();
    assert!(detail.contains("1 of 3 voters answered within 900ms, and 2 are needed"), "{detail}");
    assert!(detail.ends_with("retry it with the same `seen`, which is safe"), "{detail}");

    // The command prints the same error, and does not retry.
    let url = cluster.nodes[0].url.clone();
    let linearizable = ["--consistency", "linearizable", "--timeout", "300ms"];
    let arguments = [&["count", "p", "--url", &url][..], &linearizable].concat();
    let refused = run(&arguments);
    let failed_reads =
        r#"likewise_http_requests_total{route="/v1/query",method="POST",status="5xx"}"#;
    assert_eq!(metric(&url, failed_reads), Ok(1.0));
    let error = String::from_utf8(refused.stderr).unwrap();
    assert_eq!(refused.status.code(), Some(1), "{error}");
    assert!(error.contains("1 of 3 voters answered"), "{error}");

    // Local reads and writes still work.
    assert_eq!(request("GET", &cluster.nodes[0], "/v1/posts/p").0, 200);
    assert_eq!(request("PUT", &cluster.nodes[0], "/v1/posts/p/likes/dan").0, 200);
    cluster.nodes[1].restart();
    wait_until_voters_online(&cluster.nodes[0], 2);
    // The write with the unknown outcome has taken effect, and a retry is safe.
    assert_eq!(request("PUT", &cluster.nodes[1], &path.replace("900ms", "30s")).1["version"], 1);
    let (likes, users) = self::linearizable(&cluster.nodes[1], "p");
    assert_eq!((likes, users), (4, json!(["ann", "bob", "cid", "dan"])));
}

#[test]
fn by_default_only_local_reads_outlast_the_loss_of_two_voters() {
    let mut cluster = cluster();
    assert_eq!(like(&cluster.nodes[0], "ann").0, 200);
    cluster.nodes[1..].iter_mut().for_each(Node::kill);
    let node = &cluster.nodes[0];
    wait_until("the node is not ready", TIMEOUT, || {
        check(node.readiness() == Ok(503), String::new)
    });
    for parameters in ["consistency=local", LINEARIZABLE] {
        let (status, problem) =
            request("PUT", node, &format!("/v1/posts/p/likes/bob?{parameters}"));
        let detail = problem["detail"].as_str().unwrap_or_default();
        assert!(status == 503 && detail.contains("1 of the 2 voters"), "{status}: {problem}");
    }
    assert_eq!(request("GET", node, "/v1/posts/p").1["likes"], 1);
}

#[test]
fn a_wiped_voter_syncs_and_then_replies_again() {
    let mut cluster = cluster();
    for user in ["ann", "bob"] {
        assert_eq!(like(&cluster.nodes[0], user).0, 200);
    }
    cluster.nodes[2].wipe();
    assert_eq!(like(&cluster.nodes[1], "cid").0, 200);
    cluster.nodes[2].restart();
    cluster.running().for_each(|node| wait_until_voters_online(node, 3));
    // A majority now needs the reply of the wiped voter.
    cluster.nodes[0].kill();
    assert_eq!(linearizable(&cluster.nodes[2], "p"), (3, json!(["ann", "bob", "cid"])));
    assert_eq!(like(&cluster.nodes[1], "dan").0, 200);
    assert_eq!(linearizable(&cluster.nodes[2], "p").0, 4);
}

/// They need their voter files for this. Without them, both would wait for the third voter to sync.
#[test]
fn two_restarted_voters_form_a_majority_without_the_third() {
    let mut cluster = cluster();
    assert_eq!(like(&cluster.nodes[0], "ann").0, 200);
    cluster.nodes.iter_mut().for_each(Node::kill);
    cluster.nodes[..2].iter_mut().for_each(Node::restart);
    cluster.running().for_each(|node| wait_until_voters_online(node, 2));
    assert_eq!(linearizable(&cluster.nodes[1], "p"), (1, json!(["ann"])));
    assert_eq!(like(&cluster.nodes[1], "bob").0, 200);
    assert_eq!(linearizable(&cluster.nodes[0], "p").0, 2);
}

#[test]
fn a_node_that_is_not_a_voter_accepts_every_request() {
    let mut cluster = Cluster::start_with(3, &["--voters", "a"]);
    cluster.running().for_each(|node| wait_until_voters_online(node, 1));
    assert_eq!(like(&cluster.nodes[1], "ann").0, 200);
    assert_eq!(linearizable(&cluster.nodes[2], "p"), (1, json!(["ann"])));
    let view = |node: &Node| request("GET", node, "/v1/cluster").1;
    assert_eq!(view(&cluster.nodes[1])["standing"], Value::Null);
    assert_eq!(view(&cluster.nodes[0])["standing"], "active");
    cluster.nodes[0].kill();
    let path = "/v1/posts/p?consistency=linearizable&timeout=200ms";
    let (status, problem) = request("GET", &cluster.nodes[1], path);
    assert_eq!((status, &problem["voters_needed"]), (503, &json!(1)), "{problem}");
}
