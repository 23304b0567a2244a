//! Faults: restarts, lost disks and overflows of an outbox.

use crate::moving::mistake::Mistake;
use crate::moving::model::{Action, MovingModel};
use crate::moving::state::{Link, Node, State};
use crate::moving::value::{Value, ValuePart};

impl MovingModel {
    pub(crate) fn fault_actions(&self, state: &State, actions: &mut Vec<Action>) {
        for node in self.nodes() {
            if state.faults_left.restarts > 0 {
                let Node { memory, disk, dropped, .. } = state.nodes[node];
                let choices =
                    |matters: bool| [false, true].into_iter().filter(move |yes| matters || !yes);
                for keeps_tail in choices(memory != disk) {
                    for restores_dropped in choices(dropped != Value::EMPTY) {
                        actions.push(Action::Restart { node, keeps_tail, restores_dropped });
                    }
                }
            }
            if state.faults_left.lost_disks > 0 {
                actions.push(Action::LoseDisk { node });
            }
            if state.faults_left.overflows > 0 {
                let full = self.nodes().filter(|to| state.links[node][*to].outbox != Value::EMPTY);
                actions.extend(full.map(|to| Action::Overflow { from: node, to }));
            }
        }
    }

    pub(crate) fn restart(
        &self,
        state: &mut State,
        node: usize,
        keeps_tail: bool,
        restores_dropped: bool,
    ) {
        state.faults_left.restarts -= 1;
        let before = state.nodes[node];
        let mut value = if keeps_tail { before.memory } else { before.disk };
        if let Some(consumer) = state.consumer_of(node) {
            consumer.has_lost_tail |= value != before.memory;
            consumer.has_returned &= !self.has(Mistake::ReturnNotSaved);
        }
        if restores_dropped {
            value = value.join(before.dropped);
        }
        state.nodes[node] =
            Node { memory: value, disk: value, role: before.saved, is_paused: false, ..before };
        self.close_links(state, node);
    }

    pub(crate) fn lose_disk(&self, state: &mut State, node: usize) {
        state.faults_left.lost_disks -= 1;
        state.nodes[node] = Node::default();
        state.acknowledged =
            state.nodes.iter().fold(state.replicated, |all, node| all.join(node.disk));
        state.replicated = Value::EMPTY;
        if let Some(consumer) = state.consumer_of(node) {
            consumer.has_lost_tail = true;
        }
        self.close_links(state, node);
    }

    pub(crate) fn overflow(&self, state: &mut State, from: usize, to: usize) {
        state.faults_left.overflows -= 1;
        let link = &mut state.links[from][to];
        link.outbox = Value::EMPTY;
        link.is_fed &= self.has(Mistake::OverflowIgnored);
    }

    /// Records what a later fault depends on, and forgets what no fault can reveal any more.
    pub(crate) fn prepare_for_faults(&self, state: &mut State) {
        if state.faults_left.restarts == 0 {
            // Only a restart tells memory from disk. Saving at once leaves far fewer states.
            for node in &mut state.nodes {
                node.sync_and_save();
                node.dropped = Value::EMPTY;
            }
        }
        if state.faults_left.lost_disks > 0 {
            for node in self.nodes() {
                for change in ValuePart::ALL.map(|part| state.nodes[node].disk.part(part)) {
                    if self
                        .nodes()
                        .any(|other| other != node && state.nodes[other].disk.covers(change))
                    {
                        state.replicated = state.replicated.join(change);
                    }
                }
            }
        }
    }

    fn close_links(&self, state: &mut State, node: usize) {
        for other in self.nodes() {
            let confirmed = state.links[other][node].confirmed;
            let confirmed = confirmed.filter(|_| self.has(Mistake::ConfirmationOutlivesLink));
            state.links[other][node] = Link { confirmed, ..Link::default() };
            state.links[node][other] = Link::default();
        }
    }
}
