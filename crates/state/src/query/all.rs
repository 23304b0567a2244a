//! Queries that each shard answers for the posts that it holds. A post is in one shard, so to combine the answers counts
//! nothing twice.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};

use super::{GlobalQuery, Query, SHORT_WORK_MAX};
use crate::algebra::id::UserId;
use crate::algebra::value::Time;
use crate::reads::like_list::LikeList;
use crate::reads::page::PageRequest;
use crate::reads::scope::{Scope, Total};
use crate::reads::top::{PastRanking, ScoreRanking, Scored};
use crate::state::State;
use crate::storage::slot::Slots;

/// How many likes a user has in a scope, and whether the user was erased.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct CountOfUser<'a>(#[serde(borrow)] pub UserId<'a>, #[serde(borrow)] pub Scope<'a>);

impl Query for CountOfUser<'_> {
    type Answer = (u64, bool);

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        state.work_of_user(self.0, self.1)
    }

    fn answer(&self, state: &State) -> (u64, bool) {
        (state.count_of_user(self.0, self.1), state.is_erased(self.0))
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        CountOfUser(self.0, self.1.within(slots)).answer(state)
    }
}

impl GlobalQuery for CountOfUser<'_> {
    fn combine(&self, answers: Vec<(u64, bool)>) -> (u64, bool) {
        let likes = answers.iter().map(|&(likes, _)| likes).sum();
        (likes, answers.iter().any(|&(_, is_erased)| is_erased))
    }
}

/// A page of the likes in a scope: those of one user, or of all.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PageOfScope<'a> {
    /// The scope.
    #[serde(borrow)]
    pub scope: Scope<'a>,
    /// The user.
    #[serde(borrow)]
    pub user: Option<UserId<'a>>,
    /// The page.
    pub page: PageRequest,
}

impl Query for PageOfScope<'_> {
    type Answer = LikeList;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        let before = match self.user {
            Some(user) => state.work_of_user(user, self.scope),
            // Any post of the scope may have to be sorted.
            None => state.work_of_scope_page(self.scope, &self.page) + SHORT_WORK_MAX + 1,
        };
        before.saturating_add(self.page.limit as u64 / 2)
    }

    fn answer(&self, state: &State) -> LikeList {
        match self.user {
            Some(user) => state.likes_of_user(user, self.scope, &self.page),
            None => state.likes_of_scope(self.scope, &self.page),
        }
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        PageOfScope { scope: self.scope.within(slots), ..self.clone() }.answer(state)
    }
}

impl GlobalQuery for PageOfScope<'_> {
    fn combine(&self, answers: Vec<LikeList>) -> LikeList {
        self.page.combine(&answers)
    }
}

impl Query for Scope<'_> {
    type Answer = Total;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        state.work_of_scope(*self)
    }

    fn answer(&self, state: &State) -> Total {
        state.total(*self)
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        state.total(self.within(slots))
    }
}

impl GlobalQuery for Scope<'_> {
    fn combine(&self, answers: Vec<Total>) -> Total {
        let mut sum = Total::default();
        for Total { posts, kinds } in answers {
            sum.posts += posts;
            for (kind, likes) in kinds {
                *sum.kinds.entry(kind).or_default() += likes;
            }
        }
        sum
    }
}

impl Query for ScoreRanking<'_> {
    type Answer = Vec<Scored>;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        state.work_of_top(self)
    }

    fn answer(&self, state: &State) -> Self::Answer {
        state.top_by_score(self)
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        state.top_by_score(&ScoreRanking { scope: self.scope.within(slots), ..self.clone() })
    }
}

impl GlobalQuery for ScoreRanking<'_> {
    fn combine(&self, answers: Vec<Self::Answer>) -> Self::Answer {
        let mut posts = Vec::from_iter(answers.into_iter().flatten());
        posts.sort_unstable_by(|one, other| {
            (Reverse(one.score), &one.post).cmp(&(Reverse(other.score), &other.post))
        });
        posts.truncate(self.limit);
        posts
    }
}

impl Query for PastRanking<'_> {
    type Answer = Vec<Scored>;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        // The search is always long, because it may have to read all times of any post.
        state.work_of_past(self) + SHORT_WORK_MAX + 1
    }

    fn answer(&self, state: &State) -> Self::Answer {
        state.top_of_past(self)
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        let scope = self.0.scope.within(slots);
        state.top_of_past(&PastRanking(ScoreRanking { scope, ..self.0.clone() }))
    }
}

impl GlobalQuery for PastRanking<'_> {
    fn combine(&self, answers: Vec<Self::Answer>) -> Self::Answer {
        self.0.combine(answers)
    }
}

/// How many likes the posts of a scope got in steps of any lengths.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct StepsOfScope<'a> {
    /// The scope.
    #[serde(borrow)]
    pub scope: Scope<'a>,
    /// When each step begins, in order.
    pub starts: Vec<Time>,
    /// The last second of the last step.
    pub end: Time,
}

impl Query for StepsOfScope<'_> {
    type Answer = Vec<u64>;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        state.work_of_history(self.scope, &self.starts)
    }

    fn answer(&self, state: &State) -> Vec<u64> {
        state.history_of_scope(self.scope, &self.starts, self.end)
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Vec<u64> {
        state.history_of_scope(self.scope.within(slots), &self.starts, self.end)
    }
}

impl GlobalQuery for StepsOfScope<'_> {
    fn combine(&self, answers: Vec<Vec<u64>>) -> Vec<u64> {
        let mut sums = vec![0; self.starts.len()];
        for answer in answers {
            sums.iter_mut().zip(answer).for_each(|(sum, likes)| *sum += likes);
        }
        sums
    }
}
