//! The pass over the rows that would become one like. It is needed only if the first pass has found such rows.
//!
//! Where the rows differ in an unused column, the plan may have missed what tells them apart. That comparison needs no
//! names of columns, so it works in any language. The pass also collects the steps of the [history](super::history).

use std::ops::ControlFlow;

use crate::analysis::history::{COMPARED_MAX, Role};
use crate::analysis::{Analysis, Pass, unclear};
use crate::cells::names::{LISTED_MAX, Names};
use crate::cells::row::Row;
use crate::cells::words::is_digits;
use crate::doubt::{Doubt, excerpt, refusal};
use crate::fault::Fault;
use crate::like::Line;
use crate::plan::Plan;
use crate::plan::survey::{KEYS, Survey};
use crate::reading::{Ids, Reading};
use crate::rows::Rows;
use crate::rows::pipeline::for_each_row;
use crate::source::Source;

/// The user that WordPress and many forums give to every guest.
const GUEST: &str = "0";

/// Counts the rows that repeat or displace an earlier one, and gives them their versions. It ends at the first doubt.
pub(super) fn compare(
    analysis: &mut Analysis,
    source: &Source,
    reading: &Reading,
) -> Result<(), Fault> {
    let Analysis { layout, plan, pass: Pass { names, survey, summary, history, .. }, now } =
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
    let mut check = |row: &Row| {
        // Few rows are compared, so the others are spared the reading of their time.
        let hash = match plan.read_undated(row) {
            Ok(Some(line)) => history.hash(&line),
            Ok(None) => match plan.read_as_unlike(row, *now) {
                Some((column, line)) if history.changing.contains(&history.hash(&line)) => {
                    return history.add(
                        row.number,
                        &line,
                        plan.moment_of(row),
                        Role::Skipped(column as u16),
                    );
                }
                _ => return Ok(()),
            },
            Err(_) => return Ok(()),
        };
        let (last, is_changing) = (earlier.get_mut(&hash), history.changing.contains(&hash));
        let read = (last.is_some() || is_changing).then(|| plan.read(row, *now));
        let Some(Ok(Some(line))) = read else { return Ok(()) };
        if is_changing && line.seen.is_none() {
            history.add(row.number, &line, plan.moment_of(row), role(row, &line, plan))?;
        }
        let Some(last) = last else { return Ok(()) };
        let cells = columns.iter().map(|&column| history.digest(row.cell(column).value()));
        let state = history.digest((line.kind(), line.liked));
        // The digests of a row are those of its `columns`, and then that of its kind and state. `before` is empty for
        // the first row of a like, which has nothing to be compared with.
        let before = std::mem::replace(last, Vec::from_iter(cells.chain([state])));
        let Some(is_repeat) = before.last().map(|&before| before == state) else { return Ok(()) };
        summary.repeated += u64::from(is_repeat);
        summary.displaced += u64::from(!is_repeat);
        let changed = (0..columns.len()).filter(|&at| before[at] != last[at]).map(|at| columns[at]);
        let telling = changed.filter(|&column| line.user == GUEST || !is_key(column));
        let doubt = match is_repeat {
            true => merged(&line, &Vec::from_iter(telling), plan, &names, survey),
            false => displaced(&line, plan, &names).filter(|_| reading.ids != Some(Ids::Exact)),
        };
        let doubt = doubt.filter(|_| line.liked);
        doubt.map_or(Ok(()), |doubt| Err(refusal(&[doubt.about(layout.unit(), row.number)])))
    };
    let check = |row: &Row| check(row).map_or_else(ControlFlow::Break, ControlFlow::Continue);
    for_each_row(&mut Rows::new(source, layout)?, |_| true, check)?.map_or(Ok(()), Err)?;

    let mut first = None;
    let unordered = history.count_versions(plan, |steps| {
        first = first.into_iter().chain(unclear::find(steps, plan)).min_by_key(|step| step.number);
    });
    if let Some(number) = unordered.filter(|_| reading.ids != Some(Ids::Exact)) {
        let problem = "it has no time, and disagrees with a row of the same like that has one; give it a time";
        let doubt =
            Doubt::new(problem.to_owned()).or_exact("if it is later than the rows above it");
        return Err(refusal(&[doubt.about(layout.unit(), number)]));
    }
    let Some(step) = first else { return Ok(()) };
    Err(refusal(&[unclear::doubt(&step, plan, &names, survey).about(layout.unit(), step.number)]))
}

fn role(row: &Row, line: &Line<'_>, plan: &Plan) -> Role {
    match &plan.liked {
        _ if line.liked => Role::Like,
        Some(test) if test.values.is_some() && !line.is_abstention() => {
            let is_plain = test.plainly_says_unliked(row.cell(test.column));
            if is_plain { Role::Unlike } else { Role::Unlisted }
        }
        _ => Role::Unlike,
    }
}

/// The doubt about a row that repeats a like, if it differs from the earlier row in any columns.
fn merged(
    line: &Line<'_>,
    differing: &[usize],
    plan: &Plan,
    names: &Names<'_>,
    survey: &Survey,
) -> Option<Doubt> {
    let (&column, user) = (differing.last()?, names.flag(&plan.user));
    let all = Vec::from_iter(differing.iter().map(|&column| names.typed(column))).join(",");
    let like = format!("post {} by {user} {}", excerpt(&line.post), excerpt(&line.user));
    let mut doubt =
        Doubt::new(format!("it would repeat the like of {like}, although it differs in {all}"));
    if line.user == GUEST && plan.user.is_column() {
        doubt = doubt.remedy("to leave out guests", [("--deleted", format!("{user}={GUEST}"))]);
    }
    doubt = doubt.remedy("if they are one like", [("--ignore", all)]);
    Some(plan.uses(column, names, &survey.columns[column], doubt))
}

/// The doubt about a choice that displaces another, if its colon is only that of a custom emoji: `mxc://…` or `name:ID`.
fn displaced(line: &Line<'_>, plan: &Plan, names: &Names<'_>) -> Option<Doubt> {
    let kind = plan.kind.as_ref().filter(|kind| kind.is_column() && plan.map.is_empty())?;
    let (group, choice) = line.kind().split_at(line.group().len());
    let is_emoji = choice.starts_with("//") || (is_digits(choice) && choice.len() > 16);
    (is_emoji && !plan.is_export).then(|| {
        let problem =
            format!("it would displace a reaction, because a user has one kind in {group}");
        let longer = [("--kind", format!("emoji/{{{}}}", names.flag(kind)))];
        Doubt::new(problem)
            .remedy("to keep both", longer)
            .or_exact("if they are the choices of a poll")
    })
}
