//! Long [sorted](super::sorted) lists that are kept from one read to the next.
//!
//! A list is sorted when it is first read, so lists that are never read cost nothing. From then on, a writer only appends its
//! change to the list's log, and the next reader sorts the log in. So a writer never compares ids, and never waits for a sort.
//!
//! Unlike the indexes in a [cache](super::cache), the orders are looked up by writers. So they are behind a lock that writers
//! share, and a read only sets a flag to keep its order from being dropped (the clock algorithm).

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use parking_lot::{Mutex, RwLock};

use crate::indexes::sorted::{IdOf, List, Sorted, Timed};

/// The bytes of an order besides its likes.
const ORDER_BYTES: usize = 512;

/// Sorting a change into a list takes as long as reading this many likes.
const CHANGE_WORK: u64 = 4;

/// This many changes are sorted in within a fraction of a millisecond.
const FEW_CHANGES: usize = 256;

/// The lists of one owner, all of which a writer has to tell. A new one replaces another.
const OWNER_ORDERS_MAX: usize = 32;

/// The bytes of all orders, unless another limit is set.
const BYTES_MAX: usize = 1 << 30;

/// A post or a user, and which of its lists.
pub(crate) type OrderKey = (u64, u64);

/// Orders by key. When they take too much memory, orders that were not read recently are dropped.
pub(crate) struct Orders<N> {
    kept: RwLock<Kept<N>>,
    /// Whether there ever was an order. Until then, writers need not take the lock.
    is_used: AtomicBool,
    bytes_max: AtomicUsize,
}

struct Kept<N> {
    /// Each with the bytes that it is counted with.
    orders: BTreeMap<OrderKey, (Arc<Order<N>>, usize)>,
    bytes: usize,
    /// Where the search for an order to drop goes on.
    hand: OrderKey,
}

/// One list and its changes.
pub(crate) struct Order<N> {
    /// Locked by a reader for the whole read, before any slot.
    list: Mutex<Option<List<N>>>,
    /// Locked last, and only for a moment.
    log: Mutex<Log<N>>,
    /// Whether it was read since the hand has passed it.
    was_read: AtomicBool,
}

struct Log<N> {
    /// Likes that came (true) and went, in order. `None` if the list has to be sorted anew.
    changes: Option<Vec<(Timed<N>, bool)>>,
    /// About how many likes it takes to sort the list anew.
    len: usize,
    is_sorted: bool,
}

impl<N> Default for Orders<N> {
    fn default() -> Self {
        Self {
            kept: RwLock::new(Kept { orders: BTreeMap::new(), bytes: 0, hand: (0, 0) }),
            is_used: AtomicBool::new(false),
            bytes_max: AtomicUsize::new(BYTES_MAX),
        }
    }
}

impl<N: Copy + Ord> Orders<N> {
    /// Sets how many bytes all orders may take. The one that was read last is kept even if it takes more.
    pub(crate) fn set_bytes_max(&self, bytes: usize) {
        self.bytes_max.store(bytes, Ordering::Relaxed);
    }

    /// About how much memory all orders take. O(1).
    pub(crate) fn bytes(&self) -> usize {
        self.kept.read().bytes
    }

    /// Drops all orders. A reader who has one goes on with it.
    pub(crate) fn clear(&self) {
        let mut kept = self.kept.write();
        let dropped = std::mem::take(&mut kept.orders);
        kept.bytes = 0;
        // Freeing takes time, in which writers should not wait.
        drop((kept, dropped));
    }

    /// A like has come into a list, or has left it. The slot of its post must be locked.
    #[inline]
    pub(crate) fn note(&self, key: OrderKey, like: Timed<N>, is_present: bool) {
        if self.is_used.load(Ordering::Relaxed)
            && let Some((order, _)) = self.kept.read().orders.get(&key)
        {
            order.note(like, is_present);
        }
    }

    /// The same for all lists of an owner. Their readers drop the likes that belong to other lists.
    #[inline]
    pub(crate) fn note_all(&self, owner: u64, like: Timed<N>, is_present: bool) {
        if self.is_used.load(Ordering::Relaxed) {
            let kept = self.kept.read();
            let orders = kept.orders.range(keys_of(owner));
            orders.for_each(|(_, (order, _))| order.note(like, is_present));
        }
    }

    /// Drops the lists of a post or a user.
    pub(crate) fn remove(&self, owner: u64) {
        if self.is_used.load(Ordering::Relaxed) {
            let dropped = self.kept.write().remove(keys_of(owner));
            drop(dropped);
        }
    }

    /// About how many likes a read has to go through before the list is up to date, if it has `len`.
    pub(crate) fn work(&self, key: OrderKey, len: u64) -> u64 {
        let kept = self.kept.read();
        let Some((order, _)) = kept.orders.get(&key) else { return len };
        match &*order.log.lock() {
            Log { changes: Some(changes), is_sorted: true, .. } => {
                changes.len() as u64 * CHANGE_WORK
            }
            _ => len,
        }
    }

    /// The order of a list with about `len` likes, which is new if there was none.
    pub(crate) fn get(&self, key: OrderKey, len: usize) -> Arc<Order<N>> {
        if let Some((order, _)) = self.kept.read().orders.get(&key) {
            return order.clone();
        }
        self.is_used.store(true, Ordering::Relaxed);
        let log = Mutex::new(Log { changes: Some(Vec::new()), len, is_sorted: false });
        let new = Order { list: Mutex::new(None), log, was_read: AtomicBool::new(true) };
        let mut kept = self.kept.write();
        let surplus =
            kept.orders.range(keys_of(key.0)).map(|(&key, _)| key).nth(OWNER_ORDERS_MAX - 1);
        let dropped = surplus.map(|surplus| kept.remove(surplus..=surplus));
        let order = kept.orders.entry(key).or_insert_with(|| (Arc::new(new), 0)).0.clone();
        // Freeing takes time, in which writers should not wait.
        drop((kept, dropped));
        order
    }

    /// Brings an order up to date, and reads it. `load` returns all of its likes, and is only called if they have to be sorted.
    /// Of the likes that have come since, the list takes those that it `contains`.
    pub(crate) fn read<T>(
        &self,
        (key, order): (OrderKey, &Arc<Order<N>>),
        load: impl FnOnce() -> Vec<Timed<N>>,
        contains: impl Fn(N) -> bool,
        id_of: IdOf<'_, N>,
        read: impl FnOnce(&Sorted<'_, N>) -> T,
    ) -> T {
        let mut list = order.list.lock();
        let mut changes = order.take_changes();
        let is_new = changes.is_none() || list.is_none();
        if is_new {
            // The old one goes first, to make room.
            *list = None;
            *list = Some(List::new(load(), id_of));
            // Writers have gone on during the sort. A change that is both in the list and in the log does no harm.
            changes = order.take_changes_or_stay_invalid();
        }
        let mut sorted = list.as_mut().expect("it has just been sorted").with_ids(id_of);
        let changes = changes.filter(|changes| !changes.is_empty());
        if is_new || changes.is_some() {
            let mut changes = changes.unwrap_or_default();
            changes.retain(|&((_, number), is_present)| !is_present || contains(number));
            sorted.apply(changes);
            let log = &mut *order.log.lock();
            (log.len, log.is_sorted) = (log.len.max(sorted.len()), true);
        }
        let (answer, len) = (read(&sorted), sorted.len());
        drop(list);
        order.was_read.store(true, Ordering::Relaxed);
        self.count(key, order, ORDER_BYTES + len * size_of::<Timed<N>>() * 3 / 2);
        answer
    }

    /// Whether an order is still kept, and nothing has changed since it was brought up to date.
    pub(crate) fn is_current(&self, key: OrderKey, order: &Arc<Order<N>>) -> bool {
        self.kept.read().orders.get(&key).is_some_and(|(kept, _)| Arc::ptr_eq(kept, order))
            && order.log.lock().changes.as_ref().is_some_and(Vec::is_empty)
    }

    /// Notes the size of an order if it has changed much, and drops others if all take too much.
    fn count(&self, key: OrderKey, order: &Arc<Order<N>>, bytes: usize) {
        let is_off = |(kept, counted): &(Arc<Order<N>>, usize)| {
            Arc::ptr_eq(kept, order) && counted.abs_diff(bytes) > bytes / 8
        };
        if !self.kept.read().orders.get(&key).is_some_and(is_off) {
            return;
        }
        let (mut dropped, mut kept) = (Vec::new(), self.kept.write());
        if let Some((_, counted)) = kept.orders.get_mut(&key).filter(|kept| is_off(kept)) {
            let before = std::mem::replace(counted, bytes);
            kept.bytes = kept.bytes - before + bytes;
        }
        // The hand goes round all orders. It clears the flag of an order that was read, and drops an order whose flag is clear.
        while kept.bytes > self.bytes_max.load(Ordering::Relaxed) && kept.orders.len() > 1 {
            let after = (kept.hand.0, kept.hand.1.wrapping_add(1));
            let next = kept.orders.range(after..).next().or_else(|| kept.orders.first_key_value());
            let Some((&next, (other, _))) = next else { break };
            if next != key && !other.was_read.swap(false, Ordering::Relaxed) {
                dropped.extend(kept.remove(next..=next));
            }
            kept.hand = next;
        }
        // Freeing takes time, in which writers should not wait.
        drop(kept);
    }
}

impl<N> Kept<N> {
    fn remove(&mut self, keys: RangeInclusive<OrderKey>) -> Vec<(Arc<Order<N>>, usize)> {
        let keys: Vec<OrderKey> = self.orders.range(keys).map(|(&key, _)| key).collect();
        let removed: Vec<_> = keys.iter().filter_map(|key| self.orders.remove(key)).collect();
        self.bytes -= removed.iter().map(|(_, bytes)| bytes).sum::<usize>();
        removed
    }
}

const fn keys_of(owner: u64) -> RangeInclusive<OrderKey> {
    (owner, 0)..=(owner, u64::MAX)
}

impl<N> Order<N> {
    #[inline]
    fn note(&self, like: Timed<N>, is_present: bool) {
        let log = &mut *self.log.lock();
        // With more changes, sorting anew is as fast.
        log.changes.take_if(|changes| changes.len() > 64 + log.len / 4);
        if let Some(changes) = &mut log.changes {
            changes.push((like, is_present));
        }
    }

    /// The changes so far, or `None` if some are missing. The log is valid from now on.
    fn take_changes(&self) -> Option<Vec<(Timed<N>, bool)>> {
        let log = &mut *self.log.lock();
        // Other readers must know that they would have to wait for this one.
        log.is_sorted &= log.changes.as_ref().is_some_and(|changes| changes.len() <= FEW_CHANGES);
        log.changes.replace(Vec::new())
    }

    /// The same, but if some are missing, the next reader will sort anew.
    fn take_changes_or_stay_invalid(&self) -> Option<Vec<(Timed<N>, bool)>> {
        self.log.lock().changes.as_mut().map(std::mem::take)
    }
}
