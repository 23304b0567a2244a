//! One pass over the candidates of a ranking: it counts their likes, and keeps the best posts.

use std::ops::RangeInclusive;

use super::ScoreRanking;
use crate::algebra::id::{Kind, PostId};
use crate::algebra::value::Time;
use crate::indexes::bounds::Bound;
use crate::indexes::leaderboards::{Best, Board};
use crate::storage::likers::{Likers, Taken};
use crate::storage::posts::{Name, Posts};
use crate::storage::slot::PostRef;
use crate::store::Store;

/// One pass over the candidates of a query.
pub(super) struct Search<'a> {
    pub(super) store: &'a Store,
    pub(super) ranking: &'a ScoreRanking<'a>,
    /// The kind, unless several are added up.
    kind: Option<Kind<'a>>,
    pub(super) best: Best,
    buffer: Vec<u8>,
    pub(super) huge: Vec<HugePost>,
}

/// A way to count the likes of one kind within some times.
pub(super) trait Counter: Fn(Likers<'_>, &RangeInclusive<Time>) -> u64 + Copy {}

impl<F: Fn(Likers<'_>, &RangeInclusive<Time>) -> u64 + Copy> Counter for F {}

/// What a search of the slots reads.
#[derive(Clone, Copy)]
pub(super) enum Candidates {
    /// The records by which posts are ranked, if their bound reaches this one.
    Records(Bound),
    /// The posts whose default kind has a bound that reaches this one. That bound shows a change of any kind.
    Posts(Bound),
}

/// A copy of a huge post. Its times are read when its slot is no longer locked, because the first read sorts them.
pub(super) struct HugePost {
    pub(super) at: PostRef,
    pub(super) id: String,
    /// The kinds that count for the post.
    pub(super) kinds: Vec<Taken>,
    against: Vec<Taken>,
}

impl Candidates {
    pub(super) const fn least(self) -> Bound {
        let (Self::Records(least) | Self::Posts(least)) = self;
        least
    }
}

impl<'a> Search<'a> {
    /// Selects up to `len` posts that are better than the cut of a board.
    pub(super) fn new(
        store: &'a Store,
        ranking: &'a ScoreRanking<'a>,
        len: usize,
        board: &Board,
    ) -> Self {
        let kind = ranking.scope.kinds.one();
        let best = Best::new(len, board);
        Self { store, ranking, kind, best, buffer: Vec::new(), huge: Vec::new() }
    }

    /// Whether enough posts on a board are still better than its cut, so that no search has to start again.
    pub(super) fn finds_enough_on(mut self, board: &Board) -> bool {
        let limit = self.ranking.limit;
        self.best.has(limit)
            || board.posts.iter().any(|&post| {
                self.offer(&self.store.slots[post.slot()].read().posts, post);
                self.best.has(limit)
            })
    }

    /// Reads the posts on a board, and the other candidates.
    pub(super) fn in_slots(mut self, board: &Board, candidates: Candidates) -> Best {
        let store = self.store;
        for &post in &board.posts {
            self.offer(&store.slots[post.slot()].read().posts, post);
        }
        let mut least = candidates.least();
        for (number, slot) in store.slots.iter().enumerate() {
            if !self.ranking.scope.reaches(number) {
                continue;
            }
            let slot = slot.read();
            slot.bounds.search(&mut least, &mut |range, least| {
                let range = range.start..range.end.min(slot.posts.end());
                range.clone().for_each(|post| slot.posts.prefetch(post));
                for post in range.map(|post| PostRef::new(number, post)) {
                    let record = match candidates {
                        Candidates::Records(_) => Some(post),
                        Candidates::Posts(_) => match slot.posts.get(post.number) {
                            Some((Name::Post(..), _)) => self.ranked_record(&slot.posts, post),
                            _ => None,
                        },
                    };
                    if let Some(record) = record
                        && board.posts.binary_search(&record).is_err()
                    {
                        self.offer(&slot.posts, record);
                    }
                }
                if least.likes > 0 {
                    least.likes = self.best.likes_min() as u32;
                }
            });
        }
        self.best
    }

    /// Reads some posts, by their default kinds.
    pub(super) fn in_scope(mut self, scope: &[PostRef]) -> Best {
        self.for_each_of(scope, Self::offer);
        self.offer_huge();
        self.best
    }

    /// Calls `visit` with the records by which some posts are ranked. The posts are given by their default kinds.
    pub(super) fn for_each_of(
        &mut self,
        scope: &[PostRef],
        mut visit: impl FnMut(&mut Self, &Posts, PostRef),
    ) {
        for &post in scope.iter().filter(|post| self.ranking.scope.reaches(post.slot())) {
            let posts = &self.store.slots[post.slot()].read().posts;
            if let Some(record) = self.ranked_record(posts, post) {
                visit(self, posts, record);
            }
        }
    }

    /// The record by which a post is ranked, if the post has one: that of the wanted kind, or for several kinds, that of the
    /// default kind. The post is given by its default kind.
    fn ranked_record(&self, posts: &Posts, post: PostRef) -> Option<PostRef> {
        let Some(kind) = self.kind else { return Some(post) };
        let number = posts.find_kind(&self.store.ids, post.number, kind).number?;
        Some(PostRef::new(post.slot(), number))
    }

    /// Calls `visit` with the likes that count for a [ranked record](Self::ranked_record), kind by kind. The record of a single
    /// kind is skipped if it has fewer than `likes_min`.
    #[inline]
    pub(super) fn for_each_kind(
        &self,
        posts: &Posts,
        post: PostRef,
        likes_min: u64,
        mut visit: impl FnMut(Likers<'_>),
    ) {
        let kinds = self.ranking.scope.kinds;
        let counts_for = |kind| self.ranking.minus.is_none_or(|minus| !minus.contains(kind));
        match (self.kind, posts.get(post.number)) {
            // Most posts are skipped by their count, without reading their times or ids.
            (Some(kind), Some((name, likers)))
                if likers.count() >= likes_min && name.is_of(kinds) && counts_for(kind) =>
            {
                visit(likers);
            }
            (None, Some((Name::Post(..), _))) => {
                let selected = posts.select(&self.store.ids, Some(post.number), kinds);
                selected.filter(|one| counts_for(one.kind)).for_each(|one| visit(one.likers));
            }
            _ => {}
        }
    }

    /// Calls `visit` with the likes that count against the post of a record, kind by kind.
    #[inline]
    fn for_each_against(&self, posts: &Posts, post: PostRef, mut visit: impl FnMut(Likers<'_>)) {
        let Some(minus) = self.ranking.minus else { return };
        let default = posts.get(post.number).map(|(name, _)| name.default().unwrap_or(post.number));
        posts.select(&self.store.ids, default, minus).for_each(|one| visit(one.likers));
    }

    /// Adds the likes of one kind that are within the times of the ranking. The sum becomes `None` if the kind is too huge to
    /// be counted while its slot is locked.
    #[inline]
    fn add(&self, sum: &mut Option<u64>, likers: Likers<'_>, count: impl Counter) {
        *sum = sum.and_then(|sum| match &self.ranking.times {
            None => Some(sum + likers.count()),
            Some(_) if likers.are_huge() => None,
            Some(times) => Some(sum + count(likers, times)),
        });
    }

    /// Counts the likes of a record, and selects its post if that is among the best so far.
    #[inline]
    pub(super) fn offer(&mut self, posts: &Posts, post: PostRef) {
        self.offer_with(posts, post, |likers, times| likers.count_within(times));
    }

    /// Like [`Self::offer`], with any way to count.
    #[inline]
    pub(super) fn offer_with(&mut self, posts: &Posts, post: PostRef, count: impl Counter) {
        let likes_min = self.best.likes_min();
        let mut likes = Some(0);
        self.for_each_kind(posts, post, likes_min, |likers| self.add(&mut likes, likers, count));
        if likes.is_some_and(|likes| likes < likes_min) {
            return;
        }
        let mut against = Some(0);
        self.for_each_against(posts, post, |likers| self.add(&mut against, likers, count));
        let Some((likes, against)) = likes.zip(against) else {
            return self.copy_huge(posts, post);
        };
        let score = score_of(likes, against);
        if self.best.may_take(score)
            && self.ranking.after.is_none_or(|(_, most)| score <= most)
            && let Some(id) = id_in_scope(self.store, self.ranking, posts, post, &mut self.buffer)
            && self.ranking.is_after_cursor(score, id)
        {
            self.best.offer(likes, score, id, post);
        }
    }

    /// The id of a record's post, if the id has the prefix of the ranking.
    pub(super) fn id_of(&mut self, posts: &Posts, post: PostRef) -> Option<&str> {
        id_in_scope(self.store, self.ranking, posts, post, &mut self.buffer)
    }

    /// Keeps a copy of a huge post, if the post has the prefix of the ranking.
    pub(super) fn copy_huge(&mut self, posts: &Posts, at: PostRef) {
        let Some(id) = self.id_of(posts, at).map(str::to_owned) else { return };
        let (mut kinds, mut against) = (Vec::new(), Vec::new());
        self.for_each_kind(posts, at, 0, |likers| kinds.push(likers.copy()));
        self.for_each_against(posts, at, |likers| against.push(likers.copy()));
        self.huge.push(HugePost { at, id, kinds, against });
    }

    /// Finishes [`Self::offer`] for the posts that it has copied. No slot may be locked.
    pub(super) fn offer_huge(&mut self) {
        self.offer_huge_with(|likers, times| likers.count_within(times));
    }

    /// Like [`Self::offer_huge`], with any way to count.
    #[inline]
    pub(super) fn offer_huge_with(&mut self, count: impl Counter) {
        let Some(times) = &self.ranking.times else { return };
        let count =
            |kinds: &[Taken]| -> u64 { kinds.iter().map(|kind| count(kind.likers(), times)).sum() };
        for HugePost { at, id, kinds, against } in self.huge.drain(..) {
            let likes = count(&kinds);
            if likes < self.best.likes_min() {
                continue;
            }
            let score = score_of(likes, count(&against));
            if self.ranking.is_after_cursor(score, &id) {
                self.best.offer(likes, score, &id, at);
            }
        }
    }

    /// Offers some records of one slot, and then the huge ones among them without the lock of the slot.
    pub(super) fn offer_all(&mut self, slot: usize, numbers: &[u32]) {
        let locked = self.store.slots[slot].read();
        let posts = &locked.posts;
        numbers.iter().for_each(|&number| posts.prefetch(number));
        numbers.iter().for_each(|&number| self.offer(posts, PostRef::new(slot, number)));
        drop(locked);
        self.offer_huge();
    }
}

/// A kind has fewer than 2^32 likes, and a post has fewer than 2^31 kinds, so both counts fit.
#[inline]
const fn score_of(likes: u64, against: u64) -> i64 {
    likes.cast_signed() - against.cast_signed()
}

/// The id of a record's post, if the id has the prefix of the ranking.
#[inline]
fn id_in_scope<'a>(
    store: &Store,
    ranking: &ScoreRanking<'_>,
    posts: &Posts,
    post: PostRef,
    buffer: &'a mut Vec<u8>,
) -> Option<&'a str> {
    buffer.clear();
    posts.append_id(&store.ids, post.number, buffer)?;
    let id = PostId::new(std::str::from_utf8(buffer).ok()?).ok()?;
    Some(id.as_str()).filter(|id| id.starts_with(ranking.scope.prefix))
}
