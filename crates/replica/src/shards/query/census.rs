//! What one node holds and how much memory it has, for operators who open and close shards.

use likewise_state::state::State;
use serde::{Deserialize, Serialize};

use super::{Query, Tagged};
use crate::shards::moving::status::MoveStatus;

/// Asks a node for its [`Report`]. It is about no slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Census;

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

impl Census {
    /// Whether an encoded query is this one.
    #[must_use]
    pub fn is(query: &[u8]) -> bool {
        super::tag(query) == Self::TAG
    }
}

impl Query for Census {
    /// `None` if the node has voters.
    type Answer = Option<Report>;

    fn work(&self, _: &State) -> u64 {
        u64::MAX
    }

    /// A state alone has no map: the node answers.
    fn answer(&self, _: &State) -> Option<Report> {
        None
    }
}
