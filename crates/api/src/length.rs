//! Lengths of time as users write them, such as `24h` or `1month`. Months and years follow the calendar.

use std::time::Duration;

use jiff::tz::TimeZone;
use jiff::{Span, Timestamp};

/// A number of months, and a further time of a fixed length.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Length {
    /// A year has twelve.
    pub months: u32,
    /// What all shorter units add up to.
    pub rest: Duration,
}

impl Length {
    /// Parses the units of the crate `humantime`. That crate would give each month 30.44 days.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let mut length = Self { months: 0, rest: humantime::parse_duration(text).ok()? };
        let numbers =
            text.split(char::is_alphabetic).map(str::trim).filter(|number| !number.is_empty());
        let units =
            text.split(|letter: char| !letter.is_alphabetic()).filter(|unit| !unit.is_empty());
        for (number, unit) in numbers.zip(units) {
            let months_each = match unit {
                "M" | "month" | "months" => 1,
                _ if unit.starts_with('y') => 12,
                _ => continue,
            };
            // The calendar has no fractions of a month.
            let months = number.parse::<u32>().ok()?.checked_mul(months_each)?;
            length.months = length.months.checked_add(months)?;
            length.rest -= humantime::parse_duration(&format!("{number}{unit}")).ok()?;
        }
        Some(length)
    }

    /// The moment that lies this long before `now`, on the calendar of a zone.
    #[must_use]
    pub fn before(self, now: Timestamp, zone: &TimeZone) -> Option<Timestamp> {
        let months = Span::new().try_months(self.months).ok()?;
        now.to_zoned_datetime(zone.clone())
            .checked_sub(months)
            .ok()?
            .timestamp()
            .checked_sub(self.rest)
            .ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn months_and_years_follow_the_calendar() {
        let now = "2024-03-31T08:15:00Z".parse().unwrap();
        for (text, expected) in [
            ("1month", Some("2024-02-29T08:15:00Z")),
            ("1M 1d", Some("2024-02-28T08:15:00Z")),
            ("2 years", Some("2022-03-31T08:15:00Z")),
            ("1y2M3m", Some("2023-01-31T08:12:00Z")),
            ("30d", Some("2024-03-01T08:15:00Z")),
            ("0", Some("2024-03-31T08:15:00Z")),
            ("1.5M", None),
            ("99999y", None),
            ("month", None),
        ] {
            let moment = Length::parse(text).and_then(|ago| ago.before(now, &TimeZone::UTC));
            assert_eq!(moment.map(|time| time.to_string()).as_deref(), expected, "{text}");
        }
    }
}
