//! The likes of popular posts by time, sorted once for all pages and clients.
//!
//! To search a million likes for the newest ones takes milliseconds. So the newest likes of many posts are kept, and all
//! likes of those that clients read page by page. Each of these posts remembers the likes that it gets after its list
//! was made ([`RecentLikes`]), and a page merges both. It leaves out the users whose like has changed since.

use std::cmp::{Ordering, Reverse};
use std::sync::Arc;

use parking_lot::RwLock;

use crate::algebra::value::Time;
use crate::indexes::newest_times::Newest;
use crate::indexes::recent_lists::{Post, RecentLists};
use crate::indexes::sorted_users::first_where;
use crate::storage::interner::{UserIndex, Users};
use crate::storage::likers::Liker;
use crate::storage::likers::recent::RecentLikes;
use crate::storage::slot::Slot;

/// Posts with fewer likes are searched for each page, which takes less than 50 us.
const POPULAR_MIN: u64 = 2_000;

/// Posts with at least this many get a list of all likes, if a client reads beyond the newest ones.
const LONG_LIST_MIN: u64 = 20_000;

/// How many of the newest likes are kept.
const HEAD_LEN: usize = 1_000;

/// The lists that were read last.
#[derive(Default)]
pub(crate) struct TimedLists {
    /// All likes of a post: 8 MB for a million users.
    whole: RecentLists<TimedList, 8>,
    /// The newest likes of a post: 8 kB.
    heads: RecentLists<TimedList, 1_024>,
}

/// Reads pages from the lists, and makes the lists that are missing.
pub(crate) struct TimedPages<'a> {
    pub(crate) lists: &'a TimedLists,
    pub(crate) slots: &'a [RwLock<Slot>],
    pub(crate) users: &'a Users,
}

/// Users with the times of their likes, the newest first. Users with the same time are sorted by the bytes of their ids.
/// It takes eight bytes per user.
struct TimedList {
    users: Vec<Liker>,
    /// The number of the [`RecentLikes`] that go with it.
    number: u32,
}

impl TimedList {
    /// The same list without this user, or `None` if it doesn't have the user.
    fn without(&self, user: UserIndex) -> Option<Self> {
        let position = self.users.iter().position(|&(other, _)| other == user.0)?;
        let users = [&self.users[..position], &self.users[position + 1..]].concat();
        Some(Self { users, ..*self })
    }
}

impl TimedLists {
    /// Whether a post has a list of its newest likes that goes with these recent likes.
    pub(crate) fn has_head(&self, post: Post, recent: &RecentLikes) -> bool {
        self.heads.get(post).is_some_and(|head| head.number == recent.number)
    }

    /// Takes an erased user out of all lists, because lists are searched by id.
    pub(crate) fn remove(&self, user: UserIndex) {
        self.whole.update(|list| list.without(user));
        self.heads.update(|list| list.without(user));
    }
}

impl TimedPages<'_> {
    /// The first `limit` users after `after` who like a post, the newest like first. `None` if the post has no list for
    /// that, and has to be searched.
    pub(crate) fn page(
        &self,
        post: Post,
        after: Option<(Option<Time>, &str)>,
        limit: usize,
    ) -> Option<Vec<(String, Option<Time>)>> {
        let recent = self.recent_likes(post)?;
        let is_after = |&(user, at): &Liker| {
            after.map_or(Some(true), |(time, last)| match at.cmp(&time) {
                Ordering::Less => Some(true),
                Ordering::Greater => Some(false),
                Ordering::Equal => self.users.has_name(user, |name| name > last),
            })
        };
        let mut recent_likes = recent.likes;
        recent_likes.retain(|liker| is_after(liker) == Some(true));
        let mut newest = Newest::new(limit);
        recent_likes.iter().for_each(|&(_, at)| newest.push(at));
        let oldest = newest.oldest();
        recent_likes.retain(|&(_, at)| at >= oldest);
        let mut likes = self.timed_page(post, recent.number, false, limit, is_after)?;
        if likes.len() < limit {
            likes = self.timed_page(post, recent.number, true, limit, is_after)?;
        }
        likes.extend(recent_likes);
        let name = |(user, at)| Some((self.users.with_listed(UserIndex(user), str::to_owned)?, at));
        let mut page: Vec<_> = likes.into_iter().filter_map(name).collect();
        page.sort_unstable_by(|(one, at), (other, then)| then.cmp(at).then_with(|| one.cmp(other)));
        // A user can be in the list and also return: the list is made while likes come in.
        page.dedup();
        page.truncate(limit);
        Some(page)
    }

    /// The first `limit` likes of a list for which `is_after`, without those that have changed since it was made.
    fn timed_page(
        &self,
        post: Post,
        number: u32,
        is_whole: bool,
        limit: usize,
        is_after: impl Fn(&Liker) -> Option<bool>,
    ) -> Option<Vec<Liker>> {
        let list = self.timed_list(post, number, is_whole)?;
        let rest = &list.users[first_where(&list.users, is_after)..];
        let slot = self.slots[post.0].read();
        let likers = slot.posts.likers.of(post.1);
        let is_unchanged = |&&(user, at): &&Liker| {
            let value = likers.value(UserIndex(user));
            value.liked() && value.at() == at
        };
        Some(rest.iter().filter(is_unchanged).take(limit).copied().collect())
    }

    /// The likes that a popular post got after its list was made.
    fn recent_likes(&self, post: Post) -> Option<RecentLikes> {
        {
            let slot = self.slots[post.0].read();
            let likers = &slot.posts.likers;
            if likers.of(post.1).count() < POPULAR_MIN {
                return None;
            }
            if let Some(recent) = likers.recent_of(post.1) {
                return Some(recent.clone());
            }
        }
        Some(self.slots[post.0].write().posts.likers.remember_recent(post.1).clone())
    }

    /// The newest likes of a post, or all.
    fn timed_list(&self, post: Post, number: u32, is_whole: bool) -> Option<Arc<TimedList>> {
        let known = if is_whole { self.lists.whole.get(post) } else { self.lists.heads.get(post) };
        if let Some(known) = known.filter(|known| known.number == number) {
            return Some(known);
        }
        let likers = {
            let slot = self.slots[post.0].read();
            let likers = slot.posts.likers.of(post.1);
            if is_whole && likers.count() < LONG_LIST_MIN {
                return None;
            }
            let mut newest = Newest::new(if is_whole { 0 } else { HEAD_LEN });
            if !is_whole {
                likers.for_each_time(|time| newest.push(time));
            }
            let oldest = newest.oldest();
            likers.likers_at(|time| time >= oldest)
        };
        let mut users = self.sort_newest_first(likers);
        if !is_whole {
            // Many more can have the same time as the last one.
            users.truncate(HEAD_LEN);
            users.shrink_to_fit();
        }
        let list = Arc::new(TimedList { users, number });
        if is_whole {
            self.lists.whole.put(post, list.clone());
        } else if let Some((slot, post)) = self.lists.heads.put(post, list.clone()) {
            self.slots[slot].write().posts.likers.forget_recent(post);
        }
        Some(list)
    }

    fn sort_newest_first(&self, mut likers: Vec<Liker>) -> Vec<Liker> {
        likers.sort_unstable_by_key(|&(user, time)| (Reverse(time), user));
        let same_time = likers.chunk_by_mut(|(_, one), (_, other)| one == other);
        for same_time in same_time.filter(|users| users.len() > 1) {
            let users = self.users.sort(same_time.iter().map(|&(user, _)| user));
            same_time.iter_mut().zip(users).for_each(|(liker, user)| liker.0 = user);
        }
        likers
    }
}
