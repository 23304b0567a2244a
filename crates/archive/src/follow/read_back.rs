//! Reads the latest series back, and compares each piece with the checksum in its name.
//!
//! That happens soon after a start, and after each full backup. No older series expires until the latest one has passed.

use std::time::{Duration, Instant};

use jiff::Timestamp;

use super::follower::{Failures, Follower};
use crate::error::ArchiveError;
use crate::piece::{PIECE_BYTES, Piece, is_future};
use crate::series::{Series, SeriesName};

/// What the metrics and the log call this work.
pub const TASK: &str = "reading the backup back";

/// The reading of one series.
pub(super) struct ReadBack {
    series: SeriesName,
    due: Instant,
    stage: Stage,
    failures: Failures,
}

enum Stage {
    Unlisted,
    /// The pieces that are not read yet.
    Reading(Vec<Piece>),
    Sound,
    /// A new full backup may begin at this time.
    Damaged(Timestamp),
}

impl ReadBack {
    pub(super) fn after(delay: Duration, series: SeriesName) -> Self {
        let (due, failures) = (Instant::now() + delay, Failures::default());
        Self { series, due, stage: Stage::Unlisted, failures }
    }

    /// Whether the series is damaged, and a new full backup may replace it now.
    pub(super) fn needs_full_backup(&self) -> bool {
        matches!(self.stage, Stage::Damaged(time) if time <= Timestamp::now())
    }

    /// Reads the next few pieces, so that the thread's other work goes on. Returns whether the series has just passed.
    pub(super) fn advance(&mut self, follower: &Follower) -> Result<bool, ArchiveError> {
        if Instant::now() < self.due || matches!(self.stage, Stage::Sound | Stage::Damaged(_)) {
            return Ok(false);
        }
        let attempt = match self.read_some(follower) {
            Err(ArchiveError::Broken { piece, problem, .. }) => {
                match next_full_backup(follower, self.series) {
                    Ok(time) => {
                        let damage = format!("the piece {piece} is {problem}");
                        let log = format!("warning: a new full backup is needed: {damage}");
                        follower.target.log(log);
                        follower.metrics.fail(TASK, damage);
                        self.stage = Stage::Damaged(time);
                        return Ok(false);
                    }
                    Err(error) => Err(error),
                }
            }
            attempt => attempt,
        };
        let wait = self.failures.judge(follower, TASK, attempt.map(|()| Duration::ZERO))?;
        self.due = Instant::now() + wait;
        Ok(matches!(self.stage, Stage::Sound))
    }

    /// Reads for at most one interval, and ends after the bytes of one large piece. On a small machine, clicks wait while the
    /// checksum of such a piece is computed, so the thread's pause between two calls must separate the large pieces.
    fn read_some(&mut self, follower: &Follower) -> Result<(), ArchiveError> {
        let began = Instant::now();
        if matches!(self.stage, Stage::Unlisted) {
            let listed = Series::list(&follower.target, self.series)?;
            listed.check(Timestamp::MAX)?;
            self.stage = Stage::Reading(listed.pieces);
        }
        let Stage::Reading(left) = &mut self.stage else { return Ok(()) };
        let series = Series { target: &follower.target, name: self.series, pieces: Vec::new() };
        let mut bytes = 0;
        while let Some(piece) = left.last() {
            if bytes >= PIECE_BYTES || began.elapsed() >= follower.settings.interval {
                return Ok(());
            }
            bytes += series.read(piece)?.len();
            left.pop();
        }
        follower.metrics.note_read_back(self.series);
        follower.target.log(format!("read {series} back, and found no damage"));
        self.stage = Stage::Sound;
        Ok(())
    }
}

/// Reads a whole series back at once, unless this process has done so.
pub fn at_once(follower: &Follower, series: &Series<'_>) -> Result<(), ArchiveError> {
    if !follower.metrics.has_read_back(series.name) {
        series.pieces.iter().try_for_each(|piece| series.read(piece).map(drop))?;
        follower.metrics.note_read_back(series.name);
    }
    Ok(())
}

/// When a damaged series may be replaced. A store that damages every series must not fill up, so the previous series must be
/// as old as the time between two full backups. The names of the series tell that after a restart too.
fn next_full_backup(follower: &Follower, damaged: SeriesName) -> Result<Timestamp, ArchiveError> {
    let names = SeriesName::all(&follower.target)?;
    let previous = names.iter().rfind(|&&name| name < damaged && !is_future(name.begun));
    let time = previous.map(|name| name.begun.checked_add(follower.settings.full_every));
    Ok(time.map_or(Timestamp::MIN, |time| time.unwrap_or(Timestamp::MAX)))
}
