//! Finds the versions that the fixes of `likewise import --verify --json` must build on.
//!
//! The versions in an export leave out clears, and a write with such a version would be void. A backup has the floors of
//! all clears, so one download replaces a request for each difference.

use likewise_import::like::Line;
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::state::State;

use crate::client::Client;
use crate::error::ClientError;
use crate::floors;
use crate::import::stored::Stored;
use crate::output::note;

/// The source of the versions. It sends no request before the first fix.
pub(super) struct Versions<'a> {
    client: &'a Client,
    /// A download that has failed is not repeated.
    has_tried_download: bool,
    /// This state has only floors.
    floors: Option<State>,
}

impl<'a> Versions<'a> {
    pub(super) const fn new(client: &'a Client) -> Self {
        Self { client, has_tried_download: false, floors: None }
    }

    /// The version for the fix of a like. `exported` is the like's line in the export, if it has one.
    pub(super) fn for_fix(
        &mut self,
        like: &Line<'_>,
        exported: Option<&Line<'_>>,
    ) -> Result<u64, ClientError> {
        match (self.floor_of(like), exported) {
            (Some(floor), None) => return Ok(floor),
            (Some(0), Some(exported)) => return Ok(exported.version()),
            _ => {}
        }
        let stored = Stored::ask(self.client, like)?;
        let was_cleared = stored.version > CausalLength::FROZEN.value();
        // If the user has clicked since the export, the old version makes sure that the fix has no effect.
        if was_cleared && stored.agrees_with(exported) {
            return Ok(stored.version);
        }
        Ok(exported.map_or(0, Line::version))
    }

    /// `None` if the node gives no backup, for example because the token lacks the permission `admin`.
    fn floor_of(&mut self, line: &Line<'_>) -> Option<u64> {
        if !self.has_tried_download {
            self.has_tried_download = true;
            match floors::download(self.client) {
                Ok(floors) => self.floors = Some(floors),
                Err(error) => note(&format!(
                    "each difference takes one request, because no backup can be read: {error}"
                )),
            }
        }
        let like = Like::new(&line.post, line.kind(), &line.user).ok()?;
        Some(self.floors.as_ref()?.floors_of(like).length().value())
    }
}
