//! One pass over the candidates of a ranking: it counts their likes, and keeps the best posts.

use super::Ranking;
use crate::algebra::id::Kind;
use crate::indexes::leaderboards::{Best, Board};
use crate::storage::likers::{Likers, Taken};
use crate::storage::posts::{Name, Posts};
use crate::storage::slot::PostRef;
use crate::store::Store;

/// One pass over the candidates of a query.
pub(super) struct Search<'a> {
    pub(super) store: &'a Store,
    pub(super) ranking: &'a Ranking<'a>,
    /// The kind, unless several are added up.
    kind: Option<Kind<'a>>,
    pub(super) best: Best,
    pub(super) buffer: Vec<u8>,
    pub(super) huge: Vec<HugePost>,
}

/// A copy of a huge post. Its times are read when its slot is no longer locked, because the first read sorts them.
pub(super) struct HugePost {
    pub(super) at: PostRef,
    pub(super) id: String,
    pub(super) kinds: Vec<Taken>,
}

impl<'a> Search<'a> {
    /// Selects up to `len` posts that are better than the cut of a board.
    pub(super) fn new(
        store: &'a Store,
        ranking: &'a Ranking<'a>,
        len: usize,
        board: &Board,
    ) -> Self {
        let kind = ranking.scope.kinds.one();
        let best = Best::new(len, board);
        Self { store, ranking, kind, best, buffer: Vec::new(), huge: Vec::new() }
    }

    /// Reads the posts on a board, and those that have changed since its epoch.
    pub(super) fn in_slots(mut self, board: &Board) -> Best {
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
    pub(super) fn for_each_kind(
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
    pub(super) fn offer(&mut self, posts: &Posts, post: PostRef) {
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
    pub(super) fn copy_huge(&mut self, posts: &Posts, at: PostRef) {
        let mut kinds = Vec::new();
        self.for_each_kind(posts, at, 0, |likers| kinds.push(likers.copy()));
        if let Some(id) = id_in_scope(self.store, self.ranking, posts, at, &mut self.buffer) {
            self.huge.push(HugePost { at, id: id.to_owned(), kinds });
        }
    }

    /// Finishes [`Self::offer`] for the posts that it has copied. No slot may be locked.
    pub(super) fn offer_huge(&mut self) {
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
pub(super) fn id_in_scope<'a>(
    store: &Store,
    ranking: &Ranking<'_>,
    posts: &Posts,
    post: PostRef,
    buffer: &'a mut Vec<u8>,
) -> Option<&'a str> {
    let (id, _) = posts.ids(&store.ids, post.number, buffer)?;
    Some(id.as_str()).filter(|id| id.starts_with(ranking.scope.prefix))
}
