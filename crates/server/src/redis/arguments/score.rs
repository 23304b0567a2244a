//! Scores: the times of likes in seconds since 1970. Clients send them as floating-point numbers.

use likewise_state::by_time::Times;
use likewise_state::value::{Time, Value};

use crate::redis::protocol::reply::Replies;
use crate::redis::session::CommandError;

/// Parses the score of a new like. Fractions of a second are dropped.
pub(crate) fn time(score: &[u8]) -> Result<Time, CommandError> {
    let score = float(score).ok_or("ERR value is not a valid float")?;
    let seconds = score.floor();
    if seconds > f64::from(u32::MAX) {
        return Err(format!(
            "ERR the score {score} is too large: use the time of the like in seconds since 1970, not in milliseconds"
        )
        .into());
    }
    // The conversion turns negative numbers into 0.
    Time::new(seconds as u32).ok_or_else(|| {
        format!(
            "ERR the score {score} is too small: use the time of the like in seconds since 1970, or SADD for a like \
             that is given now"
        )
        .into()
    })
}

/// Parses the smallest and the largest score of a range. A bound that starts with `(` is not part of it.
pub(crate) fn times(min: &[u8], max: &[u8]) -> Result<Times, CommandError> {
    let bound = |text: &[u8]| {
        let exclusive = text.strip_prefix(b"(");
        let score = float(exclusive.unwrap_or(text)).ok_or("ERR min or max is not a float")?;
        Ok::<_, CommandError>((score, exclusive.is_some()))
    };
    let first = match bound(min)? {
        (score, true) => score.floor() + 1.0,
        (score, false) => score.ceil(),
    };
    let last = match bound(max)? {
        (score, true) => score.ceil() - 1.0,
        (score, false) => score.floor(),
    };
    if first > f64::from(u32::MAX) || last < 0.0 {
        return Ok(Time::new(1)..=None);
    }
    // The conversion returns the nearest number that fits.
    Ok(Time::new(first as u32)..=Time::new(last as u32))
}

/// The score of a like. It is 0 if the time is unknown.
pub(crate) fn of(at: Option<Time>) -> u32 {
    at.map_or(0, Time::seconds)
}

/// Writes the score of a member, or a null if there is none.
#[inline]
pub(crate) fn write(replies: &mut Replies, value: Value) {
    if value.liked() {
        replies.score(of(value.at()));
    } else {
        replies.nothing();
    }
}

/// Parses a number as Redis does, except for hexadecimal ones.
fn float(text: &[u8]) -> Option<f64> {
    std::str::from_utf8(text).ok()?.parse().ok().filter(|number: &f64| !number.is_nan())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_score_is_a_time_in_whole_seconds() {
        for (score, expected) in [
            ("1", Ok(1)),
            ("1772352900.9", Ok(1_772_352_900)),
            ("1.7723529e9", Ok(1_772_352_900)),
            ("4294967295.5", Ok(u32::MAX)),
            ("4294967296", Err("not in milliseconds")),
            ("1772352900000", Err("the score 1772352900000 is too large")),
            ("+inf", Err("the score inf is too large")),
            ("0", Err("the score 0 is too small")),
            ("0.5", Err("too small")),
            ("-5", Err("the score -5 is too small")),
            ("", Err("not a valid float")),
            ("nan", Err("not a valid float")),
            (" 1", Err("not a valid float")),
        ] {
            match (time(score.as_bytes()), expected) {
                (Ok(at), Ok(expected)) => assert_eq!(at.seconds(), expected, "{score}"),
                (Err(error), Err(expected)) => assert!(error.contains(expected), "{error}"),
                (found, _) => panic!("{score}: {found:?}"),
            }
        }
    }

    #[test]
    fn bounds_include_the_whole_seconds_between_them() {
        for (min, max, first, last) in [
            ("-inf", "+inf", 0, u32::MAX),
            ("2", "4", 2, 4),
            ("(2", "(4", 3, 3),
            ("1.5", "4.5", 2, 4),
            ("(1.5", "(4.5", 2, 4),
            ("(-1", "1e12", 0, u32::MAX),
        ] {
            let found = times(min.as_bytes(), max.as_bytes()).unwrap();
            assert_eq!(found, Time::new(first)..=Time::new(last), "{min} {max}");
        }
        for (min, max) in [("5", "4"), ("(4", "4"), ("-5", "-1"), ("1e12", "inf"), ("0", "(0")] {
            assert!(times(min.as_bytes(), max.as_bytes()).unwrap().is_empty(), "{min} {max}");
        }
        for (min, max) in [("a", "1"), ("1", "("), ("", "1"), ("[1", "2"), ("nan", "1")] {
            assert_eq!(
                times(min.as_bytes(), max.as_bytes()).unwrap_err(),
                "ERR min or max is not a float"
            );
        }
    }
}
