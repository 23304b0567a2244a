//! Sends the requests of an import while the next ones are prepared. Each [lane](likewise_import::analysis::batch) has one thread,
//! so its requests stay in order.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::thread;

use likewise_import::analysis::batch::Batch;

/// The batches that wait in a lane. With one, a slow request in one lane does not leave the other lanes without work.
const WAITING_MAX: usize = 1;

/// Calls `read` with a function that takes batches, and passes each batch to `write` with the state of its lane.
///
/// After the first error of `write`, no lane begins another request, and the function that takes batches returns `false`.
/// That error comes before an error of `read`.
pub(super) fn run<L: Send, E: Send>(
    lanes: &mut [L],
    write: impl Fn(&mut L, Batch) -> Result<(), E> + Sync,
    read: impl FnOnce(&mut dyn FnMut(Batch) -> bool) -> Result<(), E>,
) -> Result<(), E> {
    let has_failed = AtomicBool::new(false);
    let work = |lane: &mut L, batches: mpsc::Receiver<Batch>| {
        let mut batches = batches.into_iter().take_while(|_| !has_failed.load(Ordering::Relaxed));
        let written = batches.try_for_each(|batch| write(lane, batch));
        has_failed.fetch_or(written.is_err(), Ordering::Relaxed);
        written
    };
    thread::scope(|scope| {
        let (mut senders, mut threads, work) = (Vec::new(), Vec::new(), &work);
        for lane in lanes {
            let (sender, batches) = mpsc::sync_channel(WAITING_MAX);
            senders.push(sender);
            threads.push(scope.spawn(move || work(lane, batches)));
        }
        let read = read(&mut |batch| senders[batch.lane].send(batch).is_ok());
        // A thread ends when its channel is closed.
        drop(senders);
        threads
            .into_iter()
            .try_for_each(|lane| lane.join().expect("a panic aborts the process"))?;
        read
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends the numbers below `end` to two lanes in turn. Writing the number `wrong` fails.
    fn send(end: u64, wrong: u64) -> ([Vec<u64>; 2], Result<(), u64>) {
        let mut lanes = [Vec::new(), Vec::new()];
        let batch = |n: u64| Batch { lane: n as usize % 2, lines: Vec::new(), numbers: vec![n] };
        let write = |lane: &mut Vec<u64>, batch: Batch| {
            if batch.numbers == [wrong] {
                return Err(wrong);
            }
            lane.extend(batch.numbers);
            Ok(())
        };
        let result = run(&mut lanes, write, |send| match (0..end).map(batch).all(send) {
            true => Ok(()),
            false => Err(end),
        });
        (lanes, result)
    }

    #[test]
    fn each_lane_writes_its_batches_in_order() {
        assert_eq!(send(7, 7), ([vec![0, 2, 4, 6], vec![1, 3, 5]], Ok(())));
    }

    #[test]
    fn an_error_in_one_lane_ends_all_of_them() {
        let ([even, odd], result) = send(u64::MAX, 5);
        assert_eq!((odd, result), (vec![1, 3], Err(5)));
        assert!([0, 2, 4, 6, 8].starts_with(&even), "{even:?}");
    }
}
