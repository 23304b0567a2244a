//! The users who like a post, page by page, the newest like first.

use std::cmp::Reverse;

use crate::algebra::id::{Kind, PostId};
use crate::algebra::value::Time;
use crate::indexes::newest_times::Newest;
use crate::indexes::timed_lists::TimedPages;
use crate::reads::listing::Listing;
use crate::state::State;

/// A user who likes a post, and since when, if that is known.
pub type TimedUser = (String, Option<Time>);

impl State {
    /// Whether the first page of [`Self::newest`] takes microseconds, although the post has many likes.
    #[must_use]
    pub fn knows_newest(&self, post: PostId<'_>, kind: Kind<'_>) -> bool {
        let (key, slot) = self.key(post, kind);
        let posts = self.slots[slot].read();
        let Some(number) = posts.find(&key, &self.codec) else { return true };
        let recent = posts.posts.likers.recent_of(number);
        recent.is_some_and(|recent| self.timed_lists.has_head((slot, number), recent))
    }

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
        let pages = TimedPages { lists: &self.timed_lists, slots: &self.slots, users: &self.users };
        if let Some(page) = pages.page((slot, number), after, limit) {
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
