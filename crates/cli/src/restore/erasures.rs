//! Finds the erasures that came after an earlier state. Going back in time must not bring back personal data, but it does undo
//! the later clears of users.

use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::floor::{Floor, is_closed};
use likewise_state::value::Value;

use crate::bulk::floors::scratch_state;
use crate::error::ClientError;
use crate::restore::sender::Visit;

/// The erasures among the entries that `read_later` finds. `read_state` finds the entries of the earlier state.
pub(super) fn find(
    read_later: impl FnOnce(&mut Visit<'_>) -> Result<(), ClientError>,
    read_state: impl FnOnce(&mut Visit<'_>) -> Result<(), ClientError>,
) -> Result<Delta, ClientError> {
    let mut candidates = Delta::default();
    read_later(&mut |entry, value| {
        if floor_of_erased_user(entry, value).is_some() {
            candidates.push(entry, value);
        }
        Ok(())
    })?;
    if candidates.entries().all(|(_, value)| is_closed(value.length())) {
        return Ok(candidates);
    }
    // A user who is open again may have been erased before the earlier state, or after it.
    let earlier = scratch_state();
    read_state(&mut |entry, value| {
        if floor_of_erased_user(entry, value).is_some() {
            earlier.merge_entry(entry, value, |_, _, _| {});
        }
        Ok(())
    })?;
    let mut erasures = Delta::default();
    for (entry, value) in candidates.entries() {
        let floor = floor_of_erased_user(entry, value).expect("each candidate is such a floor");
        if !earlier.is_only_cleared_by(floor, value.length()) {
            erasures.push(entry, value);
        }
    }
    Ok(erasures)
}

/// The floor, if the entry says that a user is erased, or was erased at some time.
const fn floor_of_erased_user(entry: Entry<'_>, value: Value) -> Option<Floor<'_>> {
    let was_erased = is_closed(value.length()) || value.length().is_past_first_generation();
    match entry {
        Entry::Floor(floor @ (Floor::User(_) | Floor::Pseudonym(..))) if was_erased => Some(floor),
        _ => None,
    }
}
