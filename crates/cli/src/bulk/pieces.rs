//! Reads the entries of a continuous backup, with a progress bar.

use jiff::Timestamp;
use likewise_archive::parallel;
use likewise_archive::piece::Piece;
use likewise_archive::series::Series;
use likewise_state::entry::Entry;
use likewise_state::value::Value;

use crate::error::ClientError;
use crate::transfer::progress;

/// When the follower has saved an entry.
#[derive(Clone, Copy)]
pub(crate) struct Saved {
    /// The time of the entry's piece.
    pub(crate) at: Timestamp,
    /// The last restore point before that piece. `None` within the full backup.
    pub(crate) after: Option<Timestamp>,
}

/// Reads and checks the pieces of a series, in their order.
pub(crate) fn read(
    series: &Series<'_>,
    mut visit: impl FnMut(Entry<'_>, Value, Saved) -> Result<(), ClientError>,
) -> Result<(), ClientError> {
    let bar = progress(None);
    let fetch = |piece: &Piece| series.read(piece);
    let mut fetched = series.pieces.iter().zip(parallel::map(&series.pieces, &fetch));
    let mut last_point = None;
    let read = fetched.try_for_each(|(piece, bytes)| {
        let bytes = bytes?;
        bar.inc(bytes.len() as u64);
        let saved = Saved { at: piece.time, after: last_point };
        series.for_each_entry(piece, &bytes, |entry, value| visit(entry, value, saved))?;
        if piece.is_point {
            last_point = Some(piece.time);
        }
        Ok(())
    });
    bar.finish_and_clear();
    read
}
