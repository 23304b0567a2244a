//! What one node holds and how much memory it has, for operators who open and close shards.

use likewise_state::footprint::Footprint;
use serde::{Deserialize, Serialize};

use crate::shards::moving::status::MoveStatus;

/// What a node holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CensusReport {
    /// Its map, and what moves.
    pub status: MoveStatus,
    /// The entries of posts in each slot.
    pub entries: Vec<u64>,
    /// The bytes of memory that it uses, and those at which it refuses new likes. `None` if it can't measure them.
    pub memory: Option<(u64, u64)>,
}

/// What the checks before a move need to know of a node, beside its [`CensusReport`]. It takes much longer to make.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Inventory {
    /// Whether it can take slots: it has caught up, can write to its disk, and is not shutting down.
    pub is_ready: bool,
    /// Its memory limit in bytes. `None` if it can't measure its memory.
    pub memory_max: Option<u64>,
    /// Where its memory goes.
    pub footprint: Footprint,
}
