//! The file `placement` is durable after all commits before it. [`voter_state`](crate::voter_state) tests damage to such files.

use likewise_journal::journal::Durability;
use likewise_journal::placement::{PLACEMENT_NAME, PlacementFile};

use super::*;

fn placement(has_shrunk: bool) -> PlacementFile {
    PlacementFile { bytes: vec![1, 2, 255], has_shrunk, is_filling: false }
}

#[test]
fn a_placement_survives_a_power_cut_with_all_commits_before_it() {
    let disk = MemoryDisk::default();
    let options = Options { durability: Durability::Never, ..options() };
    let (mut journal, recovery) = Journal::open(disk.clone(), options, &state()).unwrap();
    assert_eq!(recovery.placement, None);
    journal.commit(&[delta(1)]).unwrap();
    journal.write_placement(&placement(false)).unwrap();
    let (_, state, recovery) = open(&all_lost(&disk)).unwrap();
    assert!(holds(&state, 1));
    assert_eq!(recovery.placement, Some(placement(false).bytes));
}

#[test]
fn the_file_keeps_its_format() {
    let disk = MemoryDisk::default();
    open(&disk).unwrap().0.write_placement(&placement(false)).unwrap();
    let text = String::from_utf8(disk.bytes(PLACEMENT_NAME).unwrap()).unwrap();
    let store = "store 30313233343536373839616263646566";
    assert_eq!(
        text,
        format!("likewise placement\nformat 1\n{store}\nkept 0102ff\ncrc32c 33a1645c\n")
    );
}

#[test]
fn a_snapshot_is_due_when_the_state_has_shrunk() {
    let (mut journal, ..) = open(&MemoryDisk::default()).unwrap();
    for has_shrunk in [false, true] {
        journal.write_placement(&placement(has_shrunk)).unwrap();
        assert_eq!(journal.snapshot_is_due(), has_shrunk);
    }
}

#[test]
fn a_node_that_gets_slots_takes_its_snapshot_later() {
    let options = Options { snapshot_journal_bytes_min: 100, ..options() };
    let (state, filling) = (state(), PlacementFile { is_filling: true, ..placement(false) });
    let (mut journal, _) = Journal::open(MemoryDisk::default(), options, &state).unwrap();
    commit(&mut journal, &state, 0..10);
    for (placement, is_due) in [(&filling, false), (&placement(false), true), (&filling, false)] {
        journal.write_placement(placement).unwrap();
        assert_eq!(journal.snapshot_is_due(), is_due);
    }
    commit(&mut journal, &state, 10..200);
    assert!(journal.snapshot_is_due());
}
