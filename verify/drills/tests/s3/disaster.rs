//! Two shards of two nodes under load, whose follower writes to S3 with its default settings.

use std::path::Path;
use std::time::{Duration, Instant};

use likewise_harness::cluster::wait_until_formed;
use likewise_harness::export::{export, missing};
use likewise_harness::follower::Follower;
use likewise_harness::load::Load;
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::seaweed::Seaweed;

const TARGET: &str = "s3://likes/production";

/// What the manual promises to lose at most.
const LOSS_MAX: Duration = Duration::from_secs(10);

fn cluster(folder: &Path) -> Vec<Node> {
    let mut nodes: Vec<Node> = Vec::new();
    for name in ["a1", "b1", "a2", "b2"] {
        let mut setup = Setup::new(name, folder).with(&["--shards", "a,b", "--shard", &name[..1]]);
        setup.joins.extend(nodes.first().map(|first| first.address.clone()));
        nodes.push(setup.start());
    }
    wait_until_formed(&Vec::from_iter(&nodes));
    nodes
}

fn urls(nodes: &[Node]) -> Vec<String> {
    nodes.iter().map(|node| node.url.clone()).collect()
}

#[test]
fn after_all_nodes_are_destroyed_a_restore_lacks_only_the_last_seconds() {
    let (s3, folder) = (Seaweed::start(), tempfile::tempdir().unwrap());
    let mut nodes = cluster(folder.path());
    let load = Load::start(urls(&nodes), 0);
    load.wait_for_writes(1_000);
    let follower = Follower::start(s3.command(), TARGET, &urls(&nodes).join(","), &[]);
    follower.wait_for_log("is complete", 1);
    load.wait_for_writes(1_000);
    let (promised, since) = (load.record(), Instant::now());
    wait_until("the load has run for the time that may be lost", TIMEOUT, || {
        check(since.elapsed() >= LOSS_MAX, String::new)
    });
    drop(follower);
    nodes.iter_mut().for_each(Node::wipe);
    let sent = load.stop();
    assert!(sent.likes.len() > promised.likes.len(), "the load had stopped");

    let nodes = cluster(folder.path());
    s3.output(&["restore", TARGET, "--url", &nodes[1].url]);
    nodes.iter().for_each(Node::wait_until_replicated);
    let (restored, _) = export(&nodes[0].url);
    assert_eq!(missing(&restored, &promised), [""; 0]);
    for (user, version) in restored.values().flatten() {
        let number: usize = user.trim_start_matches("user-").parse().unwrap();
        assert!(*version <= sent.likes[&number].attempted, "{user} never sent version {version}");
    }
}

#[test]
fn a_post_deleted_by_mistake_comes_back_as_it_was() {
    let (s3, folder) = (Seaweed::start(), tempfile::tempdir().unwrap());
    let nodes = cluster(folder.path());
    let url = &nodes[0].url;
    let follower = Follower::start(s3.command(), TARGET, url, &["--interval", "100ms"]);
    follower.wait_for_log("is complete", 1);
    // It has likes, and unlikes of earlier likes.
    let load = Load::start(urls(&nodes), 0);
    load.wait_for_writes(3_000);
    let record = load.stop();
    nodes.iter().for_each(Node::wait_until_replicated);
    let (held, before) = (record.held_by(url), follower.wait_until_saved(url));

    // Enough posts for both shards.
    let posts = ["post-0", "post-1", "post-2", "post-3", "post-4", "post-5"];
    let mut restore = vec!["restore", TARGET, "--until", &before, "--anew", "--url", url];
    for post in posts {
        s3.output(&["like", post, "too-late", "--url", url]);
        s3.output(&["delete", post, "--url", url]);
        restore.extend(["--post", post]);
    }
    follower.wait_until_saved(url);
    s3.output(&restore);
    nodes.iter().for_each(Node::wait_until_replicated);
    assert_eq!(record.held_by(&nodes[3].url), held);
}
