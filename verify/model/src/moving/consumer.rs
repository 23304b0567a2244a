//! The change feed: a consumer follows the journal of one node, or replays.
//!
//! The journal names the entries that a merge changed or removed, and the state supplies their present values. A drop
//! leaves no record, and a floor that arrives after the drop finds no entry to remove. So a bookmark from before the
//! slot's return is void.

use crate::moving::mistake::Mistake;
use crate::moving::model::{Action, MovingModel};
use crate::moving::state::{Consumer, State};
use crate::moving::value::Value;

impl MovingModel {
    pub(crate) fn consumer_actions(&self, state: &State, actions: &mut Vec<Action>) {
        let Some(consumer) = state.consumer else { return };
        if !self.can_continue(state, consumer) {
            let serving = self.nodes().filter(|node| state.nodes[*node].role.is_serving);
            actions.extend(serving.map(|node| Action::Replay { node }));
        } else if consumer.unread != [false; 2] {
            actions.push(Action::Poll);
        }
    }

    /// Whether the followed node accepts the consumer's bookmark.
    pub(crate) fn can_continue(&self, state: &State, consumer: Consumer) -> bool {
        state.nodes[usize::from(consumer.node)].role.is_serving
            && !consumer.has_lost_tail
            && (!consumer.has_returned || self.has(Mistake::NoReplayAfterReturn))
    }

    pub(crate) fn poll(state: &mut State) {
        let consumer = state.consumer.as_mut().expect("the action needs a consumer");
        let likes = state.nodes[usize::from(consumer.node)].memory.likes();
        consumer.rows = [0, 1]
            .map(|kind| if consumer.unread[kind] { likes[kind] } else { consumer.rows[kind] });
        consumer.unread = [false; 2];
    }

    pub(crate) fn replay(&self, state: &mut State, node: usize) {
        let consumer = state.consumer.as_mut().expect("the action needs a consumer");
        let value = state.nodes[node].memory;
        let rows = [0, 1].map(|kind| match value.slot.versions[kind] {
            0 => consumer.rows[kind] && self.has(Mistake::NoSweep),
            _ => value.likes()[kind],
        });
        *consumer = Consumer { node: node as u8, rows, ..Consumer::default() };
    }

    /// Records the entries that a merge has changed since `before`.
    pub(crate) fn journal(state: &mut State, node: usize, before: Value) {
        let after = state.nodes[node].memory;
        let Some(consumer) = state.consumer_of(node) else { return };
        for kind in [0, 1] {
            consumer.unread[kind] |= before.slot.versions[kind] != after.slot.versions[kind];
        }
    }

    pub(crate) fn begin_serving(state: &mut State, node: usize) {
        let was_serving = std::mem::replace(&mut state.nodes[node].role.is_serving, true);
        if let Some(consumer) = state.consumer_of(node) {
            consumer.has_returned |= !was_serving;
        }
    }
}

impl State {
    /// The consumer, if it follows this node.
    pub(crate) fn consumer_of(&mut self, node: usize) -> Option<&mut Consumer> {
        self.consumer.as_mut().filter(|consumer| usize::from(consumer.node) == node)
    }
}
