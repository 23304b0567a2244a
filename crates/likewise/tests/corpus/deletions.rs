//! A cluster of release 0.2.0 with deletions. That release made a deletion as a floor at the clock.
//!
//! Each post and each user has the fate that its id names. The node `c` was killed before the post `late` was reopened
//! and liked. So `c` holds a deletion whose reopening only the other nodes have.

use likewise_harness::binary;
use likewise_harness::client::{agent, fetch, get};
use likewise_harness::cluster::wait_until_formed;
use likewise_harness::node::Node;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;

use super::folder::unpack;
use super::release::with_key;
use super::version::Version;

pub(crate) fn recording() -> Version {
    Version::named("deletions-0.2.0")
}

/// The lines of an export, in a fixed order.
fn sorted(export: &str) -> Vec<Value> {
    let mut lines: Vec<Value> =
        export.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    lines.sort_by_key(Value::to_string);
    lines
}

fn wait_for_recorded_likes(node: &Node) {
    let recorded = sorted(&recording().text("likes.export"));
    wait_until("the node has the recorded likes", TIMEOUT, || {
        let (_, export) = fetch(&format!("{}/v1/export", node.url))?;
        check(sorted(&export) == recorded, || export)
    });
}

fn put(node: &Node, path: &str) -> u16 {
    let answer = agent(TIMEOUT).put(format!("{}/v1/{path}", node.url)).send_empty();
    answer.unwrap().status().as_u16()
}

/// The deletions still refuse likes, and a reopening ends them without bringing a like back.
fn assert_deletions_stand(node: &Node) {
    for fate in ["deleted", "deleted-again"] {
        assert_eq!(get(&format!("{}/v1/posts/{fate}", node.url)).unwrap()["deleted"], true);
        assert_eq!(put(node, &format!("posts/{fate}/likes/kept")), 410, "the post {fate}");
        assert_eq!(put(node, &format!("posts/kept/likes/{fate}")), 410, "the user {fate}");
    }
    assert_eq!(put(node, "posts/deleted"), 200);
    assert_eq!(put(node, "users/deleted"), 200);
    wait_for_recorded_likes(node);
    assert_eq!(put(node, "posts/deleted/likes/deleted"), 200);
}

#[test]
fn the_cluster_opens_with_the_same_likes_and_deletions() {
    let (recording, folder) = (recording(), tempfile::tempdir().unwrap());
    let unpacked = |name: &str| {
        let setup = with_key(&recording, name, folder.path()).one_copy();
        unpack(&recording, name, &setup.data);
        setup
    };
    // The node that lacks a reopening runs alone at first.
    let c = unpacked("c").start();
    c.wait_until_ready();
    assert_eq!(put(&c, "posts/late/likes/kept"), 410);
    let [a, b] = ["a", "b"].map(|name| unpacked(name).join(&c.address).start());
    wait_until_formed(&[&a, &b, &c]);
    [&a, &b, &c].into_iter().for_each(wait_for_recorded_likes);
    assert_deletions_stand(&c);
}

#[test]
fn its_backup_restores_the_same_likes_and_deletions() {
    let (recording, folder) = (recording(), tempfile::tempdir().unwrap());
    let node = with_key(&recording, "new", folder.path()).sole_voter().start();
    node.wait_until_ready();
    let backup = recording.file("likes.backup");
    let restored = binary::run(&["restore", backup.to_str().unwrap(), "--url", &node.url]);
    assert!(restored.status.success(), "{restored:?}");
    wait_for_recorded_likes(&node);
    assert_deletions_stand(&node);
}
