//! How fast slots move to another shard. A move is throttled while clients write, so that their writes stay fast.

use std::time::Duration;

use super::Peers;
use crate::limits::{HURRY_AFTER, HURRY_FACTOR};
use crate::request::memory::Memory;

/// What the speed of a move depends on.
#[derive(Default)]
pub(crate) struct Pace {
    /// When an entry has last changed here.
    last_change: Duration,
    /// How many peers have slots to get from this node.
    takers: u32,
}

impl Pace {
    /// An entry has changed here.
    pub(super) const fn changed(&mut self, now: Duration) {
        self.last_change = now;
    }

    /// The time since an entry has last changed here.
    pub(super) const fn quiet_time(&self, now: Duration) -> Duration {
        now.saturating_sub(self.last_change)
    }

    pub(crate) const fn set_takers(&mut self, takers: usize) {
        self.takers = takers as u32;
    }

    /// Into how many equal shares the pace is divided. Each taker gets one share, so the speed of a move does not depend on
    /// how many nodes of this shard send to the takers.
    pub(super) fn shares(&self) -> u32 {
        self.takers.max(1)
    }
}

impl Peers {
    /// The time between two steps of a move: `interval` while the node takes likes. The time is shorter if no likes come,
    /// or if the node refuses likes because its memory is full.
    pub(crate) fn paced(&self, interval: Duration) -> Duration {
        let takes_likes =
            self.readiness.memory() == Memory::Available && self.quiet_time() < HURRY_AFTER;
        if takes_likes { interval } else { interval / HURRY_FACTOR }
    }
}
