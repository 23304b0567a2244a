//! Finds columns: by what the user has typed, and by their usual names.
//!
//! A name decides only if no other column could be meant. Otherwise the user decides with a flag: a wrong column would
//! import wrong likes without an error.

use crate::cells::template::{Column, Template, TemplatePart};
use crate::cells::words::{is_any, is_digits, simplified};
use crate::doubt::shortened;
use crate::reading::Reading;

/// Names of the post, in lower case and without punctuation.
pub(crate) const POST: &[&str] = &["post", "postid", "postuuid"];

/// Names of the user.
const USER: &[&str] = &["user", "userid", "useruuid"];

/// Names of the time. Those in an earlier group are preferred to those in a later one.
pub(crate) const AT: &[&[&str]] = &[
    &["at", "likedat"],
    &["createdat", "created", "createdon", "creationdate", "creationtime", "datecreated"],
    &["timestamp", "datetime", "date", "time"],
];

/// The names that a message lists.
pub(crate) const LISTED_MAX: usize = 50;

/// Whether no row has more than one of these columns.
pub(crate) type AreApart<'a> = &'a dyn Fn(&[usize]) -> bool;

/// The columns of a file, and which of them have a use.
pub(crate) struct Names<'a> {
    pub(crate) all: &'a [String],
    /// The names in `all`, [simplified].
    pub(crate) plain: Vec<String>,
    is_taken: Vec<bool>,
    /// The columns in `--ignore`.
    pub(crate) settled: Vec<usize>,
}

impl<'a> Names<'a> {
    pub(crate) fn new(all: &'a [String]) -> Self {
        let plain = all.iter().map(|name| simplified(name)).collect();
        Self { all, plain, is_taken: vec![false; all.len()], settled: Vec::new() }
    }

    /// The columns that have no use yet.
    pub(crate) fn free(&self) -> Vec<usize> {
        (0..self.all.len()).filter(|&column| !self.is_taken[column]).collect()
    }

    pub(crate) fn take(&mut self, column: usize) -> usize {
        self.is_taken[column] = true;
        column
    }

    /// Takes the post and the user, and the columns to ignore.
    pub(crate) fn find_ids(
        &mut self,
        reading: &Reading,
        are_apart: AreApart<'_>,
    ) -> Result<[Template; 2], String> {
        // Like `--deleted`, this takes a list; but a name may have a comma too.
        for text in &reading.ignore {
            if self.given(text).is_err() {
                text.split(',').try_for_each(|name| self.given(name).map(drop))?;
            }
        }
        self.settled = (0..self.all.len()).filter(|&column| self.is_taken[column]).collect();
        let given = [&reading.post, &reading.user];
        let [post, user] = given.map(|text| text.as_ref().map(|text| self.template(text)));
        let mut or_known = |given: Option<Result<_, _>>, what, known| match given {
            Some(given) => given.map(Some),
            None => Ok(self.known(what, what, known, are_apart)?.map(Template::from)),
        };
        match (or_known(post, "post", POST)?, or_known(user, "user", USER)?) {
            (Some(post), Some(user)) => Ok([post, user]),
            (post, user) => Err(self.missing(post.is_none(), user.is_none())),
        }
    }

    /// Takes the columns of a template that the user has typed.
    pub(crate) fn template(&mut self, text: &str) -> Result<Template, String> {
        let is_name = self.all.iter().any(|name| name == text);
        let typed = if is_name {
            Template(vec![TemplatePart::Column(text)])
        } else {
            Template::parse(text)
        };
        let parts = typed.0.into_iter().map(|part| match part {
            TemplatePart::Text(text) => Ok(TemplatePart::Text(text)),
            TemplatePart::Column(name) => Ok(TemplatePart::Column(Column(vec![self.given(name)?]))),
        });
        parts.collect::<Result<_, _>>().map(Template)
    }

    /// Takes the column that the user has named or numbered.
    pub(crate) fn given(&mut self, name: &str) -> Result<usize, String> {
        let exact = self.all.iter().position(|found| found == name);
        let plain = simplified(name);
        let similar = || self.plain.iter().position(|found| !plain.is_empty() && *found == plain);
        let numbered =
            || name.parse::<usize>().ok()?.checked_sub(1).filter(|&index| index < self.all.len());
        let missing =
            || format!("there is no column {name:?}; the columns are {}", listed(self.all));
        Ok(self.take(exact.or_else(numbered).or_else(similar).ok_or_else(missing)?))
    }

    /// Takes the only column that has one of these names.
    pub(crate) fn known(
        &mut self,
        what: &str,
        flag: &str,
        known: &[&str],
        are_apart: AreApart<'_>,
    ) -> Result<Option<Column>, String> {
        let found = self.called(known);
        if found.len() > 1 && !are_apart(&found) {
            return Err(format!(
                "the {what} can be any of the columns {}; choose one with --{flag} COLUMN",
                listed(found.iter().map(|&column| &self.all[column]))
            ));
        }
        let taken = Vec::from_iter(found.into_iter().map(|column| self.take(column)));
        Ok((!taken.is_empty()).then_some(Column(taken)))
    }

    /// The free columns that have one of these names.
    pub(crate) fn called(&self, known: &[&str]) -> Vec<usize> {
        let is_known = |&column: &usize| known.contains(&self.plain[column].as_str());
        self.free().into_iter().filter(is_known).collect()
    }

    /// How a flag names a column: by its number if its name would be misread.
    pub(crate) fn typed(&self, column: usize) -> String {
        let name = &self.all[column];
        let is_first = self.all.iter().position(|other| other == name) == Some(column);
        let is_special = |c: char| c.is_control() || "{}=,".contains(c);
        match is_first && !name.is_empty() && !name.contains(is_special) {
            true => name.clone(),
            false => (column + 1).to_string(),
        }
    }

    /// A template as a flag has it.
    pub(crate) fn flag(&self, template: &Template) -> String {
        template.typed(|column| self.typed(column.0[0]))
    }

    /// Like [`Self::flag`], with one more column before the template.
    pub(crate) fn prefixed(&self, column: &str, template: &Template) -> String {
        let typed = self.flag(template);
        match template.is_column() {
            true => format!("{{{column}}}/{{{typed}}}"),
            false => format!("{{{column}}}/{}", typed.strip_prefix('=').unwrap_or(&typed)),
        }
    }

    fn missing(&self, post: bool, user: bool) -> String {
        let (what, flags) = match (post, user) {
            (true, true) => ("the post and the user", "--post COLUMN and --user COLUMN"),
            (true, false) => ("the post", "--post COLUMN"),
            _ => ("the user", "--user COLUMN; a counter is no user, and can't be imported"),
        };
        if self.all.first().is_some_and(|name| name.ends_with(".0")) {
            return "it has one object for each column; write it with orient=\"records\""
                .to_owned();
        }
        format!("no column is named like {what}; choose from {} with {flags}", listed(self.all))
    }
}

/// Whether a text is a usual name of the post, the user or the time.
pub(crate) fn is_known(name: &str) -> bool {
    let plain = simplified(name);
    [POST, USER].iter().chain(AT).any(|names| names.contains(&plain.as_str()))
}

/// Whether a text is a usual name of the post or the user.
pub(crate) fn is_name_of_id(text: &str) -> bool {
    // Every cell is tested, and simplifying a text allocates.
    let may_be_name = text.get(..4).is_some_and(|start| is_any(start, &["post", "user"]))
        && text.ends_with(['t', 'r', 'd', 'T', 'R', 'D']);
    may_be_name && is_known(text)
}

/// Whether the user gives the post and the user by their positions, so that the file needs no header. Positions begin at
/// 1, so 0 is a name, as in the header that pandas makes up.
pub(crate) fn are_numbers(reading: &Reading) -> bool {
    let is_position = |name: &&str| is_digits(name) && *name != "0";
    let is_numbers = |text: &str| Template::parse(text).columns().all(is_position);
    [&reading.post, &reading.user].iter().all(|text| text.as_deref().is_some_and(is_numbers))
}

/// Names for a message. Long ones, such as a line of text in place of a header, are shortened.
pub(crate) fn listed<'a>(names: impl IntoIterator<Item = &'a String>) -> String {
    let shown = names.into_iter().filter(|name| !name.is_empty()).take(LISTED_MAX);
    Vec::from_iter(shown.map(|name| shortened(name))).join(", ")
}
