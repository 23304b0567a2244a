//! A restore of many pieces from a store that answers 503 when it gets too many requests.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use likewise_harness::bucket::{Bucket, Refusal, Request};
use likewise_harness::follower::Follower;
use likewise_harness::site::{Site, TICK, set_flag};
use likewise_harness::wait::{TIMEOUT, check, wait_until, wait_until_elapsed};
use likewise_harness::writes::{likes, monday};

use super::in_bucket::{
    SLOW_DOWN, TARGET, assert_restores, is_for_piece, is_for_writer, save, site_in,
};

const PIECES: u32 = 200;

/// A stopped node on an empty disk, whose target has many pieces. A separate follower writes them, because a node that
/// wrote so often would lose its lock on a busy machine.
fn site_with_many_pieces(bucket: &Bucket) -> Site {
    let mut site = site_in(bucket);
    set_flag(site.node_mut(), "--backup", None);
    site.boot();
    site.write(monday());
    let follower =
        Follower::start(bucket.command(), TARGET, &site.node().url, &["--interval=10ms"]);
    for like in likes("many", 10..10 + PIECES) {
        let before = bucket.objects().len();
        site.send([like]);
        wait_until("a piece is stored", TIMEOUT, || {
            check(bucket.objects().len() > before, String::new)
        });
    }
    assert!(follower.stop().success());
    site.stop();
    site.replace_disk(0, None);
    set_flag(site.node_mut(), "--backup", Some(TARGET));
    site
}

/// Answers 503 for a tick after every so many requests of one sort, from a node's first read of the lock to its first write.
#[derive(Default)]
struct Throttle {
    is_restoring: bool,
    has_restored: bool,
    answered: usize,
    pauses: Vec<Instant>,
    /// How often each piece was served.
    reads: BTreeMap<String, usize>,
}

impl Throttle {
    fn judge(&mut self, request: &Request, is_counted: bool, period: usize) -> Refusal {
        self.is_restoring |= is_for_writer(request, "GET");
        self.has_restored |= is_for_writer(request, "PUT");
        if !self.is_restoring || self.has_restored {
            return None;
        }
        if self.pauses.last().is_some_and(|began| began.elapsed() < TICK) {
            return SLOW_DOWN;
        }
        if is_for_piece(request, "GET") {
            *self.reads.entry(request.key.clone()).or_default() += 1;
        }
        self.answered += usize::from(is_counted);
        if is_counted && self.answered.is_multiple_of(period) {
            self.pauses.push(Instant::now());
        }
        None
    }
}

/// Restores from a store with this many names in a page, which pauses after each `period` of the counted requests.
fn assert_restore_ends(names_per_page: usize, period: usize, is_counted: fn(&Request) -> bool) {
    let throttle = Arc::new(Mutex::new(Throttle::default()));
    let for_rule = Arc::clone(&throttle);
    let bucket = Bucket::with_pages_of(names_per_page, move |request| {
        for_rule.lock().unwrap().judge(request, is_counted(request), period)
    });
    let mut site = site_with_many_pieces(&bucket);
    assert_restores(&mut site);
    save(&mut site, &bucket, []);

    let Throttle { pauses, reads, .. } = &*throttle.lock().unwrap();
    assert!(pauses.len() >= 2, "the store has paused {} times", pauses.len());
    // The list of the series reads the last piece too, to learn which site has written it.
    let repeated = Vec::from_iter(reads.iter().rev().skip(1).filter(|(_, count)| **count > 1));
    assert!(repeated.is_empty(), "pieces were read again: {repeated:?}");
}

#[test]
fn a_restore_through_repeated_refusals_reads_no_piece_twice() {
    assert_restore_ends(1_000, 50, |request| is_for_piece(request, "GET"));
}

#[test]
fn a_restore_ends_although_refusals_interrupt_each_long_list() {
    assert_restore_ends(20, 4, |request| request.is_list);
}

/// Counts the reads of pieces that are under way, before and during one outage.
#[derive(Default)]
struct Gauge {
    is_restoring: bool,
    begun: u32,
    refused: u32,
    at_once: usize,
    outage: Option<Instant>,
    most_before: usize,
    most_during: usize,
}

impl Gauge {
    /// Counts the beginning of a read.
    fn begin(&mut self) -> Refusal {
        self.begun += 1;
        self.at_once += 1;
        if self.begun <= PIECES * 3 / 4 {
            self.most_before = self.most_before.max(self.at_once);
            return None;
        }
        let elapsed = self.outage.get_or_insert_with(Instant::now).elapsed();
        // The node has the first half of the outage to slow down.
        if (TICK * 3..TICK * 6).contains(&elapsed) {
            self.most_during = self.most_during.max(self.at_once);
        }
        let is_refused = elapsed < TICK * 6;
        self.refused += u32::from(is_refused);
        SLOW_DOWN.filter(|_| is_refused)
    }
}

#[test]
fn a_restore_has_fewer_reads_at_once_while_the_store_refuses_them() {
    let gauge = Arc::new(Mutex::new(Gauge::default()));
    let for_rule = Arc::clone(&gauge);
    let bucket = Bucket::start(move |request| {
        let mut gauge = for_rule.lock().unwrap();
        gauge.is_restoring |= is_for_writer(request, "GET");
        if !gauge.is_restoring || !is_for_piece(request, "GET") {
            return None;
        }
        let refusal = gauge.begin();
        drop(gauge);
        // The store is far away, so the reads that a node sends at once are also under way at once.
        wait_until_elapsed(Instant::now(), TICK * 2 / 5);
        for_rule.lock().unwrap().at_once -= 1;
        refusal
    });
    let mut site = site_with_many_pieces(&bucket);
    assert_restores(&mut site);
    let Gauge { begun, refused, most_before, most_during, .. } = *gauge.lock().unwrap();
    // A node that began again would also have few reads at once.
    assert!(begun - refused < PIECES * 3 / 2, "{begun} reads, of which {refused} were refused");
    assert!(
        (1..=most_before / 2).contains(&most_during),
        "{most_before} reads at once before the outage, and {most_during} during it"
    );
}
