//! The first pass: it reads the whole file, makes the plan, and tries it on every row. Nothing is written.
//!
//! The first rows suggest a plan, which is tried while all rows are surveyed. If the whole survey gives another plan, the
//! pass is repeated with that one.

use jiff::Timestamp;

use crate::args::import::Reading;
use crate::import::Fault;
use crate::import::doubt::refusal;
use crate::import::history::History;
use crate::import::layout::Layout;
use crate::import::like::Line;
use crate::import::plan::Plan;
use crate::import::rows::Rows;
use crate::import::source::Source;
use crate::import::summary::Summary;
use crate::import::survey::Survey;

/// The rows that suggest the first plan.
const FIRST_ROWS: u64 = 10_000;

/// All that is known about a file before it is written.
pub(super) struct Look {
    pub(super) layout: Layout,
    pub(super) plan: Plan,
    pub(super) pass: Pass,
    /// All passes judge times by the same clock.
    now: Timestamp,
}

/// The result of reading rows.
pub(super) struct Pass {
    pub(super) names: Vec<String>,
    pub(super) survey: Survey,
    pub(super) summary: Summary,
    history: History,
}

impl Look {
    /// Looks at a file. A refusal repeats the user's `command` with the flags that are missing.
    pub(super) fn at(
        source: &Source,
        reading: &Reading,
        command: &[String],
    ) -> Result<Self, Fault> {
        let (layout, now) = (Layout::of(source, reading)?, Timestamp::now());
        let plan_for = |pass: &Pass| Plan::of(&layout, &pass.names, &pass.survey, reading);
        let first = Pass::over(source, &layout, None, FIRST_ROWS)?;
        let tried = (first.survey.rows > 0).then(|| plan_for(&first).ok()).flatten();
        let mut pass = Pass::over(source, &layout, tried.as_ref().map(|it| (it, now)), u64::MAX)?;
        if pass.survey.rows == 0 {
            return Err(pass.summary.without_likes(layout.unit()));
        }
        let plan = plan_for(&pass).map_err(|doubts| refusal(&doubts, command))?;
        if tried.as_ref() != Some(&plan) {
            drop(pass);
            pass = Pass::over(source, &layout, Some((&plan, now)), u64::MAX)?;
        }
        if pass.summary.likes == 0 && !(plan.removes_likes && pass.summary.unlikes > 0) {
            return Err(pass.summary.without_likes(layout.unit()));
        }
        Ok(Self { layout, plan, pass, now })
    }

    /// The second pass: calls `take` with the number of each row that is to be written, and its line.
    pub(super) fn for_each_line<E>(
        &mut self,
        source: &Source,
        fault: impl Fn(Fault) -> E,
        mut take: impl FnMut(u64, Line<'_>) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut rows = Rows::new(source, &self.layout).map_err(&fault)?;
        while let Some(row) = rows.next().map_err(&fault)? {
            // The first pass has reported the rows that can't be read.
            if let Ok(Some(line)) = self.plan.read(row, self.now)
                && let Some(line) = self.pass.history.place(line, &self.plan)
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
        let (mut survey, mut summary) = (Survey::default(), Summary::default());
        let mut history = History::new(source.bytes);
        let mut rows = Rows::new(source, layout)?;
        while survey.rows < limit
            && let Some(row) = rows.next()?
        {
            if let Some(problem) = &row.problem {
                summary.rejected.add(row.number, problem.clone());
                continue;
            }
            survey.add(row);
            let Some((plan, now)) = plan else { continue };
            match plan.read(row, now) {
                Ok(Some(line)) => {
                    history.note(&line, plan)?;
                    summary.add(&line);
                }
                Ok(None) => summary.left_out += 1,
                Err(problem) => summary.rejected.add(row.number, problem),
            }
        }
        let names = rows.names().to_vec();
        survey.columns.resize_with(names.len(), Default::default);
        Ok(Self { names, survey, summary, history })
    }
}
