//! The posts with the most likes.
//!
//! | query | candidates |
//! |---|---|
//! | with the prefix of a few posts | those in its [scope](crate::indexes::scopes) |
//! | within some time | those that the [bounds](crate::indexes::bounds) show to be liked since then |
//! | any other, the first time | those that the bounds show to have enough likes |
//! | from then on | those on its [board](crate::indexes::leaders), and those that have changed since |

use std::ops::RangeInclusive;

use crate::algebra::id::{Kind, PostId};
use crate::algebra::value::Time;
use crate::indexes::bounds::{Bound, kind_bits};
use crate::indexes::leaders::{Best, Board, BoardKey};
use crate::state::State;
use crate::storage::posts::Posts;
use crate::storage::slot::{PostRef, SLOTS};
use crate::store::Store;

/// A scope with up to so many posts needs no board.
const FEW_POSTS: usize = 256;

/// Reading a post of a scope takes as long as passing so many in a slot.
const SCOPE_COST: u64 = 16;

/// The work of a query is estimated from one of so many slots.
const SAMPLED: usize = 64;

/// One pass over the candidates of a query.
struct Search<'a> {
    store: &'a Store,
    kind: Kind<'a>,
    times: Option<RangeInclusive<Time>>,
    prefix: &'a str,
    best: Best,
    buffer: Vec<u8>,
}

/// A board has more posts than a query asks for, so that it lasts while some lose their likes.
fn board_key(kind: Kind<'_>, prefix: &str, limit: usize) -> BoardKey {
    let len = limit.clamp(16, usize::MAX / 8).next_power_of_two() * 2;
    (kind.as_str().to_owned(), prefix.to_owned(), len)
}

impl State {
    /// The `limit` posts with the most likes of a kind, or with the most that were given at these `times`, whose ids
    /// begin with `prefix`. Posts with equal counts are sorted by id.
    #[must_use]
    pub fn top(
        &self,
        kind: Kind<'_>,
        times: Option<RangeInclusive<Time>>,
        prefix: &str,
        limit: usize,
    ) -> Vec<(String, u64)> {
        let (store, key) = (&self.store, board_key(kind, prefix, limit));
        let search = |len, board: &Board| {
            let (times, best) = (times.clone(), Best::new(len, board));
            Search { store, kind, times, prefix, best, buffer: Vec::new() }
        };
        let epoch = if times.is_none() { store.leaders.begin_epoch() } else { 0 };
        let updated = store.leaders.get(&key).filter(|_| times.is_none()).and_then(|board| {
            Some(search(key.2, &board).in_slots(&board)).filter(|best| best.has(limit))
        });
        let best = match updated {
            Some(best) => best,
            None => {
                let scope = self.scope(kind, &times, prefix);
                let has_board =
                    times.is_none() && scope.as_ref().is_none_or(|it| it.len() > FEW_POSTS);
                let first = search(if has_board { key.2 } else { limit }, &Board::default());
                let best = match scope {
                    Some(posts) => first.in_scope(&posts),
                    None => first.in_slots(&Board::default()),
                };
                if !has_board {
                    return best.finish(limit, epoch).0;
                }
                best
            }
        };
        let (top, board) = best.finish(limit, epoch);
        store.leaders.put(key, board);
        top
    }

    /// The work of [`Self::top`]. O(a 64th of it).
    #[must_use]
    pub fn work_of_top(
        &self,
        kind: Kind<'_>,
        times: Option<RangeInclusive<Time>>,
        prefix: &str,
        limit: usize,
    ) -> u64 {
        let board = self.store.leaders.get(&board_key(kind, prefix, limit));
        let least = match board.filter(|_| times.is_none()) {
            Some(board) => least(kind, &None, &board),
            None => match self.store.scopes.posts(&self.store.ids, prefix, FEW_POSTS) {
                Some(posts) => return posts.len() as u64,
                None => least(kind, &times, &Board::default()),
            },
        };
        // Even the shortest search locks each slot.
        SLOTS as u64 + self.work_to_reach(least)
    }

    /// About how many posts are in the ranges whose bounds reach this one.
    fn work_to_reach(&self, mut least: Bound) -> u64 {
        let mut posts = 0;
        for slot in self.store.slots.iter().step_by(SAMPLED) {
            slot.read().bounds.search(&mut least, &mut |range, _| posts += range.len());
        }
        (posts * SAMPLED) as u64
    }

    /// The posts that can have a prefix, if reading them is less work than a search of the slots.
    fn scope(
        &self,
        kind: Kind<'_>,
        times: &Option<RangeInclusive<Time>>,
        prefix: &str,
    ) -> Option<Vec<PostRef>> {
        let posts = |max| self.store.scopes.posts(&self.store.ids, prefix, max);
        let work = || match times {
            Some(_) => self.work_to_reach(least(kind, times, &Board::default())),
            None => self.totals().posts,
        };
        posts(FEW_POSTS).or_else(|| posts((work() / SCOPE_COST) as usize))
    }
}

/// What the bounds of a post have to reach if it is to join a board.
fn least(kind: Kind<'_>, times: &Option<RangeInclusive<Time>>, board: &Board) -> Bound {
    let newest = times.as_ref().map(|times| *times.start());
    Bound { likes: board.likes_min() as u32, newest, kinds: kind_bits(kind), changed: board.epoch }
}

impl Search<'_> {
    /// Reads the posts on a board, and those that have changed since its epoch.
    fn in_slots(mut self, board: &Board) -> Best {
        let store = self.store;
        for &post in &board.posts {
            self.offer(&store.slots[post.slot()].read().posts, post);
        }
        let likes = self.best.likes_min() as u32;
        let mut least = Bound { likes, ..least(self.kind, &self.times, board) };
        for (number, slot) in store.slots.iter().enumerate() {
            let slot = slot.read();
            slot.bounds.search(&mut least, &mut |range, least| {
                range.clone().for_each(|post| slot.posts.table.records.prefetch_record(post));
                let posts = range.map(|post| PostRef::new(number, post));
                let posts = posts.filter(|post| board.posts.binary_search(post).is_err());
                posts.for_each(|post| self.offer(&slot.posts, post));
                least.likes = self.best.likes_min() as u32;
            });
        }
        self.best
    }

    /// Reads the posts of a scope, and the one whose id is the prefix.
    fn in_scope(mut self, scope: &[PostRef]) -> Best {
        let store = self.store;
        let itself = PostId::new(self.prefix).ok().and_then(|post| {
            let number = store.read(post, Kind::LIKE, |found, _| found.post)?;
            Some(PostRef::new(store.slot_of(post), number)).filter(|post| !scope.contains(post))
        });
        for post in scope.iter().copied().chain(itself) {
            let posts = &store.slots[post.slot()].read().posts;
            if let Some(number) = posts.find_kind(&store.ids, post.number, self.kind).number {
                self.offer(posts, PostRef::new(post.slot(), number));
            }
        }
        self.best
    }

    #[inline]
    fn offer(&mut self, posts: &Posts, post: PostRef) {
        let Some((name, likers)) = posts.get(post.number) else { return };
        let mut likes = likers.count();
        // Most posts are skipped by their count, without reading their times or ids.
        if likes < self.best.likes_min() || !name.is_of(self.kind) {
            return;
        }
        if let Some(times) = &self.times {
            likes = 0;
            likers.for_each_time(times, |_| likes += 1);
        }
        if likes >= self.best.likes_min()
            && let Some((id, _)) = posts.ids(&self.store.ids, post.number, &mut self.buffer)
            && id.as_str().starts_with(self.prefix)
        {
            self.best.offer(likes, id.as_str(), post);
        }
    }
}
