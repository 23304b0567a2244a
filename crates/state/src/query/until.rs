//! Queries by time that leave out likes which are dated to the future.
//!
//! Nodes of older releases know only the plain queries, so these have tags of their own.

use serde::{Deserialize, Serialize};

use super::all::Top;
use super::posts::History;
use super::{GlobalQuery, Query};
use crate::algebra::value::Time;
use crate::reads::scope::Scope;
use crate::reads::top::Ranking;
use crate::state::State;
use crate::storage::slot::Slots;

/// A query whose window of time ends now.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Until<Q> {
    /// The query.
    pub query: Q,
    /// The last second of the window, since 1970.
    pub now: u32,
}

impl<Q> Until<Q> {
    fn end(&self) -> Time {
        Time::new(self.now.max(1)).expect("it is not 0")
    }
}

impl Until<Top<'_>> {
    fn ranking(&self) -> Ranking<'_> {
        let Top { kind, since, prefix, limit } = self.query;
        let first = Ranking::first(Scope::new(prefix, kind), limit);
        Ranking { times: since.map(|since| since..=self.end()), ..first }
    }
}

impl Query for Until<Top<'_>> {
    type Answer = Vec<(String, u64)>;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        state.work_of_top(&self.ranking())
    }

    fn answer(&self, state: &State) -> Vec<(String, u64)> {
        state.top(&self.ranking())
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        self.ranking().answer_in(state, slots)
    }
}

impl GlobalQuery for Until<Top<'_>> {
    fn combine(&self, answers: Vec<Vec<(String, u64)>>) -> Vec<(String, u64)> {
        self.query.combine(answers)
    }
}

/// Steps of a [`History`]. Clients may ask for fewer, but another node for any number.
const HISTORY_STEPS_MAX: usize = 10_000;

impl Query for Until<History<'_>> {
    type Answer = Vec<u64>;

    fn work(&self, state: &State) -> u64 {
        self.query.work(state)
    }

    fn answer(&self, state: &State) -> Vec<u64> {
        let History { post, kind, since, step, steps } = self.query;
        let steps = steps.min(HISTORY_STEPS_MAX);
        let next = |start: &Time| Time::new(start.seconds().checked_add(step.max(1))?);
        // The step after the last one takes the later likes.
        let starts = Vec::from_iter(std::iter::successors(Some(since), next).take(steps + 1));
        let mut counts = state.history(post, kind.into(), &starts, self.end());
        counts.resize(steps, 0);
        counts
    }
}

post_query!(Until<History<'_>>, query.post);
