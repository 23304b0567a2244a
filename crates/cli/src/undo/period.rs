//! The pieces of a continuous backup that tell the state before a period, and the changes within the period.
//!
//! A backup knows only that a change came between two restore points. So the period is widened to restore points.

use jiff::Timestamp;
use likewise_api::time::At;
use likewise_archive::catalog::Catalog;
use likewise_archive::error::ArchiveError;
use likewise_archive::series::Series;
use likewise_archive::source::Members;
use likewise_archive::target::Target;
use likewise_args::undo::UndoArgs;
use likewise_state::entry::Entry;
use likewise_state::value::Value;
use serde::{Deserialize, Serialize};

use super::points::{check_gaps, warn_of_marks};
use crate::bulk::pieces::read;
use crate::error::ClientError;
use crate::output::note;

/// When an entry was seen, relative to the period.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Moment {
    Before,
    During,
    After,
}

pub(super) struct Period<'a> {
    /// The series that have a restore point in the period, without their later pieces.
    series: Vec<Series<'a>>,
    /// The start that the user has named. No piece up to this time has a change of the period.
    since: Timestamp,
    /// The end that the user has named.
    until: Timestamp,
    /// The last restore point before the period, and the first one after it.
    start: Timestamp,
    end: Timestamp,
    /// Whether the backup has no restore point after the period yet. The present state then serves as the last point.
    ends_now: bool,
    /// Whether the backup names no node of the cluster. The present state then never serves as a point, because each like
    /// that the backup lacks would look like a change of the period.
    pub(super) is_foreign: bool,
}

impl<'a> Period<'a> {
    /// Finds the pieces, and checks that none is missing.
    pub(super) fn of(
        target: &'a Target,
        args: &UndoArgs,
        members: &Members,
    ) -> Result<Self, ClientError> {
        let UndoArgs { since, until, .. } = *args;
        let now = Timestamp::now();
        if since >= until.min(now) {
            return Err(ClientError::Usage(format!(
                "--since is {since:.0}, but must be in the past and before --until, which is {until:.0}"
            )));
        }
        let catalog = Catalog::read(target)?;
        let (cluster, first) = catalog.choose(args.cluster_id, since).map_err(explain)?;
        let is_foreign = !cluster.has_any(&members.ids);
        if is_foreign {
            note(&format!(
                "warning: {target} names no node of the cluster at {}, so only the changes that this backup has can be \
                 undone",
                members.url
            ));
        }
        let all = cluster.series.iter().map(|(_, series)| series);
        let start = first.point(since).expect("the chosen series has a restore point");
        let all_points = all.clone().flat_map(Series::points);
        let saved_end = all_points.clone().filter(|&point| point >= until).min();
        let ends_now = saved_end.is_none() && !is_foreign;
        let last_piece = all.clone().map(Series::end).fold(start, Ord::max);
        let end = if ends_now { now } else { saved_end.unwrap_or(last_piece) };
        let mut points: Vec<_> = all_points.filter(|point| (start..end).contains(point)).collect();
        points.push(end);
        points.sort_unstable();
        check_gaps(&points, since, until)?;

        let mut series: Vec<_> = all.filter(|one| one.point(end) >= Some(start)).cloned().collect();
        for one in &mut series {
            one.check(end)?;
            one.pieces.retain(|piece| piece.time <= end);
        }
        warn_of_marks(&series, start)?;
        Ok(Self { series, since, until, start, end, ends_now, is_foreign })
    }

    /// The moment of the entries that the cluster has now.
    pub(super) const fn present(&self) -> Moment {
        if self.ends_now { Moment::During } else { Moment::After }
    }

    /// Whether the time of a like is in the period as the user has named it. Such a time has whole seconds.
    pub(super) fn contains(&self, At(time): At) -> bool {
        (self.since.as_second()..=self.until.as_second()).contains(&i64::from(time.seconds()))
    }

    /// Reads all entries up to the end of the period. An entry can occur again later, because a full backup repeats it.
    pub(super) fn for_each_entry(
        &self,
        mut visit: impl FnMut(Moment, Entry<'_>, Value) -> Result<(), ClientError>,
    ) -> Result<(), ClientError> {
        self.series.iter().try_for_each(|series| {
            read(series, |entry, value, saved| visit(self.moment(saved.at), entry, value))
        })
    }

    /// Reads only the entries that were saved within the period.
    pub(super) fn for_each_change(
        &self,
        mut visit: impl FnMut(Entry<'_>, Value) -> Result<(), ClientError>,
    ) -> Result<(), ClientError> {
        self.series.iter().cloned().try_for_each(|mut series| {
            series.pieces.retain(|piece| piece.time > self.since);
            read(&series, |entry, value, _| visit(entry, value))
        })
    }

    fn moment(&self, saved_at: Timestamp) -> Moment {
        if saved_at <= self.since { Moment::Before } else { Moment::During }
    }

    /// The flags with which a later run has the same period. A time such as `0s` would then mean a later moment.
    pub(super) fn flags(&self) -> String {
        format!("--since {:.3} --until {:.3}", self.since, self.until.min(self.end))
    }

    pub(super) fn sentence(&self) -> String {
        let Self { start, end, .. } = self;
        let flags = self.flags();
        format!(
            "the period is from {start:.3} to {end:.3}; to repeat this undo, use {flags}\n\
             a backup does not record who made a change, so matching changes by real users in this period are undone too\n\
             a later click is lost too if it changed nothing, such as a like that the mistake had already added"
        )
    }
}

/// The usual message for a time before the backup names the flag of `likewise restore`.
fn explain(error: ArchiveError) -> ClientError {
    match error {
        ArchiveError::TooEarly { target, earliest, .. } => ClientError::NotUndone(format!(
            "{target} has no state from before the period; set --since to {earliest:.3} or later"
        )),
        error => error.into(),
    }
}
