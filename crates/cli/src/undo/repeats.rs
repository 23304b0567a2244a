//! Recognizes a change that looks like the mistake, but came after the mistake was already undone.
//!
//! A second run with `--until 0s` has a longer period, which contains the writes of the first run and all later changes. An
//! undo keeps no record, so only its traces tell: a like that it has removed has a higher version when it returns, and a
//! like that it has brought back has its old time, which no click has. A mistake that was mended in another way and
//! then repeated leaves the same traces. So such a like stays as it is, and the report counts it on its own.

use std::collections::{BTreeMap, BTreeSet};

use likewise_api::wording::{counted, sanitized};
use likewise_import::like::Line;
use serde_json::json;

use super::floors::FloorHistory;
use super::period::Moment;
use super::steps::{Label, Step, steps};
use crate::bulk::by_like::ByLike;
use crate::error::ClientError;
use crate::output::note;

/// How often the mistake can have changed one like.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Changes {
    Once,
    /// A file has different rows for the like, as a log of clicks does.
    Several,
}

/// Whether the last of these steps comes after a trace of an undo.
pub(super) fn is_after_undo(
    steps: &[Step<'_>],
    is_mistake: impl Fn(&Step<'_>) -> bool,
    changes: Changes,
) -> bool {
    let Some((last, earlier)) = steps.split_last() else { return false };
    if brought_back(earlier).iter().any(|(_, copy)| !is_mistake(copy)) {
        return true;
    }
    if changes == Changes::Several || !last.line.liked {
        return false;
    }
    let is_earlier_mistake =
        |step: &Step<'_>| is_mistake(step) && step.line.version() < last.line.version();
    earlier.iter().any(is_earlier_mistake)
}

/// The posts that were cleared or deleted again within the period, after their likes had been brought back.
pub(super) fn posts_removed_again(
    likes: &ByLike<Label>,
    floors: &FloorHistory,
) -> Result<BTreeSet<String>, ClientError> {
    let mut posts = BTreeSet::new();
    if !floors.has_post_with_several_changes() {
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
        Ok(())
    })?;
    Ok(posts)
}

/// Tells the user about the result of [`posts_removed_again`].
pub(super) fn warn_of(posts: &BTreeSet<String>) {
    let Some(example) = posts.first() else { return };
    note(&sanitized(&format!(
        "warning: leaving {} alone, such as {}: the period has a further clear or deletion after the likes were \
         brought back",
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
