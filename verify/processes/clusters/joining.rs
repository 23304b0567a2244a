//! A node that has not caught up does not pass its likes off as those of the cluster.
//!
//! `--expect-nodes` counts only with one copy. The tests in `any_size` and `faults` let nodes join voters.

use std::time::{Duration, Instant};

use likewise_harness::binary;
use likewise_harness::client::{agent, fetch, get};
use likewise_harness::cluster::Cluster;
use likewise_harness::node::{Node, ONE_COPY, Setup};
use likewise_harness::process::free_address;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

/// Longer than a node looks for peers before it starts without them.
pub(crate) const ALONE_TIME: Duration = Duration::from_secs(12);

fn assert_not_ready(node: &Node, path: &str, why: &str) {
    let (status, body) = fetch(&format!("{}{path}", node.url)).unwrap();
    assert!(status == 503 && body.contains("not-ready") && body.contains(why), "{path}: {body}");
}

#[test]
fn a_new_node_serves_no_likes_until_it_has_met_the_expected_nodes() {
    let folder = tempfile::tempdir().unwrap();
    let setup = |name| Setup::new(name, folder.path()).one_copy();
    let mut old = setup("old").start();
    agent(TIMEOUT).put(format!("{}/v1/posts/p/likes/ann", old.url)).send_empty().unwrap();
    let expecting = ["--expect-nodes", "3"];
    let mut interrupted = setup("interrupted").join(&old.address).with(&expecting).start();
    wait_until("the first copy has begun", TIMEOUT, || {
        check(interrupted.view()?.digest == old.view()?.digest, String::new)
    });
    interrupted.stop();
    old.kill();
    interrupted.restart();
    let empty = setup("empty").join(&old.address).with(&expecting).start();
    let began = Instant::now();
    while began.elapsed() < ALONE_TIME {
        for path in ["/readyz", "/readyz/reads", "/v1/posts/p"] {
            assert_not_ready(&empty, path, "expect-nodes is 3");
            assert_not_ready(&interrupted, path, "expect-nodes is 3");
        }
        std::thread::sleep(Duration::from_millis(200));
    }
    old.restart();
    for node in [&empty, &interrupted] {
        node.wait_until_ready();
        assert_eq!(get(&format!("{}/v1/posts/p", node.url)).unwrap()["likes"], 1);
    }
    // A node with a complete copy does not wait for all of them again.
    let mark = interrupted.setup.data.join("joining");
    wait_until("the mark is gone", TIMEOUT, || check(!mark.exists(), String::new));
    drop(empty);
    interrupted.kill();
    interrupted.restart();
    interrupted.wait_until_ready();
}

#[test]
fn new_nodes_that_expect_each_other_form_a_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let setup = |name| Setup::new(name, folder.path()).one_copy().with(&["--expect-nodes", "2"]);
    let first = setup("a").start();
    assert_not_ready(&first, "/readyz", "expect-nodes is 2");
    let second = setup("b").join(&first.address).start();
    first.wait_until_ready();
    second.wait_until_ready();
}

#[test]
fn new_nodes_wait_for_an_older_member_until_it_is_forgotten() {
    let mut cluster = Cluster::start_with(2, &[ONE_COPY]);
    // The first node was never new, so its peer knows from the first link on that it may have likes.
    let id = cluster.nodes[0].id();
    cluster.nodes[0].kill();
    let gone = &cluster.nodes[0].setup.name;
    let setup = |name| cluster.newcomer(name).join(&cluster.nodes[1].address);
    let new =
        ["replacement", "spare"].map(|name| setup(name).with(&["--expect-nodes", "3"]).start());
    for node in &new {
        wait_until("the node names the member", TIMEOUT, || {
            let (status, body) = fetch(&format!("{}/readyz", node.url))?;
            assert!(status == 503 && !body.contains("shard"), "{status} {body}");
            check(body.contains(&format!("`likewise forget {gone}`")), || body)
        });
    }
    new.iter().for_each(|node| node.wait_until_member(&id, "down"));
    let output = binary::run(&["forget", gone, "--url", &new[0].url]);
    assert!(output.status.success(), "{output:?}");
    new.iter().for_each(Node::wait_until_ready);
}

#[test]
fn a_cluster_that_was_scaled_down_grows_again() {
    let mut cluster = Cluster::start_with(2, &[ONE_COPY]);
    cluster.nodes[1].stop();
    let setup = |name| cluster.newcomer(name).join(&cluster.nodes[0].address);
    let new = ["second", "third"].map(|name| setup(name).with(&["--expect-nodes", "3"]).start());
    new.iter().for_each(Node::wait_until_ready);
}

#[test]
fn a_node_that_catches_up_refuses_backups_and_exports() {
    for (flag, why) in [("--voters=a,b,c", "waits for the voters"), (ONE_COPY, "may lack likes")] {
        let folder = tempfile::tempdir().unwrap();
        let setup = Setup::new("a", folder.path()).with(&[flag]);
        let node = setup.join(&free_address().to_string()).start();
        assert_not_ready(&node, "/v1/backup", why);
        assert_not_ready(&node, "/v1/export", why);
        let file = folder.path().join("backup");
        let output = binary::run(&["backup", file.to_str().unwrap(), "--url", &node.url]);
        assert!(output.status.code() == Some(1) && !file.exists(), "{output:?}");
    }
}
