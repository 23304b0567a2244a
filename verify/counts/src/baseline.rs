//! The baseline: a text file with the number of instructions of each scenario.
//!
//! ```text
//! # Of rustc 1.95.0 (...), glibc 2.36, ...
//!       123456  state: 100 counts
//! ```

use std::collections::BTreeMap;
use std::fmt::Write;

/// The command that updates the file.
const UPDATE: &str = "LIKEWISE_BLESS=1 cargo run --release -p likewise-counts";

/// Precedes the toolchain in the file.
const TOOLCHAIN: &str = "# Of ";

/// The tolerance in per cent. A change elsewhere can affect which functions the compiler inlines. The same program always
/// takes the same number of instructions, apart from slight differences in the HTTP scenarios.
const TOLERANCE: f64 = 5.0;

/// How many times the instructions a scenario may take with ten times the likes.
const GROWTH_MAX: u64 = 2;

/// The instructions of each scenario.
#[derive(Default)]
pub(crate) struct Baseline {
    /// The tools that compiled and counted them.
    pub(crate) toolchain: String,
    counts: BTreeMap<String, u64>,
}

/// The result of a comparison.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// Within the tolerance.
    Same,
    /// Fewer instructions, with a hint to update the baseline.
    Faster(String),
    /// More instructions, or no baseline, with an error message.
    Failed(String),
}

/// An error message for each scenario `of 100,000` likes that takes too much more than the same one `of 10,000`.
pub(crate) fn check_growth(counts: &[(&str, u64)]) -> Vec<String> {
    let errors = counts.iter().filter_map(|&(name, count)| {
        let smaller = name.strip_suffix(", of 100,000")?.to_owned() + ", of 10,000";
        let &(_, before) = counts.iter().find(|&&(other, _)| other == smaller)?;
        (count > GROWTH_MAX * before).then(|| {
            format!("`{name}` takes {count} instructions, more than {GROWTH_MAX} times the {before} of 10,000: optimize it")
        })
    });
    errors.collect()
}

impl Baseline {
    /// Parses the file.
    pub(crate) fn read(text: &str) -> Result<Self, String> {
        let toolchain = text.lines().find_map(|line| line.strip_prefix(TOOLCHAIN));
        let toolchain = toolchain.unwrap_or_default().to_owned();
        let lines = text.lines().filter(|line| !line.starts_with('#'));
        let counts = lines.map(|line| {
            let parts = line.trim_start().split_once("  ");
            let count =
                parts.and_then(|(count, name)| Some((name.to_owned(), count.parse().ok()?)));
            count.ok_or_else(|| format!("invalid line `{line}`: run {UPDATE}"))
        });
        Ok(Self { toolchain, counts: counts.collect::<Result<_, _>>()? })
    }

    /// The content of a file with these counts.
    pub(crate) fn text(toolchain: &str, counts: &[(&str, u64)]) -> String {
        let mut text = format!("# Instructions of each scenario. Update them with `{UPDATE}`.\n");
        let _ = writeln!(text, "{TOOLCHAIN}{toolchain}");
        for (name, count) in counts {
            let _ = writeln!(text, "{count:>12}  {name}");
        }
        text
    }

    /// A row of the printed table.
    pub(crate) fn row(&self, name: &str, count: u64) -> String {
        let (before, change) = match self.counts.get(name) {
            Some(&before) => (before.to_string(), format!("{:+.2} %", change(before, count))),
            None => ("-".to_owned(), "new".to_owned()),
        };
        format!("{name:<58} {count:>12} {before:>12} {change:>10}")
    }

    /// Compares a scenario with the baseline.
    pub(crate) fn compare(&self, name: &str, count: u64) -> Verdict {
        let Some(&before) = self.counts.get(name) else {
            return Verdict::Failed(format!("`{name}` has no baseline: run {UPDATE}"));
        };
        let change = change(before, count);
        let now = format!(
            "`{name}` takes {count} instructions, {before} in the baseline ({change:+.1} %)"
        );
        if change > TOLERANCE {
            let or = "or accept the cost with";
            return Verdict::Failed(format!("{now}: optimize it, {or} {UPDATE}"));
        }
        if change < -TOLERANCE {
            return Verdict::Faster(format!("{now}: update the baseline with {UPDATE}"));
        }
        Verdict::Same
    }
}

/// The change of a count in per cent.
fn change(before: u64, now: u64) -> f64 {
    (now as f64 / before as f64 - 1.0) * 100.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn more_instructions_fail_and_fewer_suggest_a_new_baseline() {
        let text = Baseline::text("rustc 1", &[("state: one", 1_000), ("state: another", 7)]);
        let baseline = Baseline::read(&text).unwrap();
        assert_eq!(baseline.toolchain, "rustc 1");
        for (count, is_same) in [(1_049, true), (951, true), (1_051, false), (949, false)] {
            assert_eq!(baseline.compare("state: one", count) == Verdict::Same, is_same, "{count}");
        }
        let Verdict::Failed(slower) = baseline.compare("state: one", 1_100) else {
            panic!("a slower scenario passed")
        };
        for part in ["state: one", "1100", "1000", "+10.0 %", "LIKEWISE_BLESS=1"] {
            assert!(slower.contains(part), "{slower}");
        }
        assert!(matches!(baseline.compare("state: one", 900), Verdict::Faster(_)));
        assert!(baseline.row("state: another", 14).ends_with("+100.00 %"));
    }

    #[test]
    fn a_scenario_without_a_baseline_fails() {
        assert!(matches!(Baseline::default().compare("state: one", 1), Verdict::Failed(_)));
    }

    #[test]
    fn a_merge_conflict_in_the_baseline_is_an_error() {
        let error = Baseline::read("<<<<<<< ours\n").err();
        assert!(error.is_some_and(|error| error.contains("LIKEWISE_BLESS=1")));
    }

    #[test]
    fn ten_times_the_likes_may_take_twice_the_instructions() {
        let check = |count| check_growth(&[("a, of 10,000", 100), ("a, of 100,000", count)]).len();
        assert_eq!((check(200), check(201)), (0, 1));
    }
}
