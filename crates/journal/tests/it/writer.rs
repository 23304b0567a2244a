//! Tests of the writer thread: acknowledgements, stalls and shutdown.

use std::assert_matches;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

use likewise_journal::disk::Disk;
use likewise_journal::disk::file::FileDisk;
use likewise_journal::disk::memory::{Faults, MemoryDisk};
use likewise_journal::journal::{Durability, Journal, Options};
use likewise_journal::limits::{SNAPSHOT_FILLING_FACTOR, TURN_ITEMS_PER_SECOND};
use likewise_journal::writer::turn::Turn;
use likewise_journal::writer::{BatchId, Event, Writer};
use likewise_state::delta::Delta;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Like, UserId};
use likewise_state::length::CausalLength;
use likewise_state::state::{Raised, State, Totals};

use crate::{all_lost, assert_holds_exactly, delta, delta_of, names, open, options, state};

/// How long a test waits for the writer thread.
const TIMEOUT: Duration = Duration::from_secs(60);

fn wait_until(what: &str, holds: impl Fn() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !holds() {
        assert!(Instant::now() < deadline, "{what}: not after {TIMEOUT:?}");
        std::thread::sleep(Duration::from_millis(5));
    }
}

pub(crate) struct Node {
    pub(crate) writer: Writer,
    state: Arc<State>,
    events: Receiver<Event>,
}

impl Node {
    pub(crate) fn start<D: Disk>(disk: &D, options: Options) -> Self {
        let state = Arc::new(state());
        let (journal, _) = Journal::open(disk.clone(), options, &state).unwrap();
        let (sender, events) = mpsc::channel();
        let on_event = move |event| sender.send(event).unwrap_or_default();
        Self { writer: Writer::spawn(journal, state.clone(), || true, on_event), state, events }
    }

    fn submit(&self, number: usize) {
        let delta = delta(number);
        self.state.merge_delta(&delta);
        self.writer.submit(BatchId(number as u64), delta);
    }

    /// Waits for an event for which `want` returns a value.
    fn wait<T>(&self, mut want: impl FnMut(&Event) -> Option<T>) -> T {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let left = deadline.saturating_duration_since(Instant::now());
            let event = self.events.recv_timeout(left).expect("the event arrives in time");
            if let Some(found) = want(&event) {
                return found;
            }
        }
    }

    pub(crate) fn wait_persisted(&self, number: usize) {
        self.wait(|event| match event {
            Event::Persisted(batch) if batch.0 >= number as u64 => Some(()),
            Event::Failed { error } => panic!("{error}"),
            _ => None,
        });
    }
}

#[test]
fn acknowledged_data_survives_an_immediate_power_cut() {
    let disk = MemoryDisk::default();
    let node = Node::start(&disk, options());
    for number in 0..300 {
        node.submit(number);
        if number % 7 == 0 {
            node.wait_persisted(number);
            assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, number + 1);
        }
    }
    node.writer.close().unwrap();
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, 300);
}

/// Direct commits fill many segments.
#[test]
fn a_commit_on_another_thread_is_as_durable_as_one_of_the_writer() {
    for durability in [Durability::Never, Durability::Interval, Durability::Always] {
        let disk = MemoryDisk::default();
        let node = Node::start(&disk, Options { durability, ..options() });
        let mut direct = 0;
        for number in 0..300 {
            let delta = delta(number);
            node.state.merge_delta(&delta);
            if durability != Durability::Always {
                // The writer thread still holds its lock when it reports a batch. An empty commit writes nothing.
                wait_until("the writer is idle", || node.writer.try_commit(&Delta::default()));
            }
            if node.writer.try_commit(&delta) {
                direct += 1;
            } else {
                node.writer.submit(BatchId(number as u64), delta);
                node.wait_persisted(number);
            }
            // The process is killed, and the disk has everything that was written.
            if number % 50 == 0 {
                assert_holds_exactly(&open(&disk.image()).unwrap().1, number + 1);
            }
        }
        assert_eq!(direct > 200, durability != Durability::Always, "{direct} {durability:?}");
        node.writer.close().unwrap();
        assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, 300);
    }
}

#[test]
fn the_writer_syncs_what_another_thread_has_committed() {
    let disk = MemoryDisk::default();
    let node = Node::start(&disk, Options { durability: Durability::Interval, ..options() });
    let delta = delta(0);
    node.state.merge_delta(&delta);
    // The writer is busy while it starts.
    wait_until("the writer is idle", || node.writer.try_commit(&delta));
    wait_until("the like is synced", || open(&all_lost(&disk)).unwrap().1.totals().likes > 0);
    node.writer.close().unwrap();
}

#[test]
fn waiting_batches_are_committed_together_and_barriers_are_ordered() {
    let folder = tempfile::tempdir().unwrap();
    let disk = FileDisk::open(folder.path()).unwrap();
    let node = Node::start(&disk, Options { segment_bytes: 1 << 20, ..options() });
    for number in 0..5000 {
        node.submit(number);
    }
    node.writer.submit(BatchId(5000), Delta::default());
    let mut last = None;
    node.wait(|event| {
        if let Event::Persisted(batch) = event {
            assert!(Some(*batch) > last, "in order");
            last = Some(*batch);
        }
        (last == Some(BatchId(5000))).then_some(())
    });
    node.writer.submit(BatchId(5001), Delta::default());
    node.wait_persisted(5001);
    let state = node.state.clone();
    let writer = node.writer;
    let stats = writer.stats().read();
    assert_eq!(stats.entries, 5000);
    assert!(stats.commits < 5000 && stats.syncs <= stats.commits, "{stats:?}");
    assert!(stats.commit_total >= stats.commit_last);
    writer.close().unwrap();
    assert_holds_exactly(&state, 5000);
    assert_holds_exactly(&open(&disk).unwrap().1, 5000);
}

#[test]
fn the_writer_stalls_on_a_full_disk_and_resumes_without_losing_data() {
    let disk = MemoryDisk::default();
    let node = Node::start(&disk, options());
    disk.set_faults(Faults { bytes_max: Some(9000), ..Faults::default() });
    for number in 0..500 {
        node.submit(number);
    }
    let mut persisted = None;
    let error = node.wait(|event| match event {
        Event::Persisted(batch) => {
            persisted = Some(batch.0);
            None
        }
        Event::Stalled { error } => Some(error.clone()),
        _ => None,
    });
    assert!(error.is_no_space() && persisted < Some(499), "{error:?} {persisted:?}");
    disk.set_faults(Faults::default());
    node.wait_persisted(499);
    node.wait(|event| matches!(event, Event::Resumed).then_some(()));
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, 500);
    node.writer.close().unwrap();
}

#[test]
fn closing_on_a_full_disk_is_an_error() {
    let disk = MemoryDisk::default();
    let node = Node::start(&disk, options());
    disk.set_faults(Faults { bytes_max: Some(1), ..Faults::default() });
    let batch = delta_of(0..5000);
    node.writer.submit(BatchId(0), batch);
    node.wait(|event| matches!(event, Event::Stalled { .. }).then_some(()));
    assert!(node.writer.close().unwrap_err().is_no_space());
}

#[test]
fn nothing_is_acknowledged_after_a_failed_sync() {
    let disk = MemoryDisk::default();
    let node = Node::start(&disk, options());
    node.submit(0);
    node.wait_persisted(0);
    disk.set_faults(Faults { sync: true, ..Faults::default() });
    node.submit(1);
    node.wait(|event| matches!(event, Event::Failed { .. }).then_some(()));
    disk.set_faults(Faults::default());
    node.submit(2);
    let error = node.writer.close().unwrap_err();
    assert!(error.to_string().contains("restart the node"), "{error}");
    assert_eq!(node.events.iter().count(), 0, "no event after the failure");
}

#[test]
fn with_durability_interval_the_last_write_is_synced_without_another_one() {
    let disk = MemoryDisk::default();
    let durability = Durability::Interval;
    let node = Node::start(&disk, Options { durability, ..options() });
    for number in 0..20 {
        node.submit(number);
    }
    node.wait_persisted(19);
    // Nothing else is submitted, so only the deadline can cause the sync.
    wait_until("the writer has synced", || node.writer.stats().read().syncs > 0);
    let likes = node.state.totals().likes;
    wait_until("all likes are synced", || {
        open(&all_lost(&disk)).unwrap().1.totals().likes == likes
    });
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, 20);
    node.writer.close().unwrap();
}

#[test]
fn with_durability_never_the_writer_only_syncs_when_it_is_closed() {
    let disk = MemoryDisk::default();
    let durability = Durability::Never;
    let node = Node::start(&disk, Options { durability, ..options() });
    for number in 0..10 {
        node.submit(number);
    }
    node.wait_persisted(9);
    node.writer.submit(BatchId(10), Delta::default());
    node.wait_persisted(10);
    assert_eq!(node.writer.stats().read().syncs, 0);
    node.writer.close().unwrap();
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, 10);
}

#[test]
fn snapshots_are_written_automatically_and_old_files_are_removed() {
    let disk = MemoryDisk::default();
    let options = Options { snapshot_journal_bytes_min: 2000, ..options() };
    let node = Node::start(&disk, options);
    let mut number = 0;
    for _ in 0..4 {
        let bytes = loop {
            node.submit(number);
            number += 1;
            let wanted = |event: &Event| match event {
                Event::SnapshotWritten { bytes, .. } => Some(*bytes),
                Event::SnapshotFailed { error } => panic!("{error}"),
                _ => None,
            };
            if let Some(bytes) = node.events.try_iter().find_map(|event| wanted(&event)) {
                break bytes;
            }
        };
        assert!(bytes > 0);
    }
    let stats = node.writer.stats().read();
    node.writer.close().unwrap();
    assert!(stats.snapshots >= 3, "{stats:?}");
    assert!(names(&disk, ".snap").len() >= 2);
    assert!(disk.bytes("journal-0000000001.log").is_none(), "the first segment is removed");
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, number);
}

/// The turn of the second of two nodes, which is so long that it first comes in the next century.
fn distant_turn() -> Turn {
    Turn::among("b", &["a"], Totals { likes: TURN_ITEMS_PER_SECOND << 32, ..Totals::default() })
}

#[test]
fn a_snapshot_waits_for_the_turn_of_the_node_unless_the_journal_grows_too_far() {
    let disk = MemoryDisk::default();
    let node = Node::start(&disk, Options { snapshot_journal_bytes_min: 200, ..options() });
    let stats = node.writer.stats();
    let is_written = |event: &Event| matches!(event, Event::SnapshotWritten { .. }).then_some(());
    let mut numbers = 0..;
    let mut grow_by = |bytes| {
        let end = stats.read().committed_bytes + bytes;
        while stats.read().committed_bytes < end {
            let (number, before) = (numbers.next().unwrap(), stats.read().committed_bytes);
            node.submit(number);
            wait_until("the commit is counted", || stats.read().committed_bytes > before);
        }
    };
    node.writer.set_turn(distant_turn());
    grow_by(3_000);
    // A snapshot that begins sets this figure back.
    assert!(stats.read().journal_bytes >= 3_000, "{:?}", stats.read());
    grow_by(200 * SNAPSHOT_FILLING_FACTOR - 3_000);
    node.wait(is_written);

    grow_by(3_000);
    assert!(stats.read().journal_bytes >= 3_000, "{:?}", stats.read());
    node.writer.set_turn(Turn::ALONE);
    node.wait(is_written);
}

/// The writer rests for that time before its next snapshot.
#[test]
fn the_wait_for_the_image_of_a_peer_is_no_part_of_the_time_of_a_snapshot() {
    let disk = MemoryDisk::default();
    let node = Node::start(&disk, Options { snapshot_journal_bytes_min: 1, ..options() });
    let image = likewise_state::image::write(&node.state);
    node.submit(0);
    wait_until("a snapshot begins", || {
        disk.list().unwrap().iter().any(|name| name.starts_with("snapshot"))
    });
    std::thread::sleep(Duration::from_millis(500));
    let released = Instant::now();
    drop(image);
    let took = node.wait(|event| match event {
        Event::SnapshotWritten { took, .. } => Some(*took),
        _ => None,
    });
    assert!(took <= released.elapsed(), "{took:?}");
}

#[test]
fn the_id_of_an_erased_user_leaves_all_files() {
    let disk = MemoryDisk::default();
    let options = Options { erase_within: Duration::from_millis(300), ..options() };
    let node = Node::start(&disk, options);
    // The deadline holds, however far the turn of the node is.
    node.writer.set_turn(distant_turn());
    let carl = UserId::new("carl.smith").unwrap();
    let is_left = || {
        let files = disk.list().unwrap().into_iter().filter_map(|name| disk.bytes(&name));
        files.into_iter().any(|bytes| bytes.windows(10).any(|window| window == b"carl.smith"))
    };
    let submit = |number, raised: Raised| {
        let delta = node.state.delta_of(&[raised.entry.unwrap()]);
        node.writer.submit(BatchId(number), delta);
        node.wait_persisted(number as usize);
    };
    let like = Like::new("p", "like", "carl.smith").unwrap();
    submit(0, node.state.raise(like, |_| Some(CausalLength::LIKED_ONCE)));
    assert!(is_left());
    submit(1, node.state.change_floor(Floor::User(carl), FloorChange::Close, 1_000));
    let clean = node.state.clean_snapshot_of(carl);
    while node.writer.stats().read().oldest_snapshot < clean {
        node.wait(|event| matches!(event, Event::SnapshotWritten { .. }).then_some(()));
    }
    assert!(!is_left());
    // No more snapshots are due. Events of the earlier snapshots may still arrive.
    let snapshots = node.writer.stats().read().snapshots;
    while let Ok(event) = node.events.recv_timeout(Duration::from_millis(500)) {
        assert_matches!(event, Event::SnapshotWritten { .. });
        assert_eq!(node.writer.stats().read().snapshots, snapshots);
    }
    node.writer.close().unwrap();
    let (_, state, _) = open(&all_lost(&disk)).unwrap();
    assert!(state.is_erased(carl) && state.count(like.post, like.kind) == 0);
}

#[test]
fn recovery_removes_the_likes_of_an_erased_user() {
    let disk = MemoryDisk::default();
    let node = Node::start(&disk, options());
    let like = Like::new("p", "like", "carl").unwrap();
    assert!(node.state.raise(like, |_| Some(CausalLength::LIKED_ONCE)).changed());
    let erased = node.state.change_floor(Floor::User(like.user), FloorChange::Close, 1_000);
    let mut delta = Delta::default();
    delta.push(like, CausalLength::LIKED_ONCE);
    node.writer.submit(BatchId(0), delta);
    node.writer.submit(BatchId(1), node.state.delta_of(&[erased.entry.unwrap()]));
    node.writer.close().unwrap();
    let (_, state, _) = open(&all_lost(&disk)).unwrap();
    assert!(state.is_erased(like.user));
    assert_eq!(state.count(like.post, like.kind), 0);
}

#[test]
fn a_failed_snapshot_is_retried() {
    let disk = MemoryDisk::default();
    let options = Options { snapshot_journal_bytes_min: 500, segment_bytes: 1 << 16, ..options() };
    let node = Node::start(&disk, options);
    node.submit(0);
    node.wait_persisted(0);
    // There is only space for the spare segment.
    let used = disk.bytes("journal-0000000001.log").unwrap().len() as u64;
    disk.set_faults(Faults { bytes_max: Some(2 * used + 200), ..Faults::default() });
    for number in 1..30 {
        node.submit(number);
    }
    node.wait(|event| matches!(event, Event::SnapshotFailed { .. }).then_some(()));
    disk.set_faults(Faults::default());
    node.wait(|event| matches!(event, Event::SnapshotWritten { .. }).then_some(()));
    node.writer.close().unwrap();
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, 30);
}

#[test]
fn a_dropped_writer_still_commits_all_submitted_batches() {
    let disk = MemoryDisk::default();
    let node = Node::start(&disk, options());
    for number in 0..50 {
        node.submit(number);
    }
    drop(node.writer);
    // The thread drops its end of the channel when it ends.
    node.events.iter().for_each(drop);
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, 50);
}
