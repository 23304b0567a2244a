//! The likes of a large scope in the order of their times, kept from one query to the next.
//!
//! A *timeline* has one sorted list for each slot, with the time and the post of each like. That takes eight bytes for a like.
//! Writers don't know of timelines. The next query replaces the likes of those runs of posts whose [bounds](super::bounds) show
//! a change. That would take too long for a *popular* post, so a timeline has only the number of such a post.

use std::cell::LazyCell;
use std::ops::RangeInclusive;

use crate::algebra::value::Time;
use crate::indexes::bounds::run_of;
use crate::indexes::cache::Cached;
use crate::indexes::sorted::{IdOf, Timed, sort_ties};
use crate::storage::slot::SLOTS;

/// A post with more entries of the scope's kinds is popular.
pub(crate) const UNPOPULAR_ENTRIES_MAX: u64 = 4_096;

/// The likes of a scope.
pub(crate) struct Timeline {
    /// The epoch of the last read.
    pub(crate) epoch: u64,
    /// A part for each slot.
    pub(crate) parts: Vec<Part>,
}

/// The likes of a scope in one slot, as they were at the start of an epoch or later. The default knows no like yet.
#[derive(Default)]
pub(crate) struct Part {
    pub(crate) epoch: u64,
    /// Earlier likes are left out. `None` stands for all likes, including those whose time is unknown.
    pub(crate) since: Option<Time>,
    /// Each like with the number of its post. They are sorted by time, and then by the id of the post.
    pub(crate) likes: Vec<Timed<u32>>,
    /// The numbers of the popular posts.
    pub(crate) popular: Vec<u32>,
}

/// What some runs of posts in one slot have now.
#[derive(Default)]
pub(crate) struct Changes {
    /// The first post of each run, in ascending order.
    pub(crate) runs: Vec<u32>,
    /// In any order.
    pub(crate) likes: Vec<Timed<u32>>,
    pub(crate) popular: Vec<u32>,
}

impl Cached for Timeline {
    fn epoch(&self) -> u64 {
        self.epoch
    }

    fn bytes(&self) -> usize {
        self.parts.iter().map(Part::bytes).sum()
    }
}

impl Default for Timeline {
    fn default() -> Self {
        Self { epoch: 0, parts: (0..SLOTS).map(|_| Part::default()).collect() }
    }
}

impl Timeline {
    /// The epoch of the oldest part. A reader of the likes from `since` on has to read all later changes.
    pub(crate) fn oldest_epoch(&self, since: Option<Time>) -> u64 {
        let epochs = self.parts.iter().map(|part| if part.reaches(since) { part.epoch } else { 0 });
        epochs.min().unwrap_or(0)
    }
}

impl Part {
    /// Whether the part was read before, and goes back to this time.
    pub(crate) fn reaches(&self, since: Option<Time>) -> bool {
        self.epoch > 0 && self.since <= since
    }

    pub(crate) const fn bytes(&self) -> usize {
        size_of::<Self>()
            + self.likes.capacity() * size_of::<Timed<u32>>()
            + self.popular.capacity() * size_of::<u32>()
    }

    /// Replaces the posts of some runs. `id_of` must know the ids of all posts that stay or come.
    pub(crate) fn apply(&mut self, changes: Changes, id_of: IdOf<'_, u32>) {
        let Changes { runs, likes: mut new, popular } = changes;
        if runs.is_empty() {
            return;
        }
        let stays = |post: u32| runs.binary_search(&run_of(post)).is_err();
        self.popular.retain(|&post| stays(post));
        self.popular.extend(popular);
        self.likes.retain(|&(_, post)| stays(post));
        new.sort_unstable();
        sort_ties(&mut new, id_of);
        let mut merged = Vec::with_capacity(self.likes.len() + new.len());
        let mut old = &self.likes[..];
        let id = |post| {
            let mut id = Vec::new();
            id_of(post, &mut id).map(|()| id)
        };
        for equal in new.chunk_by(PartialEq::eq) {
            let (time, post) = equal[0];
            let new_id = LazyCell::new(|| id(post));
            let is_before = |&(other_time, other): &Timed<u32>| {
                other_time < time || other_time == time && id(other) < *new_id
            };
            let (before, after) = old.split_at(old.partition_point(is_before));
            merged.extend_from_slice(before);
            merged.extend_from_slice(equal);
            old = after;
        }
        merged.extend_from_slice(old);
        self.likes = merged;
    }

    /// The likes at these times. O(log likes).
    pub(crate) fn within(&self, times: &RangeInclusive<Option<Time>>) -> &[Timed<u32>] {
        // The two searches don't depend on each other, so their cache misses overlap.
        let start = self.likes.partition_point(|(time, _)| time < times.start());
        let end = self.likes.partition_point(|(time, _)| time <= times.end());
        &self.likes[start..end.max(start)]
    }
}

/// Divides sorted likes into groups that share a time, the newest or the oldest group first. A large group takes O(log likes).
pub(crate) fn groups(
    mut likes: &[Timed<u32>],
    is_newest_first: bool,
) -> impl Iterator<Item = (Option<Time>, &[Timed<u32>])> {
    std::iter::from_fn(move || {
        let (time, group);
        // Most groups have one like, and need no search.
        if is_newest_first {
            let (last, others) = likes.split_last()?;
            time = last.0;
            let is_alone = others.last().is_none_or(|other| other.0 < time);
            let start =
                if is_alone { others.len() } else { likes.partition_point(|like| like.0 < time) };
            (likes, group) = likes.split_at(start);
        } else {
            time = likes.first()?.0;
            let is_alone = likes.get(1).is_none_or(|other| other.0 > time);
            let end = if is_alone { 1 } else { likes.partition_point(|like| like.0 == time) };
            (group, likes) = likes.split_at(end);
        }
        Some((time, group))
    })
}
