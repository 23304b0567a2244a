//! Times in requests and answers, as RFC 3339 has them: `2026-03-01T08:15:00Z`.

use std::fmt;

use jiff::Timestamp;
use jiff::tz::Offset;
use likewise_state::value::Time;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// When a user liked a post.
///
/// Release builds don't optimize this crate. Parsing and printing are inline, so that their callers optimize them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct At(pub Time);

impl At {
    /// Parses a time with `Z` or any other offset. Fractions of a second are dropped.
    #[inline]
    pub fn parse(text: &str) -> Result<Self, String> {
        let invalid =
            |why: &str| format!("{text:?} is not a time{why}; write it like 2026-03-01T08:15:00Z");
        let time: Timestamp = text.parse().map_err(|_| invalid(""))?;
        let seconds = u32::try_from(time.as_second()).ok().and_then(Time::new);
        seconds.map(Self).ok_or_else(|| invalid(" after 1970-01-01T00:00:00Z and before 2106"))
    }

    /// The time as text. Lists have one for each like, so this avoids the slower formatting of the standard library.
    #[inline]
    #[must_use]
    pub fn to_ascii(self) -> [u8; 20] {
        let time = Timestamp::from_second(self.0.seconds().into());
        let time = Offset::UTC.to_datetime(time.expect("32 bits of seconds fit"));
        let (century, year) = ((time.year() / 100) as i8, (time.year() % 100) as i8);
        let mut text = *b"0000-00-00T00:00:00Z";
        let numbers =
            [century, year, time.month(), time.day(), time.hour(), time.minute(), time.second()];
        for (at, number) in [0, 2, 5, 8, 11, 14, 17].into_iter().zip(numbers) {
            text[at] += number.unsigned_abs() / 10;
            text[at + 1] += number.unsigned_abs() % 10;
        }
        text
    }
}

impl fmt::Display for At {
    #[inline]
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(str::from_utf8(&self.to_ascii()).expect("a time is ASCII"))
    }
}

impl Serialize for At {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for At {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = std::borrow::Cow::<'de, str>::deserialize(deserializer)?;
        Self::parse(&text).map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_time_is_written_as_the_library_writes_it() {
        for seconds in (1..u32::MAX).step_by(100_003).chain([u32::MAX]) {
            let expected = Timestamp::from_second(seconds.into()).unwrap().to_string();
            assert_eq!(At(Time::new(seconds).unwrap()).to_string(), expected);
        }
    }

    #[test]
    fn a_time_is_read_with_any_offset_and_written_in_utc() {
        for (text, expected) in [
            ("2026-03-01T08:15:00Z", Ok("2026-03-01T08:15:00Z")),
            ("2026-03-01T10:15:00.999+02:00", Ok("2026-03-01T08:15:00Z")),
            ("2026-03-01 08:15:00+00", Ok("2026-03-01T08:15:00Z")),
            ("1970-01-01T00:00:00Z", Err("after 1970-01-01T00:00:00Z and before 2106")),
            ("2106-02-08T00:00:00Z", Err("after 1970-01-01T00:00:00Z and before 2106")),
            ("2026-03-01", Err("write it like")),
            ("yesterday", Err("write it like")),
        ] {
            match (At::parse(text).map(|at| at.to_string()), expected) {
                (Ok(found), Ok(expected)) => assert_eq!(found, expected, "{text}"),
                (Err(found), Err(expected)) => assert!(found.contains(expected), "{text}: {found}"),
                (found, _) => panic!("{text}: {found:?}"),
            }
        }
    }
}
