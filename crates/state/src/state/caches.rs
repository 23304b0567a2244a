//! The *caches* of a state: all that a read builds and keeps to make later reads faster.
//!
//! These are the orders, leaderboards, ladders, tallies and timelines among the [indexes](crate::indexes), the
//! [kept pages](crate::reads::kept_pages), and the [sorted times](crate::storage::recent_times) of very popular posts.
//! Dropping a cache changes no answer.

use crate::state::State;
use crate::storage::recent_times;

impl State {
    /// Limits the memory of the caches. Beyond the limit, the oldest pages are dropped, and other caches that were not
    /// read recently.
    ///
    /// Leaderboards are small, and sorted times take at most four bytes for a like. So these two get no share of the limit.
    pub fn limit_caches(&self, bytes: usize) {
        self.store.likers.set_bytes_max(bytes / 4 - bytes / 32);
        self.store.pages.cache.set_bytes_max(bytes / 32);
        self.store.liked_posts.set_bytes_max(bytes / 4);
        self.store.timelines.set_bytes_max(bytes / 4);
        self.store.ladders.set_bytes_max(bytes / 8);
        self.store.tallies.set_bytes_max(bytes / 8);
    }

    /// An estimate of the memory that the caches take. It includes the sorted times of other states in this process. O(1).
    #[must_use]
    pub fn cache_bytes(&self) -> usize {
        let store = &self.store;
        store.likers.bytes()
            + store.liked_posts.bytes()
            + store.leaderboards.bytes()
            + store.ladders.bytes()
            + store.tallies.bytes()
            + store.timelines.bytes()
            + store.pages.cache.bytes()
            + recent_times::bytes_in_process()
    }

    /// Drops all caches. O(slots + large posts + the size of the caches).
    pub fn drop_caches(&self) {
        let store = &self.store;
        store.likers.clear();
        store.liked_posts.clear();
        store.leaderboards.clear();
        store.ladders.clear();
        store.tallies.clear();
        store.timelines.clear();
        store.pages.cache.clear();
        for slot in &store.slots {
            slot.read().posts.clear_recent_times();
        }
    }
}
