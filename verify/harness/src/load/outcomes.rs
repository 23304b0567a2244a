//! What the clients of a load have done and seen, and the checks of it.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::{Duration, Instant};

use crate::record::Record;
use crate::stock::{Rows, Stock};

/// The outcomes of all requests of a load.
#[derive(Debug, Default)]
pub struct Outcomes {
    /// The attempted and the acknowledged version of each like.
    pub record: Record,
    /// The acknowledged writes.
    pub clicks: Vec<Click>,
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

/// An acknowledged write.
#[derive(Debug)]
pub struct Click {
    pub(super) like: usize,
    pub(super) version: u32,
    /// The time from the request to the response.
    pub(super) time: Range<Instant>,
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
        self.assert_standing_except(stock, export, None);
    }

    /// Like [`Self::assert_standing`], but clicks during the time `unreplicated` may be lost. Returns how many likes had such a
    /// click as their last one, and how many of those have lost it.
    pub fn assert_standing_except(
        &self,
        stock: Stock,
        export: &Rows,
        unreplicated: Option<&Range<Instant>>,
    ) -> (usize, usize) {
        // The highest version of each like that was acknowledged outside of that time.
        let mut safe = Record::default();
        for Click { like, version, time } in &self.clicks {
            if unreplicated.is_none_or(|risk| time.end < risk.start || time.start > risk.end) {
                safe.acknowledged(*like, *version);
            }
        }
        let (mut wrong, mut at_risk, mut lost) = (Vec::new(), 0, 0);
        for (&like, sent) in &self.record.likes {
            let number = like as u64;
            let least = safe.of(like).acknowledged.max(stock.first_version(number));
            let version = export.row(number).version;
            at_risk += usize::from(least < sent.acknowledged);
            lost += usize::from(version < sent.acknowledged);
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
        (at_risk, lost)
    }
}

/// The number of lines, and the first of them.
fn summary(lines: &[String]) -> String {
    format!("{}\n{}", lines.len(), lines[..lines.len().min(12)].join("\n"))
}
