//! A script replaces one node after the other, as an operator's automation does: it empties a node whenever all nodes
//! pass `/readyz`. That is safe only if a new node is ready no sooner than it has the likes of its peers.

use std::time::Duration;

use super::{Event, World};
use crate::machine::Machine;

/// The time between two looks at the probes.
const PROBE_INTERVAL: Duration = Duration::from_millis(50);

/// The longest time until the successor of a node starts.
const DOWN_MAX: Duration = Duration::from_secs(2);

impl World {
    /// A step of the script.
    pub(super) fn replace_if_all_are_ready(&mut self) {
        let rest = self.options.health.and_then(|health| health.replaces_after);
        let Some(rest) = rest.filter(|_| !self.is_recovering) else { return };
        if !self.machines.iter().all(Machine::passes_probe) {
            return self.after(PROBE_INTERVAL, Event::Replace);
        }
        let machine = self.rng.below(self.machines.len());
        self.record(machine, "replace", 0, || {
            "all are ready, so the script empties this node".to_owned()
        });
        self.stats.replaced += 1;
        self.disturb(false);
        if let Some(lost) = self.lose_disk(machine).filter(|_| self.clicks.is_some()) {
            self.fail(
                "replacing a ready node loses nothing",
                format!("only n{machine} had {lost:?}"),
            );
        }
        let epoch = self.machines[machine].epoch;
        let down = self.rng.duration(Duration::ZERO..DOWN_MAX);
        self.after(down, Event::Start { machine, epoch });
        self.after(rest, Event::Replace);
    }
}
