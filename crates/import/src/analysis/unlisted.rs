//! Warns about likes that a later row removes only because `--liked` does not list the row's value.
//!
//! A later rating of 1 rightly removes a like, but a later comment does not. Only the user knows what a value means.

use std::collections::{BTreeSet, HashMap};

use jiff::Timestamp;
use likewise_api::wording::counted;
use likewise_state::value::Time;

use crate::Fault;
use crate::analysis::history::{COMPARED_MAX, History};
use crate::cells::names::Names;
use crate::cells::row::Row;
use crate::doubt::{Doubt, Strength, excerpt};
use crate::like::Line;
use crate::plan::{Plan, Test};
use crate::rows::Rows;

/// The values that the warning can name. All further values share this number.
const VALUES_MAX: usize = 32;

/// The rows of one like that decide its state.
#[derive(Default)]
struct Outcome {
    /// The time of the latest row so far. A row without a time comes after that row.
    latest_at: Option<Time>,
    /// The time of the latest row that plainly is a like or an unlike.
    plain_at: Option<Time>,
    /// Whether that row is a like.
    liked: bool,
    /// The number and the latest time of each unlisted value that comes after that row.
    later_values: Vec<(usize, Option<Time>)>,
}

impl Outcome {
    /// `unlisted` is the number of the row's value, unless the row plainly is a like or an unlike.
    fn add(&mut self, line: &Line<'_>, unlisted: Option<usize>) {
        let at = line.at.map(|at| at.0).or(self.latest_at);
        self.latest_at = self.latest_at.max(at);
        if at < self.plain_at {
            return;
        }
        if let Some(number) = unlisted {
            match self.later_values.iter_mut().find(|(known, _)| *known == number) {
                Some((_, latest)) => *latest = at.max(*latest),
                None => self.later_values.push((number, at)),
            }
        } else {
            self.plain_at = at;
            self.liked = line.liked;
            self.later_values.retain(|&(_, latest)| latest > at);
        }
    }
}

/// The warning, if unlisted values remove any like. This takes one more pass over the file if `--liked` lists values.
/// It looks only at the first [`COMPARED_MAX`] likes that have several rows.
pub(crate) fn doubt(
    mut rows: Rows<'_>,
    plan: &Plan,
    history: &History,
    now: Timestamp,
) -> Result<Option<Doubt>, Fault> {
    let Some(ref test @ Test { column, values: Some(_) }) = plan.liked else { return Ok(None) };
    let mut values = Vec::<String>::new();
    let mut likes = HashMap::<_, Outcome>::new();
    let mut row = Row::default();
    while rows.read(&mut row)? {
        let Ok(Some(line)) = plan.read(&row, now) else { continue };
        let Some(hash) = history.hash_if_repeated(&line) else { continue };
        let key = (hash, history.digest(line.kind()));
        if likes.len() == COMPARED_MAX && !likes.contains_key(&key) {
            continue;
        }
        let value = row.cell(column).value().unwrap_or_default();
        // Advice to skip the rows that say "unlike", "0" or "-1" would bring back likes that users have removed.
        let is_unlisted = !line.liked && !test.plainly_says_unliked(row.cell(column));
        likes
            .entry(key)
            .or_default()
            .add(&line, is_unlisted.then(|| number_of(value, &mut values)));
    }
    let bound = if likes.len() == COMPARED_MAX { "at least " } else { "" };
    likes.retain(|_, like| like.liked && !like.later_values.is_empty());
    let later_values = likes.values().flat_map(|like| &like.later_values);
    let numbers: BTreeSet<usize> = later_values.map(|&(number, _)| number).collect();
    let removing: Vec<&str> =
        numbers.iter().filter_map(|&number| values.get(number)).map(String::as_str).collect();
    let column = Names::new(rows.names()).typed(column);
    let amount = format!("{bound}{}", counted(likes.len() as u64, "like"));
    Ok((!likes.is_empty()).then(|| warning(&amount, &column, &removing)))
}

/// The place of a value in `values`. A new value is added if there is room.
fn number_of(value: &str, values: &mut Vec<String>) -> usize {
    let number = values.iter().position(|known| known == value).unwrap_or(values.len());
    if number == values.len() && number < VALUES_MAX {
        values.push(value.to_owned());
    }
    number
}

fn warning(amount: &str, column: &str, values: &[&str]) -> Doubt {
    let quoted: Vec<String> = values.iter().copied().map(excerpt).collect();
    let problem = format!(
        "later rows remove {amount}, because a value of {column} that --liked does not list counts as an unlike: {}",
        quoted.join(", ")
    );
    let skip = ("--deleted", format!("{column}={}", values.join(",")));
    let doubt = Doubt::new(problem).with_strength(Strength::Weak);
    doubt.remedy("to skip those rows and keep the likes", [skip])
}
