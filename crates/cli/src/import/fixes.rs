//! Turns the differences of `likewise import --verify --json` into lines that remove them.
//!
//! Like a plain import, the fixes give no like to a post or a user that was cleared or reopened, unless the user passes
//! `--anew`. A fix that removes a like needs no flag.

use std::borrow::Cow;

use likewise_api::wording::counted;
use likewise_import::like::Line;
use likewise_state::floor::Floors;

use crate::client::Client;
use crate::error::ClientError;
use crate::import::clears::{Clears, Wanted};
use crate::output::print_and_go_on;

/// The fixes that wait for their floors. When there are so many, they are printed.
const BATCH_FIXES: usize = 10_000;

/// Collects fixes, and prints them in batches. Call [`Self::finish`] after the last one.
pub(super) struct Fixes<'a> {
    clears: Clears<'a>,
    is_anew: bool,
    /// The versions of these lines count from their floors, as those of an export do.
    waiting: Vec<Line<'static>>,
    /// The likes that got no fix, because a clear or an earlier deletion covers them.
    cleared: u64,
    /// The likes that got no fix, because their post or their user is still deleted.
    deleted: u64,
}

impl<'a> Fixes<'a> {
    pub(super) const fn new(client: &'a Client, is_anew: bool) -> Self {
        Self { clears: Clears::new(client), is_anew, waiting: Vec::new(), cleared: 0, deleted: 0 }
    }

    /// Adds the fix that removes a like of the export.
    pub(super) fn remove(&mut self, exported: &Line<'_>) -> Result<(), ClientError> {
        let seen = Some(exported.version());
        self.push(Line { liked: false, seen, at: None, ..owned(exported) })
    }

    /// Adds the fix that gives a like of the file. `exported` is the export's line for that post, user and group.
    pub(super) fn give(
        &mut self,
        like: &Line<'_>,
        exported: Option<&Line<'_>>,
    ) -> Result<(), ClientError> {
        let seen = exported.map_or(0, Line::version).next_multiple_of(2);
        self.push(Line { seen: Some(seen), ..owned(like) })
    }

    /// Prints the last fixes. Returns the remarks for standard error.
    pub(super) fn finish(mut self) -> Result<String, ClientError> {
        self.flush()?;
        let mut remarks = String::new();
        if self.cleared > 0 {
            remarks += &format!(
                "{} of the file got no fix, because the post or the user was cleared or reopened; if that was meant, \
                 delete these rows from your table; otherwise --verify --anew also prints these fixes\n",
                counted(self.cleared, "like")
            );
        }
        if self.deleted > 0 {
            remarks += &format!(
                "{} of the file got no fix, because the post is deleted or the user is erased; if that was meant, delete \
                 these rows from your table; otherwise reopen the post or the user, and use --verify --anew\n",
                counted(self.deleted, "like")
            );
        }
        Ok(remarks + &self.clears.warning().unwrap_or_default())
    }

    fn push(&mut self, fix: Line<'static>) -> Result<(), ClientError> {
        self.waiting.push(fix);
        if self.waiting.len() >= BATCH_FIXES { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> Result<(), ClientError> {
        if self.waiting.is_empty() {
            return Ok(());
        }
        let fixes = std::mem::take(&mut self.waiting);
        let batch: Vec<_> =
            fixes.iter().map(|like| Wanted { like, is_removal: !like.liked }).collect();
        let floors = self.clears.floors_of(&batch)?;
        let mut lines = Vec::new();
        for (fix, floors) in fixes.into_iter().zip(floors) {
            self.write(fix, floors, &mut lines);
        }
        print_and_go_on(lines)
    }

    /// Writes a fix with the version that the node has, or counts the fix as left out.
    fn write(&mut self, fix: Line<'_>, floors: Floors, lines: &mut Vec<u8>) {
        let floor = floors.length().value();
        if fix.liked && floors.deleted().is_some() {
            self.deleted += 1;
        } else if fix.liked && floor > 0 && !self.is_anew {
            self.cleared += 1;
        } else {
            let seen = fix.seen.map(|seen| seen.saturating_add(floor));
            Line { seen, ..fix }.write(lines);
        }
    }
}

fn owned(line: &Line<'_>) -> Line<'static> {
    let copied = |text: &str| Cow::Owned(text.to_owned());
    Line {
        post: copied(&line.post),
        user: copied(&line.user),
        kind: line.kind.as_deref().map(copied),
        liked: line.liked,
        seen: line.seen,
        at: line.at,
    }
}
