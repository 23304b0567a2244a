//! The best posts: those with the most likes, or with the highest score, which is one count minus another.
//!
//! | query | candidates |
//! |---|---|
//! | with the prefix of a few posts | those in its [scope](crate::indexes::scopes) |
//! | with a period that has ended | those that the [bounds](crate::indexes::bounds) show to be liked since its start: see `past` |
//! | with a period until now | those that the [ladders](crate::indexes::ladders) show to have enough likes in it: see `period` |
//! | any other, the first time, and later pages | those that the [bounds](crate::indexes::bounds) show to have enough likes |
//! | from then on | those on its [board](crate::indexes::leaderboards), and those that have changed since |
//!
//! Bounds know the likes of single kinds. So a search for the sum of several reads all posts that may have these kinds.
//!
//! No score is above the post's likes, so the same indexes bound a search by score. If the best scores are zero or less, they
//! exclude no post, and the search reads all posts. It then locks one slot at a time, as every search does.

use std::cmp::Reverse;
use std::ops::RangeInclusive;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub use self::past::PastRanking;
use self::search::{Candidates, Search};
use crate::algebra::id::Kinds;
use crate::algebra::value::Time;
use crate::indexes::bounds::Bound;
pub use crate::indexes::leaderboards::Scored;
use crate::indexes::leaderboards::{Board, BoardKey};
use crate::reads::history::TIMES;
use crate::reads::scope::{FEW_POSTS, Scope};
use crate::state::State;
use crate::storage::slot::{PostRef, SLOTS};

mod search;
mod period;
mod past;

/// Reading a post of a scope takes as long as passing this many in a slot.
const SCOPE_COST: u64 = 16;

/// A page of the posts with the most likes. Posts with equal counts are sorted by id.
///
/// It is a [`ScoreRanking`] in which nothing counts against a post. To ask another node, use [`Self::by_score`].
#[derive(Clone, Debug)]
pub struct Ranking<'a> {
    /// The posts, and the kinds whose likes are added up.
    pub scope: Scope<'a>,
    /// Only likes at these times count.
    pub times: Option<RangeInclusive<Time>>,
    /// The last post of the page before, and its likes.
    pub after: Option<(&'a str, u64)>,
    /// How many posts.
    pub limit: usize,
}

/// A page of the posts with the highest scores. Posts with equal scores are sorted by id. A post is listed only if a like
/// counts for it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ScoreRanking<'a> {
    /// The posts, and the kinds whose likes count for a post.
    #[serde(borrow)]
    pub scope: Scope<'a>,
    /// The kinds whose likes count against a post. They never count for it, even if the scope has them.
    #[serde(borrow)]
    pub minus: Option<Kinds<'a>>,
    /// Only likes at these times count, both for and against a post.
    pub times: Option<RangeInclusive<Time>>,
    /// The last post of the page before, and its score.
    pub after: Option<(&'a str, i64)>,
    /// How many posts.
    pub limit: usize,
}

impl<'a> Ranking<'a> {
    /// The first posts of a scope, by their likes of all times.
    #[must_use]
    pub const fn first(scope: Scope<'a>, limit: usize) -> Self {
        Self { scope, times: None, after: None, limit }
    }

    /// The same page, as a ranking by score.
    #[must_use]
    pub fn by_score(&self) -> ScoreRanking<'a> {
        let Self { scope, ref times, after, limit } = *self;
        let after = after.map(|(post, likes)| (post, i64::try_from(likes).unwrap_or(i64::MAX)));
        ScoreRanking { scope, minus: None, times: times.clone(), after, limit }
    }
}

impl ScoreRanking<'_> {
    /// The key of its board, if it can have one. A board has more posts than a query asks for, so that it lasts while some lose
    /// their likes.
    fn board_key(&self) -> Option<BoardKey> {
        let len = self.limit.clamp(16, usize::MAX / 8).next_power_of_two() * 2;
        let minus = self.minus.map(|minus| minus.as_str().to_owned());
        self.after.is_none().then(|| (self.scope.key(), minus, len))
    }

    /// Whether a post with this score comes after the page before.
    fn is_after_cursor(&self, score: i64, id: &str) -> bool {
        self.after.is_none_or(|(last, most)| (Reverse(score), id) > (Reverse(most), last))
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
        let top = self.top_by_score(&ranking.by_score());
        top.into_iter().map(|scored| (scored.post, scored.likes)).collect()
    }

    /// The posts of a ranking, with their likes and their scores.
    #[must_use]
    pub fn top_by_score(&self, ranking: &ScoreRanking<'_>) -> Vec<Scored> {
        let leaderboards = &self.store.leaderboards;
        let limit = ranking.limit;
        let search = |len, board: &Board| Search::new(&self.store, ranking, len, board);
        if let Some(few) = self.posts_in(ranking.scope.prefix, FEW_POSTS) {
            return search(limit, &Board::default()).in_scope(&few).first(limit);
        }
        if let Some(times) = &ranking.times {
            return self.best_of_period(ranking, times).first(limit);
        }
        let update = |len, board: &Board| {
            search(len, board).in_slots(board, self.candidates_beside(ranking, board))
        };
        let start_anew = |len| match self.candidates_of(ranking, || self.totals().posts) {
            Some(posts) => search(len, &Board::default()).in_scope(&posts),
            None => update(len, &Board::default()),
        };
        let Some(key) = ranking.board_key() else { return start_anew(limit).first(limit) };
        let (.., len) = key;
        let epoch = self.store.epoch.begin_next();
        let updated = leaderboards.get(&key).map(|board| update(len, &board));
        // If posts on the board have lost likes, a post below its cut may belong to the answer. Then the search starts again.
        let best = updated.filter(|best| best.has(limit)).unwrap_or_else(|| start_anew(len));
        let board = best.board(epoch);
        let bytes = size_of_val(board.posts.as_slice());
        leaderboards.put(key, Arc::new(board), epoch, bytes);
        best.first(limit)
    }

    /// The work of [`Self::top_by_score`]. O(a 64th of it).
    #[must_use]
    pub fn work_of_top(&self, ranking: &ScoreRanking<'_>) -> u64 {
        if let Some(posts) = self.posts_in(ranking.scope.prefix, FEW_POSTS) {
            let sorting = ranking.times.as_ref().map_or(0, |_| self.work_of_huge(&posts, ranking));
            return posts.len() as u64 + sorting;
        }
        if let Some(times) = &ranking.times {
            return self.work_of_period(ranking, times);
        }
        let board = ranking.board_key().and_then(|key| self.store.leaderboards.get(&key));
        // A search by score that starts again may read all posts, so the estimate has to foresee that.
        let lasts = |board: &Arc<Board>| {
            let search = || Search::new(&self.store, ranking, ranking.limit, board);
            ranking.minus.is_none() || search().finds_enough_on(board)
        };
        let board = board.filter(lasts).unwrap_or_default();
        // Even the shortest search locks each slot.
        SLOTS as u64 + self.work_to_reach(self.candidates_beside(ranking, &board).least())
    }

    /// The posts that are not on a board, and may now be better than its cut.
    fn candidates_beside(&self, ranking: &ScoreRanking<'_>, board: &Board) -> Candidates {
        if ranking.minus.is_none() || ranking.scope.kinds.one().is_none() || board.epoch == 0 {
            return Candidates::Records(ranking.least(board.epoch, board.likes_min()));
        }
        // A score also rises if a like against the post is taken back. No single bound has both that change and the likes for
        // the post. So the search reads either all posts with enough likes, or all that have changed, whichever are fewer.
        let liked = ranking.least(0, board.likes_min());
        let changed = ranking.scope.changed_since(board.epoch);
        let work_of_changed = self.work_to_reach(changed);
        if work_of_changed > 0 && self.work_to_reach(liked) < work_of_changed {
            Candidates::Records(liked)
        } else {
            Candidates::Posts(changed)
        }
    }

    /// The work to read the times of the huge posts among these.
    fn work_of_huge(&self, scope: &[PostRef], ranking: &ScoreRanking<'_>) -> u64 {
        let mut likes = 0;
        for post in scope {
            let posts = &self.store.slots[post.slot()].read().posts;
            let counted = [ranking.scope.kinds].into_iter().chain(ranking.minus);
            likes += counted
                .flat_map(|kinds| posts.select(&self.store.ids, Some(post.number), kinds))
                .filter(|kind| kind.likers.are_huge())
                .map(|kind| kind.likers.count())
                .sum::<u64>();
        }
        likes / TIMES
    }

    /// The posts that can have the prefix, if reading them is less than the `work` of a search of the slots.
    fn candidates_of(
        &self,
        ranking: &ScoreRanking<'_>,
        work: impl FnOnce() -> u64,
    ) -> Option<Vec<PostRef>> {
        let prefix = Some(ranking.scope.prefix).filter(|prefix| !prefix.is_empty())?;
        self.posts_in(prefix, (work() / SCOPE_COST) as usize)
    }
}
