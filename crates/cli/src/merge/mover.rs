//! Writes the moves of a merge in batches: first the copies, and then the removals.
//!
//! - A like is removed only after its copy is known to stand. That a node accepts a line does not show this: a line without
//!   effect is accepted too.
//! - Every line names a version. So a request can be repeated, and a removal spares a click that came after the read.

use indicatif::ProgressBar;
use likewise_api::writes::BulkAnswer;
use likewise_import::batch::REQUEST_BYTES_MAX;
use likewise_import::like::{LINE_BYTES_MAX, Line};
use parking_lot::Mutex;

use crate::client::Client;
use crate::error::ClientError;
use crate::import::stored::Stored;
use crate::merge::rule::{self, Held};

/// What all movers of a merge have done so far.
pub(super) struct Progress {
    bar: ProgressBar,
    tally: Mutex<Tally>,
}

#[derive(Default)]
pub(super) struct Tally {
    pub(super) moved: u64,
    /// The likes that stay at their old ids.
    pub(super) failed: u64,
    /// The node's reason for the first line that it has rejected.
    pub(super) rejection: Option<String>,
}

/// Collects moves, and sends them when they fill a request. Call [`Self::flush`] after the last move.
pub(super) struct Mover<'a> {
    client: &'a Client,
    progress: &'a Progress,
    /// One line for each move.
    copies: Vec<u8>,
    /// One line for each source of each move.
    removals: Vec<u8>,
    /// The number of sources of each move.
    source_counts: Vec<usize>,
}

impl Progress {
    pub(super) fn new(bar: ProgressBar) -> Self {
        Self { bar, tally: Mutex::default() }
    }

    pub(super) fn finish(self) -> Tally {
        self.bar.finish_and_clear();
        self.tally.into_inner()
    }
}

impl<'a> Mover<'a> {
    pub(super) const fn new(client: &'a Client, progress: &'a Progress) -> Self {
        Self {
            client,
            progress,
            copies: Vec::new(),
            removals: Vec::new(),
            source_counts: Vec::new(),
        }
    }

    /// Moves the likes in `sources` to the new id, which holds `target`.
    pub(super) fn push(
        &mut self,
        target: Held<'_>,
        sources: &[Held<'_>],
    ) -> Result<(), ClientError> {
        line(rule::merged(target, sources)).write(&mut self.copies);
        for &source in sources {
            Line { liked: false, at: None, ..line(source) }.write(&mut self.removals);
        }
        self.source_counts.push(sources.len());
        if self.copies.len().max(self.removals.len()) + LINE_BYTES_MAX > REQUEST_BYTES_MAX {
            self.flush()?;
        }
        Ok(())
    }

    pub(super) fn flush(&mut self) -> Result<(), ClientError> {
        // Each copy raises a version. So all copies stand if each of them has changed something.
        if self.send(&self.copies)?.changed != self.source_counts.len() as u64 {
            self.removals = self.confirmed_removals()?;
        }
        let moved = self.send(&self.removals)?.accepted;
        let sources = self.source_counts.drain(..).sum::<usize>() as u64;
        self.copies.clear();
        self.removals.clear();
        self.progress.bar.inc(sources);
        let mut tally = self.progress.tally.lock();
        tally.moved += moved;
        tally.failed += sources.saturating_sub(moved);
        Ok(())
    }

    /// The removals whose copies stand. The answer to a bulk write does not name the lines without effect, so this
    /// function reads each copy back.
    fn confirmed_removals(&self) -> Result<Vec<u8>, ClientError> {
        let mut removals = lines_of(&self.removals);
        let mut confirmed = Vec::new();
        for (copy, &source_count) in lines_of(&self.copies).zip(&self.source_counts) {
            let copy: Line<'_> = serde_json::from_slice(copy).expect("`push` has written the line");
            let stored = Stored::ask(self.client, &copy)?;
            let stands = stored.agrees_with(Some(&copy)) && Some(stored.version) >= copy.seen;
            for removal in removals.by_ref().take(source_count) {
                if stands {
                    confirmed.extend_from_slice(removal);
                }
            }
        }
        Ok(confirmed)
    }

    /// Sends lines, and returns how many were accepted and how many have changed something. The removals can exceed one
    /// request if many old ids have the same new id.
    fn send(&self, mut lines: &[u8]) -> Result<BulkAnswer, ClientError> {
        let mut total = BulkAnswer::default();
        while let Some(end) = memchr::memrchr(b'\n', &lines[..lines.len().min(REQUEST_BYTES_MAX)]) {
            let answer = self.client.write_lines("/v1/likes", &lines[..=end])?;
            lines = &lines[end + 1..];
            total.accepted += answer.accepted;
            total.changed += answer.changed;
            if let Some(error) = answer.errors.into_iter().next() {
                self.progress.tally.lock().rejection.get_or_insert(error.detail);
            }
        }
        Ok(total)
    }
}

/// The line that raises a like to exactly this value. Because `seen` is odd, an unknown time stays unknown.
fn line(Held { like, value }: Held<'_>) -> Line<'_> {
    Line { liked: true, ..Line::of(like, value) }
}

fn lines_of(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    bytes.split_inclusive(|&byte| byte == b'\n')
}
