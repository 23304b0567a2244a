//! A queue of events, ordered by time and then by creation.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::time::Duration;

/// A heap, because there are millions of messages at the same time.
pub(super) struct EventQueue<T> {
    /// The time, the number and the event. The numbers are unique, so the order of the events themselves never decides.
    entries: BinaryHeap<Reverse<(Duration, u64, T)>>,
    made: u64,
}

impl<T: Ord> EventQueue<T> {
    pub(super) const fn new() -> Self {
        Self { entries: BinaryHeap::new(), made: 0 }
    }

    pub(super) fn add(&mut self, at: Duration, event: T) {
        self.made += 1;
        self.entries.push(Reverse((at, self.made, event)));
    }

    /// Removes the next event, if it is due by then.
    pub(super) fn next(&mut self, until: Duration) -> Option<(Duration, T)> {
        self.entries.peek().filter(|Reverse((at, ..))| *at <= until)?;
        self.entries.pop().map(|Reverse((at, _, event))| (at, event))
    }
}
