//! Tests that the voter state is replaced atomically, and that damage is detected.

use std::assert_matches;

use likewise_journal::disk::memory::Faults;
use likewise_journal::writer::{Batch, BatchId};

use super::writer::Node;
use super::*;

fn write(disk: &MemoryDisk, state: &[u8]) {
    let (mut journal, ..) = open(disk).unwrap();
    journal.write_voter_state(state).unwrap();
}

fn read(disk: &MemoryDisk) -> Option<Vec<u8>> {
    open(disk).unwrap().2.voter_state
}

#[test]
fn the_last_state_survives_a_power_cut() {
    let disk = MemoryDisk::default();
    assert_eq!(read(&disk), None);
    write(&disk, &[1, 2, 255]);
    assert_eq!(read(&all_lost(&disk)), Some(vec![1, 2, 255]));
    write(&disk, &[]);
    assert_eq!(read(&all_lost(&disk)), Some(Vec::new()));
}

#[test]
fn a_power_cut_during_a_write_leaves_the_old_or_the_new_state() {
    for changes in 0..8 {
        let disk = MemoryDisk::default();
        write(&disk, &[1; 40]);
        let (mut journal, ..) = open(&disk).unwrap();
        disk.set_faults(Faults { changes_max: Some(changes), ..Faults::default() });
        let done = journal.write_voter_state(&[2; 60]).is_ok();
        let after = read(&all_lost(&disk)).unwrap();
        assert!(after == vec![2; 60] || after == vec![1; 40] && !done, "{changes} changes");
    }
}

#[test]
fn a_write_can_be_retried_after_a_full_disk_but_not_after_other_failures() {
    let disk = MemoryDisk::default();
    let (mut journal, ..) = open(&disk).unwrap();
    disk.set_faults(Faults { bytes_max: Some(0), ..Faults::default() });
    assert!(journal.write_voter_state(&[1]).unwrap_err().is_no_space());
    disk.set_faults(Faults::default());
    journal.write_voter_state(&[1]).unwrap();
    disk.set_faults(Faults { changes_max: Some(0), ..Faults::default() });
    assert_matches!(journal.write_voter_state(&[2]), Err(JournalError::Poisoned { .. }));
    disk.set_faults(Faults::default());
    assert!(journal.write_voter_state(&[2]).is_err(), "a failed write is never retried");
}

#[test]
fn damage_and_the_file_of_another_store_are_detected() {
    let disk = MemoryDisk::default();
    write(&disk, &[7; 20]);
    let good = disk.bytes("seats").unwrap();
    for at in 0..good.len() {
        disk.put("seats", &flipped(&good, at, 1));
        let (_, text) = open_error(&disk);
        assert!(text.contains("seats"), "byte {at}: {text}");
    }
    let other = MemoryDisk::default();
    let options = Options::new(StoreId([9; 16]), "n");
    drop(Journal::open(other.clone(), options.clone(), &state()).unwrap());
    other.put("seats", &good);
    let error = Journal::open(other, options, &state()).err().unwrap().to_string();
    assert!(error.contains("remove the file"), "{error}");
}

#[test]
fn the_voter_state_of_a_batch_is_durable_before_the_batch_is_reported() {
    let disk = MemoryDisk::default();
    let node = Node::start(&disk, options());
    for batch in 1..=3u64 {
        let (id, voter_state) = (BatchId(batch), Some(vec![batch as u8]));
        let (delta, removals) = Default::default();
        node.writer.submit_batch(Batch { id, delta, removals, voter_state, placement: None });
        node.wait_persisted(batch as usize);
        // A power cut at this moment must not lose the state.
        assert_eq!(read(&all_lost(&disk)), Some(vec![batch as u8]));
    }
    node.writer.close().unwrap();
}
