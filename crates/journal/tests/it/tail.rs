//! Tests of reading a journal while it is written, and of the segments that are retained for that.

use std::assert_matches;
use std::time::Duration;

use likewise_journal::disk::memory::{Faults, MemoryDisk};
use likewise_journal::journal::{Durability, Journal, Options};
use likewise_journal::tail::{Bookmark, Size, TailError};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Like, UserId};
use likewise_state::removals::Removals;
use likewise_state::state::State;

use crate::{all_lost, commit, delta_of, names, options, state, take_snapshot};

const ALL: Size = Size { changes: usize::MAX, bytes: usize::MAX };

fn start(disk: &MemoryDisk, run: u64, now: u32) -> (Journal<MemoryDisk>, State) {
    let (keep_changes, durability) = (Duration::from_secs(100), Durability::Never);
    let (options, state) = (Options { run, now, keep_changes, durability, ..options() }, state());
    (Journal::open(disk.clone(), options, &state).unwrap().0, state)
}

/// The numbers of the users in all changes after a bookmark, read in excerpts of this size.
fn read(
    journal: &Journal<MemoryDisk>,
    mut from: Bookmark,
    size: Size,
) -> Result<Vec<usize>, TailError> {
    let mut numbers = Vec::new();
    while from.position.record < journal.tail().end().seen {
        let excerpt = journal.tail().read(from, size)?;
        assert!(excerpt.entries.len() <= size.changes);
        let users =
            excerpt.entries.likes().map(|(like, _)| like.user.as_str()[5..].parse::<usize>());
        numbers.extend(users.map(Result::unwrap));
        from = Bookmark { position: excerpt.next, ..journal.tail().end() };
    }
    Ok(numbers)
}

/// A journal with three snapshots at the times 1,000, 1,010 and 1,020, and the bookmarks before each.
fn with_retained(disk: &MemoryDisk) -> (Journal<MemoryDisk>, Vec<Bookmark>) {
    let ((mut journal, state), mut bookmarks) = (start(disk, 1, 1_000), Vec::new());
    for number in 0..3 {
        bookmarks.push(journal.tail().end());
        commit(&mut journal, &state, number..number + 1);
        journal.set_time(1_000 + 10 * number as u32);
        take_snapshot(&mut journal, &state);
    }
    (journal, bookmarks)
}

#[test]
fn excerpts_of_any_size_have_each_change_once_across_records_segments_and_restarts() {
    let disk = MemoryDisk::default();
    let (mut journal, state) = start(&disk, 1, 0);
    let begin = journal.tail().end();
    commit(&mut journal, &state, 0..200);
    // Larger than a segment, and than what a reader reads at once.
    journal.commit([&delta_of(200..210), &delta_of(210..5_000)]).unwrap();
    let (mut journal, state) = start(&disk, 2, 0);
    commit(&mut journal, &state, 5_000..5_100);
    for (changes, bytes) in [(7, usize::MAX), (1_000, 300), (usize::MAX, usize::MAX)] {
        let numbers = read(&journal, begin, Size { changes, bytes }).unwrap();
        assert_eq!(numbers, Vec::from_iter(0..5_100), "{changes} changes, {bytes} bytes");
    }
}

#[test]
fn a_reader_that_has_seen_lost_records_is_refused_although_their_numbers_return() {
    let disk = MemoryDisk::default();
    let (mut journal, state) = start(&disk, 1, 0);
    commit(&mut journal, &state, 0..1);
    journal.sync().unwrap();
    let durable = journal.tail().end();
    commit(&mut journal, &state, 1..2);
    let ahead = Bookmark { position: durable.position, ..journal.tail().end() };
    let (mut journal, state) = start(&all_lost(&disk), 2, 0);
    commit(&mut journal, &state, 7..9);
    assert_eq!(read(&journal, durable, ALL).unwrap(), [7, 8]);
    assert_matches!(read(&journal, ahead, ALL), Err(TailError::Diverged));
}

#[test]
fn damaged_runs_or_missing_removals_refuse_earlier_readers_and_lose_no_like() {
    let disk = MemoryDisk::default();
    let (mut journal, state) = start(&disk, 1, 0);
    let first = journal.tail().end();
    commit(&mut journal, &state, 0..3);
    disk.put("runs", &[1; 4_096]);
    let (mut journal, state) = start(&disk, 2, 0);
    assert_matches!(read(&journal, first, ALL), Err(TailError::Diverged));
    crate::assert_holds_exactly(&state, 3);
    let (second, mut incomplete) = (journal.tail().end(), Removals::default());
    incomplete.is_incomplete = true;
    journal.commit_with_removals([&delta_of([3])], [&incomplete]).unwrap();
    assert_matches!(read(&start(&disk, 7, 0).0, second, ALL), Err(TailError::Diverged));
}

#[test]
fn a_reader_of_an_empty_node_is_refused_once_the_node_has_adopted_an_image() {
    let disk = MemoryDisk::default();
    let of_empty_node = start(&disk, 1, 0).0.tail().end();
    let (mut journal, image) = start(&disk, 5, 0);
    assert!(journal.tail().read(of_empty_node, ALL).is_ok());
    image.merge_delta(&delta_of(0..3));
    journal.adopt(&image).unwrap();
    assert_matches!(journal.tail().read(of_empty_node, ALL), Err(TailError::Diverged));
    drop(journal);
    let (restarted, _) = start(&all_lost(&disk), 9, 0);
    assert_matches!(restarted.tail().read(of_empty_node, ALL), Err(TailError::Diverged));
}

#[test]
fn segments_are_retained_for_their_time_also_across_a_restart() {
    let disk = MemoryDisk::default();
    let (journal, bookmarks) = with_retained(&disk);
    assert_eq!((journal.stats().oldest_snapshot, journal.stats().oldest_file), (2, 0));
    let (mut journal, _) = start(&disk, 2, 1_099);
    assert_eq!(read(&journal, bookmarks[0], ALL).unwrap(), [0, 1, 2]);
    journal.set_time(1_100);
    journal.expire().unwrap();
    assert_matches!(read(&journal, bookmarks[0], ALL), Err(TailError::Expired));
    // This position is at the end of the segment that is gone.
    assert_eq!(read(&journal, bookmarks[1], ALL).unwrap(), [1, 2]);
    assert_eq!((journal.stats().oldest_file, journal.stats().retained_bytes), (1, 4_096));
    // A clock that has jumped back keeps nothing.
    let (journal, _) = start(&disk, 3, 500);
    assert_eq!((journal.stats().oldest_file, names(&disk, ".log").len()), (2, 2));
}

#[test]
fn retained_segments_give_way_before_and_when_the_disk_is_full() {
    for is_noticed_in_time in [true, false] {
        let disk = MemoryDisk::default();
        let (mut journal, _) = with_retained(&disk);
        let used = names(&disk, "").into_iter().map(|name| disk.bytes(&name).unwrap().len() as u64);
        disk.set_faults(Faults { bytes_max: Some(used.sum::<u64>() + 100), ..Faults::default() });
        match is_noticed_in_time {
            true => journal.expire().unwrap(),
            false => commit(&mut journal, &state(), 3..150),
        }
        assert_eq!(journal.stats().retained_bytes, 0);
    }
}

#[test]
fn a_recovery_notes_the_removals_of_an_erasure_that_a_crash_has_cut_off() {
    let disk = MemoryDisk::default();
    let (mut journal, state) = start(&disk, 1, 0);
    commit(&mut journal, &state, 0..2);
    let erased =
        state.change_floor(Floor::User(UserId::new("user-1").unwrap()), FloorChange::Close, 9);
    journal.commit([&state.delta_of(&[erased.entry.unwrap()])]).unwrap();
    let (_, recovered) = start(&disk, 2, 0);
    let removals = recovered.take_removals();
    assert_eq!(removals, state.take_removals());
    let id = state.like_id(Like::new("post-0", "like", "user-1").unwrap());
    assert_eq!(Vec::from_iter(removals.iter().map(|removal| removal.id)), [Some(id)]);
}

#[test]
fn a_draft_is_no_snapshot_until_the_journal_is_synced() {
    let disk = MemoryDisk::default();
    let (mut journal, state) = start(&disk, 1, 0);
    let job = journal.begin_snapshot().unwrap();
    commit(&mut journal, &state, 0..1);
    let draft = job.run(&state, || true).unwrap();
    assert_eq!(start(&all_lost(&disk), 2, 0).1.totals().likes, 0);
    journal.snapshot_written(draft).unwrap();
    assert_eq!(start(&all_lost(&disk), 2, 0).0.tail().end().seen, 2);
}
