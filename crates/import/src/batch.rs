//! The second pass: turns the likes of a file into the bodies of bulk writes.

use crate::Fault;
use crate::like::{LINE_BYTES_MAX, Line};
use crate::look::Look;
use crate::source::Source;

/// The size of one request, in bytes: small enough for a smooth progress bar, large enough to make the round trip
/// negligible.
pub const REQUEST_BYTES_MAX: usize = 8 << 20;

/// The lines of one request.
#[derive(Debug, Default)]
pub struct Batch {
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
    look: &mut Look,
    again: bool,
    send: &mut dyn FnMut(Batch) -> bool,
) -> Result<(), Fault> {
    let mut batch = Batch::default();
    // `Err(None)` means that the sender takes no more batches, and has its own error.
    let read = look.for_each_line(source, Some, |number, mut line: Line<'_>| {
        if again {
            line.seen = None;
        }
        serde_json::to_writer(&mut batch.lines, &line).expect("likes serialize to JSON");
        batch.lines.push(b'\n');
        batch.numbers.push(number);
        let is_full = batch.lines.len() > REQUEST_BYTES_MAX - LINE_BYTES_MAX;
        if is_full && !send(std::mem::take(&mut batch)) {
            return Err(None);
        }
        Ok(())
    });
    if read.is_ok() && !batch.numbers.is_empty() {
        send(batch);
    }
    match read {
        Err(Some(fault)) => Err(fault),
        Ok(()) | Err(None) => Ok(()),
    }
}
