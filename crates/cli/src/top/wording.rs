//! Formats numbers and times for the terminal.

use std::time::Duration;

use likewise_api::wording::count;

/// Shown instead of an unknown value.
pub(super) const UNKNOWN: &str = "-";

/// A difference with its sign; empty if there is none.
pub(super) fn change(change: i64) -> String {
    match change {
        0 => String::new(),
        more @ 1.. => format!("+{}", count(more.unsigned_abs())),
        less => format!("-{}", count(less.unsigned_abs())),
    }
}

/// A rate per second.
pub(super) fn rate(rate: f64) -> String {
    match rate {
        0.0 => "0 /s".to_owned(),
        small if small < 10.0 => format!("{small:.1} /s"),
        large => format!("{} /s", count(large.round() as u64)),
    }
}

/// A rate in bytes per second.
pub(super) fn byte_rate(rate: f64) -> String {
    let (mut left, mut units) = (rate, ["B/s", "KiB/s", "MiB/s", "GiB/s"].iter());
    let mut unit = units.next().expect("there are four");
    while left >= 1024.0 {
        let Some(larger) = units.next() else { break };
        (left, unit) = (left / 1024.0, larger);
    }
    match *unit == "B/s" {
        true => format!("{left:.0} {unit}"),
        false => format!("{left:.1} {unit}"),
    }
}

/// A time in seconds as milliseconds.
pub(super) fn milliseconds(seconds: f64) -> String {
    let time = seconds * 1_000.0;
    match time {
        short if short < 10.0 => format!("{short:.2} ms"),
        long => format!("{} ms", count(long.round() as u64)),
    }
}

/// A time in seconds, with one decimal below ten unless it is a whole number.
pub(super) fn time(time: Duration) -> String {
    let seconds = time.as_secs_f64();
    match seconds {
        whole if whole.fract() == 0.0 => format!("{whole} s"),
        short if short < 10.0 => format!("{short:.1} s"),
        long => format!("{long:.0} s"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_a_readable_precision() {
        assert_eq!([0, 5, -1_000].map(change), ["", "+5", "-1,000"]);
        assert_eq!([0.0, 0.25, 12_345.6].map(rate), ["0 /s", "0.2 /s", "12,346 /s"]);
        assert_eq!([0.0, 1_536.0, 3e6].map(byte_rate), ["0 B/s", "1.5 KiB/s", "2.9 MiB/s"]);
        assert_eq!([0.000_12, 0.25, 30.0].map(milliseconds), ["0.12 ms", "250 ms", "30,000 ms"]);
        assert_eq!(
            [1_000, 250, 12_400].map(|ms| time(Duration::from_millis(ms))),
            ["1 s", "0.2 s", "12 s"]
        );
    }
}
