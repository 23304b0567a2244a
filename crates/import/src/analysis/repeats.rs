//! Compares the rows that would become one like. Where they differ, the plan may have missed what tells them apart.
//!
//! The comparison needs no names of columns, so it works in any language. It takes one more pass over the file, unless
//! the [history](crate::analysis::history) knows that every like has only one row.

use std::ops::ControlFlow;

use crate::Fault;
use crate::analysis::history::COMPARED_MAX;
use crate::analysis::{Analysis, Pass};
use crate::cells::names::{LISTED_MAX, Names};
use crate::cells::row::Row;
use crate::cells::words::is_digits;
use crate::doubt::{Doubt, Strength, excerpt};
use crate::like::Line;
use crate::plan::Plan;
use crate::plan::survey::{KEYS, Survey};
use crate::rows::Rows;
use crate::rows::pipeline::for_each_row;
use crate::source::Source;

/// The user that WordPress and many forums give to every guest.
const GUEST: &str = "0";

/// Counts the rows that repeat or displace an earlier one, and adds their doubts. It ends at the first doubt that stops the
/// import.
pub(crate) fn compare(analysis: &mut Analysis, source: &Source) -> Result<(), Fault> {
    let Analysis { layout, plan, pass: Pass { names, survey, summary, history, .. }, doubts, now } =
        analysis;
    let (names, mut earlier) = (Names::new(names), std::mem::take(&mut history.compared));
    if earlier.is_empty() {
        return Ok(());
    }
    summary.has_more_repeats = earlier.len() == COMPARED_MAX;
    // A double click gives two rows with different keys and times, which are still one like.
    let has_named_key = plan.ignored.iter().any(|&column| KEYS.contains(&&*names.plain[column]));
    let is_key =
        |column: usize| survey.columns[column].is_key(&names.plain[column], column, has_named_key);
    let is_timeless = |&column: &usize| !survey.columns[column].tells_time(&names.plain[column]);
    let columns = Vec::from_iter(plan.ignored.iter().copied().filter(is_timeless).take(LISTED_MAX));
    let mut doubt_about = |row: &Row| {
        // Few rows are compared, so the others are spared the reading of their time.
        let last = earlier.get_mut(&history.hash(&plan.read_undated(row).ok()??))?;
        let line = plan.read(row, *now).ok()??;
        let cells = columns.iter().map(|&column| history.digest(row.cell(column).value()));
        let state = history.digest((line.kind(), line.liked));
        // The digests of a row are those of its `columns`, and then that of its kind and state. `before` is empty for
        // the first row of a like, which has nothing to be compared with.
        let before = std::mem::replace(last, Vec::from_iter(cells.chain([state])));
        let is_repeat = *before.last()? == state;
        summary.repeated += u64::from(is_repeat);
        summary.displaced += u64::from(!is_repeat);
        let changed = (0..columns.len()).filter(|&at| before[at] != last[at]).map(|at| columns[at]);
        let telling = changed.filter(|&column| line.user == GUEST || !is_key(column));
        let doubt = match is_repeat {
            true => merged(&line, &Vec::from_iter(telling), plan, &names, survey),
            false => displaced(&line, plan, &names),
        };
        Some(doubt.filter(|_| line.liked)?.about(layout.unit(), row.number))
    };
    let check = |row: &Row| {
        doubts.extend(doubt_about(row));
        if doubts.errors.is_empty() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    };
    for_each_row(&mut Rows::new(source, layout)?, |_| true, check)?;
    Ok(())
}

/// The doubt about a row that repeats a like, if it differs from the earlier row in any columns.
fn merged(
    line: &Line<'_>,
    differing: &[usize],
    plan: &Plan,
    names: &Names<'_>,
    survey: &Survey,
) -> Option<Doubt> {
    let columns = Vec::from_iter(differing.iter().map(|&column| names.typed(column)));
    let (column, all, user) = (columns.last()?, columns.join(","), names.flag(&plan.user));
    let like = format!("post {} by {user} {}", excerpt(&line.post), excerpt(&line.user));
    let problem = format!("it would repeat the like of {like}, although it differs in {all}");
    // A user who likes a post from two devices gives such rows too.
    let strength = if line.user == GUEST { Strength::Medium } else { Strength::Weak };
    let mut doubt = Doubt::new(problem).with_strength(strength);
    if line.user == GUEST && plan.user.is_column() {
        doubt = doubt.remedy("to leave out guests", [("--deleted", format!("{user}={GUEST}"))]);
    }
    doubt = doubt.remedy("if they are one like", [("--ignore", all)]);
    for (&index, name) in differing.iter().zip(&columns).filter(|_| plan.liked.is_none()) {
        if let Some(yes) = survey.columns[index].words_for_yes() {
            let condition = survey.columns[index].condition_for_liked(name);
            doubt = doubt.remedy(&condition, [("--liked", format!("{name}={yes}"))]);
        }
    }
    let doubt = doubt
        .remedy("if they are different posts", [("--post", names.prefixed(column, &plan.post))])
        .remedy("if they are different users", [("--user", names.prefixed(column, &plan.user))])
        .remedy("if they are different reactions", [("--kind", column.clone())]);
    Some(doubt)
}

/// The doubt about a choice that displaces another, if its colon is only that of a custom emoji: `mxc://…` or `name:ID`.
fn displaced(line: &Line<'_>, plan: &Plan, names: &Names<'_>) -> Option<Doubt> {
    let kind = plan.kind.as_ref().filter(|kind| kind.is_column() && plan.map.is_empty())?;
    let (group, choice) = line.kind().split_at(line.group().len());
    let is_emoji = choice.starts_with("//") || (is_digits(choice) && choice.len() > 16);
    let problem = format!("it would displace a reaction, because a user has one kind in {group}");
    let longer = [("--kind", format!("emoji/{{{}}}", names.flag(kind)))];
    // The choices of a poll can have long numbers too.
    let doubt = Doubt::new(problem).with_strength(Strength::Medium);
    (is_emoji && !plan.is_export).then(|| doubt.remedy("to keep both", longer))
}
