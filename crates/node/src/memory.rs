//! The memory limit of a node: measures the process, and tells which [level](Memory) it has reached.
//!
//! ```text
//! 0                                   75%            95%   100% of memory-max     limit of the system
//! ├──────────── available ─────────────┼──── full ────┼ critical ┼─── exhausted ───┤
//! ```
//!
//! The measure is what the kernel counts, not a sum of our structures: the kernel also ends a process for its buffers, and
//! for the gaps in its heap.
//!
//! Reads don't fill a node. Their [`caches`] live in the reserve above the capacity, and are dropped before a level begins.

use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};

use bytesize::ByteSize;
use likewise_replica::request::memory::Memory;
use likewise_state::state::State;

pub(crate) mod caches;
pub(crate) mod release;
mod system;

pub use release::release;
use system::Meter;
pub use system::system_limit;

/// The smallest limit that an operator can set. An empty node takes a quarter of it under load.
pub const MEMORY_MAX_MIN: u64 = 64 << 20;

/// The default limit, in percent of what the system allows. The rest is for the code, the kernel's buffers, and the part of
/// the journal that recovery reads at once.
const DEFAULT_PERCENT: u64 = 90;

/// The bytes that clients can't fill, if that is more than a quarter of the limit and less than half of it. Two sketches of
/// repair, batches and frames take about as much, however small the state is.
const RESERVE_BYTES: u64 = 64 << 20;

/// The least reserve for each like of the largest slot, which one popular post can make a large part of the state. It covers
/// two sketches of 12 bytes, the 8 bytes of a user's hash, and 16 bytes to sort a list. None of these depends on the ids.
const RESERVE_BYTES_PER_LIKE: u64 = 48;

/// The part of the limit that the caches may take.
const CACHES_SHARE: u64 = 8;

/// The caches may take this part more than their estimate before a node drops them. Otherwise a node that is nearly full
/// would drop them after each read.
const CACHES_ERROR_SHARE: u64 = 4;

/// The part of the reserve that is for running reads: 16 of the [`RESERVE_BYTES_PER_LIKE`].
const READS_SHARE: u64 = 3;

/// A level ends this many percent of the limit below its beginning, so that a node does not flap between two.
const HYSTERESIS_PERCENT: u64 = 1;

/// The memory limit of this process.
#[derive(Debug)]
pub struct MemoryLimit {
    max: u64,
    meter: Meter,
    /// The last measurement, with the caches.
    resident: AtomicU64,
    caches: AtomicU64,
    slot_reserve: AtomicU64,
}

/// How much of its limit a node uses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MemoryUsage {
    /// Bytes in use, without the caches.
    pub used: u64,
    /// The limit in bytes.
    pub max: u64,
    /// The bytes that it takes to repair and to sort the largest slot.
    slot_reserve: u64,
    /// The estimated bytes of the caches.
    caches: u64,
    /// Whether a long read was running. Its memory is part of `used`, and has no estimate.
    is_reading: bool,
}

impl MemoryLimit {
    /// A limit of `max` bytes. `None` if this system does not tell how much memory a process uses.
    #[must_use]
    pub fn new(max: u64) -> Option<Self> {
        let Some((meter, allowed)) = system::open() else {
            // On such a system the default is no limit, so any other value is a setting of the operator.
            if max != default_max() {
                tracing::warn!(
                    "can't read /proc/self/statm, so memory-max has no effect; it needs Linux"
                );
            }
            return None;
        };
        if max > allowed {
            tracing::warn!(
                "memory-max is {}, but the system ends this process at {}; lower it, or leave it unset",
                ByteSize(max),
                ByteSize(allowed)
            );
        }
        release::adapt_to_limit(max);
        let (resident, caches, slot_reserve) = Default::default();
        Some(Self { max, meter, resident, caches, slot_reserve })
    }

    /// Measures the process, which takes one system call.
    pub fn measure(&self) -> MemoryUsage {
        if let Some(resident) = self.meter.read() {
            self.resident.store(resident, Ordering::Relaxed);
        }
        self.last()
    }

    /// Measures a process that serves reads of this state. `is_reading` tells whether a long read is running.
    pub(crate) fn measure_with(&self, state: &State, is_reading: impl Fn() -> bool) -> MemoryUsage {
        // A read can begin or end during the measurement.
        let was_reading = is_reading();
        self.caches.store(state.cache_bytes() as u64, Ordering::Relaxed);
        let usage = self.measure();
        MemoryUsage { is_reading: was_reading || is_reading(), ..usage }
    }

    /// The last measurement.
    pub(crate) fn last(&self) -> MemoryUsage {
        let resident = self.resident.load(Ordering::Relaxed);
        let caches = self.caches.load(Ordering::Relaxed).min(resident);
        MemoryUsage {
            used: resident - caches,
            caches,
            is_reading: false,
            max: self.max,
            slot_reserve: self.slot_reserve.load(Ordering::Relaxed),
        }
    }

    /// Adapts the reserve to the state, and the state to the limit. O(slots).
    pub(crate) fn adapt_reserve(&self, state: &State) {
        state.limit_caches(self.last().caches_max() as usize);
        let reserve = slot_reserve(state.largest_slot());
        self.slot_reserve.store(reserve, Ordering::Relaxed);
    }
}

impl MemoryUsage {
    /// The bytes in use at which a level begins.
    #[must_use]
    pub fn threshold(self, level: Memory) -> u64 {
        let reserve = RESERVE_BYTES.clamp(self.max / 4, self.max / 2);
        match level {
            Memory::Available => 0,
            Memory::Full => self.max.saturating_sub(reserve.max(self.slot_reserve)),
            Memory::Critical => self.max - reserve / 5,
            Memory::Exhausted => self.max,
        }
    }

    /// The bytes in use at which the node refuses new likes.
    #[must_use]
    pub fn capacity(self) -> u64 {
        self.threshold(Memory::Full)
    }

    /// Whether the node has room for likes that another node or a backup already has.
    #[must_use]
    pub fn takes_copies(self) -> bool {
        self.used < self.threshold(Memory::Critical)
    }

    /// The bytes that the caches may take. They leave half of the room for the changes of peers.
    fn caches_max(self) -> u64 {
        let room = self.threshold(Memory::Critical).saturating_sub(self.used);
        (self.max / CACHES_SHARE).min(room / 2)
    }

    /// The bytes by which reads may have raised `used`.
    fn margin_for_reads(self) -> u64 {
        let of_running_reads =
            if self.is_reading { (self.max - self.capacity()) / READS_SHARE } else { 0 };
        of_running_reads + self.caches / CACHES_ERROR_SHARE
    }

    /// The level of a node that was at the level `before`.
    ///
    /// The estimate of the caches only delays the level *full*. The higher levels protect the process from the kernel, which
    /// counts the caches too. No level ends by an estimate either, so that a node does not flap with its reads.
    pub(crate) fn level(self, before: Memory) -> Memory {
        let resident = self.used + self.caches;
        let is_reached = |&level: &Memory| {
            let threshold = self.threshold(level);
            if level <= before {
                resident + self.max / 100 * HYSTERESIS_PERCENT >= threshold
            } else if level == Memory::Full {
                self.used.saturating_sub(self.margin_for_reads()) >= threshold
            } else {
                resident >= threshold
            }
        };
        [Memory::Exhausted, Memory::Critical, Memory::Full]
            .into_iter()
            .find(is_reached)
            .unwrap_or_default()
    }
}

impl fmt::Display for MemoryUsage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let reserve = ByteSize(self.max - self.capacity());
        write!(f, "{} of {} used, {reserve} reserved", ByteSize(self.used), ByteSize(self.max))
    }
}

/// What a node holds, as far as its reserve depends on it.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Load {
    used: u64,
    slot_reserve: u64,
}

impl Load {
    /// The load of a node that uses this many bytes, and has this many likes in each slot.
    pub(crate) fn of(used: u64, slots: impl Iterator<Item = u64>) -> Self {
        Self { used, slot_reserve: slot_reserve(slots.max().unwrap_or(0)) }
    }

    /// The bytes at which the node refuses new likes if its limit is `max`.
    pub(crate) fn capacity(self, max: u64) -> u64 {
        let Self { used, slot_reserve } = self;
        MemoryUsage { used, max, slot_reserve, ..MemoryUsage::default() }.capacity()
    }

    /// The reverse: the limit of the node if it has this capacity. The report of a node has only its capacity.
    pub(crate) fn limit(self, capacity: u64) -> u64 {
        capacity.saturating_add(RESERVE_BYTES.clamp(capacity / 3, capacity).max(self.slot_reserve))
    }
}

/// The reserve for a slot with this many likes.
const fn slot_reserve(likes: u64) -> u64 {
    likes.saturating_mul(RESERVE_BYTES_PER_LIKE)
}

/// The limit of a node that has no setting for it.
#[must_use]
pub fn default_max() -> u64 {
    system::open().map_or(u64::MAX, |(_, allowed)| allowed / 100 * DEFAULT_PERCENT)
}

/// What a level means, and what to do. `None` if all is well.
pub(crate) fn problem(level: Memory, usage: MemoryUsage) -> Option<String> {
    let refused = match level {
        Memory::Available => return None,
        Memory::Full => "new likes",
        Memory::Critical => "new likes and the changes of peers",
        Memory::Exhausted => "all changes",
    };
    // An erasure also frees the posts that only its user has touched, whereas a deleted post keeps its id permanently.
    // An exhausted node refuses erasures too.
    let remedy = if level == Memory::Exhausted {
        "add memory, or raise memory-max"
    } else {
        "add memory, raise memory-max, or erase any spammers who have filled it"
    };
    Some(format!(
        "the memory is full ({usage}): {refused} are refused; {remedy} (see docs/operating/alerts.md#the-memory-is-full)"
    ))
}

#[cfg(test)]
mod tests {
    use Memory::{Available, Critical, Exhausted, Full};

    use super::*;

    fn level(used: u64, max: u64, before: Memory) -> Memory {
        MemoryUsage { used: used << 20, max: max << 20, ..MemoryUsage::default() }.level(before)
    }

    #[test]
    fn a_level_begins_at_its_threshold_and_ends_below_it() {
        let rising = [749, 750, 949, 950, 999, 1_000].map(|used| level(used, 1_000, Available));
        assert_eq!(rising, [Available, Full, Full, Critical, Critical, Exhausted]);
        let falling = [990, 989, 940, 939, 740, 739].map(|used| level(used, 1_000, Exhausted));
        assert_eq!(falling, [Exhausted, Critical, Critical, Full, Full, Available]);
    }

    #[test]
    fn erasing_is_advised_only_while_the_node_takes_erasures() {
        let advises = |level| problem(level, MemoryUsage::default()).unwrap().contains("erase");
        assert_eq!([Full, Critical, Exhausted].map(advises), [true, true, false]);
    }

    #[test]
    fn a_running_read_may_use_a_third_of_the_reserve() {
        let reading = |used: u64| MemoryUsage {
            used: used << 20,
            max: 1_200 << 20,
            is_reading: true,
            ..MemoryUsage::default()
        };
        assert_eq!([999, 1_000].map(|used| reading(used).level(Available)), [Available, Full]);
    }

    #[test]
    fn the_caches_leave_room_for_the_changes_of_peers() {
        let caches_max =
            |used| MemoryUsage { used, max: 8 << 30, ..MemoryUsage::default() }.caches_max();
        assert_eq!([1 << 30, 7 << 30, 8 << 30].map(|used| caches_max(used) >> 20), [1_024, 307, 0]);
    }

    #[test]
    fn a_very_popular_post_needs_a_larger_reserve() {
        let usage =
            MemoryUsage { max: 256 << 20, slot_reserve: 160 << 20, ..MemoryUsage::default() };
        assert_eq!(usage.threshold(Full), 96 << 20);
    }

    #[test]
    fn the_limit_follows_from_the_capacity() {
        for load in [Load::default(), Load::of(20 << 20, [1_900_000, 5].into_iter())] {
            for max in [100 << 20, 200 << 20, 4 << 30] {
                assert_eq!(load.limit(load.capacity(max)), max, "{load:?}");
            }
        }
    }

    #[test]
    fn a_small_limit_has_a_larger_share_in_reserve() {
        assert_eq!([127, 128].map(|used| level(used, 192, Available)), [Available, Full]);
        assert_eq!([31, 32].map(|used| level(used, 64, Available)), [Available, Full]);
    }
}
