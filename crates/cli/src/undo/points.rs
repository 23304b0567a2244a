//! Checks the restore points of a period for gaps, and for marks.

use jiff::Timestamp;
use likewise_archive::catalog::AGE_EXPECTED_MAX;
use likewise_archive::parallel;
use likewise_archive::piece::Piece;
use likewise_archive::series::Series;

use crate::error::ClientError;
use crate::output::note;

/// Warns if the backed-up node was not current at a restore point from `start` on.
///
/// Such a point lacks the changes at the other nodes. The point still bounds the period, because the other nodes may have
/// been down, and then the point lacks nothing.
pub(super) fn warn_of_marks(series: &[Series<'_>], start: Timestamp) -> Result<(), ClientError> {
    let mut marked = Vec::new();
    for one in series {
        let is_in_period = |piece: &&Piece| piece.is_point && piece.time >= start;
        let points = Vec::from_iter(one.pieces.iter().filter(is_in_period));
        let read = |piece: &&Piece| one.ending(piece);
        for (piece, ending) in points.iter().zip(parallel::map(&points, &read)) {
            if ending?.is_marked {
                marked.push(piece.time);
            }
        }
    }
    if let (Some(first), Some(last)) = (marked.iter().min(), marked.iter().max()) {
        note(&format!(
            "warning: the backed-up node was not current at restore points from {first:.3} to {last:.3}; if other \
             nodes took changes meanwhile, the backup got those changes late, so real clicks from before the period \
             can be undone too, and a part of the mistake can be missed; check the changes with --dry-run"
        ));
    }
    Ok(())
}

/// Refuses to widen the period by more than a running follower makes necessary, and warns about other gaps.
pub(super) fn check_gaps(
    points: &[Timestamp],
    since: Timestamp,
    until: Timestamp,
) -> Result<(), ClientError> {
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
