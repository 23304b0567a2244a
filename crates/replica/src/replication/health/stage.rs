//! How far a node is with getting the likes of its shard after its start.
//!
//! ```text
//! with its own data            Restarting ──────────────────────────────────> CaughtUp
//! empty                        Empty ───────────────────────────────────────> CaughtUp
//! empty, and must copy         Joining ──> Copying ──> Copied ──> Saving ───> CaughtUp
//! ```
//!
//! The first arrow of each row is the *first catch-up*: see [`review`](super::review).

use crate::cluster::start::Start;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Stage {
    /// The node has data of its own, and looks for a peer to catch up with.
    Restarting,
    /// The node has no data of its own, and looks for a peer to catch up with.
    #[default]
    Empty,
    /// Like `Empty`, but the node must also [copy from voters or from each expected peer](super::join).
    Joining,
    /// The first catch-up is over, but some expected peers remain.
    Copying,
    /// The node has the entries of all expected peers, but some entries may be only in memory.
    Copied,
    /// The node waits for the batch that makes those entries durable.
    Saving,
    CaughtUp,
}

/// The arrows above: each stage, and the stage that follows it.
const STEPS: [(Stage, Stage); 6] = [
    (Stage::Restarting, Stage::CaughtUp),
    (Stage::Empty, Stage::CaughtUp),
    (Stage::Joining, Stage::Copying),
    (Stage::Copying, Stage::Copied),
    (Stage::Copied, Stage::Saving),
    (Stage::Saving, Stage::CaughtUp),
];

impl Stage {
    /// Chooses the first stage. If a new node has entries, they are from an unfinished join, and so are not its own data.
    pub(super) const fn begin(&mut self, start: Start) {
        if start.must_copy() {
            *self = Self::Joining;
        } else if start.is_new {
            *self = Self::Empty;
        }
    }

    pub(super) fn step_to(&mut self, next: Self) {
        assert!(STEPS.contains(&(*self, next)), "a node can't go from {self:?} to {next:?}");
        *self = next;
    }

    pub(super) fn end_first_catch_up(&mut self) {
        match self {
            Self::Restarting | Self::Empty => self.step_to(Self::CaughtUp),
            Self::Joining => self.step_to(Self::Copying),
            Self::Copying | Self::Copied | Self::Saving | Self::CaughtUp => {}
        }
    }

    /// True once, when the node has copied from all expected peers. `HealthMonitor::join_saved` must follow when the entries
    /// are durable.
    pub(crate) fn begin_saving(&mut self) -> bool {
        let is_due = *self == Self::Copied;
        if is_due {
            self.step_to(Self::Saving);
        }
        is_due
    }
}
