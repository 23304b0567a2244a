//! Long lists of users, sorted once for all pages.
//!
//! To sort a million users takes a second. A client that reads all pages, each in a request of its own, must not wait
//! for that each time. So the last few lists are kept. They need not be up to date: a page leaves out the users who
//! no longer like the post, and new ones are sorted into the list when the next page is read.

use std::ops::Range;
use std::sync::Arc;

use roaring::RoaringBitmap;

use crate::interner::UserIndex;
use crate::recent_lists::Post;
use crate::state::State;

/// Shorter lists are sorted for each page, which takes less than a millisecond.
pub(crate) const LONG_LIST_MIN: usize = 1_000;

/// Users, sorted by the bytes of their ids.
#[derive(Default)]
pub(crate) struct SortedList {
    users: Vec<u32>,
    /// The same users.
    set: RoaringBitmap,
}

impl SortedList {
    /// The same list without this user, or `None` if it doesn't have the user.
    pub(crate) fn without(&self, user: UserIndex) -> Option<Self> {
        let mut set = self.set.clone();
        set.remove(user.0).then(|| Self {
            users: self.users.iter().copied().filter(|&other| other != user.0).collect(),
            set,
        })
    }
}

impl State {
    /// The first `limit` of these users after `after`. They must like this post, or have liked it.
    pub(crate) fn page_of_long_list(
        &self,
        post: Post,
        users: &RoaringBitmap,
        after: Option<&str>,
        limit: usize,
    ) -> Vec<String> {
        let list = self.sorted(post, users);
        let start = after.map_or(0, |after| {
            first_where(&list.users, |&user| self.has_name(user, |name| name > after))
        });
        let page = list.users[start..].iter().filter(|&&user| users.contains(user)).take(limit);
        page.filter_map(|&user| self.users.with_listed(UserIndex(user), str::to_owned)).collect()
    }

    /// Those at these ranks among some users, sorted by the bytes of their ids. They must like this post, or have liked
    /// it.
    pub(crate) fn users_at_ranks(
        &self,
        post: Post,
        users: &RoaringBitmap,
        ranks: Range<usize>,
    ) -> Vec<u32> {
        let list = self.sorted(post, users);
        if list.users.len() as u64 == users.len() {
            return list.users[ranks].to_vec();
        }
        let wanted = list.users.iter().copied().filter(|&user| users.contains(user));
        wanted.skip(ranks.start).take(ranks.len()).collect()
    }

    /// A sorted list with at least these users.
    fn sorted(&self, post: Post, users: &RoaringBitmap) -> Arc<SortedList> {
        let known = self.sorted_users.get(post).unwrap_or_default();
        let new = users - &known.set;
        let list = match new.len() as usize {
            0 => known,
            // To find their places one by one would take longer than to sort all.
            many if many > known.users.len() / 16 => {
                let set = users | &known.set;
                Arc::new(SortedList { users: self.sort(&set), set })
            }
            _ => {
                let new_users = self.sort(&new);
                Arc::new(SortedList {
                    users: self.merge_sorted(&known.users, &new_users),
                    set: users | &known.set,
                })
            }
        };
        self.sorted_users.put(post, list.clone());
        list
    }

    /// Sorts users by the bytes of their ids.
    pub(crate) fn sort(&self, users: impl IntoIterator<Item = u32>) -> Vec<u32> {
        let users = users.into_iter();
        let mut names = String::new();
        let mut ends = Vec::with_capacity(users.size_hint().0);
        for user in users {
            let _ = self.users.with_listed(UserIndex(user), |name| names.push_str(name));
            ends.push((user, names.len()));
        }
        let mut start = 0;
        let mut named: Vec<(&[u8], u32)> = Vec::with_capacity(ends.len());
        for (user, end) in ends {
            named.push((&names.as_bytes()[start..end], user));
            start = end;
        }
        named.sort_unstable();
        named.into_iter().map(|(_, user)| user).collect()
    }

    /// Merges a few sorted users into a long list.
    fn merge_sorted(&self, list: &[u32], new: &[u32]) -> Vec<u32> {
        let mut merged = Vec::with_capacity(list.len() + new.len());
        let mut rest = list;
        for &user in new {
            let name = self.users.with_listed(UserIndex(user), str::to_owned).unwrap_or_default();
            let before = first_where(rest, |&other| self.has_name(other, |other| other >= &*name));
            merged.extend_from_slice(&rest[..before]);
            merged.push(user);
            rest = &rest[before..];
        }
        merged.extend_from_slice(rest);
        merged
    }

    /// `None` for an erased user.
    pub(crate) fn has_name(&self, user: u32, is_wanted: impl Fn(&str) -> bool) -> Option<bool> {
        self.users.with_listed(UserIndex(user), is_wanted)
    }
}

/// Searches a sorted list for the start of the users that are `is_after`. The search skips users without an answer: a list
/// that was sorted during an erasure still has the erased user, whose id is gone.
pub(crate) fn first_where<T>(list: &[T], is_after: impl Fn(&T) -> Option<bool>) -> usize {
    let mut range = 0..list.len();
    while !range.is_empty() {
        let middle = range.start.midpoint(range.end);
        if list[middle..range.end].iter().find_map(&is_after) == Some(false) {
            range.start = middle + 1;
        } else {
            range.end = middle;
        }
    }
    range.start
}
