//! What a replica gives up, step by step, as its memory fills. The node measures the memory.
//!
//! | memory    | new likes of clients | changes of peers | unlikes and deletions of clients |
//! |-----------|----------------------|------------------|----------------------------------|
//! | available | taken                | taken            | taken                            |
//! | full      | refused              | taken            | taken                            |
//! | critical  | refused              | wait at the peer | taken                            |
//! | exhausted | refused              | wait at the peer | refused                          |
//!
//! Clients come first because a refusal loses nothing, while the changes of peers were acknowledged. So nodes of the same
//! size stop at *full* and stay in sync. Unlikes and deletions go on the longest, but even they leave a mark in memory.

use likewise_state::value::Value;

use crate::request::write::Refusal;

/// How close a node is to its memory limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Memory {
    /// There is room for everything.
    #[default]
    Available,
    /// What is left is reserved for snapshots, repair and the changes of peers.
    Full,
    /// That reserve is used up too.
    Critical,
    /// The limit is reached.
    Exhausted,
}

impl Memory {
    /// Whether there is room for the changes of peers, and for the sketches and tables of repair.
    pub(crate) const fn has_reserve(self) -> bool {
        matches!(self, Self::Available | Self::Full)
    }

    /// Returns `target` if a client may raise a like from `held` to it. A retry that changes nothing always succeeds.
    pub(crate) fn admit(self, held: Value, target: Value) -> Result<Value, Refusal> {
        let has_room = match self {
            Self::Available => true,
            Self::Full | Self::Critical => held.liked(),
            Self::Exhausted => false,
        };
        if has_room || target <= held { Ok(target) } else { Err(Refusal::MemoryFull) }
    }
}
