//! Writes the moves of a merge in batches: first the copies, and then the removals.
//!
//! - A like is removed only after its copy is known to stand. That a node accepts a line does not show this: a line without
//!   effect is accepted too.
//! - A node gets a removal only after the copy. Another node may have died with the only copy on its disk.
//! - Every line names a version. So a request can be repeated, and a removal spares a click that came after the read.

use indicatif::ProgressBar;
use likewise_import::analysis::batch::REQUEST_BYTES_MAX;
use likewise_import::like::Line;
use parking_lot::Mutex;

use crate::bulk::stored::Stored;
use crate::bulk::writer::{Writer, is_full};
use crate::client::Client;
use crate::error::ClientError;
use crate::merge::rule::{self, Held};
use crate::output::note;

const PATH: &str = "/v1/likes";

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
    writer: Writer<'a>,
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

    /// Writes to standard error without damaging the bar.
    pub(super) fn note(&self, text: &str) {
        self.bar.suspend(|| note(text));
    }

    /// Starts the counts of another pass, which also retries the likes that have failed.
    pub(super) fn begin_again(&self, moved: u64) {
        self.bar.set_position(moved);
        *self.tally.lock() = Tally { moved, ..Tally::default() };
    }

    pub(super) fn finish(self) -> Tally {
        self.bar.finish_and_clear();
        self.tally.into_inner()
    }
}

impl<'a> Mover<'a> {
    pub(super) fn new(client: &'a Client, progress: &'a Progress) -> Self {
        Self {
            client,
            writer: Writer::new(client, PATH),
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
        if is_full(&self.copies) || is_full(&self.removals) {
            self.flush()?;
        }
        Ok(())
    }

    pub(super) fn flush(&mut self) -> Result<(), ClientError> {
        if self.source_counts.is_empty() {
            return Ok(());
        }
        // Otherwise a removal could be sent for a move whose copy has failed.
        assert_eq!(
            memchr::memchr_iter(b'\n', &self.copies).count(),
            self.source_counts.len(),
            "each move has one copy"
        );
        let node_of_copies = self.client.url();
        let copied = self.writer.send(&self.copies, &[])?;
        // Each copy raises a version. So all copies stand if each of them has changed something.
        if copied.changed != self.source_counts.len() as u64 {
            self.keep_confirmed_moves()?;
        }
        let moved = self.send_removals(node_of_copies)?;
        let sources = self.source_counts.drain(..).sum::<usize>() as u64;
        self.copies.clear();
        self.removals.clear();
        self.progress.bar.inc(sources);
        let mut tally = self.progress.tally.lock();
        tally.moved = tally.moved.saturating_add(moved);
        tally.failed += sources.saturating_sub(moved);
        tally.rejection = tally.rejection.take().or_else(|| self.writer.tally.first_rejection());
        Ok(())
    }

    /// Drops the lines of the moves whose copies don't stand. A copy without effect may stand already, or may have lost, so
    /// this function reads each copy back.
    fn keep_confirmed_moves(&mut self) -> Result<(), ClientError> {
        let all_copies = std::mem::take(&mut self.copies);
        let all_removals = std::mem::take(&mut self.removals);
        let mut removals = lines_of(&all_removals);
        for (line, &source_count) in lines_of(&all_copies).zip(&self.source_counts) {
            let copy: Line<'_> = serde_json::from_slice(line).expect("`push` has written the line");
            let stored = Stored::ask(self.client, &copy)?;
            let stands = stored.agrees_with(Some(&copy)) && Some(stored.version) >= copy.seen;
            if stands {
                self.copies.extend_from_slice(line);
            }
            for removal in removals.by_ref().take(source_count) {
                if stands {
                    self.removals.extend_from_slice(removal);
                }
            }
        }
        Ok(())
    }

    /// Returns how many removals were accepted. They can exceed one request if many old ids have the same new id.
    fn send_removals(&mut self, node_of_copies: &str) -> Result<u64, ClientError> {
        let mut lines = self.removals.as_slice();
        let mut accepted = 0;
        while let Some(end) = memchr::memrchr(b'\n', &lines[..lines.len().min(REQUEST_BYTES_MAX)]) {
            let answer = self.client.write_lines_after(
                PATH,
                node_of_copies,
                &self.copies,
                &lines[..=end],
            )?;
            lines = &lines[end + 1..];
            accepted = answer.accepted.saturating_add(accepted);
            self.writer.tally.add(&answer, &[]);
        }
        Ok(accepted)
    }
}

/// The line that raises a like to exactly this value. Because `seen` is odd, an unknown time stays unknown.
fn line(Held { like, value }: Held<'_>) -> Line<'_> {
    Line { liked: true, ..Line::of(like, value) }
}

fn lines_of(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    bytes.split_inclusive(|&byte| byte == b'\n')
}
