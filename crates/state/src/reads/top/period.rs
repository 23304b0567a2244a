//! The posts with the most likes in a period until now, by the [ladders](crate::indexes::ladders) of their scope.
//!
//! Ladders for all posts and all times would take long to make. So a tree has only what its queries need:
//!
//! - Periods of a similar length share a tree, which leaves out the likes before the longest of these periods.
//! - A tree begins with the posts that have the most likes of all times. It takes in smaller posts only if they could have more
//!   likes in the period than the last post of an answer.
//! - A ranking by score uses the tree of its likes, because the likes of a post bound its score.

use std::ops::RangeInclusive;

use super::ScoreRanking;
use super::search::{HugePost, Search};
use crate::algebra::value::Time;
use crate::indexes::bounds::Bound;
use crate::indexes::cache::ScopeKey;
use crate::indexes::ladders::{Ladders, Likes};
use crate::indexes::leaderboards::{Best, Board};
use crate::state::State;
use crate::storage::posts::Posts;
use crate::storage::slot::{PostRef, SLOTS};

/// A tree takes in smaller posts in steps of this factor.
const SIZE_STEP: u64 = 16;

/// A new tree leaves out the posts with fewer likes.
const FIRST_LIKES_MIN: u64 = SIZE_STEP.pow(6);

/// A tree is made anew when its likes reach back this many times as far as its periods. That drops the posts that are no longer
/// liked, and the bounds that unlikes have left too high.
const AGE_MAX: u64 = 4;

/// A walk reads about this many posts.
const WALK_WORK: u64 = 1_024;

/// The seconds of the longest period that shares a tree with this one.
fn span_of(times: &RangeInclusive<Time>) -> u64 {
    u64::from(times.end().seconds().saturating_sub(times.start().seconds())).next_power_of_two()
}

impl ScoreRanking<'_> {
    fn tree_key(&self, times: &RangeInclusive<Time>) -> (ScopeKey, u64) {
        (self.scope.key(), span_of(times))
    }

    /// A tree without posts, for this period and similar ones.
    fn new_tree(&self, times: &RangeInclusive<Time>) -> Ladders {
        let since = u64::from(times.end().seconds()).saturating_sub(span_of(times)).max(1);
        // Bounds know only the likes of single kinds, so each step would read all posts for a sum of kinds.
        let likes_min = if self.scope.kinds.one().is_some() { FIRST_LIKES_MIN } else { 1 };
        Ladders::new(Time::new(since as u32).expect("it is at least 1"), likes_min)
    }
}

/// Whether a tree has the likes of a period, and not far more.
fn serves(tree: &Ladders, times: &RangeInclusive<Time>) -> bool {
    tree.since.is_some_and(|since| {
        since <= *times.start()
            && u64::from(times.end().seconds() - since.seconds()) <= AGE_MAX * span_of(times)
    })
}

impl State {
    /// The best posts of a ranking with these times.
    pub(super) fn best_of_period(
        &self,
        ranking: &ScoreRanking<'_>,
        times: &RangeInclusive<Time>,
    ) -> Best {
        let search = || Search::new(&self.store, ranking, ranking.limit, &Board::default());
        if times.is_empty() {
            return search().best;
        }
        // Rankings with any `minus` share the tree, so the tree must have all likes of the scope.
        let of_likes = ScoreRanking { minus: None, ..ranking.clone() };
        self.store.ladders.read(ranking.tree_key(times), |tree| {
            if !serves(tree, times) {
                *tree = ranking.new_tree(times);
            }
            loop {
                let mut raising = Search::new(&self.store, &of_likes, 0, &Board::default());
                self.update(tree, &mut raising);
                raising.raise_huge(tree);
                let best = search().in_tree(tree, *times.start());
                if best.likes_min() >= tree.likes_min {
                    return best;
                }
                // A post that was left out could be among the best.
                (tree.likes_min, tree.epoch) = (tree.likes_min / SIZE_STEP, 0);
            }
        })
    }

    /// The work of [`Self::best_of_period`], unless the tree has to be made anew or to take in smaller posts.
    pub(super) fn work_of_period(
        &self,
        ranking: &ScoreRanking<'_>,
        times: &RangeInclusive<Time>,
    ) -> u64 {
        let epoch = self.store.ladders.epoch(&ranking.tree_key(times));
        let least = Bound { newest: Some(*times.start()), ..ranking.least(epoch, 1) };
        SLOTS as u64 + self.work_to_reach(least) + WALK_WORK
    }

    /// Raises a tree for the posts that have changed since its epoch. It leaves huge posts to [`Search::raise_huge`].
    fn update(&self, tree: &mut Ladders, search: &mut Search<'_>) {
        let store = &self.store;
        let ranking = search.ranking;
        let mut least = Bound { newest: tree.since, ..ranking.least(tree.epoch, tree.likes_min) };
        tree.epoch = store.epoch.begin_next();
        let mut likes = Likes::new();
        if let Some(scope) = self.candidates_of(ranking, || self.work_to_reach(least)) {
            return search.for_each_of(&scope, |search, posts, post| {
                search.raise(tree, posts, post, &mut likes);
            });
        }
        let mut runs = Vec::new();
        for slot in (0..SLOTS).filter(|&slot| ranking.scope.reaches(slot)) {
            store.slots[slot].read().bounds.search(&mut least, &mut |run, _| runs.push(run));
            // The slot is locked for a few posts at a time, because writers wait for it.
            for run in runs.drain(..) {
                let posts = &store.slots[slot].read().posts;
                run.clone().for_each(|number| posts.prefetch(number));
                for number in run {
                    search.raise(tree, posts, PostRef::new(slot, number), &mut likes);
                }
            }
        }
    }
}

impl Search<'_> {
    /// Raises a tree for a post, unless the tree leaves out the post. `likes` is a buffer.
    fn raise(&mut self, tree: &mut Ladders, posts: &Posts, post: PostRef, likes: &mut Likes) {
        let Some(since) = tree.since else { return };
        likes.clear();
        let mut is_huge = false;
        self.for_each_kind(posts, post, tree.likes_min, |likers| {
            is_huge |= likers.are_huge();
            if !is_huge {
                likers.outline_since(since, |time, count| likes.push((time, count)));
            }
        });
        if is_huge {
            return self.copy_huge(posts, post);
        }
        if !likes.is_empty()
            && let Some(id) = self.id_of(posts, post)
        {
            tree.raise(post, id, likes);
        }
    }

    /// Finishes [`Self::raise`] for the posts that it has copied. No slot may be locked.
    fn raise_huge(self, tree: &mut Ladders) {
        let Some(since) = tree.since else { return };
        for HugePost { at, id, kinds, .. } in self.huge {
            let mut likes = Likes::new();
            for kind in kinds {
                kind.likers().outline_since(since, |time, count| likes.push((time, count)));
            }
            if likes.iter().any(|&(_, count)| count > 0) {
                tree.raise(at, &id, &mut likes);
            }
        }
    }

    /// Reads the posts of a tree that can be among the best since this time.
    fn in_tree(mut self, tree: &Ladders, since: Time) -> Best {
        let mut walk = tree.walk(since, &self.best);
        while let Some((slot, numbers)) = walk.next(&self.best) {
            self.offer_all(slot, &numbers);
        }
        self.best
    }
}
