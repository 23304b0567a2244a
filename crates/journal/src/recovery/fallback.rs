//! If the newest snapshot is damaged, the older snapshot and the journal since have the same data.
//!
//! The damaged file is set aside under another name only after that recovery has succeeded. So a folder with further damage
//! stays as it is, for [`salvage`](crate::salvage). The file may have the ids of erased users. Therefore it keeps its
//! number, and is removed when a snapshot of that number would be.

use likewise_state::state::State;

use super::Recovery;
use crate::disk::Disk;
use crate::error::{JournalError, is_unreadable};
use crate::journal::{Journal, Options};
use crate::segment;
use crate::snapshot;
use crate::store::StoreId;

/// A snapshot that was set aside.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Damaged {
    /// The new name of the file.
    pub file: String,
    /// What is wrong, with the offset if that is known.
    pub problem: String,
}

impl<D: Disk> Journal<D> {
    /// Like [`Self::open`], but it does without the newest snapshot if that is damaged. A failed attempt leaves a part of
    /// the data in its state, so each attempt takes a new one from `empty_state`.
    ///
    /// # Errors
    /// Those of the first attempt.
    pub fn open_despite_damage(
        disk: &D,
        options: &Options,
        empty_state: impl Fn() -> State,
    ) -> Result<(Self, Recovery, State), JournalError> {
        let attempt = |skipped| {
            let state = empty_state();
            let (journal, report) = Self::recover(disk.clone(), options.clone(), &state, skipped)?;
            Ok((journal, report, state))
        };
        attempt(None).or_else(|error| {
            let Some((number, problem)) = damaged_snapshot(&error) else { return Err(error) };
            let Ok((journal, report, state)) = attempt(Some(number)) else { return Err(error) };
            let damaged = Some(Damaged { file: snapshot::damaged_name(number), problem });
            Ok((journal, Recovery { damaged, ..report }, state))
        })
    }
}

/// The number of the snapshot whose damage has caused an error, and what is wrong with it.
fn damaged_snapshot(error: &JournalError) -> Option<(u64, String)> {
    let (file, problem) = match error {
        JournalError::Corrupt { file, offset, found, .. } => {
            (file, format!("byte {offset}: {found}"))
        }
        JournalError::Io { file, source, .. } if is_unreadable(source) => {
            (file, source.to_string())
        }
        _ => return None,
    };
    Some((snapshot::number(file)?, problem))
}

/// Sets a damaged snapshot aside, after the journal has been replayed without it up to the segment `last_segment`.
pub(super) fn set_aside<D: Disk>(
    disk: &D,
    number: u64,
    store: StoreId,
    last_segment: u64,
) -> Result<(), JournalError> {
    let name = snapshot::name(number);
    // A journal that ends before the snapshot began has lost its last files, and the snapshot has their data.
    if let Ok(header) = snapshot::peek(disk, number, store)
        && last_segment < header.first_segment
    {
        return Err(segment::missing(header.first_segment));
    }
    let new_name = snapshot::damaged_name(number);
    let renamed = disk.rename(&name, &new_name).and_then(|()| disk.sync_folder());
    renamed.map_err(|error| JournalError::failed("rename", &name, error))
}
