//! Reads what has changed in the cluster since a merge began.

use likewise_api::headers::{MORE, NEXT, REPLAYING, UNAVAILABLE};
use likewise_api::wording::sanitized;
use likewise_state::entry::Entry;
use likewise_state::value::Value;

use crate::backup_reader::for_each_entry;
use crate::client::{Client, header_text};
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
            let page = self.client.temporary_page(&self.cursor)?;
            let header = |name| header_text(&page.headers, name);
            if let Some(shards) = header(UNAVAILABLE) {
                return Err(ConsumerError::Unavailable { shards: sanitized(shards) }.into());
            }
            for_each_entry(&format!("from {}", page.url), page.body.as_slice(), &mut visit)?;
            let next = header(NEXT).ok_or_else(|| ClientError::Answer {
                url: page.url.clone(),
                answer: format!("a page without the header {NEXT}"),
            })?;
            next.clone_into(&mut self.cursor);
            if header(MORE) != Some("true") && header(REPLAYING) != Some("true") {
                return Ok(());
            }
        }
    }
}
