//! The separate follower and `backup --force` replace no backup by one that lacks its likes.

use std::path::Path;

use likewise_harness::binary;
use likewise_harness::bucket::Bucket;
use likewise_harness::cluster::{form_with_shards, wait_until_formed};
use likewise_harness::command::{output, run};
use likewise_harness::follower::Follower;
use likewise_harness::node::Node;
use likewise_harness::proxy;
use likewise_harness::site::{Site, likes_of, pieces, restored, set_flag, target};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{Write, likes, monday, tuesday};

/// Makes a full backup due at once.
const HASTY: &str = "--full-every=200ms";

/// More pieces than a sample would be taken from.
const PIECES: u32 = 37;

/// A node without `--backup`, and an empty target.
fn site_for_follower() -> (Site, String) {
    let mut site = Site::new(1);
    let target = target(site.node());
    set_flag(site.node_mut(), "--backup", None);
    site.boot();
    (site, target)
}

fn follow(node: &Node, target: &str, more: &[&str]) -> Follower {
    let more = [&["--interval=20ms", "--patience=1ms"], more].concat();
    Follower::start(binary::command(), target, &node.url, &more)
}

/// Asserts that the follower completes a full backup only after the lost likes are restored.
fn assert_waits_for_restore(node: &Node, target: &str) {
    let follower = follow(node, target, &[HASTY]);
    follower.wait_for_log("the cluster lacks", 1);
    assert_eq!(follower.metric("cluster_lacks_likes"), 1.0);
    assert_eq!(follower.count_logs("is complete"), 0);
    let restore = run(&node.url, &["restore", target]);
    assert_eq!(restore.code, Some(0), "{restore:?}");
    follower.wait_for_log("is complete", 1);
    assert_eq!(follower.metric("cluster_lacks_likes"), 0.0);
}

#[test]
fn the_loss_of_one_like_or_one_deletion_holds_the_next_full_backup_up() {
    for lost in [Write::Like("late".into(), "ann".into()), Write::Delete("unliked".into())] {
        let (mut site, target) = site_for_follower();
        let follower = follow(site.node(), &target, &[]);
        follower.wait_for_log("is complete", 1);
        for like in likes("news", 0..PIECES) {
            let before = pieces(&target).len();
            site.write([like]);
            wait_until("a piece is stored", TIMEOUT, || {
                check(pieces(&target).len() > before, String::new)
            });
        }
        let snapshot = site.snapshot(0);
        site.write([lost]);
        assert!(follower.stop().success());
        let digest = site.node().digest();
        site.kill();
        site.replace_disk(0, Some(&snapshot));
        site.boot();
        assert_waits_for_restore(site.node(), &target);
        assert_eq!(restored(&target, &[]).unwrap().digest(), digest);
    }
}

#[test]
fn a_small_loss_in_another_shard_holds_the_next_full_backup_up() {
    let folder = tempfile::tempdir().unwrap();
    let target = folder.path().join("target").to_str().unwrap().to_owned();
    let snapshot = folder.path().join("snapshot");
    let mut nodes = form_with_shards(folder.path(), "a,b", &["a1", "b1"]);
    // Enough posts for both shards.
    let posts = Vec::from_iter((0..12).map(|post| format!("p{post}")));
    for post in &posts {
        output(&nodes[0].url, &["like", post, "ann"]);
    }
    nodes[1].pause();
    nodes[1].setup.copy_data(&snapshot);
    nodes[1].resume();
    // A sample of the likes would not show these.
    for post in &posts {
        output(&nodes[0].url, &["delete", &format!("unliked-{post}")]);
    }
    follow(&nodes[0], &target, &[]).wait_for_log("is complete", 1);
    // Without a loss, the comparison passes in both shards.
    follow(&nodes[0], &target, &[HASTY]).wait_for_log("is complete", 1);

    nodes[1].kill();
    nodes[1].setup.data = snapshot;
    nodes[1].restart();
    wait_until_formed(&[&nodes[0], &nodes[1]]);
    assert_waits_for_restore(&nodes[0], &target);
}

#[test]
fn a_follower_beside_an_emptied_node_keeps_the_good_series_beyond_its_time() {
    let (mut site, target) = site_for_follower();
    site.write(monday());
    follow(site.node(), &target, &[]).wait_for_log("is complete", 1);
    let emptied = Node::in_memory();
    let follower = follow(&emptied, &target, &[HASTY, "--keep=200ms"]);
    wait_until("the follower has tried for many times --keep", TIMEOUT, || {
        check(follower.metric("failures_total") >= 10.0, String::new)
    });
    drop(follower);
    site.assert_at(&restored(&target, &[]).unwrap());
    assert!(likes_of(&emptied).is_empty());
}

#[test]
fn deletions_and_erasures_are_no_loss_and_their_series_expire() {
    let (mut site, target) = site_for_follower();
    site.write(monday());
    follow(site.node(), &target, &[]).wait_for_log("is complete", 1);
    let first = pieces(&target).remove(0);
    site.write(tuesday());
    site.write(["news", "photo", "spam"].map(|post| Write::Delete(post.into())));
    let follower = follow(site.node(), &target, &[HASTY, "--keep=200ms"]);
    follower.wait_for_log(&format!("deleted {}", first.parent().unwrap().display()), 1);
    assert!(follower.stop().success());
    site.assert_at(&restored(&target, &[]).unwrap());
}

#[test]
fn a_pause_of_the_follower_expires_no_series() {
    let (mut site, target) = site_for_follower();
    site.write(monday());
    let mut eight_days_ago = binary::command();
    eight_days_ago.env("LD_PRELOAD", "/usr/$LIB/faketime/libfaketimeMT.so.1");
    eight_days_ago.env("FAKETIME", "-8d").env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
    Follower::start(eight_days_ago, &target, &site.node().url, &[]).wait_for_log("is complete", 1);

    let replacement = restored(&target, &[]).unwrap();
    output(&replacement.url, &["delete", "news"]);
    // A follower looks for expired series before its first full backup, so the second one has done that.
    for _ in 0..2 {
        follow(&replacement, &target, &[HASTY]).wait_for_log("is complete", 1);
    }
    site.assert_at(&restored(&target, &["--until=7d"]).unwrap());
}

#[test]
fn an_object_is_kept_only_if_the_node_lacks_some_of_it() {
    let bucket = Bucket::start(|_| None);
    let nightly = |node: &Node| {
        let arguments = ["backup", "--force", "s3://b/nightly", "--url", &node.url];
        let ended = bucket.command().args(arguments).output().unwrap();
        assert!(ended.status.success(), "{ended:?}");
        String::from_utf8(ended.stderr).unwrap()
    };
    let (mut site, _) = site_for_follower();
    for writes in [monday(), tuesday()] {
        site.write(writes);
        assert_eq!(nightly(site.node()), "");
    }
    let emptied = Node::in_memory();
    let warning = nightly(&emptied);
    let kept = warning.split([' ', ';']).find(|word| word.contains(".kept-")).expect(&warning);
    assert_eq!(Path::new(kept).parent(), Some("s3://b".as_ref()));
    assert_eq!(nightly(&emptied), "");
    bucket.assert_prints(&["restore", kept, "--url", &emptied.url], 0, "");
    site.assert_at(&emptied);
}

#[test]
fn an_object_that_can_not_be_kept_is_not_replaced_by_one_that_lacks_its_likes() {
    let bucket = Bucket::start(|request| (request.key != "nightly").then_some((403, "Denied")));
    let (mut site, _) = site_for_follower();
    site.write(monday());
    let emptied = Node::in_memory();
    for (node, code, text) in [(site.node(), 0, ""), (&emptied, 1, "is not replaced")] {
        let arguments = ["backup", "--force", "s3://b/nightly", "--url", &node.url];
        bucket.assert_prints(&arguments, code, text);
    }
    bucket.assert_prints(&["restore", "s3://b/nightly", "--url", &emptied.url], 0, "");
    site.assert_at(&emptied);
}

/// The URL of a proxy for the node, which refuses the requests whose first line starts with one of these texts.
fn refusing_proxy(node: &Node, refused: &'static [&'static str]) -> String {
    proxy::start(&node.url, move |request| {
        let is_refused = refused.iter().any(|start| request.head.starts_with(start));
        if is_refused { request.respond(403, b"") } else { request.forward() }
    })
}

#[test]
fn behind_a_proxy_that_refuses_the_dry_run_a_sample_is_compared() {
    let (mut site, target) = site_for_follower();
    site.write(monday());
    let url = refusing_proxy(site.node(), &["POST /v1/restore"]);
    let follower = Follower::start(binary::command(), &target, &url, &[HASTY]);
    follower.wait_for_log("is complete", 2);
    follower.wait_for_log("only a sample", 1);
    drop(follower);

    let folder = site.new_folder();
    let file = folder.join("nightly");
    let files_after_backup = |url: &str| {
        let ended = run(url, &["backup", "--force", file.to_str().unwrap()]);
        assert_eq!(ended.code, Some(0), "{ended:?}");
        std::fs::read_dir(&folder).unwrap().count()
    };
    assert_eq!([files_after_backup(&url), files_after_backup(&url)], [1, 1]);
    // If the proxy allows no comparison at all, the files must not pile up.
    let only_downloads = refusing_proxy(site.node(), &["POST ", "GET /v1/cluster", "GET /readyz"]);
    assert_eq!(files_after_backup(&only_downloads), 1);
    let emptied = Node::in_memory();
    assert_eq!(files_after_backup(&refusing_proxy(&emptied, &["POST /v1/restore"])), 2);
}
