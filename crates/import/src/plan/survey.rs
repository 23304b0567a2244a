//! What each column of a file holds, in a size that does not depend on the number of rows.

use jiff::Timestamp;

use crate::cells::date;
use crate::cells::id;
use crate::cells::names;
use crate::cells::row::{Cell, Form, Row};
use crate::cells::words;
use crate::doubt::excerpt;
use crate::plan::apply::is_removal;
use crate::plan::vocabulary::is_verdict;

/// The different values of a column that are kept, and the bytes of each.
const VALUES_MAX: usize = 32;
const VALUE_BYTES_MAX: usize = 100;

/// The values that a message lists.
const SHOWN_MAX: usize = 10;

/// The rows that show how the values of a column repeat.
const SAMPLE_MAX: u16 = 10_000;

/// The values of a column that show whether it holds times.
const TIMES_TRIED: u32 = 100;

/// Simplified names of the key of a table.
pub(crate) const KEYS: [&str; 7] = ["id", "uuid", "guid", "pk", "likeid", "voteid", "documentid"];

/// Ends of simplified names of long numbers. Their values can't tell them from seconds since 1970.
const NUMBER_ENDS: [&str; 3] = ["id", "phone", "number"];

/// The columns of the rows so far.
#[derive(Debug, Default)]
pub(crate) struct Survey {
    pub(crate) rows: u64,
    pub(crate) columns: Vec<Profile>,
    /// The first row that has at most two values, and begins with a text.
    pub(crate) short_row_with_text: Option<u64>,
}

/// What one column holds.
#[derive(Debug, Default)]
pub(crate) struct Profile {
    /// The rows that have the column, and those that have a value in it.
    pub(crate) present: u64,
    pub(crate) filled: u64,
    /// The `filled` rows whose value is no placeholder, such as 0.
    pub(crate) set: u64,
    /// The first different placeholders.
    pub(crate) placeholders: Vec<String>,
    /// The date with which this column says "never", such as 1900-01-01. Comparing with it is faster than reading each date.
    never: Option<String>,
    /// The first different [values](Cell::value), and whether there are more.
    pub(crate) values: Vec<String>,
    pub(crate) has_more: bool,
    /// Whether one of those values is in several rows.
    has_repeats: bool,
    /// For each of the first rows that has a value: the row's position from 1, and the place of its value in `values`.
    pub(crate) sample: Vec<(u16, Option<u8>)>,
    pub(crate) has_negative: bool,
    /// How many values are not made of digits.
    pub(crate) texts: u64,
    pub(crate) has_list: bool,
    /// How many rows have a usual name of the post or the user as their value, and the first of those rows.
    pub(crate) names: u64,
    pub(crate) row_with_name: Option<u64>,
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
        if self.short_row_with_text.is_none()
            && !words::is_digits(row.cell(0).text.trim_ascii())
            && row.cells().filter(|cell| !cell.text.is_empty()).count() <= 2
        {
            self.short_row_with_text = Some(row.number);
        }
        if self.columns.len() < row.len() {
            self.columns.resize_with(row.len(), Profile::default);
        }
        let sampled = u16::try_from(self.rows).ok().filter(|&index| index <= SAMPLE_MAX);
        for (profile, cell) in self.columns.iter_mut().zip(row.cells()) {
            if cell.form != Form::Absent {
                profile.add(row.number, sampled, cell);
            }
        }
    }

    /// Whether there are no more of these columns' cells than rows, as if no row had two of them.
    pub(crate) fn are_apart(&self, columns: &[usize]) -> bool {
        columns.iter().map(|&column| self.columns[column].present).sum::<u64>() <= self.rows
    }
}

impl Profile {
    fn add(&mut self, row: u64, sampled: Option<u16>, cell: Cell<'_>) {
        self.present += 1;
        self.has_list |= cell.form == Form::List;
        self.ids.add(cell);
        let Some(value) = cell.value() else { return };
        self.filled += 1;
        let is_number = words::is_digits(value);
        if !is_number {
            self.add_text(row, value);
        }
        let is_searched = !self.has_more || sampled.is_some();
        let searched = if is_searched { &self.values[..] } else { &[] };
        let mut place = searched.iter().position(|known| known == value);
        let is_known = place.is_some();
        self.has_repeats |= is_known;
        if !is_known && !self.has_more {
            self.has_more = self.values.len() == VALUES_MAX || value.len() > VALUE_BYTES_MAX;
            if !self.has_more {
                place = Some(self.values.len());
                self.values.push(value.to_owned());
            }
        }
        self.sample.extend(sampled.map(|index| (index, place.map(|place| place as u8))));
        if !is_known && self.tried < TIMES_TRIED && !self.has_list {
            self.try_time(value);
        }
        let is_unset = match is_number {
            true => value == "0",
            false => date::is_placeholder(value) || self.never.as_deref() == Some(value),
        };
        self.set += u64::from(!is_unset);
        if is_unset
            && self.placeholders.len() < VALUES_MAX
            && value.len() <= VALUE_BYTES_MAX
            && !self.placeholders.iter().any(|known| known == value)
        {
            self.placeholders.push(value.to_owned());
        }
    }

    fn add_text(&mut self, row: u64, value: &str) {
        self.texts += 1;
        self.has_negative |= words::is_negative(value);
        self.dates.add(row, value);
        if names::is_name_of_id(value) {
            self.names += 1;
            self.row_with_name.get_or_insert(row);
        }
    }

    fn try_time(&mut self, value: &str) {
        let (time, number) = (date::read_in_any_order(value), value.parse::<f64>());
        if time.is_ok() && number.is_err() && is_removal(value) == Some(false) {
            self.never.get_or_insert_with(|| value.to_owned());
        }
        let Some(time) = time.transpose() else { return };
        self.tried += 1;
        self.times += u32::from(time.is_ok());
        // Seconds since 1970 have had ten digits since 2001, so a number of nine digits is more often an id.
        // So is one of 19 digits, unless it ends like the nanoseconds of a coarser clock.
        let is_id = value.len() == 9 || (value.len() == 19 && !value.ends_with("000"));
        let is_recent = |time: date::Written| !is_id && !time.is_future(Timestamp::now());
        match number {
            // Spreadsheets count days, and the fraction is the time of day. These are the years 2009 to 2036.
            Ok(days @ 40_000.0..50_000.0) => self.recent_numbers += u32::from(days.fract() > 0.0),
            Ok(_) => self.recent_numbers += u32::from(time.is_ok_and(is_recent)),
            Err(_) if date::looks_like_version(value) => {}
            Err(_) => self.written_times += u32::from(time.is_ok() || date::looks_like_date(value)),
        }
    }

    /// Whether most of the column's values can be read as times. Numbers can be that by chance.
    pub(crate) const fn may_hold_times(&self) -> bool {
        2 * self.times > self.tried
    }

    /// Whether most of the column's values are written as dates, in whatever language.
    pub(crate) const fn holds_times(&self) -> bool {
        2 * self.written_times > self.tried
    }

    /// Whether the column [holds times](Self::holds_times), or nearly all its values are numbers of recent times.
    /// Numbers count only if the simplified `name` does not call them ids.
    pub(crate) fn has_dates(&self, name: &str) -> bool {
        let is_number = NUMBER_ENDS.iter().any(|end| name.ends_with(end));
        self.holds_times() || (10 * self.recent_numbers > 9 * self.tried && !is_number)
    }

    /// Whether the column [has dates](Self::has_dates), or has the rest of a time: the time of day, or the nanoseconds
    /// of Firestore.
    pub(crate) fn tells_time(&self, name: &str) -> bool {
        let is_clock = |value: &String| date::clock(&value.replace(' ', "")).is_some();
        let has_clocks = !self.values.is_empty() && self.values.iter().all(is_clock);
        self.has_dates(name) || has_clocks || name.ends_with("nanoseconds")
    }

    /// Whether the column of this simplified name and index only numbers the rows. A few values can't show that.
    ///
    /// A table has one key. So if the table `has_named_key`, another column of ids refers to something else, such as a
    /// comment. Without a named key, any column of ids without a repeat passes. That guess is wrong for the ids of
    /// comments, and the import then merges a user's likes of different comments.
    pub(crate) fn is_key(&self, name: &str, index: usize, has_named_key: bool) -> bool {
        let is_unique = self.has_more && !self.has_repeats;
        let may_be_key = if name.ends_with("id") { !has_named_key } else { index == 0 };
        // Two exports in one file have each key twice.
        let is_spread = 2 * self.values.len() as u64 >= self.filled && !self.has_negative;
        let is_named = (name.is_empty() || KEYS.contains(&name)) && (self.has_more || is_spread);
        (is_named || (is_unique && may_be_key)) && !self.has_verdicts()
    }

    /// Whether at least a tenth of the known values are [verdicts](is_verdict). A single one can be a title, such as "Love".
    pub(crate) fn has_verdicts(&self) -> bool {
        10 * self.count(is_verdict) >= self.values.len().max(1)
    }

    /// Whether a message can list all values of the column.
    pub(crate) const fn has_few_values(&self) -> bool {
        !self.has_more && !self.has_list && self.filled > 0 && self.values.len() <= SHOWN_MAX
    }

    /// The first values of the column that pass a test, for a message.
    pub(crate) fn shown(&self, test: impl Fn(&str) -> bool) -> String {
        let mut passing = self.values.iter().filter(|value| test(value));
        let shown = Vec::from_iter(passing.by_ref().take(SHOWN_MAX).map(|value| excerpt(value)));
        shown.join(", ") + if self.has_more || passing.next().is_some() { " and more" } else { "" }
    }

    /// How many of the known values pass a test.
    pub(crate) fn count(&self, test: impl Fn(&str) -> bool) -> usize {
        self.values.iter().filter(|value| test(value)).count()
    }

    /// Whether the column has values, and all pass a test. `false` if some values are not known.
    pub(crate) fn has_only(&self, test: impl Fn(&str) -> bool) -> bool {
        !self.has_more && self.filled > 0 && self.values.iter().all(|value| test(value))
    }

    /// Whether any of the known values passes a test.
    pub(crate) fn has(&self, test: impl Fn(&str) -> bool) -> bool {
        self.values.iter().any(|value| test(value))
    }
}
