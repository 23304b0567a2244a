//! Sends lines to `POST /v1/likes`, and adds up the answers.

use likewise_api::writes::BulkAnswer;
use likewise_import::analysis::batch::REQUEST_BYTES_MAX;
use likewise_import::analysis::summary::Rejected;
use likewise_import::like::{LINE_BYTES_MAX, Line};

use crate::client::Client;
use crate::error::ClientError;

pub(crate) struct Writer<'a> {
    client: &'a Client,
    /// The path of the next request, with its parameters.
    pub(crate) path: String,
    /// The body of the next request.
    waiting: Vec<u8>,
    pub(crate) tally: Tally,
}

/// The sums of a node's answers. The numbers may come from a server that is not a node, so no sum overflows.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    /// The answered lines that have a number in a file.
    pub(crate) lines: u64,
    pub(crate) accepted: u64,
    pub(crate) changed: u64,
    /// The accepted lines that a clear or a deletion keeps away.
    pub(crate) void: u64,
    pub(crate) rejected: Rejected,
}

/// Whether a request with these lines may have no room for another line.
pub(crate) const fn is_full(lines: &[u8]) -> bool {
    lines.len() + LINE_BYTES_MAX > REQUEST_BYTES_MAX
}

impl<'a> Writer<'a> {
    pub(crate) fn new(client: &'a Client, path: &str) -> Self {
        Self { client, path: path.to_owned(), waiting: Vec::new(), tally: Tally::default() }
    }

    /// Adds a line to the next request, and sends that request once it is full. Call [`Self::flush`] after the last line.
    pub(crate) fn push(&mut self, line: &Line<'_>) -> Result<(), ClientError> {
        line.write(&mut self.waiting);
        if is_full(&self.waiting) { self.flush() } else { Ok(()) }
    }

    /// Sends the lines that are waiting.
    pub(crate) fn flush(&mut self) -> Result<(), ClientError> {
        let lines = std::mem::take(&mut self.waiting);
        if !lines.is_empty() {
            self.send(&lines, &[])?;
        }
        Ok(())
    }

    /// Sends one request now. `numbers` has the number of each line in its file, if the lines are from a file.
    pub(crate) fn send(
        &mut self,
        lines: &[u8],
        numbers: &[u64],
    ) -> Result<BulkAnswer, ClientError> {
        let answer = self.client.write_lines(&self.path, lines)?;
        self.tally.add(&answer, numbers);
        Ok(answer)
    }
}

impl Tally {
    /// Adds the answer to a request with the lines of these numbers.
    pub(crate) fn add(&mut self, answer: &BulkAnswer, numbers: &[u64]) {
        self.add_counts([answer.accepted, answer.changed, answer.void, answer.rejected]);
        for error in &answer.errors {
            let line = error.line;
            let index = usize::try_from(line).ok().and_then(|line| line.checked_sub(1));
            let number = index.and_then(|index| numbers.get(index)).copied().unwrap_or(line);
            self.rejected.describe(number, error.detail.clone());
        }
        self.lines += numbers.len() as u64;
    }

    /// Adds the answers of several writers. The earliest of their rejected lines are described, as with one writer.
    pub(crate) fn add_lanes(&mut self, lanes: impl IntoIterator<Item = Self>) {
        let mut errors = Vec::new();
        for lane in lanes {
            self.lines += lane.lines;
            self.add_counts([lane.accepted, lane.changed, lane.void, lane.rejected.count]);
            errors.extend(lane.rejected.shown);
        }
        errors.sort_by_key(|(number, _)| *number);
        errors.into_iter().for_each(|(number, cause)| self.rejected.describe(number, cause));
    }

    const fn add_counts(&mut self, [accepted, changed, void, rejected]: [u64; 4]) {
        self.accepted = self.accepted.saturating_add(accepted);
        self.changed = self.changed.saturating_add(changed);
        self.void = self.void.saturating_add(void);
        self.rejected.count = self.rejected.count.saturating_add(rejected);
    }

    /// The node's reason for the first line that it has rejected.
    pub(crate) fn first_rejection(&self) -> Option<String> {
        self.rejected.shown.first().map(|(_, cause)| cause.clone())
    }
}

#[cfg(test)]
mod tests {
    use likewise_api::writes::LineError;

    use super::*;

    #[test]
    fn rejected_lines_are_numbered_within_the_file() {
        let mut imported = Tally::default();
        let error =
            |line| vec![LineError { line, detail: "no".to_owned(), ..LineError::default() }];
        let answer = BulkAnswer {
            accepted: 4,
            changed: 1,
            rejected: 1,
            errors: error(2),
            ..BulkAnswer::default()
        };
        imported.add(&answer, &[11, 12, 14, 15, 16]);
        assert_eq!(imported.rejected.shown, [(12, "no".to_owned())]);
        assert_eq!((imported.lines, imported.accepted, imported.rejected.count), (5, 4, 1));
        // A server that is not a node can send any number.
        let answer = BulkAnswer { accepted: u64::MAX, errors: error(u64::MAX), ..answer };
        imported.add(&answer, &[17]);
        assert_eq!((imported.lines, imported.accepted), (6, u64::MAX));
    }

    #[test]
    fn lanes_add_up_and_describe_the_earliest_rejected_lines() {
        let lane = |first: u64| {
            let numbers: Vec<_> = (first..300).step_by(2).collect();
            let errors = (1..=100).map(|line| LineError { line, ..LineError::default() }).collect();
            let answer = BulkAnswer {
                accepted: 30,
                changed: 2,
                void: 1,
                rejected: 120,
                errors,
                unchanged: None,
            };
            let mut lane = Tally::default();
            lane.add(&answer, &numbers);
            lane
        };
        let mut all = Tally::default();
        all.add_lanes(vec![lane(1), lane(0)]);
        assert_eq!([all.lines, all.accepted, all.changed, all.void], [300, 60, 4, 2]);
        assert_eq!(all.rejected.count, 240);
        assert!(all.rejected.shown.iter().map(|(number, _)| *number).eq(0..100));
    }
}
