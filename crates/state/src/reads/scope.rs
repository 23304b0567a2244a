//! The posts whose ids begin with a prefix, such as those of an author, and what these posts add up to.
//!
//! A scope of a few posts is counted for each read. A larger one keeps a [tally](crate::indexes::tallies), so a read costs
//! what has changed since the last one, or what the scope holds if that is less.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::algebra::id::{Kind, Kinds, PostId};
use crate::indexes::bounds::{Bound, kind_bits, run_of};
use crate::indexes::cache::ScopeKey;
use crate::indexes::tallies::Tally;
use crate::reads::page::PageRequest;
use crate::state::State;
use crate::storage::ids::Ids;
use crate::storage::kinds::Selected;
use crate::storage::posts::{Name, Posts};
use crate::storage::slot::{PostRef, SLOTS, Slots};
use crate::storage::table_key::TableKey;

/// A scope with up to this many posts is read anew each time.
pub(super) const FEW_POSTS: usize = 256;

/// Counting a post is the work of reading this many likes.
pub(super) const POST_WORK: u64 = 8;

/// The work of a search is estimated from one of this many slots.
const SAMPLED: usize = 64;

/// Some kinds of some posts.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Scope<'a> {
    /// The ids of the posts begin with this.
    pub prefix: &'a str,
    /// The kinds.
    #[serde(borrow)]
    pub kinds: Kinds<'a>,
    /// Only the posts in these slots. A node sets it for itself: see [`crate::query::answer_within`].
    #[serde(skip)]
    slots: Option<&'a Slots>,
}

/// What a scope adds up to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Total {
    /// The posts that have likes.
    pub posts: u64,
    /// The likes of each kind that has any.
    pub kinds: BTreeMap<String, u64>,
}

impl<'a> Scope<'a> {
    /// These kinds of the posts with a prefix.
    #[must_use]
    pub fn new(prefix: &'a str, kinds: impl Into<Kinds<'a>>) -> Self {
        Self { prefix, kinds: kinds.into(), slots: None }
    }

    /// These kinds of all posts.
    #[must_use]
    pub fn everywhere(kinds: impl Into<Kinds<'a>>) -> Self {
        Self::new("", kinds)
    }

    /// The part of it that is in these slots.
    #[must_use]
    pub const fn within(self, slots: &'a Slots) -> Self {
        Self { slots: Some(slots), ..self }
    }

    /// Whether it can have posts of a slot.
    #[inline]
    pub(super) fn reaches(self, slot: usize) -> bool {
        self.slots.is_none_or(|slots| slots.contains(slot))
    }

    /// Whether a record of a slot is the default kind of a post with the prefix. `id` is a buffer.
    pub(super) fn has(self, posts: &Posts, ids: &Ids, number: u32, id: &mut Vec<u8>) -> bool {
        id.clear();
        matches!(posts.get(number), Some((Name::Post(..), _)))
            && (self.prefix.is_empty()
                || posts.append_id(ids, number, id).is_some()
                    && id.starts_with(self.prefix.as_bytes()))
    }

    /// What tells it from other scopes, in the keys of indexes.
    pub(super) fn key(self) -> ScopeKey {
        let slots = self.slots.map(|&slots| Box::new(slots));
        (self.kinds.as_str().to_owned(), self.prefix.to_owned(), slots)
    }

    /// The same as a number, which is 0 for the likes of all posts.
    pub(super) fn number(self, key: &TableKey) -> u64 {
        if self.prefix.is_empty() && self.kinds == Kind::LIKE.into() && self.slots.is_none() {
            return 0;
        }
        let slots = self.slots.into_iter().flat_map(Slots::iter);
        let slots: Vec<_> = slots.flat_map(|slot| (slot as u16).to_le_bytes()).collect();
        let slots = self.slots.map_or(0, |_| key.hash(&slots).rotate_left(2));
        key.hash(self.kinds.as_str().as_bytes())
            ^ key.hash(self.prefix.as_bytes()).rotate_left(1)
            ^ slots
    }

    /// What the bound of a post has to reach if it may have changed since an epoch.
    pub(super) fn changed_since(self, epoch: u64) -> Bound {
        Bound { kinds: self.kinds.named().map_or(0, kind_bits), changed: epoch, ..Bound::default() }
    }
}

impl State {
    /// What a scope adds up to.
    #[must_use]
    pub fn total(&self, scope: Scope<'_>) -> Total {
        self.tally(scope, |tally| Total {
            posts: tally.posts,
            kinds: tally.kinds.iter().map(|(kind, &likes)| (kind.to_string(), likes)).collect(),
        })
    }

    /// The work before a scope can be read.
    #[must_use]
    pub fn work_of_scope(&self, scope: Scope<'_>) -> u64 {
        let posts = match self.posts_in(scope.prefix, FEW_POSTS) {
            Some(posts) => posts.len() as u64,
            // Even the shortest search locks each slot.
            None => {
                let epoch = self.store.tallies.epoch(&scope.key());
                SLOTS as u64 + self.work_to_reach(scope.changed_since(epoch))
            }
        };
        posts * POST_WORK
    }

    /// The default kinds of some posts, which include all liked posts with a prefix.
    /// `None` if it has no `/`, or if they are more than `max`.
    pub(super) fn posts_in(&self, prefix: &str, max: usize) -> Option<Vec<PostRef>> {
        let store = &self.store;
        let mut posts = store.scopes.posts(&store.ids, prefix, max)?;
        let itself = PostId::new(prefix).ok().and_then(|post| {
            let number = store.read(post, Kind::LIKE, |found, _| found.post)?;
            Some(PostRef::new(store.slot_of(post), number))
        });
        posts.extend(itself.filter(|post| !posts.contains(post)));
        Some(posts)
    }

    /// All posts of a scope, if reading these posts anew is the shorter way to update an index. The other way reads the
    /// posts of all scopes whose bounds reach `least`.
    pub(super) fn posts_if_fewer_than_changed(
        &self,
        scope: Scope<'_>,
        least: Bound,
    ) -> Option<Vec<PostRef>> {
        self.posts_in(scope.prefix, self.work_to_reach(least) as usize / 2)
    }

    /// About how many posts are in the runs whose bounds reach this one.
    pub(super) fn work_to_reach(&self, mut least: Bound) -> u64 {
        let mut posts = 0;
        for slot in self.store.slots.iter().step_by(SAMPLED) {
            slot.read().bounds.search(&mut least, &mut |range, _| posts += range.len());
        }
        (posts * SAMPLED) as u64
    }

    /// Calls `read` with the current tally of a scope.
    pub(super) fn tally<T>(&self, scope: Scope<'_>, read: impl FnOnce(&Tally) -> T) -> T {
        if let Some(posts) = self.posts_in(scope.prefix, FEW_POSTS) {
            return read(&self.tally_of(scope, posts));
        }
        self.store.tallies.read(scope.key(), |tally| {
            let mut least = scope.changed_since(tally.epoch);
            let epoch = self.store.epoch.begin_next();
            match self.posts_if_fewer_than_changed(scope, least) {
                Some(posts) => *tally = self.tally_of(scope, posts),
                None => {
                    for (number, slot) in self.store.slots.iter().enumerate() {
                        let slot = slot.read();
                        slot.bounds.search(&mut least, &mut |run, _| {
                            let first = PostRef::new(number, run.start);
                            self.count_run(tally, scope, &slot.posts, first, run);
                        });
                    }
                }
            }
            tally.epoch = epoch;
            read(tally)
        })
    }

    fn tally_of(&self, scope: Scope<'_>, mut posts: Vec<PostRef>) -> Tally {
        let first_of = |post: &PostRef| PostRef::new(post.slot(), run_of(post.number));
        let mut tally = Tally::default();
        posts.sort_unstable();
        for run in posts.chunk_by(|one, other| first_of(one) == first_of(other)) {
            let first = first_of(&run[0]);
            let slot = self.store.slots[run[0].slot()].read();
            let numbers = run.iter().map(|post| post.number);
            self.count_run(&mut tally, scope, &slot.posts, first, numbers);
        }
        tally
    }

    /// Counts a run anew. `numbers` include those of all its posts that are in the scope.
    fn count_run(
        &self,
        tally: &mut Tally,
        scope: Scope<'_>,
        posts: &Posts,
        first: PostRef,
        numbers: impl Iterator<Item = u32>,
    ) {
        if !scope.reaches(first.slot()) {
            return;
        }
        let ids = &self.store.ids;
        let mut id = Vec::new();
        let mut liked = 0;
        let mut likes = BTreeMap::new();
        let (mut newest, mut oldest) = PageRequest::ALL_TIMES.into_inner();
        for number in numbers {
            let is_in_scope = scope.has(posts, ids, number, &mut id);
            let kinds = posts.select(ids, is_in_scope.then_some(number), scope.kinds);
            for Selected { kind, likers, .. } in kinds.filter(|kind| kind.likers.count() > 0) {
                let (from, to) = likers.times().into_inner();
                (oldest, newest) = (oldest.min(from), newest.max(to));
                liked |= 1 << (number - first.number);
                *likes.entry(kind.as_str()).or_default() += likers.count();
            }
        }
        tally.set(first, liked, oldest..=newest, &likes);
    }
}
