//! Keeps the full backup of an emptied cluster from replacing the last good one.
//!
//! A cluster that has lost all its nodes gives an empty replay without any error. Counting can't tell that from a large
//! deletion. Versions can, because they only grow, also by deletions: a cluster that has a lower version of a like than
//! the backup has lost that like.

use likewise_state::delta::Delta;

use super::follower::Follower;
use crate::error::ArchiveError;
use crate::series::{Series, SeriesName};
use crate::source::Source;

/// How many pieces are read, spread evenly over the series.
const PIECES_MAX: usize = 16;

/// How many likes of each piece are compared, spread evenly over it.
const LIKES_PER_PIECE_MAX: u64 = 8;

/// Fails if the cluster lacks a like of a sample from the series.
pub(super) fn compare(
    follower: &Follower,
    nodes: &dyn Source,
    series: Option<SeriesName>,
) -> Result<(), ArchiveError> {
    let Some(series) = series else { return Ok(()) };
    let mut series = Series::list(&follower.target, series)?;
    series.pieces.retain(|piece| piece.entries > 0);
    let mut sample = Delta::default();
    for piece in series.pieces.iter().step_by(series.pieces.len().div_ceil(PIECES_MAX).max(1)) {
        let bytes = match series.read(piece) {
            // A damaged series needs its successor all the more.
            Err(ArchiveError::Broken { .. }) => continue,
            bytes => bytes?,
        };
        let step = piece.entries.div_ceil(LIKES_PER_PIECE_MAX);
        let mut likes = 0_u64;
        series.for_each_entry::<ArchiveError>(piece, &bytes, |entry, value| {
            let Some(like) = entry.like() else { return Ok(()) };
            if likes.is_multiple_of(step) {
                sample.push(like, value);
            }
            likes += 1;
            Ok(())
        })?;
    }
    let (likes, values): (Vec<_>, Vec<_>) = sample.likes().unzip();
    let mut compared = 0;
    let mut lacking = 0;
    for (version, saved) in nodes.versions(&likes)?.into_iter().zip(values) {
        if let Some(version) = version {
            compared += 1;
            lacking += usize::from(version < saved.length().value());
        }
    }
    follower.metrics.set_lacking(lacking > 0);
    match lacking {
        0 => Ok(()),
        _ => Err(ArchiveError::Lacking { series: series.to_string(), lacking, compared }),
    }
}
