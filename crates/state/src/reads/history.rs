//! Likes by when they were given: one count for each step of time, for a post or for a scope.
//!
//! `starts` says when each step begins, in order, and `end` is the last second of the last step. Likes that were removed
//! don't count, and neither do those whose time is unknown.

use crate::algebra::id::{Kinds, PostId};
use crate::algebra::value::Time;
use crate::indexes::bounds::{Bound, FAN_OUT};
use crate::reads::scope::{FEW_POSTS, POST_WORK, Scope};
use crate::state::State;
use crate::storage::likers::{Likers, Taken};
use crate::storage::slot::SLOTS;

/// Reading this many times is the work of reading one like.
pub(crate) const TIMES: u64 = 16;

/// The counts of a history, while it is read.
struct Counts<'a> {
    starts: &'a [Time],
    end: Time,
    likes: Vec<u64>,
    /// Copies of huge posts, which are counted when no slot is locked any more.
    huge: Vec<Taken>,
}

impl<'a> Counts<'a> {
    fn new(starts: &'a [Time], end: Time) -> Self {
        Self { starts, end, likes: vec![0; starts.len()], huge: Vec::new() }
    }

    /// Adds one kind of a post, whose slot is locked.
    fn add(&mut self, likers: Likers<'_>) {
        if likers.are_huge() {
            self.huge.push(likers.copy());
        } else {
            self.count(likers);
        }
    }

    fn finish(mut self) -> Vec<u64> {
        while let Some(copy) = self.huge.pop() {
            self.count(copy.likers());
        }
        self.likes
    }

    fn count(&mut self, likers: Likers<'_>) {
        let Some((&first, later)) = self.starts.split_first() else { return };
        likers.for_each_time(&(first..=self.end), |time| {
            self.likes[later.partition_point(|&start| start <= time)] += 1;
        });
    }
}

/// What the bound of a post has to reach if the post has likes in the steps.
fn least(scope: Scope<'_>, starts: &[Time]) -> Bound {
    Bound { newest: starts.first().copied(), ..scope.changed_since(0) }
}

impl State {
    /// The history of a post. O(likes since the first step began).
    #[must_use]
    pub fn history(
        &self,
        post: PostId<'_>,
        kinds: Kinds<'_>,
        starts: &[Time],
        end: Time,
    ) -> Vec<u64> {
        let mut counts = Counts::new(starts, end);
        self.store.select(post, kinds, |kinds| kinds.for_each(|kind| counts.add(kind.likers)));
        counts.finish()
    }

    /// The history of all posts of a scope together. It skips most posts that got no like since the first step began.
    ///
    /// It locks a slot for at most sixteen posts at a time, so a write never waits for the whole slot to be read.
    #[must_use]
    pub fn history_of_scope(&self, scope: Scope<'_>, starts: &[Time], end: Time) -> Vec<u64> {
        let mut counts = Counts::new(starts, end);
        let mut id = Vec::new();
        let mut read = |slot: usize, numbers: &[u32]| {
            let posts = &self.store.slots[slot].read().posts;
            let ids = &self.store.ids;
            for &number in numbers {
                let post = scope.has(posts, ids, number, &mut id).then_some(number);
                posts.select(ids, post, scope.kinds).for_each(|kind| counts.add(kind.likers));
            }
        };
        let mut least = least(scope, starts);
        // A list of the scope's posts is the shorter way if the scope is small, or if most other posts were liked too.
        let listed_max = FEW_POSTS.max(self.work_to_reach(least) as usize / 2);
        if let Some(posts) = self.posts_in(scope.prefix, listed_max) {
            for post in posts.iter().filter(|post| scope.reaches(post.slot())) {
                read(post.slot(), &[post.number]);
            }
        } else {
            let mut numbers = Vec::new();
            for slot in (0..SLOTS).filter(|&slot| scope.reaches(slot)) {
                numbers.clear();
                let mut collect = |run, _: &mut Bound| numbers.extend(run);
                self.store.slots[slot].read().bounds.search(&mut least, &mut collect);
                numbers.chunks(FAN_OUT).for_each(|run| read(slot, run));
            }
        }
        counts.finish()
    }

    /// The work of [`Self::history_of_scope`]. Even a small scope may have a post with most likes of the state.
    #[must_use]
    pub fn work_of_history(&self, scope: Scope<'_>, starts: &[Time]) -> u64 {
        let posts = match self.posts_in(scope.prefix, FEW_POSTS) {
            Some(posts) => posts.len() as u64,
            // Even the shortest search locks each slot.
            None => SLOTS as u64 + self.work_to_reach(least(scope, starts)),
        };
        posts * POST_WORK + self.totals().likes / TIMES
    }
}
