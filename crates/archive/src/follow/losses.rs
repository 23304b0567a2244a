//! Notices that the current series has lost pieces, as it does to a cleanup job or to a lifecycle rule of its bucket.
//!
//! Only a listing shows each loss, and that takes a request for each 1,000 pieces. But such jobs delete the oldest files first,
//! or all files at once. So between two listings, a lookup of the first piece is enough.

use std::time::Duration;

use super::appender::CurrentSeries;
use super::follower::Follower;
use crate::error::ArchiveError;
use crate::series::SeriesName;

/// The first piece is looked up once in so many intervals, and at least once in [`LOOKUP_TIME_MAX`].
const LOOKUP_INTERVALS: u32 = 12;
const LOOKUP_TIME_MAX: Duration = Duration::from_secs(60);

/// How long a lookup waits for S3. A node that stops must not hang in a lookup.
const SILENCE_MAX: Duration = Duration::from_secs(2);

/// The time between two lookups.
pub(super) fn lookup_interval(follower: &Follower) -> Duration {
    follower.settings.interval.saturating_mul(LOOKUP_INTERVALS).min(LOOKUP_TIME_MAX)
}

/// The current series, if its first piece is gone.
pub(super) fn look_up(
    follower: &Follower,
    current: &CurrentSeries,
) -> Result<Option<SeriesName>, ArchiveError> {
    let first = current.lock().as_ref().and_then(|it| Some((it.series, it.first?)));
    let Some((series, piece)) = first else { return Ok(None) };
    let exists = follower.target.has(&series.to_string(), &piece.to_string(), SILENCE_MAX)?;
    Ok((!exists).then_some(series))
}

/// Ends a series that has lost pieces, which makes a full backup due. Further pieces would look like restore points, and
/// could not be restored. Returns `false` if the whole target is only unmounted.
pub(super) fn abandon(follower: &Follower, current: &CurrentSeries, series: SeriesName) -> bool {
    let target = &follower.target;
    if target.is_unmounted() {
        return false;
    }
    current.lock().take_if(|appender| appender.series == series);
    follower.metrics.resume(None);
    target.log(format!(
        "warning: a new full backup is needed: {target}/{series} has lost pieces; exclude the target from cleanup jobs and \
         lifecycle rules"
    ));
    true
}
