//! The actions of the model, and replication within a shard.

use stateright::{Model, Property};

use crate::moving::mistake::Mistake;
use crate::moving::promise::Promise;
use crate::moving::scenario::{Map, Scenario, Shard};
use crate::moving::state::{Consumer, State};
use crate::moving::value::{Kind, Value, ValuePart};

/// A scenario, and the rules that its nodes follow.
#[derive(Clone, Debug)]
pub struct MovingModel {
    pub(crate) scenario: Scenario,
    pub(crate) mistake: Option<Mistake>,
    pub(crate) promises: Vec<Promise>,
}

/// One step of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the fields are nodes, or the variant explains them")]
pub enum Action {
    /// A node merges a map in memory.
    Hear { node: usize, map: Map },
    /// A node saves its role.
    Save { node: usize },
    /// A part of an outbox arrives and is acknowledged.
    Deliver { from: usize, to: usize, part: ValuePart },
    /// Repair brings a node what it lacks.
    Repair { from: usize, to: usize },
    /// An offer is accepted, and the sender fills its outbox.
    Offer { from: usize, to: usize },
    /// The sender sets a mark and sends `Delivered`.
    SendDelivered { from: usize, to: usize },
    /// `Delivered` arrives, and the receiver confirms or refuses.
    Confirm { from: usize, to: usize },
    /// A node lets requests wait.
    Pause { node: usize },
    /// A node stops serving.
    HandOver { node: usize },
    /// A node drops the slot.
    Drop { node: usize },
    /// A node answers the next operation.
    Answer { node: usize },
    /// A coordinator with this map erases the user at one node of each shard that it knows to be open.
    Erase { map: Map, at: [usize; 2] },
    /// The client's node forwards to another node from now on.
    Reroute { to: usize },
    /// The consumer reads the journal of the node that it follows.
    Poll,
    /// The consumer replays from a node, and sweeps.
    Replay { node: usize },
    /// A node restarts, with or without its unsynced changes and what it has dropped.
    Restart { node: usize, keeps_tail: bool, restores_dropped: bool },
    /// A node starts again with an empty disk.
    LoseDisk { node: usize },
    /// An outbox overflows.
    Overflow { from: usize, to: usize },
}

impl Model for MovingModel {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let mut state = State { faults_left: self.scenario.faults, ..State::default() };
        let value = Value::EMPTY.click(Kind::Up, self.scenario.is_liked);
        for node in self.scenario.nodes_of(self.scenario.owner(0)) {
            state.nodes[node].memory = value;
            state.nodes[node].role.is_serving = true;
            state.nodes[node].sync_and_save();
        }
        state.acknowledged = value;
        state.consumer = self
            .scenario
            .has_consumer
            .then(|| Consumer { rows: value.likes(), ..Consumer::default() });
        self.prepare_for_faults(&mut state);
        vec![state]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.progress_actions(state, actions);
        self.fault_actions(state, actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        let state = &mut next;
        match action {
            Action::Hear { node, map } => self.hear(state, node, map),
            Action::Save { node } => state.nodes[node].saved = state.nodes[node].role,
            Action::Deliver { from, to, part } => self.deliver(state, from, to, part),
            Action::Repair { from, to } => self.repair(state, from, to),
            Action::Offer { from, to } => self.offer(state, from, to),
            Action::SendDelivered { from, to } => Self::send_delivered(state, from, to),
            Action::Confirm { from, to } => self.confirm(state, from, to),
            Action::Pause { node } => state.nodes[node].is_paused = true,
            Action::HandOver { node } => self.hand_over(state, node),
            Action::Drop { node } => self.drop_slot(state, node),
            Action::Answer { node } => self.answer(state, node),
            Action::Erase { at, .. } => self.erase(state, at),
            Action::Reroute { to } => Self::reroute(state, to),
            Action::Poll => Self::poll(state),
            Action::Replay { node } => self.replay(state, node),
            Action::Restart { node, keeps_tail, restores_dropped } => {
                self.restart(state, node, keeps_tail, restores_dropped);
            }
            Action::LoseDisk { node } => self.lose_disk(state, node),
            Action::Overflow { from, to } => self.overflow(state, from, to),
        }
        for node in self.nodes() {
            // A handover ends when its conditions no longer hold.
            state.nodes[node].is_paused =
                state.nodes[node].is_paused && self.may_hand_over(state, node);
        }
        self.prepare_for_faults(state);
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.promises.iter().map(|promise| promise.property()).chain([Self::coverage()]).collect()
    }
}

impl MovingModel {
    /// All actions except faults.
    pub(crate) fn progress_actions(&self, state: &State, actions: &mut Vec<Action>) {
        for node in self.nodes() {
            let role = state.nodes[node].role;
            for &(map, _) in &self.scenario.owners {
                if map != role.map && map & role.map == role.map {
                    actions.push(Action::Hear { node, map });
                }
            }
            if state.nodes[node].saved != role {
                actions.push(Action::Save { node });
            }
            for to in self.nodes().filter(|to| *to != node) {
                self.replication_actions(state, node, to, actions);
            }
            self.transfer_actions(state, node, actions);
        }
        self.client_actions(state, actions);
        self.consumer_actions(state, actions);
    }

    /// Merges a change into a node's memory, and relays the change if the node does not own the slot.
    ///
    /// A node keeps all that it acknowledges. It relays a user's floor even without having the slot: the coordinator of
    /// the erasure may not know the owner's shard.
    pub(crate) fn merge(&self, state: &mut State, node: usize, change: Value) {
        let before = state.nodes[node].memory;
        let after = before.join(change);
        if after == before {
            return;
        }
        state.nodes[node].memory = after;
        Self::journal(state, node, before);
        if self.owns(state, node) {
            return;
        }
        let relayed = if self.has(Mistake::UserFloorsNotRelayed) {
            change.without(ValuePart::UserFloor)
        } else {
            change
        };
        for to in self.scenario.nodes_of(self.owner(state, node)) {
            Self::queue(state, node, to, relayed);
        }
    }

    pub(crate) fn queue(state: &mut State, from: usize, to: usize, change: Value) {
        let outbox = &mut state.links[from][to].outbox;
        *outbox = outbox.join(change);
    }

    pub(crate) fn nodes(&self) -> std::ops::Range<usize> {
        0..self.scenario.shards.len()
    }

    /// The owner under the map in the node's memory.
    pub(crate) fn owner(&self, state: &State, node: usize) -> Shard {
        self.scenario.owner(state.nodes[node].role.map)
    }

    pub(crate) fn owns(&self, state: &State, node: usize) -> bool {
        self.owner(state, node) == self.scenario.shards[node]
    }

    pub(crate) fn has(&self, mistake: Mistake) -> bool {
        self.mistake == Some(mistake)
    }

    fn replication_actions(
        &self,
        state: &State,
        from: usize,
        to: usize,
        actions: &mut Vec<Action>,
    ) {
        let outbox = state.links[from][to].outbox;
        if outbox != Value::EMPTY {
            let parts =
                ValuePart::ALL.into_iter().filter(|part| outbox.part(*part) != Value::EMPTY);
            actions.extend(parts.map(|part| Action::Deliver { from, to, part }));
        } else if self.can_catch_up(state, from, to)
            || !state.nodes[to].memory.covers(self.repaired(state, from, to))
        {
            actions.push(Action::Repair { from, to });
        }
    }

    fn deliver(&self, state: &mut State, from: usize, to: usize, part: ValuePart) {
        let link = &mut state.links[from][to];
        let change = link.outbox.part(part);
        link.outbox = link.outbox.without(part);
        // The acknowledgement tells the receiver's saved map. Under a later map the receiver may have passed the slot
        // on.
        if state.nodes[to].saved.map != state.nodes[from].role.map
            && !self.has(Mistake::AcknowledgementOfAnyMap)
        {
            link.is_serving = false;
        }
        let before = state.nodes[to].memory.slot.versions;
        self.merge(state, to, change);
        if self.has(Mistake::KindsMergedApart) && !self.are_peers(from, to) {
            state.nodes[to].memory.slot.versions =
                [0, 1].map(|kind| before[kind].max(change.slot.versions[kind]));
        }
    }

    fn repair(&self, state: &mut State, from: usize, to: usize) {
        self.merge(state, to, self.repaired(state, from, to));
        if self.can_catch_up(state, from, to) {
            Self::begin_serving(state, to);
            state.nodes[to].sync_and_save();
        }
    }

    /// What repair compares: the slot within a shard that owns it, and users' floors also with the owner's shard.
    fn repaired(&self, state: &State, from: usize, to: usize) -> Value {
        let memory = state.nodes[from].memory;
        let is_to_owner = self.scenario.shards[to] == self.owner(state, from)
            && !self.has(Mistake::UserFloorsNotRelayed)
            && !self.has(Mistake::UserFloorsNotSent);
        match self.are_peers(from, to) {
            true if self.owns(state, to) => memory,
            is_peer if is_peer || is_to_owner => memory.part(ValuePart::UserFloor),
            _ => Value::EMPTY,
        }
    }

    /// Whether a node of the owner may begin to serve after repair from a node of its own shard.
    fn can_catch_up(&self, state: &State, from: usize, to: usize) -> bool {
        let (source, target) = (&state.nodes[from], &state.nodes[to]);
        self.are_peers(from, to)
            && source.saved.is_serving
            && source.role.is_serving
            && !target.role.is_serving
            && source.saved.map == target.saved.map
            && target.role.map == target.saved.map
            && self.owns(state, to)
    }

    fn are_peers(&self, one: usize, other: usize) -> bool {
        self.scenario.shards[one] == self.scenario.shards[other]
    }
}
