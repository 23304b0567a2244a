//! Tests the formats on disk against golden files.
//!
//! For a new format version, add files with the new number in their names, and keep the old ones with tests that only
//! read them. `LIKEWISE_GOLDEN=write` writes missing files, and never changes existing ones.

use std::path::PathBuf;

use likewise_journal::disk::memory::MemoryDisk;
use likewise_state::delta::Delta;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::Like;
use likewise_state::length::{Action, CausalLength};
use likewise_state::page::{Order, PageRequest};
use likewise_state::scope::Scope;
use likewise_state::value::{Time, Value};

use crate::{assert_holds_exactly, commit, delta_of, open, state, take_snapshot};

fn golden(name: &str, bytes: &[u8]) -> Vec<u8> {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/it/golden").join(name);
    let missing = !path.exists() && !bytes.is_empty();
    if missing && std::env::var_os("LIKEWISE_GOLDEN").is_some_and(|what| what == "write") {
        std::fs::write(&path, bytes).unwrap();
    }
    std::fs::read(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// A disk with a record for each of the first two deltas, and a snapshot.
fn written() -> MemoryDisk {
    let disk = MemoryDisk::default();
    let (mut journal, state, _) = open(&disk).unwrap();
    let deltas = [delta_of(0..2), delta_of([2])];
    deltas.iter().for_each(|delta| assert!(state.merge_delta(delta) > 0));
    journal.commit(&deltas).unwrap();
    let mut delta = Delta::default();
    let like = Like::new("post-0", "like", "user-3").unwrap();
    delta.push(like, Value::new(CausalLength::LIKED_ONCE, Time::new(1_772_352_900)));
    assert_eq!(state.merge_delta(&delta), 1);
    journal.commit([&delta]).unwrap();
    take_snapshot(&mut journal, &state);
    disk
}

#[test]
fn segments_of_version_4_and_snapshots_of_version_5_are_written_unchanged() {
    let disk = written();
    let segment = disk.bytes("journal-0000000001.log").unwrap();
    let snapshot = disk.bytes("snapshot-0000000001.snap").unwrap();
    let store = disk.bytes("store").unwrap();
    assert_eq!(segment.len(), 4096);
    let used = segment.iter().rposition(|&byte| byte != 0).unwrap() + 1;
    assert_eq!(segment[..used], golden("segment-4-deltas-3.bin", &segment[..used]));
    assert_eq!(snapshot, golden("snapshot-5.bin", &snapshot));
    assert_eq!(store, golden("store-2.txt", &store));
    let runs = disk.bytes("runs").unwrap();
    assert_eq!((runs.len(), &runs[..24]), (4096, &*golden("runs-1.bin", &runs[..24])));
}

#[test]
fn removals_are_written_unchanged_and_a_recovery_skips_them() {
    let disk = MemoryDisk::default();
    let (mut journal, state, _) = open(&disk).unwrap();
    commit(&mut journal, &state, 0..2);
    let like = Like::new("post-0", "like", "user-0").unwrap();
    for floor in [Floor::User(like.user), Floor::Post(like.post)] {
        state.change_floor(floor, FloorChange::Clear, 1_000);
    }
    journal.commit_with_removals([], [&state.take_removals()]).unwrap();
    let segment = disk.bytes("journal-0000000001.log").unwrap();
    let used = segment.iter().rposition(|&byte| byte != 0).unwrap() + 1;
    assert_eq!(segment[..used], golden("segment-4-deltas-3-removals.bin", &segment[..used]));
    assert_holds_exactly(&open(&disk).unwrap().1, 2);
    assert_holds_exactly(&open(&disk_with("segment-4-removals.bin")).unwrap().1, 2);
}

/// A disk with a segment from a golden file.
fn disk_with(segment: &str) -> MemoryDisk {
    let disk = MemoryDisk::default();
    let mut segment = golden(segment, &[]);
    segment.resize(4096, 0);
    disk.put("journal-0000000001.log", &segment);
    disk.put("store", &golden("store-1.txt", &[]));
    disk
}

#[test]
fn every_version_can_be_read() {
    let at = Time::new(1_772_352_900);
    for (version, at) in [(1, None), (2, at), (3, at), (4, at)] {
        let segment = &format!("segment-{version}.bin");
        let (_, state, recovery) = open(&disk_with(segment)).unwrap();
        assert_eq!((recovery.records, recovery.record_entries), (2, 4), "{segment}");
        assert_holds_exactly(&state, 4);
        let value = state.value(Like::new("post-0", "like", "user-3").unwrap());
        assert_eq!(value.at(), at, "{segment}");
    }
}

#[test]
fn every_version_of_a_snapshot_can_be_read() {
    for snapshot in ["snapshot-2.bin", "snapshot-3.bin", "snapshot-4.bin", "snapshot-5.bin"] {
        let disk = written();
        disk.put("snapshot-0000000001.snap", &golden(snapshot, &[]));
        let (_, state, recovery) = open(&disk).unwrap();
        assert_eq!((recovery.records, recovery.snapshot_entries), (0, 4), "{snapshot}");
        assert_holds_exactly(&state, 4);
        let value = state.value(Like::new("post-0", "like", "user-3").unwrap());
        assert_eq!(value.at(), Time::new(1_772_352_900), "{snapshot}");
    }
}

/// An earlier release then says that the format is newer, and not that the segment is damaged.
#[test]
fn new_records_do_not_go_into_a_segment_of_version_1() {
    let disk = disk_with("segment-1.bin");
    let before = disk.bytes("journal-0000000001.log");
    let (mut journal, state, _) = open(&disk).unwrap();
    commit(&mut journal, &state, 4..5);
    assert_eq!(disk.bytes("journal-0000000001.log"), before);
    assert_eq!(disk.bytes("journal-0000000002.log").unwrap()[8], 4);
    drop(journal);
    assert_holds_exactly(&open(&disk).unwrap().1, 5);
}

/// Release 0.2.0 wrote these files while its clock showed the year 2150. It cleared the post `cleared` and the user `ann`,
/// and deleted the post `deleted`. Then `carl` liked `cleared`, and `ann` the post `after`.
#[test]
fn likes_from_a_clock_after_2112_are_kept() {
    for (first, file) in [(1, "journal-0000000001.log"), (2, "snapshot-0000000001.snap")] {
        let disk = MemoryDisk::default();
        for name in ["store", file, &format!("journal-{first:010}.log")] {
            disk.put(name, &golden(&format!("year-2150/{name}"), &[]));
        }
        for _ in 0..2 {
            let (mut journal, state, _) = open(&disk).unwrap();
            let like = |post, user| Like::new(post, "like", user).unwrap();
            assert!(state.has_far_future_floors());
            assert_eq!(state.totals().likes, 2, "{file}");
            for kept in [like("cleared", "carl"), like("after", "ann")] {
                let length = state.length(kept);
                assert!(length.liked() && length.allows(length.target(Action::Unlike).unwrap()));
                assert_eq!(state.count_of_user(kept.user, Scope::everywhere(kept.kind)), 1);
            }
            assert!(state.floors_of(like("deleted", "bob")).deleted().is_some());
            take_snapshot(&mut journal, &state);
        }
    }
}

/// Release 0.2.0 wrote this folder, and all its entries as one delta. The snapshot has sets of all three forms, hash
/// tables of several pages for posts and for users, ids in all encodings, and floors of all sorts. Two likes, a deletion
/// and an erasure arrived while the snapshot was written.
#[test]
fn a_large_image_of_version_3_opens_whole() {
    let file = |name: &str| golden(&format!("large-3/{name}"), &[]);
    let entries = Delta::decode_stored(file("entries.bin")).unwrap();
    let disk = MemoryDisk::default();
    for name in ["store", "journal-0000000001.log", "snapshot-0000000001.snap"] {
        disk.put(name, &file(name));
    }
    let expected = state();
    expected.merge_delta(&entries);
    // The second start reads the snapshot that this release has made of it.
    for _ in 0..2 {
        let (mut journal, state, _) = open(&disk).unwrap();
        assert_eq!(state.totals().likes, 5_572);
        assert_eq!(state.root_digest(), expected.root_digest());
        for (like, value) in entries.likes() {
            assert_eq!(state.value(like), value, "{like:?}");
            assert_eq!(state.post(like.post, like.kind), expected.post(like.post, like.kind));
            let (scope, page) =
                (Scope::everywhere(like.kind), PageRequest::first(Order::Newest, 100));
            let [posts, expected_posts] =
                [&state, &expected].map(|state| state.likes_of_user(like.user, scope, &page));
            assert_eq!(posts, expected_posts, "{like:?}");
        }
        for user in ["erased", "erased meanwhile"] {
            let like = Like::new("bitmap", "like", user).unwrap();
            assert!(state.is_erased(like.user) && !state.length(like).liked());
        }
        assert_eq!(state.merge_delta(&entries), 0);
        take_snapshot(&mut journal, &state);
    }
}
