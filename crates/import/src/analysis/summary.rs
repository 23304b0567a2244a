//! What a plan makes of the rows of a file, in numbers.

use std::collections::BTreeMap;

use likewise_state::id::{IdError, Kind};
use likewise_state::value::Time;

use crate::fault::Fault;
use crate::like::Line;

/// The likes that are shown as examples.
const EXAMPLES_MAX: usize = 3;

/// The kinds that are counted one by one.
const KINDS_MAX: usize = 1_000;

/// The rejected rows that are reported one by one. Further ones are only counted.
const REJECTED_SHOWN_MAX: usize = 100;

/// The rows of a file.
#[derive(Debug, Default)]
pub(crate) struct Summary {
    pub(crate) likes: u64,
    /// The rows that say that the user does not like the post.
    pub(crate) unlikes: u64,
    /// The rows that are marked as removed, or that `--map` gives no kind.
    pub(crate) left_out: u64,
    /// The lines that are no rows: headers, titles, blank lines, and the lines that draw a table.
    pub(crate) other_lines: u64,
    /// The likes without a time.
    pub(crate) undated: u64,
    /// The rows that say the same as the previous row of their like, those that say something else, and whether there are
    /// more than were compared.
    pub(crate) repeated: u64,
    pub(crate) displaced: u64,
    pub(crate) has_more_repeats: bool,
    pub(crate) rejected: Rejected,
    /// The earliest and the latest time.
    pub(crate) times: Option<(Time, Time)>,
    /// The likes of each kind that has any row, and whether there are more kinds.
    pub(crate) kinds: BTreeMap<String, u64>,
    pub(crate) has_more_kinds: bool,
    /// The first reason why a node would refuse the kind of a new like.
    pub(crate) invalid_kind: Option<IdError>,
    /// The first likes, as JSON.
    pub(crate) examples: Vec<serde_json::Value>,
}

/// Rows that are not imported.
#[derive(Clone, Debug, Default)]
pub struct Rejected {
    /// How many there are.
    pub count: u64,
    /// The first ones, with their numbers in the file and their causes.
    pub shown: Vec<(u64, String)>,
}

impl Summary {
    pub(crate) fn add(&mut self, line: &Line<'_>) {
        if line.is_abstention() {
            self.left_out += 1;
            return;
        }
        let is_full = self.kinds.len() == KINDS_MAX;
        match self.kinds.get_mut(line.kind()) {
            Some(likes) => *likes += u64::from(line.liked),
            None if is_full => self.has_more_kinds = true,
            None => self.kinds.extend([(line.kind().to_owned(), u64::from(line.liked))]),
        }
        if !line.liked {
            self.unlikes += 1;
            return;
        }
        self.likes += 1;
        // As at the node, only a line with an odd `seen` repeats a stored like, whose kind may be any.
        let is_new = line.seen.is_none_or(|seen| seen.is_multiple_of(2));
        if self.invalid_kind.is_none() && line.kind.is_some() && is_new {
            self.invalid_kind = Kind::new(line.kind()).and_then(Kind::check_for_new_like).err();
        }
        match line.at.map(|at| at.0) {
            Some(at) => {
                let (earliest, latest) = self.times.unwrap_or((at, at));
                self.times = Some((earliest.min(at), latest.max(at)));
            }
            None => self.undated += 1,
        }
        if self.examples.len() < EXAMPLES_MAX {
            let Line { post, user, at, .. } = line;
            let kind = line.kind();
            self.examples
                .push(serde_json::json!({ "post": post, "user": user, "kind": kind, "at": at }));
        }
    }

    /// Why there is nothing to write.
    pub(crate) fn without_likes(&self, unit: &str) -> Fault {
        match (self.rejected.shown.first(), self.left_out + self.unlikes) {
            (Some((number, cause)), _) => {
                Fault(format!("it has no valid like; {unit} {number}: {cause}"))
            }
            (None, 0) => "it has no likes".into(),
            (None, _) => "all its likes were removed before the export; if a column only looks like that, add --ignore COLUMN".into(),
        }
    }
}

impl Rejected {
    pub(crate) fn add(&mut self, number: u64, cause: String) {
        self.count += 1;
        self.describe(number, cause);
    }

    /// Adds the cause of a row that is counted already.
    pub fn describe(&mut self, number: u64, cause: String) {
        if self.shown.len() < REJECTED_SHOWN_MAX {
            self.shown.push((number, cause));
        }
    }

    /// A line for each row that is shown.
    #[must_use]
    pub fn text(&self, unit: &str) -> String {
        self.shown.iter().map(|(number, cause)| format!("{unit} {number}: {cause}\n")).collect()
    }

    /// The rows that are shown, as the `errors` of a bulk write.
    #[must_use]
    pub fn json(&self) -> serde_json::Value {
        let error = |(line, detail): &(_, _)| serde_json::json!({ "line": line, "detail": detail });
        self.shown.iter().map(error).collect()
    }
}
