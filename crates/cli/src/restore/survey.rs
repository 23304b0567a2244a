//! What a target has: its series, its late files, and the proof that its newest files are gone.

use std::time::Duration;

use jiff::Timestamp;
use likewise_archive::catalog::{Catalog, Cluster};
use likewise_archive::error::ArchiveError;
use likewise_archive::late::{LateFile, LateName};
use likewise_archive::s3::is_hiccup;
use likewise_archive::target::Target;
use likewise_archive::writer::Record;
use likewise_args::backup::RestoreArgs;

use crate::error::ClientError;
use crate::output::note;

/// How long the command tries to read the file `writer`. A restore can do without that file.
const WRITER_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) struct Survey<'a> {
    pub(super) catalog: Catalog<'a>,
    /// The late files of all histories, the oldest first.
    pub(super) late: Vec<LateFile>,
    /// A sentence about the newest files, if the file `writer` proves that they are gone.
    pub(super) missing_end: Option<String>,
}

impl<'a> Survey<'a> {
    /// The series come last. An owner that still runs then has stored all that `writer` and a deleted late file have.
    pub(super) fn of(args: &RestoreArgs, target: &'a Target) -> Result<Self, ArchiveError> {
        let record = Record::read(&Target::at(&args.file, WRITER_TIMEOUT, |_| {})?, WRITER_TIMEOUT);
        let mut late = Vec::new();
        for name in LateName::all(target)? {
            late.extend(name.read(target)?);
        }
        let catalog = Catalog::read(target)?;
        let record = record.unwrap_or_else(|error| {
            // A restore needs only the pieces, and a key may allow nothing else.
            if is_hiccup(&error) {
                note(&format!(
                    "warning: can't tell whether {target} has its newest files: {error}"
                ));
            }
            None
        });
        let record = record.filter(|record| args.cluster_id.is_none_or(|id| id == record.history));
        let missing_end = record.and_then(|record| record.missing_point(&catalog)).map(|point| {
            format!(
                "{target} lacks its newest files: its node has stored a restore point at {point:.3}, but the target has only \
                 older changes"
            )
        });
        Ok(Self { catalog, late, missing_end })
    }

    /// Fails if the newest files are gone, unless the restore needs only the state at `until`, and none of the later erasures.
    pub(super) fn check_end(
        &self,
        until: Option<Timestamp>,
        repeats_erasures: bool,
    ) -> Result<(), ClientError> {
        let Some(problem) = &self.missing_end else { return Ok(()) };
        let last = self.catalog.latest(None).and_then(|series| series.point(Timestamp::MAX));
        if until.is_some() && until <= last && !repeats_erasures {
            return Ok(());
        }
        let earlier = |time: Timestamp| format!("`--until {time:.3} --skip-erasures`");
        let flags = match (until, last) {
            (Some(until), Some(last)) => earlier(until.min(last)),
            (None, Some(last)) => format!("`--skip-damaged`, or with {}", earlier(last)),
            (_, None) if unfinished(&self.catalog, None).is_some() => "`--skip-damaged`".to_owned(),
            (_, None) => {
                let problem = format!("{problem}, or none; use another copy of the target");
                return Err(ClientError::NotRestored(problem));
            }
        };
        Err(ClientError::NotRestored(format!(
            "{problem}; unless you have a more complete copy of the target, `likewise restore` merges the older changes with \
             {flags}; repeat your later erasures afterwards"
        )))
    }
}

/// In a target without a restore point: the latest cluster that has pieces, or the one with this id.
pub(super) fn unfinished<'a, 'b>(
    catalog: &'b Catalog<'a>,
    id: Option<u64>,
) -> Option<&'b Cluster<'a>> {
    let mut named = catalog.clusters.iter().filter(|cluster| id.is_none_or(|id| id == cluster.id));
    named.rfind(|cluster| cluster.series.iter().any(|(_, series)| !series.pieces.is_empty()))
}
