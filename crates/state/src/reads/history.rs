//! Likes by when they were given: one count for each step of time, for a post or for a scope.
//!
//! `starts` says when each step begins, in order, and `end` is the last second of the last step. Likes that were removed
//! don't count, and neither do those whose time is unknown.

use crate::algebra::id::{Kinds, PostId};
use crate::algebra::value::Time;
use crate::indexes::timelines::Part;
use crate::reads::scope::{FEW_POSTS, POST_WORK, Scope};
use crate::state::State;
use crate::storage::likers::{Likers, SomeTimes, Taken};
use crate::storage::slot::PostRef;

/// Reading this many times is the work of reading one like.
pub(crate) const TIMES: u64 = 16;

/// How many likes of a timeline are tested one by one, before the end of a step is searched.
const NEAR_LIKES: usize = 8;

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
        let Some(&first) = self.starts.first() else { return };
        likers.visit_times(&(first..=self.end), |times| match times {
            SomeTimes::One(time) => self.count_one(time),
            SomeTimes::Sorted(times) => {
                let start = times.partition_point(|time| time < first);
                let end = times.partition_point(|time| time <= self.end).max(start);
                let before = |step, _| times.partition_point(|time| time < step).min(end) - start;
                self.count_sorted(end - start, times.range(start..end), before);
            }
        });
    }

    /// Adds the likes of one part of a timeline.
    fn count_part(&mut self, part: &Part) {
        let likes = part.within(&(self.starts.first().copied()..=Some(self.end)));
        let before = |step, known: usize| {
            let is_before = |&(at, _): &(Option<Time>, u32)| at < Some(step);
            let rest = &likes[known..];
            // One slot has few likes in most steps. Testing those likes is several times faster than a search.
            let near = rest.iter().take(NEAR_LIKES).filter(|like| is_before(like)).count();
            known + if near < NEAR_LIKES { near } else { rest.partition_point(is_before) }
        };
        self.count_sorted(likes.len(), likes.iter().filter_map(|&(at, _)| at), before);
    }

    /// Adds a time that is in a step.
    fn count_one(&mut self, time: Time) {
        self.likes[self.starts[1..].partition_point(|&start| start <= time)] += 1;
    }

    /// Adds `len` sorted times that are all in steps. It takes one search for each time or for each step, whichever are fewer.
    ///
    /// `before` gets the start of a step, and how many times are known to be earlier. It returns how many times are earlier.
    fn count_sorted(
        &mut self,
        len: usize,
        times: impl Iterator<Item = Time>,
        before: impl Fn(Time, usize) -> usize,
    ) {
        if len < self.starts.len() {
            return times.for_each(|time| self.count_one(time));
        }
        let mut start = 0;
        for (step, likes) in self.likes.iter_mut().enumerate() {
            let end = self.starts.get(step + 1).map_or(len, |&next| before(next, start));
            *likes += (end - start) as u64;
            start = end;
        }
    }
}

impl State {
    /// The history of a post. O(likes since the first step began), until a very popular post has sorted its times.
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

    /// The history of all posts of a scope together. A large scope takes one search for each slot and step.
    #[must_use]
    pub fn history_of_scope(&self, scope: Scope<'_>, starts: &[Time], end: Time) -> Vec<u64> {
        let mut counts = Counts::new(starts, end);
        let mut id = Vec::new();
        let mut add_post = |counts: &mut Counts<'_>, post: PostRef| {
            let posts = &self.store.slots[post.slot()].read().posts;
            let ids = &self.store.ids;
            let number = scope.has(posts, ids, post.number, &mut id).then_some(post.number);
            posts.select(ids, number, scope.kinds).for_each(|kind| counts.add(kind.likers));
        };
        if let Some(posts) = self.posts_in(scope.prefix, FEW_POSTS) {
            let posts = posts.into_iter().filter(|post| scope.reaches(post.slot()));
            posts.for_each(|post| add_post(&mut counts, post));
        } else if let Some(&first) = starts.first() {
            self.visit_timeline(scope, Some(first), |slot, part| {
                counts.count_part(part);
                for &number in &part.popular {
                    add_post(&mut counts, PostRef::new(slot, number));
                }
            });
        }
        counts.finish()
    }

    /// The work of [`Self::history_of_scope`]. Even a small scope may have a post with most likes of the state.
    #[must_use]
    pub fn work_of_history(&self, scope: Scope<'_>, starts: &[Time]) -> u64 {
        let of_posts = match self.posts_in(scope.prefix, FEW_POSTS) {
            Some(posts) => posts.len() as u64 * POST_WORK,
            None => self.work_of_timeline(scope, starts.first().copied()),
        };
        of_posts + self.totals().likes / TIMES
    }
}
