//! Tests of the journal through its public API. This file has the helpers.
#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

use likewise_journal::disk::Disk;
use likewise_journal::disk::memory::MemoryDisk;
use likewise_journal::error::JournalError;
use likewise_journal::journal::{Journal, Options};
use likewise_journal::recovery::Recovery;
use likewise_journal::store::StoreId;
use likewise_state::delta::Delta;
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::state::{Keys, State};

mod adoption;
mod conformance;
mod crash;
mod damage;
mod faults;
mod forged;
mod fuzz;
mod golden;
mod incarnation;
mod newest;
mod placement;
mod salvage;
mod snapshots;
mod tail;
mod threads;
mod voter_state;
mod writer;

const STORE: StoreId = StoreId(*b"0123456789abcdef");

/// Small segments, so that few records fill one, and no automatic snapshots.
fn options() -> Options {
    Options {
        segment_bytes: 4096,
        snapshot_journal_bytes_min: u64::MAX,
        ..Options::new(STORE, "likes-0")
    }
}

fn state() -> State {
    State::new(Keys::for_tests())
}

/// A delta with one entry, which is different for each number.
fn delta(number: usize) -> Delta {
    delta_of(number..number + 1)
}

fn delta_of(numbers: impl IntoIterator<Item = usize>) -> Delta {
    let mut delta = Delta::default();
    for number in numbers {
        let (post, user) = (format!("post-{}", number / 8), format!("user-{number}"));
        delta.push(Like::new(&post, "like", &user).unwrap(), CausalLength::LIKED_ONCE);
    }
    delta
}

fn holds(state: &State, number: usize) -> bool {
    let (post, user) = (format!("post-{}", number / 8), format!("user-{number}"));
    state.length(Like::new(&post, "like", &user).unwrap()).liked()
}

fn assert_holds_exactly(state: &State, numbers: usize) {
    for number in 0..numbers {
        assert!(holds(state, number), "{number} of {numbers} is lost");
    }
    assert!(!holds(state, numbers), "{numbers} should not exist");
}

fn open<D: Disk>(disk: &D) -> Result<(Journal<D>, State, Recovery), JournalError> {
    let state = state();
    let (journal, recovery) = Journal::open(disk.clone(), options(), &state)?;
    Ok((journal, state, recovery))
}

/// The error of an open that must fail, and its message.
fn open_error<D: Disk>(disk: &D) -> (JournalError, String) {
    match open(disk) {
        Ok((_, _, recovery)) => panic!("the folder was opened: {recovery:?}"),
        Err(error) => {
            let text = error.to_string();
            (error, text)
        }
    }
}

/// A disk with `records` records of one entry each.
fn written(records: usize) -> MemoryDisk {
    with_snapshots(0, 0, records)
}

fn commit<D: Disk>(journal: &mut Journal<D>, state: &State, numbers: std::ops::Range<usize>) {
    for number in numbers {
        let delta = delta(number);
        state.merge_delta(&delta);
        journal.commit([&delta]).unwrap();
    }
}

fn take_snapshot<D: Disk>(journal: &mut Journal<D>, state: &State) {
    let job = journal.begin_snapshot().unwrap();
    let snapshot = job.run(state, || true).unwrap();
    journal.snapshot_written(snapshot).unwrap();
}

/// A disk with `records` records of one entry each, and this many `snapshots`: one after every `interval` records.
fn with_snapshots(snapshots: usize, interval: usize, records: usize) -> MemoryDisk {
    let disk = MemoryDisk::default();
    let (mut journal, state, _) = open(&disk).unwrap();
    for number in 0..snapshots {
        commit(&mut journal, &state, interval * number..interval * (number + 1));
        take_snapshot(&mut journal, &state);
    }
    commit(&mut journal, &state, interval * snapshots..records);
    disk
}

/// A copy of the bytes in which some bits of one byte are flipped.
fn flipped(bytes: &[u8], at: usize, bits: u8) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    bytes[at] ^= bits;
    bytes
}

fn names(disk: &MemoryDisk, suffix: &str) -> Vec<String> {
    let mut names = disk.list().unwrap();
    names.retain(|name| name.ends_with(suffix));
    names
}

/// The disk after a power cut that has lost all unsynced data.
fn all_lost(disk: &MemoryDisk) -> MemoryDisk {
    disk.after_power_cut(|n| usize::from(n == 2))
}
