//! The writer of the journal: submissions, commits, snapshots, full and failing disks, and shutdown.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use likewise_journal::disk::Disk;
use likewise_journal::disk::memory::{Faults, MemoryDisk};
use likewise_journal::journal::{Durability, Journal, Options};
use likewise_journal::store::StoreId;
use likewise_journal::writer::{BatchId, Event, Writer};
use likewise_schedules::thread;
use likewise_state::state::State;
use shuttle::rand::{Rng, thread_rng};

use crate::slow_disk::SlowDisk;
use crate::{delta, explore, ids, length, state};

const STORE: StoreId = StoreId(*b"0123456789abcdef");

/// Enough batches to fill two segments. The schedule decides which of them share a record.
const BATCHES: u64 = 8;

fn options() -> Options {
    Options {
        segment_bytes: 4096,
        snapshot_journal_bytes_min: u64::MAX,
        ..Options::new(STORE, "likes-0")
    }
}

/// Options with a snapshot after every few batches.
fn with_snapshots() -> Options {
    Options { snapshot_journal_bytes_min: 2_000, ..options() }
}

/// All events in their order.
type Events = Arc<Mutex<Vec<Event>>>;

struct Node {
    disk: MemoryDisk,
    state: Arc<State>,
    events: Events,
    writer: Option<Writer>,
}

impl Node {
    fn start(options: Options) -> Self {
        let (disk, state, events) = (MemoryDisk::default(), Arc::new(state()), Events::default());
        let slow = SlowDisk::new(disk.clone());
        let (journal, _) = Journal::open(slow, options, &state).unwrap();
        let log = events.clone();
        let on_event = move |event| log.lock().unwrap().push(event);
        let writer = Some(Writer::spawn(journal, state.clone(), || true, on_event));
        Self { disk, state, events, writer }
    }

    /// Merges a delta and then submits it, like a node.
    fn submit(&self, batch: u64) {
        let delta = delta(batch);
        self.state.merge_delta(&delta);
        self.writer.as_ref().unwrap().submit(BatchId(batch), delta);
    }
}

/// The last acknowledged batch, or 0. Batches are numbered from 1.
fn acknowledged(events: &Events) -> u64 {
    let persisted = |event: &Event| match event {
        Event::Persisted(batch) => Some(batch.0),
        _ => None,
    };
    events.lock().unwrap().iter().rev().find_map(persisted).unwrap_or(0)
}

fn has_snapshot(events: &Events) -> bool {
    events.lock().unwrap().iter().any(|event| matches!(event, Event::SnapshotWritten { .. }))
}

/// How many batches are recovered after a power cut that loses all unsynced data. They must be the first ones.
fn recovered(disk: &MemoryDisk) -> u64 {
    let state = state();
    let survivor = disk.after_power_cut(|n| usize::from(n == 2));
    Journal::open(survivor, options(), &state).unwrap();
    let holds = |batch: u64| {
        let (post, user) = ids(batch);
        length(&state, &post, &user) == 1
    };
    let found = (1..=BATCHES).take_while(|&batch| holds(batch)).count() as u64;
    assert!((found + 1..=BATCHES).all(|batch| !holds(batch)), "batch {} is missing", found + 1);
    found
}

/// Checks the order of events: batches are acknowledged in order, stalls and resumptions alternate, and nothing
/// follows a failure. If the writer was closed without an error, it isn't stalled.
fn assert_in_order(events: &Events, closed_ok: bool) {
    let (mut last, mut stalled, mut failed) = (0, false, false);
    for event in events.lock().unwrap().iter() {
        assert!(!failed, "{event:?} after the failure");
        match event {
            Event::Persisted(batch) => {
                assert!(batch.0 > last, "{batch:?} after {last}");
                last = batch.0;
            }
            Event::Stalled { .. } => {
                assert!(!std::mem::replace(&mut stalled, true), "stalled twice")
            }
            Event::Resumed => assert!(std::mem::take(&mut stalled), "resumed without a stall"),
            Event::Failed { .. } => failed = true,
            Event::SnapshotWritten { .. } | Event::SnapshotFailed { .. } => {}
        }
    }
    assert!(
        !(closed_ok && (stalled || failed)),
        "closed without an error, stalled {stalled}, failed {failed}"
    );
}

/// The caller's thread commits what it can, and the writer's thread the rest, between syncs, snapshots and new segments.
#[test]
fn a_direct_commit_survives_a_crash_of_the_process() {
    explore(1_000, || {
        let durability =
            if thread_rng().r#gen() { Durability::Interval } else { Durability::Never };
        let mut node = Node::start(Options { durability, ..with_snapshots() });
        for batch in 1..=BATCHES {
            let delta = delta(batch);
            node.state.merge_delta(&delta);
            let writer = node.writer.as_ref().unwrap();
            if !writer.try_commit(&delta) {
                writer.submit(BatchId(batch), delta);
                while acknowledged(&node.events) < batch {
                    thread::yield_now();
                }
            }
            if thread_rng().gen_ratio(1, 4) {
                let state = state();
                Journal::open(node.disk.image(), options(), &state).unwrap();
                assert_eq!(state.totals().likes, batch);
            }
        }
        node.writer.take().unwrap().close().unwrap();
        assert_in_order(&node.events, true);
        assert_eq!(recovered(&node.disk), BATCHES);
    });
}

#[test]
fn all_submitted_batches_are_persisted_when_close_returns() {
    let counts = Arc::new(EventCounts::default());
    let count = counts.clone();
    explore(1_000, move || {
        let mut node = Node::start(with_snapshots());
        (1..=BATCHES).for_each(|batch| node.submit(batch));
        let stats = node.writer.as_ref().unwrap().stats();
        // The writer is closed before, during or after a snapshot.
        let waits: bool = thread_rng().r#gen();
        while waits && !has_snapshot(&node.events) {
            thread::yield_now();
        }
        node.writer.take().unwrap().close().unwrap();
        assert_in_order(&node.events, true);
        assert_eq!(acknowledged(&node.events), BATCHES);
        assert_eq!(recovered(&node.disk), BATCHES);
        assert_eq!(stats.read().entries, BATCHES);
        let names = node.disk.list().unwrap();
        assert!(
            !names.iter().any(|name| name.ends_with(".snap.tmp")),
            "a temporary file is left: {names:?}"
        );
        count.add(&node.events);
    });
    assert!(counts.snapshots.load(Ordering::Relaxed) > 0, "no schedule had a snapshot");
}

#[test]
fn acknowledged_data_survives_a_power_cut_at_any_time() {
    explore(1_000, || {
        let mut node = Node::start(with_snapshots());
        let (disk, events) = (node.disk.clone(), node.events.clone());
        let power = thread::spawn(move || {
            for _ in 0..3 {
                let acknowledged = acknowledged(&events);
                thread::yield_now();
                let found = recovered(&disk);
                assert!(
                    found >= acknowledged,
                    "{found} of {acknowledged} acknowledged batches were recovered"
                );
            }
        });
        (1..=BATCHES).for_each(|batch| node.submit(batch));
        node.writer.take().unwrap().close().unwrap();
        power.join().unwrap();
        assert_eq!(recovered(&node.disk), BATCHES);
    });
}

#[test]
fn a_dropped_writer_still_commits_all_submitted_batches() {
    explore(500, || {
        let mut node = Node::start(with_snapshots());
        (1..=BATCHES).for_each(|batch| node.submit(batch));
        drop(node.writer.take());
        while acknowledged(&node.events) < BATCHES {
            thread::yield_now();
        }
        assert_in_order(&node.events, true);
        assert_eq!(recovered(&node.disk), BATCHES);
    });
}

/// Closes the writer, and checks that it returns an error exactly if a batch was not persisted.
fn close_and_check(mut node: Node) {
    let closed = node.writer.take().unwrap().close();
    assert_in_order(&node.events, closed.is_ok());
    let (acknowledged, found) = (acknowledged(&node.events), recovered(&node.disk));
    assert!(found >= acknowledged, "{found} of {acknowledged} acknowledged batches were recovered");
    assert_eq!(closed.is_ok(), acknowledged == BATCHES, "{closed:?}, {acknowledged} acknowledged");
    let failed = |event: &Event| matches!(event, Event::Failed { .. });
    assert_eq!(closed.is_err(), node.events.lock().unwrap().iter().any(failed));
}

#[test]
fn the_writer_resumes_after_a_full_disk_or_returns_an_error() {
    let counts = Arc::new(EventCounts::default());
    let count = counts.clone();
    explore(1_000, move || {
        let node = Node::start(with_snapshots());
        let (disk, events) = (node.disk.clone(), node.events.clone());
        let other_process = thread::spawn(move || {
            // Space for the first segment and a snapshot of half of it.
            disk.set_faults(Faults { bytes_max: Some(6_500), ..Faults::default() });
            (0..200).for_each(|_| thread::yield_now());
            disk.set_faults(Faults::default());
        });
        (1..=BATCHES).for_each(|batch| node.submit(batch));
        let waits: bool = thread_rng().r#gen();
        while waits && acknowledged(&events) < BATCHES {
            thread::yield_now();
        }
        close_and_check(node);
        other_process.join().unwrap();
        count.add(&events);
    });
    let counts = [&counts.stalled, &counts.resumed, &counts.failed, &counts.snapshots_failed]
        .map(|counts| counts.load(Ordering::Relaxed));
    assert!(counts.iter().all(|&times| times > 0), "no schedule had one of the events: {counts:?}");
}

/// Counts events over all schedules, to check that a test covers them.
#[derive(Default)]
struct EventCounts {
    stalled: AtomicUsize,
    resumed: AtomicUsize,
    failed: AtomicUsize,
    snapshots: AtomicUsize,
    snapshots_failed: AtomicUsize,
}

impl EventCounts {
    fn add(&self, events: &Events) {
        for event in events.lock().unwrap().iter() {
            let counts = match event {
                Event::Persisted(_) => continue,
                Event::Stalled { .. } => &self.stalled,
                Event::Resumed => &self.resumed,
                Event::Failed { .. } => &self.failed,
                Event::SnapshotWritten { .. } => &self.snapshots,
                Event::SnapshotFailed { .. } => &self.snapshots_failed,
            };
            counts.fetch_add(1, Ordering::Relaxed);
        }
    }
}

#[test]
fn after_a_failed_sync_nothing_is_acknowledged_and_close_returns_an_error() {
    let counts = Arc::new(EventCounts::default());
    let count = counts.clone();
    explore(1_000, move || {
        let node = Node::start(options());
        let (disk, events) = (node.disk.clone(), node.events.clone());
        let failure = thread::spawn(move || {
            (0..20).for_each(|_| thread::yield_now());
            disk.set_faults(Faults { sync: true, ..Faults::default() });
            (0..20).for_each(|_| thread::yield_now());
            disk.set_faults(Faults::default());
        });
        (1..=BATCHES).for_each(|batch| node.submit(batch));
        close_and_check(node);
        failure.join().unwrap();
        count.add(&events);
    });
    let failed = counts.failed.load(Ordering::Relaxed);
    assert!(failed > 0, "no schedule had a failure");
}

#[test]
fn with_durability_interval_everything_is_synced_without_another_write() {
    explore(500, || {
        let durability = Durability::Interval;
        let mut node = Node::start(Options { durability, ..options() });
        (1..=BATCHES).for_each(|batch| node.submit(batch));
        // Nothing else is submitted, so only the deadline can cause the sync.
        while recovered(&node.disk) < BATCHES {
            thread::yield_now();
        }
        node.writer.take().unwrap().close().unwrap();
        assert_in_order(&node.events, true);
    });
}

#[test]
fn statistics_never_decrease() {
    explore(500, || {
        let mut node = Node::start(options());
        let stats = node.writer.as_ref().unwrap().stats();
        let reader = thread::spawn(move || {
            let mut last = stats.read();
            for _ in 0..6 {
                let snapshot = stats.read();
                assert!(snapshot.entries >= last.entries && snapshot.syncs >= last.syncs);
                assert!(snapshot.entries >= snapshot.commits && snapshot.commits >= snapshot.syncs);
                last = snapshot;
            }
        });
        (1..=BATCHES).for_each(|batch| node.submit(batch));
        node.writer.take().unwrap().close().unwrap();
        reader.join().unwrap();
    });
}
