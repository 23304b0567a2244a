//! Tests that damaged files are never ignored: the journal doesn't open, and the error names the file.

use std::assert_matches;

use likewise_journal::disk::Disk;
use likewise_journal::disk::memory::{Faults, MemoryDisk};
use likewise_journal::error::{Corruption, JournalError};
use likewise_journal::journal::{Journal, Options};
use likewise_journal::store::StoreId;
use rustix::io::Errno;

use crate::{
    assert_holds_exactly, commit, flipped, names, open, open_error, options, state, take_snapshot,
    with_snapshots, written,
};

const FIRST: &str = "journal-0000000001.log";
const HEADER: usize = 64;

/// The offsets of all records of a segment, and the end of the last one.
fn records(bytes: &[u8]) -> Vec<usize> {
    let mut offsets = vec![HEADER];
    loop {
        let at = offsets[offsets.len() - 1];
        let len = u32::from_le_bytes(bytes[at + 4..at + 8].try_into().unwrap()) as usize;
        if len == 0 {
            return offsets;
        }
        offsets.push((at + 24 + len).next_multiple_of(8));
    }
}

#[test]
fn every_flipped_bit_of_a_middle_record_is_detected() {
    let disk = written(4);
    let whole = disk.bytes(FIRST).unwrap();
    let records = records(&whole);
    let padding = |at: usize| {
        let len = u32::from_le_bytes(whole[records[2] + 4..][..4].try_into().unwrap()) as usize;
        at >= records[2] + 24 + len
    };
    for at in records[2]..records[3] {
        for bit in [0x01, 0x80] {
            disk.put(FIRST, &flipped(&whole, at, bit));
            if padding(at) {
                assert_holds_exactly(&open(&disk).unwrap().1, 4);
                continue;
            }
            let (error, text) = open_error(&disk);
            let JournalError::Corrupt { file, offset, .. } = error else { panic!("{error:?}") };
            assert_eq!((file.as_str(), offset), (FIRST, records[2] as u64), "byte {at}");
            assert!(text.contains("backup"), "{text}");
        }
    }
}

#[test]
fn zeros_over_records_in_the_middle_are_detected() {
    let disk = written(8);
    let mut bytes = disk.bytes(FIRST).unwrap();
    let records = records(&bytes);
    bytes[records[2]..records[5]].fill(0);
    disk.put(FIRST, &bytes);
    assert!(
        matches!(open_error(&disk).0, JournalError::Corrupt { offset, .. } if offset == records[2] as u64)
    );
}

#[test]
fn a_damaged_last_record_is_dropped_and_reported() {
    let disk = written(5);
    let mut bytes = disk.bytes(FIRST).unwrap();
    let records = records(&bytes);
    bytes[records[4] + 30] ^= 1;
    disk.put(FIRST, &bytes);
    let (mut journal, state, recovery) = open(&disk).unwrap();
    let torn = recovery.torn.unwrap();
    assert_eq!(
        (torn.file.as_str(), torn.offset, torn.found),
        (FIRST, records[4] as u64, Corruption::Checksum)
    );
    assert_holds_exactly(&state, 4);
    commit(&mut journal, &state, 4..6);
    drop(journal);
    let (_, state, recovery) = open(&disk).unwrap();
    assert!(recovery.torn.is_none(), "the torn end was overwritten");
    assert_holds_exactly(&state, 6);
}

#[test]
fn damage_at_the_end_of_a_full_segment_is_detected() {
    let disk = written(200);
    let mut bytes = disk.bytes(FIRST).unwrap();
    let records = records_of_full(&bytes);
    bytes[records + 26] ^= 1;
    disk.put(FIRST, &bytes);
    assert_matches!(open_error(&disk).0, JournalError::Corrupt { file, .. } if file == FIRST);
    bytes[records..].fill(0);
    disk.put(FIRST, &bytes);
    let (_, text) = open_error(&disk);
    assert!(text.contains("first record"), "the last record was overwritten with zeros: {text}");
}

/// The offset of the last record of a full segment.
fn records_of_full(bytes: &[u8]) -> usize {
    let mut padded = bytes.to_vec();
    padded.resize(bytes.len() + 64, 0);
    let offsets = records(&padded);
    offsets[offsets.len() - 2]
}

#[test]
fn every_flipped_byte_of_a_snapshot_is_detected_and_the_older_snapshot_can_replace_it() {
    let disk = with_snapshots(2, 20, 50);
    let name = "snapshot-0000000002.snap";
    let whole = disk.bytes(name).unwrap();
    for at in 0..whole.len() {
        disk.put(name, &flipped(&whole, at, 0x10));
        let (_, text) = open_error(&disk);
        assert!(text.contains(name), "byte {at}: {text}");
    }
    for len in 0..whole.len() {
        disk.put(name, &whole[..len]);
        assert!(open_error(&disk).1.contains(name), "cut to {len}");
    }
    disk.put(name, &[&whole[..], &[0]].concat());
    let (_, text) = open_error(&disk);
    assert!(text.contains("if the older files are complete"), "{text}");
    let (_, recovery, state) = Journal::open_despite_damage(&disk, &options(), state).unwrap();
    assert_eq!(recovery.snapshot.as_deref(), Some("snapshot-0000000001.snap"));
    assert_holds_exactly(&state, 50);
}

/// A store with 50 likes and this many snapshots, of which the newest has a flipped bit.
fn with_damaged_snapshot(snapshots: usize) -> MemoryDisk {
    let disk = with_snapshots(snapshots, 10, 50);
    let name = names(&disk, ".snap").pop().unwrap();
    let bytes = disk.bytes(&name).unwrap();
    disk.put(&name, &flipped(&bytes, bytes.len() / 2, 4));
    disk
}

#[test]
fn a_damaged_snapshot_is_set_aside_until_no_erasure_could_leave_an_id_in_it() {
    for snapshots in [1, 3] {
        let disk = with_damaged_snapshot(snapshots);
        let (journal, recovery, likes) =
            Journal::open_despite_damage(&disk, &options(), state).unwrap();
        assert_holds_exactly(&likes, 50);
        assert_eq!(names(&disk, ".damaged"), [recovery.damaged.unwrap().file]);
        assert_eq!(journal.stats().damaged_snapshots, 1);
        drop(journal);
        let (mut journal, likes, _) = open(&disk).unwrap();
        // Erasures are complete once `oldest_file` has passed the snapshots that may have the id.
        for is_kept in [true, false] {
            take_snapshot(&mut journal, &likes);
            assert_eq!(names(&disk, ".damaged").len(), usize::from(is_kept));
            assert_eq!(journal.stats().oldest_file < snapshots as u64, is_kept);
        }
        assert_holds_exactly(&open(&disk).unwrap().1, 50);
    }
}

#[test]
fn a_snapshot_that_the_disk_cannot_read_is_damaged_but_a_forbidden_one_is_not() {
    for (error, is_damage) in [(Errno::IO, true), (Errno::BADMSG, true), (Errno::ACCESS, false)] {
        let disk = with_snapshots(2, 10, 50);
        let read = Some(("snapshot-0000000002.snap", error.raw_os_error()));
        disk.set_faults(Faults { read, ..Faults::default() });
        let opened = Journal::open_despite_damage(&disk, &options(), state);
        assert_eq!(opened.is_ok(), is_damage, "{error}");
        assert_eq!(names(&disk, ".damaged").len(), usize::from(is_damage));
        opened.iter().for_each(|(_, _, likes)| assert_holds_exactly(likes, 50));
    }
}

#[test]
fn a_damaged_snapshot_stays_in_place_if_the_journal_is_incomplete() {
    let segments = names(&with_damaged_snapshot(3), ".log");
    // The first file after the older snapshot, or all later ones.
    for missing in [&segments[..1], &segments[1..]] {
        let disk = with_damaged_snapshot(3);
        missing.iter().for_each(|name| disk.remove(name).unwrap());
        let name = names(&disk, ".snap").pop().unwrap();
        let before = disk.bytes(&name);
        let Err(error) = Journal::open_despite_damage(&disk, &options(), state) else {
            panic!("{missing:?} are missing");
        };
        assert!(error.to_string().contains(&name), "{error}");
        assert_eq!(disk.bytes(&name), before);
    }
}

#[test]
fn a_truncated_segment_is_detected() {
    let disk = written(5);
    let whole = disk.bytes(FIRST).unwrap();
    let offsets = records(&whole);
    for len in (0..HEADER).chain(offsets).chain([4000, 4095]) {
        disk.put(FIRST, &whole[..len]);
        let (error, text) = open_error(&disk);
        assert_matches!(error, JournalError::Corrupt { .. } if text.contains(FIRST), "{text}");
    }
}

#[test]
fn missing_segments_are_detected() {
    let disk = written(300);
    let segments = names(&disk, ".log");
    assert!(segments.len() > 3, "{segments:?}");
    for name in &segments[..segments.len() - 1] {
        let bytes = disk.bytes(name).unwrap();
        disk.remove(name).unwrap();
        let (error, text) = open_error(&disk);
        assert!(
            matches!(error, JournalError::MissingSegment { .. }) && text.contains(name),
            "{text}"
        );
        disk.put(name, &bytes);
    }
    assert_holds_exactly(&open(&disk).unwrap().1, 300);
    for name in &segments {
        disk.remove(name).unwrap();
    }
    assert!(
        matches!(open_error(&disk).0, JournalError::MissingSegment { .. }),
        "no segment is left"
    );
}

#[test]
fn missing_segments_after_a_snapshot_are_detected() {
    let disk = with_snapshots(1, 20, 20);
    let last = names(&disk, ".log").pop().unwrap();
    let whole = disk.bytes(&last).unwrap();
    disk.put(&last, &vec![0; whole.len()]);
    assert!(open_error(&disk).1.contains(&last), "the header must be durable before the snapshot");
    disk.remove(&last).unwrap();
    assert!(open_error(&disk).1.contains(&last));
}

#[test]
fn swapped_and_duplicated_segments_are_detected() {
    let disk = written(300);
    let (one, two) = (disk.bytes(FIRST).unwrap(), disk.bytes("journal-0000000002.log").unwrap());
    disk.put("journal-0000000002.log", &one);
    assert!(open_error(&disk).1.contains("journal-0000000002.log"));
    disk.put(FIRST, &two);
    assert!(open_error(&disk).1.contains(FIRST));
}

#[test]
fn files_of_another_store_are_rejected() {
    let other = MemoryDisk::default();
    let other_store = StoreId([7; 16]);
    let foreign = Options { new_store: other_store, ..options() };
    let (mut journal, _) = Journal::open(other.clone(), foreign, &state()).unwrap();
    take_snapshot(&mut journal, &state());
    for name in [FIRST, "snapshot-0000000001.snap"] {
        let disk = written(3);
        disk.put(name, &other.bytes(name).unwrap());
        let (error, text) = open_error(&disk);
        assert!(
            matches!(error, JournalError::StoreMismatch { found, .. } if found == other_store),
            "{text}"
        );
        assert!(text.contains(name) && text.contains("07070707"), "{text}");
    }
}

#[test]
fn newer_formats_are_rejected() {
    let disk = with_snapshots(1, 3, 3);
    for (name, known) in [("journal-0000000002.log", 4), ("snapshot-0000000001.snap", 5)] {
        let whole = disk.bytes(name).unwrap();
        let mut newer = whole.clone();
        newer[8] = 9;
        disk.put(name, &newer);
        let (error, text) = open_error(&disk);
        let is_newer = matches!(error, JournalError::NewerFormat { found: 9, known: newest, .. } if newest == known);
        assert!(is_newer, "{text}");
        disk.put(name, &whole);
    }
    let store = String::from_utf8(disk.bytes("store").unwrap()).unwrap();
    disk.put("store", store.replace("format 2", "format 3").as_bytes());
    assert_matches!(open_error(&disk).0, JournalError::NewerFormat { found: 3, known: 2, .. });
}

#[test]
fn a_damaged_or_missing_store_file_is_detected() {
    let disk = written(3);
    let whole = disk.bytes("store").unwrap();
    for at in 0..whole.len() {
        disk.put("store", &flipped(&whole, at, 1));
        assert!(!open_error(&disk).1.is_empty());
    }
    disk.put("store", &whole);
    let renamed = Options { node: "likes-1".into(), ..options() };
    let error = Journal::open(disk.clone(), renamed, &state()).unwrap_err();
    assert!(error.to_string().contains("\"likes-0\""), "{error}");
    disk.remove("store").unwrap();
    assert_matches!(open_error(&disk).0, JournalError::StoreMissing { .. });
    let invalid_name = Options { node: "a\nb".into(), ..options() };
    assert!(Journal::open(MemoryDisk::default(), invalid_name, &state()).is_err());
}

#[test]
fn every_flipped_byte_of_a_header_is_detected_if_records_follow() {
    let disk = written(100);
    let segments = names(&disk, ".log");
    assert!(segments.len() > 1);
    for name in [&segments[0], &segments[segments.len() - 1]] {
        let whole = disk.bytes(name).unwrap();
        for at in 0..HEADER {
            disk.put(name, &flipped(&whole, at, 1));
            assert!(open_error(&disk).1.contains(name.as_str()), "byte {at}");
        }
        disk.put(name, &whole);
    }
    assert_holds_exactly(&open(&disk).unwrap().1, 100);
}

#[test]
fn a_last_segment_without_a_complete_header_is_reused() {
    for head in [vec![], vec![1; HEADER]] {
        let disk = written(3);
        let whole = disk.bytes(FIRST).unwrap();
        let mut bytes = head;
        bytes.resize(whole.len(), 0);
        disk.put("journal-0000000002.log", &bytes);
        let (mut journal, state, _) = open(&disk).unwrap();
        assert_holds_exactly(&state, 3);
        commit(&mut journal, &state, 3..5);
        drop(journal);
        assert_holds_exactly(&open(&disk).unwrap().1, 5);
    }
}

#[test]
fn a_store_with_another_node_name_is_rejected_unless_the_name_is_a_default() {
    let disk = MemoryDisk::default();
    drop(open(&disk).unwrap());
    let chosen = Options { node: "likes-1".to_owned(), ..options() };
    let error = Journal::open(disk.clone(), chosen.clone(), &state()).unwrap_err();
    assert!(
        matches!(&error, JournalError::NodeMismatch { found, .. } if found == "likes-0"),
        "{error}"
    );
    let by_default = Options { keeps_node: true, ..chosen };
    let (_, recovery) = Journal::open(disk, by_default, &state()).unwrap();
    assert_eq!(recovery.node, "likes-0");
}
