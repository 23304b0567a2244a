//! The rule for the columns that the plan has no use for. **Such a column needs a flag if it sorts the rows into a few groups.**
//!
//! Each value is a group, and so are the gaps. If a column has many values or times, all of them are one group, and its
//! zeros and negative numbers count as gaps. A score, a status, the type of the liked thing and the time of a deletion all
//! sort rows in this way, in any language. Only the user can tell them from a harmless column.
//!
//! Columns that tell two rows of one like apart are found by `analysis/repeats.rs`.

use crate::cells::names::Names;
use crate::cells::words::{flag, words_of};
use crate::doubt::Doubt;
use crate::plan::survey::Profile;
use crate::plan::vocabulary::{ACTIONS, HARMLESS, says_no};
use crate::plan::{Plan, Planner};
use crate::reading::Reading;

impl Planner<'_> {
    /// Adds a doubt for each such column.
    pub(super) fn find_suspects(&mut self, reading: &Reading) {
        if self.plan.is_export {
            return;
        }
        if reading.at.is_none() && self.plan.liked.is_none() && reading.deleted.is_empty() {
            self.doubts.extend(self.time_as_mark());
        }
        self.doubts.extend(self.missing_reaction());
        for column in self.names.free() {
            let (values, name) = (&self.survey.columns[column], self.names.typed(column));
            let is_only_time =
                self.plan.at.is_none() && values.has_dates(&self.names.plain[column]);
            if !is_only_time && !self.sorts_rows(column) {
                continue;
            }
            let problem =
                format!("column {name} has {}, and may change what a row means", values.shown());
            let doubt = self.plan.uses(column, &self.names, values, Doubt::new(problem));
            self.doubts.push(doubt.remedy("if it does not matter", [("--ignore", name)]));
        }
    }

    fn sorts_rows(&self, column: usize) -> bool {
        let (values, name) = (&self.survey.columns[column], &self.names.plain[column]);
        let is_harmless = words_of(&self.names.all[column]).iter().any(|word| HARMLESS.has(word));
        if is_harmless || values.has_list || values.is_key(name, column, true) {
            return false;
        }
        if values.tells_time(name) || !values.has_codes() {
            let is_prose = values.has(|value| value.contains(' ')) && !values.has_dates(name);
            return 0 < values.set && values.set < self.survey.rows && !is_prose;
        }
        // Objects of JSON often have a remark that other objects lack.
        let is_remark = values.filled == values.present && values.has_only(is_plain_word);
        let has_gaps = values.filled < self.survey.rows && !is_remark;
        values.values.len() > 1
            || has_gaps
            || values.has(|value| flag(value).is_none() && says_no(value))
    }

    /// Applications empty the column of a vote or a reaction when its user takes it back. Only in a column `kind` of plain
    /// kinds does an empty field stand for a like, as in an export.
    fn missing_reaction(&self) -> Option<Doubt> {
        let Plan { kind, map, liked, deleted, .. } = &self.plan;
        let column =
            kind.as_ref().filter(|_| map.is_empty() && liked.is_none())?.indexes().next()?;
        let (values, name) = (&self.survey.columns[column], self.names.typed(column));
        let is_settled = self.names.settled.contains(&column)
            || deleted.iter().any(|test| test.column == column);
        let is_of_export =
            self.names.plain[column] == "kind" && !values.has_only(|value| value.contains(':'));
        let has_gaps = 0 < values.filled && values.filled < values.present;
        (has_gaps && !is_settled && !is_of_export).then(|| {
            let kind = ("--kind", self.names.flag(kind.as_ref().expect("it has a column")));
            Doubt::new(format!("column {name} is empty in some rows, whose users may have taken their reaction back"))
                .remedy("to leave them out", [kind.clone(), ("--deleted", format!("{name}="))])
                .remedy("if they are plain likes", [kind, ("--ignore", name)])
        })
    }

    /// A table of all that users have done with posts has `liked_at` beside `viewed_at`, and it is empty without a like.
    fn time_as_mark(&self) -> Option<Doubt> {
        let column = self.plan.at.as_ref()?.indexes().next()?;
        let (values, name) = (&self.survey.columns[column], &self.names.plain[column]);
        let has_dates = |at: usize| self.survey.columns[at].has_dates(&self.names.plain[at]);
        let has_other_time = self.names.free().into_iter().any(has_dates);
        let is_mark = name == "liked" || (ACTIONS.occur_in(name) && has_other_time);
        (is_mark && values.filled < values.present).then(|| {
            let name = self.names.typed(column);
            let problem = format!("column {name} is empty in some rows, which may be no likes");
            let (at, empty) = (("--at", name.clone()), ("--deleted", format!("{name}=")));
            let doubt = Doubt::new(problem).remedy("to leave them out", [at.clone(), empty]);
            doubt.remedy("if only their time is unknown", [at])
        })
    }
}

impl Plan {
    /// Adds a remedy for each use that an unused column can have.
    pub(crate) fn uses(
        &self,
        column: usize,
        names: &Names<'_>,
        values: &Profile,
        mut doubt: Doubt,
    ) -> Doubt {
        let name = names.typed(column);
        if values.has_dates(&names.plain[column]) {
            if self.at.is_none() {
                let when = "if it is the time of the like, in numbers or in English";
                doubt = doubt.remedy(when, [("--at", name.clone())]);
            }
            return doubt.remedy("if a time marks a removed like", [("--deleted", name)]);
        }
        if self.liked.is_none() {
            let liked = [("--liked", format!("{name}={}", yes(values)))];
            doubt = doubt.remedy("if only some values mean a like", liked);
        }
        if self.kind.is_none() {
            let when = "if it is the vote or the reaction, whose values --map can translate";
            doubt = doubt.remedy(when, [("--kind", name.clone())]);
        }
        doubt
            .remedy(
                "to skip the rows with some values",
                [("--deleted", format!("{name}=VALUE,..."))],
            )
            .remedy("if it tells posts apart", [("--post", names.prefixed(&name, &self.post))])
            .remedy("if it tells users apart", [("--user", names.prefixed(&name, &self.user))])
    }
}

/// The words of a column for yes, or else a placeholder for the values that mean a like.
fn yes(values: &Profile) -> String {
    let is_yes = |value: &&str| flag(value) == Some(true);
    let words = Vec::from_iter(values.values.iter().map(String::as_str).filter(is_yes));
    if words.is_empty() { "VALUE,...".to_owned() } else { words.join(",") }
}

fn is_plain_word(value: &str) -> bool {
    value.starts_with(char::is_alphabetic) && flag(value).is_none() && !says_no(value)
}
