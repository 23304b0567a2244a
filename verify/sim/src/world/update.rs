//! An update from release 0.2.0 during a run: each machine restarts with the new release at some time. A machine that is
//! added begins with the old release too, so the others may have finished the update without it.
//!
//! A node of release 0.2.0 is the shipped replica with links of version 2. It is never told the members, so it keeps the
//! old rule for deletions.

use std::time::Duration;

use likewise_replica::input::Input;
use likewise_state::codec::Format;
use likewise_state::delta::Delta;
use likewise_state::slot::SLOTS;

use super::{Event, World};
use crate::rng::Rng;

/// The time of a restart, and between two attempts to update a node that is leaving.
const WAIT: Duration = Duration::from_millis(300);

/// How long a machine that is added keeps the old release.
const ADDED_UPDATE_AFTER: Duration = Duration::from_secs(5);

impl World {
    pub(super) fn plan_updates(&mut self) {
        let mut rng = Rng::new(self.options.seed, "updates");
        for machine in 0..self.machines.len() {
            if self.machines[machine].format == Format::V2 {
                let at = rng.duration(Duration::ZERO..self.options.fault_phase * 3 / 4);
                self.at(at, Event::Update { machine });
            }
        }
    }

    pub(super) fn plan_update_of_added(&mut self, machine: usize) {
        if self.options.has_update() {
            self.after(ADDED_UPDATE_AFTER, Event::Update { machine });
        }
    }

    pub(super) fn update(&mut self, machine: usize) {
        if self.machines[machine].is_open() {
            self.kill(machine);
            let epoch = self.machines[machine].epoch;
            self.after(WAIT, Event::Start { machine, epoch });
        }
        if self.machines[machine].node.is_some() {
            return self.after(WAIT, Event::Update { machine });
        }
        self.machines[machine].format = Format::V3;
        self.record(machine, "update", 0, || "gets the new release".to_owned());
    }

    /// Tells a replica who the members are. Only deletions and moves depend on that.
    pub(super) fn tell_members(&mut self, machine: usize) {
        let it = &self.machines[machine];
        let is_needed = self.deletions.is_some() || self.moves.is_some();
        if let (Some(node), Format::V3, true) = (&it.node, it.format, is_needed) {
            let members = node.membership.members().map(|member| member.identity.node).collect();
            self.enqueue(machine, Input::Members(members));
        }
    }

    /// Whether a node must have repeated the old deletions by the end: it has met other members, and misses none.
    pub(super) fn must_finish_update(&self, machine: usize) -> bool {
        let Some(node) = &self.machines[machine].node else { return false };
        let mut members = node.membership.members().peekable();
        members.peek().is_some() && members.all(|member| member.state.is_active())
    }

    /// Checks that the update is over on a machine. The error says what is missing.
    pub(super) fn check_updated(&self, machine: usize) -> Result<(), String> {
        let it = &self.machines[machine];
        let (Some(node), true) = (&it.node, self.options.has_update()) else { return Ok(()) };
        let mut left = Delta::default();
        if self.must_finish_update(machine) {
            (0..SLOTS).for_each(|slot| node.state.repeat_old_deletions(slot, &mut left, 1));
        }
        match (it.format, left.entries().next()) {
            (Format::V3, None) => Ok(()),
            (Format::V3, Some((entry, _))) => Err(format!("n{machine} has not repeated {entry:?}")),
            _ => Err(format!("n{machine} is not updated")),
        }
    }
}
