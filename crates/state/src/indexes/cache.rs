//! Keeps the boards, ladders, tallies and timelines of scopes from one query to the next, within limits of number and memory.
//! The [first pages](crate::reads::kept_pages) of popular posts are kept here too. A read does not renew a page, so
//! the page that was kept first is dropped first.
//!
//! A click never touches a cache, so a cached index adds nothing to the cost of a like. Each index remembers the
//! [epoch](super::bounds::Epoch) of its last read, and the next reader brings the index up to date. So dropping an index
//! costs that reader time, and changes no answer.
//!
//! The [orders](super::orders) don't use this cache. Writers must find an order to log their changes, and would queue up
//! at the one lock of a cache.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;

use crate::storage::slot::Slots;

/// The bytes of all indexes in a cache, unless another limit is set.
const BYTES_MAX: usize = 1 << 30;

/// The indexes that a cache keeps: those that were read last.
const INDEXES_MAX: usize = 1_024;

/// About the bytes that an index takes even if it is empty: its key, its lock and its place in the cache.
const EMPTY_INDEX_BYTES: usize = 512;

/// The selected kinds, the prefix, and the slots unless they are all.
pub(crate) type ScopeKey = (String, String, Option<Box<Slots>>);

/// An index that each of its readers brings up to date in place. The default is an empty index.
pub(crate) trait Cached: Default {
    /// The [epoch](super::bounds::Epoch) that the last reader began.
    fn epoch(&self) -> u64;

    /// About how much memory the index takes.
    fn bytes(&self) -> usize;
}

/// Indexes by key.
pub(crate) struct Cache<K, I> {
    kept: Mutex<AllKept<K, I>>,
    /// The bytes of all kept indexes, for callers that must not wait for the lock. Changed under the lock.
    bytes: AtomicUsize,
    bytes_max: AtomicUsize,
}

struct AllKept<K, I> {
    by_key: BTreeMap<K, Kept<I>>,
    /// The epoch and the key of each index whose first read has ended, so that the oldest one is found without a search.
    by_epoch: BTreeSet<(u64, K)>,
}

#[derive(Default)]
struct Kept<I> {
    index: Arc<I>,
    // These two are kept beside the index, so that the cache never waits for a reader that has locked the index.
    epoch: u64,
    bytes: usize,
}

impl<K, I> Default for AllKept<K, I> {
    fn default() -> Self {
        Self { by_key: BTreeMap::new(), by_epoch: BTreeSet::new() }
    }
}

impl<K: Ord, I> AllKept<K, I> {
    fn remove(&mut self, key: K) -> Option<Kept<I>> {
        let kept = self.by_key.remove(&key)?;
        self.by_epoch.remove(&(kept.epoch, key));
        Some(kept)
    }
}

impl<K, I> Default for Cache<K, I> {
    fn default() -> Self {
        Self {
            kept: Mutex::default(),
            bytes: AtomicUsize::new(0),
            bytes_max: AtomicUsize::new(BYTES_MAX),
        }
    }
}

impl<K: Clone + Ord, I> Cache<K, I> {
    /// Sets how many bytes all indexes may take. The one that was read last is kept even if it takes more.
    pub(crate) fn set_bytes_max(&self, bytes: usize) {
        self.bytes_max.store(bytes, Ordering::Relaxed);
    }

    pub(crate) fn bytes_max(&self) -> usize {
        self.bytes_max.load(Ordering::Relaxed)
    }

    /// About how much memory all indexes take. O(1).
    pub(crate) fn bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }

    /// Drops all indexes. A reader who has one goes on with it.
    pub(crate) fn clear(&self) {
        let mut kept = self.kept.lock();
        let dropped = std::mem::take(&mut *kept);
        self.bytes.store(0, Ordering::Relaxed);
        // Freeing the dropped indexes takes time, so the lock is released first.
        drop((kept, dropped));
    }

    /// The epoch of an index at the end of its last read, or 0.
    pub(crate) fn epoch(&self, key: &K) -> u64 {
        self.kept.lock().by_key.get(key).map_or(0, |kept| kept.epoch)
    }

    pub(crate) fn get(&self, key: &K) -> Option<Arc<I>> {
        self.kept.lock().by_key.get(key).map(|kept| kept.index.clone())
    }

    /// Keeps an index that was read in this epoch. To make room, it drops the indexes whose last read is the oldest.
    pub(crate) fn put(&self, key: K, index: Arc<I>, epoch: u64, bytes: usize) {
        let bytes = EMPTY_INDEX_BYTES + bytes;
        let mut kept = self.kept.lock();
        let mut dropped = Vec::from_iter(kept.remove(key.clone()));
        let room_for_others = self.bytes_max().saturating_sub(bytes);
        let mut bytes_of_others = self.bytes() - dropped.first().map_or(0, |old| old.bytes);
        while (kept.by_key.len() >= INDEXES_MAX || bytes_of_others > room_for_others)
            && let Some((_, oldest_key)) = kept.by_epoch.pop_first()
            && let Some(oldest) = kept.by_key.remove(&oldest_key)
        {
            bytes_of_others -= oldest.bytes;
            dropped.push(oldest);
        }
        kept.by_epoch.insert((epoch, key.clone()));
        kept.by_key.insert(key, Kept { index, epoch, bytes });
        self.bytes.store(bytes_of_others + bytes, Ordering::Relaxed);
        // Freeing the dropped indexes takes time, so the lock is released first.
        drop(kept);
    }
}

impl<K: Clone + Ord, I: Cached> Cache<K, Mutex<I>> {
    /// Calls `read` with an index, which is empty if there was none, and then keeps the index.
    ///
    /// The index stays locked for the whole read, so this lock comes before that of any slot.
    pub(crate) fn read<T>(&self, key: K, read: impl FnOnce(&mut I) -> T) -> T {
        // The empty index goes into the cache at once. A second reader then waits for the first, and does not repeat its work.
        let index = self.kept.lock().by_key.entry(key.clone()).or_default().index.clone();
        let mut locked = index.lock();
        let answer = read(&mut locked);
        let (epoch, bytes) = (locked.epoch(), locked.bytes());
        drop(locked);
        self.put(key, index, epoch, bytes);
        answer
    }
}
