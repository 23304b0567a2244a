//! Turns the differences of `likewise import --verify --json` into lines that remove them.
//!
//! Like a plain import, the fixes give no like to a post or a user that was cleared or reopened, unless the user passes
//! `--anew`. A fix that only removes a like needs no flag.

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

/// An unlike, a like, or both if a vote is switched. The versions count from the floors, as those of an export do.
type Fix = Vec<Line<'static>>;

/// Collects fixes, and prints them in batches. Call [`Self::finish`] after the last one.
pub(super) struct Fixes<'a> {
    clears: Clears<'a>,
    is_anew: bool,
    waiting: Vec<Fix>,
    /// The likes that got no fix, because a clear or an earlier deletion covers them.
    cleared: u64,
    /// The likes that got no fix, because their post or their user is still deleted.
    deleted: u64,
}

impl<'a> Fixes<'a> {
    pub(super) const fn new(client: &'a Client, is_anew: bool) -> Self {
        Self { clears: Clears::new(client), is_anew, waiting: Vec::new(), cleared: 0, deleted: 0 }
    }

    /// Adds the fix for one post, user and group. `removed` is a like of the export that must go, and `wanted` is a like of
    /// the file that must come. `exported` is the export's line, even if that is an unlike.
    pub(super) fn add(
        &mut self,
        removed: Option<&Line<'_>>,
        wanted: Option<&Line<'_>>,
        exported: Option<&Line<'_>>,
    ) -> Result<(), ClientError> {
        let version = exported.map_or(0, Line::version);
        let mut lines = Vec::new();
        if let Some(removed) = removed {
            lines.push(Line { liked: false, seen: Some(version), at: None, ..owned(removed) });
        }
        if let Some(wanted) = wanted {
            let like = owned(wanted).raising_to(version.next_multiple_of(2) + 1);
            // Unless the fix is to replace another choice, such a choice can only come from a later click.
            let replaces_choice = exported.is_some_and(|line| line.kind() != wanted.kind());
            lines.push(if replaces_choice { like } else { like.yielding() });
        }
        if !lines.is_empty() {
            self.waiting.push(lines);
        }
        if self.waiting.len() >= BATCH_FIXES { self.flush() } else { Ok(()) }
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

    fn flush(&mut self) -> Result<(), ClientError> {
        if self.waiting.is_empty() {
            return Ok(());
        }
        let fixes = std::mem::take(&mut self.waiting);
        let batch: Vec<_> =
            fixes.iter().map(|fix| Wanted { like: &fix[0], is_removal: !fix[0].liked }).collect();
        let floors = self.clears.floors_of(&batch)?;
        let mut lines = Vec::new();
        for (fix, floors) in fixes.into_iter().zip(floors) {
            self.write(fix, floors, &mut lines);
        }
        print_and_go_on(lines)
    }

    /// Writes a fix with the versions that the node has, or counts the fix as left out. Half of a switch would leave the
    /// user without a vote, so a fix is left out as a whole.
    fn write(&mut self, fix: Fix, floors: Floors, lines: &mut Vec<u8>) {
        let floor = floors.length().value();
        let gives_like = fix.iter().any(|line| line.liked);
        if gives_like && floors.deleted().is_some() {
            self.deleted += 1;
        } else if gives_like && floor > 0 && !self.is_anew {
            self.cleared += 1;
        } else {
            for line in fix {
                let seen = line.seen.map(|seen| seen.saturating_add(floor));
                Line { seen, ..line }.write(lines);
            }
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
        replace: line.replace,
    }
}
