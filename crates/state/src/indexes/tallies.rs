//! What the posts of a large scope add up to, kept from one query to the next.
//!
//! A *tally* has a sum for each run of posts that share a [bound](super::bounds). Writers don't know of tallies. The next query
//! counts those runs again whose bounds show a change.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use crate::algebra::value::Time;
use crate::indexes::cache::Cached;
use crate::storage::slot::PostRef;

/// The bytes of a run in both maps, and those of each of its kinds.
const RUN_BYTES: usize = 144;
const KIND_BYTES: usize = 24;

/// The liked posts of a scope, as they were at the start of an epoch or later.
#[derive(Default)]
pub(crate) struct Tally {
    pub(crate) epoch: u64,
    pub(crate) posts: u64,
    /// The likes of each kind that has any.
    pub(crate) kinds: BTreeMap<Arc<str>, u64>,
    /// By their first posts.
    runs: BTreeMap<PostRef, Run>,
    by_newest: BTreeSet<(Option<Time>, PostRef)>,
    bytes: usize,
}

/// The liked posts of a scope in one run.
pub(crate) struct Run {
    /// A bit for each of them, from the first post of the run on.
    pub(crate) posts: u16,
    /// They include the times of all their likes.
    pub(crate) times: RangeInclusive<Option<Time>>,
    likes: Box<[(Arc<str>, u64)]>,
}

impl Cached for Tally {
    fn epoch(&self) -> u64 {
        self.epoch
    }

    fn bytes(&self) -> usize {
        self.bytes
    }
}

impl Tally {
    /// Replaces a run by these posts, which have these likes by kind.
    pub(crate) fn set(
        &mut self,
        first: PostRef,
        posts: u16,
        times: RangeInclusive<Option<Time>>,
        likes: &BTreeMap<&str, u64>,
    ) {
        if let Some(old) = self.runs.remove(&first) {
            self.by_newest.remove(&(*old.times.end(), first));
            self.posts -= u64::from(old.posts.count_ones());
            self.bytes -= old.bytes();
            for (kind, likes) in old.likes {
                let sum = self.kinds.get_mut(&kind).expect("the run was counted");
                *sum -= likes;
                if *sum == 0 {
                    self.kinds.remove(&kind);
                }
            }
        }
        if posts == 0 {
            return;
        }
        let likes = likes.iter().map(|(&kind, &likes)| {
            let known = self.kinds.get_key_value(kind).map(|(kind, _)| kind.clone());
            let kind = known.unwrap_or_else(|| kind.into());
            *self.kinds.entry(kind.clone()).or_default() += likes;
            (kind, likes)
        });
        let run = Run { posts, times, likes: likes.collect() };
        self.by_newest.insert((*run.times.end(), first));
        self.posts += u64::from(posts.count_ones());
        self.bytes += run.bytes();
        self.runs.insert(first, run);
    }

    /// The runs, each after its first post, by their newest likes: the oldest first.
    pub(crate) fn runs(&self) -> impl DoubleEndedIterator<Item = (PostRef, &Run)> {
        self.by_newest.iter().map(|(_, first)| (*first, &self.runs[first]))
    }
}

impl Run {
    /// The likes of all its posts.
    pub(crate) fn count(&self) -> u64 {
        self.likes.iter().map(|(_, likes)| likes).sum()
    }

    fn bytes(&self) -> usize {
        RUN_BYTES + KIND_BYTES * self.likes.len()
    }
}
