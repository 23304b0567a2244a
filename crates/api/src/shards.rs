//! Responses about shards and the moves between them.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The shards, and what moves between them.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Shards)]
pub struct ShardsAnswer {
    /// The shards that are open or have a node, sorted by name. A cluster without shards has one, named `0`.
    pub shards: Vec<ShardState>,
    /// The slots that are still to change their shard.
    pub moves: Vec<MoveAnswer>,
    /// Whether each node that answers holds the slots of its shard, and no others.
    pub settled: bool,
    /// The likes and unlikes that nodes have yet to get, summed over all nodes.
    pub to_copy: u64,
    /// Those that nodes have yet to drop.
    pub to_drop: u64,
    /// The members that don't answer. They may still have slots of other shards.
    pub unreachable: Vec<String>,
}

/// A shard with its nodes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ShardState {
    /// Its name.
    pub name: String,
    /// Whether it is open. The nodes of a shard that is not hold nothing in the end, and still take every request.
    pub open: bool,
    /// How many of the 1,024 slots it owns.
    pub slots: usize,
    /// How many of its nodes must have a slot before another shard drops it. With voters, a majority of them must have it too.
    pub copies: usize,
    /// Its nodes that answer.
    pub nodes: Vec<ShardNode>,
}

/// What a node holds.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ShardNode {
    /// Its name.
    pub name: String,
    /// The slots that its shard owns and that it serves.
    pub held: usize,
    /// The slots that the node's shard owns, and that the node does not serve yet.
    pub incoming: usize,
    /// The slots of other shards that it still serves.
    pub outgoing: usize,
    /// The slots that the node has handed over, and not dropped yet.
    pub orphaned: usize,
    /// Its likes and unlikes.
    pub entries: u64,
    /// The memory that the node uses. Null if the node can't measure that.
    pub memory_bytes: Option<u64>,
    /// An estimate of the memory that the node will use when the move is over.
    pub memory_after_bytes: Option<u64>,
    /// The memory at which it refuses new likes. Null without a limit.
    pub memory_full_bytes: Option<u64>,
    /// Why its part of the move can't go on, and what to do. Null if it can.
    pub stuck: Option<String>,
}

/// Slots that change their shard.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Move)]
pub struct MoveAnswer {
    /// The shard that has them.
    pub from: String,
    /// The shard that owns them.
    pub to: String,
    /// How many they are.
    pub slots: usize,
    /// Their likes and unlikes.
    pub entries: u64,
}
