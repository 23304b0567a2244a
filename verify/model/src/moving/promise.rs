//! The invariants: what Likewise promises its users while a slot moves.

use stateright::Property;

use crate::moving::model::MovingModel;
use crate::moving::scenario::{Faults, Op};
use crate::moving::state::State;
use crate::moving::value::{Kind, Value, ValuePart};

/// The name of the property that some state has a completed move, after all operations and faults.
pub(crate) const COVERED: &str = "covered";

/// An invariant. A cluster is *at rest* when only a fault could change it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Promise {
    /// An acknowledged change is on a disk. A lost disk may take what was never replicated, or what was left to an
    /// owner with one copy.
    Durable,
    /// What a node drops is on the disks of `copies` owners.
    DropsAreSafe,
    /// Some node serves the slot, unless a disk is lost.
    Served,
    /// Without faults, the last acknowledged write of a client at one node stands.
    LastWriteStands,
    /// Without faults, a client at one node sees no value go back.
    Monotonic,
    /// Without faults, a client at one node that has seen an erasure or a deletion never sees the like again.
    StaysRemoved,
    /// No node has two choices of the user.
    OneChoice,
    /// A consumer that has caught up equals the node that it follows.
    ConsumerEqualsNode,
    /// At rest, each serving node reflects all acknowledged changes. So erased and deleted likes are gone.
    Converges,
    /// At rest, all nodes of the owner serve, and no other node has the slot.
    Completes,
}

impl Promise {
    /// All promises.
    pub const ALL: [Self; 10] = [
        Self::Durable,
        Self::DropsAreSafe,
        Self::Served,
        Self::LastWriteStands,
        Self::Monotonic,
        Self::StaysRemoved,
        Self::OneChoice,
        Self::ConsumerEqualsNode,
        Self::Converges,
        Self::Completes,
    ];

    pub(crate) fn property(self) -> Property<MovingModel> {
        type Check = fn(&MovingModel, &State) -> bool;
        let (name, check): (_, Check) = match self {
            Self::Durable => ("an acknowledged change is on a disk", |_, state| {
                join_all(state.nodes.iter().map(|node| node.disk)).covers(state.acknowledged)
            }),
            Self::DropsAreSafe => {
                ("what is dropped is on the owners' disks", |_, state| !state.has_dropped_early)
            }
            Self::Served => {
                ("some node serves", |model, state| is_served(state) || model.has_lost_disk(state))
            }
            Self::LastWriteStands => ("the last write stands", MovingModel::last_write_stands),
            Self::Monotonic => ("no value goes back", |model, state| {
                model.next_answer(state).is_none_or(|value| reflects(value, state.client.observed))
            }),
            Self::StaysRemoved => ("a removed like stays removed", |model, state| {
                let floors = state.client.observed.without(ValuePart::Entry);
                model
                    .next_answer(state)
                    .is_none_or(|value| value.join(floors).likes() == value.likes())
            }),
            Self::OneChoice => ("a user has at most one choice", |_, state| {
                state.nodes.iter().all(|node| node.memory.likes() != [true; 2])
            }),
            Self::ConsumerEqualsNode => {
                ("the consumer equals its node", MovingModel::consumer_equals_node)
            }
            Self::Converges => ("the serving nodes converge", |model, state| {
                has_converged(state) || !model.is_at_rest(state)
            }),
            Self::Completes => ("the move completes", |model, state| {
                // A lost disk may take the only serving node with it. How the owner then begins is not modelled.
                let is_excused = model.has_lost_disk(state) && !is_served(state);
                is_excused || model.has_moved(state) || !model.is_at_rest(state)
            }),
        };
        Property::always(name, check)
    }
}

impl MovingModel {
    pub(crate) fn coverage() -> Property<Self> {
        Property::sometimes(COVERED, |model: &Self, state: &State| {
            usize::from(state.client.done) == model.scenario.ops.len()
                && state.faults_left == Faults::default()
                && model.has_moved(state)
                && model.is_at_rest(state)
        })
    }

    /// Whether `copies` owners have the node's slot on disk.
    ///
    /// An owner may have passed the slot on since it confirmed. So owners under later maps count too, with their own
    /// `copies`, and one of their disks may have been lost unnoticed.
    pub(crate) fn is_with_owners(&self, state: &State, node: usize) -> bool {
        let map = state.nodes[node].role.map;
        let slot = state.nodes[node].memory.without(ValuePart::UserFloor);
        let maps = self.scenario.owners.iter().filter(|(later, _)| later & map == map);
        let is_owner =
            |other: usize| maps.clone().any(|(_, owner)| *owner == self.scenario.shards[other]);
        let holders = self.nodes().filter(|other| *other != node && is_owner(*other));
        let count = holders.filter(|other| state.nodes[*other].disk.covers(slot)).count();
        maps.clone().any(|&(later, owner)| {
            let is_known = state.nodes.iter().any(|node| node.role.map == later);
            let excused = usize::from(later != map && self.has_lost_disk(state));
            is_known && count + excused >= self.scenario.copies(owner)
        })
    }

    fn last_write_stands(&self, state: &State) -> bool {
        let done = &self.scenario.ops[..usize::from(state.client.done)];
        let expected = match done.iter().rfind(|op| **op != Op::Read) {
            None => return true,
            Some(Op::Like(kind)) => [*kind == Kind::Down, *kind == Kind::Up],
            Some(_) => [false; 2],
        };
        !self.has_session(state)
            || join_all(state.nodes.iter().map(|node| node.memory)).likes() == expected
    }

    /// What a client at one node would read now, if no fault has happened.
    fn next_answer(&self, state: &State) -> Option<Value> {
        let route = usize::from(state.client.route);
        (self.has_session(state) && self.answers(state, route)).then_some(state.nodes[route].memory)
    }

    fn consumer_equals_node(&self, state: &State) -> bool {
        state.consumer.is_none_or(|consumer| {
            let has_caught_up = self.can_continue(state, consumer) && consumer.unread == [false; 2];
            !has_caught_up
                || consumer.rows == state.nodes[usize::from(consumer.node)].memory.likes()
        })
    }

    fn has_moved(&self, state: &State) -> bool {
        self.nodes().all(|node| match self.owns(state, node) {
            true => state.nodes[node].role.is_serving,
            false => !state.nodes[node].has_slot(),
        })
    }

    fn is_at_rest(&self, state: &State) -> bool {
        // Most states fail this cheap test.
        if state
            .links
            .iter()
            .flatten()
            .any(|link| link.outbox != Value::EMPTY || link.delivered.is_some())
        {
            return false;
        }
        let mut actions = Vec::new();
        self.progress_actions(state, &mut actions);
        actions.is_empty()
    }

    const fn has_lost_disk(&self, state: &State) -> bool {
        state.faults_left.lost_disks < self.scenario.faults.lost_disks
    }
}

fn is_served(state: &State) -> bool {
    state.nodes.iter().any(|node| node.role.is_serving)
}

fn has_converged(state: &State) -> bool {
    let mut serving = state.nodes.iter().filter(|node| node.role.is_serving);
    serving.all(|node| reflects(node.memory, state.acknowledged))
}

/// Whether a reader of `value` could not tell that any of the changes is missing.
fn reflects(value: Value, changes: Value) -> bool {
    value.join(changes).slot == value.slot
}

fn join_all(values: impl Iterator<Item = Value>) -> Value {
    values.fold(Value::EMPTY, Value::join)
}
