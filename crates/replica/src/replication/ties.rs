//! Finds the plain votes that have used the version of the user's previous vote again.
//!
//! A plain vote begins a new [round](likewise_state::exclusive), so `vote:up` gets version 3 after `vote:down` at version 1.
//! A node that has missed the downvote gives the upvote version 1. That is a *tie*, which the upvote wins by its name.
//! The version is still wrong: a late removal of the downvote would remove the upvote, and another node that has got the
//! same click may hold it at version 3, above the user's next unlike.
//!
//! So a peer [reports](super::write_set) the loser of a tie, and the writer [lifts](super::redo) its vote to the next round.
//! A peer knows the loser only until it has merged the winner. If that one report is lost or late, the version stays.
//!
//! An imported vote [yields](crate::request::write::Writes::push_yielding) to the user's other choice. At a node that has missed
//! that choice, the imported vote *overtakes* it, in a tie or from the next round. The writer then lifts the loser, so that the
//! user's choice comes back.

use std::collections::BTreeMap;

use likewise_state::delta::Delta;
use likewise_state::exclusive;
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::length::CausalLength;
use likewise_state::state::State;
use likewise_state::value::Value;

use super::pending_copies::PendingCopies;
use crate::request::write::Write;

/// Whether a vote beats another entry of its user and group only by its name.
fn wins_tie((vote, value): (Like<'_>, Value), (rival, entry): (Like<'_>, Value)) -> bool {
    let of_vote = exclusive::rank(vote.kind.as_str(), value.length().value());
    let of_rival = exclusive::rank(rival.kind.as_str(), entry.length().value());
    value.liked()
        && vote.kind != rival.kind
        && of_vote.round == of_rival.round
        && of_vote > of_rival
}

/// Whether a vote beats another entry of its user and group, which is newer than the version on which the vote builds.
/// That holds for each tie.
pub(super) fn overtakes(
    (vote, value): (Like<'_>, Value),
    (rival, entry): (Like<'_>, Value),
) -> bool {
    let length = value.length().value();
    let of_vote = |length| exclusive::rank(vote.kind.as_str(), length);
    let of_rival = exclusive::rank(rival.kind.as_str(), entry.length().value());
    value.liked()
        && vote.kind != rival.kind
        && of_vote(length - 1) < of_rival
        && of_rival < of_vote(length)
}

/// The entry of a rival in the round after that of a vote.
fn lifted_above(vote: Value, rival: Value) -> Option<Value> {
    let round_end = vote.length().value().next_multiple_of(2);
    let length = CausalLength::new(round_end + rival.length().one_or_two().value())?;
    Some(Value::new(length, rival.at()))
}

/// Notes each tie that a waiting vote has won against a reported entry. O(waiting writes) if any choice is reported.
pub(super) fn mark_ties(pending: &mut PendingCopies, reported: &Delta, state: &State) {
    let choices = reported.likes().filter(|(like, _)| like.kind.is_choice());
    let rivals: BTreeMap<_, _> = choices.map(|rival| (group_of(rival.0), rival)).collect();
    if rivals.is_empty() {
        return;
    }
    for (first_run, outcomes) in pending.first_runs_mut() {
        for (position, (write, outcome)) in first_run.writes.iter().zip(outcomes).enumerate() {
            let (Write::Like(vote, change), Ok(written)) = (write, outcome) else { continue };
            let Some(&(rival, entry)) = rivals.get(&group_of(vote)) else { continue };
            // A vote that was only repeated keeps its version.
            if !written.is_new || !overtakes((vote, written.value), (rival, entry)) {
                continue;
            }
            if write.is_plain_click() && wins_tie((vote, written.value), (rival, entry)) {
                first_run.ties.insert(position);
            } else if change.yields()
                && state.value(vote) == written.value
                && let Some(lifted) = lifted_above(written.value, entry)
            {
                first_run.overruled.push(rival, lifted);
            }
        }
    }
}

fn group_of(like: Like<'_>) -> (PostId<'_>, Kind<'_>, UserId<'_>) {
    (like.post, like.kind.or_group(), like.user)
}
