//! The conversation that moves the slot: offer, delivered, confirm, handover and drop.

use crate::moving::mistake::Mistake;
use crate::moving::model::{Action, MovingModel};
use crate::moving::scenario::{Map, Shard};
use crate::moving::state::{Delivered, State};
use crate::moving::value::{Value, ValuePart};

impl MovingModel {
    pub(crate) fn transfer_actions(&self, state: &State, from: usize, actions: &mut Vec<Action>) {
        for to in self.nodes().filter(|to| state.links[from][*to].delivered.is_some()) {
            actions.push(Action::Confirm { from, to });
        }
        let node = &state.nodes[from];
        if self.owns(state, from) || !node.has_slot() || !self.acts_on(state, from, node.role.map) {
            return;
        }
        let mut is_flushed = true;
        for to in self.scenario.nodes_of(self.owner(state, from)) {
            let link = &state.links[from][to];
            let is_acknowledged = link.outbox == Value::EMPTY;
            let needs_reply = link.confirmed != Some(node.memory.slot)
                || (node.role.is_serving && !link.is_serving);
            if !link.is_fed && self.accepts(state, to, node.role.map) {
                actions.push(Action::Offer { from, to });
            }
            if link.is_fed && is_acknowledged && link.delivered.is_none() && needs_reply {
                actions.push(Action::SendDelivered { from, to });
            }
            is_flushed &= is_acknowledged || !(link.is_fed && link.is_serving);
        }
        if !node.is_paused && self.may_hand_over(state, from) {
            actions.push(Action::Pause { node: from });
        }
        if node.is_paused && (is_flushed || self.has(Mistake::HandoverWithoutFlush)) {
            actions.push(Action::HandOver { node: from });
        }
        if self.may_drop(state, from) {
            actions.push(Action::Drop { node: from });
        }
    }

    /// Merges a map. All that the node knew under the earlier map is void.
    pub(crate) fn hear(&self, state: &mut State, node: usize, map: Map) {
        state.nodes[node].role.map = map;
        for link in &mut state.links[node] {
            link.is_fed = false;
            link.is_serving = false;
            if !self.has(Mistake::ConfirmationOfAnyMap) {
                link.confirmed = None;
            }
        }
    }

    pub(crate) fn offer(&self, state: &mut State, from: usize, to: usize) {
        for part in ValuePart::ALL {
            let is_omitted = match part {
                ValuePart::Entry => false,
                ValuePart::PostFloor => self.has(Mistake::PostFloorsNotSent),
                ValuePart::UserFloor => self.has(Mistake::UserFloorsNotSent),
            };
            let change = state.nodes[from].memory.part(part);
            if !is_omitted && !state.nodes[to].memory.covers(change) {
                Self::queue(state, from, to, change);
            }
        }
        state.links[from][to].is_fed = true;
    }

    pub(crate) const fn send_delivered(state: &mut State, from: usize, to: usize) {
        let node = &state.nodes[from];
        state.links[from][to].delivered =
            Some(Delivered { role: node.role, digest: node.memory.slot });
    }

    pub(crate) fn confirm(&self, state: &mut State, from: usize, to: usize) {
        let delivered = state.links[from][to].delivered.take().expect("the action needs a message");
        if !self.accepts(state, to, delivered.role.map) {
            return;
        }
        if delivered.role.is_serving {
            Self::begin_serving(state, to);
        }
        let receiver = &mut state.nodes[to];
        if !self.has(Mistake::ConfirmBeforeSync) {
            receiver.disk = receiver.memory;
        }
        if !self.has(Mistake::MapNotSaved) {
            receiver.saved = receiver.role;
        }
        let is_serving = receiver.role.is_serving;
        let sender = &state.nodes[from];
        let is_current = sender.role.map == delivered.role.map;
        let link = &mut state.links[from][to];
        if is_current || self.has(Mistake::ConfirmationOfAnyMap) {
            link.confirmed = Some(delivered.digest);
        }
        link.is_serving = is_current && is_serving && sender.role.is_serving;
    }

    /// Whether all linked nodes of the owner, and at least `copies`, are fed and serve.
    pub(crate) fn may_hand_over(&self, state: &State, node: usize) -> bool {
        let owner = self.owner(state, node);
        let links = self.scenario.nodes_of(owner).map(|to| &state.links[node][to]);
        let ready = links.filter(|link| link.is_fed && link.is_serving).count();
        // The promises to a client at one node assume that all nodes are linked. Otherwise any node may be unlinked.
        let needed = if self.has_session(state) {
            self.scenario.nodes_of(owner).count()
        } else {
            self.copies(owner)
        };
        state.nodes[node].role.is_serving && ready >= needed
    }

    pub(crate) fn hand_over(&self, state: &mut State, node: usize) {
        state.nodes[node].role.is_serving = false;
        if self.scenario.client_at.is_some() {
            state.nodes[node].successor = self.owner(state, node);
            state.client.has_route_ended |= usize::from(state.client.route) == node;
        }
        for link in &mut state.links[node] {
            link.is_serving = false;
        }
    }

    /// Drops the slot from memory and disk, and from the outboxes, which refer to entries of the slot.
    pub(crate) fn drop_slot(&self, state: &mut State, node: usize) {
        state.has_dropped_early |= !self.is_with_owners(state, node);
        if self.scenario.copies(self.owner(state, node)) == 1 {
            // An owner with one copy does not promise to survive the loss of a disk.
            state.replicated = Value::EMPTY;
        }
        let dropper = &mut state.nodes[node];
        dropper.dropped = dropper.memory.without(ValuePart::UserFloor);
        dropper.memory = dropper.memory.part(ValuePart::UserFloor);
        dropper.disk = dropper.disk.part(ValuePart::UserFloor);
        for link in &mut state.links[node] {
            link.outbox = link.outbox.part(ValuePart::UserFloor);
            link.is_fed = false;
        }
    }

    /// The caller has checked that the node does not own the slot, under a saved map.
    fn may_drop(&self, state: &State, from: usize) -> bool {
        let node = &state.nodes[from];
        let owner = self.owner(state, from);
        let confirmed =
            self.scenario.nodes_of(owner).filter_map(|to| state.links[from][to].confirmed);
        let counts =
            |digest: &_| *digest == node.memory.slot || self.has(Mistake::ConfirmationOfAnyDigest);
        !node.role.is_serving
            && !node.saved.is_serving
            && confirmed.filter(counts).count() >= self.copies(owner)
    }

    fn copies(&self, shard: Shard) -> usize {
        if self.has(Mistake::OneConfirmation) { 1 } else { self.scenario.copies(shard) }
    }

    fn accepts(&self, state: &State, node: usize, map: Map) -> bool {
        self.acts_on(state, node, map) || self.has(Mistake::MapsNotCompared)
    }

    /// Whether this is the node's map, and is saved.
    fn acts_on(&self, state: &State, node: usize, map: Map) -> bool {
        let node = &state.nodes[node];
        node.role.map == map && (node.saved.map == map || self.has(Mistake::MapNotSaved))
    }
}
