//! A node reads its backup back, and replaces a damaged one.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use likewise_harness::bucket::Bucket;
use likewise_harness::command::run;
use likewise_harness::node::Node;
use likewise_harness::site::{Site, pieces, set_flag, target, wait_until_backup_stopped};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{monday, tuesday};

use super::in_bucket::{assert_restores, is_for_piece, save, series, site_in};
use super::{assert_recovers, flip_byte, site_on_monday};

fn series_of(site: &Site) -> BTreeSet<PathBuf> {
    pieces(&target(site.node())).iter().map(|piece| piece.parent().unwrap().to_owned()).collect()
}

fn wait_until_read_back(node: &Node) {
    wait_until("the backup is read back", TIMEOUT, || {
        let text = run(&node.url, &["check"]).stdout;
        let is_sound = text.contains("was last read back") && !text.contains("backup-stopped");
        check(is_sound, || text)
    });
}

/// Stops the site, damages the first piece of its latest series, and starts the site again.
fn damage_latest_series(site: &mut Site) -> PathBuf {
    site.save([]);
    site.stop();
    let latest = series_of(site).pop_last().unwrap();
    let mut all = pieces(&target(site.node())).into_iter();
    let piece = all.find(|piece| piece.starts_with(&latest)).unwrap();
    flip_byte(&piece);
    site.boot();
    piece
}

#[test]
fn a_damaged_series_is_replaced_but_only_once_a_day_and_also_after_restarts() {
    let mut site = site_on_monday(1);
    damage_latest_series(&mut site);
    site.node().expect_log("a new full backup is needed");
    wait_until_read_back(site.node());
    assert_eq!(series_of(&site).len(), 2);
    site.assert_saved();

    let piece = damage_latest_series(&mut site);
    wait_until_backup_stopped(site.node(), "can't be read back");
    site.kill();
    site.boot();
    wait_until_backup_stopped(site.node(), "Delete a damaged file");
    assert_eq!(series_of(&site).len(), 2);

    std::fs::remove_file(piece).unwrap();
    site.stop();
    site.boot();
    wait_until_read_back(site.node());
    site.stop();
    site.replace_disk(0, None);
    assert_recovers(&mut site);
}

#[test]
fn a_node_knows_its_history_although_no_piece_can_be_read() {
    let mut site = site_on_monday(1);
    site.stop();
    pieces(&target(site.node())).iter().for_each(|piece| flip_byte(piece));
    site.boot();
    wait_until_read_back(site.node());
    site.write(tuesday());
    site.stop();
    site.replace_disk(0, None);
    assert_recovers(&mut site);
}

#[test]
fn no_series_expires_until_the_latest_one_was_read_back_and_a_failed_read_is_no_damage() {
    let is_denied = Arc::new(AtomicBool::new(false));
    let for_rule = Arc::clone(&is_denied);
    let bucket = Bucket::start(move |request| {
        let is_refused = is_for_piece(request, "GET") && for_rule.load(Ordering::Relaxed);
        is_refused.then_some((403, "AccessDenied"))
    });
    let mut site = site_in(&bucket);
    set_flag(site.node_mut(), "--backup-keep", Some("2s"));
    is_denied.store(true, Ordering::Relaxed);
    site.boot();
    save(&mut site, &bucket, monday());
    wait_until("the node has made five full backups", TIMEOUT, || {
        let count = site.node().count_log(|line| line.contains("is complete"));
        check(count >= 5, String::new)
    });
    wait_until_backup_stopped(site.node(), "can't be read back");
    let before = series(&bucket.objects());
    assert!(before.len() >= 5, "{before:?}");
    assert_eq!(site.node().find_log(|line| line.contains("a new full backup is needed")), None);

    is_denied.store(false, Ordering::Relaxed);
    wait_until("the old series have expired", TIMEOUT, || {
        check(series(&bucket.objects()).is_disjoint(&before), String::new)
    });
    site.stop();
    assert_restores(&mut site);
}

#[test]
fn a_full_backup_that_the_store_has_damaged_is_replaced_without_a_restart() {
    let has_damaged = AtomicBool::new(false);
    let bucket = Bucket::start(move |request| {
        if is_for_piece(request, "GET") && !has_damaged.swap(true, Ordering::Relaxed) {
            request.objects().get_mut(&request.key).unwrap().push(0);
        }
        None
    });
    let mut site = site_in(&bucket);
    site.boot();
    site.write(monday());
    wait_until_read_back(site.node());
    assert_eq!(series(&bucket.objects()).len(), 2);
    site.stop();
    assert_restores(&mut site);
}
