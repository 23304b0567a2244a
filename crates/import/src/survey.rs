//! What each column of a file holds, in a size that does not depend on the number of rows.

use jiff::Timestamp;

use crate::doubt::excerpt;
use crate::row::{Cell, Form, Row};
use crate::{date, id, words};

/// The different values of a column that are kept, and the bytes of each. A column with more is no flag and no vote.
const VALUES_MAX: usize = 32;
const VALUE_BYTES_MAX: usize = 100;

/// A column with more different values than this is no enumeration of votes or actions.
const CODES_MAX: usize = 8;

/// The values of a column that show whether it holds times.
const TIMES_TRIED: u32 = 100;

/// The columns of the rows so far.
#[derive(Debug, Default)]
pub(crate) struct Survey {
    pub(crate) rows: u64,
    pub(crate) columns: Vec<Profile>,
}

/// What one column holds.
#[derive(Debug, Default)]
pub(crate) struct Profile {
    /// The rows that have the column, and those that have a value in it.
    pub(crate) present: u64,
    pub(crate) filled: u64,
    /// Those of them whose value is no placeholder, such as 0.
    pub(crate) set: u64,
    /// The first different [values](Cell::value), and whether there are more.
    pub(crate) values: Vec<String>,
    pub(crate) has_more: bool,
    /// Whether one of those values is in several rows.
    pub(crate) has_repeats: bool,
    pub(crate) has_negative: bool,
    pub(crate) has_list: bool,
    /// Of the first values that are no placeholders: how many there are, how many are times, how many are numbers that
    /// can be a recent time, and how many look like dates.
    tried: u32,
    times: u32,
    recent_numbers: u32,
    written_times: u32,
    pub(crate) dates: date::Evidence,
    pub(crate) ids: id::Evidence,
}

impl Survey {
    pub(crate) fn add(&mut self, row: &Row) {
        self.rows += 1;
        if self.columns.len() < row.len() {
            self.columns.resize_with(row.len(), Profile::default);
        }
        for (profile, cell) in self.columns.iter_mut().zip(row.cells()) {
            if cell.form != Form::Absent {
                profile.add(row.number, cell);
            }
        }
    }

    /// Whether there are no more of these columns' cells than rows, as if no row had two of them.
    pub(crate) fn are_apart(&self, columns: &[usize]) -> bool {
        columns.iter().map(|&column| self.columns[column].present).sum::<u64>() <= self.rows
    }
}

impl Profile {
    fn add(&mut self, row: u64, cell: Cell<'_>) {
        self.present += 1;
        self.has_list |= cell.form == Form::List;
        self.ids.add(cell);
        let Some(value) = cell.value() else { return };
        self.filled += 1;
        self.has_negative |= words::is_negative(value);
        self.dates.add(row, value);
        self.set += u64::from(!date::is_placeholder(value));
        let is_known = !(self.has_more && self.has_repeats) && self.has(|known| known == value);
        self.has_repeats |= is_known;
        if !is_known && !self.has_more {
            self.has_more = self.values.len() == VALUES_MAX || value.len() > VALUE_BYTES_MAX;
            self.values.extend((!self.has_more).then(|| value.to_owned()));
        }
        if !is_known && self.tried < TIMES_TRIED {
            self.try_time(value);
        }
    }

    fn try_time(&mut self, value: &str) {
        let Some(time) = date::read_in_any_order(value).transpose() else { return };
        self.tried += 1;
        self.times += u32::from(time.is_ok());
        // Seconds since 1970 have had ten digits since 2001, so a number of nine digits is more often an id.
        let is_recent = |time: date::Written| value.len() != 9 && !time.is_future(Timestamp::now());
        match value.parse::<f64>() {
            Ok(_) => self.recent_numbers += u32::from(time.is_ok_and(is_recent)),
            Err(_) => self.written_times += u32::from(time.is_ok() || date::looks_like_date(value)),
        }
    }

    /// Whether most of its values can be read as times. Numbers can be that by chance.
    pub(crate) const fn may_hold_times(&self) -> bool {
        2 * self.times > self.tried
    }

    /// Whether most of its values are written as dates, in whatever language.
    pub(crate) const fn holds_times(&self) -> bool {
        2 * self.written_times > self.tried
    }

    /// The same, or nearly all its values are numbers of recent times, and its simplified name does not call them ids.
    pub(crate) fn has_dates(&self, name: &str) -> bool {
        self.holds_times() || (10 * self.recent_numbers > 9 * self.tried && !name.ends_with("id"))
    }

    /// Whether the column of this simplified name and index only numbers the rows. A few values can't show that.
    pub(crate) fn is_key(&self, name: &str, index: usize) -> bool {
        let is_unique = self.has_more && !self.has_repeats;
        matches!(name, "" | "id" | "uuid" | "pk" | "likeid" | "voteid")
            || (is_unique && (index == 0 || name.ends_with("id")))
    }

    /// Whether it has only a few different values.
    pub(crate) const fn has_codes(&self) -> bool {
        !self.has_more && !self.has_list && self.filled > 0 && self.values.len() <= CODES_MAX
    }

    /// Its first values, for a message.
    pub(crate) fn shown(&self) -> String {
        let shown = Vec::from_iter(self.values.iter().take(CODES_MAX).map(|value| excerpt(value)));
        shown.join(", ") + if self.has_codes() { "" } else { " and more" }
    }

    /// Whether it has values, and all pass a test.
    pub(crate) fn has_only(&self, test: impl Fn(&str) -> bool) -> bool {
        !self.has_more && self.filled > 0 && self.values.iter().all(|value| test(value))
    }

    /// Whether any of the known values passes a test.
    pub(crate) fn has(&self, test: impl Fn(&str) -> bool) -> bool {
        self.values.iter().any(|value| test(value))
    }

    /// Whether it has different values.
    pub(crate) const fn varies(&self) -> bool {
        self.values.len() > 1 || self.has_more
    }
}
