//! Tests full and failing disks: only durable data is acknowledged, no record is torn, and no sync is retried.

use std::assert_matches;

use likewise_journal::disk::Disk;
use likewise_journal::disk::memory::{Faults, MemoryDisk};
use likewise_journal::error::JournalError;
use likewise_journal::journal::{Durability, Journal, Options};

use crate::{
    all_lost, assert_holds_exactly, commit, delta, delta_of, holds, names, open, options, state,
};

fn with(disk: &MemoryDisk, durability: Durability) -> Journal<MemoryDisk> {
    Journal::open(disk.clone(), Options { durability, ..options() }, &state()).unwrap().0
}

/// Commits one entry after the other. Returns how many commits have succeeded, and the error of the next one.
fn commit_until_error(journal: &mut Journal<MemoryDisk>) -> (usize, JournalError) {
    (0..).find_map(|number| Some((number, journal.commit([&delta(number)]).err()?))).unwrap()
}

#[test]
fn a_commit_fails_on_a_full_disk_and_can_be_retried() {
    let disk = MemoryDisk::default();
    let (mut journal, _, _) = open(&disk).unwrap();
    disk.set_faults(Faults { bytes_max: Some(6000), ..Faults::default() });
    let (persisted, error) = commit_until_error(&mut journal);
    assert!(error.is_no_space(), "{error:?}");
    assert!(persisted > 10, "the segment was filled first");
    assert!(journal.commit([&delta(persisted)]).unwrap_err().is_no_space());
    assert!(names(&disk, ".tmp").is_empty(), "temporary files are removed");
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, persisted);
    disk.set_faults(Faults::default());
    journal.commit([&delta(persisted)]).unwrap();
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, persisted + 1);
}

#[test]
fn a_commit_fails_with_too_many_open_files_and_can_be_retried() {
    let disk = MemoryDisk::default();
    let (mut journal, _, _) = open(&disk).unwrap();
    disk.set_faults(Faults { descriptors: true, ..Faults::default() });
    let (persisted, error) = commit_until_error(&mut journal);
    assert!(error.is_transient() && !error.is_no_space(), "{error:?}");
    let message = error.to_string();
    assert!(message.contains("ulimit -n") && message.contains("spare-"), "{message}");
    assert!(persisted > 10, "the segment was filled first");
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, persisted);
    disk.set_faults(Faults::default());
    journal.commit([&delta(persisted)]).unwrap();
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, persisted + 1);
}

#[test]
fn with_a_spare_segment_commits_continue_on_a_full_disk() {
    let disk = MemoryDisk::default();
    let (mut journal, state, _) = open(&disk).unwrap();
    let spare = journal.spare_job().unwrap().run().unwrap();
    journal.add_spare(spare);
    assert!(journal.spare_job().is_none());
    let files = names(&disk, "").iter().map(|name| disk.bytes(name).unwrap().len() as u64).sum();
    disk.set_faults(Faults { bytes_max: Some(files), ..Faults::default() });
    commit(&mut journal, &state, 0..100);
    assert_eq!(journal.stats().segments, 2);
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, 100);
}

#[test]
fn a_failed_sync_poisons_the_journal_and_is_never_retried() {
    let disk = MemoryDisk::default();
    let (mut journal, state, _) = open(&disk).unwrap();
    commit(&mut journal, &state, 0..3);
    let syncs = disk.syncs();
    disk.set_faults(Faults { sync: true, ..Faults::default() });
    let error = journal.commit([&delta(3)]).unwrap_err();
    assert_matches!(error, JournalError::Poisoned { .. });
    disk.set_faults(Faults::default());
    for error in [
        journal.commit([&delta(4)]).unwrap_err(),
        journal.commit([]).unwrap_err(),
        journal.sync().unwrap_err(),
        journal.begin_snapshot().unwrap_err(),
    ] {
        assert!(error.to_string().contains("restart the node"), "{error}");
    }
    assert_eq!(disk.syncs(), syncs + 1);
    // The page cache still has the record, although it isn't on disk. The next start makes it durable.
    let (mut journal, state, _) = open(&disk).unwrap();
    assert!(holds(&state, 3), "the page cache has the record");
    assert!(holds(&open(&all_lost(&disk)).unwrap().1, 3), "recovered data is durable");
    journal.commit([&delta(5)]).unwrap();
    let (_, state, _) = open(&all_lost(&disk)).unwrap();
    assert!((0..=3).all(|number| holds(&state, number)) && holds(&state, 5));
}

#[test]
fn a_failed_write_poisons_the_journal() {
    let disk = MemoryDisk::default();
    let (mut journal, state, _) = open(&disk).unwrap();
    commit(&mut journal, &state, 0..3);
    disk.set_faults(Faults { write: true, ..Faults::default() });
    assert_matches!(journal.commit([&delta(3)]).unwrap_err(), JournalError::Poisoned { .. });
    disk.set_faults(Faults::default());
    assert_matches!(journal.commit([&delta(3)]).unwrap_err(), JournalError::Poisoned { .. });
    assert_holds_exactly(&open(&disk).unwrap().1, 3);
}

#[test]
fn a_failed_sync_of_the_folder_poisons_the_journal() {
    let disk = MemoryDisk::default();
    let (mut journal, _, _) = open(&disk).unwrap();
    disk.set_faults(Faults { sync_folder: true, ..Faults::default() });
    let (persisted, error) = commit_until_error(&mut journal);
    assert_matches!(error, JournalError::Poisoned { .. });
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, persisted);
    disk.set_faults(Faults::default());
    assert_holds_exactly(&open(&disk).unwrap().1, persisted);
}

#[test]
fn only_with_durability_always_each_commit_is_synced() {
    for (durability, per_commit) in
        [(Durability::Always, 1), (Durability::Interval, 0), (Durability::Never, 0)]
    {
        let disk = MemoryDisk::default();
        let mut journal = with(&disk, durability);
        let before = disk.syncs();
        commit(&mut journal, &state(), 0..10);
        assert_eq!(disk.syncs() - before, 10 * per_commit);
        assert_eq!(journal.is_unsynced(), per_commit == 0);
        journal.sync().unwrap();
        journal.sync().unwrap();
        assert_eq!(disk.syncs() - before, (10 * per_commit).max(1), "{durability:?}");
        assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, 10);
    }
}

#[test]
fn with_durability_never_a_power_cut_loses_at_most_the_last_segment() {
    let disk = MemoryDisk::default();
    let mut journal = with(&disk, Durability::Never);
    let before = disk.syncs();
    let mut sealed = 0;
    for number in 0..200 {
        let segments = journal.stats().segments;
        journal.commit([&delta(number)]).unwrap();
        if journal.stats().segments > segments {
            sealed = number;
        }
    }
    assert!(disk.syncs() - before <= 3 * journal.stats().segments);
    let (_, state, _) = open(&all_lost(&disk)).unwrap();
    assert!(sealed > 0 && (0..sealed).all(|number| holds(&state, number)));
}

#[test]
fn a_missing_record_is_damage_only_if_a_later_one_was_written_after_its_sync() {
    let disk = MemoryDisk::default();
    let mut journal = with(&disk, Durability::Interval);
    commit(&mut journal, &state(), 0..3);
    journal.sync().unwrap();
    commit(&mut journal, &state(), 3..8);
    let name = "journal-0000000001.log";
    let whole = disk.bytes(name).unwrap();
    let size = (whole.iter().rposition(|&byte| byte != 0).unwrap() + 1 - 64)
        .div_ceil(8)
        .next_multiple_of(8);
    let mut bytes = whole.clone();
    bytes[64 + 4 * size..][..size].fill(0);
    disk.put(name, &bytes);
    let (_, state, recovery) = open(&disk).unwrap();
    assert!(recovery.torn.is_some());
    assert_holds_exactly(&state, 4);
    // The same gap, but among records that were synced before later ones were written.
    let mut bytes = whole;
    bytes[64 + size..][..size].fill(0);
    disk.put(name, &bytes);
    assert_matches!(open(&disk).err().unwrap(), JournalError::Corrupt { .. });
}

#[test]
fn a_record_larger_than_a_segment_gets_a_larger_segment() {
    let disk = MemoryDisk::default();
    let (mut journal, _, _) = open(&disk).unwrap();
    journal.commit([&delta(0)]).unwrap();
    journal.commit([&delta_of(1..2000)]).unwrap();
    journal.commit([&delta(2000)]).unwrap();
    let sizes: Vec<usize> =
        names(&disk, ".log").iter().map(|name| disk.bytes(name).unwrap().len()).collect();
    assert!(sizes.len() == 3 && sizes[1] > 20_000 && sizes[2] == 4096, "{sizes:?}");
    assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, 2001);
}

#[test]
fn an_empty_commit_writes_nothing() {
    let disk = MemoryDisk::default();
    let (mut journal, _, _) = open(&disk).unwrap();
    let syncs = disk.syncs();
    journal.commit([&delta_of([])]).unwrap();
    assert_eq!((journal.stats().commits, disk.syncs()), (0, syncs));
}

#[test]
fn temporary_files_of_the_journal_are_removed_and_others_are_kept() {
    let disk = MemoryDisk::default();
    for name in ["spare-0000000003.tmp", "snapshot-0000000002.snap.tmp", "store.tmp", "notes.tmp"] {
        disk.put(name, b"half");
    }
    drop(open(&disk).unwrap());
    assert_eq!(
        disk.list().unwrap(),
        [
            "incarnation",
            "journal-0000000001.log",
            "newest-0000000001",
            "notes.tmp",
            "runs",
            "store"
        ]
    );
}
