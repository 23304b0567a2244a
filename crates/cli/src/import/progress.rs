//! What an import has done so far, and its report.

use std::io::{self, Write};

use likewise_server::http::response::bulk::BulkAnswer;
use serde_json::json;

use crate::client::{ClientError, counted};
use crate::commands::print_and_go_on;

/// The number of rejected lines that are reported one by one. Further ones are only counted.
const REJECTED_SHOWN_MAX: usize = 100;

/// The progress of an import.
#[derive(Debug, Default)]
pub(crate) struct Imported {
    /// The lines that a node has answered.
    pub(crate) lines: u64,
    accepted: u64,
    changed: u64,
    /// The accepted lines that a clear or a deletion keeps away.
    pub(crate) void: u64,
    pub(crate) rejected: u64,
    /// The likes that were removed before the export.
    pub(crate) removed: u64,
    /// The first rejected lines, with their numbers in the whole file.
    pub(crate) errors: Vec<(u64, String)>,
    /// The columns that had no use.
    pub(crate) ignored: Option<String>,
    /// What the numbers count.
    pub(crate) unit: &'static str,
}

impl Imported {
    /// Adds the answer to a request with the lines of these numbers.
    pub(crate) fn add(&mut self, answer: &BulkAnswer, numbers: &[u64]) {
        // The numbers may come from a server that is not a node.
        self.accepted = self.accepted.saturating_add(answer.accepted);
        self.changed = self.changed.saturating_add(answer.changed);
        self.void = self.void.saturating_add(answer.void);
        self.rejected = self.rejected.saturating_add(answer.rejected);
        for error in &answer.errors {
            let line = error.line;
            let index = usize::try_from(line).ok().and_then(|line| line.checked_sub(1));
            let number = index.and_then(|index| numbers.get(index)).copied().unwrap_or(line);
            self.describe(number, error.detail.clone());
        }
        self.lines += numbers.len() as u64;
    }

    /// Adds a line that was not sent.
    pub(crate) fn reject(&mut self, number: u64, detail: String) {
        self.rejected += 1;
        self.describe(number, detail);
    }

    fn describe(&mut self, number: u64, detail: String) {
        if self.errors.len() < REJECTED_SHOWN_MAX {
            self.errors.push((number, detail));
        }
    }

    /// Why no line was sent.
    pub(crate) fn without_likes(&self) -> String {
        match (self.errors.first(), self.removed) {
            (Some((number, detail)), _) => {
                format!("it has no valid like; {} {number}: {detail}", self.unit)
            }
            (None, 0) => "it has no likes".to_owned(),
            (None, _) => "all its likes were removed before the export".to_owned(),
        }
    }

    /// Prints the result.
    pub(crate) fn report(&mut self, as_json: bool) -> Result<(), ClientError> {
        // If standard error is closed, the result still matters.
        let mut notes = io::stderr();
        if let Some(columns) = &self.ignored {
            let _ = writeln!(notes, "ignored columns: {columns}");
        }
        if self.removed > 0 {
            let likes = counted(self.removed, "like");
            let _ = writeln!(notes, "left out {likes} that had been removed before the export");
        }
        if self.void > 0 {
            let lines = counted(self.void, "line");
            let _ = writeln!(
                notes,
                "{lines} had no effect, because the post or the user was cleared or deleted; --anew gives such likes again"
            );
        }
        // The node's errors arrive after those of later lines.
        self.errors.sort_by_key(|(number, _)| *number);
        let Self { accepted, changed, void, rejected, errors, unit, .. } = self;
        if as_json {
            let errors =
                errors.iter().map(|(line, detail)| json!({ "line": line, "detail": detail }));
            let mut report = json!({
                "accepted": accepted, "changed": changed, "rejected": rejected,
                "errors": errors.collect::<Vec<_>>(),
            });
            if *void > 0 {
                report["void"] = json!(void);
            }
            return print_and_go_on(format!("{report}\n"));
        }
        for (number, detail) in errors {
            let _ = writeln!(notes, "{unit} {number}: {detail}");
        }
        let (lines, changes) = (counted(*accepted, "line"), counted(*changed, "change"));
        print_and_go_on(format!("imported {lines}: {changes}, {rejected} rejected\n"))
    }
}

#[cfg(test)]
mod tests {
    use likewise_server::http::response::bulk::LineError;

    use super::*;

    #[test]
    fn rejected_lines_are_numbered_within_the_file() {
        let mut imported = Imported::default();
        let error = |line| vec![LineError { line, detail: "no".to_owned() }];
        let answer = BulkAnswer { accepted: 4, changed: 1, void: 0, rejected: 1, errors: error(2) };
        imported.add(&answer, &[11, 12, 14, 15, 16]);
        assert_eq!(imported.errors, [(12, "no".to_owned())]);
        assert_eq!((imported.lines, imported.accepted, imported.rejected), (5, 4, 1));
        // A server that is not a node can send any number.
        let answer = BulkAnswer { accepted: u64::MAX, errors: error(u64::MAX), ..answer };
        imported.add(&answer, &[17]);
        assert_eq!((imported.lines, imported.accepted), (6, u64::MAX));
    }
}
