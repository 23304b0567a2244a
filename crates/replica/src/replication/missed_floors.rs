//! Finds the clears, deletions and reopenings that have had no effect, because this node had missed an earlier change.
//!
//! A node that has missed a reopening still sees a deleted post, and so ignores a new deletion. A peer
//! [reports](super::write_set) the floor of the reopening. This node merges that floor, and refuses the write. The retry of the
//! client then has its effect.

use likewise_state::entry::Entry;
use likewise_state::floor::{Floor, FloorChange, is_closed};
use likewise_state::state::State;

use super::Replication;
use super::pending_copies::FirstRun;
use crate::request::majority::Consistency;
use crate::request::write::{Outcome, Refusal, Write, Written};

impl Replication {
    /// Refuses each change of a floor whose wish the state does not meet, unless a later write at this node explains that.
    ///
    /// The target of a `quorum` write gets the present value instead, from which the coordinator sees a missed floor.
    pub(super) fn review_outcomes(&self, first_run: &FirstRun, outcomes: &mut [Outcome]) {
        if first_run.writes.consistency != Consistency::Local
            && let (Write::Entry(Entry::Like(like), _), [Ok(written)]) =
                (first_run.writes.only(), &mut *outcomes)
        {
            written.value = self.state.value(like);
        }
        if !first_run.writes.concerns_floors() {
            return;
        }
        for (position, (write, outcome)) in first_run.writes.iter().zip(outcomes).enumerate() {
            let (Write::Floor(floor, change, _), Ok(written)) = (write, &*outcome) else {
                continue;
            };
            if is_met(owner_of(floor), change, written, &self.state) {
                continue;
            }
            let later_runs = self.runs_after(first_run).flat_map(|(run, _)| run.writes.iter());
            let mut later_writes = first_run.writes.iter().skip(position + 1).chain(later_runs);
            let changes_it_again = |later: Write<'_>| matches!(later, Write::Floor(other, FloorChange::Close | FloorChange::Open, _) if other == owner_of(floor));
            if !later_writes.any(changes_it_again) {
                *outcome = Err(Refusal::Behind);
            }
        }
    }
}

/// The floor that says whether the post or the user of this floor is deleted.
const fn owner_of(floor: Floor<'_>) -> Floor<'_> {
    match floor {
        Floor::Kind(post, _) => Floor::Post(post),
        other => other,
    }
}

/// Whether the present floor of a post or a user agrees with a change that had this outcome.
fn is_met(owner: Floor<'_>, change: FloorChange, written: &Written, state: &State) -> bool {
    let present = match owner {
        Floor::Post(post) | Floor::Kind(post, _) => state.post_floor(post),
        Floor::User(user) => state.user_floor(user),
        Floor::Pseudonym(..) => return true,
    };
    match change {
        FloorChange::Close => is_closed(present),
        FloorChange::Open => !is_closed(present),
        // A clear covers no like of a later generation.
        FloorChange::Clear => {
            is_closed(present) || !present.has_later_generation_than(written.value.length())
        }
    }
}
