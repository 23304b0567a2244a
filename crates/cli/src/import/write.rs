//! The second pass: writes the likes of a file to a node, and reports what the node has made of them.

use likewise_api::wording::counted;
use likewise_api::writes::BulkAnswer;
use likewise_args::import::ImportArgs;
use likewise_import::analysis::Analysis;
use likewise_import::batch::for_each_batch;
use likewise_import::source::Source;
use likewise_import::summary::Rejected;
use serde_json::json;

use crate::client::Client;
use crate::error::ClientError;
use crate::import::{lanes, unusable};
use crate::output::{note, print_and_go_on};

/// The requests that a large file keeps in flight. More would take more of a node's cores from its other clients.
const LANES: usize = 2;

/// A file with fewer lines takes less than a second, so it is sent in one lane, and the node gets it in order.
const DIVIDED_LINES_MIN: u64 = 100_000;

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
    analysis: &mut Analysis,
) -> Result<(), ClientError> {
    if args.anew {
        analysis.keep_last_choices(source).map_err(|fault| unusable(source, fault))?;
    }
    let path = if args.anew { "/v1/likes?anew=all" } else { "/v1/likes" };
    let mut imported = Imported { rejected: analysis.rejected().clone(), ..Imported::default() };
    let count = if analysis.lines() >= DIVIDED_LINES_MIN { LANES } else { 1 };
    let mut answers: Vec<_> = (0..count).map(|_| Imported::default()).collect();
    let result = lanes::run(
        &mut answers,
        |lane, batch| {
            lane.add(&client.write_lines(path, &batch.lines)?, &batch.numbers);
            Ok(())
        },
        |send| {
            for_each_batch(source, analysis, args.again, count, send)
                .map_err(|fault| unusable(source, fault))
        },
    );
    imported.add_lanes(answers);
    source.bar.finish_and_clear();
    if imported.lines > 0 || args.json {
        imported.report(analysis.unit(), args.json)?;
    }
    result.map_err(|cause| match imported.lines {
        0 => cause,
        lines => {
            cause.after(format!("{} of {} were imported", counted(lines, "line"), source.name))
        }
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

    /// Adds the answers of all lanes. The earliest of their rejected lines are described, as with one lane.
    fn add_lanes(&mut self, lanes: Vec<Self>) {
        let mut errors = Vec::new();
        for lane in lanes {
            self.lines += lane.lines;
            self.accepted = self.accepted.saturating_add(lane.accepted);
            self.changed = self.changed.saturating_add(lane.changed);
            self.void = self.void.saturating_add(lane.void);
            self.rejected.count = self.rejected.count.saturating_add(lane.rejected.count);
            errors.extend(lane.rejected.shown);
        }
        errors.sort_by_key(|(number, _)| *number);
        errors.into_iter().for_each(|(number, cause)| self.rejected.describe(number, cause));
    }

    fn report(&mut self, unit: &str, as_json: bool) -> Result<(), ClientError> {
        if self.void > 0 {
            note(&format!(
                "{} had no effect, because the post or the user was cleared or deleted; if that was meant, nothing is \
                 left to do; otherwise --anew gives such likes again\n",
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
        let lines = counted(accepted, "line");
        let changes = counted(changed, "change");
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

    #[test]
    fn lanes_add_up_and_describe_the_earliest_rejected_lines() {
        let lane = |first: u64| {
            let numbers: Vec<_> = (first..300).step_by(2).collect();
            let errors = (1..=100).map(|line| LineError { line, detail: String::new() }).collect();
            let answer = BulkAnswer { accepted: 30, changed: 2, void: 1, rejected: 120, errors };
            let mut lane = Imported::default();
            lane.add(&answer, &numbers);
            lane
        };
        let mut all = Imported::default();
        all.add_lanes(vec![lane(1), lane(0)]);
        assert_eq!([all.lines, all.accepted, all.changed, all.void], [300, 60, 4, 2]);
        assert_eq!(all.rejected.count, 240);
        assert!(all.rejected.shown.iter().map(|(number, _)| *number).eq(0..100));
    }
}
