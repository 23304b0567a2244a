//! `likewise import`: writes the likes of a file to a node, or compares them with the likes of the cluster.
//!
//! `likewise_import` reads the file. Nothing is written before the whole file has been read once.

use likewise_args::import::ImportArgs;
use likewise_import::analysis::Analysis;
use likewise_import::analysis::preview;
use likewise_import::fault::Fault;
use likewise_import::source::Source;

use crate::bulk::file::{analyze, unusable};
use crate::bulk::kinds::listed_kinds;
use crate::client::Client;
use crate::error::ClientError;
use crate::output::{note, print_and_go_on};

mod lanes;
mod write;
mod clears;
mod fixes;
mod verify;

/// Runs `likewise import`.
///
/// # Errors
/// If the file can't be read, has no likes or leaves a doubt, the node can't be reached or refuses the request, or lines
/// were rejected.
pub(crate) fn run(args: &ImportArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let kinds = listed_kinds(&client);
    let (source, mut analysis) =
        analyze(&args.file, &args.reading, &kinds.clone().unwrap_or_default())?;
    let refused = |fault| unusable(&source, fault);
    // With `--anew`, the file brings back likes that were stored before.
    if !args.anew && !args.verify {
        analysis.check_kinds_for_new_likes().map_err(refused)?;
    }
    let plan = match args.dry_run && args.json {
        true => preview::json(&analysis, &source).map(|json| format!("{json}\n")),
        false => preview::text(&analysis, &source),
    };
    let plan = plan.map_err(refused)?;
    if args.dry_run {
        source.bar.finish_and_clear();
        if kinds.is_none() {
            note(&format!(
                "{} has not named the kinds that it takes, so they were not checked",
                client.url()
            ));
        }
        return end_dry_run(&plan, &analysis, &source);
    }
    source.bar.suspend(|| note(&plan));
    match args.verify {
        true => verify::run(args, &client, &source, &analysis),
        false => write::run(args, &client, &source, &mut analysis),
    }
}

fn end_dry_run(plan: &str, analysis: &Analysis, source: &Source) -> Result<(), ClientError> {
    print_and_go_on(plan)?;
    let rejected = analysis.rejected();
    note(&rejected.text(analysis.unit()));
    match rejected.count {
        0 => Ok(()),
        count => Err(unusable(
            source,
            Fault(format!("{count} of its rows would be rejected; an import takes the others")),
        )),
    }
}
