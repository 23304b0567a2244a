//! One test suite for all implementations of [`Disk`]: the file system and the simulated disk.

use std::assert_matches;
use std::io::ErrorKind;
use std::time::{Duration, Instant};

use likewise_journal::disk::file::FileDisk;
use likewise_journal::disk::memory::MemoryDisk;
use likewise_journal::disk::{Disk, DiskFile};
use likewise_journal::error::JournalError;
use likewise_journal::limits::FREED_LATER_BYTES_MIN;

use crate::{assert_holds_exactly, commit, open, take_snapshot};

#[test]
fn the_simulated_disk_conforms() {
    conforms(&MemoryDisk::default());
    supports_a_journal(&MemoryDisk::default());
}

#[test]
fn the_file_system_conforms() {
    let folder = tempfile::tempdir().unwrap();
    conforms(&FileDisk::open(&folder.path().join("a/b")).unwrap());
    supports_a_journal(&FileDisk::open(&folder.path().join("c")).unwrap());
}

fn conforms(disk: &impl Disk) {
    files_are_read_back(disk);
    renames_and_removals_are_visible_immediately(disk);
    missing_files_are_errors(disk);
}

fn files_are_read_back(disk: &impl Disk) {
    let mut file = disk.create("a").unwrap();
    file.write_at(3, b"middle").unwrap();
    file.write_at(0, b"abc").unwrap();
    file.write_at(7, b"__").unwrap();
    file.sync().unwrap();
    let mut bytes = [0; 9];
    disk.open("a").unwrap().read_at(0, &mut bytes).unwrap();
    assert_eq!(&bytes, b"abcmidd__");
    assert_eq!(file.size().unwrap(), 9);
    file.write_at(12, b"x").unwrap();
    let mut gap = [1; 4];
    file.read_at(9, &mut gap).unwrap();
    assert_eq!(gap, [0, 0, 0, b'x'], "a gap reads as zeros");
    file.write_at(20, b"").unwrap();
    assert_eq!(file.size().unwrap(), 13, "an empty write doesn't grow the file");
    assert_eq!(
        disk.create("a").unwrap().size().unwrap(),
        0,
        "creating an existing file empties it"
    );
    disk.remove("a").unwrap();
}

fn renames_and_removals_are_visible_immediately(disk: &impl Disk) {
    let mut file = disk.create("old").unwrap();
    disk.create("new").unwrap().write_at(0, b"goes").unwrap();
    file.write_at(0, b"stays").unwrap();
    disk.rename("old", "new").unwrap();
    assert_eq!(disk.list().unwrap(), ["new"]);
    file.write_at(5, b"!").unwrap();
    let mut bytes = [0; 6];
    disk.open("new").unwrap().read_at(0, &mut bytes).unwrap();
    assert_eq!(&bytes, b"stays!", "an open file stays valid after a rename");
    disk.create("another").unwrap();
    assert_eq!(disk.list().unwrap(), ["another", "new"], "names are sorted");
    disk.sync_folder().unwrap();
    disk.remove("another").unwrap();
    disk.remove("new").unwrap();
    assert!(disk.list().unwrap().is_empty());
}

fn missing_files_are_errors(disk: &impl Disk) {
    assert_eq!(disk.open("none").err().unwrap().kind(), ErrorKind::NotFound);
    assert_eq!(disk.remove("none").unwrap_err().kind(), ErrorKind::NotFound);
    assert_eq!(disk.rename("none", "some").unwrap_err().kind(), ErrorKind::NotFound);
    let file = disk.create("short").unwrap();
    assert_eq!(file.read_at(0, &mut [0; 1]).unwrap_err().kind(), ErrorKind::UnexpectedEof);
    disk.remove("short").unwrap();
}

fn supports_a_journal<D: Disk>(disk: &D) {
    let (mut journal, state, recovery) = open(disk).unwrap();
    assert!(recovery.created);
    commit(&mut journal, &state, 0..200);
    take_snapshot(&mut journal, &state);
    commit(&mut journal, &state, 200..300);
    drop(journal);
    let (mut journal, state, recovery) = open(disk).unwrap();
    assert!(!recovery.created && recovery.torn.is_none());
    assert_eq!((recovery.snapshot_entries, recovery.records), (200, 100));
    assert_holds_exactly(&state, 300);
    commit(&mut journal, &state, 300..310);
    assert_holds_exactly(&open(disk).unwrap().1, 310);
}

#[test]
fn a_folder_is_locked_while_it_is_in_use() {
    let folder = tempfile::tempdir().unwrap();
    let disk = FileDisk::open(folder.path()).unwrap();
    let error = FileDisk::open(folder.path()).unwrap_err();
    assert_matches!(&error, JournalError::Locked { .. });
    assert!(error.to_string().contains(folder.path().to_str().unwrap()), "{error}");
    let clone = disk.clone();
    drop(disk);
    assert!(FileDisk::open(folder.path()).is_err(), "a clone keeps the lock");
    drop(clone);
    assert!(FileDisk::open(folder.path()).is_ok());
}

#[test]
fn a_large_file_is_gone_at_once_and_its_space_is_freed_soon() {
    let folder = tempfile::tempdir().unwrap();
    let disk = FileDisk::open(folder.path()).unwrap();
    disk.create("large").unwrap().set_len(FREED_LATER_BYTES_MIN).unwrap();
    disk.remove("large").unwrap();
    assert_eq!(disk.list().unwrap(), [""; 0]);
    // Only Linux lists the open files of a process here.
    let is_open = || {
        let handles = std::fs::read_dir("/proc/self/fd").into_iter().flatten().flatten();
        let mut files = handles.filter_map(|handle| handle.path().read_link().ok());
        files.any(|file| file.ends_with("large (deleted)"))
    };
    let deadline = Instant::now() + Duration::from_secs(30);
    while is_open() {
        assert!(Instant::now() < deadline, "the file is never closed");
        std::thread::sleep(Duration::from_millis(1));
    }
}
