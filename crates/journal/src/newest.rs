//! The file `newest-0000000007`, which names the newest segment that has begun.
//!
//! The segments show a gap among themselves, but nothing in them shows that the last one is gone. This file does. It is empty,
//! and has the number in its name. So it can't be torn, and it moves on by a rename, which needs no space.
//!
//! The file gets a number only after the header of that segment is durable. So it may lag behind, after a power cut or after
//! a release that does not know it, but it is never ahead. Only a journal that ends before that segment has lost something.
//!
//! A node with a backup opens such a journal, which then gets a new end. The empty file `lost-end` keeps the loss known until
//! the node has merged its backup.

use std::io;

use crate::disk::Disk;
use crate::error::JournalError;
use crate::header::number_in;

/// The file that says that the journal has lost its end, and has not been refilled.
pub(crate) const LOSS_NAME: &str = "lost-end";

fn name(number: u64) -> String {
    format!("newest-{number:010}")
}

pub(crate) fn number(name: &str) -> Option<u64> {
    number_in(name, "newest-", "")
}

/// The newest segment that has begun, according to the names of a folder's files. It is 0 if they don't tell.
pub(crate) fn among(names: &[String]) -> u64 {
    names.iter().filter_map(|name| number(name)).max().unwrap_or(0)
}

/// Whether the names of a folder's files have the note of a loss.
pub(crate) fn has_loss(names: &[String]) -> bool {
    names.iter().any(|name| name == LOSS_NAME)
}

/// Notes durably that the journal has lost its end.
pub(crate) fn note_loss<D: Disk>(disk: &D) -> Result<(), JournalError> {
    let noted = disk.create(LOSS_NAME).and_then(|_| disk.sync_folder());
    noted.map_err(|error| JournalError::failed("create", LOSS_NAME, error))
}

/// Removes that note durably.
pub(crate) fn forget_loss<D: Disk>(disk: &D) -> Result<(), JournalError> {
    let removed = disk.remove(LOSS_NAME).and_then(|()| disk.sync_folder());
    removed.map_err(|error| JournalError::failed("remove", LOSS_NAME, error))
}

/// Notes durably that this segment is the newest. On a full disk, or without a file descriptor, the note lags behind until the
/// next segment or start, because that must not stop a commit.
pub(crate) fn note<D: Disk>(disk: &D, segment: u64) -> Result<(), JournalError> {
    let name = name(segment);
    match move_to(disk, &name).map_err(|error| JournalError::failed("write", &name, error)) {
        Err(error) if error.is_transient() => Ok(()),
        noted => noted,
    }
}

fn move_to<D: Disk>(disk: &D, name: &str) -> io::Result<()> {
    let mut notes = disk.list()?;
    notes.retain(|note| number(note).is_some());
    if notes == [name] {
        return Ok(());
    }
    if notes.is_empty() {
        disk.create(name)?;
    }
    // A folder has several such files only if the files of a copy were put into it.
    for note in notes.iter().filter(|&note| note != name) {
        disk.rename(note, name)?;
    }
    disk.sync_folder()
}
