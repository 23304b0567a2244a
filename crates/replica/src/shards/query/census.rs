//! What one node holds and how much memory it has, for operators who open and close shards.

use serde::{Deserialize, Serialize};

use crate::shards::moving::status::MoveStatus;

/// What a node holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// Its map, and what moves.
    pub status: MoveStatus,
    /// The entries of posts in each slot.
    pub entries: Vec<u64>,
    /// The bytes of memory that it uses, and those at which it refuses new likes. `None` if it can't measure them.
    pub memory: Option<(u64, u64)>,
}
