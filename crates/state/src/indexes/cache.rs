//! Indexes of scopes that are kept from one query to the next, within a limit of memory.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;

use crate::storage::slot::Slots;

/// The bytes of all indexes in a cache, unless another limit is set.
const BYTES_MAX: usize = 1 << 30;

/// The indexes that a cache keeps: those that were read last.
const INDEXES_MAX: usize = 1_024;

/// The selected kinds, the prefix, and the slots unless they are all.
pub(crate) type ScopeKey = (String, String, Option<Box<Slots>>);

/// An index that each of its readers brings up to date. It is empty at first.
pub(crate) trait Cached: Default {
    /// The [epoch](super::leaderboards::Leaderboards::epoch) that the last reader began.
    fn epoch(&self) -> u64;

    /// About how much memory the index takes.
    fn bytes(&self) -> usize;
}

/// Indexes by key.
pub(crate) struct Cache<K, I> {
    kept: Mutex<BTreeMap<K, Kept<I>>>,
    bytes_max: AtomicUsize,
}

#[derive(Default)]
struct Kept<I> {
    /// Locked by a reader for the whole read, before any slot.
    index: Arc<Mutex<I>>,
    epoch: u64,
    bytes: usize,
}

impl<K, I> Default for Cache<K, I> {
    fn default() -> Self {
        Self { kept: Mutex::default(), bytes_max: AtomicUsize::new(BYTES_MAX) }
    }
}

impl<K: Clone + Ord, I: Cached> Cache<K, I> {
    /// Sets how many bytes all indexes may take. The one that was read last is kept even if it takes more.
    pub(crate) fn set_bytes_max(&self, bytes: usize) {
        self.bytes_max.store(bytes, Ordering::Relaxed);
    }

    /// The epoch of an index at the end of its last read, or 0.
    pub(crate) fn epoch(&self, key: &K) -> u64 {
        self.kept.lock().get(key).map_or(0, |kept| kept.epoch)
    }

    /// Calls `read` with an index, which is empty if there was none. Then drops others if all take too much.
    pub(crate) fn read<T>(&self, key: K, read: impl FnOnce(&mut I) -> T) -> T {
        let index = self.kept.lock().entry(key.clone()).or_default().index.clone();
        let mut locked = index.lock();
        let (answer, epoch, bytes) = (read(&mut locked), locked.epoch(), locked.bytes());
        drop(locked);
        let (mut dropped, mut kept) = (Vec::new(), self.kept.lock());
        dropped.extend(kept.remove(&key));
        let mut left = self.bytes_max.load(Ordering::Relaxed).saturating_sub(bytes);
        let mut by_age = Vec::from_iter(kept.iter().map(|(key, it)| (it.epoch, it.bytes, key)));
        by_age.sort_unstable_by_key(|&(epoch, ..)| Reverse(epoch));
        let fits = by_age.iter().take(INDEXES_MAX - 1).take_while(|&&(_, bytes, _)| {
            left.checked_sub(bytes).inspect(|&rest| left = rest).is_some()
        });
        let surplus = Vec::from_iter(by_age[fits.count()..].iter().map(|it| it.2.clone()));
        dropped.extend(surplus.iter().filter_map(|key| kept.remove(key)));
        kept.insert(key, Kept { index, epoch, bytes });
        // Freeing takes time, in which other readers should not wait.
        drop(kept);
        answer
    }
}
