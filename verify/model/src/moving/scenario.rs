//! Scenarios: the nodes, the maps, the operations and the possible faults.

use crate::moving::value::Kind;

/// The greatest number of nodes. The size of a state grows with its square.
pub const NODES_MAX: usize = 4;

/// A shard map: the set of commands that it contains, one bit each. The join of two maps is their union.
pub type Map = u8;

/// The name of a shard.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Shard {
    /// The first shard.
    #[default]
    A,
    /// The second shard.
    B,
    /// The third shard.
    C,
}

/// A request of a client. No write carries `seen`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Op {
    /// Likes the post, or switches to this kind.
    Like(Kind),
    /// Unlikes the post.
    Unlike(Kind),
    /// Deletes the post.
    Delete,
    /// Reopens the post.
    Reopen,
    /// Erases the user, at one node of each open shard.
    Erase,
    /// Reads the post.
    Read,
}

/// The number of faults of each sort.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Faults {
    /// A node loses its links and what it has not saved.
    pub restarts: u8,
    /// A node loses its disk, and starts again empty.
    pub lost_disks: u8,
    /// An outbox loses its contents.
    pub overflows: u8,
}

/// The nodes, maps, operations and faults of a model.
#[derive(Clone, Debug)]
pub struct Scenario {
    /// The name in the table.
    pub name: &'static str,
    /// The shard of each node. Node 0 belongs to the first owner.
    pub shards: Vec<Shard>,
    /// The maps that exist and the owner under each, from map 0 to the join of all.
    pub owners: Vec<(Map, Shard)>,
    /// Whether the first owner's nodes start with a like of [`Kind::Up`].
    pub is_liked: bool,
    /// The operations, in order.
    pub ops: Vec<Op>,
    /// The node that one client sends all operations to. With `None`, each operation goes to any node that serves.
    pub client_at: Option<usize>,
    /// Whether a consumer follows the change feed, first at node 0.
    pub has_consumer: bool,
    /// The faults that may happen.
    pub faults: Faults,
}

impl Scenario {
    /// A scenario without operations and faults.
    ///
    /// `owners` has the owners under a chain of up to four maps: 0, 1, 3 and 7.
    ///
    /// # Panics
    ///
    /// If there are too many nodes or maps, or node 0 does not belong to the first owner.
    #[must_use]
    pub fn new(name: &'static str, shards: &[Shard], owners: &[Shard]) -> Self {
        assert!(shards.len() <= NODES_MAX && owners.len() <= 4 && shards[0] == owners[0]);
        Self {
            name,
            shards: shards.to_vec(),
            owners: [0, 1, 3, 7].into_iter().zip(owners.iter().copied()).collect(),
            is_liked: false,
            ops: Vec::new(),
            client_at: None,
            has_consumer: false,
            faults: Faults::default(),
        }
    }

    /// Adds map 2, which is concurrent with map 1. Map 3 is their join.
    ///
    /// # Panics
    ///
    /// If the scenario has no map 3.
    #[must_use]
    pub fn concurrent(mut self, owner: Shard) -> Self {
        assert!(self.owners.len() >= 3, "the join of two maps must exist");
        self.owners.insert(2, (2, owner));
        self
    }

    /// Starts with a like.
    #[must_use]
    pub fn liked(self) -> Self {
        Self { is_liked: true, ..self }
    }

    /// Sets the operations.
    #[must_use]
    pub fn ops(self, ops: &[Op]) -> Self {
        Self { ops: ops.to_vec(), ..self }
    }

    /// Sends all operations to one node.
    #[must_use]
    pub fn client_at(self, node: usize) -> Self {
        Self { client_at: Some(node), ..self }
    }

    /// Adds a consumer of the change feed.
    #[must_use]
    pub fn consumer(self) -> Self {
        Self { has_consumer: true, ..self }
    }

    /// Sets the number of restarts.
    #[must_use]
    pub fn restarts(self, restarts: u8) -> Self {
        Self { faults: Faults { restarts, ..self.faults }, ..self }
    }

    /// Allows the loss of one disk.
    #[must_use]
    pub fn lost_disk(self) -> Self {
        Self { faults: Faults { lost_disks: 1, ..self.faults }, ..self }
    }

    /// Allows one overflow of an outbox.
    #[must_use]
    pub fn overflow(self) -> Self {
        Self { faults: Faults { overflows: 1, ..self.faults }, ..self }
    }

    /// The shard that owns the slot under the map.
    #[must_use]
    pub fn owner(&self, map: Map) -> Shard {
        let entry = self.owners.iter().find(|(known, _)| *known == map);
        entry.expect("nodes hear only the maps of the scenario").1
    }

    /// The number of confirmations that a drop needs: 2, or 1 for a shard of one node.
    #[must_use]
    pub fn copies(&self, shard: Shard) -> usize {
        self.nodes_of(shard).count().min(2)
    }

    /// The nodes of the shard.
    pub fn nodes_of(&self, shard: Shard) -> impl Iterator<Item = usize> {
        (0..self.shards.len()).filter(move |node| self.shards[*node] == shard)
    }
}
