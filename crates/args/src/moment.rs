//! The one parser for the times of all commands.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::fmt::temporal::Pieces;
use jiff::tz::TimeZone;
use likewise_api::length::Length;

/// A time as the user has written it.
#[derive(Clone, Debug)]
pub struct Moment {
    /// The text on the command line.
    pub text: String,
    form: Form,
}

#[derive(Clone, Copy, Debug)]
enum Form {
    Ago(Length),
    WithOffset(Timestamp),
    /// A date alone, which stands for the beginning of its day.
    Day(DateTime),
    /// A date and a time of day without an offset.
    Local(DateTime),
}

impl Moment {
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let local = || {
            let pieces = Pieces::parse(text)
                .ok()
                .filter(|pieces| pieces.time_zone_annotation().is_none())?;
            let at = |time| Form::Local(pieces.date().to_datetime(time));
            Some(pieces.time().map_or_else(|| Form::Day(pieces.date().into()), at))
        };
        let form = Length::parse(text).map(Form::Ago);
        let form = form.or_else(|| text.parse().ok().map(Form::WithOffset)).or_else(local);
        let form = form.ok_or(
            "use how long ago, such as 24h, a date such as 2026-03-01, or a time with an offset, such as 2026-03-01T08:15:00Z",
        )?;
        Ok(Self { text: text.to_owned(), form })
    }

    /// Whether the time is given as how long ago it was.
    #[must_use]
    pub const fn is_relative(&self) -> bool {
        matches!(self.form, Form::Ago(_))
    }

    /// The instant in a zone. Without a zone, a date is in UTC.
    ///
    /// # Errors
    /// If a time of day has neither an offset nor a zone, or the time is out of range.
    pub fn at(&self, now: Timestamp, zone: Option<&TimeZone>) -> Result<Timestamp, String> {
        let (text, or_utc) = (&self.text, zone.cloned().unwrap_or(TimeZone::UTC));
        let instant = match self.form {
            Form::Local(_) if zone.is_none() => {
                return Err(format!(
                    "{text} names no time zone; add an offset such as +01:00, or Z for UTC"
                ));
            }
            Form::Ago(length) => length.before(now, &or_utc),
            Form::WithOffset(instant) => Some(instant),
            Form::Day(time) | Form::Local(time) => or_utc.to_timestamp(time).ok(),
        };
        instant.ok_or_else(|| format!("{text} is too far from today; use a nearer time"))
    }
}

/// Whether a length of time has the unit `m`. That unit means minutes, but many users write it for months.
pub(crate) fn has_bare_m(text: &str) -> bool {
    text.split(|letter: char| !letter.is_alphabetic()).any(|unit| unit == "m")
}

/// Parses the time of a command that has no `--tz`.
///
/// These commands go back within a continuous backup, which covers days. So the unit `m` can't be meant as months.
pub(crate) fn instant(text: &str) -> Result<Timestamp, String> {
    Moment::parse(text)?.at(Timestamp::now(), None)
}

pub(crate) fn zone(name: &str) -> Result<TimeZone, &'static str> {
    TimeZone::get(name).map_err(|_| "use the name of a time zone, such as Europe/Berlin or UTC")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_zone_applies_to_each_time_that_has_no_offset() {
        let now = "2024-03-31T08:15:00Z".parse().unwrap();
        let berlin = zone("Europe/Berlin").unwrap();
        for (text, in_utc, in_berlin) in [
            ("2024-03-01", Some("2024-03-01T00:00:00Z"), "2024-02-29T23:00:00Z"),
            ("2024-07-01 08:15", None, "2024-07-01T06:15:00Z"),
            (
                "2024-03-01T08:15:00.5-05:00",
                Some("2024-03-01T13:15:00.5Z"),
                "2024-03-01T13:15:00.5Z",
            ),
            ("24h", Some("2024-03-30T08:15:00Z"), "2024-03-30T08:15:00Z"),
            ("1month", Some("2024-02-29T08:15:00Z"), "2024-02-29T09:15:00Z"),
        ] {
            let at =
                |zone| Moment::parse(text).unwrap().at(now, zone).ok().map(|at| at.to_string());
            assert_eq!(at(None).as_deref(), in_utc, "{text}");
            assert_eq!(at(Some(&berlin)).as_deref(), Some(in_berlin), "{text}");
        }
        for text in ["2024-02-30", "01-03-2024", "yesterday"] {
            assert!(Moment::parse(text).unwrap_err().contains("such as 2026-03-01"), "{text}");
        }
    }
}
