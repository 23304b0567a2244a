//! A cleanup job deletes files of the series that a node is writing.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use likewise_harness::bucket::Bucket;
use likewise_harness::command::run;
use likewise_harness::site::{Site, TICK_FLAG, pieces, set_flag, target};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{monday, tuesday, wednesday};

use super::in_bucket::{WRITER, assert_restores, is_for_piece, save, series, site_in};
use super::{assert_recovers, site_on_monday};

const LOSS: &str = "has lost pieces";

/// A running node that has read its series back, and has then lost all of that series.
fn site_without_series() -> Site {
    let mut site = site_on_monday(1);
    site.node().expect_log("found no damage");
    let first = pieces(&target(site.node())).remove(0);
    // A piece that arrives meanwhile could keep a removal from succeeding.
    std::fs::rename(first.parent().unwrap(), site.new_folder().join("trash")).unwrap();
    site.write(tuesday());
    site
}

#[test]
fn a_node_that_stops_right_after_the_loss_leaves_a_whole_backup() {
    let mut site = site_without_series();
    site.stop();
    site.assert_saved();
}

#[test]
fn a_deleted_series_is_replaced_long_before_the_next_listing() {
    let mut site = site_without_series();
    site.save([]);
    site.node().expect_log(LOSS);
    site.kill();
    site.replace_disk(0, None);
    assert_recovers(&mut site);
}

#[test]
fn an_idle_node_notices_the_loss_of_its_newest_piece() {
    let mut site = site_on_monday(1);
    site.stop();
    set_flag(site.node_mut(), TICK_FLAG, Some("200ms"));
    site.boot();
    site.node_mut().wait_for_log("found no damage");
    site.save(tuesday());
    std::fs::remove_file(pieces(&target(site.node())).pop().unwrap()).unwrap();
    site.node_mut().wait_for_log(LOSS);
    site.save([]);
}

#[test]
fn a_node_has_no_restore_point_until_it_has_replaced_the_series() {
    let is_full = Arc::new(AtomicBool::new(false));
    let for_rule = Arc::clone(&is_full);
    let bucket = Bucket::start(move |request| {
        let is_first_piece = is_for_piece(request, "PUT") && request.key.contains("/000000000_");
        (is_first_piece && for_rule.load(Ordering::Relaxed)).then_some((403, "QuotaExceeded"))
    });
    let mut site = site_in(&bucket);
    site.boot();
    save(&mut site, &bucket, monday());
    site.node_mut().wait_for_log("found no damage");
    is_full.store(true, Ordering::Relaxed);
    bucket.objects().retain(|key, _| key == WRITER);
    site.write(tuesday());
    let last_success = "likewise_backup_last_success_timestamp_seconds";
    site.node().wait_for_metric(last_success, TIMEOUT, |time| time < 1.0);
    // A node renews its facts for the check once a second.
    wait_until("the check knows no restore point", TIMEOUT, || {
        let text = run(&site.node().url, &["check"]).stdout;
        check(text.contains("No restore point is known"), || text)
    });

    let broken = series(&bucket.objects());
    is_full.store(false, Ordering::Relaxed);
    save(&mut site, &bucket, wednesday());
    assert_eq!(series(&bucket.objects()).difference(&broken).count(), 1);
    site.stop();
    assert_restores(&mut site);
}
