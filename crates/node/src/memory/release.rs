//! Returns freed memory to the system. The allocator of glibc keeps it until it is asked, so a node would stay full after
//! deletions.
//!
//! Threads that allocate may have to wait meanwhile. So it is asked only when the state has changed much, when the process
//! grows towards its capacity, when the caches have changed much, or when the memory is full.
//!
//! The state keeps some freed memory too. A full node makes the state return that memory once deletions have ended.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use likewise_replica::request::memory::Memory;
use likewise_state::state::State;
use likewise_state::state::sweep::SweepDue;

use super::MemoryUsage;

/// The shortest time between two releases. While a large deletion is going on, each has little to do.
const INTERVAL: Duration = Duration::from_millis(100);

/// A release is due when the state has changed by one in this many, and by at least [`CHANGE_MIN`] likes, posts and users.
const CHANGE_SHARE: u64 = 64;
const CHANGE_MIN: u64 = 1_000;

/// A full node releases its memory at this interval even if nothing has changed, because buffers are freed too.
const INTERVAL_WHEN_FULL: Duration = Duration::from_secs(2);

/// A release is also due when the process has taken half of the room that the last release left, but at least one in this many
/// bytes of its capacity. So freed memory is at most this part of the memory with which a node begins to refuse likes.
const GROWTH_SHARE: u64 = 64;

/// A full node compacts its state when the state has shrunk by one in this many. Compacting copies the whole state.
const COMPACTION_SHARE: u64 = 200;

/// A release can't return the free end of a thread's heap. That end may have one in this many bytes of the memory limit,
/// within these bounds. A longer end saves system calls in bulk requests, but a few long reads would fill a small node.
const HEAP_END_SHARE: u64 = 512;
const HEAP_END_BYTES: RangeInclusive<u64> = (128 << 10)..=(2 << 20);

/// The longest free end of a heap. It is a static because the process has one allocator.
static HEAP_END_MAX: AtomicU64 = AtomicU64::new(*HEAP_END_BYTES.end());

/// Decides when to release memory.
#[derive(Default)]
pub(crate) struct Releases {
    /// The size of the state at the last poll, and after the last release.
    size: u64,
    released_size: u64,
    /// Whether it has changed much since.
    has_changed: bool,
    released_at: Duration,
    /// The largest size of the state since it was last compacted.
    size_max: u64,
    /// Whether the last compaction came before the end of the sweep. A snapshot keeps the ids of removed posts until the
    /// snapshot is written, and only a further compaction returns their memory.
    has_compacted_early: bool,
    /// The fewest bytes that the process has used since the last release that its growth caused.
    used_min: u64,
    /// The bytes of the caches at the last release that they caused.
    released_caches: u64,
    thread: Option<JoinHandle<()>>,
}

/// What a node knows of its state.
#[derive(Clone, Copy)]
pub(crate) struct StateSample {
    /// Likes, posts and users together.
    pub(crate) size: u64,
    /// Whether a deletion is still freeing memory, or will do so later.
    pub(crate) sweep: SweepDue,
    pub(crate) is_full: bool,
}

impl Releases {
    /// Releases memory on another thread if it is time to.
    pub(crate) fn poll(&mut self, state: &Arc<State>, sample: StateSample, now: Duration) {
        if !self.is_idle() {
            return;
        }
        let compacts = self.take_due_compaction(sample);
        if self.take_due(sample, now) || compacts {
            self.begin(compacts.then(|| Arc::clone(state)));
        }
    }

    /// Keeps freed memory from filling a node that still takes likes. Returns the measurement that decides the node's level.
    ///
    /// A node that is filled fast frees buffers and outgrown heaps all the time, and its state never stops growing.
    pub(crate) fn make_room(&mut self, mut measure: impl FnMut() -> MemoryUsage) -> MemoryUsage {
        let before = measure();
        let capacity = before.capacity();
        if before.level(Memory::Available) == Memory::Available {
            if self.is_idle()
                && (self.take_due_by_growth(before.used, capacity)
                    || self.take_due_by_caches(before))
            {
                self.begin(None);
            }
            return before;
        }
        // The other thread is late, or the growth was sudden. Clients had better wait for a moment than be refused.
        if !self.take_due_before_refusing(before.used, capacity) {
            return before;
        }
        release();
        let after = measure();
        self.used_min = after.used;
        after
    }

    /// Waits for a release on the other thread, and decides whether a node at its capacity releases memory once more.
    fn take_due_before_refusing(&mut self, used: u64, capacity: u64) -> bool {
        let has_grown = self.take_due_by_growth(used, capacity);
        let Some(thread) = self.thread.take() else { return has_grown };
        let _ = thread.join();
        // The process may have shrunk and grown again between two measurements, and such growth is not counted.
        true
    }

    fn is_idle(&self) -> bool {
        self.thread.as_ref().is_none_or(JoinHandle::is_finished)
    }

    /// Releases memory on another thread, which first compacts the state if it gets one.
    fn begin(&mut self, to_compact: Option<Arc<State>>) {
        let work = move || {
            if let Some(state) = to_compact {
                state.compact();
            }
            release();
        };
        // Without a thread, the memory stays with the allocator until the next time.
        self.thread = std::thread::Builder::new().name("release".into()).spawn(work).ok();
    }

    fn take_due_compaction(&mut self, sample: StateSample) -> bool {
        self.size_max = self.size_max.max(sample.size);
        let has_shrunk = self.size_max - sample.size > self.size_max / COMPACTION_SHARE;
        let has_settled = sample.size == self.size && sample.sweep != SweepDue::Now;
        let has_swept_since = self.has_compacted_early && sample.sweep == SweepDue::Never;
        let is_due = sample.is_full && (has_shrunk || has_swept_since) && has_settled;
        if is_due {
            self.size_max = sample.size;
            self.has_compacted_early = sample.sweep == SweepDue::Later;
        }
        is_due
    }

    fn take_due_by_growth(&mut self, used: u64, capacity: u64) -> bool {
        self.used_min = self.used_min.min(used);
        let room = capacity.saturating_sub(self.used_min);
        let is_due = used - self.used_min >= (room / 2).max(capacity / GROWTH_SHARE);
        if is_due {
            self.used_min = used;
        }
        is_due
    }

    /// A read that builds a cache frees about as much as it keeps, and that memory would count as used.
    fn take_due_by_caches(&mut self, usage: MemoryUsage) -> bool {
        let is_due = usage.caches.abs_diff(self.released_caches) >= usage.capacity() / GROWTH_SHARE;
        if is_due {
            self.released_caches = usage.caches;
        }
        is_due
    }

    fn take_due(&mut self, sample: StateSample, now: Duration) -> bool {
        // A state that grows would need the memory again at once.
        let is_growing = sample.size > std::mem::replace(&mut self.size, sample.size);
        self.has_changed |=
            sample.size.abs_diff(self.released_size) > CHANGE_MIN.max(sample.size / CHANGE_SHARE);
        let since = now.saturating_sub(self.released_at);
        let is_due = self.has_changed && !is_growing && since >= INTERVAL
            || sample.is_full && since >= INTERVAL_WHEN_FULL;
        if is_due {
            self.released_at = now;
            self.released_size = sample.size;
            self.has_changed = sample.sweep == SweepDue::Now;
        }
        is_due
    }
}

/// Adapts the allocator to a memory limit of `max` bytes.
pub(super) fn adapt_to_limit(max: u64) {
    let bytes = (max / HEAP_END_SHARE).clamp(*HEAP_END_BYTES.start(), *HEAP_END_BYTES.end());
    HEAP_END_MAX.store(bytes, Ordering::Relaxed);
    release();
}

/// Returns freed memory now. Allocators other than that of glibc do so by themselves.
pub fn release() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    glibc::release(HEAP_END_MAX.load(Ordering::Relaxed));
}

#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[expect(unsafe_code, reason = "no library of Rust has these functions of glibc")]
mod glibc {
    use std::ffi::c_int;

    const M_TRIM_THRESHOLD: c_int = -1;
    const M_MMAP_THRESHOLD: c_int = -3;

    // SAFETY: these are the signatures in malloc.h. Any thread can call them at any time, with any numbers.
    unsafe extern "C" {
        safe fn malloc_trim(bytes_to_keep: usize) -> c_int;
        safe fn mallopt(parameter: c_int, value: c_int) -> c_int;
    }

    pub(super) fn release(heap_end_max: u64) {
        // `malloc_trim` leaves the free end of each thread's heap, which can otherwise grow to 64 MiB. Setting one threshold
        // stops both from adapting.
        mallopt(M_TRIM_THRESHOLD, heap_end_max as c_int);
        mallopt(M_MMAP_THRESHOLD, 4 << 20);
        malloc_trim(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_node_compacts_once_when_deletions_have_ended() {
        let compactions = |is_full| {
            let mut releases = Releases::default();
            [100_000, 99_900, 99_900, 95_000, 90_000, 90_000, 90_000].map(|size| {
                let sample = StateSample { size, sweep: SweepDue::Never, is_full };
                let is_due = releases.take_due_compaction(sample);
                releases.take_due(sample, Duration::ZERO);
                is_due
            })
        };
        assert_eq!(compactions(true), [false, false, false, false, false, true, false]);
        assert_eq!(compactions(false), [false; 7]);
    }

    #[test]
    fn a_node_that_is_filled_fast_is_full_only_when_its_likes_fill_it() {
        const CAPACITY: u64 = 64 << 20;
        let (mut releases, mut count) = (Releases::default(), 0);
        let (mut likes, mut freed) = (0, 0);
        while likes + freed < CAPACITY {
            // Each request frees as much as its likes take.
            (likes, freed) = (likes + 10_000, freed + 10_000);
            if releases.take_due_by_growth(likes + freed, CAPACITY) {
                (freed, count) = (0, count + 1);
            }
        }
        assert!(likes > CAPACITY / 100 * 98, "full with {likes} bytes of likes");
        assert!(count < 30, "{count} releases");
    }

    #[test]
    fn a_node_measures_again_before_it_refuses_likes() {
        let mut releases = Releases::default();
        assert_eq!(deciding_kib(&mut releases, &[10_000]), 10_000);
        assert_eq!(deciding_kib(&mut releases, &[33_000, 20_000]), 20_000);
    }

    #[test]
    fn growth_that_no_measurement_has_seen_does_not_make_a_node_refuse_likes() {
        let mut releases = Releases::default();
        assert_eq!(deciding_kib(&mut releases, &[32_700]), 32_700);
        assert!(releases.thread.is_some(), "a release has begun");
        // The process has shrunk and grown again before each of these measurements.
        assert_eq!(deciding_kib(&mut releases, &[32_800, 25_000]), 25_000);
        assert!(releases.thread.is_none(), "the release has ended");
        assert_eq!(deciding_kib(&mut releases, &[32_800, 32_700]), 32_700);
        // The last release has left little room, so a further one would not help.
        assert_eq!(deciding_kib(&mut releases, &[32_800]), 32_800);
    }

    /// The result of `make_room` for a node with a capacity of 32,768 KiB, whose next measurements are these.
    fn deciding_kib(releases: &mut Releases, measurements: &[u64]) -> u64 {
        let mut measurements = measurements.iter();
        let measure = || {
            let used = measurements.next().expect("a further measurement") << 10;
            MemoryUsage { used, max: 64 << 20, ..MemoryUsage::default() }
        };
        releases.make_room(measure).used >> 10
    }

    #[test]
    fn a_full_node_compacts_again_when_a_snapshot_has_delayed_the_sweep() {
        use SweepDue::{Later, Never, Now};
        let mut releases = Releases::default();
        let polls = [
            (100_000, Never, false),
            (90_000, Later, false),
            (90_000, Later, true),
            (90_000, Later, false),
            (90_000, Now, false),
            (90_000, Never, true),
            (90_000, Never, false),
        ];
        for (poll, (size, sweep, is_due)) in polls.into_iter().enumerate() {
            let sample = StateSample { size, sweep, is_full: true };
            assert_eq!(releases.take_due_compaction(sample), is_due, "poll {poll}");
            releases.take_due(sample, Duration::ZERO);
        }
    }

    #[test]
    fn memory_is_released_after_large_changes_and_when_it_is_full() {
        let mut releases = Releases::default();
        for (second, (size, is_sweeping, is_full, is_due)) in (1..).zip([
            (1_000_000, false, false, false),
            (1_000_000, false, false, true),
            (1_000_000, false, false, false),
            (999_000, false, false, false),
            (500_000, true, false, true),
            (500_000, false, false, true),
            (500_000, false, true, false),
            (500_000, false, true, true),
        ]) {
            let sweep = if is_sweeping { SweepDue::Now } else { SweepDue::Never };
            let sample = StateSample { size, sweep, is_full };
            assert_eq!(
                releases.take_due(sample, Duration::from_secs(second)),
                is_due,
                "at {second} s"
            );
        }
    }
}
