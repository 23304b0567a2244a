//! The posts with the most likes.
//!
//! | query | candidates |
//! |---|---|
//! | with the prefix of a few posts | those in its [scope](crate::indexes::scopes) |
//! | any other, the first time, and later pages | those that the [bounds](crate::indexes::bounds) show to have enough likes, and one in the period |
//! | from then on | those on its [board](crate::indexes::leaders), and those that have changed since |
//!
//! Bounds know the likes of single kinds. So a search for the sum of several reads all posts that may have these kinds.

use std::cell::Cell;
use std::cmp::Reverse;
use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use crate::algebra::id::Kind;
use crate::algebra::value::Time;
use crate::indexes::bounds::Bound;
use crate::indexes::leaders::{Best, Board, BoardKey, end_of};
use crate::reads::scope::{FEW_POSTS, Scope};
use crate::state::State;
use crate::storage::likers::Likers;
use crate::storage::posts::{Name, Posts};
use crate::storage::slot::{PostRef, SLOTS};
use crate::store::Store;

/// Reading a post of a scope takes as long as passing so many in a slot.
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

    /// What the bound of a post has to reach if the post has so many likes in the ranking.
    fn least(&self, likes: u64) -> Bound {
        let newest = self.times.as_ref().map(|times| *times.start());
        self.with_likes(Bound { newest, ..self.scope.changed_since(0) }, likes)
    }

    /// A bound that also asks for so many likes, unless several kinds are added up.
    fn with_likes(&self, bound: Bound, likes: u64) -> Bound {
        Bound { likes: if self.scope.kinds.one().is_some() { likes as u32 } else { 0 }, ..bound }
    }
}

impl State {
    /// The posts of a ranking, with their likes.
    #[must_use]
    pub fn top(&self, ranking: &Ranking<'_>) -> Vec<(String, u64)> {
        let (leaders, limit) = (&self.store.leaders, ranking.limit);
        let search = |len, board: &Board| Search {
            store: &self.store,
            ranking,
            kind: ranking.scope.kinds.one(),
            best: Best::new(len, board),
            buffer: Vec::new(),
        };
        let first = |len, posts: Option<Vec<PostRef>>| match posts {
            Some(posts) => search(len, &Board::default()).in_scope(&posts),
            None => search(len, &Board::default()).in_slots(&Board::default()),
        };
        let few = self.posts_in(ranking.scope.prefix, FEW_POSTS);
        let Some(key) = ranking.board_key().filter(|_| few.is_none()) else {
            let best = first(limit, few.or_else(|| self.candidates_of(ranking)));
            return best.finish(limit, 0, None).0;
        };
        let epoch = leaders.begin_epoch();
        let old = leaders.get(&key, &ranking.times);
        let updated = old.as_ref().map(|board| search(key.1, board).in_slots(board));
        let updated = updated.filter(|best| best.has(limit));
        let best = updated.unwrap_or_else(|| first(key.1, self.candidates_of(ranking)));
        let (top, board) = best.finish(limit, epoch, ranking.times.clone());
        leaders.put(key, board, old.as_deref());
        top
    }

    /// The work of [`Self::top`]. O(a 64th of it).
    #[must_use]
    pub fn work_of_top(&self, ranking: &Ranking<'_>) -> u64 {
        if let Some(posts) = self.posts_in(ranking.scope.prefix, FEW_POSTS) {
            return posts.len() as u64;
        }
        // The posts on the board of a period lose their likes as time passes, so any query may have to make a new board.
        let key = ranking.board_key().filter(|_| ranking.times.is_none());
        let board = key.and_then(|key| self.store.leaders.get(&key, &None)).unwrap_or_default();
        let least = Bound { changed: board.epoch, ..ranking.least(board.likes_min()) };
        // Even the shortest search locks each slot.
        SLOTS as u64 + self.work_to_reach(least)
    }

    /// The posts that can have the prefix, if reading them is less work than a search of the slots.
    fn candidates_of(&self, ranking: &Ranking<'_>) -> Option<Vec<PostRef>> {
        let work = match ranking.times {
            _ if ranking.scope.prefix.is_empty() => return None,
            Some(_) => self.work_to_reach(ranking.least(1)),
            None => self.totals().posts,
        };
        self.posts_in(ranking.scope.prefix, (work / SCOPE_COST) as usize)
    }
}

impl Search<'_> {
    /// Reads the posts on a board, and those that can have gained likes since the board was made.
    fn in_slots(mut self, board: &Board) -> Best {
        let (store, ranking) = (self.store, self.ranking);
        for &post in &board.posts {
            self.offer(&store.slots[post.slot()].read().posts, post);
        }
        // The search raises this bound as it finds better posts.
        let least = Cell::new(ranking.least(self.best.likes_min()));
        let old_end = end_of(&board.period);
        let ends_later = old_end < end_of(&ranking.times);
        let is_wanted = |bound: Bound| {
            let has_later_likes = ends_later && bound.newest > old_end;
            (bound.changed >= board.epoch || has_later_likes) && bound.reaches(least.get())
        };
        for (number, slot) in store.slots.iter().enumerate() {
            if !ranking.scope.reaches(number) {
                continue;
            }
            let slot = slot.read();
            slot.bounds.search(&is_wanted, &mut |range| {
                let range = range.start..range.end.min(slot.posts.end());
                range.clone().for_each(|post| slot.posts.prefetch(post));
                let posts = range.map(|post| PostRef::new(number, post));
                let posts = posts.filter(|post| board.posts.binary_search(post).is_err());
                posts.for_each(|post| self.offer(&slot.posts, post));
                least.set(ranking.with_likes(least.get(), self.best.likes_min()));
            });
        }
        self.best
    }

    /// Reads some posts, by their default kinds.
    fn in_scope(mut self, scope: &[PostRef]) -> Best {
        for &post in scope.iter().filter(|it| self.ranking.scope.reaches(it.slot())) {
            let posts = &self.store.slots[post.slot()].read().posts;
            let number = match self.kind {
                Some(kind) => posts.find_kind(&self.store.ids, post.number, kind).number,
                None => Some(post.number),
            };
            if let Some(number) = number {
                self.offer(posts, PostRef::new(post.slot(), number));
            }
        }
        self.best
    }

    /// Offers the record of the wanted kind, or for several kinds that of the default kind. Other records are skipped.
    #[inline]
    fn offer(&mut self, posts: &Posts, post: PostRef) {
        let Ranking { scope: Scope { prefix, kinds, .. }, ref times, after, .. } = *self.ranking;
        let Some((name, likers)) = posts.get(post.number) else { return };
        let count = |likers: Likers<'_>| match times {
            Some(times) => likers.count_within(times),
            None => likers.count(),
        };
        let likes = match (self.kind, name) {
            // Most posts are skipped by their count, without reading their times or ids.
            (Some(_), _) if likers.count() < self.best.likes_min() || !name.is_of(kinds) => return,
            (Some(_), _) => count(likers),
            (None, Name::Kind(..)) => return,
            (None, Name::Post(..)) => {
                let selected = posts.select(&self.store.ids, Some(post.number), kinds);
                selected.map(|it| count(it.likers)).sum()
            }
        };
        if likes >= self.best.likes_min()
            && after.is_none_or(|(_, most)| likes <= most)
            && let Some((id, _)) = posts.ids(&self.store.ids, post.number, &mut self.buffer)
            && id.as_str().starts_with(prefix)
            && after
                .is_none_or(|(last, most)| (Reverse(likes), id.as_str()) > (Reverse(most), last))
        {
            self.best.offer(likes, id.as_str(), post);
        }
    }
}
