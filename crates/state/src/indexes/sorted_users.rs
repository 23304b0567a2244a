//! Long lists of users, sorted once for all pages.
//!
//! To sort a million users takes a second. A client that reads all pages, each in a request of its own, must not wait
//! for that each time. So the last few lists are kept. They need not be up to date: a page leaves out the users who
//! no longer like the post, and new ones are sorted into the list when the next page is read.

use std::ops::Range;
use std::sync::Arc;

use roaring::RoaringBitmap;

use crate::indexes::recent_lists::{Post, RecentLists};
use crate::storage::interner::{UserIndex, Users};

/// Shorter lists are sorted for each page, which takes less than a millisecond.
pub(crate) const LONG_LIST_MIN: usize = 1_000;

/// The lists that were read last. Each takes 4 MB for a million users.
#[derive(Default)]
pub(crate) struct SortedUsers(RecentLists<SortedList, 8>);

/// Users, sorted by the bytes of their ids.
#[derive(Default)]
struct SortedList {
    users: Vec<u32>,
    /// The same users.
    set: RoaringBitmap,
}

impl SortedList {
    /// The same list without this user, or `None` if it doesn't have the user.
    fn without(&self, user: UserIndex) -> Option<Self> {
        let mut set = self.set.clone();
        set.remove(user.0).then(|| Self {
            users: self.users.iter().copied().filter(|&other| other != user.0).collect(),
            set,
        })
    }
}

impl SortedUsers {
    /// Takes an erased user out of all lists, because lists are searched by id.
    pub(crate) fn remove(&self, user: UserIndex) {
        self.0.update(|list| list.without(user));
    }

    /// The first `limit` of these users after `after`. They must like this post, or have liked it.
    pub(crate) fn page(
        &self,
        ids: &Users,
        post: Post,
        users: &RoaringBitmap,
        after: Option<&str>,
        limit: usize,
    ) -> Vec<String> {
        let list = self.sorted(ids, post, users);
        let start = after.map_or(0, |after| {
            first_where(&list.users, |&user| ids.has_name(user, |name| name > after))
        });
        let page = list.users[start..].iter().filter(|&&user| users.contains(user)).take(limit);
        page.filter_map(|&user| ids.with_listed(UserIndex(user), str::to_owned)).collect()
    }

    /// Those at these ranks among some users, sorted by the bytes of their ids. They must like this post, or have liked
    /// it.
    pub(crate) fn at_ranks(
        &self,
        ids: &Users,
        post: Post,
        users: &RoaringBitmap,
        ranks: Range<usize>,
    ) -> Vec<u32> {
        let list = self.sorted(ids, post, users);
        if list.users.len() as u64 == users.len() {
            return list.users[ranks].to_vec();
        }
        let wanted = list.users.iter().copied().filter(|&user| users.contains(user));
        wanted.skip(ranks.start).take(ranks.len()).collect()
    }

    /// A sorted list with at least these users.
    fn sorted(&self, ids: &Users, post: Post, users: &RoaringBitmap) -> Arc<SortedList> {
        let known = self.0.get(post).unwrap_or_default();
        let new = users - &known.set;
        let list = match new.len() as usize {
            0 => known,
            // To find their places one by one would take longer than to sort all.
            many if many > known.users.len() / 16 => {
                let set = users | &known.set;
                Arc::new(SortedList { users: ids.sort(&set), set })
            }
            _ => {
                let new_users = ids.sort(&new);
                Arc::new(SortedList {
                    users: merge_sorted(ids, &known.users, &new_users),
                    set: users | &known.set,
                })
            }
        };
        self.0.put(post, list.clone());
        list
    }
}

/// Merges a few sorted users into a long list.
fn merge_sorted(ids: &Users, list: &[u32], new: &[u32]) -> Vec<u32> {
    let mut merged = Vec::with_capacity(list.len() + new.len());
    let mut rest = list;
    for &user in new {
        let name = ids.with_listed(UserIndex(user), str::to_owned).unwrap_or_default();
        let before = first_where(rest, |&other| ids.has_name(other, |other| other >= &*name));
        merged.extend_from_slice(&rest[..before]);
        merged.push(user);
        rest = &rest[before..];
    }
    merged.extend_from_slice(rest);
    merged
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
