//! Runs a few blocking requests at once. Most pieces are so small that the round trip is all their cost.

use std::thread;

/// How many requests run at once, and how many results are held in memory.
pub const IN_FLIGHT_MAX: usize = 8;

/// The same for a caller that knows its results to be small.
pub const SMALL_IN_FLIGHT_MAX: usize = 64;

/// The results in the order of the items. The next requests begin only when their results are asked for.
pub fn map<T: Sync, R: Send>(
    items: &[T],
    request: &(impl Fn(&T) -> R + Sync),
) -> impl Iterator<Item = R> {
    items.chunks(IN_FLIGHT_MAX).flat_map(move |items| all(items, request))
}

/// Runs the requests of all items at once, and returns the results in the order of the items.
pub fn all<T: Sync, R: Send>(items: &[T], request: &(impl Fn(&T) -> R + Sync)) -> Vec<R> {
    assert!(items.len() <= SMALL_IN_FLIGHT_MAX, "each request takes a thread and a connection");
    thread::scope(|scope| {
        let mut threads = Vec::new();
        for item in items {
            threads.push(thread::Builder::new().spawn_scoped(scope, move || request(item)));
        }
        let mut results = Vec::new();
        for (thread, item) in threads.into_iter().zip(items) {
            results.push(match thread {
                Ok(thread) => thread.join().expect("a panic aborts the process"),
                // A container may allow only a few threads.
                Err(_) => request(item),
            });
        }
        results
    })
}
