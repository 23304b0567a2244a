//! The second pass: writes the likes of a file to a node, and reports what the node has made of them.

use std::sync::mpsc;
use std::thread;

use likewise_api::wording::counted;
use likewise_api::writes::BulkAnswer;
use likewise_import::batch::{Batch, for_each_batch};
use likewise_import::look::Look;
use likewise_import::source::Source;
use likewise_import::summary::Rejected;
use serde_json::json;

use crate::args::import::ImportArgs;
use crate::client::Client;
use crate::error::ClientError;
use crate::import::unusable;
use crate::output::{note, print_and_go_on};

/// The answers so far.
#[derive(Debug, Default)]
pub(crate) struct Imported {
    /// The lines that a node has answered.
    lines: u64,
    accepted: u64,
    changed: u64,
    /// The accepted lines that a clear or a deletion keeps away.
    void: u64,
    pub(crate) rejected: Rejected,
}

/// Writes the likes, and prints the result.
pub(super) fn run(
    args: &ImportArgs,
    client: &Client,
    source: &Source,
    look: &mut Look,
) -> Result<(), ClientError> {
    let path = if args.anew { "/v1/likes?anew=all" } else { "/v1/likes" };
    let mut imported = Imported { rejected: look.rejected().clone(), ..Imported::default() };
    // The next request is prepared while the node works on this one. One thread sends all, so they stay in order.
    let (sender, batches) = mpsc::sync_channel::<Batch>(0);
    let result = thread::scope(|scope| {
        let sending = scope.spawn(|| {
            batches.into_iter().try_for_each(|batch| {
                imported.add(&client.write_lines(path, &batch.lines)?, &batch.numbers);
                Ok(())
            })
        });
        let read =
            for_each_batch(source, look, args.again, &mut |batch| sender.send(batch).is_ok());
        // The sending thread ends when the channel is closed.
        drop(sender);
        let sent = sending.join().expect("a panic aborts the process");
        sent.and_then(|_| read.map_err(|fault| unusable(source, fault)))
    });
    source.bar.finish_and_clear();
    if imported.lines > 0 || args.json {
        imported.report(look.unit(), args.json)?;
    }
    result.map_err(|cause| match imported.lines {
        0 => cause,
        lines => ClientError::Interrupted {
            after: format!("{} of {} were imported", counted(lines, "line"), source.name),
            cause: Box::new(cause),
        },
    })?;
    match imported.rejected.count {
        0 if imported.void > 0 && imported.void == imported.lines => Err(unusable(
            source,
            "clears or deletions keep all its likes away; to give them again, add --anew".into(),
        )),
        0 => Ok(()),
        lines => Err(ClientError::Rejected { lines }),
    }
}

impl Imported {
    /// Adds the answer to a request with the lines of these numbers.
    pub(crate) fn add(&mut self, answer: &BulkAnswer, numbers: &[u64]) {
        // The numbers may come from a server that is not a node.
        self.accepted = self.accepted.saturating_add(answer.accepted);
        self.changed = self.changed.saturating_add(answer.changed);
        self.void = self.void.saturating_add(answer.void);
        self.rejected.count = self.rejected.count.saturating_add(answer.rejected);
        for error in &answer.errors {
            let line = error.line;
            let index = usize::try_from(line).ok().and_then(|line| line.checked_sub(1));
            let number = index.and_then(|index| numbers.get(index)).copied().unwrap_or(line);
            self.rejected.describe(number, error.detail.clone());
        }
        self.lines += numbers.len() as u64;
    }

    fn report(&mut self, unit: &str, as_json: bool) -> Result<(), ClientError> {
        if self.void > 0 {
            note(&format!(
                "{} had no effect, because the post or the user was cleared or deleted; --anew gives such likes again\n",
                counted(self.void, "line")
            ));
        }
        // The node's errors arrive after those of later lines.
        self.rejected.shown.sort_by_key(|(number, _)| *number);
        let Self { accepted, changed, void, ref rejected, .. } = *self;
        if as_json {
            let mut report = json!({
                "accepted": accepted, "changed": changed, "rejected": rejected.count,
                "errors": rejected.json(),
            });
            if void > 0 {
                report["void"] = json!(void);
            }
            return print_and_go_on(format!("{report}\n"));
        }
        note(&rejected.text(unit));
        let (lines, changes) = (counted(accepted, "line"), counted(changed, "change"));
        print_and_go_on(format!("imported {lines}: {changes}, {} rejected\n", rejected.count))
    }
}

#[cfg(test)]
mod tests {
    use likewise_api::writes::LineError;

    use super::*;

    #[test]
    fn rejected_lines_are_numbered_within_the_file() {
        let mut imported = Imported::default();
        let error = |line| vec![LineError { line, detail: "no".to_owned() }];
        let answer = BulkAnswer { accepted: 4, changed: 1, void: 0, rejected: 1, errors: error(2) };
        imported.add(&answer, &[11, 12, 14, 15, 16]);
        assert_eq!(imported.rejected.shown, [(12, "no".to_owned())]);
        assert_eq!((imported.lines, imported.accepted, imported.rejected.count), (5, 4, 1));
        // A server that is not a node can send any number.
        let answer = BulkAnswer { accepted: u64::MAX, errors: error(u64::MAX), ..answer };
        imported.add(&answer, &[17]);
        assert_eq!((imported.lines, imported.accepted), (6, u64::MAX));
    }
}
