//! What `--skip-damaged` restores: the readable pieces of the latest series, and of earlier series if a full backup has
//! a gap.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use jiff::Timestamp;
use likewise_api::wording::counted;
use likewise_archive::anonymous::Anonymous;
use likewise_archive::error::ArchiveError;
use likewise_archive::late::LateFile;
use likewise_archive::parallel;
use likewise_archive::piece::Piece;
use likewise_archive::series::Series;
use likewise_state::entry::Entry;
use likewise_state::value::Value;
use serde_json::json;

use crate::bulk::pieces::read;
use crate::error::ClientError;
use crate::restore::survey::{Survey, unfinished};
use crate::transfer::progress;

#[derive(Default)]
pub(super) struct Remains<'a> {
    /// Series with only their readable pieces. The latest comes first, so that its erasures precede older likes.
    series: Vec<Series<'a>>,
    late: Vec<&'a LateFile>,
    /// A sentence about each gap.
    pub(super) gaps: Vec<String>,
    pub(super) anonymous: Anonymous,
}

impl<'a> Remains<'a> {
    /// Reads and checks the pieces of the cluster with this id, or else of the latest cluster.
    pub(super) fn find(survey: &'a Survey<'a>, id: Option<u64>) -> Result<Self, ArchiveError> {
        let Survey { catalog, late, missing_end } = survey;
        let cluster = match catalog.choose(id, Timestamp::MAX) {
            Ok((cluster, _)) => cluster,
            Err(error @ (ArchiveError::Empty { .. } | ArchiveError::Broken { .. })) => {
                unfinished(catalog, id).ok_or(error)?
            }
            Err(error) => return Err(error),
        };
        let with_pieces = cluster.series.iter().filter(|(_, series)| !series.pieces.is_empty());
        let (mut complete, incomplete): (Vec<_>, Vec<_>) =
            with_pieces.partition(|(_, series)| series.points().next().is_some());
        complete.sort_by_key(|(era, series)| Reverse((*era, series.point(Timestamp::MAX))));
        let latest = complete.first().map(|(era, series)| (*era, series.name));

        let mut remains = Self::default();
        for (era, series) in incomplete.into_iter().rev() {
            if latest.is_none() {
                remains.gaps.push(format!("the full backup in {series} lacks its end"));
            }
            if latest.is_none_or(|latest| (*era, series.name) > latest) {
                remains.add(series)?;
            }
        }
        for (_, series) in complete {
            let first_gap = remains.add(series)?;
            let full_backup_end = series.pieces.iter().find(|piece| piece.is_point);
            let full_backup_end = full_backup_end.expect("a complete series has a restore point");
            if first_gap.is_none_or(|number| number > full_backup_end.number) {
                break;
            }
        }
        remains.gaps.extend(missing_end.clone());
        for file in late.iter().filter(|file| file.name.history == cluster.id) {
            remains.gaps.extend(file.for_each_block(|_| Ok::<_, ArchiveError>(()))?);
            remains.late.push(file);
        }
        Ok(remains)
    }

    /// Adds the readable pieces and the gaps of a series. Returns the lowest number of a piece that is lost.
    fn add(&mut self, series: &Series<'a>) -> Result<Option<u64>, ArchiveError> {
        let mut gaps = missing(series);
        let mut readable = series.clone();
        readable.pieces.clear();
        let bar = progress(None);
        let fetch = |piece: &Piece| series.read(piece);
        for (piece, bytes) in series.pieces.iter().zip(parallel::map(&series.pieces, &fetch)) {
            let checked = bytes.and_then(|bytes| {
                bar.inc(bytes.len() as u64);
                series.for_each_entry(piece, &bytes, |entry, _| {
                    self.anonymous.look_at(entry);
                    Ok(())
                })
            });
            let problem = match checked {
                Ok(()) => {
                    readable.pieces.push(*piece);
                    continue;
                }
                Err(ArchiveError::Broken { problem, .. }) => problem,
                Err(ArchiveError::Damaged { error, .. }) => format!("invalid: {error}"),
                // S3 denies access to a piece that a rule of the bucket has moved to an archive.
                Err(error) if error.is_denial() => {
                    format!("unreadable: {error}")
                }
                Err(error) => return Err(error),
            };
            gaps.push((piece.number, format!("the piece {series}/{piece} is {problem}")));
        }
        bar.finish_and_clear();
        if !readable.pieces.is_empty() {
            self.series.push(readable);
        }
        gaps.sort_unstable();
        gaps.dedup();
        let first_gap = gaps.first().map(|(number, _)| *number);
        self.gaps.extend(gaps.into_iter().map(|(_, sentence)| sentence));
        Ok(first_gap)
    }

    /// Whether no piece is readable.
    pub(super) const fn is_empty(&self) -> bool {
        self.series.is_empty()
    }

    /// Reads the readable pieces again.
    pub(super) fn for_each_entry(
        &self,
        mut visit: impl FnMut(Entry<'_>, Value) -> Result<(), ClientError>,
    ) -> Result<(), ClientError> {
        for series in &self.series {
            read(series, |entry, value, _| visit(entry, value))?;
        }
        for file in &self.late {
            // The gaps already name a damaged file.
            file.for_each_entry(&mut visit)?;
        }
        Ok(())
    }

    fn pieces(&self) -> impl Iterator<Item = &Piece> {
        self.series.iter().flat_map(|series| &series.pieces)
    }

    fn entries(&self) -> u64 {
        self.pieces().fold(0, |sum, piece| sum.saturating_add(piece.entries))
    }

    /// The time of the last readable piece.
    fn end(&self) -> Timestamp {
        self.series.iter().map(Series::end).max().unwrap_or_default()
    }

    /// A summary as JSON, with the fields of an ordinary restore, and the gaps.
    pub(super) fn summary(&self) -> serde_json::Value {
        json!({
            "series": self.series.first().map(|series| series.name.to_string()),
            "time": format!("{:.3}", self.end()),
            "pieces": self.pieces().count(), "entries": self.entries(), "gaps": self.gaps,
        })
    }

    /// A summary as text.
    pub(super) fn sentence(&self) -> String {
        let end = self.end();
        let gaps = counted(self.gaps.len() as u64, "gap");
        let entries = self.entries();
        let pieces = counted(self.pieces().count() as u64, "piece");
        let names = Vec::from_iter(self.series.iter().map(|series| series.name.to_string()));
        let names = names.join(", ");
        format!(
            "the changes until {end:.3} with {gaps}, from {entries} entries in {pieces} of the series {names}"
        )
    }
}

/// Each run of pieces that a successor shows to be missing: its first number, and a sentence.
fn missing(series: &Series<'_>) -> Vec<(u64, String)> {
    let present = BTreeSet::from_iter(series.pieces.iter().map(|piece| (piece.number, piece.id)));
    let mut gaps = Vec::new();
    for piece in &series.pieces {
        let Some(last) = piece.number.checked_sub(1) else { continue };
        if present.contains(&(last, piece.previous)) {
            continue;
        }
        let before = present.range(..(last, 0)).next_back();
        let first = before.map_or(0, |(number, _)| number + 1);
        let sentence = if first == last {
            format!("the piece {series}/{last:09}_*_{:016x}_* is missing", piece.previous)
        } else {
            format!("the pieces {first:09} to {last:09} of {series} are missing")
        };
        gaps.push((first, sentence));
    }
    gaps
}
