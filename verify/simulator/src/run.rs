//! One run of a seed, complete or with parts left out; and the search for a smaller run that still fails.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use crate::options::Options;
use crate::scenario::Scenario;
use crate::schedule::{Planned, schedule};
use crate::trace::Trace;
use crate::world::{Failure, Stats, World};

/// A run: a scenario, a seed, and what is left out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunSpec {
    /// The scenario.
    pub scenario: Scenario,
    /// The seed.
    pub seed: u64,
    /// The numbers of the faults that are injected; `None` for all.
    pub only: Option<Vec<usize>>,
    /// What is left out, by the names of [`Options::SIMPLIFICATIONS`].
    pub without: Vec<String>,
}

impl RunSpec {
    /// The complete run of a seed in a scenario.
    #[must_use]
    pub const fn new(scenario: Scenario, seed: u64) -> Self {
        Self { scenario, seed, only: None, without: Vec::new() }
    }

    /// The complete run of a seed in the default scenario.
    #[must_use]
    pub const fn seed(seed: u64) -> Self {
        Self::new(Scenario::Default, seed)
    }

    /// The options.
    #[must_use]
    pub fn options(&self) -> Options {
        let mut options = Options::of(self.scenario, self.seed);
        for name in &self.without {
            options.simplify(name);
        }
        options
    }

    /// The faults with their numbers.
    #[must_use]
    pub fn schedule(&self) -> Vec<(usize, Planned)> {
        // Drawn from the unchanged options, so that each fault keeps its number.
        let all = schedule(&Options::of(self.scenario, self.seed)).into_iter().enumerate();
        let is_in = |number: &usize| self.only.as_ref().is_none_or(|only| only.contains(number));
        all.filter(|(number, _)| is_in(number)).collect()
    }

    /// The command-line arguments that repeat this run.
    #[must_use]
    pub fn arguments(&self) -> String {
        let mut arguments = format!("--seed {}", self.seed);
        if self.scenario != Scenario::Default {
            arguments += &format!(" --scenario {}", self.scenario);
        }
        if let Some(only) = &self.only {
            let only: Vec<String> = only.iter().map(ToString::to_string).collect();
            arguments += &format!(
                " --only {}",
                if only.is_empty() { "none".into() } else { only.join(",") }
            );
        }
        if !self.without.is_empty() {
            arguments += &format!(" --without {}", self.without.join(","));
        }
        arguments
    }
}

/// Runs it.
///
/// # Errors
/// The first violation. A panic of the code under test is one too.
pub fn run(spec: &RunSpec, trace: Trace) -> (Result<Stats, Failure>, Trace) {
    let options = spec.options();
    // The faults of a scene or an upheaval may be about machines that are added in the run.
    let adds_machines = options.scene.is_some() || options.electorates.is_some();
    let machines = if adds_machines { usize::MAX } else { options.machines };
    let planned = spec.schedule().into_iter().map(|(_, planned)| planned);
    let planned = planned.filter(|planned| planned.fault.is_about_less_than(machines)).collect();
    let mut world = World::new(options, planned, trace);
    let result = catch_unwind(AssertUnwindSafe(|| world.run()));
    let at = world.time();
    let result = result.unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().cloned();
        let text = text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()));
        let detail = text.unwrap_or_else(|| "a panic without a message".to_owned());
        Err(Failure { check: "nothing panics", detail, at })
    });
    (result, world.into_trace())
}

/// Finds a smaller run that fails the same check, in at most `runs_max` runs. It leaves out faults first, in groups
/// and one by one, and then everything else that can be left out.
#[must_use]
pub fn shrink(spec: &RunSpec, failure: &Failure, runs_max: usize) -> (RunSpec, Failure) {
    let mut best = (spec.clone(), failure.clone());
    let mut runs = 0;
    let mut try_it = |best: &mut (RunSpec, Failure), smaller: RunSpec| {
        runs += 1;
        if runs > runs_max {
            return false;
        }
        let (result, _) = run(&smaller, Trace::hashing());
        let same = result.err().filter(|found| found.check == failure.check);
        let fails = same.is_some();
        if let Some(same) = same {
            *best = (smaller, same);
        }
        fails
    };
    let mut has_shrunk = true;
    while has_shrunk {
        has_shrunk = false;
        let mut only: Vec<usize> =
            best.0.schedule().into_iter().map(|(number, _)| number).collect();
        // Halves first, then smaller groups (A. Zeller's delta debugging).
        let mut piece = only.len().div_ceil(2);
        while piece > 0 {
            let mut at = 0;
            while at < only.len() {
                let mut fewer = only.clone();
                fewer.drain(at..(at + piece).min(only.len()));
                let smaller = RunSpec { only: Some(fewer.clone()), ..best.0.clone() };
                if try_it(&mut best, smaller) {
                    only = fewer;
                    has_shrunk = true;
                } else {
                    at += piece;
                }
            }
            piece /= 2;
        }
        for (name, _) in Options::SIMPLIFICATIONS {
            if best.0.without.iter().any(|known| known == name) {
                continue;
            }
            let mut smaller = best.0.clone();
            smaller.without.push((*name).to_owned());
            has_shrunk |= try_it(&mut best, smaller);
        }
    }
    best
}

/// The totals of many runs.
#[derive(Clone, Copy, Debug, Default)]
pub struct Totals {
    /// The number of runs.
    pub runs: u64,
    /// The sums of all statistics. The hash stands for the traces of all runs, in their order.
    pub stats: Stats,
    /// The longest time until all nodes had equal states.
    pub slowest: Duration,
}

/// The checks mean little if more than one history in this many is undecided.
const UNDECIDED_ONE_IN: u64 = 1_000;

impl Totals {
    /// Whether few enough histories are undecided.
    #[must_use]
    pub const fn is_decided(&self) -> bool {
        self.stats.undecided * UNDECIDED_ONE_IN <= self.stats.histories
    }

    /// Adds the statistics of a run.
    pub fn add(&mut self, run: &Stats) {
        self.runs += 1;
        let sum = &mut self.stats;
        self.slowest = self.slowest.max(run.converged_after);
        sum.simulated += run.simulated;
        sum.acknowledged += run.acknowledged;
        sum.faults += run.faults;
        add_each(&mut sum.faults_by_kind, run.faults_by_kind);
        sum.starts += run.starts;
        sum.overflows += run.overflows;
        sum.links_overflowed += run.links_overflowed;
        sum.rejected += run.rejected;
        sum.merged += run.merged;
        sum.put_off_syncs += run.put_off_syncs;
        sum.stalls += run.stalls;
        sum.snapshots += run.snapshots;
        sum.repairs += run.repairs;
        sum.transferred_slots += run.transferred_slots;
        sum.marked_down += run.marked_down;
        sum.rejoined += run.rejoined;
        sum.quorum_replies += run.quorum_replies;
        sum.histories += run.histories;
        sum.undecided += run.undecided;
        add_each(&mut sum.rounds, run.rounds);
        sum.timed_out += run.timed_out;
        sum.contended += run.contended;
        sum.paused_writes += run.paused_writes;
        sum.voters_wiped += run.voters_wiped;
        sum.pages_compared += run.pages_compared;
        sum.voters_rolled_back += run.voters_rolled_back;
        sum.voters_recovered += run.voters_recovered;
        sum.dropped_slots += run.dropped_slots;
        sum.replaced += run.replaced;
        sum.images += run.images;
        sum.plain_clicks += run.plain_clicks;
        sum.abandoned_clicks += run.abandoned_clicks;
        sum.marked_lags += run.marked_lags;
        sum.answered_bundles += run.answered_bundles;
        sum.failed_bundles += run.failed_bundles;
        sum.likes_due_at_joins += run.likes_due_at_joins;
        sum.changed_lists += run.changed_lists;
        sum.refused_lists += run.refused_lists;
        sum.undone_slips += run.undone_slips;
        sum.lines += run.lines;
        sum.hash = sum.hash.rotate_left(5).wrapping_add(run.hash);
    }
}

fn add_each<const N: usize>(sums: &mut [u64; N], more: [u64; N]) {
    sums.iter_mut().zip(more).for_each(|(sum, more)| *sum += more);
}
