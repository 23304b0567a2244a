//! A start and a salvage notice that the newest segments are gone.

use std::num::NonZeroUsize;

use likewise_journal::salvage::Salvage;
use likewise_journal::tail::Size;

use super::*;

/// A disk with several segments, and their names.
fn several_segments(snapshots: usize) -> (MemoryDisk, Vec<String>) {
    let disk = with_snapshots(snapshots, 20, 300);
    let segments = names(&disk, ".log");
    assert!(segments.len() > 3, "{segments:?}");
    (disk, segments)
}

fn note_of(disk: &MemoryDisk) -> String {
    let notes = disk.list().unwrap().into_iter().filter(|name| name.starts_with("newest-"));
    let [note] = Vec::from_iter(notes).try_into().unwrap();
    note
}

#[test]
fn a_journal_without_its_last_segments_is_refused_and_can_be_salvaged() {
    for (snapshots, lost) in [(0, 1), (0, 2), (1, 1), (2, 2)] {
        let (disk, segments) = several_segments(snapshots);
        let disk = all_lost(&disk);
        let gone = &segments[segments.len() - lost..];
        gone.iter().for_each(|name| disk.remove(name).unwrap());
        let missing = format!("{} is missing", gone[0]);
        // A refused start must not make the next one succeed.
        for _ in 0..2 {
            assert!(open_error(&disk).1.starts_with(&missing));
        }
        let salvage = Salvage::read(&disk, Keys::for_tests(), NonZeroUsize::MIN).unwrap().unwrap();
        assert_eq!(salvage.damage, [missing]);
        assert_eq!(Vec::from_iter(salvage.losses.iter().map(|loss| loss.records)), [None]);
        assert!(holds(&salvage.state, 0) && !holds(&salvage.state, 299));
    }
}

#[test]
fn a_last_segment_of_zeros_is_no_unused_file() {
    let (disk, segments) = several_segments(0);
    let last = segments.last().unwrap();
    disk.put(last, &vec![0; disk.bytes(last).unwrap().len()]);
    assert!(open_error(&disk).1.starts_with(&format!("{last} is damaged")));
}

#[test]
fn a_node_with_a_backup_opens_the_journal_which_knows_the_loss_until_it_is_refilled() {
    for (snapshots, lost) in [(0, 1), (1, 1), (1, usize::MAX), (0, usize::MAX)] {
        let (disk, segments) = several_segments(snapshots);
        // A later run has begun after all records of the run that this bookmark names.
        let bookmark = open(&disk).unwrap().0.tail().end();
        drop(Journal::open(disk.clone(), Options { run: 1, ..options() }, &state()).unwrap());
        segments.iter().rev().take(lost).for_each(|name| disk.remove(name).unwrap());
        let options = Options { accepts_lost_end: true, run: 2, ..options() };
        let recovered = state();
        let (journal, _) = Journal::open(disk.clone(), options.clone(), &recovered).unwrap();
        assert_eq!(holds(&recovered, 0), snapshots > 0 || lost == 1);
        assert!(journal.tail().read(bookmark, Size { changes: 0, bytes: 0 }).is_err());
        drop(journal);
        let disk = all_lost(&disk);
        assert!(open_error(&disk).1.contains("has lost its newest file"));
        let salvage = Salvage::read(&disk, Keys::for_tests(), NonZeroUsize::MIN).unwrap().unwrap();
        assert!(!salvage.damage.is_empty());

        let (mut journal, _) = Journal::open(disk.clone(), options, &state()).unwrap();
        assert!(journal.has_lost_end());
        commit(&mut journal, &recovered, 299..300);
        journal.note_refilled().unwrap();
        drop(journal);
        let (journal, state, _) = open(&disk).unwrap();
        assert!(holds(&state, 299) && !journal.has_lost_end());
    }
}

#[test]
fn a_note_that_is_missing_or_old_is_no_loss_and_catches_up() {
    for old_notes in [&[][..], &["newest-0000000001"], &["newest-0000000001", "newest-0000000002"]]
    {
        let (disk, _) = several_segments(0);
        let note = note_of(&disk);
        disk.remove(&note).unwrap();
        old_notes.iter().for_each(|name| disk.put(name, b""));
        assert_holds_exactly(&open(&disk).unwrap().1, 300);
        assert_eq!(note_of(&disk), note);
    }
}

#[test]
fn a_new_store_ignores_the_note_of_an_earlier_one() {
    let disk = MemoryDisk::default();
    disk.put("newest-0000000009", b"");
    assert!(open(&disk).unwrap().2.created);
    assert_eq!(note_of(&disk), "newest-0000000001");
}
