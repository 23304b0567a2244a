//! Makes a click right at a node that had missed the user's previous click.
//!
//! ```text
//! user            node C, which lags          node B
//!  │ like ─> A ──────────────────────────────> has the like at version 1
//!  │ unlike ────> finds nothing to unlike
//!  │              WriteSet {untouched} ──────>
//!  │              <────── Newer {version 1}, Ack
//!  │              merges version 1, and *redoes* the unlike
//!  │              WriteSet {version 2} ──────>
//!  │ <─────────── <──────────────────────── Ack
//! ```
//!
//! A [stored unlike](Writes::push_stored_unlike) writes the version 2 in its first run, and so needs a redo only if the
//! missed like has a greater version.
//!
//! An acknowledged click is on a majority of the voters, and the next click waits for a majority too. These two share a
//! node. So the writer has the previous click, or a voter that acknowledges in time [reports](super::write_set) it. One
//! redo is enough, because whatever the second round could report is from a click that was not acknowledged before this
//! one began. Without a report, which is the usual case, no click runs again.
//!
//! A reported entry may also be the user's *next* click, which a redo would undo. That takes a client or a proxy that has
//! stopped waiting for this click. So a click runs again only under these conditions:
//!
//! | condition | otherwise |
//! |---|---|
//! | No later write at this node has [overridden](Write::leaves_of) the click. | The click keeps its outcome. |
//! | This node still answers for the slot. | [`Refusal::NotRedone`] |
//! | The client still waits, and the first run is younger than [`REDO_TIME`]. | [`Refusal::NotRedone`] |
//!
//! The last condition is only for a plain click whose wish is not met. A write with `seen` keeps its target, and a click whose
//! wish is met changes nothing. These two run again only so that their answers show the merged state.
//!
//! A [`quorum` write](crate::quorum) arrives here as an entry, which is no click and never runs again.
//!
//! Under the same conditions, a vote that has won a [tie](super::ties) is *lifted* to the next round. Otherwise that vote
//! keeps its outcome, because its wish is met. If the winner was meant to yield, the loser is lifted instead, at any time.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::id::{PostId, UserId};
use likewise_state::mistake;
use likewise_state::slot::Slots;
use likewise_state::value::Value;

use super::Replication;
use super::pending_copies::{FirstRun, PendingRequest};
use crate::limits::REDO_TIME;
use crate::request::answer::Answer;
use crate::request::client::ClientRef;
use crate::request::write::{Outcome, Refusal, Write, Writes};

/// A click whose outcome a report has outdated.
struct Click<'a> {
    /// Its position in its request.
    position: usize,
    write: Write<'a>,
    rerun: Rerun,
}

/// How a click runs again.
#[derive(Clone, Copy)]
enum Rerun {
    /// The first run has had no lasting effect, so the outcome of the second run describes the whole click.
    Whole,
    /// Later writes have left only a part of the click. The click keeps its first outcome.
    Rest,
    /// The click is a vote that has won a tie with this value. The first outcome gets the new version.
    Lift(Value),
}

/// The outdated clicks of one request, by their post and user.
type Clicks<'a> = BTreeMap<(PostId<'a>, UserId<'a>), Vec<Click<'a>>>;

impl Replication {
    /// Keeps what a redo needs of a request that has just been merged.
    pub(super) fn first_run_of(&mut self, writes: Writes) -> FirstRun {
        // This node can't see the client of a forwarded request. If the node has just woken from a pause, such a request
        // may have waited in its link for the whole pause.
        let is_of_unknown_age = writes.client.is_none() && self.now() < self.waking_until;
        let redo_until = if is_of_unknown_age { Duration::ZERO } else { self.now() + REDO_TIME };
        self.first_runs += 1;
        let (ties, overruled) = (BTreeSet::new(), Delta::default());
        FirstRun { number: self.first_runs, writes, redo_until, ties, overruled }
    }

    /// Goes on with a request that has its copies, after this node has merged a report that may concern it. Answers the
    /// request, or runs some of its clicks again. This node answers for the slots `answered`.
    pub(super) fn redo(&mut self, request: PendingRequest, answered: &Slots) {
        let PendingRequest { origin, mut outcomes, first_run, .. } = request;
        let first_run = first_run.expect("only a first run takes reports");
        self.review_outcomes(&first_run, &mut outcomes);
        let mut again = first_run.writes.without_writes();
        let mut redone = Vec::new();
        let may_change = self.may_change_likes(&first_run);
        for Click { position, write, rerun } in self.clicks_to_redo(&first_run, &outcomes) {
            let is_answered = answered.contains(self.state.slot_of(write.entry()));
            let is_harmless = !write.is_plain_click() || write.is_met(&self.state, again.now);
            match rerun {
                Rerun::Lift(value) if is_answered && may_change => {
                    again.add(write.lifted_from(value))
                }
                Rerun::Lift(_) => continue,
                _ if is_answered && may_change => again.add(write),
                // The entry of a stored unlike could beat a like that the user has given meanwhile.
                _ if is_answered && is_harmless => again.add(write.without_storing()),
                _ => {
                    outcomes[position] = Err(Refusal::NotRedone);
                    continue;
                }
            }
            redone.push((position, rerun));
        }
        for (choice, value) in first_run.overruled.likes() {
            if answered.contains(self.state.slot(choice.post)) {
                again.push_entry(choice, value);
            }
        }
        if again.is_empty() {
            return self.answer(origin, Answer::written(outcomes));
        }
        if redone.iter().any(|(_, rerun)| matches!(rerun, Rerun::Lift(_))) {
            // A repeat of the vote may be waiting with the old version, and no peer has a reason to report on that repeat.
            self.pending_copies.mark_all_as_reported();
        }
        let (mut merged, _) = self.merge_writes(&again);
        for ((position, rerun), second) in redone.into_iter().zip(merged.outcomes) {
            match (rerun, &mut outcomes[position], second) {
                (Rerun::Lift(_), Ok(first), Ok(lifted)) => first.value = lifted.value,
                (Rerun::Lift(_), ..) | (Rerun::Rest, _, Ok(_)) => {}
                (_, first, second) => *first = second,
            }
        }
        merged.outcomes = outcomes;
        self.wait_for_disk(origin, merged);
    }

    /// The requests that this node has merged after this one, each with its outcomes. Requests are answered in order, so
    /// all of them still wait: for their copies, or for the sweep of an erasure. Only a `quorum` write that has waited for
    /// seconds can be overtaken, and a deletion may then be refused without need.
    pub(super) fn runs_after(
        &self,
        first_run: &FirstRun,
    ) -> impl Iterator<Item = (&FirstRun, &[Outcome])> {
        let number = first_run.number;
        let waiting = self.pending_copies.first_runs().chain(self.sweeping.first_runs());
        waiting.filter(move |(later, _)| later.number > number)
    }

    /// Whether the user can't have clicked again yet, as far as this node can tell.
    fn may_change_likes(&self, first_run: &FirstRun) -> bool {
        let is_recent =
            self.now() < first_run.redo_until || mistake!("a click is redone however late");
        let has_gone = first_run.writes.client.as_ref().is_some_and(ClientRef::has_gone);
        is_recent && (!has_gone || mistake!("a click is redone after its client has gone"))
    }

    /// The outdated clicks of a request that no later write has overridden, in their order.
    /// O(waiting writes) if any click is outdated.
    fn clicks_to_redo<'a>(
        &'a self,
        first_run: &'a FirstRun,
        outcomes: &[Outcome],
    ) -> Vec<Click<'a>> {
        mistake!("no click is redone" => return Vec::new());
        let mut clicks = Clicks::new();
        for (position, (write, outcome)) in first_run.writes.iter().zip(outcomes).enumerate() {
            remove_overridden(&mut clicks, write, outcome);
            let (Ok(written), Some(like)) = (outcome, write.entry().like()) else { continue };
            let rerun = if write.is_outdated(written, &self.state) {
                Rerun::Whole
            } else if first_run.ties.contains(&position) {
                Rerun::Lift(written.value)
            } else {
                continue;
            };
            clicks.entry((like.post, like.user)).or_default().push(Click {
                position,
                write,
                rerun,
            });
        }
        for (later, outcomes) in self.runs_after(first_run) {
            if clicks.is_empty() || mistake!("an older click is redone") {
                break;
            }
            for (write, outcome) in later.writes.iter().zip(outcomes) {
                remove_overridden(&mut clicks, write, outcome);
            }
        }
        let mut clicks: Vec<_> = clicks.into_values().flatten().collect();
        clicks.sort_unstable_by_key(|click| click.position);
        clicks
    }
}

/// Keeps only what a later write leaves of the clicks.
fn remove_overridden<'a>(clicks: &mut Clicks<'a>, later: Write<'a>, outcome: &Outcome) {
    let Ok(written) = outcome else { return };
    let is_any_left = |of_user: &mut Vec<Click<'a>>| {
        of_user.retain_mut(|click| {
            let Some(left) = later.leaves_of(written, click.write) else { return false };
            if left != click.write {
                click.write = left;
                click.rerun = Rerun::Rest;
            }
            true
        });
        !of_user.is_empty()
    };
    let Some(like) = later.entry().like() else {
        return clicks.retain(|_, of_user| is_any_left(of_user));
    };
    if let Entry::Occupied(mut of_user) = clicks.entry((like.post, like.user))
        && !is_any_left(of_user.get_mut())
    {
        of_user.remove();
    }
}
