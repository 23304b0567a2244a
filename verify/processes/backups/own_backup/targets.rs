//! Targets that are missing, damaged, read-only or hanging.

use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Instant;

use likewise_harness::bucket::Bucket;
use likewise_harness::command::output;
use likewise_harness::node::ANY_PORT;
use likewise_harness::site::{
    Site, TICK, TICK_FLAG, Unmounted, pieces, serves_within, set_flag, target, wait_for_reason,
    wait_until_backup_stopped,
};
use likewise_harness::wait::TIMEOUT;
use likewise_harness::writes::{monday, tuesday};

use super::in_bucket::{LONG_TICK, assert_restores, site_in, use_bucket, use_long_tick};
use super::{WATCH_TIME, assert_recovers, flip_byte, site_on_monday, time_of, use_new_target};

#[test]
fn an_outage_of_the_target_is_reported_and_ends_without_a_restart() {
    let mut site = site_on_monday(1);
    let unmounted = Unmounted::target_of(site.node());
    site.write(tuesday());
    wait_until_backup_stopped(site.node(), "does not exist");
    site.node().wait_for_metric("likewise_backup_failures_total", TIMEOUT, |count| count > 0.0);

    // A node with likes also starts meanwhile.
    site.stop();
    site.node().expect_log("the last changes");
    site.boot();
    site.assert_whole();
    unmounted.mount();
    assert_recovers(&mut site);
}

#[test]
fn a_damaged_piece_stops_an_empty_node_and_a_new_target_is_the_way_out() {
    let mut site = site_on_monday(1);
    let damaged = target(site.node());
    let of_monday = pieces(&damaged);
    let writes_of_monday = site.history.len();
    site.save(tuesday());
    site.stop();
    flip_byte(&pieces(&damaged)[of_monday.len()]);
    site.replace_disk(0, None);
    site.node_mut().launch();
    wait_for_reason(site.node(), "set --backup to a new target");

    // The folder has kept nothing of the pieces before the damage.
    site.kill();
    site.node_mut().launch();
    assert!(!serves_within(site.node(), WATCH_TIME));
    site.stop();

    use_new_target(&mut site, 0);
    site.boot();
    let until = time_of(of_monday.last().unwrap());
    output(&site.node().url, &["restore", &damaged, "--skip-erasures", "--until", until]);
    site.history.truncate(writes_of_monday);
    site.assert_whole();
}

#[test]
fn a_damaged_last_piece_does_not_stop_a_node_with_likes() {
    let mut site = site_on_monday(1);
    site.stop();
    flip_byte(pieces(&target(site.node())).last().unwrap());
    site.boot();
    site.assert_whole();
    // A new full backup replaces the damaged series.
    site.save(tuesday());
}

#[test]
fn a_target_whose_series_are_gone_is_no_first_start() {
    let mut site = site_on_monday(1);
    site.stop();
    site.replace_disk(0, None);
    std::fs::remove_dir_all(pieces(&target(site.node()))[0].parent().unwrap()).unwrap();
    site.node_mut().launch();
    wait_for_reason(site.node(), "its series are gone");
}

#[test]
fn a_target_that_can_only_be_read_is_merged_by_a_node_with_likes_and_stops_an_empty_one() {
    let is_read_only = Arc::new(AtomicBool::new(false));
    let for_rule = Arc::clone(&is_read_only);
    let bucket = Bucket::start(move |request| {
        let is_write = !matches!(request.method.as_str(), "GET" | "HEAD");
        (is_write && for_rule.load(Ordering::Relaxed)).then_some((403, "AccessDenied"))
    });
    let mut site = Site::new(1);
    use_bucket(&mut site, &bucket.endpoint);
    site.boot();
    site.write(monday());
    let snapshot = site.snapshot(0);
    site.write(tuesday());
    site.stop();

    is_read_only.store(true, Ordering::Relaxed);
    site.replace_disk(0, Some(&snapshot));
    site.boot();
    site.assert_whole();
    wait_until_backup_stopped(site.node(), "403");
    site.stop();

    site.replace_disk(0, None);
    site.node_mut().launch();
    wait_for_reason(site.node(), "403");
    is_read_only.store(false, Ordering::Relaxed);
    site.settle();
    site.assert_whole();
}

#[test]
fn a_stop_repeats_the_write_of_its_last_changes() {
    let refusals = Arc::new(AtomicU32::new(0));
    let for_rule = Arc::clone(&refusals);
    let bucket = Bucket::start(move |request| {
        let is_piece = request.method == "PUT" && !request.key.ends_with("writer");
        let take = |left: u32| left.checked_sub(1);
        let is_refused =
            is_piece && for_rule.try_update(Ordering::Relaxed, Ordering::Relaxed, take).is_ok();
        is_refused.then_some((403, "AccessDenied"))
    });
    let mut site = Site::new(1);
    use_bucket(&mut site, &bucket.endpoint);
    // So only the stop stores the writes.
    set_flag(site.node_mut(), TICK_FLAG, Some("10s"));
    site.boot();
    site.node().expect_log("is complete");
    refusals.store(3, Ordering::Relaxed);
    site.write(monday());
    site.stop();
    assert_eq!(refusals.load(Ordering::Relaxed), 0);

    site.replace_disk(0, None);
    site.boot();
    site.assert_whole();
}

#[test]
fn a_stop_does_not_wait_for_a_key_that_the_store_keeps_refusing() {
    let is_revoked = Arc::new(AtomicBool::new(false));
    let for_rule = Arc::clone(&is_revoked);
    let bucket = Bucket::start(move |_| {
        for_rule.load(Ordering::Relaxed).then_some((403, "InvalidAccessKeyId"))
    });
    let mut site = site_in(&bucket);
    use_long_tick(&mut site);
    site.boot();
    site.node().expect_log("is complete");
    is_revoked.store(true, Ordering::Relaxed);
    site.write(monday());
    wait_until_backup_stopped(site.node(), "403");
    let began = Instant::now();
    site.stop();
    // The limit of a stop is five ticks.
    assert!(began.elapsed() < LONG_TICK * 4, "{:?}", began.elapsed());
    site.node().expect_log("the backup may lack the last changes");

    is_revoked.store(false, Ordering::Relaxed);
    site.boot();
    site.stop();
    assert_restores(&mut site);
}

#[test]
fn a_hanging_target_holds_up_neither_a_node_with_likes_nor_its_clicks_nor_its_stop() {
    let mut site = site_on_monday(1);
    site.stop();
    // The system accepts the connections, and nothing reads them.
    let server = TcpListener::bind(ANY_PORT).unwrap();
    use_bucket(&mut site, &format!("http://{}", server.local_addr().unwrap()));
    let start = Instant::now();
    site.boot();
    site.write(tuesday());
    site.assert_whole();
    wait_until_backup_stopped(site.node(), "s3://b/likes");
    site.stop();
    // The start takes two ticks, and the stop five. The rest is for a busy machine.
    assert!(start.elapsed() < TICK * 40, "{:?}", start.elapsed());

    site.replace_disk(0, None);
    site.node_mut().launch();
    wait_for_reason(site.node(), "waiting for the backup");
    assert!(!serves_within(site.node(), WATCH_TIME));
    site.stop();
}
