//! Decides when a node drops its caches, so that no like is refused for memory that reads can build again.
//!
//! The size of the caches is only an estimate. So a node that seems to reach a higher level first drops its caches, and
//! measures again. A full node keeps new caches for a while, because its reads must stay fast.

use std::time::Duration;

use likewise_replica::request::memory::Memory;

use super::MemoryUsage;

/// The shortest time between two drops at a node that its caches keep full.
const INTERVAL_MIN: Duration = Duration::from_secs(2);

/// The time between two drops at any other full node. Only a drop shows for sure that its caches don't keep it full.
const INTERVAL_MAX: Duration = Duration::from_secs(30);

/// What a node remembers of its last drop.
#[derive(Default)]
pub(crate) struct CacheDrops {
    dropped_at: Duration,
    /// Whether reads have taken memory since then.
    has_read: bool,
}

impl CacheDrops {
    /// Whether a node at this level must drop its caches, release their memory and measure again.
    pub(crate) fn take_due(&mut self, usage: MemoryUsage, level: Memory, now: Duration) -> bool {
        self.has_read |= usage.caches > 0 || usage.is_reading;
        // The caches take at least half of their estimate.
        let after_drop = MemoryUsage { caches: usage.caches / 2, ..usage };
        let interval = if after_drop.level(level) < level { INTERVAL_MIN } else { INTERVAL_MAX };
        let next = usage.level(level);
        let stays_full = next == level && level != Memory::Available;
        let is_due =
            self.has_read && (next > level || stays_full && now >= self.dropped_at + interval);
        if is_due {
            *self = Self { dropped_at: now, has_read: false };
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use Memory::{Available, Full};

    use super::*;

    /// The seconds of one minute in which a node with a limit of 1,000 MiB drops caches that its reads build again at once.
    fn drops(used: u64, caches: u64, level: Memory) -> Vec<u64> {
        let usage = MemoryUsage {
            used: used << 20,
            caches: caches << 20,
            max: 1_000 << 20,
            ..MemoryUsage::default()
        };
        let mut drops = CacheDrops::default();
        (1..=60).filter(|&at| drops.take_due(usage, level, Duration::from_secs(at))).collect()
    }

    #[test]
    fn a_node_keeps_its_caches_until_it_would_refuse_likes() {
        assert!(drops(749, 120, Available).is_empty());
        assert!(drops(760, 120, Available).is_empty(), "the estimate may be too low");
        assert_eq!(drops(780, 120, Available).first(), Some(&1));
        assert_eq!(drops(700, 250, Available).first(), Some(&1), "peers need the reserve");
        assert!(drops(780, 0, Available).is_empty());
    }

    #[test]
    fn a_full_node_drops_its_caches_seldom_unless_that_makes_room() {
        assert_eq!(drops(750, 120, Full), [30, 60]);
        assert_eq!(drops(670, 120, Full).first(), Some(&2));
    }
}
