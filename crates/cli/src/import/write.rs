//! The second pass: writes the likes of a file to a node, and reports what the node has made of them.

use likewise_api::wording::counted;
use likewise_args::import::ImportArgs;
use likewise_import::analysis::Analysis;
use likewise_import::analysis::batch::for_each_batch;
use likewise_import::source::Source;
use serde_json::json;

use crate::bulk::file::unusable;
use crate::bulk::writer::{Tally, Writer};
use crate::client::Client;
use crate::error::ClientError;
use crate::import::lanes;
use crate::output::{note, print_and_go_on};

/// The requests that a large file keeps in flight. More would take more of a node's cores from its other clients.
const LANES: usize = 2;

/// A file with fewer lines takes less than a second, so it is sent in one lane, and the node gets it in order.
const DIVIDED_LINES_MIN: u64 = 100_000;

/// Writes the likes, and prints the result.
pub(super) fn run(
    args: &ImportArgs,
    client: &Client,
    source: &Source,
    analysis: &mut Analysis,
) -> Result<(), ClientError> {
    if !args.again {
        analysis.yield_to_stored_votes();
    }
    let path = if args.anew { "/v1/likes?anew=all" } else { "/v1/likes" };
    let mut imported = Tally { rejected: analysis.rejected().clone(), ..Tally::default() };
    let count = if analysis.lines() >= DIVIDED_LINES_MIN { LANES } else { 1 };
    let mut writers: Vec<_> = (0..count).map(|_| Writer::new(client, path)).collect();
    let result = lanes::run(
        &mut writers,
        |writer, batch| writer.send(&batch.lines, &batch.numbers).map(drop),
        |send| {
            for_each_batch(source, analysis, args.again, count, send)
                .map_err(|fault| unusable(source, fault))
        },
    );
    imported.add_lanes(writers.into_iter().map(|writer| writer.tally));
    source.bar.finish_and_clear();
    if imported.lines > 0 || args.json {
        report(&mut imported, analysis.unit(), args.json)?;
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

fn report(tally: &mut Tally, unit: &str, as_json: bool) -> Result<(), ClientError> {
    if tally.void > 0 {
        note(&format!(
            "{} had no effect, because the post or the user was cleared or deleted; if that was meant, nothing is \
             left to do; otherwise --anew gives such likes again\n",
            counted(tally.void, "line")
        ));
    }
    // The node's errors arrive after those of later lines.
    tally.rejected.shown.sort_by_key(|(number, _)| *number);
    let Tally { accepted, changed, void, ref rejected, .. } = *tally;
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
