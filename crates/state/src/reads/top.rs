//! The posts with the most likes.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::algebra::id::Kind;
use crate::reads::by_time::Times;
use crate::state::State;
use crate::storage::short_id::TextBuffer;

impl State {
    /// The `limit` posts with the most likes of a kind, or with the most that were given at these `times`, whose ids
    /// begin with `prefix`. Posts with equal counts are sorted by id. O(posts), or O(likes) with `times`, at a few
    /// nanoseconds each.
    #[must_use]
    pub fn top(
        &self,
        kind: Kind<'_>,
        times: Option<Times>,
        prefix: &str,
        limit: usize,
    ) -> Vec<(String, u64)> {
        // Reversed, so that the top of the heap is the post with the fewest likes.
        let mut top: BinaryHeap<Reverse<(u64, Reverse<String>)>> = BinaryHeap::new();
        let mut buffer = TextBuffer::default();
        for lock in &self.slots {
            let posts = &lock.read().posts;
            for number in posts.numbers() {
                let likers = posts.likers.of(number);
                let mut count = likers.count();
                let least = top.peek().filter(|_| top.len() == limit);
                let least = least.map(|Reverse((count, Reverse(post)))| (*count, post.as_str()));
                // Most posts are skipped by their count, without reading their times or ids.
                let is_skipped = |count| {
                    count == 0 || least.is_some_and(|(least, _)| count < least) || limit == 0
                };
                if is_skipped(count) {
                    continue;
                }
                if let Some(times) = &times {
                    count = likers.count_at(|time| times.contains(&time));
                    if is_skipped(count) {
                        continue;
                    }
                }
                let (post, of_kind) = posts.ids(number, &self.codec, &mut buffer);
                let is_less = least.is_some_and(|(least, of)| count == least && post.as_str() > of);
                if of_kind != kind || is_less || !post.as_str().starts_with(prefix) {
                    continue;
                }
                if top.len() == limit {
                    top.pop();
                }
                top.push(Reverse((count, Reverse(post.as_str().to_owned()))));
            }
        }
        let sorted = top.into_sorted_vec();
        sorted.into_iter().map(|Reverse((count, Reverse(post)))| (post, count)).collect()
    }
}
