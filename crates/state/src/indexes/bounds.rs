//! Upper bounds of the posts of a slot, so that a search can skip most of them.
//!
//! Sixteen posts with numbers in a row share a bound, sixteen of these bounds share another one, and so on. Bounds only
//! rise. One that is too high after unlikes costs a search some time, and no answer depends on it.
//!
//! The bound of a post's default kind also covers its other kinds, except for their likes. So a search for several kinds meets
//! each post there.

use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::algebra::id::Kind;
use crate::algebra::value::Time;
use crate::storage::prefetch::prefetch;
use crate::storage::records::reserve;

pub(crate) const FAN_OUT: usize = 16;

/// The first post of the *run* of posts that share a bound with this one.
pub(crate) const fn run_of(post: u32) -> u32 {
    post - post % FAN_OUT as u32
}

/// What no post of a range exceeds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Bound {
    /// A post has fewer than 2^32 likes, because no more users have a number.
    pub(crate) likes: u32,
    pub(crate) newest: Option<Time>,
    /// The [bits](kind_bits) of their kinds.
    pub(crate) kinds: u64,
    /// The [epoch](Epoch) of their last change.
    pub(crate) changed: u64,
}

/// The bounds of a slot, from those of sixteen posts to that of all.
#[derive(Default)]
pub(crate) struct Bounds(Vec<Vec<Bound>>);

/// A counter by which a cached index finds the posts that have changed since the index was last read.
///
/// A writer stamps the bound of a post with the current epoch. A query begins a new epoch before it reads any slot, and saves
/// that number with its index. A change that the query has missed was made later, and so has that number or a higher one.
/// The next query only has to read the posts with such a stamp.
#[derive(Default)]
pub(crate) struct Epoch(AtomicU64);

impl Epoch {
    /// The stamp for a change. The writer must hold the lock of the slot, which orders the stamp against the queries.
    #[inline]
    pub(crate) fn current(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    /// Begins the next epoch, and returns its number.
    pub(crate) fn begin_next(&self) -> u64 {
        self.0.fetch_add(1, Ordering::Relaxed) + 1
    }
}

/// Two of 64 bits that stand for a kind, as in a Bloom filter. A choice also has those of its group.
#[inline]
pub(crate) fn kind_bits(kind: Kind<'_>) -> u64 {
    if kind.is_like() {
        return 1;
    }
    let group = kind.group().filter(|&group| group != kind).map_or(0, kind_bits);
    let fold = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let hash = kind.as_str().bytes().fold(0, fold);
    group | 2 << ((hash >> 48) % 63) | 2 << ((hash >> 32 & 0xffff) % 63)
}

impl Bound {
    #[inline]
    fn join(self, other: Self) -> Self {
        Self {
            likes: self.likes.max(other.likes),
            newest: self.newest.max(other.newest),
            kinds: self.kinds | other.kinds,
            changed: self.changed.max(other.changed),
        }
    }

    /// Whether a post within this bound can reach all of `least`.
    #[inline]
    pub(crate) fn reaches(self, least: Self) -> bool {
        self.likes >= least.likes
            && self.changed >= least.changed
            && self.newest >= least.newest
            && self.kinds & least.kinds == least.kinds
    }
}

impl Bounds {
    /// Raises the bounds of a post. O(log posts), and mostly O(1).
    #[inline]
    pub(crate) fn raise(&mut self, post: u32, bound: Bound) {
        let mut at = post as usize;
        for depth in 0.. {
            at /= FAN_OUT;
            if depth == self.0.len() {
                self.0.push(Vec::from_iter(self.0.last().map(|below| below[0])));
            }
            let level = &mut self.0[depth];
            if at >= level.len() {
                reserve(level, at + 1 - level.len());
                level.resize(at + 1, Bound::default());
            }
            if level[at].reaches(bound) {
                return;
            }
            level[at] = level[at].join(bound);
            if level.len() == 1 {
                return;
            }
        }
    }

    /// Calls `visit` with the ranges of posts whose bound reaches `least`, which it can raise.
    #[inline]
    pub(crate) fn search(&self, least: &mut Bound, visit: &mut impl FnMut(Range<u32>, &mut Bound)) {
        // Most slots are skipped by the bound of all their posts.
        if let Some((all, below)) = self.0.split_last()
            && all[0].reaches(*least)
        {
            search(below, 0..FAN_OUT, least, visit);
        }
    }

    /// Prefetches what [`Self::prefetch`] reads.
    #[inline]
    pub(crate) fn prefetch_levels(&self) {
        self.0.first().map(prefetch);
        self.0.last().map(prefetch);
    }

    /// Prefetches all bounds that [`Self::raise`] can change for a post.
    #[inline]
    pub(crate) fn prefetch(&self, post: u32) {
        let mut at = post as usize;
        for level in &self.0 {
            at /= FAN_OUT;
            level.get(at).map(prefetch);
        }
    }
}

fn search(
    levels: &[Vec<Bound>],
    range: Range<usize>,
    least: &mut Bound,
    visit: &mut impl FnMut(Range<u32>, &mut Bound),
) {
    let Some((level, below)) = levels.split_last() else {
        return visit(range.start as u32..range.end as u32, least);
    };
    for (at, bound) in range.clone().zip(level.get(range.start..).unwrap_or_default()) {
        if bound.reaches(*least) {
            search(below, at * FAN_OUT..(at + 1) * FAN_OUT, least, visit);
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_search_visits_exactly_the_ranges_that_have_a_match(
            posts in prop::collection::vec((prop_oneof![0..40u32, 0..70_000u32], 1..50u32), 0..60),
            least in 1..50u32,
        ) {
            let (mut bounds, bound) = (Bounds::default(), |likes| Bound { likes, ..Bound::default() });
            posts.iter().for_each(|&(post, likes)| bounds.raise(post, bound(likes)));
            let mut visited = Vec::new();
            bounds.search(&mut bound(least), &mut |range, _| visited.push(range.start));
            let matches = posts.iter().filter(|&&(_, likes)| likes >= least);
            let expected = std::collections::BTreeSet::from_iter(matches.map(|(post, _)| post / 16 * 16));
            prop_assert_eq!(visited, Vec::from_iter(expected));
        }
    }
}
