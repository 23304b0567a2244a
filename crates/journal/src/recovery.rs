//! Recovery: loads the newest snapshot, then replays all records since it was started.
//!
//! Damaged data is never skipped silently. Recovery drops only a *torn end*: the invalid bytes that a power cut leaves
//! at the end of the last segment, from commits that were not synced. The report mentions those bytes.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::sync::Arc;

use likewise_state::delta::Delta;
use likewise_state::state::State;

use crate::disk::{Disk, DiskFile};
use crate::error::{Corruption, JournalError};
use crate::header::{self, u32_at};
use crate::incarnation;
use crate::journal::{Active, Journal, Options, begin};
use crate::limits::{PIECE_BYTES, SEGMENT_BYTES_MAX, SEGMENT_BYTES_MIN, SNAPSHOTS_KEPT};
use crate::newest;
use crate::parallel;
use crate::placement::{self, PLACEMENT_NAME};
use crate::record::{Builder, Seed};
use crate::runs::Runs;
use crate::segment::{self, Contents, End, SEGMENT, Segment, SpareJob};
use crate::snapshot::{self, Snapshot};
use crate::stats::Stats;
use crate::store::{self, STORE_NAME, StoreFile, StoreId};
use crate::tail::{Extent, SharedExtent};
use crate::voter_state::{self, VOTER_STATE_NAME};

mod fallback;

pub use fallback::Damaged;

/// The report of a recovery.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovery {
    /// The id of the store.
    pub store: StoreId,
    /// The name of the node that the store belongs to.
    pub node: String,
    /// How often the store has been started, including this time.
    pub incarnation: u64,
    /// Whether the store is new.
    pub created: bool,
    /// The file name of the snapshot that was loaded.
    pub snapshot: Option<String>,
    /// The number of entries in the snapshot.
    pub snapshot_entries: u64,
    /// The number of replayed records.
    pub records: u64,
    /// The number of entries in these records, including those that the snapshot already had.
    pub record_entries: u64,
    /// The size of these records in bytes.
    pub journal_bytes: u64,
    /// The state that [`Journal::write_voter_state`] has last written.
    pub voter_state: Option<Vec<u8>>,
    /// What [`Journal::write_placement`] has last written.
    pub placement: Option<Vec<u8>>,
    /// The data that was dropped because it was never acknowledged. The node logs it.
    pub torn: Option<Torn>,
    /// The damaged snapshot that the recovery has done without. The node logs it.
    pub damaged: Option<Damaged>,
}

/// The torn end of a segment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Torn {
    /// The file.
    pub file: String,
    /// The offset of the end of the last complete record.
    pub offset: u64,
    /// The bytes after it, without the zeros at the end of the file.
    pub bytes: u64,
    /// What is wrong with them.
    pub found: Corruption,
}

impl<D: Disk> Journal<D> {
    /// Opens the store in a folder, or creates one in an empty folder, and merges its data into `state`. O(newest
    /// snapshot and the records since).
    ///
    /// # Errors
    /// If a file is damaged, missing, from another store or from a newer release, or if the disk fails. `state` can
    /// then have a part of the data, and must not be used. The journal and the snapshots are unchanged.
    pub fn open(
        disk: D,
        options: Options,
        state: &State,
    ) -> Result<(Self, Recovery), JournalError> {
        Self::recover(disk, options, state, None)
    }

    /// Opens the store as if it did not have the `damaged` snapshot, and then sets that one aside.
    fn recover(
        disk: D,
        options: Options,
        state: &State,
        damaged: Option<u64>,
    ) -> Result<(Self, Recovery), JournalError> {
        let (mut names, mut report) = open_store(&disk, &options)?;
        // A snapshot that was set aside keeps its number.
        let numbers = names.iter().filter_map(|name| snapshot::number_of_any(name));
        let (store, snapshot_number) = (report.store, numbers.max().unwrap_or(0));
        names.retain(|name| damaged.is_none_or(|number| *name != snapshot::name(number)));
        state.begin_recovery();
        let snapshots = load_snapshots(&disk, &names, options.threads, state, &mut report)?;
        let newest = snapshots.last();
        let last_begun = newest::among(&names);
        let last_present = names.iter().filter_map(|name| segment::number(name)).max();
        let has_lost_end =
            accept_lost_end(&disk, &names, &options, last_present.unwrap_or(0) < last_begun)?;
        let replay = Replay {
            disk: &disk,
            state,
            names: &names,
            first_segment: newest.map_or(1, |snapshot| snapshot.first_segment),
            sequence: newest.map_or(1, |snapshot| snapshot.first_sequence),
            from_snapshot: newest.is_some(),
            last_needed: if has_lost_end { 0 } else { last_begun },
            threads: options.threads,
            now: options.now,
        };
        let (active, sequence) = if has_lost_end && last_present < Some(replay.first_segment) {
            replay.begin_anew(&options, store)?
        } else {
            replay.run(&mut report)?
        };
        if let Some(number) = damaged {
            fallback::set_aside(&disk, number, store, active.number)?;
        }
        state.end_recovery(snapshot_number);
        let damaged_snapshots = damaged.is_some().into();
        let stats =
            Stats { journal_bytes: report.journal_bytes, damaged_snapshots, ..Stats::default() };
        let mut journal = Self {
            disk,
            options,
            store,
            active,
            sequence,
            unsynced: 0,
            spare: None,
            spares_made: 0,
            poison: None,
            has_lost_end,
            has_shrunk: false,
            is_filling: false,
            record: Builder::default(),
            snapshots,
            snapshot_number,
            extent: SharedExtent::default(),
            stats,
        };
        journal.begin_run()?;
        Ok((journal, report))
    }

    /// Prepares a recovered journal for new records and for readers.
    fn begin_run(&mut self) -> Result<(), JournalError> {
        let Self { disk, store, active, .. } = &*self;
        let segments = segment::list(disk, *store, active.number);
        if segments.is_empty() {
            return Err(segment::missing(active.number));
        }
        newest::note(disk, active.number)?;
        // The earlier runs would seem to have all their records, so a proof or a cursor would pass by mistake.
        let earlier = if self.has_lost_end { Runs::default() } else { Runs::read(disk, *store) };
        let runs = earlier.begin(disk, *store, self.options.run, self.sequence)?;
        let newest_snapshot = self.snapshots.last().copied();
        let active_file = active.file.second_handle().map(Arc::new);
        *self.extent.lock() =
            Extent { segments, end: self.end(), runs, newest_snapshot, active_file };
        if self.active.version < SEGMENT.version {
            self.end_older_segment()?;
        }
        self.remove_surplus()
    }
}

/// Reads the small files of a store, or creates the store. Returns the names of all files, and the beginning of the report.
fn open_store<D: Disk>(
    disk: &D,
    options: &Options,
) -> Result<(Vec<String>, Recovery), JournalError> {
    store::check_node(&options.node)?;
    let mut names = list(disk)?;
    remove_temporary(disk, &mut names)?;
    let created = !names.iter().any(|name| name == STORE_NAME);
    if created {
        create(disk, &names, options)?;
        names = list(disk)?;
    }
    let StoreFile { id: store, node } = store::read(disk)?;
    if node != options.node && !options.keeps_node {
        return Err(JournalError::NodeMismatch { found: node, expected: options.node.clone() });
    }
    let report = Recovery {
        store,
        node,
        incarnation: incarnation::advance(disk)?,
        created,
        snapshot: None,
        snapshot_entries: 0,
        records: 0,
        record_entries: 0,
        journal_bytes: 0,
        voter_state: voter_state::FILE.read_opaque(disk, store)?,
        placement: placement::FILE.read_opaque(disk, store)?,
        torn: None,
        damaged: None,
    };
    Ok((names, report))
}

/// The names of all files in the data folder.
pub(crate) fn list<D: Disk>(disk: &D) -> Result<Vec<String>, JournalError> {
    disk.list().map_err(|error| JournalError::failed("list", "the data folder", error))
}

/// Removes temporary files of an earlier process, but no files of other programs.
fn remove_temporary<D: Disk>(disk: &D, names: &mut Vec<String>) -> Result<(), JournalError> {
    let ours = |name: &str| {
        name.strip_suffix(".tmp").is_some_and(|name| {
            [STORE_NAME, VOTER_STATE_NAME, PLACEMENT_NAME].contains(&name)
                || name.starts_with("spare-")
                || snapshot::number(name).is_some()
        })
    };
    for name in names.iter().filter(|name| ours(name)) {
        disk.remove(name).map_err(|error| JournalError::failed("remove", name, error))?;
    }
    names.retain(|name| !ours(name));
    Ok(())
}

/// Creates a new store: first segment 1, then the file `store`. So a store without its first segment is always an
/// error. If an earlier attempt stopped in between, it starts again.
fn create<D: Disk>(disk: &D, names: &[String], options: &Options) -> Result<(), JournalError> {
    let first = segment::name(1);
    for name in names {
        let is_unused = *name == first && {
            let mut bytes = Vec::new();
            segment::load(disk, name, &mut bytes)?;
            segment::is_zero(&bytes)
        };
        let ours = segment::number(name).is_some() || snapshot::number(name).is_some();
        if ours && !is_unused {
            return Err(JournalError::StoreMissing { file: name.clone() });
        }
    }
    for name in
        names.iter().filter(|name| newest::number(name).is_some() || *name == newest::LOSS_NAME)
    {
        disk.remove(name).map_err(|error| JournalError::failed("remove", name, error))?;
    }
    let (name, _) = make_first_spare(disk, options)?;
    let named = disk.rename(&name, &first).and_then(|()| disk.sync_folder());
    named.map_err(|error| JournalError::failed("create", &first, error))?;
    store::create(disk, options.new_store, &options.node)
}

/// Whether the journal opens although it has lost its end, just now or before an earlier start that has not refilled it.
fn accept_lost_end<D: Disk>(
    disk: &D,
    names: &[String],
    options: &Options,
    is_end_missing: bool,
) -> Result<bool, JournalError> {
    if newest::has_loss(names) {
        return if options.accepts_lost_end { Ok(true) } else { Err(JournalError::EndLost) };
    }
    let is_accepted = is_end_missing && options.accepts_lost_end;
    if is_accepted {
        newest::note_loss(disk)?;
    }
    Ok(is_accepted)
}

/// Makes a file of zeros that can become a segment. Returns its name and its size.
fn make_first_spare<D: Disk>(disk: &D, options: &Options) -> Result<(String, u64), JournalError> {
    let bytes = options.segment_bytes.clamp(SEGMENT_BYTES_MIN, SEGMENT_BYTES_MAX);
    let name = "spare-0000000000.tmp".to_owned();
    SpareJob { disk: disk.clone(), name: name.clone(), bytes }.run()?;
    Ok((name, bytes))
}

/// Loads the newest snapshot and checks the headers of older ones. Returns the valid ones, the oldest first.
fn load_snapshots<D: Disk>(
    disk: &D,
    names: &[String],
    threads: NonZeroUsize,
    state: &State,
    report: &mut Recovery,
) -> Result<Vec<Snapshot>, JournalError> {
    let mut numbers: Vec<u64> = names.iter().filter_map(|name| snapshot::number(name)).collect();
    numbers.sort_unstable();
    let Some(newest_number) = numbers.pop() else { return Ok(Vec::new()) };
    let (newest, entries) = snapshot::load(disk, newest_number, report.store, threads, state)?;
    report.snapshot = Some(snapshot::name(newest_number));
    report.snapshot_entries = entries;
    let mut kept = vec![newest];
    while let (Some(number), true) = (numbers.pop(), kept.len() < SNAPSHOTS_KEPT) {
        // A damaged older snapshot is ignored, and removed after the next snapshot. An older snapshot that begins at a later
        // segment than the newest must be damaged too. Keeping it would remove segments that the newest snapshot needs.
        let older = snapshot::peek(disk, number, report.store).ok();
        kept.extend(older.filter(|older| older.first_segment <= newest.first_segment));
    }
    kept.reverse();
    Ok(kept)
}

/// Replays the segments.
struct Replay<'a, D> {
    disk: &'a D,
    state: &'a State,
    names: &'a [String],
    first_segment: u64,
    sequence: u64,
    from_snapshot: bool,
    /// The journal must reach at least this segment, which must have a header.
    last_needed: u64,
    threads: NonZeroUsize,
    now: u32,
}

impl<D: Disk> Replay<'_, D> {
    /// Replays all segments. Returns the last one, ready for new records, and the next sequence number.
    fn run(mut self, report: &mut Recovery) -> Result<(Active<D::File>, u64), JournalError> {
        let numbered = self.names.iter().filter_map(|name| Some((segment::number(name)?, name)));
        let segments: BTreeMap<u64, &String> =
            numbered.filter(|&(number, _)| number >= self.first_segment).collect();
        for (expected, &number) in (self.first_segment..).zip(segments.keys()) {
            if number != expected {
                return Err(segment::missing(expected));
            }
        }
        let mut bytes = Vec::new();
        let mut active = None;
        let last = segments.keys().next_back().copied();
        if let Some(last) = last.filter(|&last| last < self.last_needed) {
            return Err(segment::missing(last + 1));
        }
        for (number, name) in segments {
            let file = segment::load(self.disk, name, &mut bytes)?;
            let is_last = Some(number) == last;
            if is_last && self.is_unused(&bytes, number) {
                active = Some(self.begin(file, number, bytes.len() as u64, report.store)?);
                break;
            }
            let contents =
                Contents { file: name, bytes: &bytes, seed: Seed::new(report.store, number) };
            let end = self.segment(&contents, number, is_last, report)?;
            if is_last {
                active = Some(rewrite(file, number, &bytes, &end, name)?);
            }
        }
        let missing = || segment::missing(self.first_segment);
        Ok((active.ok_or_else(missing)?, self.sequence))
    }

    /// Replaces the first segment after the snapshot by an empty one, because that segment and all later ones are gone. The
    /// file gets its name last, so a crash leaves no segment without a header.
    fn begin_anew(
        self,
        options: &Options,
        store: StoreId,
    ) -> Result<(Active<D::File>, u64), JournalError> {
        let (spare, bytes) = make_first_spare(self.disk, options)?;
        let name = segment::name(self.first_segment);
        let failed = |error| JournalError::failed("create", &name, error);
        let file = self.disk.open(&spare).map_err(failed)?;
        let active = self.begin(file, self.first_segment, bytes, store)?;
        self.disk.rename(&spare, &name).and_then(|()| self.disk.sync_folder()).map_err(failed)?;
        Ok((active, self.sequence))
    }

    /// Whether the last file was renamed to a segment, but has no header because of a power cut. This can't be the
    /// first file that a snapshot needs, because its header was durable before the snapshot began. Nor can it be a file that
    /// was noted as the [newest].
    fn is_unused(&self, bytes: &[u8], number: u64) -> bool {
        let may_be =
            (number > self.first_segment || !self.from_snapshot) && number > self.last_needed;
        let Some((head, rest)) = bytes.split_first_chunk() else { return false };
        let torn = !header::is_intact(head);
        let whole = bytes.len() as u64 >= SEGMENT_BYTES_MIN;
        may_be && whole && segment::is_zero(rest) && (torn || segment::is_zero(head))
    }

    fn begin(
        &self,
        file: D::File,
        number: u64,
        bytes: u64,
        store: StoreId,
    ) -> Result<Active<D::File>, JournalError> {
        let segment = Segment { number, first: self.sequence, bytes, closed: 0, snapshot: 0 };
        begin(file, store, segment, self.now)
            .map_err(|error| JournalError::failed("begin", &segment::name(number), error))
    }

    /// Merges the records of one segment.
    fn segment(
        &mut self,
        contents: &Contents<'_>,
        number: u64,
        is_last: bool,
        report: &mut Recovery,
    ) -> Result<End, JournalError> {
        let header = segment::header(contents.bytes, contents.file, report.store, number)?;
        // A segment whose last records were zeroed looks complete by itself. Only the gap to the next header shows the loss.
        if header.first != self.sequence {
            let (what, found, expected) =
                ("number of the first record", header.first, self.sequence);
            return Err(contents.corrupt(40, Corruption::Number { what, found, expected }));
        }
        let mut deltas = Vec::new();
        let end = contents.records(header.first, |offset, record| {
            report.records += 1;
            report.journal_bytes += record.size() as u64;
            for delta in record.deltas() {
                deltas.push((offset, delta.map_err(|found| contents.corrupt(offset, found))?));
            }
            Ok(())
        })?;
        report.record_entries +=
            parallel::sum(self.threads, pieces(&deltas).into_iter(), |deltas| {
                merge(contents, deltas, self.state)
            })?;
        self.sequence = end.sequence;
        if let Some(found) = end.found.clone() {
            if !is_last || !contents.is_torn(&end) {
                return Err(contents.corrupt(end.offset, found));
            }
            let offset = end.offset as u64;
            let bytes = segment::used(contents.bytes) as u64 - offset;
            report.torn = Some(Torn { file: contents.file.to_owned(), offset, bytes, found });
        }
        Ok(end)
    }
}

/// Splits deltas, which have the offsets of their records, into pieces for [`merge`]. They are large enough for the
/// state to prefetch, and small enough to keep all threads busy.
fn pieces<'a>(deltas: &'a [(usize, &'a [u8])]) -> Vec<&'a [(usize, &'a [u8])]> {
    let mut bytes = 0;
    let is_same_piece = |_: &(usize, &[u8]), (_, next): &(usize, &[u8])| {
        bytes += next.len();
        let is_full = bytes >= PIECE_BYTES;
        bytes = if is_full { 0 } else { bytes };
        !is_full
    };
    deltas.chunk_by(is_same_piece).collect()
}

/// Merges some deltas and returns the number of their entries.
fn merge(
    contents: &Contents<'_>,
    deltas: &[(usize, &[u8])],
    state: &State,
) -> Result<u64, JournalError> {
    let decoded = deltas.iter().map(|&(offset, delta)| {
        Delta::decode_stored(delta.to_vec())
            .map_err(|error| contents.corrupt(offset, Corruption::Content(error)))
    });
    let deltas = decoded.collect::<Result<Vec<Delta>, _>>()?;
    state.merge_deltas(&deltas);
    Ok(deltas.iter().map(|delta| delta.len() as u64).sum())
}

/// Rewrites the last segment and makes it durable, so that it can take new records.
///
/// An earlier process may have failed to sync its records. They were then read from the page cache, and only a new
/// write brings them to the disk. A torn end is overwritten with zeros. The rewrite needs no additional space, and a
/// power cut during it leaves the old data, or less of the torn end.
fn rewrite<F: DiskFile>(
    mut file: F,
    number: u64,
    bytes: &[u8],
    end: &End,
    name: &str,
) -> Result<Active<F>, JournalError> {
    let mut write = || {
        file.write_at(0, &bytes[..end.offset])?;
        if end.found.is_some() {
            file.write_at(end.offset as u64, &vec![0; bytes.len() - end.offset])?;
        }
        file.sync()
    };
    write().map_err(|error| JournalError::failed("rewrite", name, error))?;
    let (version, offset) = (u32_at(bytes, 8), end.offset as u64);
    Ok(Active { file, version, number, bytes: bytes.len() as u64, offset })
}
