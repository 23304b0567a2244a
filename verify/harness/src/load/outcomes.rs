//! What the clients of a load have done and seen, and the checks of it.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::record::Record;
use crate::stock::{Rows, Stock};

/// The outcomes of all requests of a load.
#[derive(Debug, Default)]
pub struct Outcomes {
    /// The attempted and the acknowledged version of each like.
    pub record: Record,
    /// The number of acknowledged writes.
    pub clicks: usize,
    /// The number of requests, without retries.
    pub requests: u64,
    /// The requests of which all attempts failed.
    pub failures: Vec<String>,
    /// The responses with a count that went back, or with another version than a click without `seen` must make.
    pub stale: Vec<String>,
    /// The number of requests that failed at one node and succeeded at the next, by the first error.
    pub retried: BTreeMap<String, usize>,
    /// The number of linearizable requests that succeeded.
    pub linearizable: usize,
    /// The longest time until a response, including the retry.
    pub slowest: Duration,
}

impl Outcomes {
    /// Asserts that no request has failed, and that no response was stale.
    pub fn assert_undisturbed(&self) {
        let [failures, stale] = [&self.failures, &self.stale].map(|lines| summary(lines));
        assert!(
            self.failures.is_empty() && self.stale.is_empty(),
            "of {} requests\nfailed: {failures}\nstale: {stale}",
            self.requests
        );
    }

    /// Asserts that the last acknowledged click on each like stands, and that the other likes are those of the stock.
    pub fn assert_standing(&self, stock: Stock, export: &Rows) {
        let mut wrong = Vec::new();
        for (&like, sent) in &self.record.likes {
            let number = like as u64;
            let least = sent.acknowledged.max(stock.first_version(number));
            let version = export.row(number).version;
            if !(least..=sent.attempted).contains(&version) {
                wrong.push(format!("{:?} has version {version}: {sent:?}", stock.ids(number)));
            }
        }
        for (number, row) in export.iter() {
            let is_changed = row.version != stock.first_version(number);
            if is_changed && !self.record.likes.contains_key(&(number as usize)) {
                wrong.push(format!("{:?} had no click, and is {row:?}", stock.ids(number)));
            }
        }
        assert!(wrong.is_empty(), "wrong likes: {}", summary(&wrong));
    }
}

/// The number of lines, and the first of them.
fn summary(lines: &[String]) -> String {
    format!("{}\n{}", lines.len(), lines[..lines.len().min(12)].join("\n"))
}
