//! The first pass: it reads the whole file, makes the plan, and tries it on every row. Nothing is written.
//!
//! The first rows suggest a plan, which is tried while all rows are surveyed. If the whole survey gives another plan, the
//! pass is repeated with that one.

use std::ops::Bound::{Included, Unbounded};
use std::ops::ControlFlow;

use jiff::Timestamp;
use likewise_access::kinds::KindList;
use likewise_state::id::Kind;

use crate::analysis::filter::Filter;
use crate::analysis::history::History;
use crate::analysis::summary::{Rejected, Summary};
use crate::cells::names::Names;
use crate::cells::row::Row;
use crate::doubt::{Doubt, refusal};
use crate::fault::Fault;
use crate::like::Line;
use crate::plan::Plan;
use crate::plan::survey::Survey;
use crate::reading::Reading;
use crate::rows::Rows;
use crate::rows::layout::Layout;
use crate::rows::pipeline::for_each_row;
use crate::rows::table::quoting::Marks;
use crate::source::Source;

mod filter;
mod history;
pub mod summary;
mod unclear;
mod repeats;
pub mod preview;
pub mod batch;

/// The rows that suggest the first plan.
const FIRST_ROWS: u64 = 10_000;

/// All that is known about a file before it is written.
pub struct Analysis {
    pub(crate) layout: Layout,
    pub(crate) plan: Plan,
    pub(crate) pass: Pass,
    /// All passes judge times by the same clock.
    pub(crate) now: Timestamp,
}

/// The result of reading rows.
pub(crate) struct Pass {
    pub(crate) names: Vec<String>,
    pub(crate) survey: Survey,
    pub(crate) summary: Summary,
    pub(crate) history: History,
    marks: Marks,
}

impl Analysis {
    /// Looks at a file. A like is rejected unless the node takes its kind.
    ///
    /// # Errors
    /// If the file can't be read, has no likes, or leaves a doubt.
    pub fn of(source: &Source, reading: &Reading, kinds: &KindList) -> Result<Self, Fault> {
        let layout = Layout::of(source, reading)?;
        let now = Timestamp::now();
        let plan_for = |pass: &Pass| {
            let plan = Plan::of(&layout, &pass.names, &pass.survey, &pass.marks, reading);
            plan.map(|plan| Plan { kinds: kinds.clone(), ..plan })
        };
        let first = Pass::over(source, &layout, None, FIRST_ROWS)?;
        let tried = (first.survey.rows > 0).then(|| plan_for(&first).ok()).flatten();
        let mut pass = Pass::over(source, &layout, tried.as_ref().zip(Some(now)), u64::MAX)?;
        if pass.survey.rows == 0 {
            return Err(pass.summary.without_likes(layout.unit()));
        }
        let plan = plan_for(&pass).map_err(|doubts| refusal(&doubts))?;
        if tried.as_ref() != Some(&plan) {
            // The memory of the first attempt is freed before the next pass needs as much again.
            drop(pass);
            pass = Pass::over(source, &layout, Some((&plan, now)), u64::MAX)?;
        }
        if pass.summary.likes == 0 && !(plan.removes_likes && pass.summary.unlikes > 0) {
            return Err(pass.summary.without_likes(layout.unit()));
        }
        let mut analysis = Self { layout, plan, pass, now };
        repeats::compare(&mut analysis, source, reading)?;
        Ok(analysis)
    }

    /// Checks that a node takes new likes of all kinds of the file.
    ///
    /// # Errors
    /// If a kind is an address that needs a colon in front.
    pub fn check_kinds_for_new_likes(&self) -> Result<(), Fault> {
        let Pass { summary, names, .. } = &self.pass;
        let Some(error) = &summary.invalid_kind else { return Ok(()) };
        let mut doubt = Doubt::new(error.to_string());
        // A colon in front would turn any other kind into a new one, which no button counts.
        let is_address =
            |name: &String| Kind::new(name).and_then(Kind::check_for_new_like).is_err();
        if let Some(kind) = self.plan.kind.as_ref().filter(|kind| kind.is_column())
            && self.plan.map.is_empty()
            && summary.kinds.keys().all(is_address)
        {
            let prefixed = format!(":{{{}}}", Names::new(names).flag(kind));
            doubt = doubt.remedy("to put a colon in front of each kind", [("--kind", prefixed)]);
        }
        Err(refusal(&[doubt]))
    }

    /// The rows that the first pass has rejected.
    #[must_use]
    pub const fn rejected(&self) -> &Rejected {
        &self.pass.summary.rejected
    }

    /// The number of rows that are likes or unlikes.
    #[must_use]
    pub const fn lines(&self) -> u64 {
        self.pass.summary.likes + self.pass.summary.unlikes
    }

    /// What messages call a row of this file.
    #[must_use]
    pub const fn unit(&self) -> &'static str {
        self.layout.unit()
    }

    /// Whether a like could come from this file: its ids fit the templates, and the file has its kind or its group.
    #[must_use]
    pub fn may_give(&self, line: &Line<'_>) -> bool {
        let summary = &self.pass.summary;
        let plan = &self.plan;
        let group = line.group();
        let mut later = summary.kinds.range::<str, _>((Included(group), Unbounded));
        let has_group = later.next().is_some_and(|(kind, _)| {
            kind == group || (group != line.kind() && kind.starts_with(group))
        });
        plan.post.may_give(&line.post)
            && plan.user.may_give(&line.user)
            && (has_group || summary.has_more_kinds || plan.is_export)
    }

    /// Makes the votes without a version yield to the choices that a node has stored.
    ///
    /// The second pass then leaves out each vote that a later row replaces, because the later row would yield to it.
    pub const fn yield_to_stored_votes(&mut self) {
        self.pass.history.yields = true;
    }

    /// The second pass: calls `take` with the number of each row that is to be written, and its line.
    ///
    /// # Errors
    /// If the file can't be read to its end, or `take` fails.
    pub fn for_each_line<E>(
        &self,
        source: &Source,
        fault: impl Fn(Fault) -> E,
        mut take: impl FnMut(u64, Line<'_>) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut rows = Rows::new(source, &self.layout).map_err(&fault)?;
        let mut row = Row::default();
        while rows.read(&mut row).map_err(&fault)? {
            // The first pass has reported the rows that can't be read.
            if let Ok(Some(line)) = self.plan.read(&row, self.now)
                && let Some(line) = self.pass.history.place(row.number, line, &self.plan)
            {
                take(row.number, line)?;
            }
        }
        Ok(())
    }
}

impl Pass {
    /// Surveys up to `limit` rows, and tries a plan on them.
    fn over(
        source: &Source,
        layout: &Layout,
        plan: Option<(&Plan, Timestamp)>,
        limit: u64,
    ) -> Result<Self, Fault> {
        let mut survey = Survey::default();
        let mut summary = Summary::default();
        let mut rows = Rows::new(source, layout)?;
        let mut history = History::new(Filter::new(source.bytes, rows.estimate(source.bytes)));
        let inspect = |row: &Row| {
            if row.problem.is_none() {
                survey.add(row);
            }
            survey.rows < limit
        };
        let check = |row: &Row| {
            if let Some(problem) = &row.problem {
                summary.rejected.add(row.number, problem.clone());
            } else if let Some((plan, now)) = plan {
                match plan.read(row, now) {
                    Ok(Some(line)) => {
                        summary.add(&line);
                        history.note(&line, plan);
                    }
                    Ok(None) => {
                        summary.left_out += 1;
                        if let Some((_, line)) = plan.read_as_unlike(row, now) {
                            history.note(&line, plan);
                        }
                    }
                    Err(problem) => summary.rejected.add(row.number, problem),
                }
            }
            ControlFlow::<()>::Continue(())
        };
        for_each_row(&mut rows, inspect, check)?;
        history.finish_noting();
        let (names, marks);
        (names, summary.other_lines, marks) = rows.finish();
        survey.columns.resize_with(names.len(), Default::default);
        Ok(Self { names, survey, summary, history, marks })
    }
}
