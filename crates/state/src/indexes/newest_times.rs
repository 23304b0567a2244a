//! Selects the newest of many times without sorting all of them.

use std::cmp::Reverse;

use crate::algebra::value::Time;

/// Memory is reserved for so many times. A page of a client has no more.
const EXPECTED_MAX: usize = 1_024;

/// Finds the newest of many times. O(1) amortised for each, in any order.
pub(crate) struct Newest {
    count: usize,
    /// At most twice as many as are wanted. Then the older half is dropped.
    times: Vec<Option<Time>>,
    /// Earlier ones are not among the newest.
    least: Option<Time>,
}

impl Newest {
    pub(crate) fn new(count: usize) -> Self {
        // Another node may ask for any number.
        let (count, expected) = (count.min(usize::MAX / 2), count.min(EXPECTED_MAX));
        Self { count, times: Vec::with_capacity(2 * expected), least: None }
    }

    pub(crate) fn push(&mut self, time: Option<Time>) {
        if time > self.least || self.times.len() < self.count {
            self.times.push(time);
            if self.times.len() == 2 * self.count {
                self.least = self.oldest();
                self.times.truncate(self.count);
            }
        }
    }

    /// The oldest of the newest times, or `None` if there are fewer.
    pub(crate) fn oldest(&mut self) -> Option<Time> {
        let last = self.times.len().min(self.count).checked_sub(1)?;
        let (_, &mut oldest, _) =
            self.times.select_nth_unstable_by_key(last, |&time| Reverse(time));
        oldest.filter(|_| self.times.len() >= self.count)
    }
}
