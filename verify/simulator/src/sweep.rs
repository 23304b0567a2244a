//! A sweep: many runs, with a result that doesn't depend on the number of threads.
//!
//! Seeds start in order, and their results are processed in order: the result of a run that finishes early waits for
//! those of lower seeds. So the first reported failure is that of the lowest seed, not that of the fastest thread. No
//! seed starts after enough runs have failed. Results beyond the last reported failure are dropped.

use std::collections::{BTreeMap, VecDeque};

use crate::run::Totals;
use crate::world::{Failure, Stats};

/// A sweep of seeds.
#[derive(Debug)]
pub struct Sweep<Seeds> {
    /// The seeds that are still to start, in ascending order.
    seeds: Seeds,
    failures_max: usize,
    /// How many runs have failed, reported or not.
    failed: usize,
    /// The seeds that have started and have no processed result, the lowest first.
    started: VecDeque<u64>,
    /// Results that wait for those of lower seeds.
    early: BTreeMap<u64, Result<Stats, Failure>>,
    sum: Totals,
    failures: Vec<(u64, Failure)>,
}

impl<Seeds: Iterator<Item = u64>> Sweep<Seeds> {
    /// A sweep over ascending seeds, which ends after `failures_max` failures.
    #[must_use]
    pub fn new(seeds: Seeds, failures_max: usize) -> Self {
        Self {
            seeds,
            failures_max,
            failed: 0,
            started: VecDeque::new(),
            early: BTreeMap::new(),
            sum: Totals::default(),
            failures: Vec::new(),
        }
    }

    /// The next seed to run, if there is one.
    pub fn next_seed(&mut self) -> Option<u64> {
        if self.failed >= self.failures_max {
            return None;
        }
        let seed = self.seeds.next()?;
        self.started.push_back(seed);
        Some(seed)
    }

    /// Takes the result of a seed. Returns the failures that can be reported now.
    pub fn ended(&mut self, seed: u64, result: Result<Stats, Failure>) -> &[(u64, Failure)] {
        self.failed += usize::from(result.is_err());
        self.early.insert(seed, result);
        let reported = self.failures.len();
        while self.failures.len() < self.failures_max {
            let Some(&lowest) = self.started.front() else { break };
            let Some(result) = self.early.remove(&lowest) else { break };
            match result {
                Ok(stats) => self.sum.add(&stats),
                Err(failure) => self.failures.push((lowest, failure)),
            }
            self.started.pop_front();
        }
        &self.failures[reported..]
    }

    /// The totals of the successful runs.
    #[must_use]
    pub const fn totals(&self) -> &Totals {
        &self.sum
    }

    /// The reported failures, lowest seed first.
    #[must_use]
    pub fn failures(&self) -> &[(u64, Failure)] {
        &self.failures
    }
}
