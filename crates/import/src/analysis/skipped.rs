//! Warns about likes that stay only because a later row of the same like is skipped.
//!
//! In a table of likes, a skipped row only describes itself. In a log, it may take back an earlier row. Only the user
//! knows which of the two the file is, so the import stores the like and names `--liked`.

use std::collections::HashMap;

use jiff::Timestamp;
use likewise_api::wording::counted;
use likewise_state::value::Time;

use crate::Fault;
use crate::analysis::history::History;
use crate::cells::names::Names;
use crate::cells::row::{Cell, Form, Row};
use crate::doubt::{Doubt, Flag, Strength};
use crate::like::Line;
use crate::plan::Plan;
use crate::plan::survey::Survey;
use crate::rows::Rows;

/// The likes with a skipped row that are remembered. Together they take about 40 MB. Further ones are not checked.
const LIKES_MAX: usize = 400_000;

/// The latest skipped row of each like and choice.
#[derive(Debug, Default)]
pub(crate) struct Skipped {
    /// By the [hash](History::hash) of the like, and the digest of the kind. A row without a kind takes back any choice.
    rows: HashMap<(u64, Option<u32>), SkippedRow>,
    has_more: bool,
}

#[derive(Debug)]
struct SkippedRow {
    place: Place,
    /// The column because of which the row is skipped.
    column: usize,
}

/// The latest row of a like that is not skipped.
#[derive(Clone, Copy)]
struct KeptRow {
    place: Place,
    /// The digest of the kind, if the row is a like.
    liked: Option<u32>,
}

/// Where a row stands in the history of its like.
#[derive(Clone, Copy, Debug)]
struct Place {
    at: Option<Time>,
    number: u64,
}

impl Place {
    fn of(row: &Row, line: &Line<'_>) -> Self {
        Self { at: line.at.map(|at| at.0), number: row.number }
    }

    /// Times decide if they can. Otherwise the order in the file does.
    fn is_after(self, other: Self) -> bool {
        match (self.at, other.at) {
            (Some(at), Some(other_at)) if at != other_at => at > other_at,
            _ => self.number > other.number,
        }
    }
}

impl Skipped {
    /// Notes a row that the plan leaves out, in the first pass.
    pub(crate) fn note(&mut self, row: &Row, plan: &Plan, history: &History, now: Timestamp) {
        let Some((column, line)) = plan.read_as_unlike(row, now) else { return };
        let choice = (!line.is_abstention()).then(|| history.digest(line.kind()));
        let (key, place) = ((history.hash(&line), choice), Place::of(row, &line));
        let is_full = self.rows.len() == LIKES_MAX;
        match self.rows.get(&key) {
            Some(known) if known.place.is_after(place) => {}
            None if is_full => self.has_more = true,
            _ => {
                self.rows.insert(key, SkippedRow { place, column });
            }
        }
    }

    /// The first skipped row that would have removed the like of a kept row.
    fn remover(&self, hash: u64, kept: KeptRow) -> Option<&SkippedRow> {
        let choices = [Some(kept.liked?), None];
        let rows = choices.into_iter().filter_map(|choice| self.rows.get(&(hash, choice)));
        rows.filter(|row| row.place.is_after(kept.place)).min_by_key(|row| row.place.number)
    }

    /// The warning, if a skipped row would have removed a like. This takes one more pass over the file if any row was
    /// noted.
    pub(crate) fn doubt(
        self,
        mut rows: Rows<'_>,
        plan: &Plan,
        survey: &Survey,
        history: &History,
        now: Timestamp,
    ) -> Result<Option<(u64, Doubt)>, Fault> {
        let mut row = Row::default();
        let mut kept: HashMap<u64, Option<KeptRow>> =
            self.rows.keys().map(|&(hash, _)| (hash, None)).collect();
        while !kept.is_empty() && rows.read(&mut row)? {
            // Few rows belong to such a like, so the others are spared the reading of their time.
            let Ok(Some(line)) = plan.read_undated(&row) else { continue };
            let Some(latest) = kept.get_mut(&history.hash(&line)) else { continue };
            let Ok(Some(line)) = plan.read(&row, now) else { continue };
            let place = Place::of(&row, &line);
            if latest.is_none_or(|latest| place.is_after(latest.place)) {
                *latest =
                    Some(KeptRow { place, liked: line.liked.then(|| history.digest(line.kind())) });
            }
        }
        let removers = || kept.iter().filter_map(|(&hash, &latest)| self.remover(hash, latest?));
        let Some(first) = removers().min_by_key(|row| row.place.number) else {
            return Ok(None);
        };
        let column = Names::new(rows.names()).typed(first.column);
        let problem = format!(
            "this row is skipped because of column {column}, so an earlier like of the same user stays; the import keeps \
             {}{} that such a row would remove with --liked",
            if self.has_more { "at least " } else { "" },
            counted(removers().count() as u64, "like"),
        );
        let mut doubt = Doubt::new(problem).with_strength(Strength::Weak);
        if let Some(flag) = liked_flag(plan, survey, first.column, &column) {
            let when = "if those rows take a like back, don't skip them, and use";
            doubt = doubt.remedy(when, [flag]);
        }
        Ok(Some((first.place.number, doubt)))
    }
}

/// `--liked` with the values of a column that are not skipped. `None` if the survey does not know all of them, or if
/// `--liked` has another column.
fn liked_flag(plan: &Plan, survey: &Survey, column: usize, name: &str) -> Option<Flag> {
    let profile = &survey.columns[column];
    if profile.has_more || plan.liked.as_ref().is_some_and(|test| test.column != column) {
        return None;
    }
    let empty = (profile.filled < survey.rows).then_some("");
    let values = profile.values.iter().map(String::as_str).chain(empty);
    let is_like = |&text: &&str| {
        let cell = Cell { form: Form::Bare, text };
        let is_listed = plan.liked.as_ref().is_none_or(|test| test.says_liked(cell) == Ok(true));
        is_listed && !plan.skips(column, cell)
    };
    Some(("--liked", format!("{name}={}", Vec::from_iter(values.filter(is_like)).join(","))))
}
