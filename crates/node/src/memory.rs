//! The memory limit of a node: measures the process, and tells which [level](Memory) it has reached.
//!
//! ```text
//! 0                                   75%            95%   100% of memory-max     limit of the system
//! ├──────────── available ─────────────┼──── full ────┼ critical ┼─── exhausted ───┤
//! ```
//!
//! The measure is what the kernel counts, not a sum of our structures: the kernel also ends a process for its buffers, and
//! for the gaps in its heap.

use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};

use bytesize::ByteSize;
use likewise_replica::request::memory::Memory;
use likewise_state::state::State;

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

/// The part of the limit that the sorted lists of popular posts and busy users may take.
const SORTED_LISTS_SHARE: u64 = 8;

/// A level ends this many percent of the limit below its beginning, so that a node does not flap between two.
const HYSTERESIS_PERCENT: u64 = 1;

/// The memory limit of this process.
#[derive(Debug)]
pub struct MemoryLimit {
    max: u64,
    meter: Meter,
    /// The last measurement.
    used: AtomicU64,
    slot_reserve: AtomicU64,
}

/// How much of its limit a node uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemoryUsage {
    /// Bytes in use.
    pub used: u64,
    /// The limit in bytes.
    pub max: u64,
    /// The bytes that it takes to repair and to sort the largest slot.
    slot_reserve: u64,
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
        Some(Self { max, meter, used: AtomicU64::new(0), slot_reserve: AtomicU64::new(0) })
    }

    /// Measures the process, which takes one system call.
    pub fn measure(&self) -> MemoryUsage {
        if let Some(used) = self.meter.read() {
            self.used.store(used, Ordering::Relaxed);
        }
        self.last()
    }

    /// The last measurement.
    pub(crate) fn last(&self) -> MemoryUsage {
        MemoryUsage {
            used: self.used.load(Ordering::Relaxed),
            max: self.max,
            slot_reserve: self.slot_reserve.load(Ordering::Relaxed),
        }
    }

    /// Adapts the reserve to the state, and the state to the limit. O(slots).
    pub(crate) fn adapt_reserve(&self, state: &State) {
        state.limit_sorted_lists((self.max / SORTED_LISTS_SHARE) as usize);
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

    /// The level of a node that was at the level `before`.
    pub(crate) fn level(self, before: Memory) -> Memory {
        let is_reached = |&level: &Memory| {
            let margin = if level <= before { self.max / 100 * HYSTERESIS_PERCENT } else { 0 };
            self.used + margin >= self.threshold(level)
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
        MemoryUsage { used, max, slot_reserve }.capacity()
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
pub(crate) fn problem(level: Memory, usage: MemoryUsage, state: &State) -> Option<String> {
    let refused = match level {
        Memory::Available => return None,
        Memory::Full => "new likes",
        Memory::Critical => "new likes and the changes of peers",
        Memory::Exhausted => "all changes",
    };
    let totals = state.totals();
    let remedy = remedy(level, totals.likes, totals.posts + state.deleted_posts());
    Some(format!("the memory is full ({usage}): {refused} are refused; {remedy}"))
}

/// A deletion frees the likes of a post, but the post itself stays. So it helps only a node that has more likes than posts.
/// An exhausted node refuses deletions too.
fn remedy(level: Memory, likes: u64, posts: u64) -> &'static str {
    if likes > posts && level != Memory::Exhausted {
        "add memory, raise memory-max, or delete posts that have many likes"
    } else {
        "add memory, or raise memory-max"
    }
}

#[cfg(test)]
mod tests {
    use Memory::{Available, Critical, Exhausted, Full};

    use super::*;

    fn level(used: u64, max: u64, before: Memory) -> Memory {
        MemoryUsage { used: used << 20, max: max << 20, slot_reserve: 0 }.level(before)
    }

    #[test]
    fn a_level_begins_at_its_threshold_and_ends_below_it() {
        let rising = [749, 750, 949, 950, 999, 1_000].map(|used| level(used, 1_000, Available));
        assert_eq!(rising, [Available, Full, Full, Critical, Critical, Exhausted]);
        let falling = [990, 989, 940, 939, 740, 739].map(|used| level(used, 1_000, Exhausted));
        assert_eq!(falling, [Exhausted, Critical, Critical, Full, Full, Available]);
    }

    #[test]
    fn deleting_is_advised_only_if_posts_have_likes_to_free() {
        assert!(remedy(Full, 300_000, 1_000).contains("delete"));
        assert!(!remedy(Exhausted, 300_000, 1_000).contains("delete"));
        assert!(!remedy(Full, 1_000, 300_000).contains("delete"));
    }

    #[test]
    fn a_very_popular_post_needs_a_larger_reserve() {
        let usage = MemoryUsage { used: 0, max: 256 << 20, slot_reserve: 160 << 20 };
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
