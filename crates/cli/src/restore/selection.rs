//! The pieces of a target that a restore needs for the state at some time.

use jiff::{SignedDuration, Timestamp};
use likewise_api::wording::counted;
use likewise_archive::catalog::{AGE_EXPECTED_MAX, Catalog};
use likewise_archive::error::ArchiveError;
use likewise_archive::late::LateFile;
use likewise_archive::series::Series;
use likewise_archive::target::Target;
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::value::Value;
use serde_json::json;

use crate::bulk::pieces::read;
use crate::error::ClientError;
use crate::output::note;
use crate::restore::erasures;
use crate::restore::sender::Visit;

pub(super) struct Selection<'a> {
    /// The pieces of one series up to the requested time.
    state: Series<'a>,
    /// The time of the last restore point among them.
    point: Timestamp,
    /// The requested time.
    end: Timestamp,
    /// The late files of the chosen cluster, also those after the requested time.
    late: Vec<&'a LateFile>,
    /// The erasures after the requested time.
    erasures: Delta,
    /// The id of the cluster, if the user has named one.
    cluster: Option<u64>,
}

impl<'a> Selection<'a> {
    /// Selects the state at `until` or the latest one, and checks that none of its pieces is missing.
    pub(super) fn of(
        catalog: &Catalog<'a>,
        late: &'a [LateFile],
        cluster: Option<u64>,
        until: Option<Timestamp>,
    ) -> Result<Self, ArchiveError> {
        let end = until.unwrap_or(Timestamp::MAX);
        let (chosen, state) = catalog.choose(cluster, end)?;
        let mut state = state.clone();
        state.check(end)?;
        state.pieces.retain(|piece| piece.time <= end);
        let point = state.point(end).expect("the latest series has a restore point");
        let late = Vec::from_iter(late.iter().filter(|file| file.name.history == chosen.id));
        if until.is_some_and(|until| until.duration_since(point) > AGE_EXPECTED_MAX) {
            note(&format!(
                "warning: the last complete state before {end:.3} is that of {point:.3}; the backup was not being written or \
                 was behind, or its last files are lost"
            ));
        }
        Ok(Self { state, point, end, late, erasures: Delta::default(), cluster })
    }

    /// Reads the pieces and the late files after the requested time, and takes their erasures and nothing else.
    pub(super) fn add_later_erasures(&mut self, catalog: &Catalog<'_>) -> Result<(), ClientError> {
        let (chosen, _) = catalog.choose(self.cluster, self.end)?;
        let mut later = catalog.latest(Some(chosen)).unwrap_or(&self.state).clone();
        later.check(Timestamp::MAX)?;
        // A newer series repeats all floors in its full backup, so the series between the two are not needed.
        later.pieces.retain(|piece| later.name != self.state.name || piece.time > self.end);
        let read_later = |visit: &mut Visit<'_>| {
            read(&later, |entry, value, _| visit(entry, value))?;
            self.late.iter().try_for_each(|file| read_late(file, visit))
        };
        self.erasures = erasures::find(read_later, |visit| self.for_each_entry(visit))?;
        Ok(())
    }

    /// Reads and checks all pieces. The later erasures come first, so that the likes of these users never appear.
    pub(super) fn for_each_entry(
        &self,
        mut visit: impl FnMut(Entry<'_>, Value) -> Result<(), ClientError>,
    ) -> Result<(), ClientError> {
        self.for_each_entry_in_time(|entry, value, _| visit(entry, value))
    }

    /// Like [`Self::for_each_entry`]. `visit` also gets the last restore point before the entry, unless the entry is part of
    /// a full backup.
    pub(super) fn for_each_entry_in_time(
        &self,
        mut visit: impl FnMut(Entry<'_>, Value, Option<Timestamp>) -> Result<(), ClientError>,
    ) -> Result<(), ClientError> {
        let last_point = Some(self.point);
        self.erasures.entries().try_for_each(|(entry, value)| visit(entry, value, last_point))?;
        read(&self.state, |entry, value, saved| visit(entry, value, saved.after))?;
        for file in self.late.iter().filter(|file| file.name.time <= self.end) {
            read_late(file, &mut |entry, value| visit(entry, value, last_point))?;
        }
        Ok(())
    }

    /// The time of the state that is selected.
    pub(super) const fn point(&self) -> Timestamp {
        self.point
    }

    /// The last state of the series before this one, if the target still has such a series.
    pub(super) fn earlier(&self, target: &'a Target) -> Result<Option<Self>, ArchiveError> {
        let first_point = self.state.points().next().unwrap_or(self.point);
        let until = first_point - SignedDuration::from_millis(1);
        match Self::of(&Catalog::read(target)?, &[], self.cluster, Some(until)) {
            Err(ArchiveError::TooEarly { .. }) => Ok(None),
            selection => selection.map(Some),
        }
    }

    fn entries(&self) -> u64 {
        self.state.pieces.iter().fold(0, |sum, piece| sum.saturating_add(piece.entries))
    }

    /// A summary as JSON.
    pub(super) fn summary(&self) -> serde_json::Value {
        json!({
            "series": self.state.name.to_string(), "time": format!("{:.3}", self.point),
            "pieces": self.state.pieces.len(), "entries": self.entries(),
        })
    }

    /// A summary as text.
    pub(super) fn sentence(&self) -> String {
        let pieces = counted(self.state.pieces.len() as u64, "piece");
        let point = self.point;
        let entries = self.entries();
        let series = self.state.name;
        format!(
            "the state of {point:.3}, from {entries} entries in {pieces} of the series {series}"
        )
    }
}

/// Reads and checks a late file.
fn read_late(file: &LateFile, visit: &mut Visit<'_>) -> Result<(), ClientError> {
    let Some(damage) = file.for_each_entry(visit)? else { return Ok(()) };
    Err(ClientError::NotRestored(format!(
        "{damage}; `likewise restore` merges all other changes with `--skip-damaged`"
    )))
}
