//! An operator's routine in a run about marks. Like a rolling update, it takes each step as soon as all nodes are ready.

use std::time::Duration;

use super::{Event, World};
use crate::schedule::scenes::routine;

/// The time between two looks at the probes.
const PROBE_INTERVAL: Duration = Duration::from_millis(20);

/// How long after a step the probes may still show the state from before.
const STEP_TIME: Duration = Duration::from_millis(100);

impl World {
    /// Takes a step of the routine if the last one is over.
    pub(super) fn continue_routine(&mut self, step: usize) {
        if self.is_recovering {
            return;
        }
        let are_ready = self.running().all(|machine| self.machines[machine].passes_probe());
        if !are_ready || self.is_moving() {
            return self.after(PROBE_INTERVAL, Event::Routine { step });
        }
        let Some(actions) = routine(&self.options).into_iter().nth(step) else { return };
        for action in actions {
            self.inject_and_record(step, &action);
        }
        self.after(STEP_TIME, Event::Routine { step: step + 1 });
    }

    /// Whether slots are moving at any node, or the nodes have different maps.
    fn is_moving(&self) -> bool {
        let nodes = self.machines.iter().flat_map(|host| &host.node);
        let statuses = Vec::from_iter(nodes.filter_map(|node| node.replica.move_status()));
        statuses.iter().any(|status| status.is_moving() || status.map != statuses[0].map)
    }
}
