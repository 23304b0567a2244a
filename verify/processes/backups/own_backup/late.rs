//! A node stands still, another node takes its target over, and the first node wakes up.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use likewise_harness::bucket::Bucket;
use likewise_harness::client::{agent, send};
use likewise_harness::command::output;
use likewise_harness::node::Node;
use likewise_harness::site::{Site, Unmounted, restored, target, wait_until_backup_stopped};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{Write, likes, tuesday, wednesday};

use super::in_bucket::{LATE, TARGET, save, site_in, wait_until_late_files_are_gone};
use super::{assert_recovers, flip_byte, site_on_monday};

/// Replaces the site's node while that node is frozen, and returns the frozen node.
fn replace_frozen_node(site: &mut Site) -> Node {
    let new = site.container(0);
    let old = std::mem::replace(site.node_mut(), new);
    freeze_between_writes(&old);
    site.boot();
    old
}

/// A process that is frozen while it rewrites the file `writer` in a folder keeps its lock on the partial file. A successor on the
/// same machine waits for that lock.
fn freeze_between_writes(node: &Node) {
    let partial = Path::new(&target(node)).join("writer.partial");
    wait_until("the node is frozen between two writes", TIMEOUT, || {
        node.pause();
        let is_writing = partial.exists();
        if is_writing {
            node.resume();
        }
        check(!is_writing, String::new)
    });
}

/// Wakes the old node, which acknowledges likes until it has noticed its successor.
fn wake_and_like(site: &mut Site, old: &Node, users: &[&str]) {
    old.resume();
    let lines = String::from_iter(
        users.iter().map(|user| format!("{{\"post\":\"late\",\"user\":\"{user}\"}}\n")),
    );
    let (status, body) =
        send(&agent(TIMEOUT), "POST", &format!("{}/v1/likes", old.url), &lines).unwrap();
    assert_eq!(status, 200, "{body}");
    site.history.extend(users.iter().map(|&user| Write::Like("late".to_owned(), user.to_owned())));
}

fn late_files(site: &Site) -> Vec<PathBuf> {
    let listed = Path::new(&target(site.node())).join("late").read_dir();
    listed.into_iter().flatten().flatten().map(|file| file.path()).collect()
}

fn wait_until_deleted(site: &Site) {
    wait_until("the late file is deleted", TIMEOUT, || {
        check(late_files(site).is_empty(), String::new)
    });
}

/// A stopped site whose target has a late file with the likes of ann and bob. The successor has saved Tuesday and its own last
/// writes, and has not seen that file.
fn site_with_a_late_file(last_writes: Vec<Write>) -> Site {
    let mut site = site_on_monday(1);
    let mut old = replace_frozen_node(&mut site);
    site.save(tuesday());
    site.write(last_writes.clone());
    site.stop();
    // The old node must not read the target before it has acknowledged the likes.
    let unmounted = Unmounted::target_of(&old);
    wake_and_like(&mut site, &old, &["ann", "bob"]);
    site.history.extend(last_writes);
    unmounted.mount();
    assert_eq!(old.wait().code(), Some(1));
    assert_eq!(late_files(&site).len(), 1);
    site
}

#[test]
fn a_replaced_node_ends_with_an_error_and_its_successor_gets_its_last_likes() {
    let mut site = site_on_monday(1);
    let mut old = replace_frozen_node(&mut site);
    site.save(tuesday());
    wake_and_like(&mut site, &old, &["ann"]);
    assert_eq!(old.wait().code(), Some(1));
    old.expect_log("the other node will merge the last changes");
    site.node().expect_log("merged the last changes of a replaced node");
    site.assert_whole();
    wait_until_deleted(&site);

    // With its disk, the old node serves again, and keeps out of the target.
    old.restart();
    wait_until_backup_stopped(&old, "a new, empty target");
    output(&old.url, &["delete", "photo"]);
    assert!(old.stop().success());
    site.kill();
    site.replace_disk(0, None);
    assert_recovers(&mut site);
}

#[test]
fn a_replaced_node_that_wakes_only_to_stop_saves_its_last_likes() {
    let mut site = site_on_monday(1);
    let mut old = replace_frozen_node(&mut site);
    wake_and_like(&mut site, &old, &["ann"]);
    old.stop();
    site.node().expect_log("merged the last changes of a replaced node");
    site.assert_whole();
}

#[test]
fn a_restore_and_each_start_merge_a_late_file_without_the_likes_of_an_erased_user() {
    let mut site = site_with_a_late_file(vec![Write::Erase("bob".to_owned())]);
    site.assert_saved();
    site.assert_at(&restored(&target(site.node()), &["--skip-damaged"]).unwrap());
    let [file] = &late_files(&site)[..] else { panic!("there is one late file") };
    let bytes = std::fs::read(file).unwrap();

    // This start has a proof, and finds the file while it serves.
    site.boot();
    wait_until_deleted(&site);
    site.assert_whole();
    site.stop();
    site.assert_saved();

    // A second merge of the same file does not undo a later unlike.
    site.boot();
    site.write([Write::Unlike("late".to_owned(), "ann".to_owned())]);
    site.stop();
    std::fs::create_dir_all(file.parent().unwrap()).unwrap();
    std::fs::write(file, bytes).unwrap();
    site.replace_disk(0, None);
    assert_recovers(&mut site);
}

#[test]
fn an_empty_node_has_a_late_file_before_it_serves_and_stores_its_likes_before_it_deletes_it() {
    let mut site = site_with_a_late_file(likes("news", 70..72));
    site.replace_disk(0, None);
    site.boot();
    site.assert_whole();
    wait_until_deleted(&site);
    site.kill();
    site.assert_saved();
}

#[test]
fn a_late_file_that_is_denied_stops_no_node_and_is_merged_once_it_can_be_read() {
    let is_denied = Arc::new(AtomicBool::new(true));
    let for_rule = Arc::clone(&is_denied);
    let bucket = Bucket::start(move |request| {
        let is_read = request.method == "GET" && !request.is_list && request.key.starts_with(LATE);
        (is_read && for_rule.load(Ordering::Relaxed)).then_some((403, "AccessDenied"))
    });
    let mut site = site_in(&bucket);
    site.boot();
    save(&mut site, &bucket, []);
    let mut old = replace_frozen_node(&mut site);
    wake_and_like(&mut site, &old, &["ann"]);
    old.wait();
    site.stop();
    bucket.assert_prints(&["restore", "--check", TARGET], 1, "`--skip-damaged`");
    bucket.assert_prints(&["restore", "--check", "--skip-damaged", TARGET], 0, "1 gap");

    site.replace_disk(0, None);
    site.boot();
    is_denied.store(false, Ordering::Relaxed);
    wait_until_late_files_are_gone(&bucket);
    site.assert_whole();
}

#[test]
fn a_damaged_late_file_needs_the_flag_of_a_restore_and_is_reported_by_a_node_that_serves() {
    let mut site = site_with_a_late_file(Vec::new());
    flip_byte(&late_files(&site)[0]);
    site.history.retain(|write| !matches!(write, Write::Like(post, _) if post == "late"));
    let error = restored(&target(site.node()), &[]).unwrap_err();
    assert!(error.contains("is damaged") && error.contains("--skip-damaged"), "{error}");
    site.assert_at(&restored(&target(site.node()), &["--skip-damaged"]).unwrap());

    site.replace_disk(0, None);
    site.boot();
    wait_until_backup_stopped(site.node(), "unless you can mend that file, delete it");
    site.assert_whole();
    std::fs::remove_file(&late_files(&site)[0]).unwrap();
    site.save(wednesday());
}
