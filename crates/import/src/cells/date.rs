//! Times as databases, programs and spreadsheets write them. Without a zone they are in UTC.
//!
//! `jiff` parses all of them. This file only divides a text into date, time of day and zone, and lists their formats.

use jiff::civil::{Date, Time};
use jiff::fmt::strtime;
use jiff::fmt::temporal::{DateTimeParser, Pieces};
use jiff::tz::{Offset, TimeZone};
use jiff::{SignedDuration, Timestamp};

use crate::cells::words::{is_any, is_digits, is_negative};
use crate::doubt::{Doubt, excerpt};
use crate::reading::DateOrder;

/// Formats of dates: those that begin with the year, and those with the name of a month.
const YEAR_FIRST: &[&str] = &["%Y-%m-%d", "%Y/%m/%d", "%Y.%m.%d", "%Y-%b-%d"];
const NAMED: &[&str] =
    &["%b %d %Y", "%d %b %Y", "%B %d %Y", "%d %B %Y", "%d-%b-%y", "%d-%b-%Y", "%d/%b/%Y"];

/// Formats of dates that have only numbers. Dots mean the day first in all countries that write them.
const DOTTED: &[&str] = &["%d.%m.%y", "%d.%m.%Y"];
const DAY_FIRST: &[&str] = &["%d/%m/%Y", "%d-%m-%Y", "%d/%m/%y"];
const MONTH_FIRST: &[&str] = &["%m/%d/%Y", "%m-%d-%Y", "%m/%d/%y"];

/// Formats of a time of day, without spaces.
const CLOCKS: &[&str] = &["%H:%M:%S%.f", "%H:%M", "%I:%M:%S%.f%p", "%I:%M%p"];

/// Formats of the day of the week, which adds nothing to a date.
const WEEKDAY: &[&str] = &["%a", "%A"];

/// Abbreviations of zones with their hours, which the database of zones can't look up. CST, IST and BST have several meanings.
const ABBREVIATIONS: &[(i8, &[&str])] = &[
    (0, &["Z", "UT", "UTC", "GMT", "WET"]),
    (1, &["CET", "WEST"]),
    (2, &["CEST", "EET"]),
    (3, &["EEST", "MSK"]),
    (8, &["HKT", "SGT", "AWST"]),
    (9, &["JST", "KST"]),
    (10, &["AEST"]),
    (11, &["AEDT"]),
    (12, &["NZST"]),
    (13, &["NZDT"]),
    (-4, &["EDT"]),
    (-5, &["EST", "CDT"]),
    (-6, &["MDT"]),
    (-7, &["MST", "PDT"]),
    (-8, &["PST"]),
];

/// A time that was read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Written {
    pub(crate) time: Timestamp,
    has_zone: bool,
}

impl Written {
    /// Whether the time is after `now`, beyond the error of a clock. A local time can be 14 hours ahead of UTC.
    pub(crate) fn is_future(self, now: Timestamp) -> bool {
        let slack = SignedDuration::from_mins(if self.has_zone { 10 } else { 14 * 60 + 10 });
        self.time.duration_since(now) > slack
    }
}

/// Reads a time. `None` for a placeholder, such as 0, 0001-01-01 or 9999-12-31.
pub(crate) fn read(text: &str, order: DateOrder) -> Result<Option<Written>, String> {
    // A shortcut for the usual time: ISO 8601, from the year 2000 on.
    if let [b'2', _, _, _, b'-', ..] = text.as_bytes()
        && let Some(written) = iso(text)
    {
        return Ok(Some(written));
    }
    if is_placeholder(text) {
        return Ok(None);
    }
    // Databases add a fraction to seconds since 1970. Times of likes are whole seconds, but the fraction orders rows.
    let parts = text.split_once('.').filter(|(_, fraction)| is_digits(fraction));
    let (whole, fraction) = parts.unwrap_or((text, ""));
    let written = match is_digits(whole) {
        true => digits(whole, fraction),
        false if is_hijri(text) => None,
        false => iso(text).or_else(|| in_parts(text, order)),
    };
    let invalid = || {
        let shown = excerpt(text);
        match text.split(' ').find(|word| matches!(*word, "CST" | "IST" | "BST" | "AST")) {
            Some(zone) => {
                format!("{zone} in {shown} is the name of several zones; write an offset")
            }
            None if whole.len() == 5 && is_digits(whole) => {
                format!("{shown} may be a spreadsheet's number of days; format the column as dates")
            }
            None => format!("{shown} is not a time; write it like 2026-03-01T08:15:00Z"),
        }
    };
    Ok(Some(written.ok_or_else(invalid)?).filter(|written| written.time.as_second() > 0))
}

/// Like [`read`], before the order of day and month is known.
pub(crate) fn read_in_any_order(text: &str) -> Result<Option<Written>, String> {
    read(text, DateOrder::DayFirst).or_else(|_| read(text, DateOrder::MonthFirst))
}

/// Whether a short text has the numbers of a date, whatever its words are: a year and a day, or a date and a time of day.
pub(crate) fn looks_like_date(text: &str) -> bool {
    let numbers = || text.split(|c: char| !c.is_numeric());
    let is_year = |number: &str| match number.is_ascii() {
        true => matches!(number.parse(), Ok(1990..=2099)),
        false => number.chars().count() == 4,
    };
    let small = numbers().filter(|number| matches!(number.chars().count(), 1 | 2)).count();
    // Only a weekday with its comma and one word precede the numbers of a date. A title or a note has more words there.
    let start = text.split(char::is_numeric).next().and_then(|start| start.rsplit(',').next());
    let is_prose = start.is_some_and(|start| start.split_whitespace().count() > 1) && small < 3;
    // Paths, versions and addresses have such numbers too, but no spaces.
    let has_words = text.contains(' ') || !text.is_ascii();
    let has_numbers = small >= if numbers().any(is_year) { 1 } else { 4 };
    (has_words && has_numbers && !is_prose && text.chars().count() <= 50)
        || is_hijri(text)
        // This is how .NET writes a time in JSON.
        || text.starts_with("/Date(")
}

/// Whether a text such as 2.10.19 is more likely a version than a date, which would have leading zeros or end in a full year.
pub(crate) fn looks_like_version(text: &str) -> bool {
    let parts = || text.split('.');
    parts().all(is_digits)
        && parts().any(|part| part.len() == 1)
        && parts().next_back().is_some_and(|last| last.len() < 4)
}

/// Whether this is a date of the Persian or the Islamic calendar, such as 1403/01/13. It must not pass for a placeholder.
fn is_hijri(text: &str) -> bool {
    matches!(text.as_bytes(), [b'1', b'3' | b'4', _, _, b'/' | b'-', _, _, b'/' | b'-', ..])
}

/// A time of day without a date.
pub(crate) fn clock(text: &str) -> Option<Time> {
    CLOCKS.iter().find_map(|format| Time::strptime(format, text).ok())
}

/// Whether this stands for "unknown" without being a time up to 1970.
pub(crate) fn is_placeholder(text: &str) -> bool {
    const EARLIEST: [&str; 4] = ["0000-00-00", "0001-01-01", "1/1/0001", "01/01/0001"];
    const LATEST: [&str; 4] = ["9999-12-3", "12/31/9999", "31/12/9999", "31.12.9999"];
    EARLIEST.iter().chain(&LATEST).any(|start| text.starts_with(start))
        || is_negative(text)
        || is_any(text, &["0", "-", "?", "unknown", "false", "infinity", "-infinity"])
}

/// A number of seconds or their parts since 1970, or a date without punctuation. Their lengths differ for all times since
/// 1973 (seconds) or 2001 (the others).
fn digits(text: &str, fraction: &str) -> Option<Written> {
    let since_1970 = |(seconds, fraction): (&str, &str)| {
        let places = fraction.bytes().chain([b'0'; 9]).take(9);
        let nanos = places.fold(0, |nanos, digit| 10 * nanos + i32::from(digit - b'0'));
        Timestamp::new(seconds.parse().ok()?, nanos).ok()
    };
    let time = match text.len() {
        9 | 10 => since_1970((text, fraction))?,
        13 | 16 | 19 => since_1970(text.split_at(10))?,
        8 => return iso(text),
        14 => return iso(&format!("{}T{}", &text[..8], &text[8..])),
        _ => return None,
    };
    Some(Written { time, has_zone: true })
}

/// ISO 8601, also with a zone in brackets.
fn iso(text: &str) -> Option<Written> {
    let pieces = Pieces::parse(text).ok()?;
    let time = pieces.date().to_datetime(pieces.time().unwrap_or_default());
    let zone = match pieces.to_numeric_offset() {
        Some(offset) => Some(TimeZone::fixed(offset)),
        None => pieces.to_time_zone().ok()?,
    };
    in_zone(time, zone)
}

fn in_zone(time: jiff::civil::DateTime, zone: Option<TimeZone>) -> Option<Written> {
    let has_zone = zone.is_some();
    Some(Written { time: zone.unwrap_or(TimeZone::UTC).to_timestamp(time).ok()?, has_zone })
}

/// A date, a time of day and a zone in any order, such as `Fri Mar 01 08:15:00 +0000 2024`.
fn in_parts(text: &str, order: DateOrder) -> Option<Written> {
    // JavaScript adds the long name of the zone in parentheses.
    let text = text.split(" (").next()?;
    let text = match text.split_once('T') {
        Some((date, rest))
            if date.ends_with(|c: char| c.is_ascii_digit()) && !date.contains(' ') =>
        {
            &format!("{date} {rest}")
        }
        _ => text,
    };
    let words = text.split(|c: char| c.is_whitespace() || c == ',').filter(|word| !word.is_empty());
    let (mut date, mut clock, mut zones) = (Vec::new(), String::new(), Vec::new());
    for word in words {
        if word.starts_with(|c: char| c.is_ascii_digit()) && word.contains(':') && clock.is_empty()
        {
            let (time, zone) =
                word.split_at(word.find(['+', '-', 'Z', 'U', 'G']).unwrap_or(word.len()));
            clock = time.to_owned();
            zones.extend(Some(zone).filter(|zone| !zone.is_empty()));
        } else if is_any(word, &["am", "pm"]) {
            clock += word;
        } else if (!clock.is_empty() && !is_digits(word)) || zone(word).is_some() {
            zones.push(word);
        } else if word != "at" && !WEEKDAY.iter().any(|form| strtime::parse(form, word).is_ok()) {
            date.push(word);
        }
    }
    let time = match clock.as_str() {
        "" => Time::midnight(),
        text => self::clock(text)?,
    };
    // Go writes an offset and then an abbreviation, which may have several meanings.
    let zone = match zones[..] {
        [] => None,
        [only] => Some(zone(only)?),
        [offset, _] if offset.starts_with(['+', '-']) => Some(zone(offset)?),
        _ => return None,
    };
    in_zone(day(&date.join(" "), order)?.to_datetime(time), zone)
}

fn day(text: &str, order: DateOrder) -> Option<Date> {
    let formats = match order {
        _ if text.bytes().take_while(u8::is_ascii_digit).count() == 4 => YEAR_FIRST,
        _ if text.contains(char::is_alphabetic) => NAMED,
        _ if text.contains('.') => DOTTED,
        DateOrder::DayFirst => DAY_FIRST,
        DateOrder::MonthFirst => MONTH_FIRST,
    };
    // %Y also takes a year of two digits.
    let mut dates = formats.iter().filter_map(|format| Date::strptime(format, text).ok());
    dates.find(|date| date.year() >= 1000)
}

/// An abbreviation, an offset such as `+01`, `GMT+0100` or `UTC+1`, or a name such as `Europe/Berlin`.
fn zone(word: &str) -> Option<TimeZone> {
    if let Some((hours, _)) = ABBREVIATIONS.iter().find(|(_, names)| is_any(word, names)) {
        return Some(TimeZone::fixed(Offset::constant(*hours)));
    }
    let word = word.strip_prefix("GMT").or_else(|| word.strip_prefix("UTC")).unwrap_or(word);
    let is_name = word.starts_with(char::is_alphabetic) && word.contains('/');
    match word.parse() {
        _ if !is_name && !word.starts_with(['+', '-']) => None,
        Ok(hours) if word.len() == 2 => Offset::from_hours(hours).ok().map(TimeZone::fixed),
        _ => DateTimeParser::new().parse_time_zone(word).ok(),
    }
}

/// What all dates of a column say about their order. Each example has its row.
#[derive(Debug, Default)]
pub(crate) struct Evidence {
    day_first: Option<(u64, String)>,
    month_first: Option<(u64, String)>,
    either: Option<(u64, String)>,
    /// A date such as 13/04/24, which can even have the year first.
    short: Option<(u64, String)>,
}

impl Evidence {
    /// Adds a value, which need not be a date.
    pub(crate) fn add(&mut self, row: u64, text: &str) {
        if !text.bytes().take(3).any(|byte| matches!(byte, b'/' | b'-')) {
            return;
        }
        let mut numbers = text.split(|c: char| !c.is_ascii_digit());
        let [first, second] = [(); 2].map(|()| numbers.next().and_then(|n| n.parse::<u8>().ok()));
        let place = match (first, second, numbers.next().map(str::len)) {
            (Some(_), Some(_), Some(2)) => &mut self.short,
            (Some(13..=31), Some(1..=12), Some(4)) => &mut self.day_first,
            (Some(1..=12), Some(13..=31), Some(4)) => &mut self.month_first,
            (Some(1..=12), Some(1..=12), Some(4)) if first != second => &mut self.either,
            _ => return,
        };
        place.get_or_insert_with(|| (row, excerpt(text)));
    }

    /// The order of all dates, or why there is none.
    pub(crate) fn order(&self, unit: &str) -> Result<DateOrder, Doubt> {
        let doubt = |problem: String| {
            let order = |name: &str| [("--dates", name.to_owned())];
            let doubt = Doubt::new(problem).remedy("if the day is first", order("day-first"));
            Err(doubt.remedy("if the month is", order("month-first")))
        };
        match (&self.day_first, &self.month_first, &self.either, &self.short) {
            (Some((row, date)), Some((other_row, other)), ..) => Err(Doubt::new(format!(
                "{date} in {unit} {row} has the day first, and {other} in {unit} {other_row} the month; \
                 write all dates like 2026-03-01"
            ))),
            (None, None, Some((row, date)), _) => doubt(format!(
                "{date} in {unit} {row} can have the day or the month first, and so can all other dates"
            )),
            (None, None, None, Some((row, date))) if !date.contains('/') => {
                Err(Doubt::new(format!(
                    "{date} in {unit} {row} does not show which number is the year; write all dates like 2026-03-01"
                )))
            }
            (None, None, None, Some((row, date))) => doubt(format!(
                "{date} in {unit} {row} does not show which number is the day; if the year is first, write all dates like 2026-03-01"
            )),
            (None, Some(_), ..) => Ok(DateOrder::MonthFirst),
            _ => Ok(DateOrder::DayFirst),
        }
    }
}

#[cfg(test)]
mod tests;
