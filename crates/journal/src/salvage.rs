//! Salvage: reads all that is readable in a damaged folder, and works out what is lost. It writes nothing.
//!
//! 1. The newest intact snapshot is the *base*. Without one, the base is the empty state before record 1.
//! 2. Every valid record since the base is merged. Records are numbered, so a gap in the numbers is a [`Loss`]. Damage
//!    that leaves no gap has cost nothing.
//! 3. After a loss, the valid chunks of newer snapshots are merged too, because they may hold the lost changes.
//!
//! Only bytes with a valid checksum are merged, so the state has no entry that the node never had.

use std::num::NonZeroUsize;
use std::ops::Range;

use likewise_state::state::{Keys, State};
use likewise_state::value::Time;

use crate::disk::{Disk, DiskFile};
use crate::error::JournalError;
use crate::header::{self, HEADER_BYTES};
use crate::snapshot::{self, Snapshot};
use crate::store::{self, STORE_NAME, StoreId};
use crate::{incarnation, newest, placement, recovery, segment, voter_state};

mod records;
mod chunks;

/// The unit in which a disk fails to read.
const SECTOR_BYTES: usize = 4 << 10;

/// What a folder holds, and what is wrong with it.
pub struct Salvage {
    /// All readable entries.
    pub state: State,
    /// The name of the node, unless the file `store` is damaged.
    pub node: Option<String>,
    /// What is wrong with the files, in at most four sentences for each file.
    pub damage: Vec<String>,
    /// The changes that `state` may lack, the oldest first.
    pub losses: Vec<Loss>,
}

/// Consecutive records that are unreadable and in no intact snapshot. A record can hold any change, deletions too.
///
/// Records have no times, so the period of a loss is estimated from the likes around the gap. Imported likes keep their old
/// times, and can make the period far too early.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Loss {
    /// The number of the first record.
    pub first: u64,
    /// How many records are lost. `None` at the end of the journal, where no later record tells.
    pub records: Option<u64>,
    /// The time of the last readable like before the loss.
    pub after: Option<Time>,
    /// The time of the first readable like after the loss.
    pub before: Option<Time>,
}

impl Loss {
    /// The image that a new node has copied from a peer is in no record, and counts as the record with this number.
    pub const IMAGE: u64 = 0;
}

impl Salvage {
    /// Reads a folder into a state with any `keys`. `None` if the folder has no journal and no snapshot. O(all files).
    ///
    /// # Errors
    /// If a file can't be opened, or is intact and from a newer release. Neither means that its data is lost.
    pub fn read<D: Disk>(
        disk: &D,
        keys: Keys,
        threads: NonZeroUsize,
    ) -> Result<Option<Self>, JournalError> {
        let mut names = recovery::list(disk)?;
        let (newest_segment, has_lost_end) = (newest::among(&names), newest::has_loss(&names));
        names.retain(|name| segment::number(name).or_else(|| snapshot::number(name)).is_some());
        if names.is_empty() {
            return Ok(None);
        }
        let (mut folder, node) = Folder::open(disk, names)?;
        let snapshots = folder.numbers(snapshot::number);
        let mut base: Option<(Snapshot, State)> = None;
        let mut damaged = Vec::new();
        for &number in snapshots.iter().rev() {
            let read = if base.is_some() {
                snapshot::verify(disk, number, folder.store)
            } else {
                let state = State::new(keys);
                let loaded = snapshot::load(disk, number, folder.store, threads, &state);
                loaded.map(|(snapshot, _)| base = Some((snapshot, state)))
            };
            if let Err(error) = read {
                if base.is_none() && !matches!(error, JournalError::StoreMismatch { .. }) {
                    damaged.push(number);
                }
                folder.report(error)?;
            }
        }
        let (base, state) = base.unzip();
        let state = state.unwrap_or_else(|| State::new(keys));
        let mut losses = records::merge(&mut folder, base, newest_segment, &state)?;
        if has_lost_end {
            folder.damage.push("an earlier start has found the newest segment missing".to_owned());
        }
        // If segment 1 is gone and no record of it is missed, the journal began with an image.
        let lacks_beginning = base.is_none()
            && folder.numbers(segment::number).first().is_some_and(|&first| first > 1);
        if lacks_beginning && losses.first().is_none_or(|loss| loss.first > 1) {
            losses.insert(
                0,
                Loss { first: Loss::IMAGE, records: Some(1), after: None, before: None },
            );
        }
        if !losses.is_empty() {
            for number in damaged {
                chunks::merge(&mut folder, number, &state)?;
            }
        }
        state.settle();
        Ok(Some(Self { state, node, damage: folder.damage, losses }))
    }
}

/// A folder that is being read.
struct Folder<'a, D> {
    disk: &'a D,
    /// The segments and snapshots.
    names: Vec<String>,
    store: StoreId,
    damage: Vec<String>,
}

impl<'a, D: Disk> Folder<'a, D> {
    /// Checks the small files. Also returns the name of the node.
    fn open(disk: &'a D, names: Vec<String>) -> Result<(Self, Option<String>), JournalError> {
        // The checksums of records depend on the store id. Every header has a copy of the id.
        let heads = names.iter().map(|name| head(disk, name)).collect::<Result<Vec<_>, _>>()?;
        let best = heads.iter().max_by_key(|head| header::is_intact(head));
        let copy = header::store(best.expect("the folder has files"));
        let mut damage = Vec::new();
        let (store, node) = match store::read(disk) {
            Ok(store) => (store.id, Some(store.node)),
            Err(_) => {
                damage.push(format!("the file `{STORE_NAME}` is missing or unreadable"));
                (copy, None)
            }
        };
        let errors = [
            incarnation::read(disk).err(),
            voter_state::FILE.read_opaque(disk, store).err(),
            placement::FILE.read_opaque(disk, store).err(),
        ];
        damage.extend(errors.iter().flatten().map(ToString::to_string));
        Ok((Self { disk, names, store, damage }, node))
    }

    /// The numbers of the files of one kind, in ascending order.
    fn numbers(&self, number: fn(&str) -> Option<u64>) -> Vec<u64> {
        let mut numbers: Vec<u64> = self.names.iter().filter_map(|name| number(name)).collect();
        numbers.sort_unstable();
        numbers
    }

    /// Notes what is wrong with a segment or a snapshot. Returns the error if the file is from a newer release.
    fn report(&mut self, error: JournalError) -> Result<(), JournalError> {
        self.damage.push(match &error {
            JournalError::NewerFormat { file, .. } => {
                if header::is_intact(&head(self.disk, file)?) {
                    return Err(error);
                }
                format!("{file} is damaged at byte 8, or is from a newer release")
            }
            // Without the remedy, which is to salvage.
            JournalError::Corrupt { file, offset, found, .. } => {
                format!("{file} is damaged at byte {offset}: {found}")
            }
            _ => error.to_string(),
        });
        Ok(())
    }

    /// Reads up to `bytes_max` of a file. Bad sectors become ones, because zeros would look like unused space.
    fn load(&mut self, name: &str, bytes_max: u64) -> Result<Vec<u8>, JournalError> {
        let failed = |error| JournalError::failed("read", name, error);
        let file = self.disk.open(name).map_err(failed)?;
        let mut bytes = vec![0; file.size().map_err(failed)?.min(bytes_max) as usize];
        if let Err(error) = file.read_at(0, &mut bytes) {
            self.damage.push(format!("the disk can't read all of {name}: {error}"));
            for (index, sector) in bytes.chunks_mut(SECTOR_BYTES).enumerate() {
                if file.read_at((index * SECTOR_BYTES) as u64, sector).is_err() {
                    sector.fill(0xff);
                }
            }
        }
        Ok(bytes)
    }

    /// Notes the ranges of a file that were skipped.
    fn report_skipped(&mut self, name: &str, skipped: &[Range<usize>]) {
        if let Some(Range { start, .. }) = skipped.first() {
            let bytes: usize = skipped.iter().map(Range::len).sum();
            self.damage
                .push(format!("{name} has {bytes} unreadable bytes, the first at byte {start}"));
        }
    }
}

/// The bytes of the header of a file, or zeros if they are unreadable.
fn head<D: Disk>(disk: &D, name: &str) -> Result<[u8; HEADER_BYTES], JournalError> {
    let file = disk.open(name).map_err(|error| JournalError::failed("read", name, error))?;
    let mut head = [0; HEADER_BYTES];
    Ok(if file.read_at(0, &mut head).is_ok() { head } else { [0; HEADER_BYTES] })
}
