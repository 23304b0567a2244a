//! The restore points around a period, and the gaps between them.
//!
//! A follower whose node is cut off goes on writing restore points, and marks them. Such a point lacks the changes at the
//! other nodes, which the backup gets later. So an undo treats that time like one in which the follower was stopped.

use jiff::Timestamp;

use crate::backup::catalog::{AGE_EXPECTED_MAX, Cluster};
use crate::backup::parallel;
use crate::backup::piece::Piece;
use crate::backup::series::Series;
use crate::error::ClientError;
use crate::output::note;

type Point<'a> = (&'a Piece, &'a Series<'a>);

#[derive(Default)]
pub(super) struct Points {
    /// The times of the unmarked points, from the last one before the period to the first one after it.
    unmarked: Vec<Timestamp>,
    /// The times of the marked points among those.
    marked: Vec<Timestamp>,
}

impl Points {
    /// `latest_before` is the time of the last point before the period, which may be a marked one.
    pub(super) fn read(
        cluster: &Cluster<'_>,
        latest_before: Timestamp,
        until: Timestamp,
    ) -> Result<Self, ClientError> {
        let mut all = Vec::<Point<'_>>::new();
        for (_, series) in &cluster.series {
            let points = series.pieces.iter().filter(|piece| piece.is_point);
            all.extend(points.map(|piece| (piece, series)));
        }
        all.sort_unstable_by_key(|(piece, _)| piece.time);
        let count_before = all.partition_point(|(piece, _)| piece.time <= latest_before);
        let (before, later) = all.split_at_mut(count_before);
        before.reverse();

        let mut points = Self::default();
        points.add_until(before, |_| true)?;
        if points.unmarked.is_empty() {
            // No period can begin before the first point of the backup.
            points.unmarked.extend(points.marked.last());
        }
        points.add_until(later, |time| time >= until)?;
        Ok(points)
    }

    /// Reads points in their order, up to the first unmarked one for whose time `is_last` holds.
    fn add_until(
        &mut self,
        points: &[Point<'_>],
        is_last: impl Fn(Timestamp) -> bool,
    ) -> Result<(), ClientError> {
        let read = |(piece, series): &Point<'_>| series.ending(piece);
        for ((piece, _), ending) in points.iter().zip(parallel::map(points, &read)) {
            if ending?.is_marked {
                self.marked.push(piece.time);
                continue;
            }
            self.unmarked.push(piece.time);
            if is_last(piece.time) {
                break;
            }
        }
        Ok(())
    }

    /// The last point before the period.
    pub(super) fn first(&self) -> Timestamp {
        *self.unmarked.first().expect("the backup has a point before the period")
    }

    /// The first point after the period, if the backup has one yet.
    pub(super) fn after(&self, until: Timestamp) -> Option<Timestamp> {
        self.unmarked.last().copied().filter(|&time| time >= until)
    }

    /// Checks the gaps from the first point up to `end`, for the period that the user has named.
    pub(super) fn check(
        &self,
        end: Timestamp,
        since: Timestamp,
        until: Timestamp,
    ) -> Result<(), ClientError> {
        let mut times = self.unmarked.clone();
        times.retain(|&time| time < end);
        times.push(end);
        if let (Some(first), Some(last)) = (self.marked.iter().min(), self.marked.iter().max()) {
            let from = times.iter().rfind(|&time| time <= first).unwrap_or(first);
            let to = times.iter().find(|&time| time >= last).unwrap_or(last);
            note(&format!(
                "warning: the backup has a gap between {from:.3} and {to:.3}, because the follower's node was not \
                 current; real changes of that time at other nodes can look like a part of the mistake, and are then \
                 undone too"
            ));
        }
        check_gaps(&times, since, until)
    }
}

/// Refuses to widen the period by more than a running follower makes necessary, and warns about other gaps.
fn check_gaps(points: &[Timestamp], since: Timestamp, until: Timestamp) -> Result<(), ClientError> {
    for (&from, &to) in points.iter().zip(&points[1..]) {
        if to.duration_since(from) <= AGE_EXPECTED_MAX {
            continue;
        }
        let gap = format!("the backup has no restore point between {from:.3} and {to:.3}");
        if since.duration_since(from).max(to.duration_since(until)) > AGE_EXPECTED_MAX {
            return Err(ClientError::NotUndone(format!(
                "{gap}, so it can't tell which changes of that time are in the period; to include all of them, use \
                 --since {:.3} --until {:.3}",
                since.min(from),
                until.max(to)
            )));
        }
        note(&format!("warning: {gap}; likes that came and went in that time may not come back"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_period_may_contain_a_gap_but_may_not_begin_or_end_deep_within_one() {
        let minute = |minute: i64| Timestamp::from_second(minute * 60).unwrap();
        let points = [0, 30, 31, 59].map(minute);
        assert!(check_gaps(&points, minute(1), minute(58)).is_ok());
        for (since, until, advice) in
            [(10, 58, "--since 1970-01-01T00:00:00.000Z"), (1, 40, "--until 1970-01-01T00:59:00")]
        {
            let error = check_gaps(&points, minute(since), minute(until)).unwrap_err().to_string();
            assert!(error.contains(advice), "{error}");
        }
    }
}
