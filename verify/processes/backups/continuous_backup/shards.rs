//! Continuous backups of a cluster with shards.

use likewise_harness::binary;
use likewise_harness::cluster::{form, form_with_shards, in_shards, wait_until_formed};
use likewise_harness::command::{run, run_with_input};
use likewise_harness::follower::Follower;
use likewise_harness::node::{Node, Setup};
use likewise_harness::record::wait_until_equal;

use super::{Site, export, users};

/// Enough posts for both shards.
const POSTS: usize = 12;

/// Likes each post with these users and kinds.
fn like_all(node: &Node, likes: &[(&str, &str)]) {
    let line =
        |post, (user, kind)| format!(r#"{{"post":"p{post}","user":"{user}","kind":"{kind}"}}"#);
    let lines = (0..POSTS).flat_map(|post| likes.iter().map(move |&like| line(post, like)));
    let imported = run_with_input(&node.url, &["import", "-"], &Vec::from_iter(lines).join("\n"));
    assert_eq!(imported.code, Some(0), "{imported:?}");
}

fn follow(site: &Site, patience: &str) -> Follower {
    let more = ["--interval", "20ms", "--patience", patience];
    Follower::start(binary::command(), &site.target, &site.node.url, &more)
}

#[test]
fn a_series_spans_a_lost_node_and_restores_into_other_shards() {
    let (mut site, folder) = (Site::new(), tempfile::tempdir().unwrap());
    // Shard b has three nodes, to keep a majority without b1. The follower reports no success from an unsure node.
    let setups = in_shards(folder.path(), "a,b", &["a1", "b1", "b2", "b3"]);
    // At first, b1 takes the writes of its shard alone.
    let mut nodes = form(setups.map(Setup::one_copy));
    site.node = nodes.remove(0);
    // The backup must read shard b from b1, because the other two nodes are stopped when the backup starts.
    for node in &mut nodes[1..] {
        node.stop();
    }
    like_all(&site.node, &[("ann", "like"), ("bob", "like"), ("carl", "vote:up")]);
    let follower = follow(&site, "1h");
    let before = site.save(&follower, &[]);
    let state = export(&site.node);
    for node in &mut nodes[1..] {
        node.restart();
    }
    wait_until_formed(&[&site.node, &nodes[0], &nodes[1], &nodes[2]]);
    wait_until_equal(&[&nodes[0], &nodes[1], &nodes[2]]);

    // While the follower waits for b1, there is no restore point, but the other shard is saved.
    nodes[0].wipe();
    follower.wait_for_log("waiting for the shards b;", 1);
    let success = follower.metric("last_success_timestamp_seconds");
    wait_until_formed(&[&site.node, &nodes[1], &nodes[2]]);
    like_all(&site.node, &[("dora", "like")]);
    for post in 0..POSTS {
        site.write(&[&format!("like p{post} carl --kind vote:down")]);
    }
    site.write(&["erase bob", "delete p0", "delete p1", "delete p2", "unlike p3 ann"]);
    assert_eq!(follower.metric("last_success_timestamp_seconds"), success);
    assert!(follower.stop().success());
    let dora = export(&site.restored(&[])).iter().filter(|line| line.contains("dora")).count();
    assert!(dora > 0 && dora < POSTS - 3, "{dora}");

    wait_until_equal(&[&nodes[1], &nodes[2]]);
    site.save(&follow(&site, "1ms"), &[]);
    assert_eq!(site.series().len(), 1);
    assert_eq!(export(&site.restored(&[])), export(&site.node));

    let other = form_with_shards(folder.path(), "x,y,z", &["x1", "y1", "z1"]);
    let restored = run(&other[0].url, &["restore", &site.target, "--until", &before]);
    assert!(restored.code == Some(0) && restored.stderr.contains("12 likes away"), "{restored:?}");
    let expected = Vec::from_iter(state.into_iter().filter(|line| !line.contains("bob")));
    assert_eq!(export(&other[1]), expected);
    for post in (0..POSTS).map(|post| format!("p{post}")) {
        assert!(run(&other[2].url, &["like", &post, "bob"]).stderr.contains("status 410"));
    }

    for post in ["p0", "p1", "p2"] {
        site.write(&[&format!("restore {} --until {before} --anew --post {post}", site.target)]);
        let kinds = ["like", "vote:up", "vote:down"].map(|kind| users(&site.node, post, kind));
        assert_eq!(kinds, [&["ann"][..], &["carl"], &[]]);
    }
}
