//! Finds the valid records in damaged segments, and the gaps between their numbers.

use std::ops::Range;

use likewise_state::delta::Delta;
use likewise_state::state::State;
use likewise_state::value::Time;

use super::{Folder, Loss};
use crate::disk::Disk;
use crate::error::JournalError;
use crate::header::HEADER_BYTES;
use crate::limits::{SEGMENT_BYTES_MAX, SEGMENT_BYTES_MIN};
use crate::record::{ALIGNMENT, Record, Seed};
use crate::segment;
use crate::snapshot::{self, Snapshot};

/// Checks all segments, merges the records since `base`, and returns the gaps among these. The folder has noted that
/// `newest_segment` has begun.
pub(super) fn merge<D: Disk>(
    folder: &mut Folder<'_, D>,
    base: Option<Snapshot>,
    newest_segment: u64,
    state: &State,
) -> Result<Vec<Loss>, JournalError> {
    let first_needed = base.map_or(1, |base| base.first_segment);
    // The first segment of a snapshot had its header before the snapshot began.
    let snapshots = folder.numbers(snapshot::number).into_iter();
    let snapshots =
        snapshots.filter_map(|number| snapshot::peek(folder.disk, number, folder.store).ok());
    let last_begun = snapshots.map(|snapshot| snapshot.first_segment).max().unwrap_or(0);
    let last_needed = last_begun.max(newest_segment);
    let next = base.map_or(1, |base| base.first_sequence);
    let mut replay = Replay { state, next, time: None, is_end_lost: false, losses: Vec::new() };
    let numbers = folder.numbers(segment::number);
    let mut expected = numbers.first().map_or(first_needed, |&first| first.min(first_needed));
    for &number in &numbers {
        // Without a base, the first segments are not missing by accident: the node removed them after its snapshots.
        if number > expected && (base.is_some() || expected > 1 || last_begun == 0) {
            folder.damage.push(format!("{} is missing", segment::name(expected)));
        }
        replay.is_end_lost |= number > expected;
        expected = number.saturating_add(1);
        let name = segment::name(number);
        let bytes = folder.load(&name, SEGMENT_BYTES_MAX)?;
        // A power cut can leave the last segment without a header.
        let may_be_unused = Some(&number) == numbers.last() && number > last_needed;
        if may_be_unused && bytes.len() as u64 >= SEGMENT_BYTES_MIN && segment::is_zero(&bytes) {
            break;
        }
        let header = segment::header(&bytes, &name, folder.store, number);
        if let Ok(header) = &header {
            replay.reach(header.first);
        }
        let skipped = replay.segment(&bytes, Seed::new(folder.store, number));
        if let Err(error) = header {
            // Only a valid header proves that the file has its full size.
            replay.is_end_lost = true;
            folder.report(error)?;
        }
        folder.report_skipped(&name, &skipped);
    }
    if expected <= last_needed.max(first_needed) {
        folder.damage.push(format!("{} is missing", segment::name(expected)));
        replay.is_end_lost = true;
    }
    if replay.is_end_lost {
        replay.lose(None);
    }
    Ok(replay.losses)
}

struct Replay<'a> {
    state: &'a State,
    /// The number of the first record that is neither in the state nor known to be lost.
    next: u64,
    /// The time of the last like so far.
    time: Option<Time>,
    /// Whether something was unreadable since the last valid record or header.
    is_end_lost: bool,
    losses: Vec<Loss>,
}

impl Replay<'_> {
    /// Merges the valid records of a segment. Returns the ranges that hold something else.
    fn segment(&mut self, bytes: &[u8], seed: Seed) -> Vec<Range<usize>> {
        let used = segment::used(bytes);
        let mut skipped: Vec<Range<usize>> = Vec::new();
        let mut offset = HEADER_BYTES;
        let mut previous = 0;
        while offset < used {
            let found = decode(&bytes[offset..], seed);
            if let Some((record, deltas)) = found.filter(|(record, _)| record.sequence > previous) {
                self.record(record.sequence, &deltas);
                previous = record.sequence;
                offset += record.size();
                continue;
            }
            // The length of a damaged record can be wrong, so the next record can begin anywhere.
            self.is_end_lost = true;
            match skipped.last_mut() {
                Some(range) if range.end == offset => range.end += ALIGNMENT,
                _ => skipped.push(offset..offset + ALIGNMENT),
            }
            offset += ALIGNMENT;
        }
        skipped
    }

    fn record(&mut self, sequence: u64, deltas: &[Delta]) {
        self.reach(sequence);
        if sequence == self.next {
            self.state.merge_deltas(deltas);
            self.next = sequence.saturating_add(1);
        }
        let time =
            deltas.iter().flat_map(Delta::entries).filter_map(|(_, value)| value.at()).last();
        if time.is_some() {
            self.time = time;
            for loss in self.losses.iter_mut().rev().take_while(|loss| loss.before.is_none()) {
                loss.before = time;
            }
        }
    }

    /// A valid record or header shows that the journal continues with this number.
    fn reach(&mut self, sequence: u64) {
        self.is_end_lost = false;
        if sequence > self.next {
            self.lose(Some(sequence - self.next));
            self.next = sequence;
        }
    }

    fn lose(&mut self, records: Option<u64>) {
        self.losses.push(Loss { first: self.next, records, after: self.time, before: None });
    }
}

/// The record at the start of `bytes` and its deltas, if all of them are valid.
fn decode(bytes: &[u8], seed: Seed) -> Option<(Record<'_>, Vec<Delta>)> {
    let record = Record::read(bytes, seed).ok()?;
    let deltas = record.deltas().map(|delta| Delta::decode_stored(delta.ok()?.to_vec()).ok());
    Some((record, deltas.collect::<Option<_>>()?))
}
