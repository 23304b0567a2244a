//! Salvage of damaged folders: it invents nothing, and reports every change that it does not return.

use std::io;
use std::num::NonZeroUsize;

use likewise_journal::disk::DiskFile;
use likewise_journal::salvage::Salvage;
use likewise_state::chunk::ChunkWriter;
use likewise_state::codec::{Reader, put_varint};
use likewise_state::floor::{Floor, FloorChange, Rule};
use likewise_state::lattice::Lattice;
use likewise_state::slot::SLOTS;
use likewise_state::state::Raised;
use likewise_state::value::{Time, Value};
use proptest::prelude::*;

use super::*;

const RECORDS: usize = 400;
const FIRST: &str = "journal-0000000001.log";

/// A folder, and what was written to it.
struct History {
    disk: MemoryDisk,
    state: State,
    records: Vec<Delta>,
}

/// Likes, unlikes, deletions and erasures, with a snapshot of this version after each of the first hundreds.
fn history(snapshots: usize, version: u8) -> History {
    let disk = MemoryDisk::default();
    let (mut journal, state, _) = open(&disk).unwrap();
    let mut records = Vec::new();
    for step in 0usize.. {
        let post = format!("post-{}{}", step % 53, ["", "x"][step % 2]);
        let user = format!("user-{}{}", step % 3 + step / 150 * 2, ["", "x"][step % 2]);
        let like = Like::new(&post, ["like", "like", "heart"][step % 3], &user).unwrap();
        let raise_floor = |floor, change| change_floor(&state, version, floor, change, step as u64);
        let raised = match step % 97 {
            10 => raise_floor(Floor::Post(like.post), FloorChange::Close),
            30 => raise_floor(Floor::Post(like.post), FloorChange::Clear),
            90 => raise_floor(Floor::User(like.user), FloorChange::Close),
            _ => state.write(like, |before| {
                let length =
                    CausalLength::new(before.length().value() + 1 + u64::from(step % 7 == 0))?;
                Some(Value::new(length, if version > 1 { Time::new(step as u32) } else { None }))
            }),
        };
        let Some(entry) = raised.entry else { continue };
        state.forget_ids();
        records.push(state.delta_of(&[entry]));
        journal.commit(records.last()).unwrap();
        if records.len() == RECORDS {
            break;
        }
        if records.len() % 100 == 0 && records.len() / 100 <= snapshots {
            snapshot(&mut journal, &disk, &state, version);
        }
    }
    History { disk, state, records }
}

/// Changes a floor by a rule that the snapshot can hold: streams have no generations.
fn change_floor(
    state: &State,
    version: u8,
    floor: Floor<'_>,
    change: FloorChange,
    now: u64,
) -> Raised {
    let rule = if version < 3 { Rule::Clock } else { Rule::Generations };
    state.change_floor_with(floor, change, now, rule, |_, _, _| {})
}

/// Takes a snapshot. Those of earlier versions get a chunk for each slot, so that few likes make many chunks.
fn snapshot(journal: &mut Journal<MemoryDisk>, disk: &MemoryDisk, state: &State, version: u8) {
    take_snapshot(journal, state);
    if version > 2 {
        return;
    }
    let name = names(disk, ".snap").pop().unwrap();
    let mut bytes = disk.bytes(&name).unwrap()[..64].to_vec();
    set_version(&mut bytes, version);
    let mut writer = ChunkWriter::default();
    let mut totals = [0u64; 2];
    for slot in 0..SLOTS {
        for chunk in writer.slot(state, slot).into_iter().chain(writer.finish()) {
            let chunk = in_older_version(&chunk, version);
            let len = chunk.len() as u64;
            let summed =
                [&bytes[32..40], &totals[0].to_le_bytes(), &len.to_le_bytes(), &chunk].concat();
            bytes.extend((len as u32).to_le_bytes());
            bytes.extend(crc32c::crc32c(&summed).to_le_bytes());
            bytes.extend(chunk);
            totals = [totals[0] + 1, totals[1] + len];
        }
    }
    let totals = totals.map(u64::to_le_bytes).concat();
    bytes.extend([[0; 4], crc32c::crc32c(&totals).to_le_bytes()].concat());
    bytes.extend(totals);
    disk.put(&name, &bytes);
}

/// The same chunk as an earlier release wrote it. For version 1, the chunk must have no times.
fn in_older_version(chunk: &[u8], version: u8) -> Vec<u8> {
    if version == 2 {
        return [&[version], &chunk[1..]].concat();
    }
    let mut reader = Reader::new(&chunk[1..]);
    let mut older = vec![version];
    let copy_number = |reader: &mut Reader<'_>, older: &mut Vec<u8>| {
        let number = reader.varint().unwrap();
        put_varint(older, number);
        number
    };
    let copy_id = |reader: &mut Reader<'_>, older: &mut Vec<u8>| {
        let len = copy_number(reader, older);
        older.extend(reader.bytes(len).unwrap());
    };
    for _user in 0..copy_number(&mut reader, &mut older) {
        copy_id(&mut reader, &mut older);
    }
    while !reader.is_at_end() {
        // The post and the kind. Then the number of entries, which version 1 does not shift.
        copy_id(&mut reader, &mut older);
        copy_id(&mut reader, &mut older);
        let entries = reader.varint().unwrap() >> 1;
        put_varint(&mut older, entries);
        for _entry in 0..entries {
            let has_length = copy_number(&mut reader, &mut older) & 1 == 1;
            if has_length {
                copy_number(&mut reader, &mut older);
            }
        }
    }
    older
}

fn set_version(bytes: &mut [u8], version: u8) {
    bytes[8] = version;
    let sum = crc32c::crc32c(&bytes[..60]);
    bytes[60..64].copy_from_slice(&sum.to_le_bytes());
}

fn change(disk: &MemoryDisk, name: &str, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = disk.bytes(name).unwrap();
    change(&mut bytes);
    disk.put(name, &bytes);
}

fn salvage(disk: &MemoryDisk) -> Salvage {
    let files = || -> Vec<_> {
        names(disk, "").into_iter().map(|name| (disk.bytes(&name), name)).collect()
    };
    let before = files();
    let salvage = Salvage::read(disk, Keys::for_tests(), NonZeroUsize::MIN).unwrap().unwrap();
    assert!(files() == before, "the folder has changed");
    salvage
}

/// Salvages the folder, and checks what must hold after any damage.
fn checked(History { disk, mut state, records }: History) -> Salvage {
    let salvage = salvage(&disk);
    let Salvage { damage, losses, .. } = &salvage;
    assert!(!state.merge(&salvage.state).0, "an entry was invented: {damage:?}");
    assert!(!losses.is_empty() || salvage.state.root_digest() == state.root_digest(), "{damage:?}");
    for (number, record) in (1..).zip(&records) {
        let mut begun = losses.iter().filter(|loss| loss.first <= number);
        if !begun.any(|loss| loss.records.is_none_or(|records| number < loss.first + records)) {
            assert_eq!(
                salvage.state.merge_delta(record),
                0,
                "record {number}: {damage:?} {losses:?}"
            );
        }
    }
    assert!(!damage.is_empty() || open(&disk).is_ok(), "only recovery finds the damage");
    salvage
}

proptest! {
    #[test]
    fn flipped_bits_cost_only_the_records_that_are_reported(
        snapshots in 0..4usize,
        version in 1..4u8,
        flips in prop::collection::vec((0..999usize, prop_oneof![0..800usize, 0..999_999usize]), 0..6),
    ) {
        let history = history(snapshots, version);
        let mut names = names(&history.disk, "");
        // That file is empty.
        names.retain(|name| !name.starts_with("newest-"));
        for (file, bit) in &flips {
            change(&history.disk, &names[file % names.len()], |bytes| {
                let at = bit / 8 % bytes.len();
                bytes[at] ^= 1 << (bit % 8);
            });
        }
        let salvage = checked(history);
        prop_assert!(!flips.is_empty() || salvage.damage.is_empty());
        if flips.len() < 2 {
            let lost = salvage.losses.iter().map(|loss| loss.records.unwrap_or(RECORDS as u64 + 1 - loss.first));
            prop_assert!(lost.sum::<u64>() <= flips.len() as u64, "{:?}", salvage.losses);
        }
    }

    #[test]
    fn overwritten_truncated_and_missing_files_cost_only_the_records_that_are_reported(
        snapshots in 0..4usize,
        version in 1..4u8,
        faults in prop::collection::vec((0..999usize, 0..99_999usize, 0..900usize), 1..6),
    ) {
        let history = history(snapshots, version);
        let last = names(&history.disk, ".log").pop().unwrap();
        for (file, at, len) in faults {
            let names = names(&history.disk, "");
            let name = &names[file % names.len()];
            // No other file tells that the last segment existed.
            if len % 3 == 0 && *name != last {
                history.disk.remove(name).unwrap();
                continue;
            }
            change(&history.disk, name, |bytes| {
                let at = at % (bytes.len() + 1);
                match len % 3 {
                    1 => bytes.truncate(at),
                    _ => bytes.iter_mut().skip(at).take(len).for_each(|byte| *byte = 0xa5),
                }
            });
        }
        checked(history);
    }
}

#[test]
fn a_damaged_snapshot_without_a_fallback_keeps_its_other_chunks() {
    for version in 1..=3 {
        let disk = MemoryDisk::default();
        let (mut journal, mut state, _) = open(&disk).unwrap();
        commit(&mut journal, &state, 0..400);
        let erased = Like::new("p", "like", "erased").unwrap().user;
        change_floor(&state, version, Floor::User(erased), FloorChange::Close, 1);
        snapshot(&mut journal, &disk, &state, version);
        for name in names(&disk, ".log") {
            disk.remove(&name).unwrap();
        }
        let name = names(&disk, ".snap").pop().unwrap();
        let intact = disk.bytes(&name).unwrap();
        for (at, len) in (0..intact.len()).step_by(37).zip([1, 1, 300].into_iter().cycle()) {
            let mut bytes = intact.clone();
            bytes.iter_mut().skip(at).take(len).for_each(|byte| *byte ^= 4);
            disk.put(&name, &bytes);
            let salvage = salvage(&disk);
            assert_eq!(salvage.losses[0].first, 1);
            assert!(!state.merge(&salvage.state).0, "version {version}, byte {at}");
            // The floors of users are first in a stream. They are last in an image, after the prefixes of all ids.
            let is_at_end = at + len > intact.len() - 330;
            let likes = salvage.state.totals().likes;
            assert!(likes >= 340 || version == 3 && is_at_end, "{version}, byte {at}: {likes}");
            assert!(
                salvage.state.is_erased(erased) || at < 300 || is_at_end,
                "{version}, byte {at}"
            );
        }
    }
}

#[test]
fn a_file_of_a_newer_release_is_not_taken_for_lost() {
    let disk = written(3);
    change(&disk, FIRST, |bytes| bytes[8] = 6);
    assert_holds_exactly(&salvage(&disk).state, 3);
    change(&disk, FIRST, |bytes| set_version(bytes, 6));
    let read = Salvage::read(&disk, Keys::for_tests(), NonZeroUsize::MIN);
    assert!(matches!(read, Err(JournalError::NewerFormat { found: 6, .. })));
}

#[test]
fn a_snapshot_of_another_store_is_not_merged() {
    let other = MemoryDisk::default();
    let state = state();
    let options = Options { new_store: StoreId([7; 16]), ..options() };
    let (mut journal, _) = Journal::open(other.clone(), options, &state).unwrap();
    commit(&mut journal, &state, 0..9);
    take_snapshot(&mut journal, &state);
    let disk = written(3);
    let name = names(&other, ".snap").pop().unwrap();
    disk.put(&name, &other.bytes(&name).unwrap());
    change(&disk, FIRST, |bytes| bytes.truncate(2_000));
    assert_holds_exactly(&salvage(&disk).state, 3);
}

/// A disk, or one of its files, that can't read the second sector of any file, and panics at every change.
#[derive(Clone)]
struct BadSector<T>(T);

impl<D: Disk> Disk for BadSector<D> {
    type File = BadSector<D::File>;

    fn open(&self, name: &str) -> io::Result<Self::File> {
        self.0.open(name).map(BadSector)
    }

    fn list(&self) -> io::Result<Vec<String>> {
        self.0.list()
    }

    fn create(&self, _: &str) -> io::Result<Self::File> {
        unreachable!()
    }

    fn rename(&self, _: &str, _: &str) -> io::Result<()> {
        unreachable!()
    }

    fn remove(&self, _: &str) -> io::Result<()> {
        unreachable!()
    }

    fn sync_folder(&self) -> io::Result<()> {
        unreachable!()
    }
}

impl<F: DiskFile> DiskFile for BadSector<F> {
    fn size(&self) -> io::Result<u64> {
        self.0.size()
    }

    fn read_at(&self, offset: u64, bytes: &mut [u8]) -> io::Result<()> {
        let is_bad = offset < 8_192 && offset + bytes.len() as u64 > 4_096;
        if is_bad { Err(io::Error::other("bad sector")) } else { self.0.read_at(offset, bytes) }
    }

    fn write_at(&mut self, _: u64, _: &[u8]) -> io::Result<()> {
        unreachable!()
    }

    fn sync(&self) -> io::Result<()> {
        unreachable!()
    }
}

#[test]
fn a_bad_sector_costs_only_its_records() {
    let disk = MemoryDisk::default();
    let state = state();
    let options = Options { segment_bytes: 64 << 10, ..options() };
    let (mut journal, _) = Journal::open(disk.clone(), options, &state).unwrap();
    commit(&mut journal, &state, 0..400);
    let salvage =
        Salvage::read(&BadSector(disk), Keys::for_tests(), NonZeroUsize::MIN).unwrap().unwrap();
    assert!(salvage.damage[0].contains("bad sector"), "{:?}", salvage.damage);
    let lost = salvage.losses[0].records.unwrap();
    assert!(lost < 100, "{lost}");
    assert_eq!(salvage.state.totals().likes, 400 - lost);
}
