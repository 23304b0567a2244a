//! The plan of an import: what each column means. Flags decide first, then the usual names, then names with values.

use likewise_access::kinds::KindList;
use likewise_state::id::Kind;

use crate::cells::id::Style;
use crate::cells::names::{AT, Names};
use crate::cells::template::{Column, Template};
use crate::cells::words::{flag, is_any, is_digits, is_same_value};
use crate::doubt::{Doubt, Flag, jq, typed};
use crate::plan::apply::is_removal;
use crate::plan::survey::{Profile, Survey};
use crate::plan::vocabulary::{ACTIONS, DELETED, LIKED, REACTION, TIME};
use crate::reading::{DateOrder, Ids, Reading};
use crate::rows::json::key_of_rows;
use crate::rows::layout::Layout;
use crate::rows::table::quoting::Marks;

pub(crate) mod survey;
mod vocabulary;
mod codes;
mod suspects;
mod header;
mod apply;

pub(crate) use vocabulary::says_no;

/// The columns of `likewise export` and `likewise remove`. Both always write the first four.
const EXPORTED: [&str; 7] = ["post", "user", "liked", "seen", "kind", "at", "replace"];

/// How rows become likes.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Plan {
    pub(crate) post: Template,
    pub(crate) user: Template,
    /// How each column is read as a part of an id.
    pub(crate) styles: Vec<Style>,
    pub(crate) at: Option<Template>,
    /// What to do if the column of the time turns out to hold something else. It ends the message about such a row.
    pub(crate) without_time: String,
    pub(crate) order: DateOrder,
    pub(crate) kind: Option<Template>,
    /// The kind for each value, unless values are kinds. An empty kind leaves the row out.
    pub(crate) map: Vec<(String, String)>,
    /// Whether kinds are written in lower case, because the column has `LIKE`.
    pub(crate) lowers: bool,
    pub(crate) liked: Option<Test>,
    /// Whether any row fails that test.
    pub(crate) has_unlikes: bool,
    /// Whether such a row removes a like that only the cluster has. That is what the column `liked` of a bulk write does.
    pub(crate) removes_likes: bool,
    pub(crate) deleted: Vec<Test>,
    pub(crate) seen: Option<usize>,
    /// The column that says whether a row with `seen` may replace the user's other choice.
    pub(crate) replace: Option<usize>,
    /// Whether the file comes from `likewise export`, so that every value is what it says.
    pub(crate) is_export: bool,
    /// The columns without a use, and those about which the user wants no doubt.
    pub(crate) ignored: Vec<usize>,
    pub(crate) settled: Vec<usize>,
    /// The kinds that the node takes.
    pub(crate) kinds: KindList,
}

/// A question to a column: whether it is true, or whether it has one of some values.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Test {
    pub(crate) column: usize,
    pub(crate) values: Option<Vec<String>>,
}

/// A plan that is being made.
struct Planner<'a> {
    plan: Plan,
    names: Names<'a>,
    survey: &'a Survey,
    signals: Vec<Signal>,
    doubts: Vec<Doubt>,
}

/// A column of the kind or the time that applications leave empty in a row that is no like.
struct Signal {
    column: usize,
    /// The flag that keeps the column in use when another flag names it. `None` if the user has given that flag.
    flag: Option<Flag>,
}

impl Plan {
    /// The plan for the rows in a survey, or why there is no plan.
    pub(crate) fn of(
        layout: &Layout,
        names: &[String],
        survey: &Survey,
        marks: &Marks,
        reading: &Reading,
    ) -> Result<Self, Vec<Doubt>> {
        let mut planner = Planner::new(names, survey, reading).map_err(|problem| {
            let lists = names.iter().zip(&survey.columns).find(|(_, column)| column.has_list);
            let key = lists
                .map(|(key, _)| key.as_str())
                .or_else(|| key_of_rows(names).filter(|_| survey.rows == 1));
            let hint = key.map(|key| format!("; {}", jq(key)));
            vec![Doubt::new(problem + &hint.unwrap_or_default())]
        })?;
        // With a wrong header, all further doubts would mislead.
        if let Layout::Table(table) = layout
            && let Some(doubt) = planner.doubt_about_header(table)
        {
            return Err(vec![doubt]);
        }
        planner.find_state();
        planner.find_kind();
        planner.find_time().map_err(|problem| vec![Doubt::new(problem)])?;
        planner.plan.without_time = planner.remedy_for_no_time(reading);
        planner.find_signals(reading);
        planner.find_suspects();
        planner.read_values(layout, marks, reading);
        let Planner { mut plan, names, doubts, .. } = planner;
        plan.ignored = names.free();
        plan.settled = names.settled;
        if doubts.is_empty() { Ok(plan) } else { Err(doubts) }
    }

    /// Whether a column has another use than to skip rows.
    fn reads(&self, column: usize) -> bool {
        let templates = [&self.post, &self.user].into_iter().chain(&self.kind).chain(&self.at);
        let states = self.liked.iter().map(|test| test.column).chain(self.seen);
        templates.flat_map(Template::indexes).chain(states).any(|used| used == column)
    }

    /// Whether `--deleted` says what this value of a column means. Without a list, it knows true, false and times.
    fn names_value(&self, column: usize, value: &str) -> bool {
        let mut tests = self.deleted.iter().filter(|test| test.column == column);
        tests.any(|test| match &test.values {
            Some(named) => named.iter().any(|named| is_same_value(named, value)),
            None => value.is_empty() || is_removal(value).is_some() || says_no(value),
        })
    }

    /// The group of all kinds in `--map`, if they have one.
    pub(crate) fn mapped_group(&self) -> Option<&str> {
        let kinds = self.map.iter().filter_map(|(_, kind)| Kind::new(kind).ok());
        let mut groups = kinds.map(Kind::group);
        let first = groups.next()?;
        first.filter(|_| groups.all(|group| group == first)).map(Kind::as_str)
    }
}

impl<'a> Planner<'a> {
    /// Begins with what the flags say.
    fn new(all: &'a [String], survey: &'a Survey, reading: &Reading) -> Result<Self, String> {
        let mut names = Names::new(all);
        let [post, user] = names.find_ids(reading, &|columns| survey.are_apart(columns))?;
        let has = |name: &&str| all.iter().any(|found| found == name);
        let is_export =
            EXPORTED[..4].iter().all(has) && all.iter().all(|name| EXPORTED.contains(&&**name));
        let deleted =
            Result::from_iter(reading.deleted.iter().map(|text| Test::given(text, &mut names)));
        let plan = Plan {
            post,
            user,
            styles: vec![Style::default(); all.len()],
            at: reading.at.as_ref().map(|text| names.template(text)).transpose()?,
            kind: reading.kind.as_ref().map(|text| names.template(text)).transpose()?,
            map: reading.map.clone(),
            liked: reading.liked.as_ref().map(|text| Test::given(text, &mut names)).transpose()?,
            deleted: deleted?,
            is_export,
            ..Plan::default()
        };
        Ok(Self { plan, names, survey, signals: Vec::new(), doubts: Vec::new() })
    }

    /// The first free column whose simplified name and values pass a test. It is taken.
    fn take_if(&mut self, test: impl Fn(&str, &Profile) -> bool) -> Option<usize> {
        let passes =
            |&column: &usize| test(&self.names.plain[column], &self.survey.columns[column]);
        let column = self.names.free().into_iter().find(passes)?;
        Some(self.names.take(column))
    }

    /// Finds the columns that say whether a row is a like: `liked`, `seen`, and the marks of removal.
    fn find_state(&mut self) {
        let has_liked = !self.names.called(&["liked"]).is_empty();
        let is_bulk = has_liked || self.names.plain.iter().all(|name| EXPORTED.contains(&&**name));
        // In the table of an application, `seen` is a flag or the time of a notification.
        self.plan.seen = self.take_if(|name, profile| {
            let is_other = profile.has(|value| flag(value).is_some() && !is_digits(value));
            name == "seen" && is_bulk && !is_other && !profile.holds_times()
        });
        if self.plan.seen.is_some() {
            self.plan.replace = self.take_if(|name, profile| {
                name == "replace" && profile.has_only(|value| flag(value).is_some())
            });
        }
        if self.plan.liked.is_none() {
            let named = self.take_if(|name, profile| {
                name == "liked" && !profile.has_negative && !profile.holds_times()
            });
            self.plan.removes_likes = named.is_some();
            let is_action = |value: &str| is_any(value, &["like", "liked", "unlike", "unliked"]);
            let is_flag = |value: &str| flag(value).is_some();
            let column = named.or_else(|| {
                self.take_if(|name, profile| {
                    let has_false = profile.has(|value| flag(value) == Some(false));
                    (LIKED.has(name) && profile.has_only(is_flag))
                        || (profile.has_only(is_action) && has_false)
                })
            });
            self.plan.liked = column.map(|column| Test { column, values: None });
        }
        self.plan.has_unlikes = self.plan.liked.as_ref().is_some_and(|test| {
            let values = &self.survey.columns[test.column];
            test.values.is_some() || !values.has_only(|value| flag(value) == Some(true))
        });
        while let Some(column) = self.take_if(|name, profile| {
            let is_mark = profile.may_hold_times()
                || profile.values.iter().all(|value| is_removal(value).is_some());
            name == "deletedat" || (DELETED.has(name) && is_mark)
        }) {
            self.plan.deleted.push(Test { column, values: None });
        }
    }

    fn find_kind(&mut self) {
        let all = self.names.all;
        // In `{"kind":"commit","commit":{…}}`, the kind is that of the object.
        let keys = || all.iter().filter_map(|name| name.split_once('.'));
        let is_key = |value: &str| keys().any(|(key, _)| key == value);
        let is_kind = |name: &str, profile: &Profile| name == "kind" && !profile.has_only(is_key);
        let is_reaction = |name: &str, profile: &Profile| {
            let is_name = |value: &str| value.parse::<f64>().is_err() && flag(value) != Some(false);
            let is_prose = profile.has_list || profile.has(|value| value.contains(' '));
            REACTION.has(name) && !name.ends_with("id") && profile.has(is_name) && !is_prose
        };
        if self.plan.kind.is_none() {
            let column = self.take_if(is_kind).or_else(|| self.take_if(is_reaction));
            self.plan.kind = column.map(|column| Column(vec![column]).into());
        }
        let has_capitals = |column: usize| {
            self.survey.columns[column]
                .has(|value| value != "like" && value.eq_ignore_ascii_case("like"))
        };
        let mut columns = self.plan.kind.iter().flat_map(Template::indexes);
        self.plan.lowers =
            self.plan.map.is_empty() && !self.plan.is_export && columns.any(has_capitals);
        if self.plan.kind.is_none() && !self.plan.map.is_empty() {
            self.doubts
                .push(Doubt::new("--map needs a column; name it with --kind COLUMN".to_owned()));
        }
    }

    /// Finds the time: by a usual name, or else the only column of times whose name fits.
    fn find_time(&mut self) -> Result<(), String> {
        if self.plan.at.is_some() {
            return Ok(());
        }
        let survey = self.survey;
        let has_values = |&column: &usize| survey.columns[column].filled > 0;
        let all = AT.concat();
        let is_mixed = survey.are_apart(&self.names.called(&all));
        let groups = if is_mixed { vec![&all[..]] } else { AT.to_vec() };
        for group in groups {
            if self.names.called(group).iter().any(has_values) {
                let column =
                    self.names.known("time", "at", group, &|found| survey.are_apart(found));
                let column =
                    column.map_err(|why| why + ", or join them, as in --at '{date} {time}'")?;
                self.plan.at = column.map(Template::from);
                return Ok(());
            }
        }
        let fits = |&column: &usize| {
            let name = &self.names.plain[column];
            TIME.has(name) && survey.columns[column].may_hold_times()
        };
        if let [only] = Vec::from_iter(self.names.free().into_iter().filter(fits))[..] {
            self.plan.at = Some(Column(vec![self.names.take(only)]).into());
        }
        Ok(())
    }

    /// Finds the [signals](Signal), unless a column says which rows are likes.
    fn find_signals(&mut self, reading: &Reading) {
        let Self { plan, names, survey, signals, .. } = self;
        if plan.liked.is_some() {
            return;
        }
        let signal = |flag, template: &Template, given: &Option<String>| {
            let flag = given.is_none().then(|| (flag, names.flag(template)));
            Some(Signal { column: template.indexes().next()?, flag })
        };
        // Only in a column `kind` of plain kinds does an empty field stand for a like, as in an export.
        let is_reaction = |&Signal { column, .. }: &Signal| {
            let has_votes = survey.columns[column].has_only(|value| value.contains(':'));
            plan.map.is_empty() && (names.plain[column] != "kind" || has_votes)
        };
        let kind = plan.kind.as_ref().and_then(|kind| signal("--kind", kind, &reading.kind));
        signals.extend(kind.filter(is_reaction));
        // A table of all that users have done with posts has `liked_at` beside `viewed_at`.
        let has_dates = |column: usize| survey.columns[column].has_dates(&names.plain[column]);
        let has_other_time = names.free().into_iter().chain(names.settled.clone()).any(has_dates);
        let is_action = |&Signal { column, .. }: &Signal| {
            let name = &names.plain[column];
            name == "liked" || (ACTIONS.occur_in(name) && has_other_time)
        };
        let time = plan.at.as_ref().and_then(|at| signal("--at", at, &reading.at));
        signals.extend(time.filter(is_action));
    }

    /// Empty if most values are times, because a few wrong ones are no reason to drop the others.
    fn remedy_for_no_time(&self, reading: &Reading) -> String {
        let columns = Vec::from_iter(self.plan.at.iter().flat_map(Template::indexes));
        if columns.is_empty()
            || columns.iter().any(|&column| self.survey.columns[column].may_hold_times())
        {
            return String::new();
        }
        let names =
            Vec::from_iter(columns.iter().map(|&column| self.names.typed(column))).join(",");
        let place = if reading.at.is_some() { " in place of --at" } else { "" };
        format!(
            "; if column {names} is not the time of the like, use {}{place}",
            typed(&("--ignore", names.clone()))
        )
    }

    /// Decides how ids and dates are written.
    fn read_values(&mut self, layout: &Layout, marks: &Marks, reading: &Reading) {
        let Self { plan, names, survey, doubts, .. } = self;
        let table = if let Layout::Table(table) = layout { Some(table) } else { None };
        let texts = [&plan.post, &plan.user].into_iter().chain(&plan.kind);
        doubts.extend(texts.flat_map(Template::indexes).find_map(|at| marks.doubt(table?, at)));
        let is_padded = table.is_some_and(|table| table.is_padded);
        let given = if plan.is_export { Some(Ids::Exact) } else { reading.ids };
        for column in plan.post.indexes().chain(plan.user.indexes()) {
            let (ids, name) = (&survey.columns[column].ids, names.typed(column));
            match ids.style(&name, is_padded, given) {
                Ok(style) => plan.styles[column] = style,
                Err(doubt) => doubts.push(doubt),
            }
        }
        let first = plan.at.iter().flat_map(Template::indexes).next();
        let order = first.map(|column| survey.columns[column].dates.order(layout.unit()));
        match reading.dates.map(Ok).or(order) {
            Some(Ok(order)) => plan.order = order,
            Some(Err(doubt)) => doubts.push(doubt),
            None => {}
        }
    }
}

impl Test {
    /// Parses `COLUMN` or `COLUMN=VALUE,VALUE`, and takes the column.
    fn given(text: &str, names: &mut Names<'_>) -> Result<Self, String> {
        let is_name = names.all.iter().any(|name| name == text);
        let (name, values) = text.split_once('=').filter(|_| !is_name).unzip();
        let values =
            values.map(|list| list.split(',').map(|value| value.trim().to_owned()).collect());
        Ok(Self { column: names.given(name.unwrap_or(text))?, values })
    }
}
