//! Single backups as objects, retention, and errors.

use std::fmt::Write;

use likewise_harness::follower::Follower;
use likewise_harness::node::Node;
use likewise_harness::random::Random;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::seaweed::{READER, SECRET, Seaweed};

/// Imports likes that take more than one part of an upload, and several pieces, because their ids hardly compress.
fn fill(s3: &Seaweed, node: &Node) {
    let (mut random, mut lines) = (Random::new(1), String::new());
    for n in 0..150_000 {
        let user: String = (0..15).map(|_| format!("{:016x}", random.next())).collect();
        writeln!(lines, r#"{{"post":"p{}","user":"{user}"}}"#, n % 100).unwrap();
    }
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, lines).unwrap();
    s3.output(&["import", file.path().to_str().unwrap(), "--url", &node.url]);
}

fn restored_digest(s3: &Seaweed, address: &str) -> String {
    let node = Node::in_memory();
    s3.output(&["restore", address, "--url", &node.url]);
    node.digest()
}

#[test]
fn small_and_large_backups_go_to_s3_and_back() {
    let (s3, node) = (Seaweed::start(), Node::in_memory());
    let object = "s3://likes/daily backups/likes.backup";
    let backup = ["backup", object, "--url", &node.url, "--force"];
    s3.output(&["like", "p", "ann", "--url", &node.url]);
    s3.output(&backup[..4]);
    assert_eq!(restored_digest(&s3, object), node.digest());

    fill(&s3, &node);
    let refused = s3.run(&backup[..4]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("--force"), "{refused:?}");
    assert!(s3.output(&["restore", "--check", object]).contains("is complete: 1 likes"));
    s3.output(&backup);
    assert!(s3.run(&["backup", "-", "--url", &node.url]).stdout.len() > 16 << 20);
    assert_eq!(restored_digest(&s3, object), node.digest());

    // A follower that is killed during its full backup goes on with it.
    let follow =
        || Follower::start(s3.command(), "s3://likes/large", &node.url, &["--interval", "1ms"]);
    let follower = follow();
    wait_until("a piece is written", TIMEOUT, || {
        check(follower.metric("written_bytes_total") > 0.0, String::new)
    });
    drop(follower);
    let follower = follow();
    follower.wait_until_saved(&node.url);
    assert_eq!([follower.count_logs("continuing"), follower.count_logs("beginning")], [1, 0]);
    assert!(follower.stop().success());
    assert_eq!(restored_digest(&s3, "s3://likes/large"), node.digest());
}

#[test]
fn old_series_are_deleted_from_s3() {
    let (s3, node) = (Seaweed::start(), Node::in_memory());
    let settings = ["--interval", "50ms", "--full-every", "500ms", "--keep", "500ms"];
    let follower = Follower::start(s3.command(), "s3://likes", &node.url, &settings);
    let early = follower.wait_until_saved(&node.url);
    follower.wait_for_log("deleted s3://likes/", follower.count_logs("beginning"));
    assert!(follower.stop().success());
    let refused = s3.run(&["restore", "--check", "s3://likes", "--until", &early]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("has no state of"), "{refused:?}");
    assert_eq!(restored_digest(&s3, "s3://likes/"), node.digest());
}

#[test]
fn a_restore_needs_only_the_rights_to_list_and_read_its_prefix() {
    let (s3, node, restored) = (Seaweed::start(), Node::in_memory(), Node::in_memory());
    for target in ["s3://likes/other", "s3://likes/production"] {
        let follower = Follower::start(s3.command(), target, &node.url, &["--interval", "50ms"]);
        follower.wait_until_saved(&node.url);
    }
    let as_reader = |arguments: &[&str]| {
        let mut command = s3.command();
        command.env("AWS_ACCESS_KEY_ID", READER).args(arguments).args(["--url", &restored.url]);
        command.output().unwrap()
    };
    // The server enforces the policy.
    for forbidden in [
        ["restore", "s3://likes/other"],
        ["restore", "s3://likes"],
        ["backup", "s3://likes/production/a"],
    ] {
        let ended = as_reader(&forbidden);
        assert!(String::from_utf8_lossy(&ended.stderr).contains("403"), "{ended:?}");
    }
    let ended = as_reader(&["restore", "s3://likes/production"]);
    assert!(ended.status.success(), "{ended:?}");
    assert_eq!(restored.digest(), node.digest());
}

#[test]
fn errors_name_the_address_and_no_secret() {
    let (s3, node) = (Seaweed::start(), Node::in_memory());
    for (arguments, secret, code, text) in [
        (&["backup", "--follow", "s3://likes/a"][..], "hunter2", 1, "SignatureDoesNotMatch"),
        (&["backup", "s3://likes/a"], "hunter2", 1, "can't look up s3://likes/a"),
        (&["backup", "s3://likes"], SECRET, 2, "names no object"),
        (&["restore", "s3://likes/typo"], SECRET, 1, "s3://likes/typo has no complete backup"),
        (&["restore", "s3://typo/a"], SECRET, 1, "check that the bucket exists"),
        (&["restore", "s3://likewise:hunter2@likes/a"], SECRET, 2, "invalid bucket"),
    ] {
        let mut command = s3.command();
        command.env("AWS_SECRET_ACCESS_KEY", secret).args(arguments).args(["--url", &node.url]);
        let ended = command.output().unwrap();
        let error = String::from_utf8_lossy(&ended.stderr);
        assert!(
            ended.status.code() == Some(code) && error.contains(text),
            "{arguments:?}: {error}"
        );
        assert!(!error.contains("hunter2") && !error.contains(SECRET), "{error}");
    }
}
