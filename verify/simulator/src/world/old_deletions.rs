//! Clears, deletions and reopenings by the rule of release 0.2.0. They arrive as entries, as they do from an old backup or
//! an old data folder. By the end of a run, the nodes must have repeated the old deletions by today's rule.

use likewise_replica::request::write::Writes;
use likewise_state::delta::Delta;
use likewise_state::floor::{Floor, FloorChange, Rule};
use likewise_state::slot::SLOTS;
use likewise_state::state::State;

use super::World;

/// The entries that release 0.2.0 would make of a change at the time `now`, on a node with the floors of `state`.
/// `scratch` is an empty state.
pub(super) fn old_change(
    state: &State,
    scratch: &State,
    floor: Floor<'_>,
    change: FloorChange,
    now: u64,
) -> Writes {
    let mut writes = Writes::default();
    scratch.merge_delta(&state.floor_entries(floor));
    scratch.change_floor_with(floor, change, now, Rule::Clock, |entry, value, _| {
        // Release 0.2.0 never saw a floor that today's rule has made.
        if !value.length().is_past_first_generation() {
            writes.push_entry(entry, value);
        }
    });
    writes
}

impl World {
    /// Whether a node must have repeated the old deletions by the end: it has met other members, and misses none.
    pub(super) fn must_repeat_old_deletions(&self, machine: usize) -> bool {
        let Some(node) = &self.machines[machine].node else { return false };
        let mut members = node.membership.members().peekable();
        members.peek().is_some() && members.all(|member| member.state.is_active())
    }

    /// Checks that a machine has no old deletion left. The error names one that is left.
    pub(super) fn check_old_deletions_repeated(&self, machine: usize) -> Result<(), String> {
        let Some(node) = &self.machines[machine].node else { return Ok(()) };
        if !self.options.has_old_deletions() || !self.must_repeat_old_deletions(machine) {
            return Ok(());
        }
        let mut left = Delta::default();
        for slot in 0..SLOTS {
            node.state.repeat_old_deletions(slot, &mut left, 1);
        }
        match left.entries().next() {
            None => Ok(()),
            Some((entry, _)) => Err(format!("n{machine} has not repeated {entry:?}")),
        }
    }
}
