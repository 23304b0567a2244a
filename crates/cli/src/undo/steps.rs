//! Orders the saved lines of one like into the states that the like has had.

use std::cmp::Reverse;

use likewise_import::like::Line;
use serde::{Deserialize, Serialize};

use super::period::Moment;

/// Where a line is from.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Label {
    /// The file that was imported.
    Row,
    /// The backup or the cluster.
    Saved(Moment),
}

/// A state of a like, and when that state was first seen.
#[derive(Clone, Copy)]
pub(super) struct Step<'a> {
    pub(super) moment: Moment,
    pub(super) line: &'a Line<'a>,
}

/// The different states of a like, in the order in which they replace each other on a node.
pub(super) fn steps<'a>(lines: &'a [(Label, Line<'a>)]) -> Vec<Step<'a>> {
    let saved = lines.iter().filter_map(|(label, line)| match *label {
        Label::Saved(moment) => Some(Step { moment, line }),
        Label::Row => None,
    });
    let mut all: Vec<Step<'a>> = saved.collect();
    all.sort_by_key(|step| (order(step.line), step.moment));
    all.dedup_by_key(|step| order(step.line));

    let mut steps = Vec::<Step<'a>>::new();
    for step in all {
        // A switch of a vote is also saved as an unlike of the old choice, although the like has never been in that state.
        // The new choice can be in a later piece, or be skipped if it has changed again. So the backup can't tell such an
        // unlike from a real one, and any unlike of a vote that is replaced within the period counts as part of a switch.
        steps.pop_if(|last| {
            let is_unliked_vote = !last.line.liked && last.line.group() != last.line.kind();
            is_unliked_vote && last.moment == Moment::During && step.moment != Moment::After
        });
        steps.push(step);
    }
    steps
}

/// Of two states of a like, a node keeps the one that is later in this order.
pub(super) fn order<'a>(line: &'a Line<'_>) -> impl Ord + 'a {
    (line.rank(), line.at.map(|at| Reverse(at.0)))
}

pub(super) fn is_same_like(earlier: &Line<'_>, present: &Line<'_>) -> bool {
    present.liked && present.kind() == earlier.kind() && present.at == earlier.at
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_unlike_that_a_switch_implies_does_not_hide_the_earlier_vote() {
        let saved = |moment, kind: &'static str, version: u64| {
            let line = Line {
                post: "p".into(),
                user: "ann".into(),
                kind: Some(kind.into()),
                liked: version % 2 == 1,
                seen: Some(version),
                at: None,
                replace: None,
            };
            (Label::Saved(moment), line)
        };
        for last_choice in ["vote:down", "vote:up"] {
            let lines = [
                saved(Moment::Before, "vote:down", 1),
                saved(Moment::During, "vote:down", 4),
                saved(Moment::During, last_choice, 5),
            ];
            let versions: Vec<u64> = steps(&lines).iter().map(|step| step.line.version()).collect();
            assert_eq!(versions, [1, 5], "{last_choice}");
        }
    }
}
