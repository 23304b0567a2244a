//! Times in requests and answers, as RFC 3339 has them: `2026-03-01T08:15:00Z`.

use std::fmt;

use jiff::Timestamp;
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
        seconds.map(Self).ok_or_else(|| invalid(" between 1970 and 2106"))
    }
}

impl fmt::Display for At {
    #[inline]
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = Timestamp::from_second(self.0.seconds().into());
        time.expect("32 bits of seconds fit").fmt(f)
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
    fn a_time_is_read_with_any_offset_and_written_in_utc() {
        for (text, expected) in [
            ("2026-03-01T08:15:00Z", Ok("2026-03-01T08:15:00Z")),
            ("2026-03-01T10:15:00.999+02:00", Ok("2026-03-01T08:15:00Z")),
            ("2026-03-01 08:15:00+00", Ok("2026-03-01T08:15:00Z")),
            ("1970-01-01T00:00:00Z", Err("between 1970 and 2106")),
            ("2106-02-08T00:00:00Z", Err("between 1970 and 2106")),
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
