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
        let spawn = |item| scope.spawn(move || request(item));
        let threads = Vec::from_iter(items.iter().map(spawn));
        let results = threads.into_iter().map(|thread| thread.join());
        Vec::from_iter(results.map(|result| result.expect("a panic aborts the process")))
    })
}
