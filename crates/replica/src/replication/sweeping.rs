//! Does the work that deletions leave in the state, one step in each turn. So other likes wait for a step at most.
//! While users click, the sweep also [rests](super::pace) between its steps.
//!
//! A client who erases a user is answered when the likes are gone, and is told how many they were.

use std::time::Duration;

use likewise_state::state::State;
use likewise_state::state::entry_ref::EntryRef;
use likewise_state::state::sweep::{Erased, SweepDue};

use crate::limits::{EMPTY_KINDS_TIME, ERASURE_RESTING_TIME_MAX, SWEEP_STEP};
use crate::replication::pending_copies::FirstRun;
use crate::replication::runtime::{Runtime, Steps};
use crate::replication::shared_batch::Merged;
use crate::request::id::Origin;
use crate::request::memory::Memory;
use crate::request::write::Outcome;

/// The progress of [`State::sweep`] at one replica.
#[derive(Default)]
pub(crate) struct Sweeping {
    steps: Steps,
    /// Since when some request has been waiting.
    waiting_since: Option<Duration>,
    /// When the state looks again at what had to wait.
    later: Option<Duration>,
    /// Requests whose last write erases a user, each with the floor if the request has raised it.
    waiting: Vec<(Origin, Merged, Option<EntryRef>)>,
}

impl Sweeping {
    /// Keeps a request until its erasure is done. A request that repeats an erasure has raised no floor, so it waits
    /// until all erasures are done.
    pub(crate) fn wait(&mut self, origin: Origin, merged: Merged, floor: Option<EntryRef>) {
        self.waiting.push((origin, merged, floor));
    }

    pub(crate) const fn waiting(&self) -> usize {
        self.waiting.len()
    }

    /// The waiting requests that will also wait for copies, each with its outcomes.
    pub(super) fn first_runs(&self) -> impl Iterator<Item = (&FirstRun, &[Outcome])> {
        self.waiting.iter().filter_map(|(_, merged, _)| {
            let first_run = merged.unconfirmed.as_ref()?.first_run.as_ref()?;
            Some((first_run, &merged.outcomes[..]))
        })
    }

    /// Does a step if one is due, and returns the requests that need not wait any more.
    #[inline]
    pub(crate) fn advance(&mut self, memory: Memory, runtime: &Runtime) -> Vec<(Origin, Merged)> {
        if self.waiting.is_empty() && runtime.state.sweep_due() == SweepDue::Never {
            self.later = None;
            return Vec::new();
        }
        self.step(memory, runtime)
    }

    fn step(&mut self, memory: Memory, runtime: &Runtime) -> Vec<(Origin, Merged)> {
        let &Runtime { ref state, now, .. } = runtime;
        if self.later.take_if(|later| *later <= now).is_some() {
            state.forget_kinds();
        }
        self.later.get_or_insert(now + EMPTY_KINDS_TIME);
        let mut done = Vec::new();
        if state.sweep_due() == SweepDue::Now && self.steps.take(runtime) {
            for Erased { floor, likes } in self.sweep_and_plan_rest(memory, runtime) {
                let finished = self.waiting.extract_if(.., |(.., raised)| *raised == Some(floor));
                for (origin, mut merged, _) in finished {
                    if let Some(Ok(erasure)) = merged.outcomes.last_mut() {
                        erasure.likes = likes;
                    }
                    done.push((origin, merged));
                }
            }
        }
        if !state.is_erasing() {
            done.extend(self.waiting.drain(..).map(|(origin, merged, _)| (origin, merged)));
        }
        self.waiting_since = (!self.waiting.is_empty()).then(|| self.waiting_since.unwrap_or(now));
        done
    }

    fn sweep_and_plan_rest(&mut self, memory: Memory, runtime: &Runtime) -> Vec<Erased> {
        let &Runtime { ref state, now, pace, .. } = runtime;
        let (erased, rested_at) = pace.step(now, || state.sweep(SWEEP_STEP));
        let is_urgent = memory != Memory::Available
            || self.waiting_since.is_some_and(|since| now >= since + ERASURE_RESTING_TIME_MAX);
        if pace.has_clicks(now) && !is_urgent {
            self.steps.rest_until(rested_at);
        }
        erased
    }

    /// When [`Self::advance`] has something to do.
    #[inline]
    pub(crate) fn next_deadline(&self, state: &State) -> Option<Duration> {
        match state.sweep_due() {
            SweepDue::Now => Some(self.steps.next_at()),
            SweepDue::Later => Some(self.later.unwrap_or_default()),
            SweepDue::Never => None,
        }
    }
}
