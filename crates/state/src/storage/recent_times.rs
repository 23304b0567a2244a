//! The recent times of a very popular post, in order, so that its likes in a period can be counted without reading them.
//!
//! The first reader sorts the times that it needs, and writers keep them sorted from then on. Each takes four bytes.

use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::{MappedMutexGuard, Mutex, MutexGuard};

use crate::algebra::value::Time;
use crate::storage::ranked_list::RankedList;

/// An [outline](SortedTimes::outline) overstates the likes since any time by at most one of this many.
const OUTLINE_PARTS: usize = 16;

/// The bytes of all sorted times in this process. A section does not know its state, and a pointer would enlarge each section.
static BYTES: AtomicUsize = AtomicUsize::new(0);

/// About how much memory the sorted times of all states in this process take. O(1).
pub(crate) fn bytes_in_process() -> usize {
    BYTES.load(Ordering::Relaxed)
}

/// The sorted times of a post, if a reader has needed them.
#[derive(Default)]
pub(super) struct RecentTimes(Mutex<Option<Box<SortedTimes>>>);

/// All times from `since` on.
pub(super) struct SortedTimes {
    since: Time,
    times: RankedList<Time>,
    /// The share of these times in [`BYTES`]. Only readers update the share, so that a like costs no more.
    counted_bytes: usize,
}

impl Drop for SortedTimes {
    fn drop(&mut self) {
        BYTES.fetch_sub(self.counted_bytes, Ordering::Relaxed);
    }
}

/// A writer copies a section while a reader has it, and must not wait for that reader's sort. The next reader sorts anew.
impl Clone for RecentTimes {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl RecentTimes {
    /// Sorted times that include those from `since` on. `load` returns these times, and is called only if some are missing.
    pub(super) fn since(
        &self,
        since: Time,
        load: impl FnOnce() -> Vec<Time>,
    ) -> MappedMutexGuard<'_, SortedTimes> {
        MutexGuard::map(self.0.lock(), |sorted| {
            sorted.take_if(|sorted| sorted.since > since);
            let sorted = sorted.get_or_insert_with(|| {
                let mut times = load();
                times.sort_unstable();
                Box::new(SortedTimes { since, times: RankedList::new(&times), counted_bytes: 0 })
            });
            sorted.count_bytes();
            &mut **sorted
        })
    }

    /// Drops the sorted times. The next reader sorts anew.
    pub(super) fn clear(&self) {
        *self.0.lock() = None;
    }

    /// A like with this time has come, or has gone.
    pub(super) fn note(&mut self, time: Option<Time>, is_present: bool) {
        let Some(sorted) = self.0.get_mut() else { return };
        let Some(time) = time.filter(|&time| time >= sorted.since) else { return };
        let after = sorted.times.partition_point(|other| other <= time);
        if is_present { sorted.times.insert(after, time) } else { sorted.times.remove(after - 1) }
    }
}

impl SortedTimes {
    fn count_bytes(&mut self) {
        let bytes = self.times.len() * size_of::<Time>();
        if bytes != self.counted_bytes {
            BYTES.fetch_add(bytes, Ordering::Relaxed);
            BYTES.fetch_sub(self.counted_bytes, Ordering::Relaxed);
            self.counted_bytes = bytes;
        }
    }

    pub(super) const fn times(&self) -> &RankedList<Time> {
        &self.times
    }

    /// O(log n).
    pub(super) fn count_within(&self, times: &RangeInclusive<Time>) -> u64 {
        let end = self.times.partition_point(|time| time <= *times.end());
        end.saturating_sub(self.times.partition_point(|time| time < *times.start())) as u64
    }

    /// Divides the times from `since` on into groups, and calls `visit` with the newest time and the size of each. Older groups
    /// are larger, so that there are O(log n) of them.
    pub(super) fn outline(&self, since: Time, mut visit: impl FnMut(Time, u32)) {
        let start = self.times.partition_point(|time| time < since);
        let mut end = self.times.len();
        while end > start {
            let newer = self.times.len() - end;
            let len = (1 + newer / OUTLINE_PARTS).min(end - start);
            visit(self.times.get(end - 1).expect("the rank is below the length"), len as u32);
            end -= len;
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn sorted_times_are_counted_and_can_be_dropped() {
        let since = Time::new(1).unwrap();
        let recent = RecentTimes::default();
        let count =
            |loaded| recent.since(since, || vec![since; loaded]).count_within(&(since..=since));
        assert_eq!([count(100_000), count(5)], [100_000, 100_000]);
        assert!(bytes_in_process() >= 400_000);
        recent.clear();
        assert_eq!(count(5), 5);
    }

    proptest! {
        #[test]
        fn an_outline_is_a_close_upper_bound(
            seconds in prop::collection::vec(1..500u32, 0..700),
            since in 1..500u32,
            later in 0..300u32,
        ) {
            let time = |seconds| Time::new(seconds).unwrap();
            let recent = RecentTimes::default();
            let mut outlined = 0;
            let sorted = recent.since(time(1), || seconds.iter().copied().map(time).collect());
            sorted.outline(time(since), |newest, likes| {
                outlined += if newest >= time(since + later) { likes as usize } else { 0 };
            });
            let exact = seconds.iter().filter(|&&at| at >= since + later).count();
            prop_assert!((exact..=exact + exact / OUTLINE_PARTS).contains(&outlined));
        }
    }
}
