//! What the check and the log advise on a node with `--backup`, and whether that advice works.

use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use likewise_harness::bucket::Bucket;
use likewise_harness::client::{fetch, get};
use likewise_harness::command::run;
use likewise_harness::node::Node;
use likewise_harness::site::{Site, set_flag, use_s3};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{monday, tuesday};

const SAFE: &str = "safe to restart";

/// A running node whose bucket denies one method for pieces while the returned switch is on.
fn site_that_may_deny(method: &'static str, keep: &str) -> (Site, Bucket, Arc<AtomicBool>) {
    let is_denied = Arc::new(AtomicBool::new(false));
    let for_rule = Arc::clone(&is_denied);
    let bucket = Bucket::start(move |request| {
        let is_refused = request.method == method
            && !request.key.ends_with("writer")
            && for_rule.load(Ordering::Relaxed);
        is_refused.then_some((403, "AccessDenied"))
    });
    let mut site = Site::new(1);
    use_s3(&mut site.node_mut().setup, &bucket.endpoint, "dummy", "dummy");
    set_flag(site.node_mut(), "--backup", Some("s3://b/likes"));
    set_flag(site.node_mut(), "--backup-keep", Some(keep));
    site.boot();
    site.node().expect_log("is complete");
    (site, bucket, is_denied)
}

/// All findings of a node, as JSON.
fn findings(node: &Node) -> String {
    get(&format!("{}/v1/cluster/check", node.url)).unwrap()["findings"].to_string()
}

/// Waits until the findings have this text, and returns them.
fn wait_for_findings(node: &Node, text: &str) -> String {
    wait_until(&format!("the check says {text:?}"), TIMEOUT, || {
        let found = findings(node);
        check(found.contains(text), || found.clone()).map(|()| found)
    })
}

/// Kills the first node, so that no clean stop can make up for wrong advice.
fn assert_restart_mends(site: &mut Site) {
    site.node_mut().kill();
    site.boot();
    site.assert_whole();
    site.write(tuesday());
    site.assert_whole();
}

#[test]
fn a_restart_is_advised_for_a_lost_folder_once_the_backup_has_all_likes() {
    let (mut site, _bucket, is_denied) = site_that_may_deny("PUT", "7d");
    is_denied.store(true, Ordering::Relaxed);
    site.write(monday());
    fs::remove_dir_all(&site.node().setup.data).unwrap();
    site.node_mut().wait_for_log("Leave likes-1 running");
    let found = wait_for_findings(site.node(), "not-writable");
    assert!(!found.contains(SAFE), "{found}");

    is_denied.store(false, Ordering::Relaxed);
    site.node_mut().wait_for_log(SAFE);
    let found = wait_for_findings(site.node(), SAFE);
    assert!(!found.contains("running"), "{found}");
    let (_, reason) = fetch(&format!("{}/readyz", site.node().url)).unwrap();
    assert!(reason.contains("unless `likewise check` says that a restart is safe"), "{reason}");
    assert_restart_mends(&mut site);
}

#[test]
fn a_restart_is_advised_only_while_the_target_has_all_its_pieces() {
    let (mut site, bucket, _) = site_that_may_deny("PUT", "7d");
    site.write(monday());
    fs::remove_dir_all(&site.node().setup.data).unwrap();
    wait_for_findings(site.node(), SAFE);

    let is_piece = |key: &&String| !key.ends_with("writer");
    let newest = bucket.objects().keys().rfind(is_piece).unwrap().clone();
    let piece = bucket.objects().remove(&newest).unwrap();
    let found = wait_for_findings(site.node(), "Leave likes-1 running");
    assert!(!found.contains(SAFE), "{found}");

    bucket.objects().insert(newest, piece);
    wait_for_findings(site.node(), SAFE);
    assert_restart_mends(&mut site);
}

#[test]
fn a_restart_is_advised_only_while_no_part_of_the_folder_is_left() {
    for size in [1, 3] {
        let mut site = Site::start(size);
        site.save(monday());
        let data = site.node().setup.data.clone();
        fs::remove_dir_all(&data).unwrap();
        // In a cluster, a peer gives the advice too.
        let asked = &site.nodes[size - 1];
        wait_for_findings(asked, SAFE);

        fs::create_dir(&data).unwrap();
        let leftover = data.join("journal-0000000002.log");
        fs::write(&leftover, "a part of the likes").unwrap();
        let found = wait_for_findings(asked, "Leave likes-1 running");
        assert!(!found.contains(SAFE), "{found}");

        fs::remove_file(leftover).unwrap();
        wait_for_findings(asked, SAFE);
        assert_restart_mends(&mut site);
    }
}

#[test]
fn a_key_that_cannot_delete_is_not_said_to_lose_likes() {
    let (mut site, _bucket, is_denied) = site_that_may_deny("DELETE", "2s");
    is_denied.store(true, Ordering::Relaxed);
    site.write(monday());
    let found = wait_for_findings(site.node(), "backup-stopped");
    assert!(found.contains("permission to delete") && found.contains("403"), "{found}");
    assert!(!found.contains("lacks the latest likes"), "{found}");
    assert_eq!(run(&site.node().url, &["check"]).code, Some(1));
    site.node_mut().wait_for_log("No like is missing");

    is_denied.store(false, Ordering::Relaxed);
    wait_until("the finding has ended", TIMEOUT, || {
        let found = findings(site.node());
        check(!found.contains("backup-stopped"), || found)
    });
}
