//! The posts with the most likes.
//!
//! | query | candidates |
//! |---|---|
//! | with the prefix of a few posts | those in its [scope](crate::indexes::scopes) |
//! | with a period | those that the [ladders](crate::indexes::ladders) show to have enough likes in it: see `period` |
//! | any other, the first time, and later pages | those that the [bounds](crate::indexes::bounds) show to have enough likes |
//! | from then on | those on its [board](crate::indexes::leaderboards), and those that have changed since |
//!
//! Bounds know the likes of single kinds. So a search for the sum of several reads all posts that may have these kinds.

use std::cmp::Reverse;
use std::ops::RangeInclusive;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use self::search::Search;
use crate::algebra::value::Time;
use crate::indexes::bounds::Bound;
use crate::indexes::leaderboards::{Board, BoardKey};
use crate::reads::history::TIMES;
use crate::reads::scope::{FEW_POSTS, Scope};
use crate::state::State;
use crate::storage::slot::{PostRef, SLOTS};

mod search;
mod period;

/// Reading a post of a scope takes as long as passing this many in a slot.
const SCOPE_COST: u64 = 16;

/// A page of the posts with the most likes. Posts with equal counts are sorted by id.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Ranking<'a> {
    /// The posts, and the kinds whose likes are added up.
    #[serde(borrow)]
    pub scope: Scope<'a>,
    /// Only likes at these times count.
    pub times: Option<RangeInclusive<Time>>,
    /// The last post of the page before, and its likes.
    pub after: Option<(&'a str, u64)>,
    /// How many posts.
    pub limit: usize,
}

impl<'a> Ranking<'a> {
    /// The first posts of a scope, by their likes of all times.
    #[must_use]
    pub const fn first(scope: Scope<'a>, limit: usize) -> Self {
        Self { scope, times: None, after: None, limit }
    }

    /// The key of its board, if it can have one. A board has more posts than a query asks for, so that it lasts while some lose
    /// their likes.
    fn board_key(&self) -> Option<BoardKey> {
        let len = self.limit.clamp(16, usize::MAX / 8).next_power_of_two() * 2;
        self.after.is_none().then(|| (self.scope.key(), len))
    }

    /// Whether a post with so many likes comes after the page before.
    fn is_after_cursor(&self, likes: u64, id: &str) -> bool {
        self.after.is_none_or(|(last, most)| (Reverse(likes), id) > (Reverse(most), last))
    }

    /// What the bound of a post has to reach if it has changed since an epoch, and has this many likes.
    fn least(&self, epoch: u64, likes: u64) -> Bound {
        let likes = if self.scope.kinds.one().is_some() { likes as u32 } else { 0 };
        Bound { likes, ..self.scope.changed_since(epoch) }
    }
}

impl State {
    /// The posts of a ranking, with their likes.
    #[must_use]
    pub fn top(&self, ranking: &Ranking<'_>) -> Vec<(String, u64)> {
        let leaderboards = &self.store.leaderboards;
        let limit = ranking.limit;
        let search = |len, board: &Board| Search::new(&self.store, ranking, len, board);
        if let Some(few) = self.posts_in(ranking.scope.prefix, FEW_POSTS) {
            return search(limit, &Board::default()).in_scope(&few).finish(limit, 0).0;
        }
        if let Some(times) = &ranking.times {
            return self.best_of_period(ranking, times).finish(limit, 0).0;
        }
        let first = |len| match self.candidates_of(ranking, || self.totals().posts) {
            Some(posts) => search(len, &Board::default()).in_scope(&posts),
            None => search(len, &Board::default()).in_slots(&Board::default()),
        };
        let Some(key) = ranking.board_key() else { return first(limit).finish(limit, 0).0 };
        let epoch = self.store.epoch.begin_next();
        let updated = leaderboards.get(&key).map(|board| search(key.1, &board).in_slots(&board));
        // If posts on the board have lost likes, a post below its cut may belong to the answer. Then the search starts again.
        let best = updated.filter(|best| best.has(limit)).unwrap_or_else(|| first(key.1));
        let (top, board) = best.finish(limit, epoch);
        let bytes = size_of_val(board.posts.as_slice());
        leaderboards.put(key, Arc::new(board), epoch, bytes);
        top
    }

    /// The work of [`Self::top`]. O(a 64th of it).
    #[must_use]
    pub fn work_of_top(&self, ranking: &Ranking<'_>) -> u64 {
        if let Some(posts) = self.posts_in(ranking.scope.prefix, FEW_POSTS) {
            let sorting = ranking.times.as_ref().map_or(0, |_| self.work_of_huge(&posts, ranking));
            return posts.len() as u64 + sorting;
        }
        if let Some(times) = &ranking.times {
            return self.work_of_period(ranking, times);
        }
        let board = ranking.board_key().and_then(|key| self.store.leaderboards.get(&key));
        let board = board.unwrap_or_default();
        // Even the shortest search locks each slot.
        SLOTS as u64 + self.work_to_reach(ranking.least(board.epoch, board.likes_min()))
    }

    /// The work to read the times of the huge posts among these.
    fn work_of_huge(&self, scope: &[PostRef], ranking: &Ranking<'_>) -> u64 {
        let mut likes = 0;
        for post in scope {
            let posts = &self.store.slots[post.slot()].read().posts;
            let kinds = posts.select(&self.store.ids, Some(post.number), ranking.scope.kinds);
            likes += kinds
                .filter(|kind| kind.likers.are_huge())
                .map(|kind| kind.likers.count())
                .sum::<u64>();
        }
        likes / TIMES
    }

    /// The posts that can have the prefix, if reading them is less than the `work` of a search of the slots.
    fn candidates_of(
        &self,
        ranking: &Ranking<'_>,
        work: impl FnOnce() -> u64,
    ) -> Option<Vec<PostRef>> {
        let prefix = Some(ranking.scope.prefix).filter(|prefix| !prefix.is_empty())?;
        self.posts_in(prefix, (work() / SCOPE_COST) as usize)
    }
}
