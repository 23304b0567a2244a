//! The best posts of a period that has ended, by one pass over the posts that were liked since its start.
//!
//! The [ladders](crate::indexes::ladders) bound the likes from a time until now, which says little about such a period. So this
//! search neither reads nor changes a tree, and the rankings of current periods never wait for it.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use super::search::Search;
use super::{ScoreRanking, Scored};
use crate::algebra::value::Time;
use crate::indexes::bounds::Bound;
use crate::indexes::leaderboards::Board;
use crate::reads::scope::FEW_POSTS;
use crate::state::State;
use crate::storage::likers::Likers;
use crate::storage::posts::Posts;
use crate::storage::slot::{PostRef, SLOTS};

/// A ranking whose period has ended. Its answer is that of the [`ScoreRanking`], and only the search differs.
///
/// A state has no clock, so the node that has the request tells the two apart.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PastRanking<'a>(#[serde(borrow)] pub ScoreRanking<'a>);

impl ScoreRanking<'_> {
    /// What the bound of a post has to reach if the post has this many likes in the period.
    fn least_in_period(&self, likes: u64) -> Bound {
        let newest = self.times.as_ref().map(|times| *times.start());
        Bound { newest, ..self.least(0, likes) }
    }
}

impl State {
    /// The posts of a ranking of a past period, with their likes and their scores.
    #[must_use]
    pub fn top_of_past(&self, PastRanking(ranking): &PastRanking<'_>) -> Vec<Scored> {
        let mut search = Search::new(&self.store, ranking, ranking.limit, &Board::default());
        let work = || self.work_to_reach(ranking.least_in_period(1));
        let few = self.posts_in(ranking.scope.prefix, FEW_POSTS);
        match few.or_else(|| self.candidates_of(ranking, work)) {
            Some(posts) => search.for_each_of(&posts, Search::offer_past),
            None => search.in_runs(),
        }
        search.offer_huge_with(count);
        search.best.first(ranking.limit)
    }

    /// About how many posts [`Self::top_of_past`] reads at most.
    #[must_use]
    pub fn work_of_past(&self, PastRanking(ranking): &PastRanking<'_>) -> u64 {
        match self.posts_in(ranking.scope.prefix, FEW_POSTS) {
            Some(posts) => posts.len() as u64,
            None => self.work_to_reach(ranking.least_in_period(1)),
        }
    }
}

impl Search<'_> {
    /// Reads the posts that were liked since the start of the period.
    fn in_runs(&mut self) {
        let (store, ranking) = (self.store, self.ranking);
        let mut runs = Vec::new();
        for slot in (0..SLOTS).filter(|&slot| ranking.scope.reaches(slot)) {
            let mut least = ranking.least_in_period(self.best.likes_min());
            store.slots[slot].read().bounds.search(&mut least, &mut |run, _| runs.push(run));
            // The slot is locked for a few posts at a time, because writers wait for it.
            for run in runs.drain(..) {
                let posts = &store.slots[slot].read().posts;
                run.clone().for_each(|number| posts.prefetch(number));
                run.for_each(|number| self.offer_past(posts, PostRef::new(slot, number)));
            }
        }
    }

    /// Offers a record, unless it has too few likes of all times. That number is known without reading any time.
    fn offer_past(&mut self, posts: &Posts, post: PostRef) {
        let likes_min = self.best.likes_min();
        let mut likes = 0;
        self.for_each_kind(posts, post, likes_min, |likers| likes += likers.count());
        if likes >= likes_min {
            self.offer_with(posts, post, count);
        }
    }
}

/// Reading the times of a post once is faster than sorting them, and a past period is seldom asked for again.
fn count(likers: Likers<'_>, times: &RangeInclusive<Time>) -> u64 {
    likers.count_by_reading(times)
}
