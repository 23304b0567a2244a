//! Upper bounds of the likes that the posts of a scope have got since any time. They lead to the top posts of a period.
//!
//! A post has at least `c` likes since a time exactly if its `c`-th newest like is not older. The *ladder* of a post has these
//! times for a few values of `c`, the [rungs](RUNGS). The ladder of several posts has the latest time of each rung.
//!
//! The ladders form a tree. A leaf covers 64 posts of a slot, and every other node covers up to 16 nodes. A [`Walk`] opens the
//! node with the highest bound first, and ends when no node can improve the answer.
//!
//! Writers don't know of ladders. A query raises them for the posts that have changed since the last query. Ladders never fall.
//! One that is too high after unlikes costs a walk some time, and no answer depends on it.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::algebra::value::Time;
use crate::indexes::cache::Cached;
use crate::indexes::leaderboards::Best;
use crate::storage::records::reserve;
use crate::storage::slot::PostRef;

/// The numbers of likes for which a ladder has a time: 1 to 8, and then a quarter more with each rung.
const RUNGS: [u64; 128] = {
    let (mut rungs, mut at) = ([1; 128], 1);
    while at < rungs.len() {
        let below = rungs[at - 1];
        rungs[at] = below + if below < 8 { 1 } else { below / 4 };
        at += 1;
    }
    rungs
};

/// The posts of a leaf. Each has a bit in a `u64`.
const LEAF_POSTS: u32 = u64::BITS;

/// The hexadecimal digits of the number of a leaf. Each level of the tree branches by one of them.
const DIGITS: u32 = 8;

/// About the bytes of a node, without its id and its times.
const NODE_BYTES: usize = 112;

/// The likes of one post: each time with the number of likes that were given then. A later time than the true one does no harm.
pub(crate) type Likes = Vec<(Time, u32)>;

/// The tree of a scope.
#[derive(Default)]
pub(crate) struct Ladders {
    /// The tree covers the posts as they were at the start of this epoch, or later.
    pub(crate) epoch: u64,
    /// The tree leaves out older likes. `None` before the first query.
    pub(crate) since: Option<Time>,
    /// The tree leaves out the posts that have fewer likes of all times.
    pub(crate) likes_min: u64,
    top: Vec<TreeNode>,
    bytes: usize,
}

struct TreeNode {
    digit: u8,
    ladder: Box<[Time]>,
    /// No post has more likes. This bound is exact where the ladder has no rung.
    likes: u64,
    /// No post has a lower id. Posts with equal likes are ranked by id, so this bound saves reading most of them.
    lowest_id: Box<str>,
    below: Below,
}

enum Below {
    Nodes(Vec<TreeNode>),
    /// The first post that the leaf can have, and a bit for each post that it has.
    Posts(PostRef, u64),
}

/// A post on its way into the tree.
struct Post<'a> {
    at: PostRef,
    id: &'a str,
    ladder: Vec<Time>,
    likes: u64,
}

/// A search for the posts with the most likes since a time.
pub(crate) struct Walk<'a> {
    since: Time,
    /// The best place that a post of a node can have, and the position of the node in `nodes`.
    unopened: BinaryHeap<(u64, Reverse<&'a str>, usize)>,
    nodes: Vec<&'a TreeNode>,
}

impl Cached for Ladders {
    fn epoch(&self) -> u64 {
        self.epoch
    }

    fn bytes(&self) -> usize {
        self.bytes
    }
}

impl Ladders {
    /// A tree without posts.
    pub(crate) fn new(since: Time, likes_min: u64) -> Self {
        Self { since: Some(since), likes_min, ..Self::default() }
    }

    /// Raises the ladders above a post with these likes. O(n log n).
    pub(crate) fn raise(&mut self, at: PostRef, id: &str, likes: &mut Likes) {
        let mut post = Post { at, id, ladder: Vec::new(), likes: 0 };
        likes.sort_unstable_by_key(|&(time, _)| Reverse(time));
        for &(time, count) in likes.iter() {
            post.likes += u64::from(count);
            while RUNGS[post.ladder.len()] <= post.likes {
                post.ladder.push(time);
            }
        }
        raise(&mut self.top, DIGITS - 1, &post, &mut self.bytes);
    }

    /// Begins a search. `since` must not be before [`Self::since`].
    pub(crate) fn walk(&self, since: Time, best: &Best) -> Walk<'_> {
        let mut walk = Walk { since, unopened: BinaryHeap::new(), nodes: Vec::new() };
        walk.add(&self.top, best);
        walk
    }
}

/// Raises the node of a post among these nodes, which are this many levels above the leaves. Returns whether the node has risen.
fn raise(nodes: &mut Vec<TreeNode>, level: u32, post: &Post<'_>, bytes: &mut usize) -> bool {
    // Leaves with posts of a similar age are neighbours, whatever their slots. So a short period touches few nodes.
    let leaf = PostRef::new(post.at.slot(), post.at.number / LEAF_POSTS).to_link();
    let digit = (leaf >> (4 * level) & 0xf) as u8;
    let position = nodes.binary_search_by_key(&digit, |node| node.digit).unwrap_or_else(|at| {
        *bytes += NODE_BYTES + post.id.len() + size_of_val(&post.ladder[..]);
        reserve(nodes, 1);
        nodes.insert(at, TreeNode::new(digit, level, post));
        at
    });
    let node = &mut nodes[position];
    let may_rise = match &mut node.below {
        Below::Nodes(nodes) => raise(nodes, level - 1, post, bytes),
        Below::Posts(_, bits) => {
            *bits |= 1 << (post.at.number % LEAF_POSTS);
            true
        }
    };
    may_rise && node.cover(post)
}

impl TreeNode {
    /// An empty node on the way to a post.
    fn new(digit: u8, level: u32, post: &Post<'_>) -> Self {
        let first = PostRef::new(post.at.slot(), post.at.number / LEAF_POSTS * LEAF_POSTS);
        let below = if level == 0 { Below::Posts(first, 0) } else { Below::Nodes(Vec::new()) };
        Self { digit, ladder: Box::default(), likes: 0, lowest_id: post.id.into(), below }
    }

    /// Widens the bounds so that they hold for a post. Returns whether they have changed.
    fn cover(&mut self, post: &Post<'_>) -> bool {
        let mut has_changed = post.likes > self.likes;
        self.likes = self.likes.max(post.likes);
        for (own, &time) in self.ladder.iter_mut().zip(&post.ladder) {
            has_changed |= time > *own;
            *own = time.max(*own);
        }
        if post.ladder.len() > self.ladder.len() {
            self.ladder = [&self.ladder, &post.ladder[self.ladder.len()..]].concat().into();
        }
        if post.id < &*self.lowest_id {
            (self.lowest_id, has_changed) = (post.id.into(), true);
        }
        has_changed
    }

    /// No post of the node has more likes since this time.
    fn most_likes(&self, since: Time) -> u64 {
        let first_missed = RUNGS[self.ladder.partition_point(|&time| time >= since)];
        self.likes.min(first_missed - 1)
    }
}

impl<'a> Walk<'a> {
    /// The slot of the next leaf, and the numbers of its posts. `None` if no post that is left can be among the `best`.
    pub(crate) fn next(&mut self, best: &Best) -> Option<(usize, Vec<u32>)> {
        loop {
            let next = self.unopened.pop();
            // The likes of a post are also the highest score that it can have.
            let (.., position) =
                next.filter(|&(likes, Reverse(id), _)| best.takes(likes.cast_signed(), id))?;
            match self.nodes[position].below {
                Below::Nodes(ref nodes) => self.add(nodes, best),
                Below::Posts(first, bits) => {
                    let offsets = (0..LEAF_POSTS).filter(|offset| bits >> offset & 1 == 1);
                    return Some((first.slot(), offsets.map(|bit| first.number + bit).collect()));
                }
            }
        }
    }

    fn add(&mut self, nodes: &'a [TreeNode], best: &Best) {
        for node in nodes {
            let likes = node.most_likes(self.since);
            if likes >= best.likes_min() {
                self.unopened.push((likes, Reverse(&node.lowest_id), self.nodes.len()));
                self.nodes.push(node);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;
    use crate::indexes::leaderboards::Board;
    use crate::storage::table::NUMBERS_MAX;

    /// The ids and the times of the likes of some posts.
    type Posts = BTreeMap<PostRef, (String, Vec<u32>)>;

    fn time(seconds: u32) -> Time {
        Time::new(seconds).unwrap()
    }

    fn likes_since(times: &[u32], since: u32) -> u64 {
        times.iter().filter(|&&time| time >= since).count() as u64
    }

    /// The top three posts, and how many posts the walk has read.
    fn top(posts: &Posts, since: u32) -> (Vec<(String, u64)>, usize) {
        let mut ladders = Ladders::new(time(1), 1);
        for (&at, (id, times)) in posts {
            ladders.raise(at, id, &mut times.iter().map(|&seconds| (time(seconds), 1)).collect());
        }
        let (mut best, mut read) = (Best::new(3, &Board::default()), 0);
        let mut walk = ladders.walk(time(since), &best);
        while let Some((slot, numbers)) = walk.next(&best) {
            for at in numbers.into_iter().map(|number| PostRef::new(slot, number)) {
                let (id, times) = &posts[&at];
                read += 1;
                let likes = likes_since(times, since);
                if likes > 0 {
                    best.offer(likes, likes.cast_signed(), id, at);
                }
            }
        }
        let top = best.first(3).into_iter().map(|scored| (scored.post, scored.likes));
        (top.collect(), read)
    }

    proptest! {
        #[test]
        fn a_walk_finds_the_top_of_a_scan(
            posts in prop::collection::btree_map(
                (prop_oneof![0..3usize, 0..1_024usize], prop_oneof![4 => 0..200u32, 1 => 0..NUMBERS_MAX]),
                ("[a-z]{3}", prop::collection::vec(1..30u32, 1..25)),
                0..150,
            ),
            since in 1..32u32,
        ) {
            let posts = Posts::from_iter(posts.into_iter().map(|((slot, number), (id, times))| {
                (PostRef::new(slot, number), (format!("{id}-{slot}-{number}"), times))
            }));
            let all = posts.values().map(|(id, times)| (id.clone(), likes_since(times, since)));
            let mut expected = Vec::from_iter(all.filter(|&(_, likes)| likes > 0));
            expected.sort_by_key(|(id, likes)| (Reverse(*likes), id.clone()));
            expected.truncate(3);
            prop_assert_eq!(top(&posts, since).0, expected);
        }
    }

    #[test]
    fn a_walk_reads_few_posts_whether_their_likes_differ_or_not() {
        let posts = |likes: fn(u32) -> u32| {
            Posts::from_iter((1..=1_000).map(|number| {
                let times = Vec::from_iter(1..=likes(number));
                (PostRef::new(number as usize, 0), (number.to_string(), times))
            }))
        };
        let (_, read) = top(&posts(|number| 10 + 1_000 / number), 5);
        assert!(read <= 5, "{read} posts with different likes");
        let (_, read) = top(&posts(|_| 10), 5);
        assert!(read <= 5, "{read} posts with equal likes");
    }
}
