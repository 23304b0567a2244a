//! Deletes the series that were replaced more than `--keep` ago.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};

use super::follower::Follower;
use crate::catalog::{Catalog, Cluster};
use crate::error::ArchiveError;
use crate::piece::{ago, is_future};
use crate::series::{Series, SeriesName};

/// How long another cluster must have been silent before its series are deleted. An idle follower writes a piece each
/// minute, which shows that its cluster is a rival.
const SILENCE_MIN: Duration = Duration::from_secs(300);

/// What the metrics and the log call this work.
pub const TASK: &str = "deleting old backups";

/// One search for expired series.
pub struct Expiry<'a> {
    /// The writer of the target.
    pub follower: &'a Follower,
    /// The latest series of this cluster whose full backup is complete. If that series has lost pieces, or has yet to be
    /// [read back](super::read_back), nothing expires.
    pub complete: &'a Series<'a>,
    /// The series whose full backup is being written.
    pub next: Option<SeriesName>,
}

impl Expiry<'_> {
    /// Deletes the expired series. `second_clock` may tell the time independently of this machine's clock. `permit` is
    /// called before each deletion.
    pub fn delete(
        &self,
        second_clock: impl FnOnce() -> Result<Option<Timestamp>, ArchiveError>,
        permit: impl Fn() -> Result<(), ArchiveError>,
    ) -> Result<(), ArchiveError> {
        let target = &self.follower.target;
        let keep = self.follower.settings.keep;
        let Some(point) = self.complete.sound_point() else { return Ok(()) };
        let reads_back = self.follower.settings.read_back_after.is_some();
        if reads_back && !self.follower.metrics.has_read_back(self.complete.name) {
            return Ok(());
        }
        // A series that ends after the last point of `complete` may have changes that `complete` lacks, so such a
        // series is kept.
        let mut limit = point.min(ago(keep));
        // The catalog takes many more requests than this search, which seldom finds anything.
        if !self.has_candidate(limit)? {
            return Ok(());
        }
        // The second clock must agree, because a follower whose clock is ahead would delete all older series. This
        // does not help against a clock that was far behind: the series of that time look old to both clocks.
        if let Some(time) = second_clock()? {
            let rounded_up = time.checked_add(SignedDuration::from_secs(1)).unwrap_or(time);
            limit = limit.min(rounded_up.checked_sub(keep).unwrap_or(Timestamp::MIN));
        }
        let catalog = Catalog::read(target)?;
        for series in expired(&catalog, self.complete.name, limit) {
            if self.is_in_use(series.name) {
                continue;
            }
            permit()?;
            series.delete()?;
            // Some servers list a prefix for a while after its last object is gone.
            if !series.pieces.is_empty() {
                target.log(format!("deleted {series}, which ended at {:.3}", series.end()));
            }
        }
        Ok(())
    }

    fn is_in_use(&self, name: SeriesName) -> bool {
        name == self.complete.name || Some(name) == self.next
    }

    /// Whether any series may have expired.
    fn has_candidate(&self, limit: Timestamp) -> Result<bool, ArchiveError> {
        let target = &self.follower.target;
        for name in SeriesName::all(target)? {
            if self.is_in_use(name) || !is_old_or_wrong(name.begun, limit) {
                continue;
            }
            if is_old_or_wrong(Series::list(target, name)?.end(), limit) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// The series that have ended before `limit`, apart from those of rivals of the cluster that `complete` is from.
fn expired<'a>(
    catalog: &'a Catalog<'a>,
    complete: SeriesName,
    limit: Timestamp,
) -> Vec<&'a Series<'a>> {
    let mut expired = Vec::new();
    let mut clusters = catalog.clusters.iter();
    let own = clusters.find(|cluster| cluster.series.iter().any(|(_, one)| one.name == complete));
    let Some(own) = own else { return expired };
    let silent_since = ago(SILENCE_MIN);
    for cluster in &catalog.clusters {
        if own.is_rival(cluster) {
            continue;
        }
        // A cluster that claims to end in the future has ended when the cluster that supersedes it began.
        let is_superseded = own.supersedes(cluster) && own.since < limit.min(silent_since);
        // Another cluster that has written lately may be a rival whose next piece is not there yet.
        let is_own_or_silent = own.id == cluster.id || cluster.end().1 < silent_since;
        let era_at_limit = era_at(cluster, limit);
        for (era, series) in &cluster.series {
            let is_replaced = catalog.replaced_at(cluster, series).is_some_and(|at| at < limit);
            // The times of two eras can't be compared, so there the beginning of the later era counts.
            let is_of_past_era = *era < era_at_limit && is_old_or_wrong(series.end(), limit);
            if is_superseded || (is_own_or_silent && (is_replaced || is_of_past_era)) {
                expired.push(series);
            }
        }
    }
    expired
}

/// The last era that a cluster has begun before this time.
fn era_at(cluster: &Cluster<'_>, time: Timestamp) -> u64 {
    let begun = cluster.series.iter().filter(|(_, series)| series.name.begun < time);
    begun.map(|&(era, _)| era).max().unwrap_or_default()
}

/// Whether a time is before `limit`, or is from a clock that was ahead.
fn is_old_or_wrong(time: Timestamp, limit: Timestamp) -> bool {
    time < limit || is_future(time)
}
