//! Carries out the verdicts of an undo with bulk writes, or lists them in a dry run, and reports the totals.

use likewise_api::wording::{counted, sanitized};
use likewise_args::undo::{UndoArgs, UndoCommand};
use likewise_import::like::Line;
use serde::Serialize;
use serde_json::json;

use super::period::Period;
use super::verdict::Verdict;
use crate::bulk::stored::Stored;
use crate::bulk::writer;
use crate::client::{Client, encoded};
use crate::error::ClientError;
use crate::output::{note, print};

/// After a like was read again, its write waits for at most this many further verdicts.
const WAIT_VERDICTS_MAX: usize = 32;

pub(super) struct Writer<'a> {
    client: &'a Client,
    args: &'a UndoArgs,
    lines: writer::Writer<'a>,
    /// How many verdicts have come since the first waiting line whose like was read again.
    waited: Option<usize>,
    totals: Totals,
}

#[derive(Default, Serialize)]
struct Totals {
    reopened: u64,
    /// The likes that the undo has set out to bring back, and to remove.
    restored: u64,
    removed: u64,
    /// Of those writes, the ones that have changed a like, that a newer change has overtaken, and that the node has refused.
    changed: u64,
    overtaken: u64,
    rejected: u64,
    /// The likes that got no write.
    already_right: u64,
    changed_since: u64,
    repeated: u64,
    user_removed: u64,
}

impl<'a> Writer<'a> {
    pub(super) fn new(client: &'a Client, command: &UndoCommand, args: &'a UndoArgs) -> Self {
        let is_anew = matches!(command, UndoCommand::Deletions(_));
        let path = if is_anew { "/v1/likes?anew=post" } else { "/v1/likes" };
        let lines = writer::Writer::new(client, path);
        Self { client, args, lines, waited: None, totals: Totals::default() }
    }

    pub(super) fn reopen(&mut self, post: &str) -> Result<(), ClientError> {
        if self.args.dry_run {
            self.list(&format!("reopen: post {}", json!(post)))?;
        } else {
            self.client.put(&format!("/v1/posts/{}", encoded(post)))?;
        }
        self.totals.reopened += 1;
        Ok(())
    }

    pub(super) fn add(&mut self, verdict: Verdict<'_>) -> Result<(), ClientError> {
        match verdict {
            Verdict::Remove(like) => self.push(&Line { liked: false, at: None, ..like.clone() })?,
            Verdict::Replace { earlier, present } => self.replace(earlier, present)?,
            Verdict::GiveAnew(like) => self.push(like)?,
            Verdict::AlreadyRight => self.totals.already_right += 1,
            Verdict::ChangedSince => self.totals.changed_since += 1,
            Verdict::Repeated(like) => self.leave_repeated(like)?,
            Verdict::UserRemoved => self.totals.user_removed += 1,
        }
        self.waited = self.waited.map(|verdicts| verdicts + 1);
        if self.waited >= Some(WAIT_VERDICTS_MAX) { self.flush() } else { Ok(()) }
    }

    fn leave_repeated(&mut self, like: &Line<'_>) -> Result<(), ClientError> {
        self.totals.repeated += 1;
        if self.args.dry_run {
            self.list(&format!("leave alone: {}", like.describe()))?;
        }
        Ok(())
    }

    fn replace(&mut self, earlier: &Line<'_>, present: &Line<'_>) -> Result<(), ClientError> {
        // A write that raises a plain like by one version can't beat a newer click. But this write may skip the version of
        // an unlike, or tie with another choice. `present` may be minutes old, so such a like is read again.
        let can_beat_a_click = present.liked || present.group() != present.kind();
        if can_beat_a_click && !self.args.dry_run {
            let stored = Stored::ask(self.client, present)?;
            let is_newer = stored.version > present.version()
                || (stored.version == present.version() && !stored.agrees_with(Some(present)));
            if is_newer {
                self.totals.changed_since += 1;
                return Ok(());
            }
            self.waited.get_or_insert(0);
        }
        // With the new version itself as `seen`, a like whose time is unknown does not get the present time.
        let version = present.version().next_multiple_of(2) + 1;
        self.push(&Line { liked: true, seen: Some(version), ..earlier.clone() })
    }

    fn push(&mut self, line: &Line<'_>) -> Result<(), ClientError> {
        self.totals.restored += u64::from(line.liked);
        self.totals.removed += u64::from(!line.liked);
        if self.args.dry_run {
            let action = if line.liked { "bring back" } else { "remove" };
            return self.list(&format!("{action}: {}", line.describe()));
        }
        self.lines.push(line)
    }

    fn list(&self, change: &str) -> Result<(), ClientError> {
        if self.args.json { Ok(()) } else { print(sanitized(change) + "\n") }
    }

    /// Sends the lines that are waiting.
    pub(super) fn flush(&mut self) -> Result<(), ClientError> {
        self.waited = None;
        self.lines.flush()
    }

    /// How far the undo has come, for an error that advises a second run.
    pub(super) fn progress(&self, period: &Period<'_>) -> String {
        let changed = counted(self.lines.tally.changed, "like");
        format!("the undo has changed {changed}; keep the period with {}", period.flags())
    }

    /// Prints the totals, and fails if the node has rejected any line.
    pub(super) fn report(mut self, period: &Period<'_>) -> Result<(), ClientError> {
        let tally = &self.lines.tally;
        self.totals.changed = tally.changed;
        self.totals.overtaken = tally.accepted.saturating_sub(tally.changed);
        self.totals.rejected = tally.rejected.count;
        if self.totals.repeated > 0 {
            note(&format!(
                "warning: for {}, the mistake seems to have been undone already, and the same change was then made \
                 again; if that change was a mistake too, run this command again with a later --since, just before \
                 that change",
                counted(self.totals.repeated, "like")
            ));
        }
        if let Some(reason) = tally.first_rejection() {
            let Totals { changed, rejected, .. } = self.totals;
            return Err(ClientError::PartlyUndone {
                changed,
                rejected,
                reason,
                period: period.flags(),
            });
        }
        if self.args.json {
            return print(format!("{}\n", json!(self.totals)));
        }
        print(self.totals.text(self.args.dry_run))?;
        if self.totals.removed > 0 {
            note(
                "a plain import skips the likes that an undo has removed; if the right file has some of them, import it \
                 with --again",
            );
            note(
                "if a user has repeated a like of the wrong file, that click left no trace, and the undo removes the \
                 like; docs/operating/undo.md says how a log of the clicks brings such likes back",
            );
        }
        Ok(())
    }
}

impl Totals {
    fn text(&self, is_dry_run: bool) -> String {
        let [reopen, restore, remove, leave] = if is_dry_run {
            ["would reopen", "would bring back", "would remove", "would leave"]
        } else {
            ["reopened", "brought back", "removed", "left"]
        };
        let mut text = String::new();
        for (verb, count, noun, rest) in [
            (reopen, self.reopened, "post", ""),
            (restore, self.restored, "like", ""),
            (remove, self.removed, "like", ""),
            ("except for", self.overtaken, "like", " that a newer change reached first"),
            (leave, self.already_right, "like", " alone: already as before the mistake"),
            (
                leave,
                self.changed_since,
                "like",
                " alone: changed by a later click, clear or deletion",
            ),
            (leave, self.repeated, "like", " alone: changed again after what looks like an undo"),
            (leave, self.user_removed, "like", " alone: the user was erased or cleared"),
        ] {
            if count > 0 {
                text += &format!("{verb} {}{rest}\n", counted(count, noun));
            }
        }
        if text.is_empty() {
            text += "found nothing to undo; check the period and its time zone, and the other arguments\n";
        }
        text
    }
}
