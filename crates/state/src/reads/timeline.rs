//! Brings the [timeline](crate::indexes::timelines) of a large scope up to date, for the scope's pages and histories.
//!
//! A reader works slot by slot, and locks a slot for one post at a time. So a write never waits for more than one post.

use crate::algebra::value::Time;
use crate::indexes::bounds::{Bound, run_of};
use crate::indexes::timelines::{Changes, Part, UNPOPULAR_ENTRIES_MAX};
use crate::reads::scope::{POST_WORK, Scope};
use crate::state::State;
use crate::storage::slot::{PostRef, SLOTS};

impl State {
    /// Calls `visit` with each slot of a scope, and with the slot's current part of the timeline. The parts have at least
    /// the likes from `since` on.
    pub(super) fn visit_timeline(
        &self,
        scope: Scope<'_>,
        since: Option<Time>,
        mut visit: impl FnMut(usize, &Part),
    ) {
        let store = &self.store;
        store.timelines.read(scope.key(), |timeline| {
            // A post that loses its last like from now on keeps its id, by which the likes with one time are sorted.
            let _posts = store.ids.idle_posts.hold();
            let changed = least(scope, since, timeline.oldest_epoch(since));
            timeline.epoch = store.epoch.begin_next();
            let mut listed = self.posts_if_fewer_than_changed(scope, changed);
            listed.iter_mut().for_each(|posts| posts.sort_unstable());
            let mut room = store.timelines.bytes_max();
            for (slot, part) in timeline.parts.iter_mut().enumerate() {
                let id_of = &|post, id: &mut Vec<u8>| {
                    store.slots[slot].read().posts.append_id(&store.ids, post, id)
                };
                if listed.is_some() || !part.reaches(since) {
                    *part = Part { since, ..Part::default() };
                }
                if scope.reaches(slot) {
                    let posts = match &listed {
                        Some(listed) => numbers_in(slot, listed),
                        None => self.posts_that_reach(slot, least(scope, part.since, part.epoch)),
                    };
                    part.apply(self.changes(scope, part.since, slot, &posts), id_of);
                    visit(slot, part);
                }
                part.epoch = timeline.epoch;
                // A part that does not fit the cache is made anew for each read, so that a read never exhausts the memory.
                match room.checked_sub(part.bytes()) {
                    Some(left) => room = left,
                    None => *part = Part::default(),
                }
            }
        });
    }

    /// The work of [`Self::visit_timeline`].
    pub(super) fn work_of_timeline(&self, scope: Scope<'_>, since: Option<Time>) -> u64 {
        let timeline = self.store.timelines.get(&scope.key());
        // Another reader who has locked the timeline may be making all of it.
        let epoch = timeline.and_then(|timeline| Some(timeline.try_lock()?.oldest_epoch(since)));
        let changed = self.work_to_reach(least(scope, since, epoch.unwrap_or(0)));
        // Even the shortest read searches each slot.
        (SLOTS as u64 + changed) * POST_WORK
    }

    /// The posts of a slot, in the runs whose bounds reach this one.
    fn posts_that_reach(&self, slot: usize, mut least: Bound) -> Vec<u32> {
        let mut posts = Vec::new();
        self.store.slots[slot].read().bounds.search(&mut least, &mut |run, _| posts.extend(run));
        posts
    }

    /// Reads some posts of a slot. They are in ascending order, and include all posts of their runs that are in the scope.
    fn changes(
        &self,
        scope: Scope<'_>,
        since: Option<Time>,
        slot: usize,
        numbers: &[u32],
    ) -> Changes {
        let ids = &self.store.ids;
        let mut changes = Changes::default();
        let mut id = Vec::new();
        let mut kinds_of_post = Vec::new();
        for &number in numbers {
            let run = run_of(number);
            if changes.runs.last() != Some(&run) {
                changes.runs.push(run);
            }
            let posts = &self.store.slots[slot].read().posts;
            if !scope.has(posts, ids, number, &mut id) {
                continue;
            }
            let mut entries = 0;
            kinds_of_post.clear();
            for kind in posts.select(ids, Some(number), scope.kinds) {
                entries += kind.likers.entries_len();
                kinds_of_post.push(kind.number);
            }
            if entries > UNPOPULAR_ENTRIES_MAX {
                changes.popular.push(number);
                continue;
            }
            for &kind in &kinds_of_post {
                posts.likers(kind).for_each(|_, value| {
                    if value.liked() && value.at() >= since {
                        changes.likes.push((value.at(), number));
                    }
                });
            }
        }
        changes
    }
}

/// What the bound of a post has to reach if the post may have changed since an epoch, and ever had a like from `since` on.
fn least(scope: Scope<'_>, since: Option<Time>, epoch: u64) -> Bound {
    Bound { newest: since, ..scope.changed_since(epoch) }
}

/// The numbers of those sorted posts that are in a slot.
fn numbers_in(slot: usize, posts: &[PostRef]) -> Vec<u32> {
    let later = &posts[posts.partition_point(|post| post.slot() < slot)..];
    later.iter().take_while(|post| post.slot() == slot).map(|post| post.number).collect()
}
