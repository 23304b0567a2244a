//! Turns a row into a line of `POST /v1/likes`, as a plan says.

use std::borrow::Cow;

use jiff::Timestamp;
use likewise_api::time::At;
use likewise_state::id::Like;
use likewise_state::value::Time;

use crate::cells::row::{Cell, Form, Row};
use crate::cells::template::Template;
use crate::cells::{date, id, words};
use crate::doubt::excerpt;
use crate::like::Line;
use crate::plan::{Plan, Test, says_no};

impl Plan {
    /// The line for a row; `None` if the plan leaves the row out. A time after `now` is an error.
    pub(crate) fn read<'a>(
        &'a self,
        row: &'a Row,
        now: Timestamp,
    ) -> Result<Option<Line<'a>>, String> {
        self.read_with(row, || self.time_of(row, now).map_err(|why| why + &self.without_time))
    }

    /// Like [`Self::read`] without the time, so a row whose time is invalid gives a line too.
    pub(crate) fn read_undated<'a>(&'a self, row: &'a Row) -> Result<Option<Line<'a>>, String> {
        self.read_with(row, || Ok(None))
    }

    fn read_with<'a>(
        &'a self,
        row: &'a Row,
        time: impl FnOnce() -> Result<Option<At>, String>,
    ) -> Result<Option<Line<'a>>, String> {
        if let Some(problem) = &row.problem {
            return Err(problem.clone());
        }
        if self.deleted.iter().any(|test| test.marks_removal(row.cell(test.column))) {
            return Ok(None);
        }
        let [post, user] = self.ids_of(row)?;
        let kind = self.kind_of(row)?;
        if !self.map.is_empty() && kind.as_deref() == Some("") {
            // In a log of votes, such a row takes back the user's vote.
            let at = time().unwrap_or_default();
            let none = |group: &'a str| Line {
                post,
                user,
                kind: Some(group.into()),
                liked: false,
                seen: None,
                at,
                replace: None,
            };
            return Ok(self.mapped_group().map(none));
        }
        let says_liked = |test: &Test| test.says_liked(row.cell(test.column));
        let liked = self.liked.as_ref().map_or(Ok(true), says_liked)?;
        let seen =
            self.seen.and_then(|column| row.cell(column).value()).map(str::parse).transpose();
        let seen = seen.map_err(|_| "its `seen` is not a version, an integer from 0")?;
        let replace = self.replace.and_then(|column| words::flag(row.cell(column).value()?));
        let line = Line { post, user, kind, liked, seen, at: time()?, replace };
        let like =
            Like::new(&line.post, line.kind(), &line.user).map_err(|error| error.to_string())?;
        if liked {
            self.kinds.check(self.kinds.spelling(like.kind)).map_err(|error| error.to_string())?;
        }
        Ok(Some(line))
    }

    /// The unlike that a row may stand for although the plan leaves it out, and the column because of which the plan does
    /// so. `None` if the flags say that the row takes nothing back.
    pub(crate) fn read_as_unlike<'a>(
        &'a self,
        row: &'a Row,
        now: Timestamp,
    ) -> Option<(usize, Line<'a>)> {
        let is_no = |&column: &usize| row.cell(column).value().is_some_and(says_no);
        let column =
            match self.deleted.iter().find(|test| test.marks_removal(row.cell(test.column))) {
                Some(test) => test.column,
                None => self.kind.as_ref()?.indexes().find(is_no)?,
            };
        // A user who has named the values of likes skips the other ones on purpose, such as views.
        if let Some(test) = &self.liked
            && !test.plainly_says_unliked(row.cell(test.column))
        {
            return None;
        }
        let [post, user] = self.ids_of(row).ok()?;
        let kind = match self.kind_of(row) {
            Ok(kind) if kind.as_deref() != Some("") => kind,
            _ => Some(self.mapped_group().or_else(|| self.only_mapped_kind())?.into()),
        };
        let at = self.time_of(row, now).unwrap_or_default();
        Some((column, Line { post, user, kind, liked: false, seen: None, at, replace: None }))
    }

    /// Whether the plan leaves out the rows that have this cell in this column, or takes them for unlikes.
    pub(crate) fn skips(&self, column: usize, cell: Cell<'_>) -> bool {
        let is_kind = self.kind.iter().flat_map(Template::indexes).any(|index| index == column);
        let value = cell.value().unwrap_or_default();
        self.deleted.iter().any(|test| test.column == column && test.marks_removal(cell))
            || self
                .liked
                .iter()
                .any(|test| test.column == column && test.says_liked(cell) != Ok(true))
            || (is_kind && self.map.iter().any(|(known, kind)| known == value && kind.is_empty()))
    }

    fn only_mapped_kind(&self) -> Option<&str> {
        let mut kinds =
            self.map.iter().map(|(_, kind)| kind.as_str()).filter(|kind| !kind.is_empty());
        let first = kinds.next()?;
        kinds.all(|kind| kind == first).then_some(first)
    }

    fn ids_of<'a>(&'a self, row: &'a Row) -> Result<[Cow<'a, str>; 2], String> {
        let post = self.post.fill(row, |column, cell| self.styles[column].read("post", cell))?;
        let user = self.user.fill(row, |column, cell| self.styles[column].read("user", cell))?;
        Ok([post, user])
    }

    fn kind_of<'a>(&'a self, row: &'a Row) -> Result<Option<Cow<'a, str>>, String> {
        let Some(template) = &self.kind else { return Ok(None) };
        // `Err(None)` is a cell without a value.
        let text = template.fill(row, |_, cell| match cell.form {
            Form::Broken => Err(Some(id::broken("kind", cell.text))),
            Form::List => Err(Some("its kind is a list".to_owned())),
            Form::Quoted | Form::Bare if self.is_export => Ok(cell.text.into()),
            Form::Quoted if self.map.is_empty() && !matches!(cell.text, "" | "NULL") => {
                Ok(cell.text.into())
            }
            _ => cell.value().map(Cow::Borrowed).ok_or(None),
        });
        let text = text.map(Some).or_else(|problem| problem.map_or(Ok(None), Err))?;
        if self.map.is_empty() {
            let lowered = |kind: Cow<'a, str>| kind.to_ascii_lowercase().into();
            return Ok(if self.lowers { text.map(lowered) } else { text });
        }
        let value = text.as_deref().unwrap_or_default();
        let found = self.map.iter().find(|(known, _)| known == value);
        let (_, kind) = found.ok_or_else(|| format!("--map has no kind for {}", excerpt(value)))?;
        Ok(Some(kind.as_str().into()))
    }

    /// The time of a row with its fraction of a second, if the row has a valid time.
    pub(crate) fn moment_of(&self, row: &Row) -> Option<Timestamp> {
        Some(self.written_time(row).ok()??.1.time)
    }

    /// The text of the time, and what it says.
    fn written_time<'a>(
        &'a self,
        row: &'a Row,
    ) -> Result<Option<(Cow<'a, str>, date::Written)>, String> {
        let Some(at) = &self.at else { return Ok(None) };
        // The zone in a template such as `{created_at} Europe/Berlin` must not turn a placeholder into a time.
        let adds_zone = !at.is_column() && at.indexes().count() == 1;
        let is_time = |text: &&str| !adds_zone || !matches!(date::read(text, self.order), Ok(None));
        let value = |_, cell| Cell::value(cell).filter(is_time).map(Cow::Borrowed).ok_or(());
        let Ok(text) = at.fill(row, value) else { return Ok(None) };
        if id::is_rounded(&text) {
            return Err(id::rounded("time", &text));
        }
        Ok(date::read(&text, self.order)?.map(|written| (text, written)))
    }

    fn time_of(&self, row: &Row, now: Timestamp) -> Result<Option<At>, String> {
        let Some((text, written)) = self.written_time(row)? else { return Ok(None) };
        let time = u32::try_from(written.time.as_second()).ok().and_then(Time::new);
        match time.filter(|_| self.is_export || !written.is_future(now)) {
            Some(time) => Ok(Some(At(time))),
            None => {
                Err(format!("its time {} is in the future; correct or remove it", excerpt(&text)))
            }
        }
    }
}

impl Test {
    fn has_value(values: &[String], cell: Cell<'_>) -> bool {
        values.iter().any(|value| words::is_same_value(value, cell.value().unwrap_or_default()))
    }

    fn marks_removal(&self, cell: Cell<'_>) -> bool {
        match &self.values {
            Some(values) => Self::has_value(values, cell),
            None => cell.value().is_some_and(|value| is_removal(value) != Some(false)),
        }
    }

    /// Whether a cell fails the test of `--liked`, and can hardly mean anything but an unlike.
    pub(crate) fn plainly_says_unliked(&self, cell: Cell<'_>) -> bool {
        // In `--liked dislike=0` or `--liked deleted_at=`, the column marks the rows that are no likes.
        let is_unset = |value: &String| value.is_empty() || words::flag(value) == Some(false);
        let is_mark = self.values.as_ref().is_some_and(|values| values.iter().all(is_unset));
        self.says_liked(cell) == Ok(false) && (is_mark || cell.value().is_some_and(says_no))
    }

    pub(crate) fn says_liked(&self, cell: Cell<'_>) -> Result<bool, String> {
        match (&self.values, cell.value()) {
            (Some(values), _) => Ok(Self::has_value(values, cell)),
            (None, _) if cell.form == Form::Absent => Ok(true),
            (None, None) => Err("it does not say whether the user likes the post".to_owned()),
            (None, Some(value)) => words::flag(value).ok_or_else(|| {
                format!("{} is neither true nor false; name the values of likes with --liked COLUMN=VALUE", excerpt(value))
            }),
        }
    }
}

/// Whether a value marks a row as removed: a flag, or a time that is no placeholder. `None` if it is neither.
pub(crate) fn is_removal(value: &str) -> Option<bool> {
    words::flag(value).or_else(|| {
        let written = date::read_in_any_order(value).ok()?;
        // Unique indexes need a value for "never": the first second that a column can hold, or one in the future.
        let is_past = written.is_some_and(|time| !time.is_future(Timestamp::now()));
        Some(is_past && !value.starts_with("1970-01-01"))
    })
}
