//! `likewise import`: reads likes as databases and people export them, and writes them to a node.
//!
//! ```text
//! file ──> source: UTF-8 text ──> rows: columns and values ──> like: a line of `POST /v1/likes` ──> node
//! ```
//!
//! Everything is streamed, so memory use does not depend on the size of the file. Only to find out whether its dates
//! have the day or the month first, the whole file is read twice.

use std::io::BufRead;
use std::path::Path;

use likewise_server::http::response::bulk::BulkAnswer;

use crate::args::{DateOrder, ImportArgs};
use crate::client::{Client, ClientError, counted};
use crate::import::columns::{Named, Shapes};
use crate::import::date::{Evidence, Written};
use crate::import::layout::Layout;
use crate::import::like::{Read, Versions};
use crate::import::progress::Imported;
use crate::import::rows::{Row, Rows};
use crate::import::source::{Source, Text};
use crate::transfer::{is_dash, progress as progress_bar};

mod source;
mod layout;
pub(crate) mod rows;
mod numbered;
mod table;
mod json;
mod columns;
mod date;
mod like;
pub(crate) mod progress;

/// The size of one request, in bytes: small enough for a smooth progress bar, large enough to make the round trip
/// negligible.
pub(crate) const REQUEST_BYTES_MAX: usize = 8 << 20;

/// The longest line that is sent, in bytes. Longer ones are far over the node's limit.
const LINE_BYTES_MAX: usize = 64 << 10;

/// Runs `likewise import`.
///
/// # Errors
/// If the file can't be read or has no likes, the node can't be reached or refuses the request, or lines were rejected.
pub(crate) fn run(args: &ImportArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let bar = progress_bar(size(&args.file));
    let named = Named { post: args.post.clone(), user: args.user.clone(), at: args.at.clone() };
    let (source, text) = Source::open(&args.file, args.encoding, &bar)?;
    let mut imported = Imported::default();
    let file = source.name.clone();
    let path = if args.anew { "/v1/likes?anew=all" } else { "/v1/likes" };
    let result = Import::new(source, text, named, args.dates).and_then(|(mut import, text)| {
        let result =
            import.all(text, &mut imported, |batch| client.write_lines(path, &batch.lines));
        imported.ignored = import.shapes.ignored();
        result.map_err(|cause| match imported.lines {
            0 => cause,
            lines => ClientError::Interrupted {
                after: format!(
                    "{} of {} were imported",
                    counted(lines, "line"),
                    import.source.name
                ),
                cause: Box::new(cause),
            },
        })
    });
    bar.finish_and_clear();
    if imported.lines > 0 || args.json {
        imported.report(args.json)?;
    }
    result?;
    match imported.rejected {
        0 if imported.void == imported.lines => {
            let problem =
                "clears or deletions keep all its likes away; to give them again, add --anew";
            Err(ClientError::Unusable { file, problem: problem.to_owned() })
        }
        0 => Ok(()),
        lines => Err(ClientError::Rejected { lines }),
    }
}

/// The size of a file, for the progress bar.
fn size(path: &Path) -> Option<u64> {
    let metadata = if is_dash(path) { None } else { std::fs::metadata(path).ok() };
    metadata.filter(std::fs::Metadata::is_file).map(|metadata| metadata.len())
}

/// The requests for a file: the number of lines of each, and its bytes.
pub(crate) fn requests(file: &[u8]) -> Result<Vec<(usize, Vec<u8>)>, ClientError> {
    let (source, text) = Source::of_bytes(file)?;
    let (mut import, text) = Import::new(source, text, Named::default(), None)?;
    let mut requests = Vec::new();
    import.all(text, &mut Imported::default(), |batch| {
        requests.push((batch.numbers.len(), batch.lines.clone()));
        Ok(BulkAnswer::default())
    })?;
    Ok(requests)
}

/// The lines of one request, with their numbers in the file.
#[derive(Debug, Default)]
struct Batch {
    lines: Vec<u8>,
    numbers: Vec<u64>,
}

/// The state of one import.
struct Import {
    source: Source,
    layout: Layout,
    shapes: Shapes,
    order: Option<DateOrder>,
    versions: Versions,
}

impl Import {
    /// Judges the form of a text.
    fn new(
        mut source: Source,
        mut text: Text,
        named: Named,
        order: Option<DateOrder>,
    ) -> Result<(Self, Text), ClientError> {
        let layout = Layout::of(&text.head, &named).map_err(|problem| source.unusable(problem))?;
        if !matches!(layout, Layout::Lines) {
            // Such a file can have dates that only the whole file explains.
            text = source.keep(text)?;
        }
        let (shapes, versions) = (Shapes::new(named), Versions::default());
        Ok((Self { source, layout, shapes, order, versions }, text))
    }

    /// Reads the whole text, and passes its likes to `send`, which returns the answer of the node.
    fn all(
        &mut self,
        text: Text,
        imported: &mut Imported,
        mut send: impl FnMut(&Batch) -> Result<BulkAnswer, ClientError>,
    ) -> Result<(), ClientError> {
        let mut rows = Rows::new(&self.layout, text.whole);
        imported.unit = rows.unit();
        let mut batch = Batch::default();
        let mut send = |batch: &mut Batch, imported: &mut Imported| {
            imported.add(&send(batch)?, &batch.numbers);
            batch.lines.clear();
            batch.numbers.clear();
            Ok::<_, ClientError>(())
        };
        while let Some(row) = rows.next()? {
            self.add(row, &mut batch, imported)?;
            if batch.lines.len() > REQUEST_BYTES_MAX - LINE_BYTES_MAX {
                send(&mut batch, imported)?;
            }
        }
        if !batch.numbers.is_empty() {
            send(&mut batch, imported)?;
        }
        match imported.lines {
            0 => Err(self.source.unusable(imported.without_likes())),
            _ => Ok(()),
        }
    }

    /// Adds the like of a row to the batch, or rejects it.
    fn add(
        &mut self,
        row: Row<'_>,
        batch: &mut Batch,
        imported: &mut Imported,
    ) -> Result<(), ClientError> {
        let number = row.number;
        let read = row.fields.and_then(|fields| {
            let columns = self.shapes.of(&fields)?;
            let read = like::read(fields, &columns, self.order, &mut self.versions)?;
            Ok((columns, read))
        });
        let read = match read {
            Ok((columns, Read::Undated(fields))) => {
                let order = self.date_order()?;
                self.order = Some(order);
                like::read(fields, &columns, self.order, &mut self.versions)
            }
            read => read.map(|(_, read)| read),
        };
        match read {
            Ok(Read::Like(like)) => {
                let start = batch.lines.len();
                serde_json::to_writer(&mut batch.lines, &like).expect("likes serialize to JSON");
                if batch.lines.len() - start < LINE_BYTES_MAX {
                    batch.lines.push(b'\n');
                    batch.numbers.push(number);
                } else {
                    batch.lines.truncate(start);
                    imported.reject(number, "its post or user is too long".to_owned());
                }
            }
            Ok(Read::Removed | Read::Undated(_)) => imported.removed += 1,
            Err(problem) => imported.reject(number, problem),
        }
        Ok(())
    }

    /// Whether the dates of the file have the day or the month first. That takes all of them.
    fn date_order(&mut self) -> Result<DateOrder, ClientError> {
        let Some(text) = self.source.reopen()? else {
            let problem = "its dates can have the day or the month first; say which with --dates day-first or --dates month-first";
            return Err(self.source.unusable(problem));
        };
        let mut rows = Rows::new(&self.layout, text.whole);
        let evidence = self.evidence(&mut rows)?;
        evidence.order(rows.unit()).map_err(|problem| self.source.unusable(problem))
    }

    fn evidence(&mut self, rows: &mut Rows<impl BufRead>) -> Result<Evidence, ClientError> {
        let mut evidence = Evidence::default();
        while let Some(row) = rows.next()? {
            let Ok(fields) = row.fields else { continue };
            let Ok(Some(at)) = self.shapes.of(&fields).map(|columns| columns.at) else { continue };
            if let Ok(Some(text)) = like::time_text(&fields[at].1)
                && let Ok(Written::Numbers(numbers)) = date::read(&text)
            {
                evidence.add(row.number, &text, numbers);
            }
        }
        Ok(evidence)
    }
}

#[cfg(test)]
mod tests;
