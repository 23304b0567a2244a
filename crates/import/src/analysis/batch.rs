//! The second pass: turns the likes of a file into the bodies of bulk writes.
//!
//! A node works on a request with one thread. So the likes of a large file are divided among *lanes*, whose requests can
//! be sent at the same time. All rows of a post are in one lane, in the order of the file.

use std::hash::BuildHasher;

use foldhash::quality::FixedState;

use crate::analysis::Analysis;
use crate::fault::Fault;
use crate::like::{LINE_BYTES_MAX, Line};
use crate::source::Source;

/// The most bytes in one request of any command. It is what nginx takes with its default settings.
pub const REQUEST_BYTES_MAX: usize = 1 << 20;

/// The lines of one request.
#[derive(Debug, Default)]
pub struct Batch {
    /// The lane, counted from 0. The requests of one lane must reach the node in order.
    pub lane: usize,
    /// The body of the request, as NDJSON.
    pub lines: Vec<u8>,
    /// The number in the file of each line.
    pub numbers: Vec<u64>,
}

/// Passes the requests for a file to `send`, until `send` returns `false`. Likes are written `again` by omitting their
/// versions.
///
/// # Errors
/// If the file can't be read to its end.
pub fn for_each_batch(
    source: &Source,
    analysis: &Analysis,
    again: bool,
    lanes: usize,
    send: &mut dyn FnMut(Batch) -> bool,
) -> Result<(), Fault> {
    let empty = |lane| Batch { lane, ..Batch::default() };
    let mut batches = Vec::from_iter((0..lanes).map(empty));
    let bytes_max = REQUEST_BYTES_MAX - LINE_BYTES_MAX;
    // `Err(None)` means that the sender takes no more batches, and has its own error.
    let read = analysis.for_each_line(source, Some, |number, mut line: Line<'_>| {
        if again {
            line.seen = None;
            line.replace = None;
        }
        let lane = lane_of(&line.post, lanes);
        let batch = &mut batches[lane];
        line.write(&mut batch.lines);
        batch.numbers.push(number);
        if batch.lines.len() > bytes_max && !send(std::mem::replace(batch, empty(lane))) {
            return Err(None);
        }
        Ok(())
    });
    if read.is_ok() {
        batches.into_iter().filter(|batch| !batch.numbers.is_empty()).all(send);
    }
    match read {
        Err(Some(fault)) => Err(fault),
        Ok(()) | Err(None) => Ok(()),
    }
}

fn lane_of(post: &str, lanes: usize) -> usize {
    FixedState::default().hash_one(post) as usize % lanes
}
