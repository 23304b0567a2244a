//! The files of the journal: damaged, foreign and missing files, and arbitrary content with valid checksums.

use std::sync::LazyLock;

use likewise_journal::disk::Disk;
use likewise_journal::disk::memory::MemoryDisk;
use likewise_journal::error::{Corruption, JournalError};
use likewise_journal::journal::{Journal, Options};
use likewise_journal::store::StoreId;
use likewise_state::state::{Keys, State};

use crate::forged::{header, incarnation, record};
use crate::script::{Script, put_piece};
use crate::state::{STATE_BYTES, STATE_FACTOR, some_likes};
use crate::{Bound, FuzzTarget, assert_has_message};

/// Two states and a simulated disk with some files of 4 KiB. The disk has the visible and the durable content of each
/// file, and all unsynced writes.
const BOUND: Bound = Bound { constant: 2 * STATE_BYTES + (512 << 10), factor: 2 * STATE_FACTOR };

/// [`journal`](fn@journal)
pub const JOURNAL: FuzzTarget =
    FuzzTarget { name: "journal", run: journal, seeds: journal_seeds, bound: BOUND, slowness: 20 };

/// [`journal_sealed`]
pub const JOURNAL_SEALED: FuzzTarget = FuzzTarget {
    name: "journal_sealed",
    run: journal_sealed,
    seeds: sealed_seeds,
    bound: BOUND,
    slowness: 20,
};

/// The highest number of damaged files. The simulated disk keeps the content of removed files.
const STEPS_MAX: usize = 8;

const STORE: StoreId = StoreId(*b"0123456789abcdef");

/// New names for files: one of each kind, and some with the largest number.
const NAMES: [&str; 8] = [
    "store",
    "incarnation",
    "journal-0000000001.log",
    "journal-0000000009.log",
    "journal-18446744073709551615.log",
    "snapshot-0000000001.snap",
    "snapshot-18446744073709551615.snap",
    "store.tmp",
];

fn options() -> Options {
    let snapshot_journal_bytes_min = u64::MAX;
    Options { segment_bytes: 4_096, snapshot_journal_bytes_min, ..Options::new(STORE, "likes-0") }
}

type Files = Vec<(String, Vec<u8>)>;

fn files(disk: &MemoryDisk) -> Files {
    let names = disk.list().expect("the disk is in memory");
    let file = |name: String| disk.bytes(&name).map(|bytes| (name, bytes));
    names.into_iter().filter_map(file).collect()
}

fn folder(files: &Files) -> MemoryDisk {
    let disk = MemoryDisk::default();
    files.iter().for_each(|(name, bytes)| disk.put(name, bytes));
    disk
}

/// The folder of a node that was started twice, with three segments and two snapshots.
static FOLDER: LazyLock<Files> = LazyLock::new(|| {
    let disk = MemoryDisk::default();
    for start in 0..2 {
        let state = State::new(Keys::for_tests());
        let opened = Journal::open(disk.clone(), options(), &state).expect("the disk is valid");
        let (mut journal, _) = opened;
        for n in start * 20..start * 20 + 20 {
            let delta = some_likes(10 * n, 10);
            state.merge_delta(&delta);
            journal.commit([&delta]).expect("the disk is valid");
            if n % 20 == 15 {
                let job = journal.begin_snapshot().expect("the disk is valid");
                let snapshot = job.run(&state, || true).expect("the disk is valid");
                journal.snapshot_written(snapshot).expect("the disk is valid");
            }
        }
    }
    files(&disk)
});

/// A folder in which files were replaced, damaged, truncated, removed or copied.
pub fn journal(data: &[u8]) {
    let disk = folder(&FOLDER);
    let mut script = Script(data);
    for _ in 0..STEPS_MAX {
        if script.0.is_empty() {
            break;
        }
        let (step, which) = (script.byte() % 5, usize::from(script.byte()));
        let names = disk.list().expect("the disk is in memory");
        if names.is_empty() {
            break;
        }
        let name = &names[which % names.len()];
        let mut bytes = disk.bytes(name).expect("the file exists");
        let at =
            usize::from(u16::from_le_bytes([script.byte(), script.byte()])) % (bytes.len() + 1);
        match step {
            0 => disk.put(name, script.piece().unwrap_or_default()),
            1 => {
                let over = script.piece().unwrap_or_default();
                let end = bytes.len().min(at + over.len());
                bytes[at..end].copy_from_slice(&over[..end - at]);
                disk.put(name, &bytes);
            }
            2 => disk.put(name, &bytes[..at]),
            3 => disk.remove(name).expect("the file exists"),
            _ => disk.put(NAMES[at % NAMES.len()], &bytes),
        }
    }
    recover(&disk);
}

fn journal_seeds() -> Vec<Vec<u8>> {
    // The files are sorted by name: incarnation, segments, snapshots, store.
    let mut seeds = vec![Vec::new()];
    for which in 0..FOLDER.len() as u8 {
        let mut whole = vec![0, which, 0, 0];
        put_piece(&mut whole, &FOLDER[usize::from(which)].1);
        let over = [1, which, 100, 0, 4, 0, 1, 2, 3, 4];
        seeds.extend([whole, over.to_vec(), vec![2, which, 80, 0], vec![3, which, 0, 0]]);
        seeds.push(vec![4, which, which, 0]);
    }
    seeds
}

/// Opens the folder like a node. If that succeeds, the journal must accept new data and recover all of it.
fn recover(disk: &MemoryDisk) {
    let before = files(disk);
    let state = State::new(Keys::for_tests());
    let mut journal = match Journal::open(disk.clone(), options(), &state) {
        Ok((journal, _)) => journal,
        Err(error) => {
            assert_has_message(&error);
            // Only the incarnation may have changed, and temporary files may be gone.
            let is_kept = |name: &str| name != "incarnation" && !name.ends_with(".tmp");
            for (name, bytes) in before.iter().filter(|(name, _)| is_kept(name)) {
                assert!(disk.bytes(name).as_ref() == Some(bytes), "{name} has changed: {error}");
            }
            return;
        }
    };
    let delta = some_likes(100_000, 3);
    state.merge_delta(&delta);
    let mut resume = || {
        journal.commit([&delta])?;
        let job = journal.begin_snapshot()?;
        let snapshot = job.run(&state, || true)?;
        journal.snapshot_written(snapshot)?;
        journal.commit([&delta])
    };
    // The numbers of files or records can be at their limit.
    if let Err(error) = resume() {
        return assert_has_message(&error);
    }
    let again = State::new(Keys::for_tests());
    match Journal::open(disk.clone(), options(), &again) {
        Ok(_) => {}
        // The last valid number was used.
        Err(JournalError::Corrupt { found: Corruption::TooLarge(_), .. }) => return,
        Err(error) => panic!("the journal doesn't open again: {error}"),
    }
    assert_eq!(again.root_digest(), state.root_digest(), "data is lost");
}

/// Files with valid checksums, to test the code behind the checksums.
pub fn journal_sealed(data: &[u8]) {
    let mut script = Script(data);
    let head = script.byte();
    // Either all files of a node exist, or only the file `store`.
    let mut files = FOLDER.clone();
    if head & 0x80 != 0 {
        files.retain(|(name, _)| name == "store");
    }
    let disk = folder(&files);
    match head % 4 {
        0 => {
            let number = small_or_any(&mut script);
            disk.put(&format!("journal-{number:010}.log"), &segment(&mut script, number));
        }
        1 => {
            let number = small_or_any(&mut script);
            disk.put(&format!("snapshot-{number:010}.snap"), &snapshot(&mut script, number));
        }
        2 => {
            let lines = [incarnation(script.u64()), incarnation(small_or_any(&mut script))];
            disk.put("incarnation", lines.concat().as_bytes());
        }
        _ => disk.put("store", &store(&script)),
    }
    recover(&disk);
}

/// A small number that is likely to be valid, or any number.
fn small_or_any(script: &mut Script<'_>) -> u64 {
    match script.byte() {
        number @ 0..0xf0 => u64::from(number % 16),
        _ => script.u64(),
    }
}

/// Records with any payload and any numbers, or arbitrary bytes.
fn segment(script: &mut Script<'_>, number: u64) -> Vec<u8> {
    let first = small_or_any(script);
    let size = script.byte();
    let mut sequence = first;
    let mut body = Vec::new();
    while !script.0.is_empty() {
        let flags = script.byte();
        if flags & 1 != 0 {
            sequence = small_or_any(script);
        }
        let unsynced = if flags & 2 != 0 { script.u64() as u32 } else { 0 };
        let piece = script.piece().unwrap_or_default();
        let length =
            if flags & 4 != 0 { (piece.len() as u32).to_le_bytes().to_vec() } else { Vec::new() };
        let payload = [&length, piece].concat();
        if flags & 8 != 0 {
            body.extend_from_slice(piece);
        } else {
            body.extend_from_slice(&record(STORE, number, sequence, unsynced, &payload));
        }
        sequence = sequence.wrapping_add(1);
    }
    // Zeros at the end, like in a segment that isn't full.
    body.resize(body.len() + usize::from(size & 0x7f) * 64, 0);
    let second = if size & 0x80 != 0 { script.u64() } else { 64 + body.len() as u64 };
    [header(STORE, (b"LIKEJRNL", 2), number, first, second), body].concat()
}

fn snapshot(script: &mut Script<'_>, number: u64) -> Vec<u8> {
    let (first, second) = (small_or_any(script), small_or_any(script));
    let pieces: Vec<&[u8]> = std::iter::from_fn(|| script.piece()).collect();
    // The chunks of version 2 begin with that number, and the first part of an image with 0.
    let is_image = pieces.first().is_some_and(|first| first.first() == Some(&0));
    let version = if is_image { 3 } else { 2 };
    let mut bytes = header(STORE, (b"LIKESNAP", version), number, first, second);
    let (mut chunks, mut total) = (0u64, 0u64);
    for chunk in pieces {
        let header = [number, chunks, chunk.len() as u64].map(u64::to_le_bytes).concat();
        let sum = crc32c::crc32c_append(crc32c::crc32c(&header), chunk);
        bytes.extend_from_slice(&(chunk.len() as u32).to_le_bytes());
        bytes.extend_from_slice(&sum.to_le_bytes());
        bytes.extend_from_slice(chunk);
        chunks += 1;
        total += chunk.len() as u64;
    }
    let totals = [chunks, total].map(u64::to_le_bytes).concat();
    bytes.extend_from_slice(&[0; 4]);
    bytes.extend_from_slice(&crc32c::crc32c(&totals).to_le_bytes());
    bytes.extend_from_slice(&totals);
    bytes
}

fn store(script: &Script<'_>) -> Vec<u8> {
    let sum = crc32c::crc32c(script.0);
    [script.0, format!("crc32c {sum:08x}\n").as_bytes()].concat()
}

fn sealed_seeds() -> Vec<Vec<u8>> {
    let likes = |from, count| some_likes(from, count).as_bytes().to_vec();
    let record = |flags: u8, payload: &[u8]| {
        let mut bytes = vec![flags];
        put_piece(&mut bytes, payload);
        bytes
    };
    let alone =
        [&[0x80, 1, 1, 0x40][..], &record(4, &likes(0, 5)), &record(4, &likes(5, 9))].concat();
    let torn = [&alone[..], &record(8, b"\xf1LKr\xff\xff\xff\xff torn")].concat();
    let last = [&[0, 9, 1, 0x40][..], &record(4, &likes(0, 5))].concat();
    let end = u64::MAX.to_le_bytes();
    let last_sequence = [&[0x80, 1, 0xff][..], &end, &[0x40], &record(4, &likes(0, 5))].concat();
    let state = State::new(Keys::for_tests());
    state.merge_delta(&some_likes(0, 40));
    let mut newest = vec![1, 9, 1, 1];
    state.chunks().for_each(|chunk| put_piece(&mut newest, &chunk));
    let mut image = vec![1, 9, 1, 1];
    likewise_state::image::write(&state).for_each(|part| put_piece(&mut image, &part));
    let far = [&[0x81, 9, 0xff][..], &end, &[0xff], &end, &newest[4..]].concat();
    let incarnations = [&[2][..], &17u64.to_le_bytes(), &[0xff], &16u64.to_le_bytes()].concat();
    let last_incarnation = [&[2][..], &end, &[3]].concat();
    let id = STORE.to_string();
    let store_file = format!("\u{3}likewise store\nformat 1\nid {id}\nnode likes-0\n").into_bytes();
    let segments = [alone, torn, last, last_sequence];
    let others = [newest, image, far, incarnations, last_incarnation, store_file];
    segments.into_iter().chain(others).collect()
}
