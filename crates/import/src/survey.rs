//! What each column of a file holds, in a size that does not depend on the number of rows.

use crate::row::{Cell, Form, Row};
use crate::{date, id, words};

/// The different values of a column that are kept, and the bytes of each. A column with more is no flag and no vote.
const VALUES_MAX: usize = 32;
const VALUE_BYTES_MAX: usize = 100;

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
    /// The first different [values](Cell::value), and whether there are more.
    pub(crate) values: Vec<String>,
    pub(crate) has_more: bool,
    pub(crate) has_negative: bool,
    pub(crate) has_list: bool,
    /// Of the first values that are no placeholders: how many are times, how many of those are not just digits, and the rest.
    times: u32,
    written_times: u32,
    other: u32,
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
        let is_new = !self.has_more && self.values.iter().all(|known| known != value);
        if is_new {
            self.has_more = self.values.len() == VALUES_MAX || value.len() > VALUE_BYTES_MAX;
            self.values.extend((!self.has_more).then(|| value.to_owned()));
        }
        if (is_new || self.has_more) && self.times + self.other < TIMES_TRIED {
            self.try_time(value);
        }
    }

    fn try_time(&mut self, value: &str) {
        match date::read_in_any_order(value) {
            Ok(None) => {}
            Ok(Some(_)) => {
                self.times += 1;
                self.written_times += u32::from(value.parse::<f64>().is_err());
            }
            Err(_) => self.other += 1,
        }
    }

    /// Whether most of its values can be times. Numbers can be that by chance.
    pub(crate) const fn may_hold_times(&self) -> bool {
        self.times > self.other
    }

    /// Whether most of its values are written as times.
    pub(crate) const fn holds_times(&self) -> bool {
        self.written_times > self.other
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
