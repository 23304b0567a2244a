//! The state of the model: nodes, links, the client, the consumer, and what the promises refer to.

use crate::moving::scenario::{Faults, Map, NODES_MAX, Shard};
use crate::moving::value::{Slot, Value};

/// One state of the whole cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// The nodes. Those beyond the scenario's number stay empty.
    pub nodes: [Node; NODES_MAX],
    /// The links, by sender and then by receiver.
    pub links: [[Link; NODES_MAX]; NODES_MAX],
    /// The client.
    pub client: Client,
    /// The consumer of the change feed.
    pub consumer: Option<Consumer>,
    /// The faults that may still happen.
    pub faults_left: Faults,
    /// The acknowledged changes, except those that a lost disk was allowed to take with it.
    pub acknowledged: Value,
    /// The changes that have been on two disks at once. Recorded while a disk may still be lost.
    pub replicated: Value,
    /// Whether a node has dropped something that too few owners had on disk.
    pub has_dropped_early: bool,
}

/// A node's memory and disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Node {
    /// The value in memory.
    pub memory: Value,
    /// The durable value.
    pub disk: Value,
    /// What the node has dropped, and an older snapshot may bring back.
    pub dropped: Value,
    /// The role in memory.
    pub role: Role,
    /// The role on disk.
    pub saved: Role,
    /// Whether requests wait for a handover.
    pub is_paused: bool,
    /// The shard that the node last handed the slot to. Recorded if the client stays at one node.
    pub successor: Shard,
}

/// What a node saves in one small file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Role {
    /// The shard map.
    pub map: Map,
    /// Whether the node answers requests for the slot.
    pub is_serving: bool,
}

/// One direction of a link. All of it is lost when the link closes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Link {
    /// The changes that the receiver has not acknowledged.
    pub outbox: Value,
    /// Whether the receiver and the outbox together have all that the sender has.
    pub is_fed: bool,
    /// Whether the sender believes that the receiver serves under the sender's map.
    pub is_serving: bool,
    /// A message in transit.
    pub delivered: Option<Delivered>,
    /// The digest that the receiver has confirmed under the sender's map.
    pub confirmed: Option<Slot>,
}

/// Tells the receiver that it has all that the sender had at a mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Delivered {
    /// The sender's role.
    pub role: Role,
    /// The sender's digest at the mark, which the sender remembers for the reply.
    pub digest: Slot,
}

/// The progress of the operations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Client {
    /// The number of acknowledged operations.
    pub done: u8,
    /// The node that the client's node forwards requests to, which may be itself.
    pub route: u8,
    /// Whether that node has stopped serving since the route was chosen.
    pub has_route_ended: bool,
    /// The join of all answers. Recorded if the client stays at one node.
    pub observed: Value,
}

/// A consumer of the change feed, and what the followed journal has after its bookmark.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Consumer {
    /// The followed node.
    pub node: u8,
    /// Whether the consumer has a row for each kind.
    pub rows: [bool; 2],
    /// Whether the journal names the entry of each kind after the bookmark.
    pub unread: [bool; 2],
    /// Whether the node has begun to serve since the bookmark.
    pub has_returned: bool,
    /// Whether the journal has lost records since the bookmark.
    pub has_lost_tail: bool,
}

impl Node {
    /// Whether the node serves the slot or has data of it.
    #[must_use]
    pub fn has_slot(&self) -> bool {
        self.role.is_serving || self.memory.slot != Slot::default()
    }

    /// Makes the value and the role durable.
    pub const fn sync_and_save(&mut self) {
        self.disk = self.memory;
        self.saved = self.role;
    }
}
