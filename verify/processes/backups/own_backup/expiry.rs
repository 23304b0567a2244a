//! Full backups and the deletion of old series, at a full target and with a wrong clock.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

use likewise_harness::bucket::{Bucket, Refusal};
use likewise_harness::site::{
    Site, serves_within, set_flag, wait_for_reason, wait_until_backup_stopped,
};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{monday, tuesday, wednesday};

use super::WATCH_TIME;
use super::in_bucket::{WRITER, assert_restores, is_for_piece, save, series, site_in, use_bucket};

const FULL: Refusal = Some((403, "QuotaExceeded"));

/// Starts the node with a clock that is off by this much, such as `-2d`.
fn boot_at(site: &mut Site, bucket: &Bucket, offset: &str) {
    use_bucket(site, &bucket.endpoint);
    // The claim has another date than this clock, so the target is set up as by `likewise init`.
    bucket.objects().entry(WRITER.to_owned()).or_insert_with(|| br#"{"is_released":true}"#.into());
    site.node_mut().setup.under.extend([
        "LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1".to_owned(),
        "FAKETIME_DONT_FAKE_MONOTONIC=1".to_owned(),
        format!("FAKETIME={offset}"),
    ]);
    site.boot();
}

/// A stopped node with three series, which began five days ago, three days ago, and now.
fn site_with_three_series(bucket: &Bucket) -> Site {
    let mut site = site_in(bucket);
    for (offset, writes) in [("-5d", monday()), ("-3d", tuesday()), ("+0", Vec::new())] {
        boot_at(&mut site, bucket, offset);
        site.node_mut().wait_for_log("is complete");
        save(&mut site, bucket, writes);
        site.stop();
    }
    assert_eq!(series(&bucket.objects()).len(), 3, "is faketime installed?");
    site
}

/// A bucket that takes the returned number of writes, and then none until a series is deleted.
fn bucket_with_quota() -> (Bucket, Arc<AtomicU32>) {
    let writes_left = Arc::new(AtomicU32::new(u32::MAX));
    let for_rule = Arc::clone(&writes_left);
    let bucket = Bucket::start(move |request| {
        if request.method == "DELETE" {
            for_rule.store(u32::MAX, Ordering::Relaxed);
        }
        let take = |left: u32| left.checked_sub(1);
        let is_refused = request.method == "PUT"
            && for_rule.try_update(Ordering::Relaxed, Ordering::Relaxed, take).is_err();
        FULL.filter(|_| is_refused)
    });
    (bucket, writes_left)
}

/// Shortens `--backup-keep` at a target that has room for this many writes.
fn assert_frees_itself(writes: u32) {
    let (bucket, writes_left) = bucket_with_quota();
    let mut site = site_with_three_series(&bucket);
    let mut kept = series(&bucket.objects());
    kept.pop_first();
    writes_left.store(writes, Ordering::Relaxed);
    set_flag(site.node_mut(), "--backup-keep", Some("1d"));
    site.boot();
    save(&mut site, &bucket, wednesday());
    wait_until("only the oldest series is deleted", TIMEOUT, || {
        let present = series(&bucket.objects());
        check(present == kept, || format!("{present:?}"))
    });
    site.stop();
    assert_restores(&mut site);
}

#[test]
fn a_start_that_can_not_write_the_lock_frees_a_full_target() {
    assert_frees_itself(0);
}

#[test]
fn an_owner_that_can_not_renew_the_lock_frees_a_full_target() {
    assert_frees_itself(1);
}

#[test]
fn a_node_without_a_proof_deletes_nothing_in_a_full_target() {
    let (bucket, writes_left) = bucket_with_quota();
    let mut site = site_with_three_series(&bucket);
    let before = series(&bucket.objects());
    writes_left.store(0, Ordering::Relaxed);
    set_flag(site.node_mut(), "--backup-keep", Some("1d"));
    site.replace_disk(0, None);
    site.node_mut().launch();
    wait_for_reason(site.node(), "403");
    assert!(!serves_within(site.node(), WATCH_TIME));
    assert_eq!(series(&bucket.objects()), before);
}

#[test]
fn a_start_with_a_clock_that_is_a_month_ahead_expires_no_series() {
    let bucket = Bucket::start(|_| None);
    let mut site = site_with_three_series(&bucket);
    let before = series(&bucket.objects());
    boot_at(&mut site, &bucket, "+30d");
    // A node looks for expired series right after it has read its full backup back.
    site.node_mut().wait_for_log("found no damage");
    save(&mut site, &bucket, wednesday());
    save(&mut site, &bucket, []);
    let after = series(&bucket.objects());
    assert!(after.is_superset(&before), "{before:?} became {after:?}");
}

#[test]
fn a_full_backup_counts_as_failing_until_it_stores_a_piece() {
    const RECOVERY: &str = "the full backup works again";
    let is_full = Arc::new(AtomicBool::new(false));
    let for_rule = Arc::clone(&is_full);
    // The target has room for the changes, but not for a second series.
    let bucket = Bucket::start(move |request| {
        let has_no_room = is_for_piece(request, "PUT")
            && for_rule.load(Ordering::Relaxed)
            && !series(&request.objects()).iter().any(|series| request.key.starts_with(series));
        FULL.filter(|_| has_no_room)
    });
    let mut site = site_in(&bucket);
    boot_at(&mut site, &bucket, "-2d");
    save(&mut site, &bucket, monday());
    site.stop();

    is_full.store(true, Ordering::Relaxed);
    boot_at(&mut site, &bucket, "+0");
    wait_until_backup_stopped(site.node(), "the full backup fails");
    assert_eq!(site.node().count_log(|line| line.contains(RECOVERY)), 0);
    is_full.store(false, Ordering::Relaxed);
    site.node_mut().wait_for_log(RECOVERY);
    assert_eq!(series(&bucket.objects()).len(), 2);
}
