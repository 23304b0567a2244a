//! Stores that are stricter or slower than the SeaweedFS of the drills, imitated by a bucket in memory.

use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use likewise_harness::bucket::Bucket;
use likewise_harness::command::output;
use likewise_harness::follower::Follower;
use likewise_harness::node::{ANY_PORT, Node};

#[test]
fn a_store_may_allow_only_the_prefix_require_checksums_and_lack_bulk_deletion() {
    let bucket = Bucket::start(|request| match request.method.as_str() {
        "POST" => Some((400, "NotImplemented")),
        _ if !request.key.starts_with("likes/") => Some((403, "AccessDenied")),
        "PUT" if !request.headers.contains("content-md5: ") => Some((400, "InvalidRequest")),
        _ => None,
    });
    bucket.assert_prints(&["restore", "--check", "--if-exists", "s3://b/likes"], 0, "no backup");
    bucket.assert_prints(&["restore", "--check", "--if-exists", "s3://b/other"], 1, "AccessDenied");
    let (node, hasty) =
        (Node::in_memory(), ["--interval", "20ms", "--full-every", "100ms", "--keep", "100ms"]);
    let follower = Follower::start(bucket.command(), "s3://b/likes", &node.url, &hasty);
    follower.wait_for_log("deleted s3://b/likes/", 1);
    drop(follower);
    for address in ["s3://b/likes", "s3://b/likes/"] {
        bucket.assert_prints(&["restore", "--check", address], 0, "is complete");
    }
}

#[test]
fn an_object_that_may_not_be_read_does_not_pass_for_a_missing_one() {
    let bucket = Bucket::start(|request| {
        (request.method != "PUT" && !request.is_list).then_some((403, "AccessDenied"))
    });
    let node = Node::in_memory();
    bucket.assert_prints(&["backup", "--force", "s3://b/one", "--url", &node.url], 0, "0 likes");
    bucket.assert_prints(&["restore", "--check", "--if-exists", "s3://b/one"], 1, "can't look up");
}

#[test]
fn force_replaces_an_unread_backup_only_after_a_denial() {
    let failing = Arc::new(Mutex::new(("", 0)));
    let bucket = Bucket::start({
        let failing = Arc::clone(&failing);
        move |request| {
            let (method, status) = *failing.lock().unwrap();
            (request.method == method).then_some((status, "Refused"))
        }
    });
    let (node, emptied) = (Node::in_memory(), Node::in_memory());
    output(&node.url, &["like", "p", "ann"]);
    bucket.assert_prints(&["backup", "s3://b/one", "--url", &node.url], 0, "1 likes");
    let force = ["backup", "--force", "s3://b/one", "--url", &emptied.url];
    for (failure, code, text, left) in [
        (("HEAD", 400), 1, "is not replaced", "complete: 1 likes"),
        (("GET", 400), 1, "is not replaced", "complete: 1 likes"),
        (("GET", 403), 0, "without a comparison", "complete: 0 likes"),
    ] {
        *failing.lock().unwrap() = failure;
        bucket.assert_prints(&force, code, text);
        *failing.lock().unwrap() = ("", 0);
        bucket.assert_prints(&["restore", "--check", "s3://b/one"], 0, left);
    }
}

#[test]
fn a_read_that_fails_is_not_skipped_as_damage() {
    let status = Arc::new(Mutex::new(None));
    let bucket = Bucket::start({
        let status = Arc::clone(&status);
        move |request| {
            let status = (*status.lock().unwrap())?;
            request.key.contains("/000000000_").then_some((status, "Refused"))
        }
    });
    let node = Node::in_memory();
    let follower =
        Follower::start(bucket.command(), "s3://b/likes", &node.url, &["--interval", "20ms"]);
    follower.wait_until_saved(&node.url);
    drop(follower);
    let restore = ["restore", "--check", "--skip-damaged", "s3://b/likes"];
    *status.lock().unwrap() = Some(400);
    bucket.assert_prints(&restore, 1, "can't read");
    *status.lock().unwrap() = Some(403);
    bucket.assert_prints(&restore, 0, "is unreadable");
}

#[test]
fn throttling_and_a_stalled_upload_only_delay_a_command() {
    let requests = AtomicUsize::new(0);
    let bucket = Bucket::start(move |_| match requests.fetch_add(1, Ordering::Relaxed) {
        0..=5 => Some((503, "SlowDown")),
        7 => Some((400, "RequestTimeout")),
        _ => None,
    });
    let node = Node::in_memory();
    bucket.assert_prints(&["backup", "s3://b/one", "--url", &node.url], 0, "repeated: 503");
}

#[test]
fn a_socks_proxy_is_ignored_and_http_proxy_is_tried_if_the_store_is_unreachable_without_it() {
    // Nothing listens on port 1, so the direct connection is refused.
    let mut bucket = Bucket::start(|_| None);
    "https://127.0.0.1:1".clone_into(&mut bucket.endpoint);
    let proxy = TcpListener::bind(ANY_PORT).unwrap();
    let mut command = bucket.command();
    command.env("HTTP_PROXY", format!("http://{}", proxy.local_addr().unwrap()));
    command.env("ALL_PROXY", "socks5://id:hunter2@127.0.0.1:1");
    let (sender, requests) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        for stream in proxy.incoming().flatten() {
            let _ = sender.send(BufReader::new(stream).lines().next());
        }
    });
    let output = command.args(["restore", "--check", "s3://b/one"]).output().unwrap();
    let log = String::from_utf8(output.stderr).unwrap();
    assert!(log.contains("warning: ignoring ALL_PROXY") && !log.contains("hunter2"), "{log}");
    assert!(log.contains("set HTTPS_PROXY"), "{log}");
    let request = requests.try_recv().expect(&log).unwrap().unwrap();
    assert_eq!(request, "CONNECT 127.0.0.1:1 HTTP/1.1");
}
