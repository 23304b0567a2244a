//! Finds a like whose state depends on a later row that may be an unlike, or may not.
//!
//! A later rating of 1 rightly removes a like, but a later comment does not. In a table of likes, a row that is marked as
//! deleted only describes itself, but in a log it takes an earlier row back. Only the user knows what such a row means.

use crate::analysis::history::{ANY_CHOICE, Role, Step};
use crate::cells::names::Names;
use crate::cells::row::{Cell, Form};
use crate::doubt::Doubt;
use crate::plan::Plan;
use crate::plan::survey::Survey;

/// The first such row after the last plain like. The steps are those of one like, in the order of their times.
pub(super) fn find(steps: &[Step], plan: &Plan) -> Option<Step> {
    let (mut liked, mut unclear) = (None, None);
    for step in steps {
        let is_about_like = liked.is_some_and(|choice| [choice, ANY_CHOICE].contains(&step.choice));
        match step.role {
            Role::Like => (liked, unclear) = (Some(step.choice), None),
            _ if !is_about_like => {}
            Role::Unlike => (liked, unclear) = (None, None),
            _ if plan.settled.contains(&column_of(step, plan)) => {}
            _ => unclear = unclear.or(Some(*step)),
        }
    }
    unclear
}

/// The doubt about a result of [`find`].
pub(super) fn doubt(step: &Step, plan: &Plan, names: &Names<'_>, survey: &Survey) -> Doubt {
    let column = column_of(step, plan);
    let (name, profile) = (names.typed(column), &survey.columns[column]);
    let empty = (profile.filled < survey.rows).then_some("");
    let with_values = |test: &dyn Fn(Cell<'_>) -> bool| {
        let values = profile.values.iter().map(String::as_str).chain(empty);
        let values = Vec::from_iter(values.filter(|&text| test(Cell { form: Form::Bare, text })));
        format!("{name}={}", values.join(","))
    };
    let settle = ("--ignore", name.clone());
    if let Some(test) = plan.liked.as_ref().filter(|_| step.role == Role::Unlisted) {
        let problem =
            format!("it would remove a like, because --liked does not list its value of {name}");
        let is_unlisted =
            |cell: Cell<'_>| test.says_liked(cell) == Ok(false) && !test.plainly_says_unliked(cell);
        return Doubt::new(problem)
            .remedy("if these values take no like back", [("--deleted", with_values(&is_unlisted))])
            .remedy("if they do", [settle]);
    }
    let problem = format!(
        "it is skipped because of column {name}, so an earlier like of the same user would stay"
    );
    let mark = plan.deleted.iter().find(|test| test.column == column && test.values.is_none());
    let skip = mark.map(|_| ("--deleted", name.clone()));
    let is_like = |cell: Cell<'_>| !plan.skips(column, cell);
    Doubt::new(problem)
        .remedy(
            "if such rows take a like back, don't skip them, and use",
            [("--liked", with_values(&is_like))],
        )
        .remedy("if the like is to stay", Vec::from_iter(skip.into_iter().chain([settle])))
}

/// The column that makes a row unclear.
fn column_of(step: &Step, plan: &Plan) -> usize {
    match (step.role, &plan.liked) {
        (Role::Skipped(column), _) => column.into(),
        (_, liked) => liked.as_ref().expect("only --liked makes a value unlisted").column,
    }
}
