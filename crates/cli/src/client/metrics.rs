//! The samples in the text of `/metrics`.

use prometheus_parse::{Sample, Scrape, Value};

/// The maximum number of lines. A node has a few hundred, and a few more per peer; further ones are ignored.
const LINES_MAX: usize = 20_000;

/// All samples of a text, each with its number. Invalid lines are skipped.
pub fn samples(text: &str) -> impl Iterator<Item = (Sample, f64)> {
    // Without the comments that declare the types, each bucket of a histogram is a sample of its own.
    let lines = text.lines().take(LINES_MAX).filter(|line| !line.starts_with('#'));
    let scrape =
        Scrape::parse(lines.map(|line| Ok(line.to_owned()))).expect("no line fails to be read");
    scrape.samples.into_iter().filter_map(|sample| match sample.value {
        Value::Untyped(number) => Some((sample, number)),
        _ => None,
    })
}
