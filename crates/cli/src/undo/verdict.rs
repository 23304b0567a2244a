//! Decides what an undo does to one like, from the states that the like has had. This module does no I/O.

use likewise_args::undo::UndoCommand;
use likewise_import::like::Line;

use super::floors::FloorHistory;
use super::period::{Moment, Period};
use super::repeats::{Changes, is_after_undo};
use super::steps::{Label, Step, is_same_like, steps};

/// What becomes of a like that the mistake has changed.
#[derive(Clone, Copy)]
pub(super) enum Verdict<'a> {
    /// The mistake has added this like.
    Remove(&'a Line<'a>),
    /// The mistake has replaced a like by `present`: an unlike, another choice or another time. `earlier` has the kind and the
    /// time of that like.
    Replace { earlier: &'a Line<'a>, present: &'a Line<'a> },
    /// A clear or a deletion of the post has removed this like.
    GiveAnew(&'a Line<'a>),
    /// The like is already as it was before the mistake.
    AlreadyRight,
    /// A later click, clear or deletion has changed the like.
    ChangedSince,
    /// The change looks like the mistake, but an earlier undo seems to have mended this like before that change.
    Repeated(&'a Line<'a>),
    /// The user was erased or cleared.
    UserRemoved,
}

/// The verdict on the lines of one post, user and group. `None` if the mistake has not changed this like.
pub(super) fn of<'a>(
    command: &UndoCommand,
    period: &Period<'_>,
    lines: &'a [(Label, Line<'a>)],
    floors: &FloorHistory,
) -> Option<Verdict<'a>> {
    let steps = steps(lines);
    match command {
        UndoCommand::Deletions(_) => undo_deletion(&steps, floors),
        UndoCommand::Unlikes { post, .. } => {
            undo_writes(&steps, floors, Changes::Once, |line| line.post == *post && !line.liked)
        }
        UndoCommand::Import { .. } => undo_import(lines, &steps, period, floors),
    }
}

fn undo_import<'a>(
    lines: &'a [(Label, Line<'a>)],
    steps: &[Step<'a>],
    period: &Period<'_>,
    floors: &FloorHistory,
) -> Option<Verdict<'a>> {
    let matches_row =
        |state: &Line<'_>| labelled(lines, Label::Row).any(|row| could_write(row, state, period));
    let verdict = undo_writes(steps, floors, changes_by_rows(lines), matches_row)?;
    if let Verdict::Remove(present) = verdict
        && let Some(earlier) = unsaved_vote(lines).filter(|vote| !floors.is_void(vote))
    {
        return Some(Verdict::Replace { earlier, present });
    }
    Some(verdict)
}

/// With `--again`, even a row that differs only by a later time gives a like another version.
fn changes_by_rows(lines: &[(Label, Line<'_>)]) -> Changes {
    let mut rows = labelled(lines, Label::Row).map(|row| (row.kind(), row.liked, row.seen, row.at));
    let first = rows.next();
    if rows.all(|row| Some(row) == first) { Changes::Once } else { Changes::Several }
}

/// A vote that the import has replaced before the backup could save that vote. Its only trace is the unlike of a choice that
/// neither the file nor the earlier backup has.
fn unsaved_vote<'a>(lines: &'a [(Label, Line<'a>)]) -> Option<&'a Line<'a>> {
    let has_kind = |label, kind: &str| labelled(lines, label).any(|line| line.kind() == kind);
    let is_new = |line: &&Line<'_>| {
        !has_kind(Label::Row, line.kind()) && !has_kind(Label::Saved(Moment::Before), line.kind())
    };
    let mut traces = labelled(lines, Label::Saved(Moment::During)).filter(is_new);
    let trace = traces.next()?;
    // Of several choices, the backup does not tell the last one.
    traces.all(|other| other.kind() == trace.kind()).then_some(trace)
}

fn labelled<'a>(
    lines: &'a [(Label, Line<'a>)],
    wanted: Label,
) -> impl Iterator<Item = &'a Line<'a>> {
    lines.iter().filter(move |(label, _)| *label == wanted).map(|(_, line)| line)
}

/// Whether importing a row can lead to this state. The version is no evidence, because it depends on the import's flags.
fn could_write(row: &Line<'_>, state: &Line<'_>, period: &Period<'_>) -> bool {
    let has_its_time = match row.at {
        Some(at) => state.at == Some(at),
        // The time of such a like is unknown, unless the import had `--again`. Then it is the time of the import.
        None => state.at.is_none_or(|at| period.contains(at)),
    };
    row.kind() == state.kind() && row.liked == state.liked && (has_its_time || !row.liked)
}

/// Goes back to the state before the last unbroken run of mistaken writes.
fn undo_writes<'a>(
    steps: &[Step<'a>],
    floors: &FloorHistory,
    changes: Changes,
    matches_mistake: impl Fn(&Line<'_>) -> bool,
) -> Option<Verdict<'a>> {
    let is_mistake = |step: &Step<'_>| step.moment == Moment::During && matches_mistake(step.line);
    let last_mistake = steps.iter().rposition(is_mistake)?;
    let mistake = steps[last_mistake].line;
    if floors.is_removed_with_user(mistake) {
        return Some(Verdict::UserRemoved);
    }
    if floors.is_void(mistake) {
        return Some(Verdict::ChangedSince);
    }
    let earlier = steps[..last_mistake].iter().rfind(|step| !is_mistake(step));
    let earlier = earlier.map(|step| step.line).filter(|line| line.liked && !floors.is_void(line));
    let present = steps.last()?.line;
    Some(match earlier {
        None if !present.liked => Verdict::AlreadyRight,
        Some(earlier) if is_same_like(earlier, present) => Verdict::AlreadyRight,
        _ if last_mistake + 1 < steps.len() => Verdict::ChangedSince,
        _ if is_after_undo(steps, is_mistake, changes) => Verdict::Repeated(present),
        None => Verdict::Remove(present),
        Some(earlier) => Verdict::Replace { earlier, present },
    })
}

/// Goes back to the last state that a clear or a deletion of the period has removed.
fn undo_deletion<'a>(steps: &[Step<'a>], floors: &FloorHistory) -> Option<Verdict<'a>> {
    let last_removed = steps.iter().rposition(|step| floors.is_removed_in_period(step.line))?;
    let earlier = steps[last_removed].line;
    if !earlier.liked {
        return None;
    }
    Some(match steps[last_removed + 1..].last() {
        _ if floors.is_removed_with_user(earlier) => Verdict::UserRemoved,
        _ if floors.is_left_alone(earlier) => Verdict::Repeated(earlier),
        _ if floors.is_post_cleared_since(earlier) => Verdict::ChangedSince,
        Some(present) if is_same_like(earlier, present.line) => Verdict::AlreadyRight,
        Some(_) => Verdict::ChangedSince,
        None => Verdict::GiveAnew(earlier),
    })
}
