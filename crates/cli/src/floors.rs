//! Reads the clears and deletions of a cluster from a backup.

use likewise_state::digest::DigestKey;
use likewise_state::state::{Keys, State};
use likewise_state::table_key::TableKey;

use crate::backup_reader::for_each_entry;
use crate::client::Client;
use crate::error::ClientError;

/// A state that has all floors of the cluster, and no likes.
pub(crate) fn download(client: &Client) -> Result<State, ClientError> {
    let floors = scratch_state();
    let name = format!("from {}", client.url());
    for_each_entry(&name, client.temporary_backup()?, |entry, value| {
        if entry.like().is_none() {
            floors.merge_entry(entry, value, |_, _, _| {});
        }
        Ok(())
    })?;
    Ok(floors)
}

/// An empty state for the entries of a backup.
pub(crate) fn scratch_state() -> State {
    // The state serves no client, so its keys need not be secret.
    State::new(Keys { digest: DigestKey::new([0; 16]), table: TableKey::new([0; 16]), instance: 0 })
}
