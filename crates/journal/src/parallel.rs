//! Parallel recovery: data can be merged in any order.

use std::num::NonZeroUsize;
use std::panic::resume_unwind;
use std::sync::{Mutex, PoisonError};
use std::thread;

/// Calls `work` for each item on several threads, including the current one, and returns the sum of the results. With
/// one thread, the items are processed in order.
///
/// # Errors
/// The error of the first item that has one, regardless of the number of threads.
pub(crate) fn sum<T, E: Send>(
    threads: NonZeroUsize,
    items: impl Iterator<Item = T> + Send,
    work: impl Fn(T) -> Result<u64, E> + Sync,
) -> Result<u64, E> {
    let threads = threads.get().min(items.size_hint().1.unwrap_or(usize::MAX));
    // Threads take the items in order. So when an item fails, all items before it are processed too.
    let items = Mutex::new(items.enumerate());
    let take = || {
        let mut sum = 0;
        loop {
            let next = items.lock().unwrap_or_else(PoisonError::into_inner).next();
            let Some((at, item)) = next else { return Ok(sum) };
            sum += work(item).map_err(|error| (at, error))?;
        }
    };
    let mut sums = thread::scope(|scope| {
        let others: Vec<_> = (1..threads).map(|_| scope.spawn(take)).collect();
        let mut sums = vec![take()];
        for other in others {
            sums.push(other.join().unwrap_or_else(|panic| resume_unwind(panic)));
        }
        sums
    });
    // The error of the earliest item comes first, and ends the sum.
    sums.sort_unstable_by_key(|sum| sum.as_ref().err().map_or(usize::MAX, |(at, _)| *at));
    sums.into_iter().map(|sum| sum.map_err(|(_, error)| error)).sum()
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use super::*;

    #[test]
    fn any_number_of_threads_returns_the_sum_or_the_first_error() {
        for threads in (1..=5).filter_map(NonZeroUsize::new) {
            for len in [0, 1, 2, 1_000] {
                let items: Vec<u64> = (0..len).collect();
                let total = sum(threads, items.iter(), |&item| Ok::<_, ()>(item));
                assert_eq!(total, Ok(items.iter().sum()));
            }
            // The barrier makes sure that each thread takes an item.
            let (barrier, items) =
                (Barrier::new(threads.get()), Vec::from_iter(1..=threads.get() as u64));
            let total = sum(threads, items.iter(), |&item| {
                barrier.wait();
                Ok::<_, ()>(item)
            });
            assert_eq!(total, Ok(items.iter().sum()));
            let items: Vec<u64> = (0..1_000).collect();
            let fails = |&item: &u64| if item % 300 == 299 { Err(item) } else { Ok(1) };
            assert_eq!(sum(threads, items.iter(), fails), Err(299));
        }
    }
}
