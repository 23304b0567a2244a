//! Recognizes a change that looks like the mistake, but came after the mistake was already undone.
//!
//! A second run with `--until 0s` has a longer period, which contains the writes of the first run and all later changes. An
//! undo keeps no record, so only its traces tell: a like that it has removed has a higher version when it returns, and a
//! like that it has brought back has its old time, which no click has. In doubt, the like stays as it is.

use std::collections::{BTreeMap, BTreeSet};

use likewise_api::wording::{counted, sanitized};
use likewise_import::like::Line;
use likewise_state::floor::Floors;
use serde_json::json;

use super::floors::{FloorHistory, keeps};
use super::period::Moment;
use super::steps::{Label, Step, steps};
use crate::error::ClientError;
use crate::import::parts::Parts;
use crate::output::note;

/// How often the mistake can have changed one like.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Changes {
    Once,
    /// A file has different rows for the like, as a log of clicks does.
    Several,
}

/// Whether the last of these steps only looks like the mistake, because the mistake was undone before that step.
pub(super) fn is_after_undo(
    steps: &[Step<'_>],
    is_mistake: impl Fn(&Step<'_>) -> bool,
    changes: Changes,
) -> bool {
    let Some((last, earlier)) = steps.split_last() else { return false };
    if brought_back(earlier).iter().any(|(_, copy)| !is_mistake(copy)) {
        return true;
    }
    if changes == Changes::Several {
        return false;
    }
    let is_earlier_mistake =
        |step: &Step<'_>| is_mistake(step) && step.line.version() < last.line.version();
    if last.line.liked {
        return earlier.iter().any(is_earlier_mistake);
    }
    // A like between two unlikes was a real click, or `brought_back` would have found it. Only if the backup has missed
    // that like can it be the write of an undo.
    earlier.last().is_some_and(is_earlier_mistake)
}

/// The posts that were cleared or deleted again after an undo, within the period.
pub(super) fn posts_removed_again(
    likes: &mut Parts<Label>,
    floors: &FloorHistory,
) -> Result<BTreeSet<String>, ClientError> {
    // The backup may have missed the writes of the undo, and a post without likes gets none. So a second deletion stays,
    // unless it has removed new likes, which show that the post was in use again.
    let mut deleted_twice = floors.deleted_twice();
    let mut posts = BTreeSet::new();
    if deleted_twice.is_empty() && !floors.has_post_with_several_changes() {
        return Ok(posts);
    }
    likes.for_each_like(|lines| {
        let steps = steps(lines);
        for (original, copy) in brought_back(&steps) {
            if floors.is_raised_between(original, copy.line)
                && floors.is_removed_in_period(copy.line)
            {
                posts.insert(copy.line.post.to_string());
            }
        }
        for Step { line, .. } in &steps {
            if let Some(&first_deletion) = deleted_twice.get(&*line.post)
                && keeps(Floors { post: first_deletion, ..Floors::default() }, line)
                && floors.is_removed_in_period(line)
            {
                deleted_twice.remove(&*line.post);
            }
        }
        Ok(())
    })?;
    posts.extend(deleted_twice.into_keys());
    Ok(posts)
}

/// Tells the user about the result of [`posts_removed_again`].
pub(super) fn warn_of(posts: &BTreeSet<String>) {
    let Some(example) = posts.first() else { return };
    note(&sanitized(&format!(
        "warning: leaving {} alone, such as {}: the period has a further clear or deletion after the post was brought \
         back; if that was a mistake too, use `likewise restore --anew --post`",
        counted(posts.len() as u64, "post"),
        json!(example)
    )));
}

/// The steps in which a like has returned with the same kind and time, each with the like that it repeats. Only likes that
/// existed during the period count.
fn brought_back<'a>(steps: &[Step<'a>]) -> Vec<(&'a Line<'a>, Step<'a>)> {
    let start = steps.iter().rposition(|step| step.moment == Moment::Before).unwrap_or(0);
    let mut originals = BTreeMap::new();
    let mut copies = Vec::new();
    for &step in steps[start..].iter().filter(|step| step.line.liked) {
        let kind_and_time = (step.line.kind(), step.line.at.map(|at| at.0));
        if let Some(original) = originals.insert(kind_and_time, step.line) {
            copies.push((original, step));
        }
    }
    copies
}
