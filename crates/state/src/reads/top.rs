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

use crate::algebra::id::Kind;
use crate::algebra::value::Time;
use crate::indexes::bounds::Bound;
use crate::indexes::leaderboards::{Best, Board, BoardKey};
use crate::reads::history::TIMES;
use crate::reads::scope::{FEW_POSTS, Scope};
use crate::state::State;
use crate::storage::likers::{Likers, Taken};
use crate::storage::posts::{Name, Posts};
use crate::storage::slot::{PostRef, SLOTS};
use crate::store::Store;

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

/// One pass over the candidates of a query.
struct Search<'a> {
    store: &'a Store,
    ranking: &'a Ranking<'a>,
    /// The kind, unless several are added up.
    kind: Option<Kind<'a>>,
    best: Best,
    buffer: Vec<u8>,
    huge: Vec<HugePost>,
}

/// A copy of a huge post. Its times are read when its slot is no longer locked, because the first read sorts them.
struct HugePost {
    at: PostRef,
    id: String,
    kinds: Vec<Taken>,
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

impl<'a> Search<'a> {
    /// Selects up to `len` posts that are better than the cut of a board.
    fn new(store: &'a Store, ranking: &'a Ranking<'a>, len: usize, board: &Board) -> Self {
        let kind = ranking.scope.kinds.one();
        let best = Best::new(len, board);
        Self { store, ranking, kind, best, buffer: Vec::new(), huge: Vec::new() }
    }

    /// Reads the posts on a board, and those that have changed since its epoch.
    fn in_slots(mut self, board: &Board) -> Best {
        let store = self.store;
        let ranking = self.ranking;
        for &post in &board.posts {
            self.offer(&store.slots[post.slot()].read().posts, post);
        }
        let mut least = ranking.least(board.epoch, self.best.likes_min());
        for (number, slot) in store.slots.iter().enumerate() {
            if !ranking.scope.reaches(number) {
                continue;
            }
            let slot = slot.read();
            slot.bounds.search(&mut least, &mut |range, least| {
                let range = range.start..range.end.min(slot.posts.end());
                range.clone().for_each(|post| slot.posts.prefetch(post));
                let posts = range.map(|post| PostRef::new(number, post));
                let posts = posts.filter(|post| board.posts.binary_search(post).is_err());
                posts.for_each(|post| self.offer(&slot.posts, post));
                if least.likes > 0 {
                    least.likes = self.best.likes_min() as u32;
                }
            });
        }
        self.best
    }

    /// Reads some posts, by their default kinds.
    fn in_scope(mut self, scope: &[PostRef]) -> Best {
        self.for_each_of(scope, Self::offer);
        self.offer_huge();
        self.best
    }

    /// Calls `visit` with the records by which some posts are ranked. The posts are given by their default kinds.
    fn for_each_of(
        &mut self,
        scope: &[PostRef],
        mut visit: impl FnMut(&mut Self, &Posts, PostRef),
    ) {
        for &post in scope.iter().filter(|post| self.ranking.scope.reaches(post.slot())) {
            let posts = &self.store.slots[post.slot()].read().posts;
            let number = match self.kind {
                Some(kind) => posts.find_kind(&self.store.ids, post.number, kind).number,
                None => Some(post.number),
            };
            if let Some(number) = number {
                visit(self, posts, PostRef::new(post.slot(), number));
            }
        }
    }

    /// Calls `visit` with the likes that count for a record, kind by kind. A post is ranked by the record of the wanted kind, which
    /// is skipped if it has fewer than `likes_min`. For several kinds, a post is ranked by the record of its default kind.
    #[inline]
    fn for_each_kind(
        &self,
        posts: &Posts,
        post: PostRef,
        likes_min: u64,
        mut visit: impl FnMut(Likers<'_>),
    ) {
        let kinds = self.ranking.scope.kinds;
        match (self.kind, posts.get(post.number)) {
            // Most posts are skipped by their count, without reading their times or ids.
            (Some(_), Some((name, likers))) if likers.count() >= likes_min && name.is_of(kinds) => {
                visit(likers);
            }
            (None, Some((Name::Post(..), _))) => {
                let selected = posts.select(&self.store.ids, Some(post.number), kinds);
                selected.for_each(|kind| visit(kind.likers));
            }
            _ => {}
        }
    }

    /// Counts the likes of a record, and selects its post if that is among the best so far.
    #[inline]
    fn offer(&mut self, posts: &Posts, post: PostRef) {
        let Ranking { ref times, after, .. } = *self.ranking;
        let mut likes = 0;
        let mut is_huge = false;
        self.for_each_kind(posts, post, self.best.likes_min(), |likers| match times {
            None => likes += likers.count(),
            Some(_) if likers.are_huge() => is_huge = true,
            Some(times) => likes += likers.count_within(times),
        });
        if is_huge {
            return self.copy_huge(posts, post);
        }
        if likes >= self.best.likes_min()
            && after.is_none_or(|(_, most)| likes <= most)
            && let Some(id) = id_in_scope(self.store, self.ranking, posts, post, &mut self.buffer)
            && self.ranking.is_after_cursor(likes, id)
        {
            self.best.offer(likes, id, post);
        }
    }

    /// Keeps a copy of a huge post, if the post has the prefix of the ranking.
    fn copy_huge(&mut self, posts: &Posts, at: PostRef) {
        let mut kinds = Vec::new();
        self.for_each_kind(posts, at, 0, |likers| kinds.push(likers.copy()));
        if let Some(id) = id_in_scope(self.store, self.ranking, posts, at, &mut self.buffer) {
            self.huge.push(HugePost { at, id: id.to_owned(), kinds });
        }
    }

    /// Finishes [`Self::offer`] for the posts that it has copied. No slot may be locked.
    fn offer_huge(&mut self) {
        let Some(times) = &self.ranking.times else { return };
        for HugePost { at, id, kinds } in self.huge.drain(..) {
            let likes = kinds.iter().map(|kind| kind.likers().count_within(times)).sum();
            if likes >= self.best.likes_min() && self.ranking.is_after_cursor(likes, &id) {
                self.best.offer(likes, &id, at);
            }
        }
    }
}

/// The id of a record's post, if the id has the prefix of the ranking.
#[inline]
fn id_in_scope<'a>(
    store: &Store,
    ranking: &Ranking<'_>,
    posts: &Posts,
    post: PostRef,
    buffer: &'a mut Vec<u8>,
) -> Option<&'a str> {
    let (id, _) = posts.ids(&store.ids, post.number, buffer)?;
    Some(id.as_str()).filter(|id| id.starts_with(ranking.scope.prefix))
}
