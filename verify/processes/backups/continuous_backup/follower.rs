//! A follower through restarts, new full backups, failures and the loss of its cluster.

use std::path::Path;

use likewise_harness::binary::{self, keygen};
use likewise_harness::cluster::Cluster;
use likewise_harness::command::{output, run};
use likewise_harness::follower::Follower;
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::{Site, export, files, users};

#[test]
fn restarts_of_follower_and_node_continue_the_series() {
    let mut site = Site::new();
    let follower = site.follow(&[]);
    site.save(&follower, &["like p ann", "like p bob"]);
    let success = follower.metric("last_success_timestamp_seconds");
    drop(follower);
    site.write(&["unlike p ann", "like p carl"]);
    site.node.kill();

    let follower = site.follow(&[]);
    follower.wait_for_log("saving changes failed", 1);
    assert!(follower.metric("last_success_timestamp_seconds") >= success);
    assert!(follower.metric("failures_total") > 0.0);
    site.node.restart();
    site.save(&follower, &["like p dora"]);
    assert_eq!(site.series().len(), 1);
    assert_eq!(users(&site.restored(&[]), "p", "like"), ["bob", "carl", "dora"]);
}

#[test]
fn changes_wait_for_a_target_that_fails() {
    let site = Site::new();
    let follower = site.follow(&[]);
    site.save(&follower, &["like p ann"]);
    // Once the follower has nothing to write.
    assert!(follower.stop().success());
    let (series, aside) = (site.series().remove(0), Path::new(&site.target).join("aside"));
    let pieces = files(&series).len();
    let follower = site.follow(&[]);
    wait_until("the follower writes its first point", TIMEOUT, || {
        check(follower.metric("written_bytes_total") > 0.0, || format!("{pieces} pieces"))
    });
    std::fs::rename(&series, &aside).unwrap();
    std::fs::write(&series, "not a folder").unwrap();
    site.write(&["like p bob"]);
    follower.wait_for_log("saving changes failed", 1);
    std::fs::remove_file(&series).unwrap();
    // The follower may create the folder first.
    std::fs::create_dir_all(&series).unwrap();
    for piece in files(&aside) {
        std::fs::rename(&piece, series.join(piece.file_name().unwrap())).unwrap();
    }
    follower.wait_for_log("saving changes works again", 1);
    assert_eq!(users(&site.restored(&[]), "p", "like"), ["ann", "bob"]);
}

#[test]
fn every_restore_point_stays_across_new_full_backups() {
    let site = Site::new();
    let follower = site.follow(&["--full-every", "100ms"]);
    let mut states = Vec::new();
    for round in 1..=4 {
        let commands = [format!("like p u{round}"), format!("unlike p u{}", round - 1)];
        site.write(&[&commands[0], &commands[1]]);
        follower.wait_for_log("is complete", follower.count_logs("is complete") + 2);
        states.push((site.save(&follower, &[]), export(&site.node)));
    }
    drop(follower);
    assert!(site.series().len() >= 8);
    for (time, state) in states {
        assert_eq!(export(&site.restored(&["--until", &time])), state, "{time}");
    }
}

#[test]
fn retention_removes_an_erased_id_and_no_foreign_file() {
    let site = Site::new();
    let follower = site.follow(&["--full-every", "100ms", "--keep", "1h"]);
    let before = site.save(&follower, &["like p ann", "like p bob"]);
    drop(follower);
    let old = site.series();
    let notes = old[0].join("notes.txt");
    std::fs::write(&notes, "mine").unwrap();
    site.write(&["erase ann"]);

    let follower = site.follow(&["--full-every", "100ms", "--keep", "100ms"]);
    wait_until("the series from before the erasure are deleted", TIMEOUT, || {
        let is_gone = files(&old[0]) == [notes.clone()] && !old[1..].iter().any(|it| it.exists());
        check(is_gone, || format!("{:?}", site.series()))
    });
    drop(follower);
    assert_eq!(
        run(&site.node.url, &["restore", "--check", &site.target, "--until", &before]).code,
        Some(1)
    );
    assert_eq!(users(&site.restored(&[]), "p", "like"), ["bob"]);
}

#[test]
fn two_followers_share_a_target() {
    let site = Site::new();
    let first = site.follow(&[]);
    site.save(&first, &["like p u0"]);
    let second = site.follow(&[]);
    second.wait_for_log("continuing", 1);
    for user in 1..10 {
        let commands = [format!("like p u{user}"), format!("unlike p u{}", user / 2)];
        site.save([&first, &second][user % 2], &[&commands[0], &commands[1]]);
    }
    drop(first);
    site.save(&second, &["like q ann"]);
    drop(second);
    site.save(&site.follow(&[]), &["like q bob"]);
    assert_eq!(site.series().len(), 1);
    assert_eq!(export(&site.restored(&[])), export(&site.node));
}

#[test]
fn the_loss_of_the_followed_node_costs_no_like() {
    let (mut cluster, mut site) = (Cluster::start(3), Site::new());
    let more = ["--interval", "20ms", "--patience", "100ms"];
    let follower =
        Follower::start(binary::command(), &site.target, &cluster.urls().join(","), &more);
    output(&cluster.nodes[0].url, &["like", "p", "ann"]);
    follower.wait_until_saved(&cluster.nodes[0].url);
    cluster.nodes[0].wipe();
    site.node = cluster.nodes.remove(1);
    site.save(&follower, &["like p bob", "unlike p ann"]);
    assert_eq!(export(&site.restored(&[])), export(&site.node));
}

/// Destroys a cluster under a follower with a short retention, and starts an empty one with the same key or another.
fn lose_cluster(next_key: &str) {
    let (mut site, folder) = (Site::new(), tempfile::tempdir().unwrap());
    let [key, _] = ["same", "another"].map(|name| keygen(folder.path(), name));
    site.node =
        Setup::new("a", folder.path()).sole_voter().with(&["--cluster-key-file", &key]).start();
    let settings = ["--full-every", "100ms", "--keep", "100ms"];
    let follower = site.follow(&settings);
    // Deleting most likes is no loss.
    site.save(
        &follower,
        &["like p ann", "like q bob", "like q carl", "like r dora --kind vote:up"],
    );
    site.write(&["delete q", "erase dora"]);
    follower.wait_for_log("is complete", follower.count_logs("is complete") + 2);
    assert_eq!(follower.count_logs("the cluster lacks"), 0);

    site.node.wipe();
    *site.node.setup.more.last_mut().unwrap() =
        folder.path().join(next_key).to_str().unwrap().into();
    site.node.restart();
    let wait_until_refused = |follower: &Follower| {
        wait_until("the follower refuses a full backup several times", TIMEOUT, || {
            check(follower.metric("cluster_lacks_likes") == 1.0, || "not yet".to_owned())
        });
        let failures = follower.metric("failures_total");
        wait_until("the retention has passed", TIMEOUT, || {
            check(follower.metric("failures_total") > failures + 3.0, || "not yet".to_owned())
        });
    };
    wait_until_refused(&follower);
    drop(follower);
    let follower = site.follow(&settings);
    wait_until_refused(&follower);
    assert_eq!(follower.count_logs("is complete"), 0);

    output(&site.node.url, &["restore", &site.target]);
    assert_eq!(users(&site.node, "p", "like"), ["ann"]);
    follower.wait_for_log("is complete", 1);
    site.save(&follower, &["like p eve"]);
    assert_eq!(follower.metric("cluster_lacks_likes"), 0.0);
    drop(follower);
    assert_eq!(users(&site.restored(&[]), "p", "like"), ["ann", "eve"]);
}

#[test]
fn an_empty_cluster_with_the_same_key_does_not_replace_the_backup() {
    lose_cluster("same");
}

#[test]
fn an_empty_cluster_with_another_key_does_not_replace_the_backup() {
    lose_cluster("another");
}

#[test]
fn an_escaped_id_or_an_unlisted_spelling_does_not_stop_full_backups() {
    let mut site = Site::new();
    site.write(&["like p ann --kind \u{2764}", r#"like "p" C:\ann --kind "k""#]);
    site.node.setup.more.extend(["--kinds".into(), "like,\u{2764}\u{fe0f}".into()]);
    site.node.kill();
    site.node.restart();
    let follower = site.follow(&["--full-every", "20ms"]);
    follower.wait_for_log("is complete", 2);
    assert_eq!(follower.count_logs("the cluster lacks"), 0);
}

#[test]
fn a_follower_needs_an_admin_token_and_ends_without_one() {
    let (site, folder) = (Site::new(), tempfile::tempdir().unwrap());
    let (tokens, token) = (folder.path().join("tokens"), binary::run(&["token", "admin"]));
    std::fs::write(&tokens, token.stderr).unwrap();
    let node =
        Node::start(folder.path(), &["--in-memory", "--tokens-file", tokens.to_str().unwrap()]);
    let ended = run(&node.url, &["backup", "--follow", &site.target]);
    assert!(ended.code == Some(1) && ended.stderr.contains("--token-file"), "{ended:?}");

    let file = folder.path().join("token");
    std::fs::write(&file, token.stdout).unwrap();
    let token = ["--token-file", file.to_str().unwrap()];
    output(&node.url, &[&["like", "p", "ann"][..], &token].concat());
    let more = [&["--interval", "20ms", "--full-every", "20ms"][..], &token].concat();
    // The second full backup compares the first with the cluster.
    let follower = Follower::start(binary::command(), &site.target, &node.url, &more);
    follower.wait_for_log("is complete", 2);
    assert_eq!(users(&site.restored(&[]), "p", "like"), ["ann"]);
}
