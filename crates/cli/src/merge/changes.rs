//! Reads what has changed in the cluster since a merge began.

use likewise_archive::source::Page;
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::value::Value;

use crate::bulk::pages;
use crate::client::Client;
use crate::error::ClientError;
use crate::error::consumer::ConsumerError;

/// A position in the change feed. The pages are in the format of a backup, which has every version and every floor.
pub(super) struct Changes<'a> {
    client: &'a Client,
    cursor: String,
}

impl<'a> Changes<'a> {
    pub(super) fn from_now(client: &'a Client) -> Result<Self, ClientError> {
        let mut changes = Self { client, cursor: "now".to_owned() };
        changes.catch_up(|_, _| Ok(()))?;
        Ok(changes)
    }

    /// Passes all changes since the last call to `visit`. If the feed replays, `visit` gets older entries too.
    pub(super) fn catch_up(
        &mut self,
        mut visit: impl FnMut(Entry<'_>, Value) -> Result<(), ClientError>,
    ) -> Result<(), ClientError> {
        loop {
            let Page { blocks, end, .. } = pages::parse(self.client.temporary_page(&self.cursor)?)?;
            if !end.unavailable.is_empty() {
                return Err(ConsumerError::Unavailable { shards: end.unavailable }.into());
            }
            for (entry, value) in blocks.iter().flat_map(Delta::entries) {
                visit(entry, value)?;
            }
            self.cursor.clone_from(&end.cursor);
            if end.has_caught_up() {
                return Ok(());
            }
        }
    }
}
