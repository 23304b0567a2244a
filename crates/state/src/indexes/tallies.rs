//! What the posts of a large scope add up to, kept from one query to the next.
//!
//! A *tally* has a sum for each run of posts that share a [bound](super::bounds). Writers don't know of tallies. The next query
//! counts those runs again whose bounds show a change.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;

use crate::algebra::value::Time;
use crate::storage::slot::{PostRef, Slots};

/// The bytes of all tallies, unless another limit is set.
const BYTES_MAX: usize = 1 << 30;

/// The tallies that are kept: those that were read last.
const TALLIES_MAX: usize = 1_024;

/// The bytes of a run in both maps, and those of each of its kinds.
const RUN_BYTES: usize = 144;
const KIND_BYTES: usize = 24;

/// The selected kinds, the prefix, and the slots unless they are all.
pub(crate) type ScopeKey = (String, String, Option<Box<Slots>>);

/// The tallies.
pub(crate) struct Tallies {
    kept: Mutex<BTreeMap<ScopeKey, Kept>>,
    bytes_max: AtomicUsize,
}

#[derive(Default)]
struct Kept {
    /// Locked by a reader for the whole read, before any slot.
    tally: Arc<Mutex<Tally>>,
    epoch: u64,
    bytes: usize,
}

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

impl Default for Tallies {
    fn default() -> Self {
        Self { kept: Mutex::default(), bytes_max: AtomicUsize::new(BYTES_MAX) }
    }
}

impl Tallies {
    /// Sets how many bytes all tallies may take. The one that was read last is kept even if it takes more.
    pub(crate) fn set_bytes_max(&self, bytes: usize) {
        self.bytes_max.store(bytes, Ordering::Relaxed);
    }

    /// The epoch of a tally at the end of its last read, or 0.
    pub(crate) fn epoch(&self, key: &ScopeKey) -> u64 {
        self.kept.lock().get(key).map_or(0, |kept| kept.epoch)
    }

    /// Calls `read` with a tally, which is empty if there was none. Then drops others if all take too much.
    pub(crate) fn read<T>(&self, key: ScopeKey, read: impl FnOnce(&mut Tally) -> T) -> T {
        let tally = self.kept.lock().entry(key.clone()).or_default().tally.clone();
        let mut locked = tally.lock();
        let (answer, epoch, bytes) = (read(&mut locked), locked.epoch, locked.bytes);
        drop(locked);
        let (mut dropped, mut kept) = (Vec::new(), self.kept.lock());
        dropped.extend(kept.remove(&key));
        let mut left = self.bytes_max.load(Ordering::Relaxed).saturating_sub(bytes);
        let mut by_age = Vec::from_iter(kept.iter().map(|(key, it)| (it.epoch, it.bytes, key)));
        by_age.sort_unstable_by_key(|&(epoch, ..)| std::cmp::Reverse(epoch));
        let fits = by_age.iter().take(TALLIES_MAX - 1).take_while(|&&(_, bytes, _)| {
            left.checked_sub(bytes).inspect(|&rest| left = rest).is_some()
        });
        let surplus = Vec::from_iter(by_age[fits.count()..].iter().map(|it| it.2.clone()));
        dropped.extend(surplus.iter().filter_map(|key| kept.remove(key)));
        kept.insert(key, Kept { tally, epoch, bytes });
        // Freeing takes time, in which other readers should not wait.
        drop(kept);
        answer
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
    fn bytes(&self) -> usize {
        RUN_BYTES + KIND_BYTES * self.likes.len()
    }
}
