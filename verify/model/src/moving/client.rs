//! The operations of clients, and the node that answers them.
//!
//! During a move, nodes of two shards serve at once, and the new ones lag behind. A client at one node must see no
//! value go back, so that node keeps its route until the route's node stops serving, even if it has begun to serve
//! itself. The route then goes to the shard that took the slot over, because only that shard has acknowledged the
//! outbox. This also holds if the slot has returned since: the route's node may have copied it from a node that never
//! had the changes.

use crate::moving::mistake::Mistake;
use crate::moving::model::{Action, MovingModel};
use crate::moving::scenario::Op;
use crate::moving::state::State;
use crate::moving::value::Value;

impl MovingModel {
    pub(crate) fn client_actions(&self, state: &State, actions: &mut Vec<Action>) {
        if let Some(home) = self.scenario.client_at {
            self.reroute_actions(state, home, actions);
        }
        match self.scenario.ops.get(usize::from(state.client.done)) {
            None => {}
            Some(Op::Erase) => self.erase_actions(actions),
            Some(_) => {
                let nodes = self.nodes().filter(|node| self.answers(state, *node));
                actions.extend(nodes.map(|node| Action::Answer { node }));
            }
        }
    }

    /// Whether the node would answer a request of the client now.
    pub(crate) fn answers(&self, state: &State, node: usize) -> bool {
        let is_routed = self.scenario.client_at.is_none()
            || (usize::from(state.client.route) == node && self.has_route(state));
        is_routed && state.nodes[node].role.is_serving && !state.nodes[node].is_paused
    }

    pub(crate) fn answer(&self, state: &mut State, node: usize) {
        let value = state.nodes[node].memory;
        let change = match self.scenario.ops[usize::from(state.client.done)] {
            Op::Like(kind) => value.click(kind, true),
            Op::Unlike(kind) => value.click(kind, false),
            Op::Delete => value.deletion(),
            Op::Reopen => value.reopening(),
            Op::Read => Value::EMPTY,
            Op::Erase => unreachable!("an erasure has an action of its own"),
        };
        self.write(state, node, change);
        state.client.done += 1;
        if self.scenario.client_at.is_some() {
            state.client.observed = state.client.observed.join(state.nodes[node].memory);
        }
    }

    pub(crate) fn erase(&self, state: &mut State, at: [usize; 2]) {
        for node in at {
            self.write(state, node, Value::ERASED);
        }
        state.client.done += 1;
    }

    pub(crate) const fn reroute(state: &mut State, to: usize) {
        state.client.route = to as u8;
        state.client.has_route_ended = false;
    }

    /// Whether one client stays at one node, and no fault has happened.
    pub(crate) fn has_session(&self, state: &State) -> bool {
        self.scenario.client_at.is_some() && state.faults_left == self.scenario.faults
    }

    /// Whether the route's node has served without a break.
    fn has_route(&self, state: &State) -> bool {
        state.nodes[usize::from(state.client.route)].role.is_serving
            && (!state.client.has_route_ended || self.has(Mistake::RouteKeptAfterReturn))
    }

    /// Makes a change durable, acknowledges it, and queues it for the other nodes of the shard.
    fn write(&self, state: &mut State, node: usize, change: Value) {
        if change == Value::EMPTY {
            return;
        }
        self.merge(state, node, change);
        state.nodes[node].disk = state.nodes[node].memory;
        state.acknowledged = state.acknowledged.join(change);
        for to in self.scenario.nodes_of(self.scenario.shards[node]).filter(|to| *to != node) {
            Self::queue(state, node, to, change);
        }
    }

    /// The coordinator may have any map. The open shards under a map are the first owner and the map's owner.
    fn erase_actions(&self, actions: &mut Vec<Action>) {
        let first = self.scenario.owner(0);
        for &(map, owner) in &self.scenario.owners {
            for one in self.scenario.nodes_of(first) {
                let others =
                    self.scenario.nodes_of(owner).filter(|other| owner != first || *other == one);
                actions.extend(others.map(|other| Action::Erase { map, at: [one, other] }));
            }
        }
    }

    fn reroute_actions(&self, state: &State, home: usize, actions: &mut Vec<Action>) {
        let route = usize::from(state.client.route);
        if self.has(Mistake::OwnNodeFirst) && state.nodes[home].role.is_serving && route != home {
            actions.push(Action::Reroute { to: home });
        }
        if self.has_route(state) {
            return;
        }
        let shard = if self.has(Mistake::LatestOwnerFirst) {
            self.owner(state, home)
        } else {
            state.nodes[route].successor
        };
        actions.extend(self.scenario.nodes_of(shard).map(|to| Action::Reroute { to }));
    }
}
