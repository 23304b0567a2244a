//! Reads many items under many locks, in *rounds*.
//!
//! A reader that has locked all items of a round can [prefetch](super::prefetch) each step of their lookups for all of
//! them, and locks each item only once for that.
//!
//! A reader waits only for the first lock of a round, and ends the round at the first other lock that is busy. So it never
//! waits for a lock while it holds another one of the same sort, and readers need no order of those locks to avoid a deadlock.

use arrayvec::ArrayVec;
use parking_lot::{RwLock, RwLockReadGuard};

/// The most items in a round. A feed or a page usually has fewer, and its round takes a few microseconds.
pub(crate) const ROUND_LEN: usize = 64;

/// A value for each item of a round.
pub(crate) type Round<T> = ArrayVec<T, ROUND_LEN>;

/// Calls `read` with the items of each round in turn, and with the guard of each of those items.
#[inline]
pub(crate) fn in_rounds<'a, T, L: 'a>(
    mut items: &[T],
    lock_of: impl Fn(&T) -> &'a RwLock<L>,
    mut read: impl FnMut(&[T], &[RwLockReadGuard<'a, L>]),
) {
    while let [first, others @ ..] = items {
        let mut guards = Round::new();
        guards.push(lock_of(first).read());
        for item in others.iter().take(ROUND_LEN - 1) {
            let Some(guard) = lock_of(item).try_read() else { break };
            guards.push(guard);
        }
        let (round, rest) = items.split_at(guards.len());
        read(round, &guards);
        items = rest;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_round_ends_before_a_busy_lock_and_when_it_is_full() {
        let locks = Vec::from_iter((0..ROUND_LEN + 10).map(RwLock::new));
        let mut writer = Some(locks[3].write());
        let mut rounds = Vec::new();
        let items = Vec::from_iter(0..locks.len());
        in_rounds(
            &items,
            |&item| &locks[item],
            |items, guards| {
                assert!(guards.iter().map(|guard| &**guard).eq(items));
                rounds.push(items.len());
                writer = None;
            },
        );
        assert_eq!(rounds, [3, ROUND_LEN, 7]);
    }
}
