//! The file `writer` can't be read or written, or has changed behind the back of its owner.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Instant;

use likewise_harness::bucket::{Bucket, Refusal};
use likewise_harness::site::{Site, TICK, serves_within, wait_for_reason};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{monday, tuesday, wednesday};

use super::WATCH_TIME;
use super::in_bucket::{
    LONG_TICK, SLOW_DOWN, WRITER, assert_restores, field, is_for_writer, save, site_in,
    use_long_tick, with_field,
};

const DENIED: Refusal = Some((403, "AccessDenied"));

/// The name of a node that replaces another one.
const SUCCESSOR: &str = "successor";

/// How often a node must find a lock unchanged before it takes the lock.
const SILENT_POLLS: usize = 20;

fn booted_on_monday(mut site: Site, bucket: &Bucket) -> Site {
    site.boot();
    save(&mut site, bucket, monday());
    site
}

#[test]
fn an_empty_node_does_not_take_the_lock_of_an_owner_that_could_not_write_either() {
    let is_failing = Arc::new(AtomicBool::new(false));
    let first_attempt = Arc::new(OnceLock::new());
    let (for_rule, attempt) = (Arc::clone(&is_failing), Arc::clone(&first_attempt));
    // After the successor's first write, the store recovers: first for the successor, and then for the owner.
    let bucket = Bucket::start(move |request| {
        if !is_for_writer(request, "PUT") || !for_rule.load(Ordering::Relaxed) {
            return None;
        }
        let has_recovered = if field(&request.body, "name") == SUCCESSOR {
            attempt.get_or_init(Instant::now).elapsed() > LONG_TICK / 2
        } else {
            attempt.get().is_some_and(|first| first.elapsed() > LONG_TICK * 3 / 2)
        };
        SLOW_DOWN.filter(|_| !has_recovered)
    });
    let mut site = site_in(&bucket);
    use_long_tick(&mut site);
    let mut site = booted_on_monday(site, &bucket);
    is_failing.store(true, Ordering::Relaxed);
    let mut successor = site.container(0);
    SUCCESSOR.clone_into(&mut successor.setup.name);
    successor.launch();
    wait_until("the successor tries to take the lock", TIMEOUT, || {
        check(first_attempt.get().is_some(), String::new)
    });
    wait_for_reason(&successor, "another node");
    save(&mut site, &bucket, tuesday());
    site.send(wednesday());
    site.stop();
    successor.wait_until_ready();
    site.assert_at(&successor);
}

#[test]
fn an_empty_node_keeps_its_merged_state_while_it_watches_for_silence_again() {
    // The keys that the successor reads between its failed write of the lock and its successful one.
    let requests = Arc::new(Mutex::new(Vec::new()));
    let (for_rule, first_attempt) = (Arc::clone(&requests), OnceLock::new());
    let has_lock = AtomicBool::new(false);
    let bucket = Bucket::start(move |request| {
        if is_for_writer(request, "PUT") && field(&request.body, "name") == SUCCESSOR {
            let has_recovered = first_attempt.get_or_init(Instant::now).elapsed() > TICK;
            has_lock.store(has_recovered, Ordering::Relaxed);
            return SLOW_DOWN.filter(|_| !has_recovered);
        }
        let is_between_attempts =
            first_attempt.get().is_some() && !has_lock.load(Ordering::Relaxed);
        if is_between_attempts && !request.is_list {
            for_rule.lock().unwrap().push(request.key.clone());
        }
        None
    });
    let mut site = booted_on_monday(site_in(&bucket), &bucket);
    save(&mut site, &bucket, tuesday());
    site.kill();
    SUCCESSOR.clone_into(&mut site.node_mut().setup.name);
    assert_restores(&mut site);
    let keys = requests.lock().unwrap().clone();
    assert!(keys.len() >= SILENT_POLLS, "{keys:?}");
    assert_eq!(BTreeSet::from_iter(keys), BTreeSet::from([WRITER.to_owned()]));
}

#[test]
fn a_store_may_deny_the_read_of_each_missing_object() {
    let is_writer_denied = Arc::new(AtomicBool::new(false));
    let for_rule = Arc::clone(&is_writer_denied);
    // Ceph answers like this if a key may list only its own prefix.
    let bucket = Bucket::start(move |request| {
        let is_read = matches!(request.method.as_str(), "GET" | "HEAD") && !request.is_list;
        let is_missing = is_read && !request.objects().contains_key(&request.key);
        let is_denied = is_for_writer(request, "GET") && for_rule.load(Ordering::Relaxed);
        DENIED.filter(|_| is_missing || is_denied || !request.key.starts_with("likes/"))
    });
    let mut site = booted_on_monday(site_in(&bucket), &bucket);
    site.stop();
    assert_restores(&mut site);

    // A lock that the list has is not missing, and so the lock still keeps a second node out.
    is_writer_denied.store(true, Ordering::Relaxed);
    let mut second = site.container(0);
    second.launch();
    wait_for_reason(&second, "403");
    assert!(!serves_within(&second, WATCH_TIME));
}

#[test]
fn a_node_that_was_rolled_back_waits_for_a_store_whose_reads_take_more_than_a_tick() {
    let slow_reads = Arc::new(AtomicU32::new(0));
    let for_rule = Arc::clone(&slow_reads);
    let bucket = Bucket::start(move |request| {
        let take = |left: u32| left.checked_sub(1);
        if is_for_writer(request, "GET")
            && for_rule.try_update(Ordering::Relaxed, Ordering::Relaxed, take).is_ok()
        {
            std::thread::sleep(LONG_TICK * 6 / 5);
        }
        None
    });
    let mut site = site_in(&bucket);
    use_long_tick(&mut site);
    let mut site = booted_on_monday(site, &bucket);
    let snapshot = site.snapshot(0);
    site.send(tuesday());
    site.stop();
    site.replace_disk(0, Some(&snapshot));
    slow_reads.store(2, Ordering::Relaxed);
    site.boot();
    site.assert_whole();
}

#[test]
fn a_node_that_finds_a_late_write_during_its_stop_still_stores_its_last_changes() {
    let bucket = Bucket::start(|_| None);
    let mut site = site_in(&bucket);
    use_long_tick(&mut site);
    let mut site = booted_on_monday(site, &bucket);
    let late_write = bucket.objects()[WRITER].clone();
    site.stop();
    assert_restores(&mut site);
    // The next piece is a whole tick away, so only the stop finds the late write.
    save(&mut site, &bucket, []);
    site.send(tuesday());
    bucket.objects().insert(WRITER.to_owned(), late_write);
    site.stop();
    assert_restores(&mut site);
}

/// A bucket, and a function that runs a change while the node is frozen between two renewals of its lock.
fn bucket_that_can_freeze() -> (Bucket, impl Fn(&Site, &mut dyn FnMut())) {
    let is_refusing = Arc::new(AtomicBool::new(false));
    let refusals = Arc::new(AtomicU32::new(0));
    let (refuses, refused) = (Arc::clone(&is_refusing), Arc::clone(&refusals));
    let bucket = Bucket::start(move |request| {
        let is_refused = is_for_writer(request, "GET") && refuses.load(Ordering::Relaxed);
        refused.fetch_add(u32::from(is_refused), Ordering::Relaxed);
        SLOW_DOWN.filter(|_| is_refused)
    });
    let while_frozen = move |site: &Site, change: &mut dyn FnMut()| {
        // A node whose read of the lock has failed must read the lock again before it writes.
        is_refusing.store(true, Ordering::Relaxed);
        wait_until("the node reads its lock", TIMEOUT, || {
            check(refusals.load(Ordering::Relaxed) > 0, String::new)
        });
        site.node().pause();
        is_refusing.store(false, Ordering::Relaxed);
        change();
        site.node().resume();
    };
    (bucket, while_frozen)
}

/// No test can take a snapshot of a machine's memory. So the node is frozen, a copy of the node goes on, and the lock that
/// the copy leaves gets the identity of the frozen process.
#[test]
fn a_node_that_was_rolled_back_with_its_memory_merges_the_backup() {
    let (bucket, while_frozen) = bucket_that_can_freeze();
    let mut site = booted_on_monday(site_in(&bucket), &bucket);
    let mut future = site_in(&bucket);
    // Each site counts its own marks, and the first mark is in the backup already.
    future.mark();
    while_frozen(&site, &mut || {
        let of_monday = bucket.objects()[WRITER].clone();
        future.replace_disk(0, Some(&site.node().setup.data));
        future.boot();
        save(&mut future, &bucket, tuesday());
        future.kill();
        let mut objects = bucket.objects();
        let writer = objects.get_mut(WRITER).unwrap();
        for name in ["process", "seat"] {
            *writer = with_field(writer, name, field(&of_monday, name));
        }
    });
    site.history.append(&mut future.history);
    site.mark();
    let mark = site.mark();
    site.send([mark]);
    site.node().expect_log("merged the changes of the backup");
    site.assert_whole();
    save(&mut site, &bucket, wednesday());
    site.stop();
    assert_restores(&mut site);
}

#[test]
fn a_higher_beat_does_not_end_the_backup_of_a_node_that_lacks_nothing() {
    let (bucket, while_frozen) = bucket_that_can_freeze();
    let mut site = booted_on_monday(site_in(&bucket), &bucket);
    while_frozen(&site, &mut || {
        let mut objects = bucket.objects();
        let writer = objects.get_mut(WRITER).unwrap();
        *writer = with_field(writer, "beat", 1_000);
    });
    save(&mut site, &bucket, tuesday());
    site.stop();
    assert_restores(&mut site);
}
