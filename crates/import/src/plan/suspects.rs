//! **A column needs a flag if it sorts the rows into groups, and neither the plan nor a flag tells those groups apart.**
//!
//! Each [code](super::codes) is a group, and so are the gaps. Values that are no codes are all one group, and zeros and
//! negative numbers among them count as gaps. A score, a status, the type of the liked thing and the time of a deletion all
//! sort rows in this way, in any language. Only the user can tell them from a harmless column.

use crate::cells::names::Names;
use crate::cells::words::flag;
use crate::doubt::Doubt;
use crate::plan::survey::Profile;
use crate::plan::vocabulary::says_no;
use crate::plan::{Plan, Planner};

impl Planner<'_> {
    /// Adds a doubt for each such column.
    pub(super) fn find_suspects(&mut self) {
        for column in 0..self.names.all.len() {
            if !self.plan.is_export && !self.names.settled.contains(&column) {
                self.doubts.extend(self.doubt_about(column));
            }
        }
    }

    fn doubt_about(&self, column: usize) -> Option<Doubt> {
        let (values, name) = (&self.survey.columns[column], self.names.typed(column));
        let ignore = ("--ignore", name.clone());
        if self.plan.reads(column) {
            // The plan tells all values of such a column apart, which leaves only the gaps.
            let signal = self.signals.iter().find(|signal| signal.column == column)?;
            let keep = signal.flag.iter().cloned();
            let has_gaps = 0 < values.filled && values.filled < values.present;
            let skip = ("--deleted", format!("{name}="));
            return (has_gaps && !self.plan.names_value(column, "")).then(|| {
                Doubt::new(format!("column {name} is empty in some rows, which may be no likes"))
                    .remedy("to leave them out", Vec::from_iter(keep.clone().chain([skip])))
                    .remedy("if they are likes", Vec::from_iter(keep.chain([ignore])))
            });
        }
        let is_open = |value: &str| !self.plan.names_value(column, value);
        let is_only_time = self.plan.at.is_none()
            && values.has_dates(&self.names.plain[column])
            && !self.plan.deleted.iter().any(|test| test.column == column && test.values.is_none());
        (is_only_time || self.sorts_rows(column, is_open)).then(|| {
            let shown = values.shown(is_open);
            let problem = format!("column {name} has {shown}, and may change what a row means");
            let doubt = self.plan.uses(column, &self.names, values, Doubt::new(problem));
            doubt.remedy("if it does not matter", [ignore])
        })
    }

    /// Whether the values that no flag names are several groups, or one group that says no.
    fn sorts_rows(&self, column: usize, is_open: impl Fn(&str) -> bool) -> bool {
        let (values, name) = (&self.survey.columns[column], &self.names.plain[column]);
        if values.has_list || values.is_key(name, column, true) {
            return false;
        }
        let has_gaps = values.filled < self.survey.rows && is_open("");
        if !self.holds_codes(column) {
            let has_unset = has_gaps || values.placeholders.iter().any(|value| is_open(value));
            return values.set > 0 && has_unset && !values.is_optional(name);
        }
        // Objects of JSON often have a remark that other objects lack.
        let is_remark = values.filled == values.present && values.has_only(is_plain_word);
        let groups = values.count(&is_open) + usize::from(has_gaps && !is_remark);
        groups + usize::from(values.has_more) > 1
            || values.has(|value| is_open(value) && flag(value).is_none() && says_no(value))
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
