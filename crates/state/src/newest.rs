//! The users who like a post, page by page, the newest like first.

use std::cmp::Reverse;

use crate::id::{Kind, PostId};
use crate::listing::Listing;
use crate::state::State;
use crate::value::Time;

/// A user who likes a post, and since when, if that is known.
pub type TimedUser = (String, Option<Time>);

impl State {
    /// The first `limit` users after `after` who like a post now, the newest like first, and those last whose time is
    /// unknown. Users with the same time are sorted by the bytes of their ids. O(`limit`) if the post was read before, else
    /// O(likes of the post), at a few nanoseconds each.
    #[must_use]
    pub fn newest(
        &self,
        post: PostId<'_>,
        kind: Kind<'_>,
        after: Option<(Option<Time>, &str)>,
        limit: usize,
    ) -> Vec<TimedUser> {
        let _open = self.users.open_list();
        let (key, slot) = self.key(post, kind);
        let number = self.slots[slot].read().find(&key, &self.codec);
        let Some(number) = number else { return Vec::new() };
        if let Some(page) = self.page_by_time((slot, number), after, limit) {
            return page;
        }
        let mut likers = {
            let posts = self.slots[slot].read();
            let likers = posts.posts.likers.of(number);
            let is_next = |time| after.is_none_or(|(at, _)| time <= at);
            let mut newest = Newest::new(limit);
            likers.for_each_time(|time| {
                // How many users with the time of `after` are on this page depends on their ids.
                if is_next(time) && after.is_none_or(|(at, _)| time != at) {
                    newest.push(time);
                }
            });
            let oldest = newest.oldest();
            likers.likers_at(|time| is_next(time) && time >= oldest)
        };
        likers.sort_by_key(|&(_, time)| Reverse(time));
        let mut page = Vec::new();
        for same_time in likers.chunk_by(|(_, one), (_, other)| one == other) {
            let at = same_time[0].1;
            let after = after.filter(|&(time, _)| time == at).map(|(_, user)| user);
            let users = same_time.iter().map(|&(user, _)| user).collect();
            let listing = Listing { post: Some((slot, number)), users, ..Listing::default() };
            let users = self.page(&listing, after, limit - page.len());
            page.extend(users.into_iter().map(|user| (user, at)));
            if page.len() == limit {
                break;
            }
        }
        page
    }
}

/// Memory is reserved for so many times. A page of a client has no more.
const EXPECTED_MAX: usize = 1_024;

/// Finds the newest of many times. O(1) amortised for each, in any order.
pub(crate) struct Newest {
    count: usize,
    /// At most twice as many as are wanted. Then the older half is dropped.
    times: Vec<Option<Time>>,
    /// Earlier ones are not among the newest.
    least: Option<Time>,
}

impl Newest {
    pub(crate) fn new(count: usize) -> Self {
        // Another node may ask for any number.
        let (count, expected) = (count.min(usize::MAX / 2), count.min(EXPECTED_MAX));
        Self { count, times: Vec::with_capacity(2 * expected), least: None }
    }

    pub(crate) fn push(&mut self, time: Option<Time>) {
        if time > self.least || self.times.len() < self.count {
            self.times.push(time);
            if self.times.len() == 2 * self.count {
                self.least = self.oldest();
                self.times.truncate(self.count);
            }
        }
    }

    /// The oldest of the newest times, or `None` if there are fewer.
    pub(crate) fn oldest(&mut self) -> Option<Time> {
        let last = self.times.len().min(self.count).checked_sub(1)?;
        let (_, &mut oldest, _) =
            self.times.select_nth_unstable_by_key(last, |&time| Reverse(time));
        oldest.filter(|_| self.times.len() >= self.count)
    }
}
