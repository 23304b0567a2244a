//! Queries by time that leave out likes which are dated to the future.
//!
//! Nodes of older releases know only the plain queries, so these have tags of their own.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use super::all::Top;
use super::posts::History;
use super::{GlobalQuery, Query};
use crate::algebra::value::Time;
use crate::state::State;

/// A query whose window of time ends now.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Until<Q> {
    /// The query.
    pub query: Q,
    /// The last second of the window, since 1970.
    pub now: u32,
}

impl<Q> Until<Q> {
    fn window(&self, since: Time) -> RangeInclusive<Time> {
        since..=Time::new(self.now.max(1)).expect("it is not 0")
    }
}

impl Query for Until<Top<'_>> {
    type Answer = Vec<(String, u64)>;

    fn work(&self, state: &State) -> u64 {
        let Top { kind, prefix, limit, .. } = self.query;
        state.work_of_top(kind, self.query.since.map(|it| self.window(it)), prefix, limit)
    }

    fn answer(&self, state: &State) -> Vec<(String, u64)> {
        let Top { kind, since, prefix, limit } = self.query;
        state.top(kind, since.map(|it| self.window(it)), prefix, limit)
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
        state.history(post, kind, self.window(since), step, steps.min(HISTORY_STEPS_MAX))
    }
}

post_query!(Until<History<'_>>, query.post);
