//! `likewise import`: reads likes as databases and people export them, and writes them to a node.
//!
//! ```text
//!                                 ┌─ look:  survey of the columns ──> plan, or doubts ──> preview
//! file ──> source ──> rows ───────┤                                     │
//!          UTF-8      table, json └─ then:  like ──> history ──> write to a node, or verify
//! ```
//!
//! Nothing is written before the whole file has been read once. Each pass streams, so memory does not grow with the file.

use std::io;

use crate::args::import::{ImportArgs, Reading};
use crate::client::{Client, ClientError};
use crate::commands::{note, print_and_go_on};
use crate::import::look::Look;
use crate::import::source::Source;

// From bytes to rows.
mod source;
mod layout;
mod row;
mod rows;
mod table;
mod json;
// From cells to values.
mod words;
mod id;
mod date;
// From rows to a plan.
mod look;
mod survey;
mod names;
mod template;
mod plan;
mod doubt;
mod summary;
mod preview;
// From rows to likes.
mod like;
mod history;
pub(crate) mod write;
mod verify;

/// The size of one request, in bytes: small enough for a smooth progress bar, large enough to make the round trip
/// negligible.
pub(crate) const REQUEST_BYTES_MAX: usize = 8 << 20;

/// What is wrong with a whole file, and what to do.
#[derive(Debug)]
struct Fault(String);

/// Runs `likewise import`.
///
/// # Errors
/// If the file can't be read, has no likes or leaves a doubt, the node can't be reached or refuses the request, or lines
/// were rejected.
pub(crate) fn run(args: &ImportArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let source = Source::open(&args.file, args.reading.encoding)?;
    let unusable = |fault| source.unusable(fault);
    let command =
        Vec::from_iter(std::env::args_os().map(|word| word.to_string_lossy().into_owned()));
    let mut look = Look::at(&source, &args.reading, &command).map_err(unusable)?;
    let plan = match args.dry_run && args.json {
        true => preview::json(&look, &source).map(|json| format!("{json}\n")),
        false => preview::text(&look, &source),
    };
    let plan = plan.map_err(unusable)?;
    if args.dry_run {
        source.bar.finish_and_clear();
        return end_dry_run(&plan, &look, &source);
    }
    source.bar.suspend(|| note(&plan));
    match args.verify {
        true => verify::run(&client, &source, &mut look, args.json),
        false => write::run(args, &client, &source, &mut look),
    }
}

fn end_dry_run(plan: &str, look: &Look, source: &Source) -> Result<(), ClientError> {
    print_and_go_on(plan)?;
    let rejected = &look.pass.summary.rejected;
    note(&rejected.text(look.layout.unit()));
    match rejected.count {
        0 => Ok(()),
        count => Err(source.unusable(Fault(format!(
            "{count} of its rows would be rejected; an import takes the others"
        )))),
    }
}

/// The requests for a file: the number of lines of each, and its bytes.
pub(crate) fn requests(file: &[u8]) -> Result<Vec<(usize, Vec<u8>)>, ClientError> {
    let source = Source::of_bytes(file, None);
    let look = Look::at(&source, &Reading::default(), &[]);
    let mut requests = Vec::new();
    write::for_each_batch(&source, &mut look.map_err(|it| source.unusable(it))?, false, |batch| {
        requests.push((batch.numbers.len(), batch.lines));
        true
    })?;
    Ok(requests)
}

impl From<&str> for Fault {
    fn from(problem: &str) -> Self {
        Self(problem.to_owned())
    }
}

impl From<io::Error> for Fault {
    fn from(error: io::Error) -> Self {
        Self(format!("it can't be read to its end: {error}"))
    }
}

#[cfg(test)]
mod tests;
